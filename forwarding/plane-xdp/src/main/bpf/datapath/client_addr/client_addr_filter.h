/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_addr_filter: decides what a client's segment carries to a server that is told the client's address.
 *
 * in:       a segment whose numbers are the server's; its port
 * out:      `addr_method` and `csum_diff` of struct fnat_request
 * maps:     local_ports (read); those of client_addr_options
 * verdicts: too_big: fragments that cannot carry the address; malformed; contended; unsolicited
 *
 * No byte of the client may get in front of the PROXY header or into its place. A segment that could do that goes
 * on without its data, so that the server still answers, and an honest client sends the data again:
 *
 *   - a SYN with data;
 *   - any segment before the server's SYN-ACK has said where the stream begins;
 *   - one whose data, FIN or urgent pointer reach into a header that the server has not acknowledged.
 */
#ifndef SLUICE_CLIENT_ADDR_FILTER_H
#define SLUICE_CLIENT_ADDR_FILTER_H

#include "client_addr.h"
#include "client_addr_options.h"

/* A later fragment of IPv4 that could overwrite the TCP header (RFC 1858). IPv6 forbids overlaps (RFC 8200, 4.5). */
static __always_inline bool client_addr_frag_overlaps_tcp(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct iphdr *ip = (void *)(long)ctx->data + (fnat->l3 & 0x1f);

	if ((void *)(ip + 1) > (void *)(long)ctx->data_end)
		return true;
	return ip->version == 4 && ip->protocol == IPPROTO_TCP &&
	       (bpf_ntohs(ip->frag_off) & IP_OFFSET_BITS) * 8 < MAX_TCP_HEADER_LEN;
}

/*
 * The port was copied from another plane, which may have got the server's SYN-ACK since. An ACK without the header
 * would complete the handshake, and no SYN-ACK would ever say where the stream begins. Without it the server repeats
 * its SYN-ACK.
 */
static __always_inline bool client_addr_missed_synack(struct local_port *lport,
						      struct fnat_request *fnat)
{
	return delivery_state(lport) == DELIVERY_UNCONFIRMED && lport->header_len &&
	       lport_get_state(lport) == LPORT_OPEN && fnat->event != EV_SYN &&
	       fnat->event != EV_RST;
}

/*
 * Until its SYN-ACK, the server may still have the connection of the port's last client. It would take these data for
 * that client's, as it reads the option only once. Behind a PROXY header client_addr_choose_method() removes them.
 */
static __always_inline bool client_addr_is_early_for_toa(struct local_port *lport,
							 struct fnat_request *fnat)
{
	return delivery_method(lport) == CLIENT_ADDR_TOA &&
	       lport_get_state(lport) == LPORT_UNANSWERED && fnat->ip_bytes > fnat->header_len &&
	       fnat->event != EV_SYN && fnat->event != EV_RST;
}

/* CLIENT_ADDR_… for a segment with so many bytes of data. */
static __always_inline __u32 client_addr_choose_method(struct local_port *lport,
						       struct fnat_request *fnat,
						       struct tcphdr *tcp, __u32 bytes)
{
	__u32 distance = lport->first_seq + lport->seq_delta - bpf_ntohl(tcp->seq),
	      addr_method = delivery_method(lport);
	__u32 fallback =
		bytes || tcp->fin || tcp->urg ? CLIENT_ADDR_STRIP_PAYLOAD : CLIENT_ADDR_NONE;

	if (fnat->event == EV_SYN)
		return fallback;
	if (fnat->event == EV_RST)
		return CLIENT_ADDR_NONE;
	if (!delivery_is_unacked(lport))
		return addr_method == CLIENT_ADDR_TOA && lport_either_closed(lport) &&
				       server_cookie_match(lport, tcp)
			       ? addr_method
			       : CLIENT_ADDR_NONE;
	if (addr_method == CLIENT_ADDR_TOA)
		return addr_method;
	if (delivery_state(lport) == DELIVERY_UNCONFIRMED)
		return fallback;
	if (!distance)
		return addr_method;
	return distance <= lport->header_len + bytes + (tcp->urg ? 0x10000 : 0) ? fallback
										: CLIENT_ADDR_NONE;
}

/* VERDICT_CONTINUE, or why the packet is dropped. The caller corrects the checksum by fnat->csum_diff. */
__noinline int client_addr_filter_segment(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct local_port *lport;
	struct tcphdr *tcp;
	void *data, *end;
	__u32 l4_header_len;

	if (!fnat)
		return VERDICT_BROKEN;
	fnat->csum_diff = 0;
	if (!fnat->l4)
		return client_addr_frag_overlaps_tcp(ctx, fnat) ? VERDICT_MALFORMED
								: VERDICT_CONTINUE;
	lport = TABLE_AT(local_ports, fnat->lport_slot);
	if (!lport || fnat->protocol != IPPROTO_TCP || !delivery_method(lport))
		return VERDICT_CONTINUE;
	if (fnat->header_len > fnat->ip_bytes)
		return VERDICT_MALFORMED;
	if (client_addr_missed_synack(lport, fnat))
		return VERDICT_CONTENDED;
	if (client_addr_is_early_for_toa(lport, fnat)) {
		stats_count_event(EVENT_UNTOLD);
		return VERDICT_UNSOLICITED;
	}
	if ((fnat->event == EV_SYN || delivery_is_unacked(lport)) &&
	    fnat_is_fragmented(ctx, fnat)) {
		stats_count_event(EVENT_UNTOLD);
		return VERDICT_TOO_BIG;
	}
	ctx_pull(ctx, fnat->l3 + fnat->header_len);
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	l4_header_len = fnat->header_len - (fnat->l4 - fnat->l3);
	tcp = data + (fnat->l4 & 0x1ff);
	if ((void *)(tcp + 1) > end || (void *)tcp + (l4_header_len & 63) > end)
		return VERDICT_MALFORMED;
	fnat->addr_method =
		client_addr_choose_method(lport, fnat, tcp, fnat->ip_bytes - fnat->header_len);
	if (fnat->addr_method == CLIENT_ADDR_STRIP_PAYLOAD)
		stats_count_event(EVENT_UNTOLD);
	/* Also data that get the header: tc may send a copy of a large frame without it. */
	if (lport->header_len &&
	    (fnat->addr_method != delivery_method(lport) || fnat->ip_bytes > fnat->header_len))
		fnat->csum_diff =
			server_cookie_invalidate(lport, tcp, fnat->ip_bytes - fnat->header_len);
	if (!tcp_has_common_options(tcp, end))
		fnat->csum_diff =
			csum_fold32((__u64)fnat->csum_diff +
				    (__u32)client_addr_erase_options(ctx, fnat->l4, l4_header_len));
	return VERDICT_CONTINUE;
}

#endif

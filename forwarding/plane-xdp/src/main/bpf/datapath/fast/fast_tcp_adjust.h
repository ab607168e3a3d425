/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_tcp_adjust: the fast path for connections of full NAT whose two ends count differently, because of a PROXY
 * header or a reused port.
 *
 * in:       a data segment of an established connection; its local port
 * out:      the segment with the other end's numbers; the change of its sum
 * maps:     local_ports, sources (read)
 * verdicts: none
 *
 * It does what fnat_adjust_request_tcp() and fnat_adjust_reply_tcp() do where nothing has to be noted or guarded. SACK blocks
 * and other options are left to those.
 */
#ifndef SLUICE_FAST_TCP_ADJUST_H
#define SLUICE_FAST_TCP_ADJUST_H

#include "fast_lookup.h"
#include "../fnat/fnat.h"

/* Is the connection past its handshake and header, not closing, and the segment a plain one? */
static __always_inline bool fast_can_adjust_tcp(struct packet *pkt, struct local_port *lport)
{
	void *end = (void *)(long)((CTX_TYPE *)pkt->ctx)->data_end;
	struct fnat_source *source = TABLE_AT(sources, lport->real_idx);
	struct tcphdr *tcp = pkt->l4;

	if (pkt->protocol != IPPROTO_TCP || lport->proxied || !delivery_is_finished(lport) ||
	    lport_either_closed(lport) || lport_get_state(lport) != LPORT_OPEN || !source ||
	    READ_ONCE(source->addr_method) == CLIENT_ADDR_AS_SOURCE)
		return false;
	return pkt->header_len <= pkt->ip_bytes && tcp_has_common_options(tcp, end) &&
	       (tcp->doff == 5 || pkt->l4 + 32 <= end);
}

/* A request also must not look like the server's cookie (server_cookie.h). With TOA, lport_try_enter_fast_path() has to see one. */
static __always_inline bool fast_can_adjust_request(struct packet *pkt, struct local_port *lport)
{
	struct tcphdr *tcp = pkt->l4;
	__u32 difference = bpf_ntohl(tcp->ack_seq) - lport->reply_seq_delta -
			   (bpf_ntohl(tcp->seq) + lport->seq_delta);

	if (lport->header_len)
		return difference - lport->cookie + COOKIE_MARGIN > 2 * COOKIE_MARGIN;
	return delivery_method(lport) != CLIENT_ADDR_TOA || lport_has_deltas(lport);
}

static __always_inline __u64 fast_adjust_word(__u32 *field, __u32 delta)
{
	__u32 before = *field;

	*field = bpf_htonl(bpf_ntohl(before) + delta);
	return (__u64)(__u32)~before + *field;
}

/* What the sum over the header changes by. */
static __always_inline __u32 fast_adjust_tcp(struct packet *pkt, struct local_port *lport,
					     bool to_server)
{
	struct tcphdr *tcp = pkt->l4;
	__u32 *timestamps = pkt->l4 + sizeof(*tcp) + 4;
	__u64 csum_diff =
		fast_adjust_word(&tcp->seq, to_server ? lport->seq_delta : lport->reply_seq_delta);

	csum_diff += fast_adjust_word(&tcp->ack_seq,
				      to_server ? -lport->reply_seq_delta : -lport->seq_delta);
	if (tcp->doff == 8 &&
	    (void *)(timestamps + 2) <= (void *)(long)((CTX_TYPE *)pkt->ctx)->data_end) {
		if (to_server)
			csum_diff += fast_adjust_word(&timestamps[0], lport->tsval_delta);
		else if (timestamps[1])
			csum_diff += fast_adjust_word(&timestamps[1], -lport->tsval_delta);
	}
	return csum_fold32(csum_diff);
}

#endif

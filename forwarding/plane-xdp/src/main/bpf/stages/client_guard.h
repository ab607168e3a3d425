/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_guard: decides what a client's segment carries to a server that is told the client's address.
 *
 * in:       a segment whose numbers are the server's; its port
 * out:      `tells` and `change` of struct outgoing
 * maps:     local_ports (read); those of client_options
 * verdicts: too_big: fragments that cannot carry the address; malformed; contended; unsolicited
 *
 * No byte of the client may get in front of the PROXY header or into its place. A segment that could do that goes
 * on without its data, so that the server still answers, and an honest client sends the data again:
 *
 *   - a SYN with data;
 *   - any segment before the server's SYN-ACK has said where the stream begins;
 *   - one whose data, FIN or urgent pointer reach into a header that the server has not acknowledged.
 */
#ifndef SLUICE_CLIENT_GUARD_H
#define SLUICE_CLIENT_GUARD_H

#include "client_address.h"
#include "client_options.h"

/* A later fragment of IPv4 that could overwrite the TCP header (RFC 1858). IPv6 forbids overlaps (RFC 8200, 4.5). */
static __always_inline int overlaps_tcp_header(HOOK_CTX *ctx, struct outgoing *o)
{
	struct iphdr *ip = (void *)(long)ctx->data + (o->l3 & 0x1f);

	if ((void *)(ip + 1) > (void *)(long)ctx->data_end)
		return 1;
	return ip->version == 4 && ip->protocol == IPPROTO_TCP &&
	       (bpf_ntohs(ip->frag_off) & IP_OFFSET_BITS) * 8 < TCP_HEADER_AT_MOST;
}

/*
 * The port was copied from another plane, which may have got the server's SYN-ACK since. An ACK without the header
 * would complete the handshake, and no SYN-ACK would ever say where the stream begins. Without it the server repeats
 * its SYN-ACK.
 */
static __always_inline int has_missed_answer(struct local_port *at, struct outgoing *o)
{
	return delivery_of(at) == DELIVERY_UNCONFIRMED && at->header && life_of(at) == LIFE_OPEN &&
	       o->event != EV_SYN && o->event != EV_RST;
}

/*
 * Until its SYN-ACK, the server may still have the connection of the port's last client. It would take these data for
 * that client's, as it reads the option only once. Behind a PROXY header choose_tells() removes them.
 */
static __always_inline int is_early_for_toa(struct local_port *at, struct outgoing *o)
{
	return told_by(at) == TELLS_TOA && life_of(at) == LIFE_UNANSWERED && o->ip_bytes > o->headers &&
	       o->event != EV_SYN && o->event != EV_RST;
}

/* TELLS_… for a segment with so many bytes of data. */
static __always_inline __u32 choose_tells(struct local_port *at, struct outgoing *o, struct tcphdr *tcp, __u32 bytes)
{
	__u32 behind = at->first + at->sequence - bpf_ntohl(tcp->seq), tells = told_by(at);
	__u32 bare = bytes || tcp->fin || tcp->urg ? TELLS_BARE : TELLS_NOTHING;

	if (o->event == EV_SYN)
		return bare;
	if (o->event == EV_RST)
		return TELLS_NOTHING;
	if (!awaits_address(at))
		return tells == TELLS_TOA && either_has_ended(at) && match_cookie(at, tcp) ? tells : TELLS_NOTHING;
	if (tells == TELLS_TOA)
		return tells;
	if (delivery_of(at) == DELIVERY_UNCONFIRMED)
		return bare;
	if (!behind)
		return tells;
	return behind <= at->header + bytes + (tcp->urg ? 0x10000 : 0) ? bare : TELLS_NOTHING;
}

/* STAGE_OK, or why the packet is dropped. The caller corrects the checksum by o->change. */
__noinline int guard_segment(HOOK_CTX *ctx, struct outgoing *o)
{
	struct local_port *at;
	struct tcphdr *tcp;
	void *data, *end;
	__u32 own;

	if (!o)
		return VERDICT_BROKEN;
	o->change = 0;
	if (!o->l4)
		return overlaps_tcp_header(ctx, o) ? VERDICT_MALFORMED : STAGE_OK;
	at = AT(local_ports, o->place);
	if (!at || o->protocol != IPPROTO_TCP || !told_by(at))
		return STAGE_OK;
	if (o->headers > o->ip_bytes)
		return VERDICT_MALFORMED;
	if (has_missed_answer(at, o))
		return VERDICT_CONTENDED;
	if (is_early_for_toa(at, o)) {
		count_event(EVENT_UNTOLD);
		return VERDICT_UNSOLICITED;
	}
	if ((o->event == EV_SYN || awaits_address(at)) && is_in_fragments(ctx, o)) {
		count_event(EVENT_UNTOLD);
		return VERDICT_TOO_BIG;
	}
	hook_pull(ctx, o->l3 + o->headers);
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	own = o->headers - (o->l4 - o->l3);
	tcp = data + (o->l4 & 0x1ff);
	if ((void *)(tcp + 1) > end || (void *)tcp + (own & 63) > end)
		return VERDICT_MALFORMED;
	o->tells = choose_tells(at, o, tcp, o->ip_bytes - o->headers);
	if (o->tells == TELLS_BARE)
		count_event(EVENT_UNTOLD);
	/* Also data that get the header: tc may send a copy of a large frame without it. */
	if (at->header && (o->tells != told_by(at) || o->ip_bytes > o->headers))
		o->change = spoil_cookie(at, tcp, o->ip_bytes - o->headers);
	if (!has_usual_options(tcp, end))
		o->change = folded((__u64)o->change + (__u32)erase_options(ctx, o->l4, own));
	return STAGE_OK;
}

#endif

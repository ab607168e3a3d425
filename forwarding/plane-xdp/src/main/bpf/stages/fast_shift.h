/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_shift: the fast path for connections of full NAT whose two ends count differently, because of a PROXY
 * header or a reused port.
 *
 * in:       a data segment of an established connection; its local port
 * out:      the segment with the other end's numbers; the change of its sum
 * maps:     local_ports, sources (read)
 * verdicts: none
 *
 * It does what count_for_server() and count_for_client() do where nothing has to be noted or guarded. SACK blocks
 * and other options are left to those.
 */
#ifndef SLUICE_FAST_SHIFT_H
#define SLUICE_FAST_SHIFT_H

#include "fast.h"
#include "full_nat.h"

/* Is the connection past its handshake and header, not closing, and the segment a plain one? */
static __always_inline int needs_only_shift(struct packet *p, struct local_port *at)
{
	void *end = (void *)(long)((HOOK_CTX *)p->ctx)->data_end;
	struct source *source = AT(sources, at->real);
	struct tcphdr *tcp = p->l4;

	if (p->protocol != IPPROTO_TCP || at->proxied || !is_delivery_over(at) || either_has_ended(at) ||
	    life_of(at) != LIFE_OPEN || !source || READ(source->tells) == TELLS_SOURCE)
		return 0;
	return p->headers <= p->ip_bytes && has_usual_options(tcp, end) && (tcp->doff == 5 || p->l4 + 32 <= end);
}

/* A request also must not look like the server's cookie (server_cookie.h). With TOA, go_on_fast() has to see one. */
static __always_inline int is_plain_request(struct packet *p, struct local_port *at)
{
	struct tcphdr *tcp = p->l4;
	__u32 difference = bpf_ntohl(tcp->ack_seq) - at->answer - (bpf_ntohl(tcp->seq) + at->sequence);

	if (at->header)
		return difference - at->cookie + COOKIE_MARGIN > 2 * COOKIE_MARGIN;
	return told_by(at) != TELLS_TOA || has_offsets(at);
}

static __always_inline __u64 shift_word(__u32 *number, __u32 by)
{
	__u32 before = *number;

	*number = bpf_htonl(bpf_ntohl(before) + by);
	return (__u64)(__u32)~before + *number;
}

/* What the sum over the header changes by. */
static __always_inline __u32 shift_numbers(struct packet *p, struct local_port *at, int to_server)
{
	struct tcphdr *tcp = p->l4;
	__u32 *stamps = p->l4 + sizeof(*tcp) + 4;
	__u64 change = shift_word(&tcp->seq, to_server ? at->sequence : at->answer);

	change += shift_word(&tcp->ack_seq, to_server ? -at->answer : -at->sequence);
	if (tcp->doff == 8 && (void *)(stamps + 2) <= (void *)(long)((HOOK_CTX *)p->ctx)->data_end) {
		if (to_server)
			change += shift_word(&stamps[0], at->stamp);
		else if (stamps[1])
			change += shift_word(&stamps[1], -at->stamp);
	}
	return folded(change);
}

#endif

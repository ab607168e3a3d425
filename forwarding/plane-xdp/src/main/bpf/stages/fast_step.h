/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_step: the fast path for a client's segments that change their entry: the first ACK, a FIN or reset, and what
 * follows them.
 *
 * in:       the frame's headers
 * out:      the entry, and its flow in opening_space()
 * maps:     service_table, services, conns, embryos, presence (read)
 * verdicts: none; 0: not a fast-path packet: process it from the start in the full program
 *
 * Only the search is the fast path's own. The entry is changed by follow_request() and promote(), as in the stages.
 */
#ifndef SLUICE_FAST_STEP_H
#define SLUICE_FAST_STEP_H

#include "fast.h"

/* Fills in the fields that follow_request() and promote() read. The segment has no SYN. */
static __always_inline void describe_step(struct opening *o, struct packet *p, __u32 service, __u64 endpoint)
{
	struct tcphdr *tcp = p->l4;

	describe_flow(&o->flow, p, service, endpoint);
	o->event = tcp->rst ? EV_RST : tcp->fin ? EV_FIN : EV_ACK;
	o->protocol = IPPROTO_TCP;
	o->call = 0;
}

/* Reads what promote() will write, so that the cache misses overlap with that of the half-open entry. */
static __always_inline void fetch_for_promotion(struct flow *f)
{
	struct way_flags *flags = AT(way_flags, set_of(MAIN, f->hash, 0) * WAYS / 64);

	fetch_filter(f->hash, 0);
	fetch_filter(f->hash, 1);
	if (flags)
		(void)READ(flags->changed);
}

/*
 * The entry that find_flow() would find, and its table; 0: there is none, or it may lie in a rare place. A key alone
 * must not change an entry, so an IPv6 client's address is always compared.
 */
static __always_inline struct conn *find_step_conn(struct packet *p, struct flow *f, enum table *table, __u32 *meta)
{
	struct conn *c = is_ipv6(p) ? find_exact_conn6(f, &f->client, meta) : find_conn4(MAIN, f, meta);

	*table = MAIN;
	if (c)
		return c;
	if (places_of(MAIN, f->hash) != NEAR_PLACES || (is_ipv6(p) && READ(config.key_collisions)))
		return 0;
	*table = EMBRYONIC;
	fetch_for_promotion(f);
	return is_ipv6(p) ? find_anywhere(EMBRYONIC, f, meta, NEAR_PLACES) : find_conn4(EMBRYONIC, f, meta);
}

#endif

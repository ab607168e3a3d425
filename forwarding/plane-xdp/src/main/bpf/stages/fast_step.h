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

/* Reads the word that mostly has the entry's flag for sync, so that its cache miss overlaps with the entry's. */
static __always_inline void fetch_change_flag(struct flow *f)
{
	struct way_flags *flags = AT(way_flags, set_of(MAIN, f->hash, 0) * WAYS / 64);

	if (flags && config.quiet)
		(void)READ(flags->changed);
}

/*
 * A segment without an entry in the main table is mostly a first ACK: reads all that promote() will need. The caller
 * does so right after its search, while the processor still waits for the second set.
 */
static __always_inline void fetch_for_promotion(void *data, __u32 family)
{
	struct packet p;
	struct flow f;

	OPAQUE(data); /* else clang keeps the hash for this in a register that other packets need */
	locate_headers(&p, family, data);
	if (p.protocol != IPPROTO_TCP)
		return;
	f.hash = flow_hash(client_key(&p, sender_of(&p), p.source_port), destination_key(&p));
	fetch_embryo(f.hash);
	fetch_filter(f.hash, 0);
	fetch_filter(f.hash, 1);
	fetch_change_flag(&f);
	fetch_lock(&f);
}

/* The last ACK with direct routing follows the FIN at once, and changes only the time; 0: it is another packet. */
static __always_inline int keep_closing(struct conn *c, __u32 meta, __u32 now)
{
	if (state_of(meta) != ST_FIN_WAIT || now - READ(c->seen) >= config.settle)
		return 0;
	WRITE_IF_OTHER(c->seen, now);
	return 1;
}

/*
 * The entry that find_flow() would find, and its table; 0: there is none, or it may lie in a rare place. A key alone
 * must not change an entry, so an IPv6 client's address is always compared.
 */
static __always_inline struct conn *find_step_conn(struct packet *p, struct flow *f, enum table *table, __u32 *meta)
{
	struct conn *c;

	fetch_change_flag(f);
	c = is_ipv6(p) ? find_exact_conn6(f, &f->client, meta) : find_conn4(MAIN, f, meta);
	*table = MAIN;
	if (c)
		return c;
	if (places_of(MAIN, f->hash) != NEAR_PLACES || (is_ipv6(p) && READ(config.key_collisions)))
		return 0;
	*table = EMBRYONIC;
	return is_ipv6(p) ? find_anywhere(EMBRYONIC, f, meta, NEAR_PLACES) : find_conn4(EMBRYONIC, f, meta);
}

#endif

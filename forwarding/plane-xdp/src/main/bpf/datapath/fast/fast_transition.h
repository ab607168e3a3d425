/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_transition: the fast path for a client's segments that change their entry: the first ACK, a FIN or reset, and what
 * follows them.
 *
 * in:       the frame's headers
 * out:      the entry, and its flow in conn_request_scratch()
 * maps:     service_table, services, conns, embryos, presence (read)
 * verdicts: none; 0: not a fast-path packet: process it from the start in the full program
 *
 * Only the search is the fast path's own. The entry is changed by conn_update_on_request() and conn_promote(), as in the stages.
 */
#ifndef SLUICE_FAST_TRANSITION_H
#define SLUICE_FAST_TRANSITION_H

#include "fast_lookup.h"

/* Fills in the fields that conn_update_on_request() and conn_promote() read. The segment has no SYN. */
static __always_inline void fast_conn_request_init(struct conn_request *req, struct packet *pkt,
						   __u32 service_idx, __u64 endpoint)
{
	struct tcphdr *tcp = pkt->l4;

	fast_flow_init(&req->flow, pkt, service_idx, endpoint);
	req->event = tcp->rst ? EV_RST : tcp->fin ? EV_FIN : EV_ACK;
	req->protocol = IPPROTO_TCP;
	req->call_id_hash = 0;
}

/* Reads the word that mostly has the entry's flag for sync, so that its cache miss overlaps with the entry's. */
static __always_inline void fast_prefetch_change_flag(struct flow *flow)
{
	struct way_flags *flags =
		TABLE_AT(way_flags, conn_primary_set(TABLE_MAIN, flow->hash, 0) * WAYS / 64);

	if (flags && config.sync_idle_threshold)
		(void)READ_ONCE(flags->changed);
}

/*
 * A segment without an entry in the main table is mostly a first ACK: reads all that conn_promote() will need. The caller
 * does so right after its search, while the processor still waits for the second set.
 */
static __always_inline void fast_prefetch_for_promotion(void *data, __u32 family)
{
	struct packet pkt;
	struct flow flow;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps the hash for this in a register that other packets need */
	fast_parse(&pkt, family, data);
	if (pkt.protocol != IPPROTO_TCP)
		return;
	flow.hash = flow_hash(fast_client_key(&pkt, pkt_saddr(&pkt), pkt.source_port),
			      fast_destination_key(&pkt));
	embryo_prefetch(flow.hash);
	conn_filter_prefetch(flow.hash, 0);
	conn_filter_prefetch(flow.hash, 1);
	fast_prefetch_change_flag(&flow);
	conn_prefetch_lock(&flow);
}

/* The last ACK with direct routing follows the FIN at once, and changes only the time; 0: it is another packet. */
static __always_inline bool fast_refresh_closing_conn(struct conn *conn, __u32 meta, __u32 now)
{
	if (conn_state(meta) != ST_FIN_WAIT ||
	    now - READ_ONCE(conn->last_seen) >= config.half_second)
		return false;
	WRITE_IF_CHANGED(conn->last_seen, now);
	return true;
}

/*
 * The entry that conn_lookup_and_update() would find, and its table; 0: there is none, or it may lie in a rare place. A key alone
 * must not change an entry, so an IPv6 client's address is always compared.
 */
static __always_inline struct conn *fast_find_transition_conn(struct packet *pkt, struct flow *flow,
							      enum conn_table *table, __u32 *meta)
{
	struct conn *conn;

	fast_prefetch_change_flag(flow);
	conn = pkt_is_ipv6(pkt) ? fast_find_conn6(flow, &flow->client, meta)
				: conn_find_primary4(TABLE_MAIN, flow, meta);
	*table = TABLE_MAIN;
	if (conn)
		return conn;
	if (conn_possible_choices(TABLE_MAIN, flow->hash) != CHOICES_PRIMARY ||
	    (pkt_is_ipv6(pkt) && READ_ONCE(config.key_collisions)))
		return NULL;
	*table = TABLE_EMBRYONIC;
	return pkt_is_ipv6(pkt) ? conn_find_in_choices(TABLE_EMBRYONIC, flow, meta, CHOICES_PRIMARY)
				: conn_find_primary4(TABLE_EMBRYONIC, flow, meta);
}

#endif

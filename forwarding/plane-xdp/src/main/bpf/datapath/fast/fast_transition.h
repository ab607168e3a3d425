/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_transition: finds the entry on the fast path for a client's segment that changes the connection's state.
 *
 * These segments are the first ACK, a FIN, a reset, and the segments that follow a FIN or reset. In a short connection
 * they are a large share of all packets, so it pays to keep them out of the slow path. fast_transition() in
 * hooks/fast_path.h uses this file at both hooks (XDP and tc), for services without full NAT.
 *
 * in:       the frame's headers
 * out:      the entry, and its flow in conn_request_scratch()
 * maps:     service_table, services, conns, embryos (the half-open connections), presence (the Bloom filter of
 *           connections) (read)
 * verdicts: none; 0 or NULL means that the slow path processes the packet from the start
 *
 * Only the lookup and its prefetches are specific to the fast path. The entry is changed exactly as on the slow path:
 * conn_update_on_request() updates its state, and on the first ACK conn_promote() moves it from the table of half-open
 * connections to the main table. The lookup covers only the flow's "primary sets", the two cache lines of a table in
 * which an entry nearly always is (conn_sets.h).
 */
#ifndef SLUICE_FAST_TRANSITION_H
#define SLUICE_FAST_TRANSITION_H

#include "fast_lookup.h"

/*
 * Initializes only those fields of the request that conn_update_on_request() and conn_promote() read. The segment must
 * not be a SYN.
 */
static __always_inline void fast_conn_request_init(struct conn_request *req, struct packet *pkt,
						   __u32 service_idx, __u64 endpoint)
{
	struct tcphdr *tcp = pkt->l4;

	fast_flow_init(&req->flow, pkt, service_idx, endpoint);
	req->event = tcp->rst ? EV_RST : tcp->fin ? EV_FIN : EV_ACK;
	req->protocol = IPPROTO_TCP;
	req->call_id_hash = 0;
}

/*
 * Prefetches the word that usually holds the entry's change flag for connection sync, so that its cache miss overlaps
 * with that of the entry.
 */
static __always_inline void fast_prefetch_change_flag(struct flow *flow)
{
	struct way_flags *flags =
		TABLE_AT(way_flags, conn_primary_set(TABLE_MAIN, flow->hash, 0) * WAYS / 64);

	if (flags && config.sync_idle_threshold)
		(void)READ_ONCE(flags->changed);
}

/*
 * Prefetches everything that conn_promote() will need, because a segment without an entry in the main table is usually
 * a first ACK. The caller does this right after its failed lookup, while the CPU is still waiting for the second set.
 */
static __always_inline void fast_prefetch_for_promotion(void *data, __u32 family)
{
	struct packet pkt;
	struct flow flow;

	/*
	 * Without this barrier, clang would keep the caller's hash for this function, in a register that other packets
	 * need.
	 */
	OPTIMIZER_HIDE_VAR(data);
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

/*
 * Handles the last ACK of a connection with direct routing, which follows the FIN at once and changes only the entry's
 * time. Returns true if the entry is in FIN_WAIT and has had a packet within half a second, and otherwise false.
 */
static __always_inline bool fast_refresh_closing_conn(struct conn *conn, __u32 meta, __u32 now)
{
	if (conn_state(meta) != ST_FIN_WAIT ||
	    now - READ_ONCE(conn->last_seen) >= config.half_second)
		return false;
	WRITE_IF_CHANGED(conn->last_seen, now);
	return true;
}

/*
 * Returns the entry that conn_lookup_and_update() would find, and stores its table and `meta`. Returns NULL if there is
 * no entry, or if the entry may be outside the primary sets.
 *
 * A packet must not change the entry of another client that merely has the same key, so the address of an IPv6 client
 * is always compared.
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

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * migrate_evict: evicts an entry of a full main table for another director's connection.
 *
 * in:       a flow, which is locked, and its state
 * out:      a free way in one of its sets
 * maps:     conns (read, write), loads (atomics), config (table_full_at, evicted_at)
 * verdicts: none
 *
 * The other director does not say what it has evicted, and its hashes differ from ours. So all of the flow's sets are
 * searched for a closing connection, before a live one gives way that the other may still have.
 *
 * UDP flows and templates never close. Where they fill the table, the other director evicts the longest idle of 8 ways,
 * and we the longest idle of 72: with tables of one size, that one is gone there, or among the next to go. They never
 * displace a TCP or SCTP connection.
 */
#ifndef SLUICE_MIGRATE_EVICT_H
#define SLUICE_MIGRATE_EVICT_H

#include "../conn/insert.h"

/* UDP flows and templates, as bits: only their timeout ends them. */
#define TIMEOUT_ONLY_STATES (1U << ST_UDP | 1U << ST_TEMPLATE | 1U << ST_TEMPLATE_ASSURED)

/* With fewer of a kind among a flow's ways, something else fills the table, and the longest idle may well be in use. */
#define MIN_RECYCLE_CANDIDATES 16

enum insert_result {
	INSERT_FAILED = 0,
	INSERT_OK = 1,
	INSERT_DISPLACED = 2, /* a live connection has given way */
	INSERT_RECYCLED = 3,  /* the longest idle of many UDP flows or templates has */
};

struct evict_scan {
	__u64 key;
	__u32 way; /* set * WAYS + way */
	__s32 idle;
	__u32 count;
};

static __always_inline bool state_is_closed(__u32 state)
{
	return state == ST_TIME_WAIT || state == ST_CLOSE || state == ST_SCTP_CLOSED;
}

/* Frees a way in the two sets from `choice` on, unless all entries there are above this class. */
__noinline int evict_in_set_pair(struct flow *flow, __u32 choice, __u32 max_class)
{
	__u32 first, second, class;
	struct conn_set *set;
	struct conn *conn;
	__u64 best, key;

	if (!flow)
		return 0;
	first = conn_set_index(TABLE_MAIN, flow->hash, choice);
	second = conn_set_index(TABLE_MAIN, flow->hash, choice + 1);
	best = conn_best_victim(first, second, flow->now);
	class = best >> CLASS_SHIFT;
	set = TABLE_AT(conns, best & 1 ? second : first);
	if (!set || class > max_class)
		return 0;
	conn = &set->way[best >> 1 & (WAYS - 1)];
	key = READ_ONCE(conn->key);
	if (key & KEY_LOCK || (key && !class))
		return 0;
	if (class > CLASS_CLOSING && (__s32)(flow->last_seen - READ_ONCE(conn->last_seen)) <= 0)
		return 0;
	if (key)
		conn_delete(conn, key);
	if (class > 1)
		stats_count_event(EVENT_EVICTED);
	if (class > CLASS_CLOSING)
		WRITE_IF_CHANGED(config.evicted_at, flow->now);
	if (choice)
		WRITE_ONCE(config.table_full_at, flow->now - 1); /* conn_find_overflow_slot() has to search again */
	return 1;
}

/* Counts the entries of a set that are in these states, and keeps the one that has been idle longest. */
__noinline int evict_scan_set(struct evict_scan *scan, __u32 set_idx, __u32 states, __u32 now)
{
	struct conn_set *set = TABLE_AT(conns, set_idx);

	if (!scan || !set)
		return 0;
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		struct conn *conn = &set->way[i];
		__s64 key = READ_ONCE(conn->key);
		__s32 idle = now - READ_ONCE(conn->last_seen);

		if (key <= 0 || !(states >> conn_state(READ_ONCE(conn->meta)) & 1))
			continue;
		if (!scan->count++ || idle > scan->idle) {
			scan->idle = idle;
			scan->key = key;
			scan->way = set_idx * WAYS + i;
		}
	}
	return 0;
}

/* Frees the longest idle way of those in these states, if the flow's sets have at least `min_count` of them. */
__noinline int evict_max_idle(struct flow *flow, __u32 states, __u32 min_count)
{
	struct evict_scan scan = {};
	struct conn_set *set;

	if (!flow)
		return 0;
#pragma nounroll
	for (__u32 choice = 0; choice < CHOICE_BEFORE_RESIZE; choice++)
		evict_scan_set(&scan, conn_set_index(TABLE_MAIN, flow->hash, choice), states,
			       flow->now);
	set = TABLE_AT(conns, scan.way / WAYS);
	if (!set || scan.count < min_count)
		return 0;
	conn_delete(&set->way[scan.way & (WAYS - 1)], scan.key);
	stats_count_event(EVENT_EVICTED);
	WRITE_IF_CHANGED(config.evicted_at, flow->now);
	WRITE_ONCE(config.table_full_at, flow->now - 1); /* as in evict_in_set_pair() */
	return 1;
}

/* An enum insert_result. */
__noinline int evict_for_peer_conn(struct flow *flow, __u32 state)
{
	state &= STATE_MASK;
#pragma nounroll
	for (__u32 choice = 0; choice < CHOICE_BEFORE_RESIZE; choice += 2)
		if (evict_in_set_pair(flow, choice, CLASS_CLOSING))
			return INSERT_OK;
	if (state_is_closed(state))
		return INSERT_FAILED;
	/* The templates of a SYN flood go first, as they do at the other director. */
	if (evict_max_idle(flow, 1U << ST_TEMPLATE, MIN_RECYCLE_CANDIDATES) ||
	    evict_max_idle(flow, TIMEOUT_ONLY_STATES, MIN_RECYCLE_CANDIDATES))
		return INSERT_RECYCLED;
	if (TIMEOUT_ONLY_STATES >> state & 1)
		return evict_max_idle(flow, TIMEOUT_ONLY_STATES, 1) ? INSERT_DISPLACED
								    : INSERT_FAILED;
	if (victim_class[state] > CLASS_CLOSING && evict_in_set_pair(flow, 0, CLASS_LOCKED - 1))
		return INSERT_DISPLACED;
	return INSERT_FAILED;
}

#endif

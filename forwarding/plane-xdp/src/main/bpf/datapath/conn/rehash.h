/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * rehash: moves entries to their place after the part of the main table in use was resized.
 *
 * in:       sets of the table, in turn; Java runs it when the part has grown or shrunk
 * (TableResizer.java)
 * out:      how many entries were at other places
 * maps:     conns, clients6 (read, write), services (read), locks
 * verdicts: none
 *
 * As conn_promote() does it: with the key locked the entry is written to its new place, then the old one is
 * deleted, so that a packet finds at least one of them at any time. Nothing gives way to an entry that has a
 * place.
 */
#ifndef SLUICE_REHASH_H
#define SLUICE_REHASH_H

#include "insert.h"
#include "../fnat/conn_lport.h"
#include "states.h"

/* The place that an entry was found at. */
#define LOCATION_PRIMARY 0
#define LOCATION_OVERFLOW 1 /* there was no room */
#define LOCATION_BEFORE_RESIZE 2

static __always_inline int rehash_locate(__u32 set, __u64 hash)
{
	__u64 overflow = READ_ONCE(config.overflow);

	if (set == conn_set_index(TABLE_MAIN, hash, 0) ||
	    set == conn_set_index(TABLE_MAIN, hash, 1))
		return LOCATION_PRIMARY;
#pragma nounroll
	for (__u32 i = CHOICE_OVERFLOW; i < CHOICE_BEFORE_RESIZE; i++)
		/* If nobody looks for overflow, only its former place leads to it. */
		if (overflow & OVERFLOW_BIT(i) && set == conn_set_index(TABLE_MAIN, hash, i))
			return LOCATION_OVERFLOW;
	return LOCATION_BEFORE_RESIZE;
}

/* The flow that an entry is of; 0: its service is gone. */
static __always_inline bool rehash_flow_init(struct flow *flow, __u64 key, __u32 set, __u32 way)
{
	__u32 service_idx = key >> SERVICE_SHIFT;
	struct service *service = TABLE_AT(services, service_idx);
	struct client_set *clients = TABLE_AT(clients6, set);

	if (!service || !clients)
		return false;
	flow->family = service->family;
	flow->client = clients->way[way & (WAYS - 1)];
	flow->key = key;
	flow->now = clock_now();
	flow_set_service(flow, service_idx);
	return true;
}

/* The copy is there: what happened to the entry meanwhile counts. */
static __always_inline void rehash_remove_old(struct conn *conn, __u64 key, __u32 copied_meta)
{
	__u32 meta = conn_unlink(conn, key), real_idx = copied_meta & REAL_MASK,
	      state = conn_state(copied_meta);

	if (!meta)
		load_add_conn(real_idx, state);
	else if (state_is_active(conn_state(meta)) != state_is_active(state))
		load_change_activity(real_idx, state);
}

/* One way of a set: where its entry lay. */
__noinline int rehash_entry(__u32 set, __u32 way)
{
	struct conn_set *entries = TABLE_AT(conns, set);
	struct flow flow = {}; /* on the stack: a packet may come in between and use a processor's own space */
	struct conn *conn;
	struct conn_lock *lock;
	__u64 key;
	__u32 meta, state;
	int location;

	if (!entries)
		return LOCATION_PRIMARY;
	conn = &entries->way[way & (WAYS - 1)];
	key = READ_ONCE(conn->key);
	if (!key || key & KEY_LOCK || !rehash_flow_init(&flow, key, set, way))
		return LOCATION_PRIMARY;
	location = rehash_locate(set, flow.hash);
	if (location == LOCATION_PRIMARY)
		return location;
	if (location == LOCATION_OVERFLOW)
		conn_filter_set(flow.hash, conn_filter_overflow_bits(flow.hash)); /* it may have been near, and stay */
	lock = conn_lock(&flow);
	if (!lock)
		return location;
	meta = READ_ONCE(conn->meta);
	flow.last_seen = READ_ONCE(conn->last_seen);
	state = conn_state(meta) | INSERT_COUNTED | INSERT_NO_EVICT |
		(location == LOCATION_OVERFLOW ? INSERT_NO_OVERFLOW : 0);
	if (READ_ONCE(conn->key) == key && conn_insert(&flow, meta & REAL_MASK, state)) {
		if (config.features & FEATURE_FNAT)
			conn_lport_move(&flow, set * WAYS + way + 1);
		rehash_remove_old(conn, key, meta);
	}
	conn_unlock(lock);
	return location;
}

#define REHASH_SET_BATCH 64

/* Position and results, in the packet of the test-run. */
struct rehash_progress {
	__u32 next_set;     /* the next one */
	__u32 overflow_count; /* entries that were found there */
	__u32 old_count;
	__u32 spare;
};

static __always_inline void rehash_batch(struct rehash_progress *progress)
{
	__u32 set = progress->next_set, found = 0; /* spilled ones, and former ones from bit 16 on */

#pragma nounroll
	for (__u64 i = 0; i < REHASH_SET_BATCH; i++, set++) {
		struct conn_set *entries = TABLE_AT(conns, set);

		if (!entries)
			break;
#pragma nounroll
		for (__u64 way = 0; way < WAYS; way++) {
			int location = READ_ONCE(entries->way[way].key) ? rehash_entry(set, way)
									: LOCATION_PRIMARY;

			/* Without branches, or the verifier would follow every possible count. */
			found += (location & LOCATION_OVERFLOW) +
				 ((__u32)(location & LOCATION_BEFORE_RESIZE) << 15);
		}
	}
	progress->next_set = set;
	progress->overflow_count += found & 0xffff;
	progress->old_count += found >> 16;
}

#endif

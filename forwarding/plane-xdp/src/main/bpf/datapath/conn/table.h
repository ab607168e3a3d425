/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * table: the connection tables, as data: entries are found, changed and deleted here, and made in
 * insert.h. Used by the connection stage; Java's sweep in ConnectionTable.java keeps the same protocol.
 *
 * in:       a flow (key, hash, now)
 * out:      an entry found, changed or deleted; the counts of its real server kept exact
 * maps:     conns, embryos (read, write), loads (atomics), presence, config (read; key_collisions)
 * verdicts: none
 *
 * A set is four entries in one cache line; an entry lies in one of two sets: in the main table by two
 * hashes, so that it can become nearly full, in the embryonic one in neighbours, which cost one miss, or
 * in two others: see conn_sets.h.
 *   find    key, meta, key again.
 *   change  compare-and-swap of meta; who succeeds moves the counts.
 *   claim   compare-and-swap of the victim's key to new|lock, exchange meta (new generation),
 *           take the victim out of the counts, count the new one, store the key without lock.
 *   delete  compare-and-swap of the key to key|lock, exchange meta, uncount, key = 0.
 * Of an IPv6 client the key has a hash, and a second map has its address: find compares it and then looks
 * whether the generation is still the same; claim writes it while the key is locked, but not that of a half
 * open connection for which another one gives way: in a flood it would cost as much again. Opening a
 * connection finds out whether another client has the same key (config.key_collisions): unless there are such
 * two, the key alone is as good. One key is opened by one processor at a time (locks), so there are no two
 * copies of it. include/memory_order.h keeps these steps in order on each processor.
 */
#ifndef SLUICE_TABLE_H
#define SLUICE_TABLE_H

#include "../../include/maps.h"
#include "entry.h"
#include "flow.h"
#include "conn_filter.h"
#include "../sync/change_flags.h"

static __always_inline struct conn_set *conn_set_at(enum conn_table table, __u32 set_idx)
{
	return table == TABLE_MAIN ? TABLE_AT(conns, set_idx) : TABLE_AT(embryos, set_idx);
}

static __always_inline struct client_set *conn_client_set_at(enum conn_table table, __u32 set_idx)
{
	return table == TABLE_MAIN ? TABLE_AT(clients6, set_idx) : TABLE_AT(embryos6, set_idx);
}

/*
 * Reads the first two sets of a half-open connection. BPF has no prefetch, but reads in a row wait for memory
 * together.
 */
static __always_inline void embryo_prefetch(__u64 hash)
{
	__u64 set_idx = conn_primary_set(TABLE_EMBRYONIC, hash, 0);
	struct conn_set *first = TABLE_AT_MASKED(embryos, set_idx),
			*second = TABLE_AT(embryos, set_idx ^ 1);

	if (first && second)
		(void)(READ_ONCE(first->way[0].key) + READ_ONCE(second->way[0].key));
}

/*
 * Ways are taken in their order, so that the first comparison is nearly always the right one. WAYS:
 * none.
 */
static __always_inline __u64 conn_way_in_set(struct conn_set *set, __u64 key)
{
	if (likely(READ_ONCE(set->way[0].key) == key))
		return 0;
	if (READ_ONCE(set->way[1].key) == key)
		return 1;
	if (READ_ONCE(set->way[2].key) == key)
		return 2;
	return READ_ONCE(set->way[3].key) == key ? 3 : WAYS;
}

static __always_inline struct conn *conn_find_in_set(struct conn_set *set, __u64 key)
{
	__u64 way;

	/* Nearly always; the processor goes on from here without having to wait for the key. */
	if (likely(READ_ONCE(set->way[0].key) == key))
		return ADDR_DEP(&set->way[0], READ_ONCE(set->way[0].key));
	way = conn_way_in_set(set, key);
	if (way >= WAYS)
		return NULL;
	way += verifier_opaque_zero(key);
	way &= WAYS - 1;
	return ADDR_DEP(&set->way[way], READ_ONCE(set->way[way].key));
}

/*
 * Is the entry, which has the flow's key, the flow's? Its client's address says so. Where nobody has
 * written it down there is another one, with another hash, and the key has to do.
 */
static __always_inline bool conn_client_matches(enum conn_table table, const struct address *stored,
						struct flow *flow)
{
	return addr_equal(stored, &flow->client) ||
	       (table == TABLE_EMBRYONIC && flow_client_hash6(stored) != (__u32)flow->key);
}

/* For ADDR_DEP: an address that was compared, all of it. */
static __always_inline __u64 addr_dep_value(const void *address)
{
	const volatile __u64 *half = address;

	asm volatile("" : : : "memory"); /* the comparison comes first */
	return half[0] | half[1];
}

/* Does the entry still have this key and generation, so that what was read beside it is its own? */
static __always_inline bool conn_recheck(struct conn *conn, __u64 key, __u32 meta)
{
	return READ_ONCE(conn->key) == key &&
	       READ_ONCE(ADDR_DEP(conn, READ_ONCE(conn->key))->meta) >> GENERATION_SHIFT ==
		       meta >> GENERATION_SHIFT;
}

/*
 * The place of a flow in one set: way + 1; 0: it is not there. Not static, so that it is verified once, and
 * not for each set.
 */
__noinline int conn_find_way(struct flow *flow, int table, __u32 set_idx)
{
	struct conn_set *set = conn_set_at(table, set_idx);

	if (!flow || !set)
		return 0;
#pragma nounroll
	for (int i = 0; i < WAYS; i++) {
		struct conn *conn = &set->way[i];
		struct client_set *clients;
		struct address *client;
		__u32 meta;

		if (READ_ONCE(conn->key) != flow->key)
			continue;
		if (flow->family != FAMILY_IPV6)
			return i + 1;
		clients = conn_client_set_at(table, set_idx);
		conn = ADDR_DEP(conn, READ_ONCE(conn->key));
		meta = READ_ONCE(conn->meta);
		if (clients) {
			client = ADDR_DEP(&clients->way[i], meta);
			if (conn_client_matches(table, client, flow) &&
			    conn_recheck(ADDR_DEP(conn, addr_dep_value(client)), flow->key, meta))
				return i + 1;
		}
		/* Before its own entry can be found. */
		__sync_fetch_and_add(&config.key_collisions, 1);
	}
	return 0;
}

/*
 * The place of a flow in these of its sets: set * WAYS + way + 1; 0: it is not there. IPv4's is not
 * where conn_find_primary4 has looked.
 */
__noinline int conn_search_choices(struct flow *flow, int table, __u32 choices)
{
	if (!flow)
		return 0;
#pragma nounroll
	for (int i = flow->family == FAMILY_IPV6 ? 0 : CHOICE_OVERFLOW; i < CHOICE_COUNT; i++) {
		struct conn_set *set;
		__u32 set_idx;
		int way;

		if (!(choices >> i & 1))
			continue;
		set_idx = conn_set_index(table, flow->hash, i);
		set = conn_set_at(table, set_idx);
		if (!set || conn_way_in_set(set, flow->key) >= WAYS)
			continue; /* nearly always: spares the call */
		way = conn_find_way(flow, table, set_idx);
		if (way)
			return set_idx * WAYS + way;
	}
	return 0;
}

/* The entry wherever it lies; IPv4's only when it is not where conn_find_primary4 looks. */
static __always_inline struct conn *conn_find_in_choices(enum conn_table table, struct flow *flow,
							 __u32 *meta, __u32 choices)
{
	__u32 slot = conn_search_choices(flow, table, choices), set_idx = (slot - 1) / WAYS;
	struct conn_set *set;
	struct conn *conn;

	*meta = 0;
	if (!slot)
		return NULL;
	set = table == TABLE_MAIN ? TABLE_AT(conns, set_idx) : TABLE_AT(embryos, set_idx);
	if (!set)
		return NULL;
	conn = &set->way[(slot - 1) & (WAYS - 1)];
	conn = ADDR_DEP(conn, READ_ONCE(conn->key));
	*meta = READ_ONCE(conn->meta);
	return READ_ONCE(ADDR_DEP(conn, *meta)->key) == flow->key ? conn : NULL;
}

/* IPv4's entry in the part of the table that is in use. */
static __always_inline struct conn *conn_find_primary4(enum conn_table table, struct flow *flow,
						       __u32 *meta)
{
	__u64 set_idx = conn_primary_set(table, flow->hash, 0);
	struct conn_set *set = table == TABLE_MAIN ? TABLE_AT_MASKED(conns, set_idx)
						   : TABLE_AT_MASKED(embryos, set_idx);
	struct conn *conn;

	if (!set)
		return NULL;
	conn = conn_find_in_set(set, flow->key);
	if (unlikely(!conn)) {
		set_idx = conn_primary_set(table, flow->hash, 1);
		set = conn_set_at(table, set_idx);
		if (!set)
			return NULL;
		conn = conn_find_in_set(set, flow->key);
		if (!conn)
			return NULL;
	}
	*meta = READ_ONCE(conn->meta);
	return READ_ONCE(ADDR_DEP(conn, *meta)->key) == flow->key ? conn : NULL;
}

/* The entry of the flow and its meta, or 0. absent: no filter knows it, so that it is where most are. */
static __always_inline struct conn *conn_find_hinted(enum conn_table table, struct flow *flow,
						     __u32 *meta, bool absent)
{
	__u32 choices;

	*meta = 0;
	if (flow->family != FAMILY_IPV6) {
		struct conn *conn = table == TABLE_MAIN
					    ? conn_find_primary4(TABLE_MAIN, flow, meta)
					    : conn_find_primary4(TABLE_EMBRYONIC, flow, meta);

		if (conn || absent)
			return conn;
	}
	choices = absent ? CHOICES_PRIMARY : conn_possible_choices(table, flow->hash);
	if (flow->family != FAMILY_IPV6 && choices == CHOICES_PRIMARY)
		return NULL;
	return conn_find_in_choices(table, flow, meta, choices);
}

/* The flow's entry, when no filter has been asked before; 0: there is none. */
static __always_inline struct conn *conn_find(enum conn_table table, struct flow *flow, __u32 *meta)
{
	return conn_find_hinted(table, flow, meta, false);
}

/* Another state; nothing happens when somebody else changed the entry meanwhile. */
static __always_inline void conn_set_state(struct conn *conn, __u32 meta, __u32 state)
{
	__u32 changed = (meta & ~(STATE_MASK << STATE_SHIFT)) | state << STATE_SHIFT;
	__u32 old = conn_state(meta);

	if (__sync_val_compare_and_swap(&conn->meta, meta, changed) != meta)
		return;
	if (state_is_active(old) != state_is_active(state))
		load_change_activity(meta & REAL_MASK, state);
}

/* Frees the way and says what was in it; 0 when somebody else was faster. Counts stay. */
static __always_inline __u32 conn_unlink(struct conn *conn, __u64 key)
{
	__u32 meta;

	if (__sync_val_compare_and_swap(&conn->key, key, key | KEY_LOCK) != key)
		return 0;
	meta = READ_ONCE(conn->meta);
	meta = __sync_lock_test_and_set(&conn->meta,
					(meta & GENERATION_MASK) + (1U << GENERATION_SHIFT));
	STORE_RELEASE(conn->key, 0);
	return meta;
}

static __always_inline void conn_delete(struct conn *conn, __u64 key)
{
	__u32 meta = conn_unlink(conn, key);

	if (meta)
		load_remove_conn(meta & REAL_MASK, conn_state(meta));
}

#endif

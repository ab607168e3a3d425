/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * table: the connection tables, as data: entries are found, changed and deleted here, and made in
 * claim.h. Used by the connection stage; Java's sweep in ConnectionTable.java keeps the same protocol.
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
 * copies of it. include/order.h keeps these steps in order on each processor.
 */
#ifndef SLUICE_TABLE_H
#define SLUICE_TABLE_H

#include "../include/maps.h"
#include "entry.h"
#include "flow.h"
#include "conn_filter.h"
#include "changes.h"

static __always_inline struct conn_set *conn_set_at(enum table table, __u32 number)
{
	return table == MAIN ? AT(conns, number) : AT(embryos, number);
}

static __always_inline struct client_set *client_set_at(enum table table, __u32 number)
{
	return table == MAIN ? AT(clients6, number) : AT(embryos6, number);
}

/*
 * Reads the first two sets of a half-open connection. BPF has no prefetch, but reads in a row wait for memory
 * together.
 */
static __always_inline void fetch_embryo(__u64 hash)
{
	__u64 number = set_of(EMBRYONIC, hash, 0);
	struct conn_set *first = AT_CUT(embryos, number), *second = AT(embryos, number ^ 1);

	if (first && second)
		(void)(READ(first->way[0].key) + READ(second->way[0].key));
}

/*
 * Ways are taken in their order, so that the first comparison is nearly always the right one. WAYS:
 * none.
 */
static __always_inline __u64 way_in_set(struct conn_set *set, __u64 key)
{
	if (likely(READ(set->way[0].key) == key))
		return 0;
	if (READ(set->way[1].key) == key)
		return 1;
	if (READ(set->way[2].key) == key)
		return 2;
	return READ(set->way[3].key) == key ? 3 : WAYS;
}

static __always_inline struct conn *find_in_set(struct conn_set *set, __u64 key)
{
	__u64 at;

	/* Nearly always; the processor goes on from here without having to wait for the key. */
	if (likely(READ(set->way[0].key) == key))
		return BEHIND(&set->way[0], READ(set->way[0].key));
	at = way_in_set(set, key);
	if (at >= WAYS)
		return 0;
	at += opaque_zero(key);
	at &= WAYS - 1;
	return BEHIND(&set->way[at], READ(set->way[at].key));
}

/*
 * Is the entry, which has the flow's key, the flow's? Its client's address says so. Where nobody has
 * written it down there is another one, with another hash, and the key has to do.
 */
static __always_inline int is_client(enum table table, const struct address *beside, struct flow *f)
{
	return same_address(beside, &f->client) ||
	       (table == EMBRYONIC && client_hash(beside) != (__u32)f->key);
}

/* For BEHIND: an address that was compared, all of it. */
static __always_inline __u64 all_of(const void *address)
{
	const volatile __u64 *half = address;

	asm volatile("" : : : "memory"); /* the comparison comes first */
	return half[0] | half[1];
}

/* Does the entry still have this key and generation, so that what was read beside it is its own? */
static __always_inline int is_still(struct conn *c, __u64 key, __u32 meta)
{
	return READ(c->key) == key &&
	       READ(BEHIND(c, READ(c->key))->meta) >> GENERATION_SHIFT == meta >> GENERATION_SHIFT;
}

/*
 * The place of a flow in one set: way + 1; 0: it is not there. Not static, so that it is verified once, and
 * not for each set.
 */
__noinline int way_of(struct flow *f, int table, __u32 number)
{
	struct conn_set *set = conn_set_at(table, number);

	if (!f || !set)
		return 0;
#pragma nounroll
	for (int i = 0; i < WAYS; i++) {
		struct conn *c = &set->way[i];
		struct client_set *clients;
		struct address *client;
		__u32 meta;

		if (READ(c->key) != f->key)
			continue;
		if (f->family != FAMILY_IPV6)
			return i + 1;
		clients = client_set_at(table, number);
		c = BEHIND(c, READ(c->key));
		meta = READ(c->meta);
		if (clients) {
			client = BEHIND(&clients->way[i], meta);
			if (is_client(table, client, f) &&
			    is_still(BEHIND(c, all_of(client)), f->key, meta))
				return i + 1;
		}
		/* Before its own entry can be found. */
		__sync_fetch_and_add(&config.key_collisions, 1);
	}
	return 0;
}

/*
 * The place of a flow in these of its sets: set * WAYS + way + 1; 0: it is not there. IPv4's is not
 * where find_conn4 has looked.
 */
__noinline int find_place(struct flow *f, int table, __u32 places)
{
	if (!f)
		return 0;
#pragma nounroll
	for (int i = f->family == FAMILY_IPV6 ? 0 : SPILL; i < PLACES; i++) {
		struct conn_set *set;
		__u32 number;
		int way;

		if (!(places >> i & 1))
			continue;
		number = place_of(table, f->hash, i);
		set = conn_set_at(table, number);
		if (!set || way_in_set(set, f->key) >= WAYS)
			continue; /* nearly always: spares the call */
		way = way_of(f, table, number);
		if (way)
			return number * WAYS + way;
	}
	return 0;
}

/* The entry wherever it lies; IPv4's only when it is not where find_conn4 looks. */
static __always_inline struct conn *find_anywhere(enum table table, struct flow *f, __u32 *meta,
						  __u32 places)
{
	__u32 place = find_place(f, table, places), number = (place - 1) / WAYS;
	struct conn_set *set;
	struct conn *c;

	*meta = 0;
	if (!place)
		return 0;
	set = table == MAIN ? AT(conns, number) :
			      AT(embryos, number);
	if (!set)
		return 0;
	c = &set->way[(place - 1) & (WAYS - 1)];
	c = BEHIND(c, READ(c->key));
	*meta = READ(c->meta);
	return READ(BEHIND(c, *meta)->key) == f->key ? c : 0;
}

/* IPv4's entry in the part of the table that is in use. */
static __always_inline struct conn *find_conn4(enum table table, struct flow *f, __u32 *meta)
{
	__u64 number = set_of(table, f->hash, 0);
	struct conn_set *set = table == MAIN ? AT_CUT(conns, number) : AT_CUT(embryos, number);
	struct conn *c;

	if (!set)
		return 0;
	c = find_in_set(set, f->key);
	if (unlikely(!c)) {
		number = set_of(table, f->hash, 1);
		set = conn_set_at(table, number);
		if (!set)
			return 0;
		c = find_in_set(set, f->key);
		if (!c)
			return 0;
	}
	*meta = READ(c->meta);
	return READ(BEHIND(c, *meta)->key) == f->key ? c : 0;
}

/* The entry of the flow and its meta, or 0. absent: no filter knows it, so that it is where most are. */
static __always_inline struct conn *find_near(enum table table, struct flow *f, __u32 *meta, int absent)
{
	__u32 places;

	*meta = 0;
	if (f->family != FAMILY_IPV6) {
		struct conn *c = table == MAIN ? find_conn4(MAIN, f, meta) :
						 find_conn4(EMBRYONIC, f, meta);

		if (c || absent)
			return c;
	}
	places = absent ? NEAR_PLACES : places_of(table, f->hash);
	if (f->family != FAMILY_IPV6 && places == NEAR_PLACES)
		return 0;
	return find_anywhere(table, f, meta, places);
}

/* The flow's entry, when no filter has been asked before; 0: there is none. */
static __always_inline struct conn *find_conn(enum table table, struct flow *f, __u32 *meta)
{
	return find_near(table, f, meta, 0);
}

/* Another state; nothing happens when somebody else changed the entry meanwhile. */
static __always_inline void change_state(struct conn *c, __u32 meta, __u32 state)
{
	__u32 changed = (meta & ~(STATE_MASK << STATE_SHIFT)) | state << STATE_SHIFT;
	__u32 old = state_of(meta);

	if (__sync_val_compare_and_swap(&c->meta, meta, changed) != meta)
		return;
	if (is_active(old) != is_active(state))
		move_load(meta & REAL_MASK, state);
}

/* Frees the way and says what was in it; 0 when somebody else was faster. Counts stay. */
static __always_inline __u32 take_out(struct conn *c, __u64 key)
{
	__u32 meta;

	if (__sync_val_compare_and_swap(&c->key, key, key | KEY_LOCK) != key)
		return 0;
	meta = READ(c->meta);
	meta = __sync_lock_test_and_set(&c->meta, (meta & GENERATION_MASK) + (1U << GENERATION_SHIFT));
	PUBLISH(c->key, 0);
	return meta;
}

static __always_inline void delete_conn(struct conn *c, __u64 key)
{
	__u32 meta = take_out(c, key);

	if (meta)
		leave_load(meta & REAL_MASK, state_of(meta));
}

#endif

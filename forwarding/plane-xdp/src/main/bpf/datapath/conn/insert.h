/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * insert: writes new entries into the connection tables, and locks the keys of connections being opened.
 *
 * in:       a flow, its real server and state
 * out:      an entry; an evicted one is no longer counted
 * maps:     conns, embryos, clients6, embryos6 (write), loads (atomics), locks, config (read;
 *           spilled, table_full_at, evicted_at); presence
 * verdicts: none
 */
#ifndef SLUICE_INSERT_H
#define SLUICE_INSERT_H

#include "table.h"

/*
 * The order of eviction when both sets are full, lowest first; 0 is for free ways, 1 for expired
 * entries.
 */
const __u8 victim_class[STATES] = {
	[ST_NONE] = 1,	     [ST_ESTABLISHED] = 5, [ST_SYN_SENT] = 2,  [ST_SYN_RECV] = 2,
	[ST_FIN_WAIT] = 3,   [ST_TIME_WAIT] = 3,   [ST_CLOSE] = 1,     [ST_CLOSE_WAIT] = 3,
	[ST_LAST_ACK] = 3,   [ST_LISTEN] = 3,	   [ST_SYNACK] = 2,    [ST_UDP] = 5,
	[ST_UDP_NEW] = 3,    [ST_ESTABLISHED_NEW] = 4, [ST_TEMPLATE] = 4, [ST_TEMPLATE_ASSURED] = 5,
	[ST_SCTP_NONE] = 1,  [ST_SCTP_INIT1] = 2,      [ST_SCTP_INIT] = 2,
	[ST_SCTP_COOKIE_SENT] = 2,		       [ST_SCTP_COOKIE_REPLIED] = 2,
	[ST_SCTP_COOKIE_WAIT] = 2,		       [ST_SCTP_COOKIE] = 2,
	[ST_SCTP_COOKIE_ECHOED] = 2,		       [ST_SCTP_ESTABLISHED] = 5,
	[ST_SCTP_SHUTDOWN_SENT] = 3,		       [ST_SCTP_SHUTDOWN_RECEIVED] = 3,
	[ST_SCTP_SHUTDOWN_ACK_SENT] = 3,	       [ST_SCTP_REJECTED] = 1,
	[ST_SCTP_CLOSED] = 1,			       [ST_SCTP_ESTABLISHED_NEW] = 4,
};
#define CLASS_LOCKED 7

/* The highest class of connections that are closing, or were never established. */
#define CLASS_CLOSING 3

/* The place of the class in a score; below it are the age, the turn and the rank. */
#define CLASS_SHIFT 44

/*
 * Decides which of several equally old entries gives way: the one whose way was reused fewest times, so that
 * they take turns; and first one of the second set, as clients with consecutive addresses may share a first
 * one. Else clients who come together would drive each other out of a table that a flood has filled in one
 * tick.
 */
static __always_inline __u64 conn_reuse_order(struct conn *conn, __u32 meta_of_first, __u64 set)
{
	return set << 3 | ((READ_ONCE(conn->meta) - meta_of_first + (4U << GENERATION_SHIFT)) >>
				   GENERATION_SHIFT &
			   7);
}

/* Ticks that the last packet of an entry may lie ahead of our clock: see conn_is_expired(). */
#define MAX_CLOCK_SKEW 16

/* Lower gives way first: class, then age, then turn, then rank. Without branches. */
static __always_inline __u64 conn_victim_score(struct conn *conn, __u32 now, __u64 reuse_order,
					       __u64 rank)
{
	__u64 key = READ_ONCE(conn->key);
	__u32 meta = READ_ONCE(conn->meta);
	__s64 age = (__s32)(now - READ_ONCE(conn->last_seen));
	__u32 state = conn_state(meta);
	__u64 class = victim_class[state], recency = ~(__u32)(age + MAX_CLOCK_SKEW);
	__s64 expired = ((__s64)(__u64)config.timeout[state] - age) >> 63;
	__s64 used = (__s64)(key | -key);
	__s64 locked = (__s64)key >> 63;

	OPTIMIZER_HIDE_VAR(expired);
	class = (class & ~(__u64)expired) | (1 & (__u64)expired);
	OPTIMIZER_HIDE_VAR(used);
	used >>= 63;
	OPTIMIZER_HIDE_VAR(used);
	class &= (__u64)used;
	recency &= (__u64)used; /* what was in a free way does not matter */
	reuse_order &= (__u64)used;
	OPTIMIZER_HIDE_VAR(locked);
	class |= CLASS_LOCKED & (__u64)locked;
	return class << CLASS_SHIFT | (recency & 0xffffffff) << 12 | reuse_order << 8 | rank;
}

static __always_inline __u64 min_branchless(__u64 a, __u64 b)
{
	__s64 is_less = (__s64)(a - b) >> 63;

	OPTIMIZER_HIDE_VAR(is_less);
	return b + ((a - b) & (__u64)is_less);
}

/*
 * The free way in the emptier set wins, so that few are ever full; but the first set has the first two, as a
 * packet looks there first. In the last bits: the way, and whose.
 */
#define FIRST_RANK(i) (((i) < 2 ? (i) : 2 * (i)) << 3 | (i) << 1)
#define SECOND_RANK(i) (((i) < 2 ? (i) + 2 : 2 * (i) + 1) << 3 | (i) << 1 | 1)

/* Added to a state: the connection is counted already, as it has an entry in this or the other table. */
#define INSERT_COUNTED 0x100
/* Added to a state: it has an entry already, so no other one is evicted for it. */
#define INSERT_NO_EVICT 0x200
/* Added to a state: there was no room in the part in use before. */
#define INSERT_NO_OVERFLOW 0x400
/* Added to a state: it is another director's. */
#define INSERT_FROM_PEER 0x800

static __always_inline void conn_store_client6(enum conn_table table, __u32 set_idx, __u32 way,
					       const struct address *client)
{
	struct client_set *set = conn_client_set_at(table, set_idx);

	if (set)
		set->way[way & (WAYS - 1)] = *client;
}

/*
 * The entry of two sets of the main table that gives way, or a free way: the lowest score. Not static, so that it
 * is verified once, and not for each attempt.
 */
__noinline __u64 conn_best_victim(__u32 first_idx, __u32 second_idx, __u32 now)
{
	struct conn_set *first = TABLE_AT(conns, first_idx), *second = TABLE_AT(conns, second_idx);
	__u64 best = ~0ULL >> 1;
	__u32 first_meta, second_meta;

	if (!first || !second)
		return best;
	first_meta = READ_ONCE(first->way[0].meta) & GENERATION_MASK;
	second_meta = READ_ONCE(second->way[0].meta) & GENERATION_MASK;
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		best = min_branchless(
			conn_victim_score(&first->way[i], now,
					  conn_reuse_order(&first->way[i], first_meta, 1),
					  FIRST_RANK(i)),
			best);
		best = min_branchless(
			conn_victim_score(&second->way[i], now,
					  conn_reuse_order(&second->way[i], second_meta, 0),
					  SECOND_RANK(i)),
			best);
	}
	return best;
}

/*
 * The best way in two sets whose entries are all half open: a free one, or the one that has waited longest. A
 * flood comes here with every packet.
 */
static __always_inline __u64 embryo_best_victim(struct conn_set *first, struct conn_set *second,
						__u32 now)
{
	__u64 best = ~0ULL >> 1;

#pragma unroll
	for (int i = 0; i < WAYS; i++)
		if (!READ_ONCE(first->way[i].key))
			return i << 1;
#pragma unroll
	for (int i = 0; i < WAYS; i++)
		if (!READ_ONCE(second->way[i].key))
			return i << 1 | 1;
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		best = min_branchless(
			(__u64) ~(now - READ_ONCE(first->way[i].last_seen)) << 3 | i << 1, best);
		best = min_branchless((__u64) ~(now - READ_ONCE(second->way[i].last_seen)) << 3 |
					      i << 1 | 1,
				      best);
	}
	return (best & 7) | (~(__u32)(best >> 3) > config.timeout[ST_SYN_RECV] ? 1ULL : 2ULL)
				    << CLASS_SHIFT;
}

/* 1, or 0 for a free way's key; without a branch, which nobody could foretell. */
static __always_inline __u64 conn_key_is_used(__u64 key)
{
	__u64 sign = key | -key;

	OPTIMIZER_HIDE_VAR(sign);
	return sign >> 63;
}

/* Ways in use of a half open connection's group of eight. */
static __always_inline __u32 embryo_group_occupancy(__u64 hash, __u32 choice)
{
	struct conn_set *first = TABLE_AT(embryos, embryo_set_hash(hash, choice));
	struct conn_set *second = TABLE_AT(embryos, embryo_set_hash(hash, choice + 1));
	__u32 occupancy = 0;

	if (!first || !second)
		return 2 * WAYS;
#pragma unroll
	for (int i = 0; i < WAYS; i++)
		occupancy += conn_key_is_used(READ_ONCE(first->way[i].key)) +
			     conn_key_is_used(READ_ONCE(second->way[i].key));
	return occupancy;
}

/*
 * The group with fewer, once half of the first is taken: no half open connection gives way to another one
 * before the table is more than half full. A full group is not left: in a flood, all are.
 */
static __always_inline __u32 embryo_choose_group(__u64 hash)
{
	__u32 occupancy = embryo_group_occupancy(hash, 0);

	if (occupancy < WAYS || occupancy == 2 * WAYS ||
	    embryo_group_occupancy(hash, CHOICE_OVERFLOW) >= occupancy)
		return 0;
	conn_filter_add(hash); /* before it can be looked for */
	return CHOICE_OVERFLOW;
}

/* A place for a new entry. */
struct conn_victim {
	struct conn *conn;
	__u32 set;
	__u32 way;
	__u32 class; /* of what is there now, as in victim_class */
};

/* The best way of the flow's two sets from `choice` on; 0: there are no such sets. */
static __always_inline bool conn_choose_victim(struct conn_victim *victim, enum conn_table table,
					       struct flow *flow, __u32 choice, bool may_overflow)
{
	__u32 first_idx = conn_set_index(table, flow->hash, choice);
	__u32 second_idx = conn_set_index(table, flow->hash, choice + 1);
	struct conn_set *first = conn_set_at(table, first_idx);
	struct conn_set *second = conn_set_at(table, second_idx);
	__u64 best;

	if (!first || !second)
		return false;
	/*
	 * The second set lies elsewhere in memory, so it is only looked at when the first one fills; a little
	 * later where there is another way out.
	 */
	if (table == TABLE_EMBRYONIC)
		best = embryo_best_victim(first, second, flow->now);
	else if (!READ_ONCE(first->way[0].key))
		best = FIRST_RANK(0);
	else if (!READ_ONCE(first->way[1].key))
		best = FIRST_RANK(1);
	else if (may_overflow && !READ_ONCE(first->way[2].key))
		best = FIRST_RANK(2);
	else
		best = conn_best_victim(first_idx, second_idx, flow->now);
	victim->class = best >> CLASS_SHIFT;
	victim->way = best >> 1 & (WAYS - 1);
	victim->conn = best & 1 ? &second->way[victim->way] : &first->way[victim->way];
	victim->set = best & 1 ? second_idx : first_idx;
	return true;
}

/* The first free way of a set of the main table: way + 1; 0: it is full. */
static __always_inline int conn_find_free_way(__u32 set_idx)
{
	struct conn_set *set = TABLE_AT(conns, set_idx);

	if (!set)
		return 0;
#pragma nounroll
	for (int i = 0; i < WAYS; i++)
		if (!READ_ONCE(set->way[i].key))
			return i + 1;
	return 0;
}

/* Java asks only whether the count has changed since its last sweep, so a busy processor counts once in a tick. */
static __always_inline void conn_count_overflow(__u32 choice)
{
	struct percpu_slot *pcpu = percpu_acquire_cursor(PERCPU_SLOT_OVERFLOWS, 0);

	if (percpu_is_busy(pcpu) && pcpu->uses > 1 &&
	    READ_ONCE(config.overflow) & OVERFLOW_BIT(choice))
		return;
	if (!(__sync_fetch_and_add(&config.overflow, 1) & OVERFLOW_BIT(choice)))
		__sync_fetch_and_or(&config.overflow, OVERFLOW_BIT(choice));
}

/*
 * The first free way among the places for overflow: set * WAYS + way + 1; 0: there is none. Where somebody
 * found none, nobody searches in that tick: a flood that fills the table would pay for 16 cache misses a packet.
 */
__noinline int conn_find_overflow_slot(struct flow *flow)
{
	if (!flow || READ_ONCE(config.table_full_at) == flow->now)
		return 0;
#pragma nounroll
	for (__u32 i = CHOICE_OVERFLOW; i < CHOICE_BEFORE_RESIZE; i++) {
		__u32 set_idx = conn_set_index(TABLE_MAIN, flow->hash, i);
		int way = conn_find_free_way(set_idx);

		if (!way)
			continue;
		/* Before the entry can be looked for; counted first, as Java resets what nobody has changed. */
		conn_filter_set(flow->hash, conn_filter_overflow_bits(flow->hash));
		conn_count_overflow(i);
		return set_idx * WAYS + way;
	}
	WRITE_ONCE(config.table_full_at, flow->now);
	return 0;
}

/* Both sets are full: the way goes to a place for overflow, if one is free. */
static __always_inline void conn_choose_overflow(struct conn_victim *victim, struct flow *flow)
{
	__u32 slot = conn_find_overflow_slot(flow), set_idx = (slot - 1) / WAYS;
	struct conn_set *set = TABLE_AT(conns, set_idx);

	if (!slot || !set)
		return;
	victim->class = 0;
	victim->way = (slot - 1) & (WAYS - 1);
	victim->conn = &set->way[victim->way];
	victim->set = set_idx;
}

/* Takes a way for the flow; 1, or 0 when others took the victim each time. */
static __always_inline bool conn_insert_into(enum conn_table table, struct flow *flow,
					     __u32 real_idx, __u32 state)
{
	bool may_overflow = table == TABLE_MAIN && !(state & INSERT_NO_OVERFLOW);
	__u32 choice = table == TABLE_MAIN ? 0 : embryo_choose_group(flow->hash);

	if (DRY_RUN)
		return true;
	for (int attempt = 0; attempt < 4; attempt++) {
		struct conn_victim victim;
		__u64 old_key;
		__u32 old_meta;

		OPTIMIZER_HIDE_VAR(attempt); /* else clang counts otherwise, and the verifier sees no end */
		if (!conn_choose_victim(&victim, table, flow, choice, may_overflow))
			return false;
		if (victim.class > 1 && may_overflow)
			conn_choose_overflow(&victim, flow);
		if (victim.class > 1 && state & INSERT_NO_EVICT)
			return false;
		old_key = READ_ONCE(victim.conn->key);
		/* Locked, or another one has just taken the free way. */
		if (old_key & KEY_LOCK || (old_key && !victim.class))
			continue;
		if (__sync_val_compare_and_swap(&victim.conn->key, old_key, flow->key | KEY_LOCK) !=
		    old_key)
			continue;
		old_meta = READ_ONCE(victim.conn->meta);
		old_meta = __sync_lock_test_and_set(
			&victim.conn->meta,
			(old_meta & GENERATION_MASK) + (1U << GENERATION_SHIFT) +
				((state & STATE_MASK) << STATE_SHIFT | real_idx));
		if (old_key) {
			load_remove_conn(old_meta & REAL_MASK, conn_state(old_meta));
			if (victim.class > 1)
				stats_count_event(EVENT_EVICTED);
			if (table == TABLE_MAIN && victim.class > CLASS_CLOSING)
				WRITE_IF_CHANGED(config.evicted_at, flow->now);
		}
		if (!(state & INSERT_COUNTED))
			load_add_conn(real_idx, state);
		/* Behind the counts, which wait for all that has been written. */
		if (flow->family == FAMILY_IPV6 && !(table == TABLE_EMBRYONIC && victim.class > 1))
			conn_store_client6(table, victim.set, victim.way, &flow->client);
		WRITE_ONCE(victim.conn->last_seen, flow->last_seen);
		STORE_RELEASE(victim.conn->key, flow->key);
		if (table == TABLE_MAIN && (state & STATE_MASK) != ST_UDP_NEW)
			sync_flag_change(victim.conn, state & INSERT_FROM_PEER);
		return true;
	}
	return false;
}

/* Functions that are not static are verified once, by themselves, so their argument may be null. */
__noinline int conn_insert(struct flow *flow, __u32 real_idx, __u32 state)
{
	if (!flow)
		return 0;
	conn_filter_add(flow->hash);
	return conn_insert_into(TABLE_MAIN, flow, real_idx & REAL_MASK, state);
}

__noinline int embryo_insert(struct flow *flow, __u32 real_idx, __u32 state)
{
	return flow ? conn_insert_into(TABLE_EMBRYONIC, flow, real_idx & REAL_MASK, state) : 0;
}

/* Opening a connection takes some 200 ns; reading the clock is the pause, 35 ns. */
#define MAX_LOCK_SPINS 64

#define LOCK_BITS 20

static __always_inline __u32 conn_lock_index(struct flow *flow)
{
	return MASK_INDEX_locks(flow->hash >> (64 - LOCK_BITS));
}

/* Reads the flow's lock early, so that its cache miss overlaps with others. */
static __always_inline void conn_prefetch_lock(struct flow *flow)
{
	struct conn_lock *lock = TABLE_AT(locks, conn_lock_index(flow));

	if (lock)
		(void)READ_ONCE(lock->locked);
}

/*
 * Locks this key, so that no other processor opens the same connection; 0: another one held it too
 * long.
 */
static __always_inline struct conn_lock *conn_lock(struct flow *flow)
{
	struct conn_lock *lock = TABLE_AT(locks, conn_lock_index(flow));

	if (!lock)
		return NULL;
	if (__sync_val_compare_and_swap(&lock->locked, 0, 1) == 0)
		return lock;
	stats_count_event(EVENT_WAITED);
	for (int i = 0; i < MAX_LOCK_SPINS; i++) {
		if (READ_ONCE(lock->locked) == 0 &&
		    __sync_val_compare_and_swap(&lock->locked, 0, 1) == 0)
			return lock;
		bpf_ktime_get_ns();
	}
	return NULL;
}

static __always_inline void conn_unlock(struct conn_lock *lock)
{
	STORE_RELEASE(lock->locked, 0);
}

#endif

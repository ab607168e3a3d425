/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * insert: adds entries to the connection tables, evicting others if necessary, and provides the per-flow lock.
 *
 * There are two tables: the main table, and the embryonic table of half-open connections. Both are set-associative: a
 * flow may be stored in any of the four entries ("ways") of a few sets, normally in one of its two primary sets
 * (conn_sets.h). conn_insert() and embryo_insert() choose the best of these ways, called the victim, and claim it with
 * a compare-and-swap on its key. They run on the fast or the slow path when a connection is opened, or moves to the
 * main table at the end of its handshake (conn_open.h). They also run when an entry is moved after a resize (rehash.h)
 * or imported from another data plane (migrate.h).
 *
 * in:       a flow, its real server and its state
 * out:      a new entry; an evicted entry is removed from its server's counts
 * maps:     conns, embryos, clients6, embryos6, stamps (write), loads (the servers' connection counts; atomics), locks,
 *           config (read; overflow, table_full_at, evicted_at); presence (the Bloom filter of connections)
 * verdicts: none
 *
 * In the main table, a new entry takes the first of these that exists:
 *
 *   1. a free way in one of the flow's two primary sets;
 *   2. the way of an expired or closed entry there;
 *   3. a free way in one of the flow's 16 further sets, the overflow sets;
 *   4. the way of the least valuable live entry in the primary sets (victim_class), the oldest among equals.
 *
 * In the embryonic table, a new entry takes a free way or evicts the oldest entry.
 *
 * A way's key is 0 while the way is free, and has its top bit, KEY_LOCK, set while a CPU rewrites it. Its word `meta`
 * packs the server's index, the state, and a "generation" that rises each time the way is filled or freed (table.h).
 *
 * A caller takes the flow's lock with conn_lock() before it inserts, so that two CPUs never create two entries for the
 * same flow.
 */
#ifndef SLUICE_INSERT_H
#define SLUICE_INSERT_H

#include "table.h"

/*
 * The eviction class of each state. When both sets are full, the entry with the lowest class is evicted first.
 *
 *   0  a free way
 *   1  a closed connection, or an expired entry in any state
 *   2  a handshake in progress
 *   3  a closing connection, or a UDP flow that has not yet proved to be in use; with connection sync, also a
 *      connection that has closed within the last two seconds, of which the peers may not have heard
 *   4  an established connection or a persistence template that has not yet proved to be in use
 *   5  an established connection, a UDP flow or a template that is in use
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
/* The class of a way that another CPU is changing. It is higher than all others, so such a way is chosen last. */
#define CLASS_LOCKED 7

/* The highest class of connections that are closing or were never established. */
#define CLASS_CLOSING 3

/* The position of the class in a victim's score. The bits below it hold the age, the reuse order and the rank. */
#define CLASS_SHIFT 44

/*
 * Returns the tie-breaker between entries of equal class and age. The entry with the lower value is evicted first.
 * Without it, clients that arrive together would evict each other from a table that a flood has filled within one
 * jiffy.
 *
 * `set` is a priority and not an index: 1 for the first set, and 0 for the second. Entries of the second set thus go
 * first, because clients with consecutive addresses may share their first set.
 *
 * Within a set, the way with the lowest generation goes first, so that the ways are reused in rotation. Generations
 * wrap around, so each is taken relative to that of the set's way 0, which is in meta_of_first. Adding 4 maps the
 * differences -4 to 3 onto the three lowest bits of the result.
 */
static __always_inline __u64 conn_reuse_order(struct conn *conn, __u32 meta_of_first, __u64 set)
{
	return set << 3 | ((READ_ONCE(conn->meta) - meta_of_first + (4U << GENERATION_SHIFT)) >>
				   GENERATION_SHIFT &
			   7);
}

/*
 * The number of jiffies by which a time that another CPU has stored may be ahead of this CPU's clock. See
 * conn_is_expired().
 */
#define MAX_CLOCK_SKEW 16

/*
 * Returns the eviction score of a way. The way with the lowest score is the victim. From the most to the least
 * significant bits, the score compares the class, the age (older is lower), the reuse order and the rank.
 *
 * The score is computed with masks instead of branches, which the verifier would have to follow one by one. `expired`,
 * `used` and `locked` become all ones if true and 0 if false, by an arithmetic shift of a sign bit. That bit is set in
 * timeout - age if the entry has expired, in key | -key if the key is not 0, and in the key itself by KEY_LOCK.
 */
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
	/* The threshold is 8 s, or 0 without sync. It is read for each way, because the stack has no room for it. */
	__s64 unreported = ((__s64)class - 2) & (age - (READ_ONCE(config.sync_idle_threshold) >> 2));

	OPTIMIZER_HIDE_VAR(unreported);
	class |= (__u64)unreported >> 63 << 1;
	OPTIMIZER_HIDE_VAR(expired);
	class = (class & ~(__u64)expired) | (1 & (__u64)expired);
	OPTIMIZER_HIDE_VAR(used);
	used >>= 63;
	OPTIMIZER_HIDE_VAR(used);
	class &= (__u64)used;
	recency &= (__u64)used; /* ignore what a free way held before */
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
 * The ranks of way `i` in the first and in the second set, which decide between free ways. The lowest rank wins:
 *
 *   way          0  1  2  3
 *   first set    0  1  4  6
 *   second set   2  3  5  7
 *
 * Ways 0 and 1 of the first set are preferred, because lookups search there first. A set's ways are filled in order, so
 * after these two the emptier set has the free way with the lower rank, and few sets ever fill up. The rank is shifted
 * left by 3. Below it, bits 1 and 2 hold the way, and bit 0 is set for the second set.
 */
#define FIRST_RANK(i) (((i) < 2 ? (i) : 2 * (i)) << 3 | (i) << 1)
#define SECOND_RANK(i) (((i) < 2 ? (i) + 2 : 2 * (i) + 1) << 3 | (i) << 1 | 1)

/*
 * A flag for the `state` argument: the server's counts already include the connection, because it has another entry in
 * one of the tables.
 */
#define INSERT_COUNTED 0x100
/* A flag for the `state` argument: fail instead of evicting a live entry. Used when entries are moved or imported. */
#define INSERT_NO_EVICT 0x200
/* A flag for the `state` argument: use only the primary sets. Set for an entry that already is in an overflow set. */
#define INSERT_NO_OVERFLOW 0x400
/* A flag for the `state` argument: the entry is a copy from another director. */
#define INSERT_FROM_PEER 0x800

/* Stores the full address of an IPv6 client, at the same set and way as its entry. */
static __always_inline void conn_store_client6(enum conn_table table, __u32 set_idx, __u32 way,
					       const struct address *client)
{
	struct client_set *set = conn_client_set_at(table, set_idx);

	if (set)
		set->way[way & (WAYS - 1)] = *client;
}

/*
 * Returns the lowest conn_victim_score() in two sets of the main table. The score includes the victim's class, way and
 * set. This is a global function, so that the verifier checks it once instead of once for each attempt to insert.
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
 * Chooses a way in two sets of the embryonic table: the first free way, or else the way of the oldest entry. Returns
 * the class, way and set in the format of conn_victim_score(). The function is kept simple, because every packet of a
 * SYN flood runs it.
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
	/*
	 * `best` holds the inverted age above the way and set. The class is 1 if that age is past the timeout, else 2.
	 */
	return (best & 7) | (~(__u32)(best >> 3) > config.timeout[ST_SYN_RECV] ? 1ULL : 2ULL)
				    << CLASS_SHIFT;
}

/*
 * Returns 1 for the key of a used way and 0 for that of a free way. It avoids a branch, which the CPU could not
 * predict.
 */
static __always_inline __u64 conn_key_is_used(__u64 key)
{
	__u64 sign = key | -key;

	OPTIMIZER_HIDE_VAR(sign);
	return sign >> 63;
}

/* Returns how many of the eight ways are in use in the embryonic group that starts at `choice`. */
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
 * Chooses one of the flow's two groups in the embryonic table, and returns the group's first choice: 0 or
 * CHOICE_OVERFLOW.
 *
 * The second group is used if the first is at least half full and the second is emptier. As a result, no half-open
 * connection is evicted before the table is more than half full. If the first group is completely full, the second is
 * not read, because in a flood all groups are full.
 */
static __always_inline __u32 embryo_choose_group(__u64 hash)
{
	__u32 occupancy = embryo_group_occupancy(hash, 0);

	if (occupancy < WAYS || occupancy == 2 * WAYS ||
	    embryo_group_occupancy(hash, CHOICE_OVERFLOW) >= occupancy)
		return 0;
	conn_filter_add(hash); /* lookups search the second group only for flows in the filter */
	return CHOICE_OVERFLOW;
}

/* The way that has been chosen for a new entry. */
struct conn_victim {
	struct conn *conn;
	__u32 set;
	__u32 way;
	__u32 class; /* the eviction class of the way's current entry: see victim_class */
};

/*
 * Fills in `victim` with the best way of the flow's sets `choice` and `choice` + 1. Returns true, or false if a set
 * does not exist.
 */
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
	 * The second set costs another cache miss, so it is read only when the first two ways of the first set are
	 * taken. If the entry may overflow, the third way is tried before that too.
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

/* Returns the first free way of a set in the main table, plus 1, or 0 if the set is full. */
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

/*
 * Counts an overflow in config.overflow, and sets the bit that makes lookups search this choice. The daemon only checks
 * whether the count has changed since its last pass over the table, so a CPU that contends for the counter
 * (include/percpu.h) counts only once per jiffy.
 */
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
 * Finds the first free way in the flow's overflow sets. Returns set * WAYS + way + 1, or 0 if there is none.
 *
 * After a search has failed, no CPU searches again in the same jiffy. Otherwise a flood that has filled the table would
 * cost 16 cache misses per packet.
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
		/*
		 * The filter and config.overflow must lead lookups to this set before the entry exists. The count is
		 * raised before the bit is set, because the daemon resets config.overflow if it finds the value
		 * unchanged.
		 */
		conn_filter_set(flow->hash, conn_filter_overflow_bits(flow->hash));
		conn_count_overflow(i);
		return set_idx * WAYS + way;
	}
	WRITE_ONCE(config.table_full_at, flow->now);
	return 0;
}

/*
 * Replaces `victim`, a live entry, with a free way in an overflow set. Leaves `victim` unchanged if there is no such
 * way.
 */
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

/*
 * Chooses a way, claims it and writes the flow's entry. `state` may include INSERT_… flags. Returns true on success.
 * Returns false if other CPUs took the chosen way in all four attempts, or if INSERT_NO_EVICT forbids the eviction.
 *
 * The compare-and-swap stores the new key with KEY_LOCK, which hides the way from lookups and from other writers. The
 * last store removes KEY_LOCK, and so publishes the complete entry.
 */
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

		OPTIMIZER_HIDE_VAR(attempt); /* otherwise clang rewrites the counter, and the verifier sees no bound */
		if (!conn_choose_victim(&victim, table, flow, choice, may_overflow))
			return false;
		/* A class above 1 means that the victim is a live entry. */
		if (victim.class > 1 && may_overflow)
			conn_choose_overflow(&victim, flow);
		if (victim.class > 1 && state & INSERT_NO_EVICT)
			return false;
		old_key = READ_ONCE(victim.conn->key);
		/* Try again if the way is locked, or if another CPU has just taken the free way. */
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
		/*
		 * The address is stored after the counts, because their atomics wait for all earlier stores. It is not
		 * stored when a half-open connection evicts another one, which would double the cost of a SYN in a
		 * flood.
		 */
		if (flow->family == FAMILY_IPV6 && !(table == TABLE_EMBRYONIC && victim.class > 1))
			conn_store_client6(table, victim.set, victim.way, &flow->client);
		WRITE_ONCE(victim.conn->last_seen, flow->last_seen);
		if (flow->stamp || stamps_are_kept())
			conn_set_stamp(victim.conn, flow->stamp);
		STORE_RELEASE(victim.conn->key, flow->key);
		if (table == TABLE_MAIN && (state & STATE_MASK) != ST_UDP_NEW)
			sync_flag_change(victim.conn, state & INSERT_FROM_PEER);
		return true;
	}
	return false;
}

/*
 * Inserts an entry into the main table, and returns 1 on success. The verifier checks a global function separately from
 * its callers, so `flow` needs a NULL check.
 */
__noinline int conn_insert(struct flow *flow, __u32 real_idx, __u32 state)
{
	if (!flow)
		return 0;
	conn_filter_add(flow->hash);
	return conn_insert_into(TABLE_MAIN, flow, real_idx & REAL_MASK, state);
}

/* Inserts a half-open connection into the embryonic table, and returns 1 on success. */
__noinline int embryo_insert(struct flow *flow, __u32 real_idx, __u32 state)
{
	return flow ? conn_insert_into(TABLE_EMBRYONIC, flow, real_idx & REAL_MASK, state) : 0;
}

/*
 * How often conn_lock() retries. Opening a connection holds the lock for about 200 ns. Each retry pauses for about 35
 * ns by reading the clock.
 */
#define MAX_LOCK_SPINS 64

/* The number of top bits of a flow's hash that select its lock. Different flows may share a lock. */
#define LOCK_BITS 20

static __always_inline __u32 conn_lock_index(struct flow *flow)
{
	return MASK_INDEX_locks(flow->hash >> (64 - LOCK_BITS));
}

/* Prefetches the flow's lock, so that its cache miss overlaps with other misses. */
static __always_inline void conn_prefetch_lock(struct flow *flow)
{
	struct conn_lock *lock = TABLE_AT(locks, conn_lock_index(flow));

	if (lock)
		(void)READ_ONCE(lock->locked);
}

/*
 * Takes the flow's spinlock, so that no other CPU opens or moves the same connection. Returns the lock, or NULL if
 * another CPU still holds it after MAX_LOCK_SPINS retries.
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

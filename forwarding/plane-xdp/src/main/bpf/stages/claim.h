/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * claim: writes new entries into the connection tables, and locks the keys of connections being opened.
 *
 * in:       a flow, its real server and state
 * out:      an entry; an evicted one is no longer counted
 * maps:     conns, embryos, clients6, embryos6 (write), loads (atomics), locks, config (read;
 *           spilled, full_at, evicted_at); presence
 * verdicts: none
 */
#ifndef SLUICE_CLAIM_H
#define SLUICE_CLAIM_H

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
static __always_inline __u64 turn_of(struct conn *c, __u32 meta_of_first, __u64 set)
{
	return set << 3 | ((READ(c->meta) - meta_of_first + (4U << GENERATION_SHIFT)) >> GENERATION_SHIFT & 7);
}

/* Ticks that the last packet of an entry may lie ahead of our clock: see is_expired(). */
#define SKEW 16

/* Lower gives way first: class, then age, then turn, then rank. Without branches. */
static __always_inline __u64 victim_score(struct conn *c, __u32 now, __u64 turn, __u64 rank)
{
	__u64 key = READ(c->key);
	__u32 meta = READ(c->meta);
	__s64 age = (__s32)(now - READ(c->seen));
	__u32 state = state_of(meta);
	__u64 class = victim_class[state], since = ~(__u32)(age + SKEW);
	__s64 expired = ((__s64)(__u64)config.timeout[state] - age) >> 63;
	__s64 used = (__s64)(key | -key);
	__s64 locked = (__s64)key >> 63;

	OPAQUE(expired);
	class = (class & ~(__u64)expired) | (1 & (__u64)expired);
	OPAQUE(used);
	used >>= 63;
	OPAQUE(used);
	class &= (__u64)used;
	since &= (__u64)used; /* what was in a free way does not matter */
	turn &= (__u64)used;
	OPAQUE(locked);
	class |= CLASS_LOCKED & (__u64)locked;
	return class << CLASS_SHIFT | (since & 0xffffffff) << 12 | turn << 8 | rank;
}

static __always_inline __u64 lesser(__u64 a, __u64 b)
{
	__s64 less = (__s64)(a - b) >> 63;

	OPAQUE(less);
	return b + ((a - b) & (__u64)less);
}

/*
 * The free way in the emptier set wins, so that few are ever full; but the first set has the first two, as a
 * packet looks there first. In the last bits: the way, and whose.
 */
#define FIRST_RANK(i) (((i) < 2 ? (i) : 2 * (i)) << 3 | (i) << 1)
#define SECOND_RANK(i) (((i) < 2 ? (i) + 2 : 2 * (i) + 1) << 3 | (i) << 1 | 1)

/* Added to a state: the connection is counted already, as it has an entry in this or the other table. */
#define COUNTED 0x100
/* Added to a state: it has an entry already, so no other one is evicted for it. */
#define PLACED 0x200
/* Added to a state: there was no room in the part in use before. */
#define SPILLED 0x400
/* Added to a state: it is another director's. */
#define COPIED 0x800

static __always_inline void write_client(enum table table, __u32 number, __u32 way,
					 const struct address *client)
{
	struct client_set *set = client_set_at(table, number);

	if (set)
		set->way[way & (WAYS - 1)] = *client;
}

/*
 * The entry of two sets of the main table that gives way, or a free way: the lowest score. Not static, so that it
 * is verified once, and not for each attempt.
 */
__noinline __u64 best_victim(__u32 first_number, __u32 second_number, __u32 now)
{
	struct conn_set *first = AT(conns, first_number), *second = AT(conns, second_number);
	__u64 best = ~0ULL >> 1;
	__u32 first_meta, second_meta;

	if (!first || !second)
		return best;
	first_meta = READ(first->way[0].meta) & GENERATION_MASK;
	second_meta = READ(second->way[0].meta) & GENERATION_MASK;
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		best = lesser(victim_score(&first->way[i], now, turn_of(&first->way[i], first_meta, 1),
					   FIRST_RANK(i)),
			      best);
		best = lesser(victim_score(&second->way[i], now, turn_of(&second->way[i], second_meta, 0),
					   SECOND_RANK(i)),
			      best);
	}
	return best;
}

/*
 * The best way in two sets whose entries are all half open: a free one, or the one that has waited longest. A
 * flood comes here with every packet.
 */
static __always_inline __u64 oldest(struct conn_set *first, struct conn_set *second, __u32 now)
{
	__u64 best = ~0ULL >> 1;

#pragma unroll
	for (int i = 0; i < WAYS; i++)
		if (!READ(first->way[i].key))
			return i << 1;
#pragma unroll
	for (int i = 0; i < WAYS; i++)
		if (!READ(second->way[i].key))
			return i << 1 | 1;
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		best = lesser((__u64)~(now - READ(first->way[i].seen)) << 3 | i << 1, best);
		best = lesser((__u64)~(now - READ(second->way[i].seen)) << 3 | i << 1 | 1, best);
	}
	return (best & 7) |
	       (~(__u32)(best >> 3) > config.timeout[ST_SYN_RECV] ? 1ULL : 2ULL) << CLASS_SHIFT;
}

/* 1, or 0 for a free way's key; without a branch, which nobody could foretell. */
static __always_inline __u64 is_used(__u64 key)
{
	__u64 sign = key | -key;

	OPAQUE(sign);
	return sign >> 63;
}

/* Ways in use of a half open connection's group of eight. */
static __always_inline __u32 crowd_at(__u64 hash, __u32 place)
{
	struct conn_set *first = AT(embryos, embryo_part(hash, place));
	struct conn_set *second = AT(embryos, embryo_part(hash, place + 1));
	__u32 crowd = 0;

	if (!first || !second)
		return 2 * WAYS;
#pragma unroll
	for (int i = 0; i < WAYS; i++)
		crowd += is_used(READ(first->way[i].key)) + is_used(READ(second->way[i].key));
	return crowd;
}

/*
 * The group with fewer, once half of the first is taken: no half open connection gives way to another one
 * before the table is more than half full. A full group is not left: in a flood, all are.
 */
static __always_inline __u32 emptier_place(__u64 hash)
{
	__u32 crowd = crowd_at(hash, 0);

	if (crowd < WAYS || crowd == 2 * WAYS || crowd_at(hash, SPILL) >= crowd)
		return 0;
	mark_present(hash); /* before it can be looked for */
	return SPILL;
}

/* A place for a new entry. */
struct way {
	struct conn *c;
	__u32 set;
	__u32 way;
	__u32 class; /* of what is there now, as in victim_class */
};

/* The best way of the flow's two sets from `place` on; 0: there are no such sets. */
static __always_inline int choose_way(struct way *w, enum table table, struct flow *f, __u32 place,
				      int can_spill)
{
	__u32 first_number = place_of(table, f->hash, place);
	__u32 second_number = place_of(table, f->hash, place + 1);
	struct conn_set *first = conn_set_at(table, first_number);
	struct conn_set *second = conn_set_at(table, second_number);
	__u64 best;

	if (!first || !second)
		return 0;
	/*
	 * The second set lies elsewhere in memory, so it is only looked at when the first one fills; a little
	 * later where there is another way out.
	 */
	if (table == EMBRYONIC)
		best = oldest(first, second, f->now);
	else if (!READ(first->way[0].key))
		best = FIRST_RANK(0);
	else if (!READ(first->way[1].key))
		best = FIRST_RANK(1);
	else if (can_spill && !READ(first->way[2].key))
		best = FIRST_RANK(2);
	else
		best = best_victim(first_number, second_number, f->now);
	w->class = best >> CLASS_SHIFT;
	w->way = best >> 1 & (WAYS - 1);
	w->c = best & 1 ? &second->way[w->way] : &first->way[w->way];
	w->set = best & 1 ? second_number : first_number;
	return 1;
}

/* The first free way of a set of the main table: way + 1; 0: it is full. */
static __always_inline int free_way(__u32 number)
{
	struct conn_set *set = AT(conns, number);

	if (!set)
		return 0;
#pragma nounroll
	for (int i = 0; i < WAYS; i++)
		if (!READ(set->way[i].key))
			return i + 1;
	return 0;
}

/* Java asks only whether the count has changed since its last sweep, so a busy processor counts once in a tick. */
static __always_inline void count_spill(__u32 place)
{
	struct own *own = take_cursor(OWN_SPILLS, 0);

	if (is_busy_slot(own) && own->uses > 1 && READ(config.spilled) & SPILLED_TO(place))
		return;
	if (!(__sync_fetch_and_add(&config.spilled, 1) & SPILLED_TO(place)))
		__sync_fetch_and_or(&config.spilled, SPILLED_TO(place));
}

/*
 * The first free way among the places for overflow: set * WAYS + way + 1; 0: there is none. Where somebody
 * found none, nobody searches in that tick: a flood that fills the table would pay for 16 cache misses a packet.
 */
__noinline int find_room(struct flow *f)
{
	if (!f || READ(config.full_at) == f->now)
		return 0;
#pragma nounroll
	for (__u32 i = SPILL; i < FORMER; i++) {
		__u32 number = place_of(MAIN, f->hash, i);
		int way = free_way(number);

		if (!way)
			continue;
		/* Before the entry can be looked for; counted first, as Java resets what nobody has changed. */
		mark(f->hash, overflow_pattern(f->hash));
		count_spill(i);
		return number * WAYS + way;
	}
	WRITE(config.full_at, f->now);
	return 0;
}

/* Both sets are full: the way goes to a place for overflow, if one is free. */
static __always_inline void choose_elsewhere(struct way *w, struct flow *f)
{
	__u32 place = find_room(f), number = (place - 1) / WAYS;
	struct conn_set *set = AT(conns, number);

	if (!place || !set)
		return;
	w->class = 0;
	w->way = (place - 1) & (WAYS - 1);
	w->c = &set->way[w->way];
	w->set = number;
}

/* Takes a way for the flow; 1, or 0 when others took the victim each time. */
static __always_inline int claim_in(enum table table, struct flow *f, __u32 real, __u32 state)
{
	int can_spill = table == MAIN && !(state & SPILLED);
	__u32 place = table == MAIN ? 0 : emptier_place(f->hash);

	if (ASKS)
		return 1;
	for (int attempt = 0; attempt < 4; attempt++) {
		struct way w;
		__u64 old_key;
		__u32 old;

		OPAQUE(attempt); /* else clang counts otherwise, and the verifier sees no end */
		if (!choose_way(&w, table, f, place, can_spill))
			return 0;
		if (w.class > 1 && can_spill)
			choose_elsewhere(&w, f);
		if (w.class > 1 && state & PLACED)
			return 0;
		old_key = READ(w.c->key);
		/* Locked, or another one has just taken the free way. */
		if (old_key & KEY_LOCK || (old_key && !w.class))
			continue;
		if (__sync_val_compare_and_swap(&w.c->key, old_key, f->key | KEY_LOCK) != old_key)
			continue;
		old = READ(w.c->meta);
		old = __sync_lock_test_and_set(
			&w.c->meta, (old & GENERATION_MASK) + (1U << GENERATION_SHIFT) +
					    ((state & STATE_MASK) << STATE_SHIFT | real));
		if (old_key) {
			leave_load(old & REAL_MASK, state_of(old));
			if (w.class > 1)
				count_event(EVENT_EVICTED);
			if (table == MAIN && w.class > CLASS_CLOSING)
				WRITE_IF_OTHER(config.evicted_at, f->now);
		}
		if (!(state & COUNTED))
			enter_load(real, state);
		/* Behind the counts, which wait for all that has been written. */
		if (f->family == FAMILY_IPV6 && !(table == EMBRYONIC && w.class > 1))
			write_client(table, w.set, w.way, &f->client);
		WRITE(w.c->seen, f->since);
		PUBLISH(w.c->key, f->key);
		if (table == MAIN && (state & STATE_MASK) != ST_UDP_NEW)
			note_change(w.c, state & COPIED);
		return 1;
	}
	return 0;
}

/* Functions that are not static are verified once, by themselves, so their argument may be null. */
__noinline int claim_conn(struct flow *f, __u32 real, __u32 state)
{
	if (!f)
		return 0;
	mark_present(f->hash);
	return claim_in(MAIN, f, real & REAL_MASK, state);
}

__noinline int claim_embryo(struct flow *f, __u32 real, __u32 state)
{
	return f ? claim_in(EMBRYONIC, f, real & REAL_MASK, state) : 0;
}

/* Opening a connection takes some 200 ns; reading the clock is the pause, 35 ns. */
#define SPINS 64

#define LOCK_BITS 20

static __always_inline __u32 lock_number(struct flow *f)
{
	return CUT_TO_locks(f->hash >> (64 - LOCK_BITS));
}

/* Reads the flow's lock early, so that its cache miss overlaps with others. */
static __always_inline void fetch_lock(struct flow *f)
{
	struct lock *lock = AT(locks, lock_number(f));

	if (lock)
		(void)READ(lock->held);
}

/*
 * Locks this key, so that no other processor opens the same connection; 0: another one held it too
 * long.
 */
static __always_inline struct lock *lock_key(struct flow *f)
{
	struct lock *lock = AT(locks, lock_number(f));

	if (!lock)
		return 0;
	if (__sync_val_compare_and_swap(&lock->held, 0, 1) == 0)
		return lock;
	count_event(EVENT_WAITED);
	for (int i = 0; i < SPINS; i++) {
		if (READ(lock->held) == 0 && __sync_val_compare_and_swap(&lock->held, 0, 1) == 0)
			return lock;
		bpf_ktime_get_ns();
	}
	return 0;
}

static __always_inline void unlock_key(struct lock *lock)
{
	PUBLISH(lock->held, 0);
}

#endif

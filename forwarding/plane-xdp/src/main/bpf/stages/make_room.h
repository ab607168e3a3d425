/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * make_room: evicts an entry of a full main table for another director's connection.
 *
 * in:       a flow, which is locked, and its state
 * out:      a free way in one of its sets
 * maps:     conns (read, write), loads (atomics), config (full_at, evicted_at)
 * verdicts: none
 *
 * The other director does not say what it has evicted, and its hashes differ from ours. So all of the flow's sets are
 * searched for a closing connection, before a live one gives way that the other may still have.
 *
 * UDP flows and templates never close. Where they fill the table, the other director evicts the longest idle of 8 ways,
 * and we the longest idle of 72: with tables of one size, that one is gone there, or among the next to go. They never
 * displace a TCP or SCTP connection.
 */
#ifndef SLUICE_MAKE_ROOM_H
#define SLUICE_MAKE_ROOM_H

#include "claim.h"

/* UDP flows and templates, as bits: only their timeout ends them. */
#define ENDLESS_STATES (1U << ST_UDP | 1U << ST_TEMPLATE | 1U << ST_TEMPLATE_ASSURED)

/* With fewer of a kind among a flow's ways, something else fills the table, and the longest idle may well be in use. */
#define PLENTY 16

enum room {
	ROOM_NONE = 0,
	ROOM_MADE = 1,
	ROOM_DISPLACED = 2, /* a live connection has given way */
	ROOM_RECYCLED = 3,  /* the longest idle of many UDP flows or templates has */
};

struct survey {
	__u64 key;
	__u32 way; /* set * WAYS + way */
	__s32 idle;
	__u32 count;
};

static __always_inline int is_over(__u32 state)
{
	return state == ST_TIME_WAIT || state == ST_CLOSE || state == ST_SCTP_CLOSED;
}

/* Frees a way in the two sets from `place` on, unless all entries there are above this class. */
__noinline int evict_at(struct flow *f, __u32 place, __u32 highest)
{
	__u32 first, second, class;
	struct conn_set *set;
	struct conn *c;
	__u64 best, key;

	if (!f)
		return 0;
	first = place_of(MAIN, f->hash, place);
	second = place_of(MAIN, f->hash, place + 1);
	best = best_victim(first, second, f->now);
	class = best >> CLASS_SHIFT;
	set = AT(conns, best & 1 ? second : first);
	if (!set || class > highest)
		return 0;
	c = &set->way[best >> 1 & (WAYS - 1)];
	key = READ(c->key);
	if (key & KEY_LOCK || (key && !class))
		return 0;
	if (class > CLASS_CLOSING && (__s32)(f->since - READ(c->seen)) <= 0)
		return 0;
	if (key)
		delete_conn(c, key);
	if (class > 1)
		count_event(EVENT_EVICTED);
	if (class > CLASS_CLOSING)
		WRITE_IF_OTHER(config.evicted_at, f->now);
	if (place)
		WRITE(config.full_at, f->now - 1); /* find_room() has to search again */
	return 1;
}

/* Counts the entries of a set that are in these states, and keeps the one that has been idle longest. */
__noinline int survey_set(struct survey *s, __u32 number, __u32 states, __u32 now)
{
	struct conn_set *set = AT(conns, number);

	if (!s || !set)
		return 0;
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		struct conn *c = &set->way[i];
		__s64 key = READ(c->key);
		__s32 idle = now - READ(c->seen);

		if (key <= 0 || !(states >> state_of(READ(c->meta)) & 1))
			continue;
		if (!s->count++ || idle > s->idle) {
			s->idle = idle;
			s->key = key;
			s->way = number * WAYS + i;
		}
	}
	return 0;
}

/* Frees the longest idle way of those in these states, if the flow's sets have at least `least` of them. */
__noinline int evict_idlest(struct flow *f, __u32 states, __u32 least)
{
	struct survey s = {};
	struct conn_set *set;

	if (!f)
		return 0;
#pragma nounroll
	for (__u32 place = 0; place < FORMER; place++)
		survey_set(&s, place_of(MAIN, f->hash, place), states, f->now);
	set = AT(conns, s.way / WAYS);
	if (!set || s.count < least)
		return 0;
	delete_conn(&set->way[s.way & (WAYS - 1)], s.key);
	count_event(EVENT_EVICTED);
	WRITE_IF_OTHER(config.evicted_at, f->now);
	WRITE(config.full_at, f->now - 1); /* as in evict_at() */
	return 1;
}

/* An enum room. */
__noinline int make_room(struct flow *f, __u32 state)
{
	state &= STATE_MASK;
#pragma nounroll
	for (__u32 place = 0; place < FORMER; place += 2)
		if (evict_at(f, place, CLASS_CLOSING))
			return ROOM_MADE;
	if (is_over(state))
		return ROOM_NONE;
	/* The templates of a SYN flood go first, as they do at the other director. */
	if (evict_idlest(f, 1U << ST_TEMPLATE, PLENTY) || evict_idlest(f, ENDLESS_STATES, PLENTY))
		return ROOM_RECYCLED;
	if (ENDLESS_STATES >> state & 1)
		return evict_idlest(f, ENDLESS_STATES, 1) ? ROOM_DISPLACED : ROOM_NONE;
	if (victim_class[state] > CLASS_CLOSING && evict_at(f, 0, CLASS_LOCKED - 1))
		return ROOM_DISPLACED;
	return ROOM_NONE;
}

#endif

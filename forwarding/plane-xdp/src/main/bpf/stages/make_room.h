/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * make_room: evicts an entry of a full main table for another director's connection.
 *
 * in:       a flow, which is locked, and its state
 * out:      a free way in one of its sets
 * maps:     conns (read, write), loads (atomics), config (full_at)
 * verdicts: none
 *
 * The other director does not say what it has evicted, and its hashes differ from ours. So all of the flow's sets are
 * searched for a closing connection, before a live one gives way that the other may still have.
 */
#ifndef SLUICE_MAKE_ROOM_H
#define SLUICE_MAKE_ROOM_H

#include "claim.h"

/* The highest victim_class of connections that are closing, or were never established. */
#define CLASS_CLOSING 3

enum room {
	ROOM_NONE = 0,
	ROOM_MADE = 1,
	ROOM_DISPLACED = 2, /* a live connection has given way */
};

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
	if (place)
		WRITE(config.full_at, f->now - 1); /* find_room() has to search again */
	return 1;
}

/* An enum room. */
__noinline int make_room(struct flow *f, __u32 state)
{
#pragma nounroll
	for (__u32 place = 0; place < FORMER; place += 2)
		if (evict_at(f, place, CLASS_CLOSING))
			return ROOM_MADE;
	if (victim_class[state & STATE_MASK] > CLASS_CLOSING && evict_at(f, 0, CLASS_LOCKED - 1))
		return ROOM_DISPLACED;
	return ROOM_NONE;
}

#endif

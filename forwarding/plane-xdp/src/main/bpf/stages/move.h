/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * move: moves entries to their place after the part of the main table in use was resized.
 *
 * in:       sets of the table, in turn; Java runs it when the part has grown or shrunk
 * (TableResizer.java)
 * out:      how many entries were at other places
 * maps:     conns, clients6 (read, write), services (read), locks
 * verdicts: none
 *
 * As promote() does it: with the key locked the entry is written to its new place, then the old one is
 * deleted, so that a packet finds at least one of them at any time. Nothing gives way to an entry that has a
 * place.
 */
#ifndef SLUICE_MOVE_H
#define SLUICE_MOVE_H

#include "claim.h"
#include "given_port.h"
#include "states.h"

/* The place that an entry was found at. */
#define LAY_IN_USE 0
#define LAY_SPILLED 1 /* there was no room */
#define LAY_FORMER 2

static __always_inline int lies(__u32 set, __u64 hash)
{
	__u64 spilled = READ(config.spilled);

	if (set == place_of(MAIN, hash, 0) || set == place_of(MAIN, hash, 1))
		return LAY_IN_USE;
#pragma nounroll
	for (__u32 i = SPILL; i < FORMER; i++)
		/* If nobody looks for overflow, only its former place leads to it. */
		if (spilled & SPILLED_TO(i) && set == place_of(MAIN, hash, i))
			return LAY_SPILLED;
	return LAY_FORMER;
}

/* The flow that an entry is of; 0: its service is gone. */
static __always_inline int flow_of(struct flow *f, __u64 key, __u32 set, __u32 way)
{
	__u32 number = key >> SERVICE_SHIFT;
	struct service *service = AT(services, number);
	struct client_set *clients = AT(clients6, set);

	if (!service || !clients)
		return 0;
	f->family = service->family;
	f->client = clients->way[way & (WAYS - 1)];
	f->key = key;
	f->now = clock_now();
	set_service(f, number);
	return 1;
}

/* The copy is there: what happened to the entry meanwhile counts. */
static __always_inline void leave_place(struct conn *c, __u64 key, __u32 copied)
{
	__u32 meta = take_out(c, key), real = copied & REAL_MASK, state = state_of(copied);

	if (!meta)
		enter_load(real, state);
	else if (is_active(state_of(meta)) != is_active(state))
		move_load(real, state);
}

/* One way of a set: where its entry lay. */
__noinline int move_entry(__u32 set, __u32 way)
{
	struct conn_set *entries = AT(conns, set);
	struct flow f = {}; /* on the stack: a packet may come in between and use a processor's own space */
	struct conn *c;
	struct lock *lock;
	__u64 key;
	__u32 meta, state;
	int lay;

	if (!entries)
		return LAY_IN_USE;
	c = &entries->way[way & (WAYS - 1)];
	key = READ(c->key);
	if (!key || key & KEY_LOCK || !flow_of(&f, key, set, way))
		return LAY_IN_USE;
	lay = lies(set, f.hash);
	if (lay == LAY_IN_USE)
		return lay;
	if (lay == LAY_SPILLED)
		mark(f.hash, overflow_pattern(f.hash)); /* it may have been near, and stay */
	lock = lock_key(&f);
	if (!lock)
		return lay;
	meta = READ(c->meta);
	f.since = READ(c->seen);
	state = state_of(meta) | COUNTED | PLACED | (lay == LAY_SPILLED ? SPILLED : 0);
	if (READ(c->key) == key && claim_conn(&f, meta & REAL_MASK, state)) {
		if (config.features & FEATURE_FULL)
			take_port_along(&f, set * WAYS + way + 1);
		leave_place(c, key, meta);
	}
	unlock_key(lock);
	return lay;
}

#define SETS_AT_ONCE 64

/* Position and results, in the packet of the test-run. */
struct move {
	__u32 set;     /* the next one */
	__u32 spilled; /* entries that were found there */
	__u32 former;
	__u32 spare;
};

static __always_inline void move_some(struct move *m)
{
	__u32 set = m->set, found = 0; /* spilled ones, and former ones from bit 16 on */

#pragma nounroll
	for (__u64 i = 0; i < SETS_AT_ONCE; i++, set++) {
		struct conn_set *entries = AT(conns, set);

		if (!entries)
			break;
#pragma nounroll
		for (__u64 way = 0; way < WAYS; way++) {
			int lay = READ(entries->way[way].key) ? move_entry(set, way) : LAY_IN_USE;

			/* Without branches, or the verifier would follow every possible count. */
			found += (lay & LAY_SPILLED) + ((__u32)(lay & LAY_FORMER) << 15);
		}
	}
	m->set = set;
	m->spilled += found & 0xffff;
	m->former += found >> 16;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * lc, wlc, sed, nq, fo, ovf: the usable server with the least cost for its weight, the first of
 * equals (docs/development/ipvs.md#schedulers).
 *
 *        cost             weight
 * lc     overhead         1
 * wlc    overhead         weight
 * sed    active + 1       weight
 * nq     0 when idle, else as sed
 * fo     1                weight
 * ovf    1                weight; only servers with active <= weight
 *
 * A long list is too dear for each of very many connections. When a processor has looked at SCAN_BUDGET servers
 * of a service in one tick, it compares only its last choice with the next servers in turn. A server with too few
 * connections is soon met, and stays the choice until it has caught up.
 */
#ifndef SLUICE_LEAST_H
#define SLUICE_LEAST_H

#include "pick.h"

struct least {
	__u32 at; /* the next place of the list */
	__u32 end;
	__u32 policy;
	__u32 best; /* a real's number; 0: none yet */
	__u64 cost;
	__u64 weight;
	__u32 best_at;
	__u16 holder; /* this processor + 1, if it holds back changes of servers' connections */
	__u16 times;  /* so often its changes count in this tick */
};

#define SCAN_BUDGET 16384
#define SAMPLE 3
/* All busy processors together hold back at most this part of a server's cost, but each may hold HELD_ANYWAY. */
#define COST_PARTS 128
#define HELD_ANYWAY 12

/*
 * What this processor holds back. In this tick it counts as if each busy one had done the same: they all see
 * the same gap, and would else all fill it.
 */
static __always_inline void add_held(struct candidate *c, struct least *l)
{
	struct own *own = own_at(l->holder - 1, OWN_LOADS + (c->number & 1023));
	__s64 times, active, inactive;
	__u64 held;

	if (!own)
		return;
	held = READ(own->held);
	if ((held & OWN_NUMBER) != c->number)
		return;
	times = own->tick == own_tick() ? l->times : 1;
	active = active_of(held) * times;
	inactive = inactive_of(held) * times;
	if (l->policy & POLICY_ALL_LOAD) {
		active += inactive;
		inactive = 0;
	}
	c->active = at_least_zero(c->active + active);
	c->inactive = at_least_zero(c->inactive + inactive);
}

static __always_inline __u64 cost_of(struct candidate *c, __u32 policy)
{
	switch (policy & POLICY_MASK) {
	case POLICY_LC:
	case POLICY_WLC:
		return overhead_of(c);
	case POLICY_NQ:
		return c->active ? c->active + 1 : 0;
	case POLICY_SED:
		return c->active + 1;
	default:
		return 1;
	}
}

/* The next line of servers; 0 when the list has ended. */
static __always_inline int scan_line(struct least *l, int shared)
{
#pragma nounroll
	for (int i = 0; i < POOL_LINE; i++) {
		struct candidate c;
		__u64 cost, weight;

		if (l->at >= l->end)
			return 0;
		look_at(&c, pool_at(l->at), l->policy, shared);
		l->at++;
		if (!c.weight)
			continue;
		if (shared && l->holder)
			add_held(&c, l);
		if ((l->policy & POLICY_MASK) == POLICY_OVF && c.active > c.weight)
			continue;
		cost = cost_of(&c, l->policy);
		weight = (l->policy & POLICY_MASK) == POLICY_LC ? 1 : c.weight;
		if (l->best && l->cost * weight <= cost * l->weight)
			continue;
		l->best = c.number;
		if (shared)
			l->best_at = l->at - 1;
		l->cost = cost;
		l->weight = weight;
	}
	return 1;
}

__noinline int least_in_line(struct least *l)
{
	return l && scan_line(l, 1);
}

static __always_inline int compares_connections(__u32 policy)
{
	return (policy & POLICY_MASK) >= POLICY_LC && (policy & POLICY_MASK) <= POLICY_NQ;
}

/* This processor's slot for a service whose list may be sampled. value: its last choice << 32 | the next place. */
static __always_inline struct own *own_scan(struct pick *p)
{
	if (p->count <= POOL_LINE || !compares_connections(p->policy))
		return 0;
	return take_cursor(OWN_SCANS + (p->service & 127), p->service & OWN_NUMBER);
}

static __always_inline void sample(struct least *l, struct pick *p, struct own *own)
{
	__u32 last = own->value >> 32, next = own->value;

	l->at = p->base + (last < p->count ? last : 0);
	l->end = l->at + 1;
	least_in_line(l);
	if (next >= p->count)
		next = 0;
	l->at = p->base + next;
	l->end = p->base + (next + SAMPLE < p->count ? next + SAMPLE : p->count);
	own->value = next + SAMPLE;
	least_in_line(l);
}

/* To ovf the weight is a limit, so processors may hold back no more of it than of a threshold. */
static __always_inline void keep_limit(struct least *l)
{
	struct own *own = ASKS ? 0 : own_at(l->holder - 1, OWN_LOADS + (l->best & 1023));

	if (own && at_least_zero(active_of(READ(own->held)) + 1) * THRESHOLD_PARTS * processors() > l->weight)
		own->met = 0;
}

static __always_inline __u64 size_of(__s64 change)
{
	return 2 * at_least_zero(change) - change;
}

/*
 * The other processors choose without seeing what this one holds of the chosen server. When a flood begins, the
 * connections of one tick are a large part of all, so they cannot wait for the next.
 */
__noinline int keep_share(struct least *l)
{
	struct candidate c;
	struct load *load;
	struct own *own;
	__u64 held;

	if (ASKS || !l || !compares_connections(l->policy))
		return 0;
	own = own_at(l->holder - 1, OWN_LOADS + (l->best & 1023));
	if (!own)
		return 0;
	held = READ(own->held);
	c.active = size_of(active_of(held));
	c.inactive = size_of(inactive_of(held));
	if (l->policy & POLICY_ALL_LOAD) {
		c.active += c.inactive;
		c.inactive = 0;
	} else if ((l->policy & POLICY_MASK) > POLICY_WLC) {
		c.inactive = 0;
	}
	if (c.active + c.inactive < HELD_ANYWAY || cost_of(&c, l->policy) * l->times * COST_PARTS <= l->cost)
		return 0;
	load = AT(loads, l->best);
	if (load && hold(own, held, l->best, -amount_of(held)))
		add_to_load(load, active_of(held), inactive_of(held));
	return 0;
}

static __always_inline struct least *begin_search(struct pick *p)
{
	struct least *l = SCRATCH(SCRATCH_LEAST, struct least);

	if (l)
		*l = (struct least){ .at = p->base, .end = p->base + p->count, .policy = p->policy };
	return l;
}

/* One line of servers, of which no processor holds anything back. */
__noinline int choose_least_of_few(struct pick *p)
{
	struct least *l = p ? begin_search(p) : 0;

	if (!l)
		return -VERDICT_BROKEN;
	scan_line(l, 0);
	return l->best ? (int)l->best : -VERDICT_NO_SERVER;
}

/* The same for plain wlc, a cluster's default: in registers, and without a branch that depends on the loads. */
__noinline int choose_wlc_of_few(struct pick *p)
{
	__u64 best = 0, best_cost = 1, best_weight = 0;

	if (!p)
		return -VERDICT_BROKEN;
#pragma nounroll
	for (__u32 i = 0; i < POOL_LINE && i < READ(p->count); i++) {
		struct candidate c;
		__s64 better;

		look_at(&c, pool_at(p->base + i), 0, 1);
		better = (__s64)(overhead_of(&c) * best_weight - best_cost * c.weight) >> 63;
		OPAQUE(better);
		best ^= (best ^ c.number) & better;
		best_cost ^= (best_cost ^ overhead_of(&c)) & better;
		best_weight ^= (best_weight ^ c.weight) & better;
	}
	return best ? (int)best : -VERDICT_NO_SERVER;
}

__noinline int choose_least(struct pick *p)
{
	struct least *l = p ? begin_search(p) : 0;
	struct own *own;

	if (!l)
		return -VERDICT_BROKEN;
	l->holder = bpf_get_smp_processor_id() + 1;
	own = own_at(l->holder - 1, OWN_HOLDING);
	if (!own || is_hot_plugged(l->holder - 1) || own_tick() - own->tick > 1)
		l->holder = 0;
	else if ((l->policy & POLICY_MASK) == POLICY_OVF)
		l->times = 1;
	else
		l->times = own->uses < 2 ? 2 : own->uses > processors() ? processors() : own->uses;
	own = own_scan(p);
	OPAQUE(own); /* else clang keeps a flag for it on the stack, which Linux 6.1 does not follow */
	if (own && (own->uses - 1) * p->count >= SCAN_BUDGET)
		sample(l, p, own);
	if (!l->best) {
		l->at = p->base;
		l->end = p->base + p->count;
		for (int i = 0; i < LINES_AT_MOST; i++)
			if (!least_in_line(l))
				break;
	}
	if (own)
		own->value = (__u64)(l->best_at - p->base) << 32 | (__u32)own->value;
	if (l->holder && (l->policy & POLICY_MASK) == POLICY_OVF)
		keep_limit(l);
	else if (l->holder)
		keep_share(l);
	return l->best ? (int)l->best : -VERDICT_NO_SERVER;
}

#endif

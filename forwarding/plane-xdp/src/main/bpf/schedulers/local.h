/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * lblc, lblcr: a destination's requests stay with one server, or with a few, for the sake of their
 * caches; who is new is chosen as by wlc (docs/development/ipvs.md#schedulers).
 *
 * lblc   one server, until it is busy: more active connections than its weight while another one
 *        has not half as many.
 * lblcr  the least loaded of a set; where that is busy the set gets one more, and after a while
 *        without change it loses its most loaded one. The set is kept newest first; ours ends at
 *        PLACE_MEMBERS.
 *
 * A destination that nobody asked for is forgotten when the kernel would look through its table: that
 * is every half an hour, whatever the expiration says.
 */
#ifndef SLUICE_LOCAL_H
#define SLUICE_LOCAL_H

#include "least.h"

/* A server of this service, also one that was removed; overload does not count. */
static __always_inline int former_at(struct candidate *c, __u32 number, __u32 service)
{
	struct real *real = AT(reals, number);
	struct load *load = AT(loads, number);

	if (!real || !load || real->service != service)
		return 0;
	c->number = number;
	c->weight = READ(real->weight);
	c->active = at_least_zero(READ(load->active));
	c->inactive = at_least_zero(READ(load->inactive));
	return 1;
}

/* Reads a candidate; 0: the service has no such server now. */
static __always_inline int member_at(struct candidate *c, __u32 number, __u32 service)
{
	struct real *real = AT(reals, number);

	return real && former_at(c, number, service) && !(real->flags & REAL_REMOVED);
}

struct idle {
	__u32 at;
	__u32 end;
	__u32 found;
};

/* A server with less than half the active connections of its weight? */
__noinline int idle_in_line(struct idle *l)
{
	if (!l)
		return 0;
#pragma nounroll
	for (int i = 0; i < POOL_LINE; i++) {
		struct real *real;
		struct load *load;
		__u32 number;

		if (l->at >= l->end)
			return 0;
		number = pool_at(l->at);
		l->at++;
		real = AT(reals, number);
		load = AT(loads, number);
		if (real && load && at_least_zero(READ(load->active)) * 2 < READ(real->weight)) {
			l->found = 1;
			return 0;
		}
	}
	return 1;
}

__noinline int somebody_idles(struct pick *p)
{
	struct idle l = {};

	if (!p)
		return 0;
	l.at = p->base;
	l.end = p->base + p->count;
	for (int i = 0; i < LINES_AT_MOST; i++)
		if (!idle_in_line(&l))
			break;
	return l.found;
}

static __always_inline int is_busy(struct candidate *c, struct pick *p)
{
	return c->active > c->weight && somebody_idles(p);
}

/* As wlc; a real's number or -verdict. */
static __always_inline int choose_anew(struct pick *p)
{
	__u32 policy = p->policy;
	int number;

	/* Not in a copy: the stack is small. */
	p->policy = POLICY_WLC | (policy & POLICY_ALL_LOAD);
	number = choose_least(p);
	p->policy = policy;
	return number;
}

static __always_inline void key_of(struct place_key *key, struct pick *p)
{
	__builtin_memset(key, 0, sizeof(*key));
	key->service = p->service;
	key->epoch = p->epoch;
	key->address[0] = p->destination;
	key->address[1] = p->whose;
}

/* The stack is small: what is stored first comes from here. */
const struct place nowhere = {};

#if ASKS
PERCPU_MAP(asked_places, struct place, 1);
#endif

/* The destination's servers; 0: none. Who only asks gets a copy, as they change with each choice. */
static __always_inline struct place *place_of_key(struct place_key *key)
{
	struct place *place = bpf_map_lookup_elem(&places, key);
#if ASKS
	__u32 first = 0;
	struct place *copy = bpf_map_lookup_elem(&asked_places, &first);

	if (!place || !copy)
		return 0;
	*copy = *place;
	place = copy;
#endif
	return place;
}

static __always_inline void settle_at(struct place_key *key, __u32 number, __u32 now)
{
	struct place *place;

	if (ASKS)
		return;
	bpf_map_update_elem(&places, key, &nowhere, BPF_ANY);
	place = bpf_map_lookup_elem(&places, key);
	if (!place)
		return;
	place->used = now;
	place->changed = now;
	place->member[0] = number;
	WRITE(place->count, 1);
}

/* The least loaded usable member, or 0. */
__noinline int least_member(struct place *place, __u32 service)
{
	struct candidate best = {}, c;

	if (!place)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < PLACE_MEMBERS; i++) {
		struct load *load;
		__u32 number;

		if (i >= place->count)
			break;
		number = place->member[i];
		load = AT(loads, number);
		if (!load || READ(load->overloaded) || !member_at(&c, number, service) || !c.weight)
			continue;
		if (!best.number ||
		    overhead_of(&best) * c.weight > overhead_of(&c) * best.weight)
			best = c;
	}
	return best.number;
}

/* Takes the most loaded member out, of those that were removed, too. */
__noinline int shrink_place(struct place *place, __u32 service)
{
	struct candidate worst = {}, c;
	__u32 at = 0;

	if (!place)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < PLACE_MEMBERS; i++) {
		if (i >= place->count)
			break;
		if (!former_at(&c, place->member[i], service) || !c.weight)
			continue;
		if (!worst.number ||
		    overhead_of(&worst) * c.weight < overhead_of(&c) * worst.weight) {
			worst = c;
			at = i + opaque_zero(c.weight);
		}
	}
	if (!worst.number)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < PLACE_MEMBERS - 1; i++)
		if (i >= at)
			place->member[i] = place->member[i + 1];
	place->count--;
	return 1;
}

/* Puts a new member in front; one that is there stays where it is. */
__noinline int enter_place(struct place *place, __u32 number)
{
	if (!place)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < PLACE_MEMBERS; i++)
		if (i < place->count && place->member[i] == number)
			return 0;
#pragma nounroll
	for (__u32 i = PLACE_MEMBERS - 1; i > 0; i--)
		place->member[i] = place->member[i - 1];
	place->member[0] = number;
	if (place->count < PLACE_MEMBERS)
		place->count++;
	return 1;
}

static __always_inline int choose_one_of(struct pick *p, struct place *place)
{
	struct candidate c = {};
	int number = least_member(place, p->service);

	if (place->count > 1 && p->now - place->changed > config.lblcr_expiration &&
	    shrink_place(place, p->service))
		place->changed = p->now;
	if (number && member_at(&c, number, p->service) && !is_busy(&c, p))
		return number;
	number = choose_anew(p);
	if (number > 0 && enter_place(place, number))
		place->changed = p->now;
	return number;
}

#define HALF_AN_HOUR (3600 * config.settle)

/* Unused for so long when the table was last looked through? */
static __always_inline int is_forgotten(struct place *place, struct pick *p, __u32 life)
{
	__u32 period = HALF_AN_HOUR;
	__u32 looked = period ? p->now - (p->now - p->begun) % period : p->now;

	return (__s32)(looked - place->used) >= 0 && looked - place->used >= life;
}

/* A real's number, or -verdict. */
__noinline int choose_local(struct pick *p)
{
	struct place_key key;
	struct candidate c = {};
	struct place *place;
	__u32 sets, life;
	int number;

	if (!p)
		return -VERDICT_BROKEN;
	sets = (p->policy & POLICY_MASK) == POLICY_LBLCR;
	life = sets ? config.lblcr_expiration : config.lblc_expiration;
	key_of(&key, p);
	place = place_of_key(&key);
	if (place && !is_forgotten(place, p, life)) {
		WRITE_IF_OTHER(place->used, p->now);
		if (sets)
			return choose_one_of(p, place);
		if (member_at(&c, place->member[0], p->service) && c.weight && !is_busy(&c, p))
			return c.number;
	}
	number = choose_anew(p);
	if (number > 0)
		settle_at(&key, number, p->now);
	return number;
}

#endif

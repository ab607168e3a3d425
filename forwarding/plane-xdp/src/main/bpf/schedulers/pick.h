/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * pick: what all schedulers use: the client and destination, the list of servers, and whether a server
 * is usable.
 *
 * Lists are walked a line of 16 at a time. The function that does a line is global, so the verifier
 * reads it once, however many lines a service may have.
 */
#ifndef SLUICE_PICK_H
#define SLUICE_PICK_H

#include "../include/cursor.h"
#include "../include/load.h"
#include "../include/verdict.h"

/* Longest list: this many lines of 16 servers; Java refuses more. */
#define LINES_AT_MOST 1024

/* Addresses and port in host order; of IPv6 the words' exclusive or, as in IPVS. */
struct pick {
	__u32 service;
	__u32 which; /* ring */
	__u32 base;
	__u32 count;
	__u32 policy;
	__u32 client;
	__u32 client_port;
	__u32 destination;
	__u32 whose; /* IPv6: more of the destination, for those who remember it */
	__u32 now;   /* jiffies */
	__u32 epoch; /* of the service */
	__u32 begun; /* jiffies, its */
};

/* The choice being made. */
static __always_inline struct pick *pick_space(void)
{
	return SCRATCH(SCRATCH_PICK, struct pick);
}

/* This processor's slot for the ring's cursor. While that is busy, each processor goes round by itself. */
static __always_inline struct own *own_turn(struct pick *p)
{
	if (opens_alone())
		return 0;
	return take_cursor(OWN_TURNS + (p->service & 255), (p->service << 1 | p->which) & OWN_NUMBER);
}

/* A server as a scheduler sees it. */
struct candidate {
	__u32 number;
	__u32 weight; /* 0: not usable, also when it is overloaded */
	__u64 active;
	__u64 inactive;
};

/* The number in the pool, or 0. */
static __always_inline __u32 pool_at(__u32 at)
{
	__u32 number = at / POOL_LINE;
	struct pool_line *line = AT(pool, number);

	return line ? READ(line->pick[at % POOL_LINE]) & REAL_MASK : 0;
}

/* shared: processors may hold back changes, so that a count may be below zero. */
static __always_inline void look_at(struct candidate *c, __u32 number, __u32 policy, int shared)
{
	struct real *real = AT(reals, number);
	struct load *load = AT(loads, number);

	c->number = number;
	c->weight = 0;
	c->active = 0;
	c->inactive = 0;
	if (!real || !load || READ(load->overloaded))
		return;
	c->weight = READ(real->weight);
	c->active = READ(load->active);
	c->inactive = READ(load->inactive);
	if (shared) {
		c->active = at_least_zero(c->active);
		c->inactive = at_least_zero(c->inactive);
	}
	LEAVE_OUT_ENDED(number, c->active, c->inactive);
	if (policy & POLICY_ALL_LOAD) {
		c->active += c->inactive;
		c->inactive = 0;
	}
}

/* IPVS's measure of load: an active connection weighs 256 times an inactive one. */
static __always_inline __u64 overhead_of(struct candidate *c)
{
	return c->active * 257 + c->inactive;
}

#endif

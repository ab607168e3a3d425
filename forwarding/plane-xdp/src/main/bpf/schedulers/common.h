/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * common: what all schedulers use: the client and destination, the list of servers, and whether a server
 * is usable.
 *
 * Lists are walked a line of 16 at a time. The function that does a line is global, so the verifier
 * reads it once, however many lines a service may have.
 */
#ifndef SLUICE_COMMON_H
#define SLUICE_COMMON_H

#include "../include/packet.h"
#include "../include/load.h"
#include "../include/verdict.h"

/* Longest list: this many lines of 16 servers; Java refuses more. */
#define MAX_POOL_LINES 1024

/* Addresses and port in host order; of IPv6 the words' exclusive or, as in IPVS. */
struct sched_request {
	__u32 service_idx;
	__u32 ring_idx; /* ring */
	__u32 base;
	__u32 count;
	__u32 policy;
	__u32 client;
	__u32 client_port;
	__u32 destination;
	__u32 destination_hash; /* IPv6: more of the destination, for those who remember it */
	__u32 now;   /* jiffies */
	__u32 epoch; /* of the service */
	__u32 epoch_start; /* jiffies, its */
};

/* The choice being made. */
static __always_inline struct sched_request *sched_request_scratch(void)
{
	return SCRATCH(SCRATCH_SCHED_REQUEST, struct sched_request);
}

/* This processor's slot for the ring's cursor. While that is busy, each processor goes round by itself. */
static __always_inline struct percpu_slot *sched_percpu_cursor(struct sched_request *sched)
{
	if (percpu_is_single_cpu())
		return NULL;
	return percpu_acquire_cursor(PERCPU_SLOT_CURSORS + (sched->service_idx & 255),
				     (sched->service_idx << 1 | sched->ring_idx) & PERCPU_ID_MASK);
}

/* A server as a scheduler sees it. */
struct sched_candidate {
	__u32 real_idx;
	__u32 weight; /* 0: not usable, also when it is overloaded */
	__u64 active;
	__u64 inactive;
};

/* The number in the pool, or 0. */
static __always_inline __u32 sched_pool_at(__u32 pos)
{
	__u32 line_idx = pos / POOL_LINE;
	struct pool_line *line = TABLE_AT(pool, line_idx);

	return line ? READ_ONCE(line->real_idx[pos % POOL_LINE]) & REAL_MASK : 0;
}

/* multi_cpu: processors may hold back changes, so that a count may be below zero. */
static __always_inline void sched_read_candidate(struct sched_candidate *cand, __u32 real_idx,
						 __u32 policy, bool multi_cpu)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct real_load *load = TABLE_AT(loads, real_idx);

	cand->real_idx = real_idx;
	cand->weight = 0;
	cand->active = 0;
	cand->inactive = 0;
	if (!real || !load || READ_ONCE(load->overloaded))
		return;
	cand->weight = READ_ONCE(real->weight);
	cand->active = READ_ONCE(load->active);
	cand->inactive = READ_ONCE(load->inactive);
	if (multi_cpu) {
		cand->active = clamp_to_zero(cand->active);
		cand->inactive = clamp_to_zero(cand->inactive);
	}
	DRY_RUN_EXCLUDE_DELETED(real_idx, cand->active, cand->inactive);
	if (policy & POLICY_ALL_LOAD) {
		cand->active += cand->inactive;
		cand->inactive = 0;
	}
}

/* IPVS's measure of load: an active connection weighs 256 times an inactive one. */
static __always_inline __u64 sched_overhead(struct sched_candidate *cand)
{
	return cand->active * 257 + cand->inactive;
}

#endif

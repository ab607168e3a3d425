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

#include "common.h"

struct least_search {
	__u32 pos; /* the next place of the list */
	__u32 end;
	__u32 policy;
	__u32 best_idx; /* a real's number; 0: none yet */
	__u64 cost;
	__u64 weight;
	__u32 best_pos;
	__u16 cpu_plus_one; /* this processor + 1, if it holds back changes of servers' connections */
	__u16 pending_factor;  /* so often its changes count in this tick */
};

#define SCAN_BUDGET 16384
#define SAMPLE_SIZE 3
/* All busy processors together hold back at most this part of a server's cost, but each may hold MIN_PENDING_TO_FLUSH. */
#define PENDING_COST_DIVISOR 128
#define MIN_PENDING_TO_FLUSH 12

/*
 * What this processor holds back. In this tick it counts as if each busy one had done the same: they all see
 * the same gap, and would else all fill it.
 */
static __always_inline void sched_least_add_pending(struct sched_candidate *cand,
						    struct least_search *search)
{
	struct percpu_slot *pcpu = percpu_slot_at(search->cpu_plus_one - 1,
						  PERCPU_SLOT_LOADS + (cand->real_idx & 1023));
	__s64 factor, active, inactive;
	__u64 pending;

	if (!pcpu)
		return;
	pending = READ_ONCE(pcpu->pending);
	if ((pending & PERCPU_ID_MASK) != cand->real_idx)
		return;
	factor = pcpu->tick == percpu_tick() ? search->pending_factor : 1;
	active = load_pending_active(pending) * factor;
	inactive = load_pending_inactive(pending) * factor;
	if (search->policy & POLICY_ALL_LOAD) {
		active += inactive;
		inactive = 0;
	}
	cand->active = clamp_to_zero(cand->active + active);
	cand->inactive = clamp_to_zero(cand->inactive + inactive);
}

static __always_inline __u64 sched_least_cost(struct sched_candidate *cand, __u32 policy)
{
	switch (policy & POLICY_MASK) {
	case POLICY_LC:
	case POLICY_WLC:
		return sched_overhead(cand);
	case POLICY_NQ:
		return cand->active ? cand->active + 1 : 0;
	case POLICY_SED:
		return cand->active + 1;
	default:
		return 1;
	}
}

/* The next line of servers; 0 when the list has ended. */
static __always_inline bool sched_least_scan_inline(struct least_search *search, bool multi_cpu)
{
#pragma nounroll
	for (int i = 0; i < POOL_LINE; i++) {
		struct sched_candidate cand;
		__u64 cost, weight;

		if (search->pos >= search->end)
			return false;
		sched_read_candidate(&cand, sched_pool_at(search->pos), search->policy, multi_cpu);
		search->pos++;
		if (!cand.weight)
			continue;
		if (multi_cpu && search->cpu_plus_one)
			sched_least_add_pending(&cand, search);
		if ((search->policy & POLICY_MASK) == POLICY_OVF && cand.active > cand.weight)
			continue;
		cost = sched_least_cost(&cand, search->policy);
		weight = (search->policy & POLICY_MASK) == POLICY_LC ? 1 : cand.weight;
		if (search->best_idx && search->cost * weight <= cost * search->weight)
			continue;
		search->best_idx = cand.real_idx;
		if (multi_cpu)
			search->best_pos = search->pos - 1;
		search->cost = cost;
		search->weight = weight;
	}
	return true;
}

__noinline int sched_least_scan_line(struct least_search *search)
{
	return search && sched_least_scan_inline(search, true);
}

static __always_inline bool sched_compares_conns(__u32 policy)
{
	return (policy & POLICY_MASK) >= POLICY_LC && (policy & POLICY_MASK) <= POLICY_NQ;
}

/* This processor's slot for a service whose list may be sampled. value: its last choice << 32 | the next place. */
static __always_inline struct percpu_slot *sched_least_percpu_slot(struct sched_request *sched)
{
	if (sched->count <= POOL_LINE || !sched_compares_conns(sched->policy))
		return NULL;
	return percpu_acquire_cursor(PERCPU_SLOT_SCANS + (sched->service_idx & 127),
				     sched->service_idx & PERCPU_ID_MASK);
}

static __always_inline void sched_least_sample(struct least_search *search,
					       struct sched_request *sched,
					       struct percpu_slot *pcpu)
{
	__u32 last = pcpu->cursor >> 32, next = pcpu->cursor;

	search->pos = sched->base + (last < sched->count ? last : 0);
	search->end = search->pos + 1;
	sched_least_scan_line(search);
	if (next >= sched->count)
		next = 0;
	search->pos = sched->base + next;
	search->end = sched->base +
		      (next + SAMPLE_SIZE < sched->count ? next + SAMPLE_SIZE : sched->count);
	pcpu->cursor = next + SAMPLE_SIZE;
	sched_least_scan_line(search);
}

/* To ovf the weight is a limit, so processors may hold back no more of it than of a threshold. */
static __always_inline void sched_ovf_limit_pending(struct least_search *search)
{
	struct percpu_slot *pcpu =
		DRY_RUN ? NULL
			: percpu_slot_at(search->cpu_plus_one - 1,
					 PERCPU_SLOT_LOADS + (search->best_idx & 1023));

	if (pcpu && clamp_to_zero(load_pending_active(READ_ONCE(pcpu->pending)) + 1) *
				    PENDING_LIMIT_DIVISOR * cpu_count() >
			    search->weight)
		pcpu->contention = 0;
}

static __always_inline __u64 abs_branchless(__s64 value)
{
	return 2 * clamp_to_zero(value) - value;
}

/*
 * The other processors choose without seeing what this one holds of the chosen server. When a flood begins, the
 * connections of one tick are a large part of all, so they cannot wait for the next.
 */
__noinline int sched_least_flush_pending(struct least_search *search)
{
	struct sched_candidate cand;
	struct real_load *load;
	struct percpu_slot *pcpu;
	__u64 pending;

	if (DRY_RUN || !search || !sched_compares_conns(search->policy))
		return 0;
	pcpu = percpu_slot_at(search->cpu_plus_one - 1,
			      PERCPU_SLOT_LOADS + (search->best_idx & 1023));
	if (!pcpu)
		return 0;
	pending = READ_ONCE(pcpu->pending);
	cand.active = abs_branchless(load_pending_active(pending));
	cand.inactive = abs_branchless(load_pending_inactive(pending));
	if (search->policy & POLICY_ALL_LOAD) {
		cand.active += cand.inactive;
		cand.inactive = 0;
	} else if ((search->policy & POLICY_MASK) > POLICY_WLC) {
		cand.inactive = 0;
	}
	if (cand.active + cand.inactive < MIN_PENDING_TO_FLUSH ||
	    sched_least_cost(&cand, search->policy) * search->pending_factor *
			    PENDING_COST_DIVISOR <=
		    search->cost)
		return 0;
	load = TABLE_AT(loads, search->best_idx);
	if (load &&
	    percpu_add_pending(pcpu, pending, search->best_idx, -percpu_pending_delta(pending)))
		load_add_shared(load, load_pending_active(pending), load_pending_inactive(pending));
	return 0;
}

static __always_inline struct least_search *sched_least_init(struct sched_request *sched)
{
	struct least_search *search = SCRATCH(SCRATCH_LEAST_SEARCH, struct least_search);

	if (search)
		*search = (struct least_search){ .pos = sched->base,
						 .end = sched->base + sched->count,
						 .policy = sched->policy };
	return search;
}

/* One line of servers, of which no processor holds anything back. */
__noinline int sched_least_small(struct sched_request *sched)
{
	struct least_search *search = sched ? sched_least_init(sched) : NULL;

	if (!search)
		return -VERDICT_BROKEN;
	sched_least_scan_inline(search, false);
	return search->best_idx ? (int)search->best_idx : -VERDICT_NO_SERVER;
}

/* The same for plain wlc, a cluster's default: in registers, and without a branch that depends on the loads. */
__noinline int sched_wlc_small(struct sched_request *sched)
{
	__u64 best = 0, best_cost = 1, best_weight = 0;

	if (!sched)
		return -VERDICT_BROKEN;
#pragma nounroll
	for (__u32 i = 0; i < POOL_LINE && i < READ_ONCE(sched->count); i++) {
		struct sched_candidate cand;
		__s64 better;

		sched_read_candidate(&cand, sched_pool_at(sched->base + i), 0, true);
		better = (__s64)(sched_overhead(&cand) * best_weight - best_cost * cand.weight) >>
			 63;
		OPTIMIZER_HIDE_VAR(better);
		best ^= (best ^ cand.real_idx) & better;
		best_cost ^= (best_cost ^ sched_overhead(&cand)) & better;
		best_weight ^= (best_weight ^ cand.weight) & better;
	}
	return best ? (int)best : -VERDICT_NO_SERVER;
}

__noinline int sched_least(struct sched_request *sched)
{
	struct least_search *search = sched ? sched_least_init(sched) : NULL;
	struct percpu_slot *pcpu;

	if (!search)
		return -VERDICT_BROKEN;
	search->cpu_plus_one = bpf_get_smp_processor_id() + 1;
	pcpu = percpu_slot_at(search->cpu_plus_one - 1, PERCPU_SLOT_PENDING_CPUS);
	if (!pcpu || cpu_is_hot_plugged(search->cpu_plus_one - 1) || percpu_tick() - pcpu->tick > 1)
		search->cpu_plus_one = 0;
	else if ((search->policy & POLICY_MASK) == POLICY_OVF)
		search->pending_factor = 1;
	else
		search->pending_factor = pcpu->uses < 2		    ? 2
					 : pcpu->uses > cpu_count() ? cpu_count()
								    : pcpu->uses;
	pcpu = sched_least_percpu_slot(sched);
	OPTIMIZER_HIDE_VAR(pcpu); /* else clang keeps a flag for it on the stack, which Linux 6.1 does not follow */
	if (pcpu && (pcpu->uses - 1) * sched->count >= SCAN_BUDGET)
		sched_least_sample(search, sched, pcpu);
	if (!search->best_idx) {
		search->pos = sched->base;
		search->end = sched->base + sched->count;
		for (int i = 0; i < MAX_POOL_LINES; i++)
			if (!sched_least_scan_line(search))
				break;
	}
	if (pcpu)
		pcpu->cursor = (__u64)(search->best_pos - sched->base) << 32 | (__u32)pcpu->cursor;
	if (search->cpu_plus_one && (search->policy & POLICY_MASK) == POLICY_OVF)
		sched_ovf_limit_pending(search);
	else if (search->cpu_plus_one)
		sched_least_flush_pending(search);
	return search->best_idx ? (int)search->best_idx : -VERDICT_NO_SERVER;
}

#endif

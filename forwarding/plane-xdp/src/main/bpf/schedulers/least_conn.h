/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * least_conn: the schedulers lc (least connections), wlc (weighted least connections), sed (shortest expected delay), nq
 * (never queue), fo (weighted failover) and ovf (weighted overflow), as in IPVS (docs/development/ipvs.md#schedulers).
 *
 * For each new connection they all scan the service's list of servers, and choose the usable server with the lowest
 * cost per weight. Of equal servers the first wins. They differ only in the two terms ("overhead" is sched_overhead()):
 *
 *        cost                     weight
 *   lc   overhead                 1
 *   wlc  overhead                 the server's
 *   sed  active + 1               the server's
 *   nq   0 if idle, else as sed   the server's
 *   fo   1                        the server's
 *   ovf  1                        the server's; servers with active > weight are skipped
 *
 * sched_least() is the general entry point. sched_least_small() and sched_wlc_small() are shortcuts for at most 16
 * servers. Two things change at very high connection rates:
 *
 * - Scanning a long list for every connection costs too much. Once a CPU has examined SCAN_BUDGET servers of a service
 *   in one clock tick, lc, wlc, sed and nq compare only the previous choice with the next SAMPLE_SIZE servers in
 *   rotation. A server with too few connections soon comes up, and remains the choice until it has caught up.
 * - CPUs keep their changes to the connection counts pending for up to a tick (include/real_load.h), so the shared counts
 *   lag behind. Each CPU corrects for that with its own pending changes.
 */
#ifndef SLUICE_LEAST_CONN_H
#define SLUICE_LEAST_CONN_H

#include "common.h"

/* The state of a scan. It is kept in per-CPU scratch memory. */
struct least_search {
	/* The position of the next server in `pool`. */
	__u32 pos;
	/* The position at which the scan stops. */
	__u32 end;
	/* An enum sched_policy, plus POLICY_ flags. */
	__u32 policy;
	/* The index of the best real server so far, or 0. */
	__u32 best_idx;
	/* That server's cost. */
	__u64 cost;
	/* That server's weight, as the table above defines it. */
	__u64 weight;
	/* That server's position in `pool`. */
	__u32 best_pos;
	/* This CPU's number + 1 if it has recently kept connection counts pending, otherwise 0. */
	__u16 cpu_plus_one;
	/* The factor for this CPU's pending changes of the current tick: the estimated number of busy CPUs. */
	__u16 pending_factor;
};

/* The number of servers per CPU, service and tick after which full scans give way to sampling. */
#define SCAN_BUDGET 16384
/* The number of servers that a sample compares with the previous choice. */
#define SAMPLE_SIZE 3
/*
 * The pending changes of all busy CPUs together may reach a server's cost divided by PENDING_COST_DIVISOR. However, a
 * CPU never flushes early while it has fewer than MIN_PENDING_TO_FLUSH connections pending.
 */
#define PENDING_COST_DIVISOR 128
#define MIN_PENDING_TO_FLUSH 12

/*
 * Adds this CPU's pending changes to the candidate's counts. Changes of the current tick are multiplied by the number
 * of busy CPUs, as if each of them had made the same choices. All CPUs see the same underloaded server, and each would
 * otherwise fill the whole gap by itself.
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

/* Returns the candidate's cost, as the table above defines it. */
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

/*
 * Scans the next POOL_LINE servers, and keeps the best in `search`. Returns false if it has reached the end of the
 * list. Cost per weight is compared by cross-multiplication.
 */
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

/* Returns whether the policy is lc, wlc, sed or nq, whose cost depends on the number of connections. */
static __always_inline bool sched_compares_conns(__u32 policy)
{
	return (policy & POLICY_MASK) >= POLICY_LC && (policy & POLICY_MASK) <= POLICY_NQ;
}

/*
 * Returns this CPU's slot for sampling the service's list, or NULL if the list is always scanned in full. The slot's
 * cursor holds: the list position of the previous choice << 32 | the list position of the next sample.
 */
static __always_inline struct percpu_slot *sched_least_percpu_slot(struct sched_request *sched)
{
	if (sched->count <= POOL_LINE || !sched_compares_conns(sched->policy))
		return NULL;
	return percpu_acquire_cursor(PERCPU_SLOT_SCANS + (sched->service_idx & 127),
				     sched->service_idx & PERCPU_ID_MASK);
}

/* Compares the previous choice with the next SAMPLE_SIZE servers, and advances the sampling position. */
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

/*
 * For ovf a server's weight is a connection limit, so it must be as exact as a threshold. If one more pending
 * connection would exceed this CPU's share, the slot is marked as not busy, and the CPU updates the shared counts
 * directly.
 */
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
 * Flushes this CPU's pending changes for the chosen server early, if they have become a significant part of its cost.
 * Always returns 0.
 *
 * The other CPUs choose without seeing these changes. At the start of a flood, the connections of one tick are a large
 * share of all connections, so the flush cannot wait for the next tick.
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

/*
 * The shortcut for at most POOL_LINE servers while no CPU keeps changes pending. Returns the index of the chosen real
 * server, or a negated verdict.
 */
__noinline int sched_least_small(struct sched_request *sched)
{
	struct least_search *search = sched ? sched_least_init(sched) : NULL;

	if (!search)
		return -VERDICT_BROKEN;
	sched_least_scan_inline(search, false);
	return search->best_idx ? (int)search->best_idx : -VERDICT_NO_SERVER;
}

/*
 * Like sched_least_small(), specialized for wlc without flags, which is the default in a cluster. It keeps its state in
 * registers, and has no branch that depends on the loads.
 */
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
		/* `better` is all ones if this server has the lower cost per weight, and otherwise 0. */
		better = (__s64)(sched_overhead(&cand) * best_weight - best_cost * cand.weight) >>
			 63;
		OPTIMIZER_HIDE_VAR(better);
		best ^= (best ^ cand.real_idx) & better;
		best_cost ^= (best_cost ^ sched_overhead(&cand)) & better;
		best_weight ^= (best_weight ^ cand.weight) & better;
	}
	return best ? (int)best : -VERDICT_NO_SERVER;
}

/*
 * The general entry point, for lists of any length and any number of busy CPUs. Returns the index of the chosen real
 * server, or a negated verdict.
 */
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
	/*
	 * Otherwise clang keeps the result of the NULL check as a flag on the stack, which the verifier of Linux 6.1
	 * does not track.
	 */
	OPTIMIZER_HIDE_VAR(pcpu);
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

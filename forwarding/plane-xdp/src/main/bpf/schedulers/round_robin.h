/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * rr and wrr where servers have thresholds, so that the order cannot be known beforehand: the next
 * usable server after the last choice; wrr: whose weight reaches the level, which falls by `step`
 * after each pass and begins again at `top` (docs/development/ipvs.md#schedulers).
 */
#ifndef SLUICE_ROUND_ROBIN_H
#define SLUICE_ROUND_ROBIN_H

#include "common.h"

struct rr_search {
	__u32 pos; /* the next place, from 0 */
	__u32 count;
	__u32 base;
	__u32 level;
	__u32 found_idx; /* a real's number; 0: none yet */
	__u32 max_weight;  /* the greatest usable weight passed by */
};

/* The next servers, at most a line of them; 0 when the list has ended or a server is found. */
__noinline int sched_rr_scan_line(struct rr_search *search)
{
	if (!search)
		return 0;
#pragma nounroll
	for (int i = 0; i < POOL_LINE; i++) {
		struct sched_candidate cand;

		if (search->pos >= search->count)
			return 0;
		sched_read_candidate(&cand, sched_pool_at(search->base + search->pos), 0, true);
		search->pos++;
		if (cand.weight && cand.weight >= search->level) {
			search->found_idx = cand.real_idx;
			return 0;
		}
		if (cand.weight > search->max_weight)
			search->max_weight = cand.weight;
	}
	return 1;
}

/* Walks from search->pos to the end of the list; search->pos is then behind the server found. */
__noinline int sched_rr_scan(struct rr_search *search)
{
	if (!search)
		return 0;
	for (int i = 0; i < MAX_POOL_LINES; i++)
		if (!sched_rr_scan_line(search))
			break;
	return search->found_idx;
}

/* The level of the pass that will find a server of this weight: the first one not above it. */
static __always_inline __u32 sched_wrr_next_level(__u32 level, __u32 step, __u32 top, __u32 weight)
{
	if (level <= step)
		level = top;
	else
		level -= step;
	if (level > weight)
		level -= (level - weight + step - 1) / step * step;
	return level;
}

static __always_inline void sched_rr_search(struct rr_search *search, __u32 step, __u32 top)
{
	if (sched_rr_scan(search))
		return;
	/* From the head: rr finds any server; wrr at the next level. */
	search->pos = 0;
	if (step) {
		search->level = search->level <= step ? top : search->level - step;
		search->max_weight = 0;
	}
	if (sched_rr_scan(search) || !search->max_weight || !step)
		return;
	search->pos = 0;
	search->level = sched_wrr_next_level(search->level, step, top, search->max_weight);
	sched_rr_scan(search);
}

__noinline int sched_rr(struct sched_request *sched)
{
	struct service *service;
	struct sched_ring *ring;
	struct percpu_slot *pcpu;
	struct rr_search search;
	__u64 before, after;
	__u32 step, top;

	if (!sched)
		return -VERDICT_BROKEN;
	service = TABLE_AT(services, sched->service_idx);
	if (!service)
		return -VERDICT_BROKEN;
	ring = SERVICE_RING(service, sched->ring_idx);
	step = (sched->policy & POLICY_MASK) == POLICY_WRR ? ring->preamble : 0;
	service = ADDR_DEP(service, READ_ONCE(service->active_ring));
	top = sched->ring_idx ? service->wrr_top_level[1] : service->wrr_top_level[0];
	pcpu = sched_percpu_cursor(sched);
	for (int attempt = 0; attempt < 4; attempt++) {
		before = percpu_is_busy(pcpu) ? pcpu->cursor : READ_ONCE(ring->cursor);
		search.pos = before >> 32;
		search.count = sched->count;
		search.base = sched->base;
		search.level = step ? (__u32)before : 1;
		search.found_idx = 0;
		search.max_weight = 0;
		sched_rr_search(&search, step, top);
		if (!search.found_idx)
			return -VERDICT_NO_SERVER;
		after = (__u64)search.pos << 32 | (step ? search.level : 0);
		/* Kept between bursts: those shorter than a round would else all repeat the same part of it. */
		if (percpu_is_busy(pcpu)) {
			pcpu->cursor = after;
			break;
		}
		/* Another processor may have taken this turn meanwhile. */
		if (__sync_val_compare_and_swap(&ring->cursor, before, after) == before)
			break;
	}
	return search.found_idx;
}

#endif

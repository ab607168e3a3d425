/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * round_robin: the schedulers rr (round robin) and wrr (weighted round robin), computed for each new connection
 * (docs/development/ipvs.md#schedulers).
 *
 * Usually the daemon precomputes the order, and round_robin_sequence.h only reads it. This file is for services where that is not
 * possible, mainly because their servers have connection thresholds and may have to be skipped at any time.
 *
 * rr chooses the next usable server after the previous choice. wrr chooses the next usable server whose weight is at
 * least the current "level". The level starts at `top`, the highest weight. After each pass through the list it falls
 * by `step`, the greatest common divisor of the weights, and after the lowest level it returns to `top`. For example,
 * the weights A=3 and B=1 give A at level 3, A at level 2, and A and B at level 1.
 *
 * The position and the level are stored in sched_ring.cursor.
 */
#ifndef SLUICE_ROUND_ROBIN_H
#define SLUICE_ROUND_ROBIN_H

#include "common.h"

/* The state of the search for the next server. */
struct rr_search {
	/* The list position of the next server, starting at 0. */
	__u32 pos;
	/* The number of servers in the list. */
	__u32 count;
	/* The position of the list in `pool`. */
	__u32 base;
	/* The minimum weight that a server needs in this pass. Always 1 for rr. */
	__u32 level;
	/* The index of the chosen real server, or 0. */
	__u32 found_idx;
	/* The highest weight among the usable servers that were skipped for being below the level. */
	__u32 max_weight;
};

/*
 * Examines up to POOL_LINE more servers. Returns 1 if the search must continue, and 0 if a server was found or the list
 * has ended.
 */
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

/*
 * Searches from search->pos to the end of the list. Returns the index of the server found, or 0. Afterward search->pos
 * is the position after that server.
 */
__noinline int sched_rr_scan(struct rr_search *search)
{
	if (!search)
		return 0;
	for (int i = 0; i < MAX_POOL_LINES; i++)
		if (!sched_rr_scan_line(search))
			break;
	return search->found_idx;
}

/* Returns the next level after `level` that is not above `weight`. This skips the passes that would find no server. */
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

/*
 * Finds the next server in at most three passes: the rest of the current pass, the next pass, and for wrr the first
 * pass whose level a usable server reaches. `step` is 0 for rr.
 */
static __always_inline void sched_rr_search(struct rr_search *search, __u32 step, __u32 top)
{
	if (sched_rr_scan(search))
		return;
	/* Restart at the head of the list. rr accepts any usable server, and wrr moves to the next level. */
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

/*
 * The entry point for both schedulers. Returns the index of the chosen real server, or a negated verdict. After four
 * lost races for the shared cursor, it returns its last choice without advancing the cursor.
 */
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
		/*
		 * While the shared cursor is busy, each CPU uses a private one. That is kept between bursts of traffic,
		 * because otherwise all bursts that are shorter than a round would repeat the same part of it.
		 */
		if (percpu_is_busy(pcpu)) {
			pcpu->cursor = after;
			break;
		}
		/* Try again if another CPU has advanced the cursor in the meantime. */
		if (__sync_val_compare_and_swap(&ring->cursor, before, after) == before)
			break;
	}
	return search.found_idx;
}

#endif

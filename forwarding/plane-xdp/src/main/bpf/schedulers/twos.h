/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * twos: of two servers drawn by weight, the one with the lesser overhead for its weight
 * (docs/development/ipvs.md#schedulers).
 */
#ifndef SLUICE_TWOS_H
#define SLUICE_TWOS_H

#include "common.h"

struct twos_draw {
	__u32 pos;
	__u32 end;
	__u64 sum;  /* of the weights passed by */
	__u64 target; /* stop where the sum reaches it */
	__u32 found_idx;
	__u32 weight;
	__u64 overhead;
};

/* 0, 1 -> the two draws, as the stack is too small. */
PERCPU_MAP(draws, struct twos_draw, 2);

__noinline int sched_twos_scan_line(struct twos_draw *draw)
{
	if (!draw)
		return 0;
#pragma nounroll
	for (int i = 0; i < POOL_LINE; i++) {
		struct sched_candidate cand;

		if (draw->pos >= draw->end)
			return 0;
		sched_read_candidate(&cand, sched_pool_at(draw->pos), 0, true);
		draw->pos++;
		if (!cand.weight)
			continue;
		draw->sum += cand.weight;
		draw->found_idx = cand.real_idx;
		draw->weight = cand.weight;
		draw->overhead = sched_overhead(&cand);
		if (draw->sum >= draw->target)
			return 0;
	}
	return 1;
}

/* The server at which the sum of weights reaches the goal, or the last usable one. */
__noinline int sched_twos_draw(struct twos_draw *draw)
{
	if (!draw)
		return 0;
	for (int i = 0; i < MAX_POOL_LINES; i++)
		if (!sched_twos_scan_line(draw))
			break;
	return draw->found_idx;
}

__noinline int sched_twos(struct sched_request *sched)
{
	__u32 zero = 0, one = 1;
	struct twos_draw *first = bpf_map_lookup_elem(&draws, &zero);
	struct twos_draw *second = bpf_map_lookup_elem(&draws, &one);

	if (!sched || !first || !second)
		return -VERDICT_BROKEN;
	__builtin_memset(first, 0, sizeof(*first));
	__builtin_memset(second, 0, sizeof(*second));
	first->pos = second->pos = sched->base;
	first->end = second->end = sched->base + sched->count;
	first->target = ~0ULL;
	sched_twos_draw(first);
	if (!first->found_idx)
		return -VERDICT_NO_SERVER;
	first->target = bpf_get_prandom_u32() % (first->sum + 1);
	second->target = bpf_get_prandom_u32() % (first->sum + 1);
	first->pos = sched->base;
	first->sum = 0;
	sched_twos_draw(first);
	sched_twos_draw(second);
	if (second->found_idx &&
	    (__u64)second->weight * first->overhead > (__u64)first->weight * second->overhead)
		return second->found_idx;
	return first->found_idx;
}

#endif

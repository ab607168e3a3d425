/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* rr and wrr without thresholds: Java computed the picks beforehand; here is only the next one taken. */
#ifndef SLUICE_SEQUENCE_H
#define SLUICE_SEQUENCE_H

#include "pick.h"

static __always_inline int pick_of_turn(struct ring *ring, __u64 turn)
{
	if (turn >= ring->preamble)
		turn = ring->preamble + (turn - ring->preamble) % ring->period;
	return pool_at(ring->base + (__u32)turn);
}

static __always_inline int choose_next(struct ring *ring, struct pick *p)
{
	struct own *own = own_turn(p);

	if (!is_busy_slot(own))
		return pick_of_turn(ring, __sync_fetch_and_add(&ring->next, 1));
	/* Processors that began at the same turn would all choose the same server at once. */
	return pick_of_turn(ring, ring->preamble + bpf_get_smp_processor_id() * 0x9e3779b1U + own->value++);
}

#endif

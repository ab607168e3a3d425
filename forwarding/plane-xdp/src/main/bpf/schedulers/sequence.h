/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* rr and wrr without thresholds: Java computed the picks beforehand; here is only the next one taken. */
#ifndef SLUICE_SEQUENCE_H
#define SLUICE_SEQUENCE_H

#include "common.h"

static __always_inline int sched_sequence_at(struct sched_ring *ring, __u64 cursor)
{
	if (cursor >= ring->preamble)
		cursor = ring->preamble + (cursor - ring->preamble) % ring->period;
	return sched_pool_at(ring->base + (__u32)cursor);
}

static __always_inline int sched_sequence(struct sched_ring *ring, struct sched_request *sched)
{
	struct percpu_slot *pcpu = sched_percpu_cursor(sched);

	if (!percpu_is_busy(pcpu))
		return sched_sequence_at(ring, __sync_fetch_and_add(&ring->cursor, 1));
	/* Processors that began at the same turn would all choose the same server at once. */
	return sched_sequence_at(ring, ring->preamble + bpf_get_smp_processor_id() * 0x9e3779b1U +
					       pcpu->cursor++);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* load: counts the connections of a real server, and compares them with its thresholds. */
#ifndef SLUICE_LOAD_H
#define SLUICE_LOAD_H

#include "percpu.h"

/* All processors together hold back at most this part of a server's upper threshold. */
#define PENDING_LIMIT_DIVISOR 128

/* The two counts in what a slot holds. */
static __always_inline __s64 load_pending_active(__u64 pending)
{
	return (__s64)(pending << (64 - PERCPU_DELTA_SHIFT - PERCPU_INACTIVE_SHIFT)) >>
	       (64 - PERCPU_INACTIVE_SHIFT);
}

static __always_inline __s64 load_pending_inactive(__u64 pending)
{
	return (percpu_pending_delta(pending) - load_pending_active(pending)) >>
	       PERCPU_INACTIVE_SHIFT;
}

/* One processor may have passed on the end of a connection whose beginning another one still holds. */
static __always_inline __u64 clamp_to_zero(__s64 count)
{
	__s64 sign = count >> 63;

	asm("" : "+r"(sign)); /* else clang branches, and the verifier follows both ways for each server */
	return count & ~sign;
}

static __always_inline void load_add_shared(struct real_load *load, __s64 active, __s64 inactive)
{
	__s64 connections;
	__u32 upper;

	if (active)
		__sync_fetch_and_add(&load->active, active);
	if (inactive)
		__sync_fetch_and_add(&load->inactive, inactive);
	upper = READ_ONCE(load->upper_threshold);
	if (likely(!upper))
		return;
	connections = READ_ONCE(load->active) + READ_ONCE(load->inactive);
	if (active + inactive > 0 && connections >= upper)
		WRITE_ONCE(load->overloaded, 1);
	else if (active + inactive < 0 && connections < READ_ONCE(load->lower_threshold))
		WRITE_ONCE(load->overloaded, 0);
}

static __always_inline bool load_may_defer(struct real_load *load, __s64 connections)
{
	__u64 upper = READ_ONCE(load->upper_threshold);

	return !upper || (connections < 0 ? -connections : connections) * PENDING_LIMIT_DIVISOR *
					 cpu_count() <=
				 upper;
}

/*
 * Notes that this processor holds a change in this tick, and in `uses` how many do: each of them counts once in a
 * tick. cpu_count() may be far more, with few receive queues.
 */
static __always_inline void load_count_pending_cpu(void)
{
	struct percpu_slot *pcpu;
	struct busy_mark *mark;
	__u32 now = percpu_tick(), count;

	pcpu = percpu_slot_at(bpf_get_smp_processor_id(), PERCPU_SLOT_PENDING_CPUS);
	mark = TABLE_AT(busy_marks, PERCPU_SLOT_PENDING_CPUS);
	if (!pcpu || !mark || pcpu->tick == now)
		return;
	count = __sync_fetch_and_add(&mark->tick, 1);
	pcpu->uses = (count - (__u32)pcpu->cursor) / (now - pcpu->tick);
	pcpu->cursor = count;
	pcpu->tick = now;
}

/* load_update() where several processors open many connections. */
__noinline int load_update_multi_cpu(__u32 real_idx, int active, int inactive)
{
	__u64 flushed, pending;
	struct percpu_slot *pcpu = percpu_acquire(PERCPU_SLOT_LOADS + (real_idx & 1023),
						  real_idx & REAL_MASK, &flushed);
	struct real_load *load;

	if (unlikely(percpu_pending_delta(flushed))) {
		load = TABLE_AT(loads, flushed & PERCPU_ID_MASK);
		if (load)
			load_add_shared(load, load_pending_active(flushed),
					load_pending_inactive(flushed));
	}
	load = TABLE_AT(loads, real_idx);
	if (!load)
		return 0;
	if (percpu_is_busy(pcpu)) {
		pending = READ_ONCE(pcpu->pending);
		if (load_may_defer(load, load_pending_active(pending) +
						 load_pending_inactive(pending) + active +
						 inactive) &&
		    percpu_add_pending(pcpu, pending, real_idx & REAL_MASK,
				       active + inactive * (1L << PERCPU_INACTIVE_SHIFT))) {
			load_count_pending_cpu();
			return 0;
		}
	}
	load_add_shared(load, active, inactive);
	return 0;
}

/* Changes a server's active and inactive connections, each by one at most. */
static __always_inline void load_update(__u32 real_idx, int active, int inactive)
{
	struct real_load *load = TABLE_AT(loads, real_idx);

	if (!percpu_is_single_cpu())
		load_update_multi_cpu(real_idx, active, inactive);
	else if (load)
		load_add_shared(load, active, inactive);
}

#endif

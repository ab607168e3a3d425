/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * real_load: counts the active and inactive connections of each real server, and marks a server as overloaded while it is at
 * its connection limit (uthreshold and lthreshold in IPVS). The schedulers read the counts and skip overloaded servers.
 *
 * load_update() is called on both the fast path and the slow path, whenever a connection entry is created, is deleted,
 * or changes between active and inactive. Normally it adds to the shared struct real_load with atomics.
 *
 * When several CPUs open many connections to one server, they would contend for that cache line. Each CPU then collects
 * its changes in a per-CPU slot (include/percpu.h), and adds them to the shared counts once per clock tick. Such
 * changes are called "pending".
 */
#ifndef SLUICE_REAL_LOAD_H
#define SLUICE_REAL_LOAD_H

#include "percpu.h"

/* The pending changes of all CPUs together are at most a server's upper threshold divided by this number. */
#define PENDING_LIMIT_DIVISOR 128

/*
 * This function and the next extract the pending changes of the active and the inactive count from percpu_slot.pending.
 * Its signed amount is active + (inactive << PERCPU_INACTIVE_SHIFT). The two shifts here cut out the lower part and
 * extend its sign.
 */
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

/*
 * Returns `count`, or 0 if it is negative. A shared count can be negative for a moment: one CPU may have added the end
 * of a connection whose start is still pending on another CPU.
 */
static __always_inline __u64 clamp_to_zero(__s64 count)
{
	__s64 sign = count >> 63;

	asm("" : "+r"(sign)); /* Otherwise clang emits a branch, and the verifier follows both sides for each server. */
	return count & ~sign;
}

/*
 * Adds to the server's shared counts. Sets `overloaded` if their sum has risen to the upper threshold, and clears it if
 * the sum has fallen below the lower threshold.
 */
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

/*
 * Returns whether this CPU may keep a net change of `connections` pending, without making the server's upper threshold
 * too inexact.
 */
static __always_inline bool load_may_defer(struct real_load *load, __s64 connections)
{
	__u64 upper = READ_ONCE(load->upper_threshold);

	return !upper || (connections < 0 ? -connections : connections) * PENDING_LIMIT_DIVISOR *
					 cpu_count() <=
				 upper;
}

/*
 * Estimates how many CPUs currently have pending changes, and stores the result in `uses` of this CPU's slot
 * PERCPU_SLOT_PENDING_CPUS. The least-connection schedulers need that number. cpu_count() would be far too high on a
 * host with few receive queues.
 *
 * Each CPU with pending changes increments a shared counter, the `tick` field of that slot's busy_mark, once per tick.
 * The counter's growth per tick is therefore the number of such CPUs.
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

/*
 * The variant of load_update() for when several CPUs open many connections. Flushes what this CPU's slot still holds
 * from an earlier tick. Then keeps the new change pending if the server's counts are busy, and otherwise adds it to the
 * shared counts. Always returns 0.
 */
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

/* Adds `active` and `inactive`, each of them -1, 0 or 1, to the server's connection counts. */
static __always_inline void load_update(__u32 real_idx, int active, int inactive)
{
	struct real_load *load = TABLE_AT(loads, real_idx);

	if (!percpu_is_single_cpu())
		load_update_multi_cpu(real_idx, active, inactive);
	else if (load)
		load_add_shared(load, active, inactive);
}

#endif

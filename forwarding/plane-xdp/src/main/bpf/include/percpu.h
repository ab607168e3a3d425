/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * percpu: keeps processors from writing the same cache line for each packet (docs/development/plane.md#many-cores).
 *
 * A processor writes a shared counter or cursor directly, which is exact, unless the value is busy: it and another
 * processor each use it PERCPU_BUSY_USES times in every clock tick. Then it moves a cursor of its own, or holds its changes
 * back until its next tick. Java collects what an idle processor still holds (HeldCounts.java).
 *
 * Several values have the same slot. The first in a tick gets it, and the others are written directly.
 */
#ifndef SLUICE_PERCPU_H
#define SLUICE_PERCPU_H

#include "maps.h"

#define PERCPU_BUSY_USES 32
/* So often a processor has to find the mark of another one: a single flow of packets may move between them. */
#define PERCPU_BUSY_CONTENTION 4
#define PERCPU_ID_MASK ((1U << PERCPU_DELTA_SHIFT) - 1)

static __always_inline struct percpu_slot *percpu_slot_at(__u32 cpu, __u32 slot_idx)
{
	return TABLE_AT(owns, cpu * PERCPU_SLOTS + slot_idx);
}

/* The kernel's clock also in tests: it measures the load on processors, not the age of connections. */
static __always_inline __u32 percpu_tick(void)
{
	return bpf_jiffies64();
}

static __always_inline bool percpu_is_busy(struct percpu_slot *pcpu)
{
	return pcpu && pcpu->contention >= PERCPU_BUSY_CONTENTION;
}

/* Shows other processors that this one uses the slot's value a lot, and looks whether one of them does. */
static __always_inline void percpu_mark_busy(struct percpu_slot *pcpu, __u32 slot_idx)
{
	struct busy_mark *mark = TABLE_AT(busy_marks, slot_idx);
	__u32 cpu = bpf_get_smp_processor_id();

	if (!mark)
		return;
	if (pcpu->contention < PERCPU_BUSY_CONTENTION && READ_ONCE(mark->cpu) != cpu &&
	    pcpu->tick - READ_ONCE(mark->tick) + 1 <= 2)
		pcpu->contention++;
	WRITE_ONCE(mark->cpu, cpu);
	WRITE_ONCE(mark->tick, pcpu->tick);
}

/*
 * This processor's slot for the value with this number; 0: another value has it. *due: what the slot held from an
 * earlier tick, as in percpu_slot.pending. The caller has to pass that on.
 */
static __always_inline struct percpu_slot *percpu_acquire(__u32 slot_idx, __u32 id, __u64 *flushed)
{
	__u32 now = percpu_tick(), cpu = bpf_get_smp_processor_id();
	struct percpu_slot *pcpu =
		DRY_RUN || cpu_is_hot_plugged(cpu) ? NULL : percpu_slot_at(cpu, slot_idx);

	*flushed = 0;
	if (!pcpu)
		return NULL;
	if (unlikely(pcpu->tick != now)) {
		*flushed = __sync_lock_test_and_set(&pcpu->pending, id);
		if ((*flushed & PERCPU_ID_MASK) != id || now - pcpu->tick > 1 ||
		    pcpu->uses < PERCPU_BUSY_USES)
			pcpu->contention = 0;
		pcpu->tick = now;
		pcpu->uses = 0;
		pcpu->accepted_usage = 0;
		pcpu->shortage_count = 0;
	} else if ((READ_ONCE(pcpu->pending) & PERCPU_ID_MASK) != id) {
		return NULL;
	}
	pcpu->uses++;
	if (unlikely(pcpu->uses % PERCPU_BUSY_USES == 0) &&
	    (pcpu->uses == PERCPU_BUSY_USES || pcpu->contention < PERCPU_BUSY_CONTENTION))
		percpu_mark_busy(pcpu, slot_idx);
	return pcpu;
}

/* The same for a cursor, of which nothing is ever due. */
static __always_inline struct percpu_slot *percpu_acquire_cursor(__u32 slot_idx, __u32 id)
{
	__u64 flushed;

	return percpu_acquire(slot_idx, id, &flushed);
}

/*
 * Called for each PERCPU_BUSY_USES-th connection that this processor opens to a server. While it does that alone, it does not
 * look for its slots of servers and schedulers, which would make a SYN a tenth slower.
 */
__noinline int percpu_detect_multi_cpu(void)
{
	struct busy_mark *mark = TABLE_AT(busy_marks, PERCPU_SLOT_NEW_CONNS);
	__u32 cpu = bpf_get_smp_processor_id(), now = percpu_tick();

	if (!mark || READ_ONCE(config.multi_cpu))
		return 0;
	if (READ_ONCE(mark->cpu) != cpu && READ_ONCE(mark->tick) == now)
		WRITE_ONCE(config.multi_cpu, 1);
	WRITE_ONCE(mark->cpu, cpu);
	WRITE_ONCE(mark->tick, now);
	return 0;
}

static __always_inline bool percpu_is_single_cpu(void)
{
	return !READ_ONCE(config.multi_cpu);
}

static __always_inline __s64 percpu_pending_delta(__u64 pending)
{
	return (__s64)pending >> PERCPU_DELTA_SHIFT;
}

/*
 * Adds to what the slot was seen to hold; 0: it has changed since. Java may have collected it, or a packet may have
 * interrupted a program that Java runs.
 */
static __always_inline bool percpu_add_pending(struct percpu_slot *pcpu, __u64 pending, __u32 id,
					       __s64 delta)
{
	return (pending & PERCPU_ID_MASK) == id &&
	       __sync_val_compare_and_swap(&pcpu->pending, pending,
					   pending + ((__u64)delta << PERCPU_DELTA_SHIFT)) ==
		       pending;
}

/* id: as in struct percpu_slot. */
static __always_inline void stats_add_shared(__u32 id, __s64 delta)
{
	__u32 counter = id & ((1 << PERCPU_COUNTER_BITS) - 1);
	struct service *service = TABLE_AT(services, id >> PERCPU_COUNTER_BITS);
	struct drops *counts = TABLE_AT(drops, id >> PERCPU_COUNTER_BITS);

	if (service && counter == PERCPU_COUNTER_HALF_OPEN)
		__sync_fetch_and_add(&service->half_open, delta);
	else if (counts && counter < VERDICT_COUNT)
		__sync_fetch_and_add(&counts->packets[counter], delta);
}

_Static_assert(VERDICT_COUNT <= PERCPU_COUNTER_HALF_OPEN, "a verdict has to fit into OWN_COUNTER_BITS");

/* Adds to one of a service's counters. counter: a verdict, or PERCPU_COUNTER_HALF_OPEN. */
__noinline int stats_add_for_service(__u32 service_idx, __u32 counter, int delta)
{
	__u32 id = (service_idx << PERCPU_COUNTER_BITS | counter) & PERCPU_ID_MASK;
	__u64 flushed;
	struct percpu_slot *pcpu = percpu_acquire(
		PERCPU_SLOT_COUNTERS + ((service_idx * 4 + counter % 4) & 255), id, &flushed);

	if (percpu_pending_delta(flushed))
		stats_add_shared(flushed & PERCPU_ID_MASK, percpu_pending_delta(flushed));
	if (percpu_is_busy(pcpu) && percpu_add_pending(pcpu, READ_ONCE(pcpu->pending), id, delta))
		return 0;
	stats_add_shared(id, delta);
	return 0;
}

/*
 * Two verdicts never drop a packet, so their slots in `drops` count outcomes of a service's connections instead
 * (AttemptCounter.java): completed handshakes, and ICMP errors that its servers have sent to clients.
 */
static __always_inline void stats_count_handshake(__u32 service_idx)
{
	if (!DRY_RUN)
		stats_add_for_service(service_idx, VERDICT_FORWARDED, 1);
}

static __always_inline void stats_count_server_error(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	if (real && !DRY_RUN)
		stats_add_for_service(real->service_idx, VERDICT_ICMP, 1);
}

/* Counts a dropped packet for its service. No client misses one that is withheld. */
static __always_inline void stats_count_drop(__u32 verdict, __u32 service_idx)
{
	if (service_idx && verdict < VERDICT_COUNT && verdict != VERDICT_WITHHELD && !DRY_RUN)
		stats_add_for_service(service_idx, verdict, 1);
}

#endif

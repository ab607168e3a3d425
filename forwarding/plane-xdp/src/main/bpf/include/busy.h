/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * busy: keeps processors from writing the same cache line for each packet (docs/development/plane.md#many-cores).
 *
 * A processor writes a shared counter or cursor directly, which is exact, unless the value is busy: it and another
 * processor each use it BUSY times in every clock tick. Then it moves a cursor of its own, or holds its changes
 * back until its next tick. Java collects what an idle processor still holds (HeldCounts.java).
 *
 * Several values have the same slot. The first in a tick gets it, and the others are written directly.
 */
#ifndef SLUICE_BUSY_H
#define SLUICE_BUSY_H

#include "maps.h"

#define BUSY 32
/* So often a processor has to find the mark of another one: a single flow of packets may move between them. */
#define MEETINGS 4
#define OWN_NUMBER ((1U << OWN_SHIFT) - 1)

static __always_inline struct own *own_at(__u32 processor, __u32 slot)
{
	return AT(owns, processor * OWN_SLOTS + slot);
}

/* The kernel's clock also in tests: it measures the load on processors, not the age of connections. */
static __always_inline __u32 own_tick(void)
{
	return bpf_jiffies64();
}

static __always_inline int is_busy_slot(struct own *own)
{
	return own && own->met >= MEETINGS;
}

/* Shows other processors that this one uses the slot's value a lot, and looks whether one of them does. */
static __always_inline void leave_mark(struct own *own, __u32 slot)
{
	struct busy_mark *mark = AT(busy_marks, slot);
	__u32 processor = bpf_get_smp_processor_id();

	if (!mark)
		return;
	if (own->met < MEETINGS && READ(mark->processor) != processor && own->tick - READ(mark->tick) + 1 <= 2)
		own->met++;
	WRITE(mark->processor, processor);
	WRITE(mark->tick, own->tick);
}

/*
 * This processor's slot for the value with this number; 0: another value has it. *due: what the slot held from an
 * earlier tick, as in own.held. The caller has to pass that on.
 */
static __always_inline struct own *take_own(__u32 slot, __u32 number, __u64 *due)
{
	__u32 now = own_tick(), processor = bpf_get_smp_processor_id();
	struct own *own = ASKS || is_hot_plugged(processor) ? 0 : own_at(processor, slot);

	*due = 0;
	if (!own)
		return 0;
	if (unlikely(own->tick != now)) {
		*due = __sync_lock_test_and_set(&own->held, number);
		if ((*due & OWN_NUMBER) != number || now - own->tick > 1 || own->uses < BUSY)
			own->met = 0;
		own->tick = now;
		own->uses = 0;
		own->enough = 0;
		own->shortage = 0;
	} else if ((READ(own->held) & OWN_NUMBER) != number) {
		return 0;
	}
	own->uses++;
	if (unlikely(own->uses % BUSY == 0) && (own->uses == BUSY || own->met < MEETINGS))
		leave_mark(own, slot);
	return own;
}

/* The same for a cursor, of which nothing is ever due. */
static __always_inline struct own *take_cursor(__u32 slot, __u32 number)
{
	__u64 due;

	return take_own(slot, number, &due);
}

/*
 * Called for each BUSY-th connection that this processor opens to a server. While it does that alone, it does not
 * look for its slots of servers and schedulers, which would make a SYN a tenth slower.
 */
__noinline int note_openings(void)
{
	struct busy_mark *mark = AT(busy_marks, OWN_OPENINGS);
	__u32 processor = bpf_get_smp_processor_id(), now = own_tick();

	if (!mark || READ(config.several))
		return 0;
	if (READ(mark->processor) != processor && READ(mark->tick) == now)
		WRITE(config.several, 1);
	WRITE(mark->processor, processor);
	WRITE(mark->tick, now);
	return 0;
}

static __always_inline int opens_alone(void)
{
	return !READ(config.several);
}

static __always_inline __s64 amount_of(__u64 held)
{
	return (__s64)held >> OWN_SHIFT;
}

/*
 * Adds to what the slot was seen to hold; 0: it has changed since. Java may have collected it, or a packet may have
 * interrupted a program that Java runs.
 */
static __always_inline int hold(struct own *own, __u64 held, __u32 number, __s64 by)
{
	return (held & OWN_NUMBER) == number &&
	       __sync_val_compare_and_swap(&own->held, held, held + ((__u64)by << OWN_SHIFT)) == held;
}

/* number: as in struct own. */
static __always_inline void add_to_counter(__u32 number, __s64 by)
{
	__u32 which = number & ((1 << OWN_COUNTER_BITS) - 1);
	struct service *service = AT(services, number >> OWN_COUNTER_BITS);
	struct drops *of = AT(drops, number >> OWN_COUNTER_BITS);

	if (service && which == OWN_HALF_OPEN)
		__sync_fetch_and_add(&service->half_open, by);
	else if (of && which < VERDICT_COUNT)
		__sync_fetch_and_add(&of->packets[which], by);
}

_Static_assert(VERDICT_COUNT <= OWN_HALF_OPEN, "a verdict has to fit into OWN_COUNTER_BITS");

/* Adds to one of a service's counters. which: a verdict, or OWN_HALF_OPEN. */
__noinline int count_for_service(__u32 service, __u32 which, int by)
{
	__u32 number = (service << OWN_COUNTER_BITS | which) & OWN_NUMBER;
	__u64 due;
	struct own *own = take_own(OWN_COUNTERS + ((service * 4 + which % 4) & 255), number, &due);

	if (amount_of(due))
		add_to_counter(due & OWN_NUMBER, amount_of(due));
	if (is_busy_slot(own) && hold(own, READ(own->held), number, by))
		return 0;
	add_to_counter(number, by);
	return 0;
}

/*
 * Two verdicts never drop a packet, so their slots in `drops` count outcomes of a service's connections instead
 * (AttemptCounter.java): completed handshakes, and ICMP errors that its servers have sent to clients.
 */
static __always_inline void count_completed(__u32 service)
{
	if (!ASKS)
		count_for_service(service, VERDICT_FORWARDED, 1);
}

static __always_inline void count_server_error(__u32 number)
{
	struct real *real = AT(reals, number);

	if (real && !ASKS)
		count_for_service(real->service, VERDICT_ICMP, 1);
}

/* Counts a dropped packet for its service. No client misses one that is withheld. */
static __always_inline void count_drop(__u32 verdict, __u32 service)
{
	if (service && verdict < VERDICT_COUNT && verdict != VERDICT_WITHHELD && !ASKS)
		count_for_service(service, verdict, 1);
}

#endif

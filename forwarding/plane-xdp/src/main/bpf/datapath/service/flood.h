/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * flood: SYN floods: more connections begin than the embryonic table can hold.
 *
 * in:       a new flow to a service whose scheduler names the same server for it each time
 * out:      whether it needs an entry; that server
 * maps:     paces; services (hashed); those of schedule
 * verdicts: those of schedule
 *
 * During a flood a SYN is forwarded without an entry. If the client completes the handshake, its ACK
 * makes the entry, with the same server, as long as the connection could have been half open. Each
 * processor decides by the packets that it gets.
 */
#ifndef SLUICE_FLOOD_H
#define SLUICE_FLOOD_H

#include "schedule.h"
#include "../conn/states.h"

/* An eighth of a second, and how many flows may begin in it: 100,000 a second. */
#define FLOOD_PERIOD (config.half_second / 4 ?: 1)
#define FLOOD_THRESHOLD 12500

struct flood_meter {
	__u32 period_start; /* jiffies */
	__u32 count; /* since then */
	__u64 was_flood; /* the period before was one */
};

PERCPU_MAP(paces, struct flood_meter, 1);

/* Counts a new flow. Is there a flood? It ends with the first period that has fewer. */
static __always_inline bool flood_count_syn(__u32 now)
{
	__u32 zero = 0, age;
	struct flood_meter *meter = bpf_map_lookup_elem(&paces, &zero);

	if (!meter)
		return false;
	age = now - meter->period_start;
	if (unlikely(age >= FLOOD_PERIOD)) {
		meter->was_flood = age < 2 * FLOOD_PERIOD && meter->count > FLOOD_THRESHOLD;
		meter->period_start = now;
		meter->count = 0;
	}
	meter->count++;
	return meter->was_flood || meter->count > FLOOD_THRESHOLD;
}

static __always_inline bool sched_is_deterministic(struct service *service)
{
	return SERVICE_RING(service, READ_ONCE(service->active_ring) & 1)->policy &
	       POLICY_DETERMINISTIC;
}

/* From now on the client's ACK may open the connection. */
static __always_inline void flood_mark_stateless(struct service *service, __u32 now)
{
	now = now ?: 1;
	if (READ_ONCE(service->last_stateless_syn) != now)
		WRITE_ONCE(service->last_stateless_syn, now);
}

/* May the client's SYN have been forwarded without an entry? */
static __always_inline bool flood_was_stateless(struct service *service, __u32 now)
{
	__u32 last = READ_ONCE(service->last_stateless_syn);

	/* It may be written while we are here, by a processor with a newer clock. */
	return last &&
	       now - last + config.half_second <= config.timeout[ST_SYN_RECV] + config.half_second;
}

#endif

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
#include "states.h"

/* An eighth of a second, and how many flows may begin in it: 100,000 a second. */
#define PACE_PERIOD (config.settle / 4 ?: 1)
#define PACE_AT_MOST 12500

struct pace {
	__u32 begun; /* jiffies */
	__u32 count; /* since then */
	__u64 flood; /* the period before was one */
};

PERCPU_MAP(paces, struct pace, 1);

/* Counts a new flow. Is there a flood? It ends with the first period that has fewer. */
static __always_inline int is_flood(__u32 now)
{
	__u32 first = 0, age;
	struct pace *pace = bpf_map_lookup_elem(&paces, &first);

	if (!pace)
		return 0;
	age = now - pace->begun;
	if (unlikely(age >= PACE_PERIOD)) {
		pace->flood = age < 2 * PACE_PERIOD && pace->count > PACE_AT_MOST;
		pace->begun = now;
		pace->count = 0;
	}
	pace->count++;
	return pace->flood || pace->count > PACE_AT_MOST;
}

static __always_inline int is_repeating(struct service *service)
{
	return !!(RING_OF(service, READ(service->active) & 1)->policy & POLICY_REPEATS);
}

/* From now on the client's ACK may open the connection. */
static __always_inline void begin_hashed(struct service *service, __u32 now)
{
	now = now ?: 1;
	if (READ(service->hashed) != now)
		WRITE(service->hashed, now);
}

/* May the client's SYN have been forwarded without an entry? */
static __always_inline int was_hashed(struct service *service, __u32 now)
{
	__u32 last = READ(service->hashed);

	/* It may be written while we are here, by a processor with a newer clock. */
	return last && now - last + config.settle <= config.timeout[ST_SYN_RECV] + config.settle;
}

#endif

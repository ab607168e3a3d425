/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * unknown: with connection sync, drops the segments of an unknown TCP connection for a second from its first one.
 *
 * in:       the key of a flow without an entry
 * out:      whether its segment is dropped
 * maps:     sightings (read, write), recording (read)
 * verdicts: none; the callers' is awaited
 *
 * A peer's record may still be under way, and the sender retransmits. Nothing is locked: a lost update only lets a
 * connection wait again.
 */
#ifndef SLUICE_UNKNOWN_H
#define SLUICE_UNKNOWN_H

#include "states.h"

#define WAIT (2 * config.settle)

/* By then the second after the wait has brought a retransmission, so another flow may have the slot. */
#define SIGHTING_KEPT (3 * WAIT)

/* Probes of connections that Java has ended are answered within this time. */
#define ENDING (3 * WAIT)

/* Has this moment, which may be 0 for never, been less than so many jiffies ago? It may be another processor's. */
static __always_inline int is_within(__u32 moment, __u32 now, __u32 jiffies)
{
	return moment && now - moment + SKEW < jiffies + SKEW;
}

/*
 * Does the flow wait? over: it does not, now or later. In a flood of unknown segments no slot is free, and then
 * nobody waits.
 */
__noinline int note_sighting(__u64 key, __u32 now, __u32 over)
{
	__u64 hash = mix(key ^ config.seed);
	__u32 number = hash % SIGHTING_SETS, tag = hash >> 32;
	struct sighting_set *set = bpf_map_lookup_elem(&sightings, &number);
	struct sighting *oldest;

	if (!set)
		return 0;
	oldest = &set->way[0];
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		struct sighting *s = &set->way[i];

		if (s->tag == tag && s->since) {
			if (!over && is_within(s->since, now, WAIT))
				return 1;
			WRITE(s->since, (now - WAIT) ?: -1); /* a flow that goes on keeps its slot */
			return 0;
		}
		if (oldest->since && (!s->since || now - s->since > now - oldest->since))
			oldest = s;
	}
	if (is_within(oldest->since, now, SIGHTING_KEPT))
		return 0;
	WRITE(oldest->tag, tag);
	WRITE(oldest->since, (over ? now - WAIT : now) ?: -1);
	return !over;
}

static __always_inline int is_synced(void)
{
	return !ASKS && config.knobs & KNOB_SYNCED;
}

/* A client's segment. A SYN opens its own connection, and nobody answers a reset. */
__noinline int is_request_early(__u64 key, __u32 now, __u32 event)
{
	struct recording *r = recording_space();

	if (!r || (event != EV_ACK && event != EV_FIN) || is_within(READ(r->ended_at), now, ENDING))
		return 0;
	return note_sighting(key, now, 0);
}

static __always_inline int are_peers_opening(__u32 now)
{
	struct recording *r = recording_space();

	return r && is_within(READ(r->entered_at), now, 2 * WAIT);
}

/*
 * A server's segment. It may as well belong to a client that has connected to the server directly. So it waits only
 * while peers are opening connections, and not if we have passed its SYN-ACK on.
 */
__noinline int is_reply_early(__u64 key, __u32 now, __u32 event)
{
	if (event == EV_RST || !are_peers_opening(now))
		return 0;
	return note_sighting(key, now, event == EV_SYN);
}

/* We have ended the connection ourselves, so nobody is going to send it. */
static __always_inline void note_ended(struct flow *f)
{
	if (is_synced())
		note_sighting(f->key, f->now, 1);
}

#endif

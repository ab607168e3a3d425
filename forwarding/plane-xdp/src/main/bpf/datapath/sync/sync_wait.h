/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sync_wait: with connection sync, drops the segments of an unknown TCP connection for a second from its first one.
 *
 * in:       the key of a flow without an entry
 * out:      whether its segment is dropped
 * maps:     sightings (read, write), recording (read)
 * verdicts: none; the callers' is awaited
 *
 * A peer's record may still be under way, and the sender retransmits. Nothing is locked: a lost update only lets a
 * connection wait again.
 */
#ifndef SLUICE_SYNC_WAIT_H
#define SLUICE_SYNC_WAIT_H

#include "../conn/states.h"

#define SYNC_WAIT (2 * config.half_second)

/* By then the second after the wait has brought a retransmission, so another flow may have the slot. */
#define FIRST_SEEN_RETENTION (3 * SYNC_WAIT)

/* Probes of connections that Java has ended are answered within this time. */
#define ENDED_PROBE_WINDOW (3 * SYNC_WAIT)

/* Has this moment, which may be 0 for never, been less than so many jiffies ago? It may be another processor's. */
static __always_inline int time_is_within(__u32 timestamp, __u32 now, __u32 jiffies)
{
	return timestamp && now - timestamp + MAX_CLOCK_SKEW < jiffies + MAX_CLOCK_SKEW;
}

/*
 * Does the flow wait? over: it does not, now or later. In a flood of unknown segments no slot is free, and then
 * nobody waits.
 */
__noinline int sync_wait_track(__u64 key, __u32 now, __u32 expired)
{
	__u64 hash = hash_mix64(key ^ config.seed);
	__u32 set_idx = hash % FIRST_SEEN_SETS, tag = hash >> 32;
	struct first_seen_set *set = bpf_map_lookup_elem(&sightings, &set_idx);
	struct first_seen *oldest;

	if (!set)
		return 0;
	oldest = &set->way[0];
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		struct first_seen *entry = &set->way[i];

		if (entry->tag == tag && entry->seen_at) {
			if (!expired && time_is_within(entry->seen_at, now, SYNC_WAIT))
				return 1;
			WRITE_ONCE(entry->seen_at, (now - SYNC_WAIT) ?: -1); /* a flow that goes on keeps its slot */
			return 0;
		}
		if (oldest->seen_at &&
		    (!entry->seen_at || now - entry->seen_at > now - oldest->seen_at))
			oldest = entry;
	}
	if (time_is_within(oldest->seen_at, now, FIRST_SEEN_RETENTION))
		return 0;
	WRITE_ONCE(oldest->tag, tag);
	WRITE_ONCE(oldest->seen_at, (expired ? now - SYNC_WAIT : now) ?: -1);
	return !expired;
}

static __always_inline bool sync_is_enabled(void)
{
	return !DRY_RUN && config.knobs & KNOB_SYNC_ENABLED;
}

/* A client's segment. A SYN opens its own connection, and nobody answers a reset. */
__noinline int sync_request_should_wait(__u64 key, __u32 now, __u32 event)
{
	struct sync_state *sync = sync_state_get();

	if (!sync || (event != EV_ACK && event != EV_FIN) ||
	    time_is_within(READ_ONCE(sync->ended_at), now, ENDED_PROBE_WINDOW))
		return 0;
	return sync_wait_track(key, now, 0);
}

static __always_inline bool sync_peers_are_opening(__u32 now)
{
	struct sync_state *sync = sync_state_get();

	return sync && time_is_within(READ_ONCE(sync->peer_handshake_at), now, 2 * SYNC_WAIT);
}

/*
 * A server's segment. It may as well belong to a client that has connected to the server directly. So it waits only
 * while peers are opening connections, and not if we have passed its SYN-ACK on.
 */
__noinline int sync_reply_should_wait(__u64 key, __u32 now, __u32 event)
{
	if (event == EV_RST || !sync_peers_are_opening(now))
		return 0;
	return sync_wait_track(key, now, event == EV_SYN);
}

/* We have ended the connection ourselves, so nobody is going to send it. */
static __always_inline void sync_wait_cancel(struct flow *flow)
{
	if (sync_is_enabled())
		sync_wait_track(flow->key, flow->now, 1);
}

#endif

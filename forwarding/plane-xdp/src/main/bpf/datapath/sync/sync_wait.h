/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sync_wait: drops the segments of an unknown TCP connection for one second, while a peer's sync record may still be in
 * transit.
 *
 * A sync record is the datagram by which a director reports a new connection to the other directors, its peers
 * (sync_record.h). Just after a failover, a client's ACK can reach the new master before the record for its connection
 * has been imported. The ACK would normally pass to the host's stack, which would reset the connection. So while
 * connection sync runs, such segments are dropped for one second, counted from the flow's first segment. The sender
 * retransmits, and by then the entry may exist. After that second, the segments are handled as usual.
 *
 * The slow path of both hooks (XDP and tc) asks this file when it finds no entry: conn/conn_stage.h and the SYN proxy
 * for a client's segment, and nat/nat_reply.h and fnat/fnat.h for a server's.
 *
 * in:       the key of a flow that has no connection entry
 * out:      whether the flow's segment is dropped
 * maps:     sightings (read, write), recording (struct sync_state, the settings of connection sync; read)
 * verdicts: none; the caller drops the segment with the verdict awaited
 *
 * The set-associative table `sightings` stores when each unknown flow was first seen. Nothing is locked: a lost update
 * only makes a connection wait once more.
 */
#ifndef SLUICE_SYNC_WAIT_H
#define SLUICE_SYNC_WAIT_H

#include "../conn/states.h"

/* The duration of the wait: one second, in jiffies. */
#define SYNC_WAIT (2 * config.half_second)

/*
 * How long a flow keeps its slot in `sightings`: 3 s. The slot must outlast the wait, or the sender's retransmission
 * would seem to be a new flow and wait again. After 3 s, that retransmission has arrived, and another flow may take the
 * slot.
 */
#define FIRST_SEEN_RETENTION (3 * SYNC_WAIT)

/*
 * When the daemon ends connections, it sends their clients a probe. A client's response finds no entry, and should be
 * reset at once. So no client's segment waits during these 3 s after the daemon has ended connections.
 */
#define ENDED_PROBE_WINDOW (3 * SYNC_WAIT)

/*
 * Returns whether `timestamp` is less than `jiffies` before `now`. A timestamp of 0 means never. The timestamp may be
 * slightly in the future, because another CPU may have written it.
 */
static __always_inline int time_is_within(__u32 timestamp, __u32 now, __u32 jiffies)
{
	return timestamp && now - timestamp + MAX_CLOCK_SKEW < jiffies + MAX_CLOCK_SKEW;
}

/*
 * Returns whether the flow's segment must wait, and starts the wait if the flow is new. If `expired` is set, ends the
 * wait instead, so that the flow waits neither now nor later. A flow that finds no free slot, as in a flood of unknown
 * segments, does not wait.
 */
__noinline int sync_wait_track(__u64 key, __u32 now, __u32 expired)
{
	__u64 hash = hash_mix64(key ^ config.seed);
	__u32 set_idx = hash % FIRST_SEEN_SETS, tag = hash >> 32;
	struct first_seen_set *set = map_lookup(&sightings, &set_idx);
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
			/*
			 * Backdating the timestamp keeps the wait expired, and lets a flow that continues keep its
			 * slot. A time of 0 marks a free slot, so -1 is stored in its place.
			 */
			WRITE_ONCE(entry->seen_at, (now - SYNC_WAIT) ?: -1);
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

/*
 * Returns whether a client's segment of an unknown connection must wait. Only an ACK or a FIN waits: a SYN opens its
 * own connection, and a reset provokes no response.
 */
__noinline int sync_request_should_wait(__u64 key, __u32 now, __u32 event)
{
	struct sync_state *sync = sync_state_get();

	if (!sync || (event != EV_ACK && event != EV_FIN) ||
	    time_is_within(READ_ONCE(sync->ended_at), now, ENDED_PROBE_WINDOW))
		return 0;
	return sync_wait_track(key, now, 0);
}

/*
 * Returns whether a client's segment that finds this entry in a handover must wait. A SYN does if the entry is
 * established: its end may be on the way, and until then the new connection would have to keep the old server.
 *
 * Without stamps, as with 0.4.0, times have to order the connections of a port, and cannot if these are close. So a SYN
 * then also waits if the port was just in use, on both sides of the move. A segment for a half-open entry may
 * have overtaken its own record, and such a peer would forward the old server's reset. It waits while records arrive.
 */
__noinline int sync_awaits_order(struct conn *conn, __u32 event, __u32 now)
{
	struct sync_state *sync = sync_state_get();
	__u32 last_seen;

	if (!conn || !sync || !sync_is_in_handover())
		return 0;
	last_seen = READ_ONCE(conn->last_seen);
	/* A key waits only once, and the port may have waited in an earlier move. */
	if (state_is_established(conn_state(READ_ONCE(conn->meta))))
		return event == EV_SYN && sync_wait_track(READ_ONCE(conn->key) + last_seen, now, 0);
	if (conn_stamp(conn) && !(sync->recipients && sync->recipient[0].channel & CHANNEL_WITHOUT_STAMPS))
		return 0;
	return time_is_within(last_seen, now, config.half_second) &&
	       (event == EV_SYN ||
		(state_is_half_open(conn_state(READ_ONCE(conn->meta))) &&
		 time_is_within(READ_ONCE(sync->peer_handshake_at), now, config.half_second / 16)));
}

/* Returns whether a peer's handshake has been imported within the last two seconds. */
static __always_inline bool sync_peers_are_opening(__u32 now)
{
	struct sync_state *sync = sync_state_get();

	return sync && time_is_within(READ_ONCE(sync->peer_handshake_at), now, 2 * SYNC_WAIT);
}

/* Returns whether a peer's handshake has been imported within 16 s. Older ones have become orphans (merge.h). */
__noinline int sync_has_peer_handshakes(__u32 now)
{
	struct sync_state *sync = sync_state_get();

	return sync && time_is_within(READ_ONCE(sync->peer_handshake_at), now, 16 * SYNC_WAIT);
}

/*
 * Returns whether a server's segment of an unknown connection must wait. The segment may just as well belong to a
 * client that has connected to the server directly. So it waits only while peers are opening connections, and not if
 * the connection's SYN-ACK has passed through this director.
 */
__noinline int sync_reply_should_wait(__u64 key, __u32 now, __u32 event)
{
	if (event == EV_RST || !sync_peers_are_opening(now))
		return 0;
	return sync_wait_track(key, now, event == EV_SYN);
}

/*
 * Keeps the flow from waiting. Called when this director has ended the connection itself, so that no peer is going to
 * send it.
 */
static __always_inline void sync_wait_cancel(struct flow *flow)
{
	if (sync_is_enabled())
		sync_wait_track(flow->key, flow->now, 1);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * handshake_stats: detects that TCP handshakes fail at a real server, and wakes the daemon to check that server.
 *
 * A periodic health check may take seconds to notice a dead server, but client traffic shows the failure sooner. For
 * services with SERVICE_REDISPATCH, which retry a failed handshake at another server, this file keeps statistics for
 * each server. It sends the daemon a signal (RedispatchMonitor.java) in three cases:
 *
 * - The server refuses a SYN.
 * - FAILURE_THRESHOLD sampled SYNs, plus the server's tolerance, go to the server without a completed handshake in
 *   between. Such SYNs are called pending. The tolerance grows with each false alarm.
 * - A client retransmits its SYN, and no handshake has completed at the server for half a second.
 *
 * The file also counts the handshakes that redispatch has moved. The redispatch headers and conn/conn_stage.h call it,
 * in the XDP and in the tc programs.
 *
 * in:       the SYNs to a server, its refusals, its completed handshakes, and moves to other servers
 * out:      a signal that wakes the daemon; the counts of moved handshakes
 * maps:     streaks (each server's struct handshake_stats, with its streak of pending SYNs; read, write), signals (a
 *           ring buffer to the daemon; write)
 * verdicts: none
 *
 * SYNs are sampled, so that the CPUs write a server's cache line at most a few hundred times a second. Clients can
 * provoke any of the signals, so a signal only starts a health check and never takes a server down. Nothing is locked:
 * a lost update only makes a signal come a little earlier or later.
 */
#ifndef SLUICE_HANDSHAKE_STATS_H
#define SLUICE_HANDSHAKE_STATS_H

#include "../../include/maps.h"

/*
 * Periods in jiffies, derived from config.half_second, the number of jiffies in half a second. For each server, at most
 * one SYN is sampled in about 15 ms, at most one signal is sent in 100 ms, and the tolerance falls by one every 10 s.
 */
#define SAMPLE_PERIOD (config.half_second / 32)
#define SIGNAL_PERIOD (config.half_second / 5)
#define TOLERANCE_DECAY_PERIOD (config.half_second * 20)

#define FAILURE_THRESHOLD 2
#define MAX_TOLERANCE 6

/*
 * How many of a server's refusals in one SIGNAL_PERIOD may be retried immediately at another server. The limit keeps a
 * flood from making the director generate more SYNs than that.
 */
#define MAX_IMMEDIATE_RETRIES 16

/* Wakes the daemon through the ring buffer `signals`. The meaning of `index` depends on `kind`. */
static __always_inline void signal_send(enum signal kind, __u32 index)
{
	__u64 signal = (__u64)kind << 32 | index;

	bpf_ringbuf_output(&signals, &signal, sizeof(signal), 0);
}

/* Sends a signal about the server, at most once per SIGNAL_PERIOD, and renews its budget of immediate retries. */
static __always_inline void handshake_stats_signal(struct handshake_stats *stats, enum signal kind,
						   __u32 real_idx, __u32 now)
{
	if (now - READ_ONCE(stats->signalled_at) < SIGNAL_PERIOD)
		return;
	WRITE_ONCE(stats->signalled_at, now);
	WRITE_ONCE(stats->retries, 0);
	signal_send(kind, real_idx);
}

/*
 * Counts a sampled SYN, and sends a signal if too many SYNs are pending. `repeated` means that the client has
 * retransmitted the SYN. One such SYN can be enough for a signal, because a scheduler that counts connections may send
 * no further SYN to a server whose handshakes hang.
 */
__noinline int handshake_stats_sample_syn(__u32 real_idx, __u32 now, int repeated)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	if (!stats)
		return 0;
	WRITE_ONCE(stats->sampled_at, now);
	if (stats->pending_syns < FAILURE_THRESHOLD + MAX_TOLERANCE)
		WRITE_ONCE(stats->pending_syns, stats->pending_syns + 1);
	if (stats->pending_syns >= FAILURE_THRESHOLD + stats->tolerance ||
	    (repeated && now - stats->completed_at >= config.half_second))
		handshake_stats_signal(stats, SIGNAL_FAILURES, real_idx, now);
	return 0;
}

/*
 * Samples a SYN to the server, unless one was sampled within SAMPLE_PERIOD. DRY_RUN is set only for `sluice which`,
 * whose simulated packets must not be counted.
 */
static __always_inline void handshake_stats_on_syn(__u32 real_idx, __u32 now, bool repeated)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	if (!DRY_RUN && stats && unlikely(now - READ_ONCE(stats->sampled_at) >= SAMPLE_PERIOD))
		handshake_stats_sample_syn(real_idx, now, repeated);
}

/* Returns whether the server has pending SYNs. If it has none, the caller can skip handshake_stats_on_completion(). */
static __always_inline bool handshake_stats_has_pending(__u32 real_idx)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	return stats && READ_ONCE(stats->pending_syns);
}

/*
 * Notes that a handshake has completed at the server, and clears its count of pending SYNs. With direct routing, the
 * director sees the completion only after the client's round trip, so several handshakes overlap even at a healthy
 * server. If the count had reached the threshold, that was a false alarm, and the server's tolerance rises by one. It
 * falls by one after each TOLERANCE_DECAY_PERIOD.
 */
__noinline int handshake_stats_on_completion(__u32 real_idx, __u32 now)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	if (!stats || !READ_ONCE(stats->pending_syns))
		return 0;
	if (stats->pending_syns >= FAILURE_THRESHOLD + stats->tolerance) {
		WRITE_ONCE(stats->tolerance, stats->tolerance + (stats->tolerance < MAX_TOLERANCE));
		WRITE_ONCE(stats->adjusted_at, now);
	} else if (stats->tolerance && now - stats->adjusted_at >= TOLERANCE_DECAY_PERIOD) {
		WRITE_ONCE(stats->tolerance, stats->tolerance - 1);
		WRITE_ONCE(stats->adjusted_at, now);
	}
	WRITE_ONCE(stats->pending_syns, 0);
	WRITE_ONCE(stats->completed_at, now);
	return 0;
}

/* Signals that the server has refused a SYN. Returns 1 if the rate limit allows trying another server immediately. */
__noinline int handshake_stats_on_refusal(__u32 real_idx, __u32 now)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	if (!stats)
		return 0;
	handshake_stats_signal(stats, SIGNAL_FAILURES, real_idx, now);
	return READ_ONCE(stats->retries) < MAX_IMMEDIATE_RETRIES &&
	       __sync_fetch_and_add(&stats->retries, 1) < MAX_IMMEDIATE_RETRIES;
}

/*
 * Adds `delta` to the number of failed handshakes that have moved away from the server, and also counts a refusal if
 * `refused` is set.
 *
 * The daemon normally finds failed handshakes by their half-open entries, in its periodic scan of the connection tables
 * (the sweep). A handshake that has moved leaves no such entry at its first server. Without this count, the daemon
 * would conclude that the handshake had succeeded there.
 */
__noinline int handshake_stats_count_abandoned(__u32 real_idx, int delta, int refused)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	if (DRY_RUN || !stats)
		return 0;
	__sync_fetch_and_add(&stats->abandoned, delta);
	if (refused)
		__sync_fetch_and_add(&stats->refused, 1);
	return 0;
}

/*
 * Counts a connection that redispatch has moved away from this server. No server has the index 0, so that slot serves
 * as a flag, by which the daemon knows that some server has a count to collect.
 */
static __always_inline void handshake_stats_count_move(__u32 real_idx)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx),
			       *summary = TABLE_AT_MASKED(streaks, 0);

	if (stats && summary && !__sync_fetch_and_add(&stats->redispatched, 1))
		WRITE_ONCE(summary->redispatched, 1);
}

#endif

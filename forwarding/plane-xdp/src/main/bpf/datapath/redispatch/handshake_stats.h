/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * handshake_stats: tells Java when handshakes fail at a server of a service with SERVICE_REDISPATCH.
 *
 * in:       SYNs to a server, its refusals, completed handshakes, moves
 * out:      a signal, which wakes Java (Redispatches.java); the count of moves
 * maps:     streaks (read, write), signals (write)
 * verdicts: none
 *
 * SYNs are sampled, so processors write a server's line at most some hundred times a second. Clients can cause any
 * signal, which therefore only starts a check. A lost update makes one come a little earlier or later.
 */
#ifndef SLUICE_HANDSHAKE_STATS_H
#define SLUICE_HANDSHAKE_STATS_H

#include "../../include/maps.h"

/* In jiffies; config.half_second is half a second. */
#define SAMPLE_PERIOD (config.half_second / 32)
#define SIGNAL_PERIOD (config.half_second / 5)
#define TOLERANCE_DECAY_PERIOD (config.half_second * 20)

#define FAILURE_THRESHOLD 2
#define MAX_TOLERANCE 6

/* Of a server's refusals so many in a SIGNAL_PERIOD become SYNs at once. A flood gets no more out of us. */
#define MAX_IMMEDIATE_RETRIES 16

static __always_inline void signal_send(enum signal kind, __u32 index)
{
	__u64 signal = (__u64)kind << 32 | index;

	bpf_ringbuf_output(&signals, &signal, sizeof(signal), 0);
}

static __always_inline void handshake_stats_signal(struct handshake_stats *stats, enum signal kind,
						   __u32 real_idx, __u32 now)
{
	if (now - READ_ONCE(stats->signalled_at) < SIGNAL_PERIOD)
		return;
	WRITE_ONCE(stats->signalled_at, now);
	WRITE_ONCE(stats->retries, 0);
	signal_send(kind, real_idx);
}

/* repeated: the client has waited in vain. Schedulers that count connections may send this server no other. */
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

static __always_inline void handshake_stats_on_syn(__u32 real_idx, __u32 now, bool repeated)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	if (!DRY_RUN && stats && unlikely(now - READ_ONCE(stats->sampled_at) >= SAMPLE_PERIOD))
		handshake_stats_sample_syn(real_idx, now, repeated);
}

/* Has handshake_stats_on_completion() anything to do? */
static __always_inline bool handshake_stats_has_pending(__u32 real_idx)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	return stats && READ_ONCE(stats->pending_syns);
}

/*
 * With direct routing a handshake takes the client's round trip, so several overlap at a healthy server. Each false
 * alarm raises the threshold by one, and each TOLERANCE_DECAY_PERIOD lowers it.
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

/* 1: another server may be tried at once. */
__noinline int handshake_stats_on_refusal(__u32 real_idx, __u32 now)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx);

	if (!stats)
		return 0;
	handshake_stats_signal(stats, SIGNAL_FAILURES, real_idx, now);
	return READ_ONCE(stats->retries) < MAX_IMMEDIATE_RETRIES &&
	       __sync_fetch_and_add(&stats->retries, 1) < MAX_IMMEDIATE_RETRIES;
}

/* The sweep finds failed handshakes by their entries, and would take one that has moved for established. */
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

/* A connection has left this server. No server has the number 0: there Java sees that it has to look. */
static __always_inline void handshake_stats_count_move(__u32 real_idx)
{
	struct handshake_stats *stats = TABLE_AT(streaks, real_idx),
			       *summary = TABLE_AT_MASKED(streaks, 0);

	if (stats && summary && !__sync_fetch_and_add(&stats->redispatched, 1))
		WRITE_ONCE(summary->redispatched, 1);
}

#endif

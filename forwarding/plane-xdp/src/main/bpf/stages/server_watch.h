/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * server_watch: tells Java when handshakes fail at a server of a service with SERVICE_REDISPATCH.
 *
 * in:       SYNs to a server, its refusals, completed handshakes, moves
 * out:      a signal, which wakes Java (Redispatches.java); the count of moves
 * maps:     streaks (read, write), signals (write)
 * verdicts: none
 *
 * SYNs are sampled, so processors write a server's line at most some hundred times a second. Clients can cause any
 * signal, which therefore only starts a check. A lost update makes one come a little earlier or later.
 */
#ifndef SLUICE_SERVER_WATCH_H
#define SLUICE_SERVER_WATCH_H

#include "../include/maps.h"

/* In jiffies; config.settle is half a second. */
#define SAMPLE_PERIOD (config.settle / 32)
#define SIGNAL_PERIOD (config.settle / 5)
#define SLACK_PERIOD (config.settle * 20)

#define FAILURES_IN_A_ROW 2
#define SLACK_AT_MOST 6

/* Of a server's refusals so many in a SIGNAL_PERIOD become SYNs at once. A flood gets no more out of us. */
#define RETRIES_AT_ONCE 16

static __always_inline void send_signal(enum signal kind, __u32 number)
{
	__u64 signal = (__u64)kind << 32 | number;

	bpf_ringbuf_output(&signals, &signal, sizeof(signal), 0);
}

static __always_inline void signal_failures(struct streak *s, enum signal kind, __u32 real, __u32 now)
{
	if (now - READ(s->signalled) < SIGNAL_PERIOD)
		return;
	WRITE(s->signalled, now);
	WRITE(s->retries, 0);
	send_signal(kind, real);
}

/* repeated: the client has waited in vain. Schedulers that count connections may send this server no other. */
__noinline int sample_syn(__u32 real, __u32 now, int repeated)
{
	struct streak *s = AT(streaks, real);

	if (!s)
		return 0;
	WRITE(s->sampled, now);
	if (s->pending < FAILURES_IN_A_ROW + SLACK_AT_MOST)
		WRITE(s->pending, s->pending + 1);
	if (s->pending >= FAILURES_IN_A_ROW + s->slack || (repeated && now - s->completed >= config.settle))
		signal_failures(s, SIGNAL_FAILURES, real, now);
	return 0;
}

static __always_inline void watch_syn(__u32 real, __u32 now, int repeated)
{
	struct streak *s = AT(streaks, real);

	if (!ASKS && s && unlikely(now - READ(s->sampled) >= SAMPLE_PERIOD))
		sample_syn(real, now, repeated);
}

/* Has watch_completion() anything to do? */
static __always_inline int is_watched(__u32 real)
{
	struct streak *s = AT(streaks, real);

	return s && READ(s->pending);
}

/*
 * With direct routing a handshake takes the client's round trip, so several overlap at a healthy server. Each false
 * alarm raises the threshold by one, and each SLACK_PERIOD lowers it.
 */
__noinline int watch_completion(__u32 real, __u32 now)
{
	struct streak *s = AT(streaks, real);

	if (!s || !READ(s->pending))
		return 0;
	if (s->pending >= FAILURES_IN_A_ROW + s->slack) {
		WRITE(s->slack, s->slack + (s->slack < SLACK_AT_MOST));
		WRITE(s->adjusted, now);
	} else if (s->slack && now - s->adjusted >= SLACK_PERIOD) {
		WRITE(s->slack, s->slack - 1);
		WRITE(s->adjusted, now);
	}
	WRITE(s->pending, 0);
	WRITE(s->completed, now);
	return 0;
}

/* 1: another server may be tried at once. */
__noinline int watch_refusal(__u32 real, __u32 now)
{
	struct streak *s = AT(streaks, real);

	if (!s)
		return 0;
	signal_failures(s, SIGNAL_FAILURES, real, now);
	return READ(s->retries) < RETRIES_AT_ONCE && __sync_fetch_and_add(&s->retries, 1) < RETRIES_AT_ONCE;
}

/* The sweep finds failed handshakes by their entries, and would take one that has moved for established. */
__noinline int count_abandoned(__u32 real, int by, int refused)
{
	struct streak *s = AT(streaks, real);

	if (ASKS || !s)
		return 0;
	__sync_fetch_and_add(&s->abandoned, by);
	if (refused)
		__sync_fetch_and_add(&s->refused, 1);
	return 0;
}

/* A connection has left this server. No server has the number 0: there Java sees that it has to look. */
static __always_inline void count_move(__u32 real)
{
	struct streak *s = AT(streaks, real), *any = AT_CUT(streaks, 0);

	if (s && any && !__sync_fetch_and_add(&s->moved, 1))
		WRITE(any->moved, 1);
}

#endif

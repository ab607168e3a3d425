/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * record: decides whether the peers get a record of a new TCP connection (docs/development/records.md).
 *
 * in:       the segment of head_space(), the flow of opening_space()
 * out:      the flow in due_space(), for hooks/tc_record.h
 * maps:     recording, due_records (read, write), services (read)
 * verdicts: none
 *
 * A record goes with the last segment that we see before the client can count on the connection: the SYN-ACK where
 * replies pass, else the SYN. By then the server is chosen and all offsets are fixed.
 */
#ifndef SLUICE_RECORD_H
#define SLUICE_RECORD_H

#include "headers.h"
#include "nat_service.h"
#include "persist.h"
#include "unknown.h"

/* In half a second: 50,000 a second. */
#define RECORDS_AT_MOST 25000

/* A processor adds so many to the common count at once. */
#define RECORDS_AT_ONCE 64

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(due_records, struct due_records, 1);

static __always_inline struct due_records *due_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&due_records, &first);
}

static __always_inline int sends_records(void)
{
	return config.knobs & KNOB_RECORDS;
}

/* A pause lasts until a whole period has had fewer handshakes. */
static __always_inline int are_records_paused(struct recording *r, __u32 now)
{
	return is_within(READ(r->paused_at), now, 2 * config.settle);
}

static __always_inline void count_handshake(struct recording *r, struct due_records *mine, __u32 now)
{
	if (++mine->handshakes % RECORDS_AT_ONCE)
		return;
	if (!is_within(READ(r->begun), now, config.settle)) {
		WRITE(r->begun, now ?: 1);
		WRITE(r->handshakes, 0);
	}
	if (__sync_fetch_and_add(&r->handshakes, RECORDS_AT_ONCE) >= RECORDS_AT_MOST)
		WRITE_IF_OTHER(r->paused_at, now ?: 1);
}

/* For the fast path, which leaves a SYN that needs a record to the stages. During a pause, the SYN prolongs that. */
__noinline int skips_record(__u32 number, __u32 now)
{
	struct service *service = AT(services, number);
	struct recording *r = recording_space();
	struct due_records *mine = due_space();

	if (!service || !r || !mine || READ(service->unshared))
		return 1;
	if (!are_records_paused(r, now))
		return 0;
	count_handshake(r, mine, now);
	return 1;
}

/* 1: the flow's record is due now. answered: its server has accepted it. */
__noinline int make_record_due(struct flow *f, __u32 answered)
{
	struct service *service = f ? AT(services, f->service) : 0;
	struct nat_lookup *a = nat_lookup_space();
	struct recording *r = recording_space();
	struct due_records *mine = due_space();

	if (!service || !a || !r || !mine || READ(service->unshared))
		return 0;
	count_handshake(r, mine, f->now);
	if (are_records_paused(r, f->now))
		return 0;
	mine->due.key[0] = f->key;
	mine->due.key[1] = f->key >> 32;
	mine->due.client = f->client;
	mine->due.vip = a->vip;
	mine->due.answered = answered;
	return 1;
}

/* The same if the segment that is sent on is a server's SYN-ACK (answered), or else a client's SYN. */
__noinline int is_record_due(__u32 answered)
{
	struct opening *o = opening_space();
	struct headers *h = head_space();

	if (!o || !h || h->protocol != IPPROTO_TCP || h->event != EV_SYN || !h->answers != !answered)
		return 0;
	return make_record_due(&o->flow, answered);
}

#endif

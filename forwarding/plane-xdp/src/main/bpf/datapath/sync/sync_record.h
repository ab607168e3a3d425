/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sync_record: decides whether the peers get a record of a new TCP connection (docs/development/records.md).
 *
 * in:       the segment of parsed_headers_scratch(), the flow of conn_request_scratch()
 * out:      the flow in sync_pending_scratch(), for hooks/tc_sync_record.h
 * maps:     recording, pending_record_state (read, write), services (read)
 * verdicts: none
 *
 * A record goes with the last segment that we see before the client can count on the connection: the SYN-ACK where
 * replies pass, else the SYN. By then the server is chosen and all offsets are fixed.
 */
#ifndef SLUICE_SYNC_RECORD_H
#define SLUICE_SYNC_RECORD_H

#include "../packet/headers.h"
#include "../nat/nat_vip.h"
#include "../service/persist.h"
#include "sync_wait.h"

/* In half a second: 50,000 a second. */
#define MAX_RECORDS_PER_PERIOD 25000

/* A processor adds so many to the common count at once. */
#define RECORD_COUNT_BATCH 64

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(due_records, struct pending_record_state, 1);

static __always_inline struct pending_record_state *sync_pending_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&due_records, &zero);
}

static __always_inline bool sync_records_enabled(void)
{
	return config.knobs & KNOB_SYNC_RECORDS;
}

/* A pause lasts until a whole period has had fewer handshakes. */
static __always_inline bool sync_records_paused(struct sync_state *sync, __u32 now)
{
	return time_is_within(READ_ONCE(sync->paused_at), now, 2 * config.half_second);
}

static __always_inline void sync_count_handshake(struct sync_state *sync,
						 struct pending_record_state *state, __u32 now)
{
	if (++state->handshakes % RECORD_COUNT_BATCH)
		return;
	if (!time_is_within(READ_ONCE(sync->period_start), now, config.half_second)) {
		WRITE_ONCE(sync->period_start, now ?: 1);
		WRITE_ONCE(sync->handshakes, 0);
	}
	if (__sync_fetch_and_add(&sync->handshakes, RECORD_COUNT_BATCH) >= MAX_RECORDS_PER_PERIOD)
		WRITE_IF_CHANGED(sync->paused_at, now ?: 1);
}

/* For the fast path, which leaves a SYN that needs a record to the stages. During a pause, the SYN prolongs that. */
__noinline int sync_skips_record(__u32 service_idx, __u32 now)
{
	struct service *service = TABLE_AT(services, service_idx);
	struct sync_state *sync = sync_state_get();
	struct pending_record_state *state = sync_pending_scratch();

	if (!service || !sync || !state || READ_ONCE(service->no_sync))
		return 1;
	if (!sync_records_paused(sync, now))
		return 0;
	sync_count_handshake(sync, state, now);
	return 1;
}

/* 1: the flow's record is due now. server_accepted: its server has accepted it. */
__noinline int sync_prepare_record(struct flow *flow, __u32 server_accepted)
{
	struct service *service = flow ? TABLE_AT(services, flow->service_idx) : NULL;
	struct nat_lookup *nat = nat_lookup_scratch();
	struct sync_state *sync = sync_state_get();
	struct pending_record_state *state = sync_pending_scratch();

	if (!service || !nat || !sync || !state || READ_ONCE(service->no_sync))
		return 0;
	sync_count_handshake(sync, state, flow->now);
	if (sync_records_paused(sync, flow->now))
		return 0;
	state->pending.key[0] = flow->key;
	state->pending.key[1] = flow->key >> 32;
	state->pending.client = flow->client;
	state->pending.vip = nat->vip;
	state->pending.server_accepted = server_accepted;
	return 1;
}

/* The same if the segment that is sent on is a server's SYN-ACK (answered), or else a client's SYN. */
__noinline int sync_prepare_record_for_packet(__u32 server_accepted)
{
	struct conn_request *req = conn_request_scratch();
	struct parsed_headers *hdrs = parsed_headers_scratch();

	if (!req || !hdrs || hdrs->protocol != IPPROTO_TCP || hdrs->event != EV_SYN ||
	    !hdrs->is_syn_ack != !server_accepted)
		return 0;
	return sync_prepare_record(&req->flow, server_accepted);
}

#endif

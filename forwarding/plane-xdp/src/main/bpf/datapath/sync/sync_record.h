/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sync_record: decides whether to send the peers a sync record for a new TCP connection (docs/development/records.md).
 *
 * Connection sync in the daemon scans the table only ten times a second, and not at all once the daemon is dead. If the
 * master fails, the backup would not know the newest connections and would reset them. So the data plane itself sends
 * each peer a UDP datagram, the sync record, during the handshake.
 *
 * The record is sent along with the last segment that the director sees before the client considers itself connected.
 * That is the SYN-ACK where replies pass through the director (NAT and full NAT), and otherwise the SYN. By then the
 * server is chosen and all sequence number offsets are fixed.
 *
 * Both hooks call this file just before they send such a segment. It only decides, and stores the flow in per-CPU
 * memory. hooks/tc_sync_record.h builds and sends the datagrams.
 *
 * in:       the flow in conn_request_scratch(); on the slow path also the segment in parsed_headers_scratch()
 * out:      the flow in sync_pending_scratch(), for hooks/tc_sync_record.h
 * maps:     recording (struct sync_state, with the records' recipients), due_records (each CPU's pending record) (read,
 *           write), services (read)
 * verdicts: none
 *
 * Records are paused while there are more than 50,000 handshakes a second, as in a SYN flood.
 */
#ifndef SLUICE_SYNC_RECORD_H
#define SLUICE_SYNC_RECORD_H

#include "../packet/parse_to_scratch.h"
#include "../nat/nat_vip.h"
#include "../service/persist.h"
#include "sync_wait.h"

/* The limit of handshakes in a period of half a second, which makes 50,000 a second. */
#define MAX_RECORDS_PER_PERIOD 25000

/* Each CPU adds its handshakes to the shared count in batches of this size. */
#define RECORD_COUNT_BATCH 64

/*
 * The pending record and this CPU's count of handshakes. One entry per CPU is enough, because a CPU processes one
 * packet at a time.
 */
PERCPU_MAP(due_records, struct pending_record_state, 1);

static __always_inline struct pending_record_state *sync_pending_scratch(void)
{
	__u32 zero = 0;

	return map_lookup(&due_records, &zero);
}

static __always_inline bool sync_records_enabled(void)
{
	return config.knobs & KNOB_SYNC_RECORDS;
}

/*
 * Returns whether records are paused. A pause ends one second after the limit was last exceeded, so that a whole period
 * has stayed below the limit.
 */
static __always_inline bool sync_records_paused(struct sync_state *sync, __u32 now)
{
	return time_is_within(READ_ONCE(sync->paused_at), now, 2 * config.half_second);
}

/* Counts a handshake, and begins or extends a pause if the current period is over the limit. */
static __always_inline void sync_count_handshake(struct sync_state *sync,
						 struct pending_record_state *state, __u32 now)
{
	if (++state->handshakes % RECORD_COUNT_BATCH)
		return;
	if (!time_is_within(READ_ONCE(sync->period_start), now, config.half_second)) {
		/* A timestamp of 0 means "never", so 1 is stored in its place. */
		WRITE_ONCE(sync->period_start, now ?: 1);
		WRITE_ONCE(sync->handshakes, 0);
	}
	if (__sync_fetch_and_add(&sync->handshakes, RECORD_COUNT_BATCH) >= MAX_RECORDS_PER_PERIOD)
		WRITE_IF_CHANGED(sync->paused_at, now ?: 1);
}

/*
 * Counts the flow's handshake. If a record must be sent, stores the flow in sync_pending_scratch() and returns 1.
 * `server_accepted` is set if the server has sent its SYN-ACK. A handshake is also counted during a pause, so that a
 * continuing flood extends the pause.
 */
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

/*
 * Calls sync_prepare_record() if the current packet is the segment that triggers a record: a server's SYN-ACK if
 * `server_accepted` is set, and otherwise a client's SYN. Returns 1 if a record must be sent.
 */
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

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * open: opens connections, and promotes them from the embryonic table to the main one.
 *
 * in:       client, destination and event (struct conn_request)
 * out:      a real's number; an entry
 * maps:     conns, embryos, locks, loads, reals (read), services, pool, traffic
 * verdicts: no_connection, tracked, blocked, denied, proxied, defended, limited, guarded, no_call, no_server,
 *           collision, contended, broken
 *
 * TCP begins in the embryonic table; the first ACK moves it to the main one, so a flood of SYNs
 * never evicts an established connection. UDP begins in the main table. SCTP is as TCP, with INIT for
 * the SYN.
 */
#ifndef SLUICE_OPEN_H
#define SLUICE_OPEN_H

#include "../service/admission.h"
#include "../nat/collision.h"
#include "../service/flood.h"
#include "../fnat/conn_lport.h"
#include "../service/persist.h"
#include "../synproxy/synproxy_auth.h"
#include "../service/schedule.h"
#include "states.h"
#include "kernel_conntrack.h"

/*
 * While connections are migrated, from an old plane or from another director, a packet without an entry is
 * dropped: it is sent again, and may have its entry then. A refusal would end the connection, and so would
 * a server that does not know it.
 */
static __always_inline bool migrate_in_progress(void)
{
	__u64 from = config.await_sync_from;

	return config.knobs & (KNOB_MIGRATING | KNOB_AWAITING_SYNC) ||
	       (from && bpf_ktime_get_ns() >= from);
}

/* Is a packet that opens a connection certainly without an entry in the main table? Mostly it is. */
static __always_inline bool conn_is_surely_new_inline(struct flow *flow, __u32 event)
{
	return (event == EV_SYN || event == EV_INIT) && !conn_filter_may_contain(flow->hash);
}

/* The same as a call, which the stages have the time for. */
__noinline int conn_is_surely_new(struct flow *flow, __u32 event)
{
	return flow && conn_is_surely_new_inline(flow, event);
}

/* Does the service answer each SYN without an entry by a cookie? */
static __always_inline bool synproxy_is_active(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);

	return service &&
	       (service->flags & (SERVICE_SYNPROXY | SERVICE_SYNPROXY_IDLE)) == SERVICE_SYNPROXY;
}

/*
 * Searches a table again, now that the key is locked. The real's number, or -1. absent: the result of
 * conn_is_surely_new().
 */
static __always_inline int conn_recheck_locked(enum conn_table table, struct conn_request *req,
					       bool absent)
{
	struct conn *conn;
	__u32 meta;

	if ((table == TABLE_MAIN && absent) || dry_run_has_deleted())
		return -1;
	conn = conn_find_hinted(table, &req->flow, &meta, absent);
	if (!conn)
		return -1;
	if (conn_is_usable(conn, meta, req->event, req->flow.now))
		return meta & REAL_MASK;
	/* A paused server has weight 0, too, and redispatch_syn() has to see its entry first. */
	if (req->lookup_skipped && config.features & FEATURE_REDISPATCH &&
	    conn_state(meta) != ST_TIME_WAIT)
		return meta & REAL_MASK;
	if (conn_is_reusable(meta, req->event))
		stats_count_event(EVENT_REUSED);
	/* Until its client has answered the cookie, an ended entry keeps a peer's older copy out: stale_entry.h. */
	if (table == TABLE_MAIN && req->event == EV_SYN && conn_state(meta) == ST_TIME_WAIT &&
	    synproxy_is_active(req->flow.service_idx))
		return -1;
	conn_delete(conn, req->flow.key);
	return -1;
}

/* Does the client keep a connection from the same port to the same server, through another service? */
__noinline int conn_collides(struct conn_request *req, __u32 real_idx)
{
	struct endpoint *ep = endpoint_scratch();
	__u32 first_idx = req && ep ? nat_first_alias_if_shared(real_idx, req->protocol, ep) : 0;

	if (!req || !first_idx)
		return 0;
	req->template = req->flow; /* no longer needed */
	return collision_exists(&req->template, real_idx, first_idx,
				req->from_icmp ? CLAIMANT_ICMP_ERROR : CLAIMANT_PACKET);
}

/* A packet that may open a TCP connection, or one of SCTP. */
static __always_inline bool conn_event_may_open(__u32 event)
{
	if (event >= EV_SCTP)
		return event == EV_INIT || (event != EV_ABORT && config.knobs & KNOB_SLOPPY_SCTP &&
					    !migrate_in_progress());
	return event == EV_SYN ||
	       (event != EV_RST && config.knobs & KNOB_SLOPPY_TCP && !migrate_in_progress());
}

/* The ACK of a client whose SYN was not remembered, or may not have been (flood.h). */
static __always_inline bool conn_is_stateless_ack(struct conn_request *req, struct service *service)
{
	return req->event == EV_ACK && proto_has_states(req->protocol) &&
	       (service->flags & SERVICE_SYNPROXY ||
		(sched_is_deterministic(service) && flood_was_stateless(service, req->flow.now) &&
		 !migrate_in_progress()));
}

static __always_inline __u32 conn_initial_state(__u32 real_idx, struct conn_request *req)
{
	struct real *real = TABLE_AT(reals, real_idx);

	if (req->from_icmp)
		return req->protocol == IPPROTO_SCTP ? ST_SCTP_NONE : ST_NONE;
	return real ? state_next(real_client_side(real), ST_NONE, req->event) : ST_SYN_RECV;
}

#define FTP_DATA_PORT_BE bpf_htons(20)

/* This processor's slot for a service's limit. What it took in advance in an earlier tick goes back. */
static __always_inline struct percpu_slot *ratelimit_percpu_slot(__u32 service_idx)
{
	__u64 flushed;
	struct percpu_slot *pcpu = percpu_acquire(PERCPU_SLOT_RATE_LIMITS + (service_idx & 63),
						  service_idx & PERCPU_ID_MASK, &flushed);
	struct service *previous = TABLE_AT(services, flushed & PERCPU_ID_MASK);

	if (pcpu && pcpu->uses == 1 && pcpu->reserved) {
		if (previous && pcpu->cursor == READ_ONCE(previous->rate_window_start))
			__sync_fetch_and_add(&previous->rate_count, -pcpu->reserved);
		pcpu->reserved = 0;
	}
	return pcpu;
}

/*
 * The service's limit of new connections in a second. Two processors may both begin a new one. Busy processors take
 * connections in advance, together less than a hundredth of the limit.
 */
__noinline int ratelimit_admit_service(struct service *service, __u32 service_idx, __u32 now)
{
	struct percpu_slot *pcpu = ratelimit_percpu_slot(service_idx);
	__s64 limit, count, batch = 1;

	if (!service)
		return 0;
	/* Another processor may have begun the second with a newer clock. */
	if (now - READ_ONCE(service->rate_window_start) + MAX_CLOCK_SKEW >=
	    2 * config.half_second + MAX_CLOCK_SKEW) {
		if (DRY_RUN)
			return 1; /* the first one of a new second */
		WRITE_ONCE(service->rate_window_start, now);
		WRITE_ONCE(service->rate_count, 0);
	}
	limit = service->rate_limit;
	if (percpu_is_busy(pcpu)) {
		if (pcpu->reserved && pcpu->cursor == READ_ONCE(service->rate_window_start)) {
			pcpu->reserved--;
			return 1;
		}
		batch += min_branchless((__u32)limit / PENDING_LIMIT_DIVISOR / cpu_count(), 0xffff);
	}
	if ((__s32)READ_ONCE(service->rate_count) >= limit)
		return 0;
	count = (__s32)__sync_fetch_and_add(&service->rate_count, batch);
	if (count >= limit)
		return 0;
	if (percpu_is_busy(pcpu)) {
		pcpu->reserved = min_branchless(limit - count, batch) - 1;
		pcpu->cursor = READ_ONCE(service->rate_window_start);
	}
	return 1;
}

/* Is the packet an answer, or still to be asked about? conntrack knows TCP and UDP. */
static __always_inline bool kernel_ct_may_own(struct conn_request *req)
{
	return config.features & FEATURE_KERNEL_CT && (req->event != EV_SYN || req->is_syn_ack) &&
	       req->event < EV_SCTP && !req->from_icmp &&
	       kernel_ct_is_reply_or_unknown(req->flow.key);
}

/* A handshake begins (1) or is completed (-1): Java switches the SYN proxy by how many are not. */
static __always_inline void synproxy_count_half_open(__u32 service_idx, int delta)
{
	struct service *service = TABLE_AT(services, service_idx);

	if (!DRY_RUN && service && service->flags & SERVICE_SYNPROXY)
		stats_add_for_service(service_idx, PERCPU_COUNTER_HALF_OPEN, delta);
}

/* Is the packet for the SYN proxy, before it may open a connection? */
static __always_inline bool synproxy_needs_challenge(struct conn_request *req,
						     struct service *service)
{
	if (synproxy_is_verified(&req->flow)) {
		synproxy_count_half_open(req->flow.service_idx, -1);
		return false;
	}
	if (req->event == EV_SYN)
		synproxy_count_half_open(req->flow.service_idx, 1);
	return !(service->flags & SERVICE_SYNPROXY_IDLE &&
		 (req->rescheduled || conn_event_may_open(req->event)));
}

/* Is the client allowed to open it? 0, or -verdict. */
static __always_inline int conn_admit(struct conn_request *req, struct service *service)
{
	__u32 rate;

	if (req->event == EV_IPSEC)
		return -VERDICT_NO_CONNECTION;
	/* A removed service stays in the index for its entries. A program may listen at its address by now. */
	if (service->flags & SERVICE_REMOVED)
		return -VERDICT_NO_SERVICE;
	if (proto_has_states(req->protocol) && !req->rescheduled &&
	    !conn_event_may_open(req->event) && !conn_is_stateless_ack(req, service))
		return -VERDICT_NO_CONNECTION;
	if (!DRY_RUN && kernel_ct_may_own(req))
		return -VERDICT_TRACKED;
	/* Active FTP's data, which a server sends. */
	if ((__u16)(req->flow.key >> 32) == FTP_DATA_PORT_BE)
		return -VERDICT_NO_CONNECTION;
	if (acl_is_blocked(&req->flow))
		return -VERDICT_BLOCKED;
	/* One question for services that have neither. */
	if (service->flags & (SERVICE_ACCESS_LIST | SERVICE_SYNPROXY)) {
		if (service->flags & SERVICE_ACCESS_LIST && !acl_allows(service, &req->flow))
			return -VERDICT_DENIED;
		if (!DRY_RUN && service->flags & SERVICE_SYNPROXY && req->protocol == IPPROTO_TCP &&
		    synproxy_needs_challenge(req, service)) {
			synproxy_request_challenge(&req->flow);
			return -VERDICT_PROXIED;
		}
	}
	rate = READ_ONCE(config.drop_rate);
	if (rate && defense_should_drop(rate))
		return -VERDICT_DEFENDED;
	if (service->client_rate_limit &&
	    !ratelimit_admit_client(&req->flow, service->client_rate_limit))
		return -VERDICT_LIMITED;
	if (service->rate_limit &&
	    !ratelimit_admit_service(service, req->flow.service_idx, req->flow.now))
		return -VERDICT_GUARDED;
	if (service->flags & SERVICE_SIP && !req->call_id_hash && !DRY_RUN)
		return -VERDICT_NO_CALL;
	return 0;
}

/* In addition to the verdicts: the flow needs an entry; it has one after all. */
#define FLOW_NEW -100
#define FLOW_EXISTS -103

/* A new connection: the real's number, or -verdict. */
__noinline int conn_open(struct conn_request *req)
{
	struct conn_lock *lock;
	struct service *service;
	__u32 real_idx, state;
	int result;
	bool created, absent;

	if (!req)
		return -VERDICT_BROKEN;
	service = TABLE_AT(services, req->flow.service_idx);
	if (!service)
		return -VERDICT_BROKEN;
	lock = conn_lock(&req->flow);
	if (!lock)
		return -VERDICT_CONTENDED;
	absent = conn_is_surely_new_inline(&req->flow, req->event);
	result = conn_recheck_locked(TABLE_MAIN, req, absent);
	if (result < 0 && proto_has_states(req->protocol))
		result = conn_recheck_locked(TABLE_EMBRYONIC, req, absent);
	if (result >= 0) {
		if (req->lookup_skipped)
			result = FLOW_EXISTS;
		goto out;
	}
	result = conn_admit(req, service);
	if (result < 0)
		goto out;
	result = service->persistence ? persist_find_template(req) : 0;
	if (result == 0) {
		result = sched_select_real(&req->flow, req->destination);
		if (service->persistence)
			persist_finish_template(req, result);
	}
	if (result == -VERDICT_NO_SERVER && service->mark && config.knobs & KNOB_CACHE_BYPASS)
		result = -VERDICT_BYPASSED;
	if (result < 0)
		goto out;
	real_idx = result;
	if (service->flags & SERVICE_ONE_PACKET && !proto_has_states(req->protocol))
		goto counted;
	if (config.nat_servers && conn_collides(req, result)) {
		result = -VERDICT_COLLISION;
		goto out;
	}
	real_idx = result;
	state = proto_has_states(req->protocol) ? conn_initial_state(real_idx, req) : ST_UDP_NEW;
	/* A connection first seen in the middle has no handshake left. */
	created = proto_has_states(req->protocol) && !state_is_new_established(state)
			  ? embryo_insert(&req->flow, real_idx, state)
			  : conn_insert(&req->flow, real_idx, state);
	if (!created) {
		result = -VERDICT_CONTENDED;
		goto out;
	}
	/* Behind the SYN proxy the server has yet to accept the connection: tc_synproxy_handle_synack() counts that. */
	if (state_is_new_established(state) &&
	    !(service->flags & SERVICE_SYNPROXY && synproxy_is_verified(&req->flow)))
		stats_count_handshake(req->flow.service_idx);
counted:
	req->opened = 1;
	if (!DRY_RUN && unlikely(stats_count_connection(real_idx) % PERCPU_BUSY_USES == 0))
		percpu_detect_multi_cpu();
out:
	conn_unlock(lock);
	return result;
}

/*
 * After the first ACK, moves the entry from the embryonic table to the main one. The next packet
 * retries.
 */
__noinline int conn_promote(struct conn_request *req)
{
	struct conn_lock *lock;
	struct conn *conn;
	__u32 meta, real_idx, state;

	if (!req)
		return 0;
	lock = conn_lock(&req->flow);
	if (!lock)
		return 0;
	if (!conn_find(TABLE_MAIN, &req->flow, &meta)) {
		conn = conn_find(TABLE_EMBRYONIC, &req->flow, &meta);
		if (conn) {
			real_idx = meta & REAL_MASK;
			state = req->event >= EV_SCTP ? ST_SCTP_ESTABLISHED_NEW
						      : ST_ESTABLISHED_NEW;
			/*
			 * During a handover the handshake may be a peer's, and this ACK the last segment of its
			 * connection. The entry keeps the handshake's time, so that the peer's copy of the end is newer.
			 */
			if (config.knobs & KNOB_AWAITING_SYNC && req->event != EV_FIN)
				req->flow.last_seen = READ_ONCE(conn->last_seen);
			/* Counted twice for a moment, it could overload the server. */
			if (conn_insert(&req->flow, real_idx, state | INSERT_COUNTED)) {
				if (config.features & FEATURE_FNAT) {
					conn_lport_move(&req->flow, 0);
					synproxy_count_half_open(req->flow.service_idx, -1);
				}
				meta = conn_unlink(conn, req->flow.key);
				if (!meta)
					load_add_conn(real_idx, state);
				else if (!state_is_active(conn_state(meta)))
					load_change_activity(real_idx, state);
				stats_count_event(EVENT_PROMOTED);
				stats_count_handshake(req->flow.service_idx);
				persist_assure_template(req);
				conn = req->event == EV_FIN
					       ? conn_find(TABLE_MAIN, &req->flow, &meta)
					       : NULL;
				if (conn)
					conn_set_state(conn, meta,
						       state_next(req->side, state, EV_FIN));
			}
		}
	}
	conn_unlock(lock);
	return 0;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * redispatch: a client's SYN goes to another server when its handshake fails (docs/development/redispatch.md).
 *
 * in:       a SYN to a service with SERVICE_REDISPATCH
 * out:      its entry's server and state
 * maps:     those of handshake, server_watch and open
 * verdicts: contended, withheld
 *
 * A half-open entry is SYN_RECV while it may move, and SYNACK once a SYN has carried data to its server. Clients
 * repeat such a SYN without the data, and a state reaches other planes and directors.
 */
#ifndef SLUICE_REDISPATCH_H
#define SLUICE_REDISPATCH_H

#include "handshake.h"
#include "../conn/open.h"
#include "handshake_stats.h"
#include "../packet/trace.h"

/* A SYN that follows sooner is a duplicate, not a client's retransmission. */
#define MIN_SYN_RETRANSMIT_DELAY (config.half_second / 2)

/* For so long after a connection's last packet, a copy of its own SYN may still arrive. */
#define SYN_DUPLICATE_WINDOW (config.half_second * 5)

static __always_inline bool real_replies_pass_here(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return real && real->method == METHOD_NAT;
}

/* The first SYN of a connection, which has no data, goes to this server. */
static __always_inline void redispatch_begin_handshake(CTX_TYPE *ctx, struct flow *flow,
						       __u32 real_idx, __u32 l4,
						       enum handshake_kind kind)
{
	handshake_stats_on_syn(real_idx, flow->now, false);
	if (!DRY_RUN && real_replies_pass_here(real_idx))
		handshake_store_syn(ctx, flow, real_idx, l4, kind);
}

/* Reads the SYN of parsed_headers_scratch(); 0: it is none that this stage is for. Later fragments may have data. */
__noinline int redispatch_read_syn(CTX_TYPE *ctx, struct conn_request *req)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct tcphdr *tcp = hdrs ? tcp_header_at(ctx, hdrs->l4) : NULL;
	struct iphdr *ip;

	if (!req || !tcp || req->protocol != IPPROTO_TCP || req->event != EV_SYN || req->is_syn_ack)
		return 0;
	ip = (void *)CTX_FIELD(ctx, data) + (hdrs->l3 & 0x1f);
	if ((void *)(ip + 1) > (void *)CTX_FIELD(ctx, data_end))
		return 0;
	req->syn_seq = bpf_ntohl(tcp->seq);
	req->l4 = hdrs->l4;
	req->has_data =
		hdrs->ip_bytes > hdrs->header_len ||
		(req->flow.family == FAMILY_IPV6 ? hdrs->frag_id
						 : ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS));
	return 1;
}

/* The record of the handshake that began with the sequence number req->syn_seq. */
static __always_inline struct handshake *handshake_find_by_seq(struct conn_request *req)
{
	struct handshake *hs = handshake_find(&req->flow);

	if (hs && hs->syn_seq != req->syn_seq)
		hs = NULL;
	OPTIMIZER_HIDE_VAR(hs); /* as in handshake_find() */
	return hs;
}

/* Gives the entry of a SYN the state that says whether it may move. */
__noinline int redispatch_set_half_open(struct conn_request *req)
{
	struct handshake *hs;
	struct conn_ref ref;
	__u32 meta;

	if (!req || !conn_find_ref(&req->flow, &ref))
		return 0;
	meta = READ_ONCE(ref.conn->meta);
	if (state_is_active(conn_state(meta)) && !state_is_half_open(conn_state(meta)))
		return 0;
	WRITE_ONCE(ref.conn->last_seen, req->flow.now);
	conn_set_state(ref.conn, meta, req->has_data ? ST_SYNACK : ST_SYN_RECV);
	sync_flag_change(ref.conn, false);
	hs = req->has_data ? handshake_find(&req->flow) : NULL;
	if (hs)
		WRITE_ONCE(hs->key, 0);
	return 0;
}

/* May a client leave this server before it is paused or down? */
__noinline int redispatch_may_leave_server(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct service *service = real ? TABLE_AT(services, real->service_idx) : NULL;

	return service && real->method == METHOD_NAT && !service->persistence;
}

/* Does the handshake leave a server that is neither paused nor down? Silence may be no more than a lost packet. */
__noinline int redispatch_attempt_failed(struct handshake *hs, __u32 real_idx, __u32 now)
{
	struct service *service = TABLE_AT(services, real_service_idx(real_idx));

	if (!hs || !service || !redispatch_may_leave_server(real_idx) ||
	    !handshake_server_bit(hs, real_idx))
		return 0;
	if (hs->progress.state != HANDSHAKE_UNANSWERED)
		return hs->progress.state == HANDSHAKE_REFUSED;
	return hs->progress.kind != HANDSHAKE_REUSED &&
	       (__s32)(now - hs->progress.syn_sent_at) >= (__s32)MIN_SYN_RETRANSMIT_DELAY &&
	       !sched_has_affinity(
		       SERVICE_RING(service, READ_ONCE(service->active_ring) & 1)->policy);
}

/* What a SYN means for the entry that its flow has. */
enum syn_action {
	SYN_ORDINARY, /* as without redispatch */
	SYN_NEW_HANDSHAKE,   /* another handshake, with the same server */
	SYN_MAYBE_DUPLICATE, /* the same, or a duplicate: it gets no record, so a refusal does not move it */
	SYN_DROP,    /* a duplicate is not missed, and a new connection repeats its SYN */
	SYN_KEEP_SERVER,    /* with its server, whatever has become of that */
	SYN_RESCHEDULE,  /* the scheduler chooses again */
	SYN_REDISPATCH,    /* to redispatch_next_server() */
};

/* A SYN on an entry that is closing or closed. Its connection may be half closed, and still carry data. */
__noinline int redispatch_classify_reuse(struct conn_request *req, struct conn *conn)
{
	struct real *real = req ? TABLE_AT(reals, req->meta) : NULL;
	struct handshake *hs;
	bool maybe_duplicate;

	if (!conn || !real)
		return SYN_ORDINARY;
	hs = handshake_find(&req->flow);
	maybe_duplicate =
		conn_state(req->meta) != ST_TIME_WAIT && (!hs || hs->syn_seq == req->syn_seq) &&
		(__s32)(req->flow.now - READ_ONCE(conn->last_seen)) < (__s32)SYN_DUPLICATE_WINDOW;
	if (maybe_duplicate && real->flags & REAL_DRAINED && !real_is_down(real)) /* either kind of pause */
		return SYN_DROP;
	if (!conn_is_usable(conn, req->meta, EV_SYN, req->flow.now))
		return SYN_ORDINARY;
	if (real_is_paused_or_down(real))
		return SYN_RESCHEDULE;
	return maybe_duplicate ? SYN_MAYBE_DUPLICATE : SYN_NEW_HANDSHAKE;
}

/* Does a server that is running get no new connections? A drained one that may be off is also paused. */
static __always_inline bool real_is_drained(const struct real *real)
{
	return (real->flags & (REAL_REMOVED | REAL_LOST | REAL_DRAINED | REAL_DRAIN_EXPIRED)) ==
		       (REAL_LOST | REAL_DRAINED) &&
	       !real->paused;
}

/* An enum syn_action. Sets req->meta to the entry's, and req->previous_idx to the server that a handshake leaves. */
__noinline int redispatch_classify_syn(struct conn_request *req)
{
	struct handshake *hs;
	struct real *real;
	struct conn_ref ref;
	bool server_accepted;

	if (!req || !conn_find_ref(&req->flow, &ref))
		return SYN_ORDINARY;
	req->meta = READ_ONCE(ref.conn->meta);
	if (!state_is_active(conn_state(req->meta)))
		return redispatch_classify_reuse(req, ref.conn);
	real = TABLE_AT(reals, req->meta);
	if (!real || !state_is_half_open(conn_state(req->meta)) ||
	    conn_is_expired(req->meta, req->flow.now - READ_ONCE(ref.conn->last_seen)))
		return SYN_ORDINARY;
	hs = handshake_find_by_seq(req);
	server_accepted = hs && hs->progress.state == HANDSHAKE_ANSWERED;
	if (!server_accepted && !real_is_paused_or_down(real) &&
	    req->flow.now - READ_ONCE(ref.conn->last_seen) >= MIN_SYN_RETRANSMIT_DELAY)
		handshake_stats_on_syn(req->meta & REAL_MASK, req->flow.now, true);
	/* The server repeats its SYN-ACK when the client repeats its SYN, so the client may be connected by now. */
	if (req->has_data ||
	    (real_is_drained(real) && (server_accepted || !real_replies_pass_here(req->meta))))
		return SYN_KEEP_SERVER;
	if (conn_state(req->meta) == ST_SYNACK) /* also by secure_tcp, after a SYN-ACK */
		return server_accepted ? SYN_ORDINARY : SYN_KEEP_SERVER;
	if (!real->paused && persist_keeps_ftp_sessions(req->meta & REAL_MASK)) /* no other server expects a data connection */
		return SYN_KEEP_SERVER;
	if (real_is_down(real) || (real->paused && !server_accepted)) {
		req->previous_idx = req->meta & REAL_MASK;
		return SYN_RESCHEDULE;
	}
	if (!hs) /* without any record, a SYN-ACK may have passed */
		return handshake_find(&req->flow) ? SYN_NEW_HANDSHAKE : SYN_ORDINARY;
	return redispatch_attempt_failed(hs, req->meta & REAL_MASK, req->flow.now) ? SYN_REDISPATCH
										   : SYN_ORDINARY;
}

/* Counts and traces a move, before handshake_add_attempt(). A reused entry was no new connection to its first server. */
__noinline int redispatch_report_move(struct handshake *hs, __u32 from_idx)
{
	if (!hs || hs->progress.kind != HANDSHAKE_REUSED || hs->progress.tried_count > 1)
		handshake_stats_count_abandoned(from_idx, 1,
						hs && hs->progress.state == HANDSHAKE_REFUSED);
	handshake_stats_count_move(from_idx);
	trace_mark_redispatched();
	return 0;
}

/* Moves the entry that redispatch_classify_syn() has seen; to 0: deletes it. */
__noinline int redispatch_move_conn(struct conn_request *req, __u32 to_idx)
{
	struct handshake *hs;
	struct conn_ref ref;

	if (!req || !conn_find_ref(&req->flow, &ref))
		return 0;
	if (!to_idx) {
		conn_delete(ref.conn, req->flow.key);
	} else if (!DRY_RUN && conn_change_real(ref.conn, req->meta, to_idx, req->flow.now)) {
		conn_lport_write(ref.conn_lport, 0, 0, 0);
		hs = handshake_find_by_seq(req);
		redispatch_report_move(hs, req->meta & REAL_MASK);
		handshake_add_attempt(hs, to_idx, req->flow.now);
		stats_count_connection(to_idx);
		handshake_stats_on_syn(to_idx, req->flow.now, false);
	}
	return 0;
}

/* Counts a server as one that has refused, so that the next attempt goes to another. */
__noinline int redispatch_skip_server(struct conn_request *req, __u32 real_idx)
{
	struct handshake *hs = req && !DRY_RUN ? handshake_find_by_seq(req) : NULL;

	if (hs) {
		handshake_add_attempt(hs, real_idx, req->flow.now);
		hs->refused_mask |= handshake_server_bit(hs, real_idx);
	}
	return 0;
}

/* Does the client reach this server from the same port through another service? Then the server is skipped. */
static __always_inline bool redispatch_skip_colliding(struct conn_request *req, __u32 real_idx)
{
	if (!conn_collides(req, real_idx))
		return false;
	redispatch_skip_server(req, real_idx);
	return true;
}

/* Only a record that has its answer cannot move the entry. */
static __always_inline void handshake_drop_unanswered(struct conn_request *req)
{
	struct handshake *hs = DRY_RUN ? NULL : handshake_find(&req->flow);

	if (hs && hs->progress.state != HANDSHAKE_ANSWERED)
		WRITE_ONCE(hs->key, 0);
}

/* A packet whose flow may have an entry. FLOW_EXISTS: go on as usual; else FLOW_NEW, a real's number or -verdict. */
__noinline int redispatch_syn(CTX_TYPE *ctx, struct conn_request *req)
{
	int action, to_idx, result = FLOW_EXISTS;
	struct conn_lock *lock;

	if (!req || req->event != EV_SYN || !svc_has_redispatch(req->flow.service_idx) ||
	    !redispatch_read_syn(ctx, req))
		return FLOW_EXISTS;
	lock = conn_lock(&req->flow);
	if (!lock)
		return -VERDICT_CONTENDED;
	action = redispatch_classify_syn(req);
	if (action == SYN_NEW_HANDSHAKE) {
		redispatch_set_half_open(req);
		if (!req->has_data)
			redispatch_begin_handshake(ctx, &req->flow, req->meta & REAL_MASK, req->l4,
						   HANDSHAKE_REUSED);
	} else if (action == SYN_MAYBE_DUPLICATE) {
		handshake_drop_unanswered(req);
		redispatch_set_half_open(req);
		handshake_stats_on_syn(req->meta & REAL_MASK, req->flow.now, false);
	} else if (action == SYN_DROP) {
		result = -VERDICT_WITHHELD;
	} else if (action == SYN_KEEP_SERVER) {
		if (req->has_data)
			redispatch_set_half_open(req);
		result = req->meta & REAL_MASK;
	} else if (action == SYN_RESCHEDULE) {
		redispatch_move_conn(req, 0);
		result = FLOW_NEW;
	} else if (action == SYN_REDISPATCH) {
		to_idx = redispatch_next_server(req, handshake_find_by_seq(req));
		if (to_idx && to_idx != (req->meta & REAL_MASK) &&
		    !redispatch_skip_colliding(req, to_idx))
			redispatch_move_conn(req, to_idx);
	}
	conn_unlock(lock);
	return result;
}

/* The SYN proxy calls this server for a client that has answered its cookie. */
static __always_inline void redispatch_begin_synproxy(struct flow *flow, __u32 real_idx)
{
	struct handshake *hs = handshake_claim(flow, real_idx, HANDSHAKE_PROXIED);
	struct synproxy_auth *auth = synproxy_auth_scratch();

	if (hs && auth)
		hs->syn_seq = auth->first_seq - 1;
	handshake_stats_on_syn(real_idx, flow->now, false);
}

/* Follows conn_open(), and returns its result. */
__noinline int redispatch_on_open(CTX_TYPE *ctx, struct conn_request *req, int real_idx)
{
	struct handshake *hs;

	if (!req || real_idx <= 0 || !svc_has_redispatch(req->flow.service_idx))
		return real_idx;
	if (!redispatch_read_syn(ctx, req)) {
		if (synproxy_is_verified(&req->flow))
			redispatch_begin_synproxy(&req->flow, real_idx);
		return real_idx;
	}
	if (req->has_data || config.knobs & KNOB_SECURE_TCP)
		redispatch_set_half_open(req);
	hs = req->previous_idx ? handshake_find_by_seq(req) : NULL;
	if (req->previous_idx && req->previous_idx != real_idx)
		redispatch_report_move(hs, req->previous_idx);
	handshake_add_attempt(hs, real_idx, req->flow.now);
	if (hs || req->has_data)
		handshake_stats_on_syn(real_idx, req->flow.now, false);
	else
		redispatch_begin_handshake(ctx, &req->flow, real_idx, req->l4, HANDSHAKE_NEW);
	return real_idx;
}

#endif

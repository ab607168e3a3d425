/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * connection: finds the packet's connection and its real server.
 *
 * in:       service, client address and port, event
 * out:      real, real_idx; the entry's state and time
 * maps:     conns, embryos, locks, loads, reals (read), services, pool, traffic
 * verdicts: no_connection, awaited, proxied, removed, no_service, no_server, collision, contended, broken
 *
 * Looks for the flow's entry in both tables; without one, open.h makes it.
 */
#ifndef SLUICE_CONNECTION_H
#define SLUICE_CONNECTION_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "connection_log.h"
#include "../packet/headers.h"
#include "open.h"
#include "../redispatch/redispatch.h"
#include "../nat/second_connection.h"
#include "../sync/sync_wait.h"

/*
 * The flow was in neither table, but another processor may have moved its entry from the embryonic to
 * the main table after the search there. It writes the new entry before it deletes the old one, so a
 * second search is enough. The real's number, or -verdict.
 */
__noinline int conn_find_promoted(struct conn_request *req)
{
	struct conn *conn;
	__u32 meta;

	if (!req)
		return -VERDICT_BROKEN;
	ORDER_BARRIER();
	conn = conn_find(TABLE_MAIN, &req->flow, &meta);
	if (!conn || !conn_is_usable(conn, meta, req->event, req->flow.now))
		return -VERDICT_NO_CONNECTION;
	conn_update_state(conn, meta, req->event, req->flow.now, true, req->side);
	return meta & REAL_MASK;
}

/* The real server by its number; VERDICT_CONTINUE or the verdict. */
static __always_inline __u32 pkt_set_real(struct packet *pkt, __u32 real_idx)
{
	pkt->real_idx = real_idx;
	pkt->real = TABLE_AT(reals, real_idx);
	if (!pkt->real)
		return VERDICT_BROKEN;
	if (pkt->real->flags & REAL_REMOVED)
		return VERDICT_REMOVED;
	return VERDICT_CONTINUE;
}

/*
 * The verdict of a called function. The verifier does not know the function's results and must see that
 * the packet is not processed further. The barrier keeps clang from merging two comparisons that it
 * understands.
 */
static __always_inline __u32 verdict_from_error(int code)
{
	__u32 verdict = -code;

	if (verdict == VERDICT_NO_CONNECTION)
		return VERDICT_NO_CONNECTION;
	if (verdict == VERDICT_NO_SERVICE)
		return VERDICT_NO_SERVICE;
	if (verdict <= VERDICT_REPLY)
		return VERDICT_BROKEN;
	OPTIMIZER_HIDE_VAR(verdict);
	if (verdict >= VERDICT_COUNT)
		return VERDICT_BROKEN;
	return verdict;
}

/* Do the service's connections end when their server is removed? Else their packets are dropped. */
static __always_inline bool svc_expires_lost_conns(__u32 flags)
{
	if (flags & (SERVICE_LOST_RESET | SERVICE_LOST_RESCHEDULE))
		return true;
	return !(flags & SERVICE_LOST_DROP) && config.knobs & KNOB_EXPIRE_NODEST;
}

/*
 * Does the connection stay with a server that is lost or removed, whatever its service says? A director that awaits
 * connections may have been cut off, and is trying its servers again.
 */
static __always_inline bool conn_survives_lost_server(struct conn_request *req)
{
	return config.knobs & KNOB_AWAITING_SYNC && proto_has_states(req->protocol) &&
	       req->event != EV_SYN && req->event != EV_INIT;
}

/*
 * The entry's server is gone. IPVS drops the packets until the entry expires; with
 * expire_nodest_conn the entry ends now, and the packet is as if it had never been:
 * what opens a connection goes to another server, the rest to the stack, which resets. Where the
 * service reschedules, every packet goes to another server. 0: it is to be opened; else -verdict.
 */
__noinline int conn_handle_lost_server(struct conn_request *req)
{
	struct service *service;
	struct conn_lock *lock;
	struct conn *conn;
	__u32 meta;

	if (!req)
		return -VERDICT_REMOVED;
	service = TABLE_AT(services, req->flow.service_idx);
	if (!service || conn_survives_lost_server(req) ||
	    !(req->server_lost || svc_expires_lost_conns(service->flags)))
		return -VERDICT_REMOVED;
	req->rescheduled = !!(service->flags & SERVICE_LOST_RESCHEDULE);
	lock = conn_lock(&req->flow);
	if (!lock)
		return -VERDICT_CONTENDED;
	conn = conn_find(TABLE_MAIN, &req->flow, &meta);
	if (conn)
		conn_delete(conn, req->flow.key);
	conn = conn_find(TABLE_EMBRYONIC, &req->flow, &meta);
	if (conn)
		conn_delete(conn, req->flow.key);
	conn_unlock(lock);
	sync_wait_cancel(&req->flow);
	return 0;
}

/*
 * Does a SYN stay with its entry's drained server? A repeated one does, because the server repeats its SYN-ACK at the
 * same time, and the client may accept that. With many ports, a SYN on an established entry may be a second connection
 * from the same client port, and another server would reset the first.
 */
static __always_inline bool conn_syn_stays_in_drain(struct conn_request *req, struct real *real,
						    __u32 meta)
{
	return req->event == EV_SYN && real_is_drained(real) && state_is_active(conn_state(meta)) &&
	       (state_is_half_open(conn_state(meta)) ||
		svc_is_multiport(TABLE_AT(services, req->flow.service_idx)));
}

/*
 * With NAT the server's SYN-ACK may have gone to the director whose connections are awaited. The client has then
 * repeated its SYN there, and got another server. A handshake that is only slow goes on after the next SYN-ACK.
 */
static __always_inline bool conn_is_stale_handshake(struct conn_request *req, struct conn *conn,
						    __u32 meta)
{
	return conn_survives_lost_server(req) && req->side == SIDE_CLIENT &&
	       conn_state(meta) == ST_SYN_RECV &&
	       (__s32)(req->flow.now - READ_ONCE(conn->last_seen)) > (__s32)config.half_second;
}

/*
 * The client may have used its port again at the director whose connections are awaited, and got another server or
 * local port. The segments of both sides would renew the closed entry, which would then look newer than that
 * director's copy.
 */
static __always_inline bool conn_is_stale_closed(struct conn_request *req, struct conn *conn,
						 __u32 meta)
{
	return (conn_state(meta) == ST_TIME_WAIT || conn_state(meta) == ST_CLOSE) &&
	       req->event != EV_SYN &&
	       (__s32)(req->flow.now - READ_ONCE(conn->last_seen)) > (__s32)config.half_second &&
	       migrate_in_progress();
}

/*
 * A client's packet of a usable entry, whose server stays; 0: it is to be dropped, and nothing has changed. The
 * caller calls conn_promote() if req->should_promote is set.
 */
static __always_inline bool conn_update_on_request(struct conn_request *req, enum conn_table table,
						   struct conn *conn, __u32 meta, struct real *real)
{
	req->side = real_client_side(real);
	if ((table == TABLE_EMBRYONIC && conn_is_stale_handshake(req, conn, meta)) ||
	    conn_is_stale_closed(req, conn, meta))
		return false;
	/* A repeated SYN is to get the same cookie again, and would go to the server from CLOSE. */
	if (req->event == EV_RST && conn_state(meta) == ST_TIME_WAIT &&
	    synproxy_is_active(real->service_idx))
		return true;
	/* After a takeover, a FIN may be the first segment that follows a record. Only the main table's ends are shared. */
	req->should_promote = table == TABLE_EMBRYONIC &&
			      (state_is_new_established(conn_next_state(
				       conn, req->side, conn_state(meta), req->event)) ||
			       (req->event == EV_FIN && state_is_half_open(conn_state(meta)) &&
				sync_is_enabled()));
	if (!req->should_promote)
		conn_update_state(conn, meta, req->event, req->flow.now,
				  proto_has_states(req->protocol), req->side);
	if (config.features & FEATURE_REDISPATCH && state_is_half_open(conn_state(meta)) &&
	    req->event == EV_ACK && handshake_stats_has_pending(meta & REAL_MASK))
		handshake_stats_on_completion(meta & REAL_MASK, req->flow.now);
	return true;
}

/*
 * Is the SYN proxy to check this ACK for a cookie, although its flow has an entry? An entry that has not ended can be
 * stale shortly after another director has served the client, or if it is a peer's handshake that nothing has followed.
 * Some clients probe a window with one byte.
 */
__noinline int synproxy_should_check_ack(struct conn_request *req, __u32 state, __s32 idle)
{
	struct service *service = req ? TABLE_AT(services, req->flow.service_idx) : NULL;
	struct synproxy_auth *auth = synproxy_auth_scratch();
	struct parsed_headers *hdrs = parsed_headers_scratch();

	if (!service || !auth || !hdrs || !(service->flags & SERVICE_SYNPROXY) ||
	    hdrs->ip_bytes > hdrs->header_len + 1 || synproxy_is_verified(&req->flow))
		return 0;
	if (auth->check == COOKIE_CHECK_KEEP_ENTRY && auth->challenged_key == req->flow.key) {
		auth->check = COOKIE_CHECK_NONE;
		return 0;
	}
	if (state != ST_TIME_WAIT && state != ST_CLOSE &&
	    (state != ST_SYNACK || idle <= (__s32)config.half_second) && !migrate_in_progress() &&
	    !sync_peers_are_opening(req->flow.now))
		return 0;
	synproxy_request_challenge(&req->flow);
	auth->check = COOKIE_CHECK_REQUESTED;
	return 1;
}

/* Results of conn_lookup_and_update() in addition to the real's number, -verdict and FLOW_NEW. */
#define FLOW_MAYBE_PROMOTED -101
#define FLOW_SERVER_LOST -102
#define FLOW_UNKNOWN -104

/*
 * May a peer be about to send the connection of this segment? Not if a hash finds its server again, and it has no
 * local port. With many ports, the segment may also answer a call that somebody has made under the virtual address.
 */
static __always_inline bool sync_may_deliver_conn(struct conn_request *req, struct service *service)
{
	if (!sync_is_enabled() || req->protocol != IPPROTO_TCP || migrate_in_progress())
		return false;
	if (config.knobs & KNOB_SLOPPY_TCP && sched_is_deterministic(service) &&
	    !real_is_fnat(sched_pool_at(
		    SERVICE_RING(service, READ_ONCE(service->active_ring) & 1)->base)))
		return false;
	return !(config.features & FEATURE_KERNEL_CT &&
		 (!service->port || config.features & FEATURE_FTP));
}

__noinline int conn_lookup_and_update(struct conn_request *req)
{
	struct service *service;
	struct conn *conn;
	struct real *real;
	__u32 meta, index;

	if (!req)
		return -VERDICT_BROKEN;
	/* 64 bits, which the verifier still knows when they were on the stack. */
	for (__u64 table = TABLE_MAIN;
	     table <= (proto_has_states(req->protocol) ? TABLE_EMBRYONIC : TABLE_MAIN); table++) {
		if (table == TABLE_MAIN && conn_is_surely_new(&req->flow, req->event))
			continue;
		conn = conn_find(table, &req->flow, &meta);
		if (!conn)
			continue;
		if (!conn_is_usable(conn, meta, req->event, req->flow.now))
			return FLOW_NEW;
		if (!DRY_RUN && config.features & FEATURE_FNAT && req->event == EV_ACK &&
		    req->protocol == IPPROTO_TCP &&
		    synproxy_should_check_ack(req, conn_state(meta),
					      req->flow.now - READ_ONCE(conn->last_seen)))
			return -VERDICT_PROXIED;
		index = meta & REAL_MASK;
		real = TABLE_AT(reals, index);
		if (!real || real->flags & REAL_REMOVED ||
		    (conn_leaves_lost_server(req, real) && !conn_survives_lost_server(req) &&
		     !conn_syn_stays_in_drain(req, real, meta)))
			return FLOW_SERVER_LOST;
		return conn_update_on_request(req, table, conn, meta, real) ? index
									    : -VERDICT_CONTENDED;
	}
	index = req->flow.service_idx;
	service = TABLE_AT(services, index);
	/* No peer sends the connections of a removed service, and conn_open() passes its packets to the stack. */
	if (!proto_has_states(req->protocol) ||
	    (service && (service->flags & SERVICE_REMOVED || conn_is_stateless_ack(req, service))))
		return FLOW_NEW;
	if (service && req->event != EV_SYN && sync_may_deliver_conn(req, service))
		return FLOW_UNKNOWN;
	return conn_event_may_open(req->event) ? FLOW_NEW : FLOW_MAYBE_PROMOTED;
}

/*
 * The real's number, -verdict, or FLOW_NEW. A function of its own, without the packet, so that the verifier
 * walks it once and not for every kind of packet; `payload_offset` is where a datagram's begins.
 */
__noinline int conn_handle_existing(CTX_TYPE *ctx, __u32 payload_offset)
{
	struct conn_request *req = conn_request_scratch();
	int result;

	if (!req)
		return -VERDICT_BROKEN;
	result = conn_lookup_and_update(req);
	if (result == FLOW_MAYBE_PROMOTED)
		return conn_find_promoted(req);
	if (result == FLOW_UNKNOWN) {
		result = conn_find_promoted(req);
		if (result != -VERDICT_NO_CONNECTION)
			return result;
		if (sync_request_should_wait(req->flow.key, req->flow.now, req->event))
			return -VERDICT_AWAITED;
		return conn_event_may_open(req->event) ? FLOW_NEW : result;
	}
	if (result == FLOW_SERVER_LOST) {
		result = conn_handle_lost_server(req);
		if (result < 0)
			return result;
	} else if (result != FLOW_NEW) {
		return result;
	}
	if (config.features & FEATURE_SIP && req->protocol == IPPROTO_UDP)
		req->call_id_hash = sip_read_call_id(ctx, req->flow.service_idx, payload_offset);
	return FLOW_NEW;
}

/*
 * The real's number, or -verdict. Here, as before Linux 6.9 the stack has no room for one more function below
 * the deepest ones.
 */
static __always_inline int conn_lookup_or_open(CTX_TYPE *ctx, struct conn_request *req,
					       __u32 payload_offset)
{
	int result = FLOW_EXISTS;

	/* Nearly always new, so one search is enough, after the key is locked. */
	if (conn_is_surely_new(&req->flow, req->event)) {
		req->lookup_skipped = 1;
		result = conn_open(req);
		req->lookup_skipped = 0;
	}
	if (result == FLOW_EXISTS) {
		if (connlog_is_enabled())
			connlog_inspect_old_entry(req);
		if (config.features & FEATURE_REDISPATCH)
			result = redispatch_syn(ctx, req);
		if (result == FLOW_EXISTS)
			result = conn_handle_existing(ctx, payload_offset);
		if (req->should_promote)
			conn_promote(req);
		if (result != FLOW_NEW)
			return result;
		result = conn_open(req);
	}
	return !DRY_RUN && config.features & FEATURE_REDISPATCH
		       ? redispatch_on_open(ctx, req, result)
		       : result;
}

/* The virtual address for the schedulers. */
static __always_inline __u64 pkt_destination_hash(struct packet *pkt)
{
	struct address *destination;

	if (!pkt_is_ipv6(pkt))
		return pkt->ip->daddr;
	destination = addr_from_in6(&pkt->ip6->daddr);
	return addr_fold32(destination) | (__u64)addr_hash(destination) << 32;
}

/* Fills in client and destination. */
static __always_inline void conn_request_init(struct conn_request *req, struct packet *pkt)
{
	*req = (struct conn_request){
		.event = pkt->event,
		.protocol = pkt->protocol,
		.is_syn_ack = pkt->is_syn_ack,
	};
	req->destination = pkt_destination_hash(pkt);
	if (pkt_is_ipv6(pkt)) {
		flow_init(&req->flow, FAMILY_IPV6, addr_from_in6(&pkt->ip6->saddr),
			  pkt->source_port, pkt->service_idx, clock_now());
	} else {
		flow_init4(&req->flow, pkt->ip->saddr | (__u64)pkt->source_port << 32,
			   pkt->service_idx, clock_now());
	}
}

static __always_inline __u32 conn_select_real(struct packet *pkt)
{
	struct conn_request *req = conn_request_scratch();
	__s64 payload_offset = pkt->l4 - pkt->data;
	int result;

	if (!req)
		return VERDICT_BROKEN;
	conn_request_init(req, pkt);
	if (collision_check_second_conn(pkt, req))
		return VERDICT_COLLISION;
	OPTIMIZER_HIDE_VAR(payload_offset); /* else clang subtracts pointers in 32 bits */
	result = conn_lookup_or_open(pkt->ctx, req, payload_offset + sizeof(struct udphdr));
	if (connlog_is_enabled())
		result = connlog_on_request(pkt->ctx, result);
	if (result == -VERDICT_NO_CONNECTION && migrate_in_progress())
		return VERDICT_CONTENDED;
	return result < 0 ? verdict_from_error(result) : pkt_set_real(pkt, result);
}

#endif

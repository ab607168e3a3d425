/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * conn_stage: the connection stage of the slow path, which finds the real server for a client's packet.
 *
 * pipeline.h calls conn_select_real() at both hooks (XDP and tc), once the packet has matched a service. The stage
 * searches the main table, and then the embryonic table of half-open connections. If the flow has a usable entry, the
 * packet updates the entry's state and goes to the entry's server. Otherwise conn_open.h schedules a server and creates
 * an entry. For example, a SYN creates an embryonic entry, the following ACK "promotes" that entry to the main table,
 * and later segments find it there. The fast path shares conn_update_on_request() for a client's first ACK, FIN and
 * reset.
 *
 * in:       service, client address and port, event
 * out:      real, real_idx; the entry's state and time
 * maps:     conns, embryos, locks, loads, reals (read), services, pool, traffic
 * verdicts: no_connection, awaited, proxied, removed, no_service, no_server, collision, contended, broken
 *
 * Most of this file handles three special cases:
 *   - The entry's server is "lost": it has been removed or is down. The service decides whether the connection ends,
 *     moves to another server, or has its packets dropped.
 *   - The flow has no entry, but connection sync may still bring one from a peer director, as after a failover. The
 *     packet is then dropped instead of being reset, and the client retransmits it.
 *   - The entry is left over from an earlier connection on the same client port.
 *
 * Most functions return the real server's index, one of the FLOW_… results, or a negated verdict, which says why the
 * packet is not forwarded (include/verdict.h). An entry's word `meta` packs its server's index (REAL_MASK) and its
 * state.
 */
#ifndef SLUICE_CONN_STAGE_H
#define SLUICE_CONN_STAGE_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "connection_log.h"
#include "../packet/parse_to_scratch.h"
#include "conn_reuse.h"
#include "../redispatch/redispatch.h"
#include "../nat/source_port_reuse.h"
#include "../sync/early_close.h"
#include "../sync/sync_wait.h"

/*
 * Searches the main table a second time, and updates the entry if there is one. Returns the real server's index, or a
 * negated verdict.
 *
 * The first search can miss an entry that another CPU promotes at the same time: the entry is not yet in the main table
 * when that is searched, and no longer in the embryonic table a moment later. conn_promote() writes the new entry
 * before it deletes the old one, so one more search is enough.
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

/*
 * Stores the real server in the packet. Returns VERDICT_CONTINUE, or the verdict for a server that is removed or
 * missing.
 */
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
 * Converts a negated verdict, as returned by a global function, into a verdict.
 *
 * The verifier does not know what a global function returns, and must be able to prove that the packet is not forwarded
 * without a server. The comparisons give it that proof. The barrier keeps clang from merging two comparisons into one
 * that the verifier cannot follow.
 */
static __always_inline __u32 verdict_from_error(int code)
{
	__u32 verdict = -code;

	if (verdict == VERDICT_NO_CONNECTION)
		return VERDICT_NO_CONNECTION;
	if (verdict == VERDICT_NO_SERVICE)
		return VERDICT_NO_SERVICE;
	/* All verdicts that forward a packet are at or below VERDICT_REPLY, so none of them gets past this test. */
	if (verdict <= VERDICT_REPLY)
		return VERDICT_BROKEN;
	OPTIMIZER_HIDE_VAR(verdict);
	if (verdict >= VERDICT_COUNT)
		return VERDICT_BROKEN;
	return verdict;
}

/*
 * Returns whether a service with these flags ends the connections of a removed server. Otherwise their packets are
 * dropped.
 */
static __always_inline bool svc_expires_lost_conns(__u32 flags)
{
	if (flags & (SERVICE_LOST_RESET | SERVICE_LOST_RESCHEDULE))
		return true;
	return !(flags & SERVICE_LOST_DROP) && config.knobs & KNOB_EXPIRE_NODEST;
}

/*
 * Returns whether the connection keeps its entry although its server is down or removed, whatever the service's policy
 * is. That applies while the director awaits a peer's connections. The director may just have been cut off from the
 * network, in which case its health checks have failed for servers that are really up, and have yet to run again.
 * Packets that open a connection are exempt.
 */
static __always_inline bool conn_survives_lost_server(struct conn_request *req)
{
	return config.knobs & KNOB_AWAITING_SYNC && proto_has_states(req->protocol) &&
	       req->event != EV_SYN && req->event != EV_INIT;
}

/*
 * Closes the entry of a TCP connection that ends with its server, if the directors share their connections. Returns 1
 * if the entry is closed, and 0 if the caller should delete it. Connection sync sends no deletions, so the peers would
 * count a deleted entry's connection until it times out. A packet that opens a connection replaces the entry instead.
 */
__noinline int conn_close_for_peers(struct conn_request *req)
{
	struct conn *conn;
	__u32 meta;

	if (!req || !sync_is_enabled() || req->protocol != IPPROTO_TCP || req->rescheduled ||
	    conn_event_may_open(req->event))
		return 0;
	conn = conn_find(TABLE_MAIN, &req->flow, &meta);
	if (!conn)
		return 0;
	if (conn_state(meta) != ST_CLOSE) {
		conn_set_state(conn, meta, ST_CLOSE);
		WRITE_ONCE(conn->last_seen, req->flow.now);
		sync_flag_change(conn, false);
	}
	return 1;
}

/*
 * Handles a packet whose entry points to a server that is removed or down. Returns 0 if the entry has been deleted and
 * the caller should try to open a new connection, or else a negated verdict.
 *
 * By default, as in IPVS, the packets are dropped until the entry expires. With expire_nodest_conn the entry is deleted
 * at once, and the packet is treated as if the entry had never existed: a packet that can open a connection gets
 * another server, and any other packet gets a reset. If the service reschedules lost connections, every packet gets
 * another server.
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
	if (!(service->flags & SERVICE_REMOVED) && conn_close_for_peers(req))
		return -VERDICT_NO_CONNECTION;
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
	req->had_entry = 1;
	sync_wait_cancel(&req->flow);
	return 0;
}

/*
 * Returns whether a SYN stays with its entry's server although that server is drained. It does if the entry is open.
 *
 * The SYN may be a retransmission, also on a stale established entry. The server then retransmits its SYN-ACK at the
 * same time, and the client may accept that. Otherwise the SYN may be forged, or be that of a second connection to a
 * multiport service, and another server would reset the entry's connection.
 */
static __always_inline bool conn_syn_stays_in_drain(struct conn_request *req, struct real *real,
						    __u32 meta)
{
	return req->event == EV_SYN && real_is_drained(real) && state_is_active(conn_state(meta));
}

/*
 * Returns whether a half-open NAT entry may be stale, because it has been idle for half a second while a peer's
 * connections are awaited.
 *
 * The server's SYN-ACK may have gone to that peer. The client has then retransmitted its SYN there, and has got another
 * server. The caller drops the packet. A handshake that is merely slow continues after the server's next SYN-ACK.
 */
static __always_inline bool conn_is_stale_handshake(struct conn_request *req, struct conn *conn,
						    __u32 meta)
{
	return conn_survives_lost_server(req) && req->side == SIDE_CLIENT &&
	       conn_state(meta) == ST_SYN_RECV &&
	       (__s32)(req->flow.now - READ_ONCE(conn->last_seen)) > (__s32)config.half_second;
}

/*
 * Returns whether a closed entry may be stale, because it has been idle for half a second while connections are being
 * migrated to this director.
 *
 * The client may have reused its port at the other director, and got another server or local port there. The old server
 * would reset that new connection, so the caller drops the packet.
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
 * Returns whether a client's segment waits, because the other director of a handover, or the plane that this one
 * replaces, would have given a new connection from this port another server. The entry's own connection may be half
 * closed, so it waits for only a second unless it has been silent.
 */
static __always_inline bool conn_awaits_successor(struct conn_request *req, struct conn *conn,
						  __u32 meta, struct real *real)
{
	if (!(sync_is_in_handover() || (!DRY_RUN && config.knobs & KNOB_MIGRATING)) ||
	    (req->event != EV_ACK && req->event != EV_FIN))
		return false;
	if (state_progress(conn_state(meta)) < PROGRESS_CLOSING)
		return sync_awaits_order(conn, req->event, req->flow.now);
	return !conn_may_get_duplicate_syn(conn, req->flow.now) ||
	       (real->flags & REAL_LOST && sync_wait_track(req->flow.key, req->flow.now, 0));
}

/*
 * Returns whether the packet moves a half-open entry to the main table. With connection sync, a FIN moves it, too. A
 * client's reset moves it while there may be handshakes from a peer's sync records. After a takeover, either may be
 * the first segment that this director sees, and only the main table shares the end of a connection with the peers.
 */
static __always_inline bool conn_should_promote(struct conn_request *req, struct conn *conn,
						__u32 state)
{
	if (state_is_new_established(conn_next_state(conn, req->side, state, req->event)))
		return true;
	return state_is_half_open(state) && sync_is_enabled() &&
	       (req->event == EV_FIN || (req->event == EV_RST && req->side != SIDE_SERVER &&
					 sync_has_peer_handshakes(req->flow.now)));
}

/*
 * Applies a client's packet to a usable entry that keeps its server. Returns true, or false if the entry may be stale.
 * In that case the entry is unchanged, and the packet must be dropped.
 *
 * If the packet completes the handshake, this function sets req->should_promote instead of changing the state, and the
 * caller must call conn_promote().
 */
static __always_inline bool conn_update_on_request(struct conn_request *req, enum conn_table table,
						   struct conn *conn, __u32 meta, struct real *real)
{
	req->side = real_client_side(real);
	early_close_on_request(&req->flow, req->event, conn_state(meta));
	if ((table == TABLE_EMBRYONIC && conn_is_stale_handshake(req, conn, meta)) ||
	    conn_is_stale_closed(req, conn, meta) || conn_awaits_successor(req, conn, meta, real))
		return false;
	/*
	 * With the SYN proxy, a reset leaves the entry in TIME_WAIT. A retransmitted SYN must get the same cookie
	 * again, and in CLOSE it would go straight to the server.
	 */
	if (req->event == EV_RST && conn_state(meta) == ST_TIME_WAIT &&
	    synproxy_is_active(real->service_idx))
		return true;
	req->should_promote =
		table == TABLE_EMBRYONIC && conn_should_promote(req, conn, conn_state(meta));
	if (!req->should_promote)
		conn_update_state(conn, meta, req->event, req->flow.now,
				  proto_has_states(req->protocol), req->side);
	if (config.features & FEATURE_REDISPATCH && state_is_half_open(conn_state(meta)) &&
	    req->event == EV_ACK && handshake_stats_has_pending(meta & REAL_MASK))
		handshake_stats_on_completion(meta & REAL_MASK, req->flow.now);
	return true;
}

/*
 * Returns whether the SYN proxy should check this ACK for a cookie, although the flow has an entry. The entry may be
 * left from an earlier connection on the same client port (replace_stale_conn.h). `idle` is the entry's idle time in jiffies.
 *
 * An entry that has ended is always suspect. An open entry can be stale shortly after another director has served the
 * client, or if it is a peer's handshake that no packet has followed. Only ACKs with at most one byte of payload are
 * checked. That byte is allowed because some clients send it as a window probe.
 */
__noinline int synproxy_should_check_ack(struct conn_request *req, __u32 state, __s32 idle)
{
	struct service *service = req ? TABLE_AT(services, req->flow.service_idx) : NULL;
	struct synproxy_auth *auth = synproxy_auth_scratch();
	struct parsed_headers *hdrs = parsed_headers_scratch();

	if (!service || !auth || !hdrs || !(service->flags & SERVICE_SYNPROXY) ||
	    hdrs->ip_bytes > hdrs->header_len + 1 || synproxy_is_verified(&req->flow))
		return 0;
	/* This is the ACK's second pass through the slow path, and the cookie check has decided to keep the entry. */
	if (auth->check == COOKIE_CHECK_KEEP_ENTRY && auth->challenged_key == req->flow.key) {
		auth->check = COOKIE_CHECK_NONE;
		return 0;
	}
	if (state != ST_TIME_WAIT && state != ST_CLOSE &&
	    (state != ST_SYNACK || idle <= (__s32)config.half_second) && !migrate_in_progress() &&
	    !sync_has_peer_handshakes(req->flow.now))
		return 0;
	synproxy_request_challenge(&req->flow);
	auth->check = COOKIE_CHECK_REQUESTED;
	return 1;
}

/*
 * Results of conn_lookup_and_update(), besides a real server's index, a negated verdict and FLOW_NEW:
 *   - FLOW_MAYBE_PROMOTED: no entry was found, and the packet cannot open a connection. The caller searches once more.
 *   - FLOW_SERVER_LOST: the entry's server is removed, or is down and the connection has to leave it.
 *   - FLOW_UNKNOWN: no entry was found, but a peer may be about to send one.
 */
#define FLOW_MAYBE_PROMOTED -101
#define FLOW_SERVER_LOST -102
#define FLOW_UNKNOWN -104

/*
 * Returns whether a peer may be about to send the connection of this unknown TCP segment, so that waiting is
 * worthwhile.
 *
 * There is no need to wait if sloppy_tcp and a hash scheduler find the same server again and the connection needs no
 * local port. The segment also does not wait if the service may cover many ports and the kernel's conntrack is in use,
 * because it may then be the reply to an outgoing connection that uses the VIP as its source.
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

/*
 * Searches the main table and then the embryonic table, and applies the packet to the entry that it finds. Returns the
 * real server's index, a negated verdict, FLOW_NEW if the flow needs a new entry, or one of the FLOW_… results above.
 */
__noinline int conn_lookup_and_update(struct conn_request *req)
{
	struct service *service;
	struct conn *conn;
	struct real *real;
	__u32 meta, index;

	if (!req)
		return -VERDICT_BROKEN;
	/* The counter has 64 bits, so that the verifier still knows its value after a spill to the stack. */
	for (__u64 table = TABLE_MAIN;
	     table <= (proto_has_states(req->protocol) ? TABLE_EMBRYONIC : TABLE_MAIN); table++) {
		if (table == TABLE_MAIN && conn_is_surely_new(&req->flow, req->event))
			continue;
		conn = conn_find(table, &req->flow, &meta);
		if (!conn)
			continue;
		if (req->event == EV_SYN && sync_awaits_order(conn, EV_SYN, req->flow.now))
			return -VERDICT_AWAITED;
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
	if (req->protocol == IPPROTO_TCP)
		early_close_on_request(&req->flow, req->event, ST_NONE);
	index = req->flow.service_idx;
	service = TABLE_AT(services, index);
	/*
	 * A removed service does not wait for sync, because no peer sends its connections. conn_open() passes its
	 * packets to the kernel's stack.
	 */
	if (!proto_has_states(req->protocol) ||
	    (service && (service->flags & SERVICE_REMOVED || conn_is_stateless_ack(req, service))))
		return FLOW_NEW;
	if (service && req->event != EV_SYN && sync_may_deliver_conn(req, service))
		return FLOW_UNKNOWN;
	return conn_event_may_open(req->event) ? FLOW_NEW : FLOW_MAYBE_PROMOTED;
}

/*
 * Looks up the flow of conn_request_scratch(), and handles the special results of conn_lookup_and_update(). Returns the
 * real server's index, a negated verdict, or FLOW_NEW if the caller should open a connection. `payload_offset` is the
 * offset of a UDP datagram's payload, from which SIP persistence reads the Call-ID.
 *
 * This is a global function that does not take struct packet, so that the verifier checks it once instead of once for
 * each kind of packet.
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
 * Finds the flow's connection, or opens a new one. Returns the real server's index, or a negated verdict.
 *
 * The function is inlined, because before Linux 6.9 the BPF stack has no space for one more frame in the deepest call
 * chains.
 */
static __always_inline int conn_lookup_or_open(CTX_TYPE *ctx, struct conn_request *req,
					       __u32 payload_offset)
{
	int result = FLOW_EXISTS;

	/*
	 * A SYN that is not in the Bloom filter nearly always opens a new connection, so the search that conn_open()
	 * does under the flow's lock is enough.
	 */
	if (conn_is_surely_new(&req->flow, req->event)) {
		req->lookup_skipped = 1;
		result = conn_open(req);
		req->lookup_skipped = 0;
	}
	if (result == FLOW_EXISTS) {
		if (connlog_is_enabled())
			connlog_inspect_old_entry(req);
		result = conn_check_reuse(req);
		if (result == FLOW_EXISTS && config.features & FEATURE_REDISPATCH)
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

/*
 * Returns the VIP as the schedulers use it. For IPv4 that is the address. For IPv6, the lower half is the address
 * folded to 32 bits, and the upper half is a hash of the address.
 */
static __always_inline __u64 pkt_destination_hash(struct packet *pkt)
{
	struct address *destination;

	if (!pkt_is_ipv6(pkt))
		return pkt->ip->daddr;
	destination = addr_from_in6(&pkt->ip6->daddr);
	return addr_fold32(destination) | (__u64)addr_hash(destination) << 32;
}

/* Initializes the request from the packet's event, client, service and destination. */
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

/*
 * Returns whether an unknown TCP segment must not be reset, because the firewall translates its connection or conntrack
 * has yet to be queried. The reply direction alone proves nothing, because conntrack adopts the daemon's probes of idle
 * clients. conn_admit() may have asked already, and used up the result, if the segment may open a connection or comes
 * from port 20.
 */
__noinline int conn_may_be_translated(struct conn_request *req)
{
	return req && !DRY_RUN && config.features & FEATURE_KERNEL_CT &&
	       req->protocol == IPPROTO_TCP && !conn_event_may_open(req->event) &&
	       (__u16)(req->flow.key >> 32) != FTP_DATA_PORT_BE &&
	       kernel_ct_has_or_unknown(req->flow.key, KERNEL_CT_TRANSLATED);
}

/*
 * The entry point of the connection stage. Sets pkt->real and pkt->real_idx and returns VERDICT_CONTINUE, or returns
 * the verdict for a packet that is not forwarded.
 */
static __always_inline __u32 conn_select_real(struct packet *pkt)
{
	struct conn_request *req = conn_request_scratch();
	__s64 payload_offset = ptr_distance(pkt->data, pkt->l4);
	int result;

	if (!req)
		return VERDICT_BROKEN;
	conn_request_init(req, pkt);
	if (collision_check_second_conn(pkt, req))
		return VERDICT_COLLISION;
	result = conn_lookup_or_open(pkt->ctx, req, payload_offset + sizeof(struct udphdr));
	if (connlog_is_enabled())
		result = connlog_on_request(pkt->ctx, result);
	/*
	 * The entry may still be copied here. VERDICT_CONTENDED drops the packet, so that it is not reset.
	 */
	if (result == -VERDICT_NO_CONNECTION && migrate_in_progress())
		return VERDICT_CONTENDED;
	if (result == -VERDICT_NO_CONNECTION && conn_may_be_translated(req))
		return VERDICT_TRACKED;
	return result < 0 ? verdict_from_error(result) : pkt_set_real(pkt, result);
}

#endif

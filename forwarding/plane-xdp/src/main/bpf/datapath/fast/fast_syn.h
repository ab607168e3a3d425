/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_syn: opens a connection for an ordinary SYN on the fast path.
 *
 * hooks/fast_path.h calls fast_open_conn() at both hooks (XDP and tc) when a SYN matches a service. Normally the
 * function calls conn_open(), as the slow path does, which picks a real server and creates a half-open entry. This
 * saves the tail call and the general parser. SYNs to a service that needs more, such as a rate limit, the SYN proxy or
 * the connection log, are left to the slow path.
 *
 * In a SYN flood, a service with a deterministic scheduler, such as mh, forwards SYNs without creating entries. The
 * scheduler picks the same server again when a real client's ACK arrives, and that ACK creates the entry (syn_flood.h).
 *
 * in:       the frame's headers, and the service at its destination
 * out:      the real server; a half-open entry, except in a SYN flood; counters
 * maps:     service_table, services, reals (read); those of conn_open
 * verdicts: none; 0 means that the slow path processes the packet from the start
 */
#ifndef SLUICE_FAST_SYN_H
#define SLUICE_FAST_SYN_H

#include "fast_lookup.h"

/* A flag in a real server's index: the SYN is forwarded without an entry, and is counted as VERDICT_HASHED. */
#define REAL_IDX_STATELESS (1U << STATE_SHIFT)

/*
 * Counts a request to a server, and returns false if that fails. `conn` is the packet's entry, or NULL for a SYN. For a
 * SYN, `meta` is the result of fast_open_conn(), which may include REAL_IDX_STATELESS.
 */
static __always_inline bool fast_count_request(struct conn *conn, __u32 meta, __u64 real_idx,
					       __u64 bytes)
{
	if (likely(conn || !(meta & REAL_IDX_STATELESS)))
		return stats_count_fast_packet(real_idx, bytes);
	if (!stats_count_in(real_idx, bytes))
		return false;
	stats_count(VERDICT_HASHED);
	return true;
}

/*
 * Picks a server without creating an entry, if this CPU sees a SYN flood. Returns the server's index with
 * REAL_IDX_STATELESS. Returns 0 if the SYN needs the normal handling: there is no flood, the scheduler is not
 * deterministic, the flow may already have an entry, the client is not allowed, or no server is available.
 */
static __always_inline __u32 fast_schedule_stateless(struct service *service, struct flow *flow,
						     __u64 destination)
{
	struct real *real;
	struct sched_request *sched;
	int real_idx;

	if (!sched_is_deterministic(service) || !flood_count_syn(flow->now) ||
	    conn_filter_may_contain(flow->hash) || acl_is_blocked(flow) ||
	    (service->flags & SERVICE_ACCESS_LIST && !acl_allows(service, flow)))
		return 0;
	sched = sched_request_scratch();
	if (!sched || !sched_request_init(sched, service, flow, destination))
		return 0;
	real_idx = sched_hash(sched);
	if (real_idx <= 0)
		return 0;
	real = TABLE_AT(reals, real_idx);
	if (!real || real->service_idx != flow->service_idx)
		return 0;
	flood_mark_stateless(service, flow->now);
	return (__u32)real_idx | REAL_IDX_STATELESS;
}

/*
 * Opens a connection for a SYN. Returns the real server's index, possibly with REAL_IDX_STATELESS, or 0 to leave the
 * SYN to the slow path.
 *
 * The slow path repeats all checks. This function therefore must not run a check that counts its calls, such as a rate
 * limit, because the SYN would be counted twice. Every SYN of a flood comes here, so only those fields of the request
 * are initialized that will be read. conn_request_init() would take 10% longer.
 */
static __always_inline __u32 fast_open_conn(struct packet *pkt, __u32 service_idx, __u64 endpoint,
					    bool is_fnat)
{
	struct service *service = TABLE_AT(services, service_idx);
	struct conn_request *req = conn_request_scratch();
	__u32 stateless;
	int real_idx;

	if (!service || !req ||
	    service->flags & (SERVICE_BY_ROUTE | SERVICE_LOCAL_SERVER | SERVICE_REMOVED |
			      SERVICE_SYNPROXY | SERVICE_MATCH_COVERED) ||
	    config.features & NO_FAST_PATH || service->rate_limit || service->client_rate_limit ||
	    READ_ONCE(config.drop_rate))
		return 0;
	/*
	 * Redispatch moves a failing handshake to another server. It needs the slow path for a SYN that carries data.
	 */
	if (service->flags & SERVICE_REDISPATCH && pkt->ip_bytes > pkt->header_len)
		return 0;
	fast_flow_init(&req->flow, pkt, service_idx, endpoint);
	req->destination = pkt_destination_hash(pkt);
	stateless = fast_schedule_stateless(service, &req->flow, req->destination);
	if (stateless)
		return stateless;
	/* In a handover, a SYN may have to wait instead of replacing an ended entry (sync_awaits_order()). */
	if (unlikely(service->flags & SERVICE_LOGGED || config.knobs & KNOB_AWAITING_SYNC))
		return 0;
	embryo_prefetch(req->flow.hash);
	conn_filter_prefetch(req->flow.hash, READ_ONCE(config.active_filter));
	if (service->flags & SERVICE_REDISPATCH && config.nat_servers)
		handshake_prefetch(&req->flow);
	if (is_fnat)
		conn_lport_prefetch_embryo(req->flow.hash);
	req->event = EV_SYN;
	req->protocol = IPPROTO_TCP;
	req->rescheduled = 0;
	req->template_lock = 0;
	req->from_icmp = 0;
	req->had_entry = 0;
	req->lookup_skipped = 1;
	req->server_lost = 0;
	req->is_syn_ack = 0;
	req->call_id_hash = 0;
	real_idx = conn_open(req);
	if (real_idx <= 0)
		return 0;
	if (service->flags & SERVICE_REDISPATCH) {
		req->has_data = 0;
		if (unlikely(config.knobs & KNOB_SECURE_TCP))
			redispatch_set_half_open(req);
		redispatch_begin_handshake(pkt->ctx, &req->flow, real_idx,
					   sizeof(struct ethhdr) + fast_ip_header_len(pkt),
					   HANDSHAKE_NEW);
	}
	return real_idx;
}

#endif

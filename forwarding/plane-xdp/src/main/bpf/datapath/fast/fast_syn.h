/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_syn: the fast path for a SYN to a service without limits on new connections.
 *
 * in:       the frame's headers, the service at its destination
 * out:      its server; a half-open entry, except in a SYN flood; counts
 * maps:     service_table, services, reals (read); those of connection
 * verdicts: none; 0: not a fast-path packet: process it from the start in the full program
 */
#ifndef SLUICE_FAST_SYN_H
#define SLUICE_FAST_SYN_H

#include "fast_lookup.h"

/* Added to a server's number: there is no entry, and the packet is counted by itself. */
#define REAL_IDX_STATELESS (1U << STATE_SHIFT)

/* Counts a packet to this server. conn: its entry; without one, meta may have REAL_IDX_STATELESS. */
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

/* In a SYN flood: the server that the scheduler names for this client, with REAL_IDX_STATELESS; 0: make an entry. */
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
 * Opens a connection. The server's number; 0: leave it to the full program, which repeats all checks. So
 * nothing is called here that counts its calls. In a flood each SYN comes here, so only the fields that are
 * read are written: conn_request_init() would take a tenth longer.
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
			      SERVICE_SYNPROXY) ||
	    config.features & NO_FAST_PATH || service->rate_limit || service->client_rate_limit ||
	    READ_ONCE(config.drop_rate))
		return 0;
	if (service->flags & SERVICE_REDISPATCH && pkt->ip_bytes > pkt->header_len)
		return 0;
	fast_flow_init(&req->flow, pkt, service_idx, endpoint);
	req->destination = pkt_destination_hash(pkt);
	stateless = fast_schedule_stateless(service, &req->flow, req->destination);
	if (stateless)
		return stateless;
	if (unlikely(service->flags & SERVICE_LOGGED))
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

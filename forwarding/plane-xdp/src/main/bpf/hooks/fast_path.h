/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The fast path of both hooks. The hook defines what differs: CTX_HOOK, CTX_TYPE, CTX_ACT_DROP, ctx_pass,
 * CTX_HOP_FLAGS, ctx_call_slow_path, ctx_call_fnat_request, and how a frame is measured, rewritten and sent (xdp_write.h, tc_write.h).
 */
#ifndef SLUICE_FAST_PATH_H
#define SLUICE_FAST_PATH_H

#include "../datapath/fast/fast_reply.h"
#include "../datapath/fast/fast_transition.h"
#include "../datapath/fast/fast_syn.h"
#include "../datapath/sync/sync_record.h"
#include "fast_fnat.h"

/* Rewrites the packet for its server, by whatever method; 0: that failed. */
static __always_inline bool fast_rewrite(struct packet *pkt, __u32 real_idx, struct next_hop *hop,
					 __u32 method)
{
	struct tunnel *tunnel;
	int csum_complete;

	if (method == METHOD_DR) {
		eth_write_macs(pkt->data, hop);
		return true;
	}
	csum_complete = ctx_csum_is_complete(pkt);
	if (method == METHOD_TUN) {
		tunnel = TABLE_AT(tunnels, real_idx);
		if (csum_complete && encap_is_ipip(tunnel, pkt->family))
			return ctx_encap_ipip(pkt->ctx, pkt->ip, tunnel, hop, pkt->family);
		eth_write_macs(pkt->data, hop);
		return ctx_encap(pkt->ctx, real_idx);
	}
	eth_write_macs(pkt->data, hop);
	rewrite_destination(pkt);
	ctx_nat_l4(pkt, csum_complete);
	return true;
}

/* Sends a client's packet that has been counted, and whose server fast_can_forward(). */
static __always_inline int fast_send(struct packet *pkt, __u32 real_idx, struct next_hop *hop,
				     __u32 method)
{
	pkt_decrement_ttl(pkt);
	ctx_csum_hop_limit(pkt->ctx, pkt->family);
	if (!fast_rewrite(pkt, real_idx, hop, method))
		return CTX_ACT_DROP;
	return ctx_redirect(pkt->ctx, hop->ifindex);
}

/*
 * Forwards a client's packet to its server, by whatever method, or TO_SLOW_PATH. conn: the entry; 0: the
 * connection is new.
 */
static __always_inline int fast_forward_request(CTX_TYPE *ctx, void *data, __u32 family,
						struct conn *conn, __u32 meta)
{
	__u64 real_idx = MASK_INDEX_reals(meta);
	struct packet pkt = { .ctx = ctx, .gso_size = ctx_gso_size(ctx) };
	struct real *real = TABLE_AT(reals, real_idx);
	struct next_hop *hop;
	__u32 method;

	if (!real)
		return TO_SLOW_PATH;
	fast_parse(&pkt, family, data);
	pkt.real = real;
	method = READ_ONCE(real->method); /* Java may change it at any moment */
	hop = real_hop(real);
	if (!fast_can_forward(&pkt, real, hop, method) ||
	    (conn && !fast_refresh_conn(conn, meta, clock_now())) ||
	    !fast_count_request(conn, meta, real_idx, pkt.ip_bytes))
		return TO_SLOW_PATH;
	return fast_send(&pkt, real_idx, hop, method);
}

/* Static, like the other functions here: the verifier knows from the caller that the headers are there. */
static __noinline int fast_forward_request4(CTX_TYPE *ctx, void *data, struct conn *conn,
					    __u32 meta)
{
	return fast_forward_request(ctx, data, FAMILY_IPV4, conn, meta);
}

static __noinline int fast_forward_request6(CTX_TYPE *ctx, void *data, struct conn *conn,
					    __u32 meta)
{
	return fast_forward_request(ctx, data, FAMILY_IPV6, conn, meta);
}

/* Sends a segment whose entry has changed. Its headers are read again: before Linux 6.9 the stack has no room for them. */
static __always_inline int fast_send_after_transition(CTX_TYPE *ctx, __u32 family, __u64 real_idx,
						      struct next_hop *hop, __u32 method)
{
	void *data = (void *)CTX_FIELD(ctx, data), *end = (void *)CTX_FIELD(ctx, data_end);
	struct packet pkt = { .ctx = ctx,
			      .gso_size = ctx_gso_size(ctx),
			      .real = TABLE_AT_MASKED(reals, real_idx) };

	if (!pkt.real || data + (family == FAMILY_IPV6 ? FAST_MIN_FRAME6 : FAST_MIN_FRAME4) > end)
		return CTX_ACT_DROP;
	fast_parse(&pkt, family, data);
	pkt.protocol = IPPROTO_TCP;
	stats_count_fast_packet(real_idx, pkt.ip_bytes);
	return fast_send(&pkt, real_idx, hop, method);
}

/* A client's segment without a SYN that may change its entry, or TO_SLOW_PATH. The caller has classified it. */
static __always_inline int fast_transition(CTX_TYPE *ctx, __u32 family)
{
	void *data = (void *)CTX_FIELD(ctx, data), *end = (void *)CTX_FIELD(ctx, data_end);
	struct packet pkt = { .ctx = ctx, .gso_size = ctx_gso_size(ctx) };
	struct conn_request *req = conn_request_scratch();
	__u32 service_idx, meta, method;
	enum conn_table table;
	struct conn *conn;
	struct next_hop *hop;
	__u64 endpoint;

	if (!req || data + (family == FAMILY_IPV6 ? FAST_MIN_FRAME6 : FAST_MIN_FRAME4) > end)
		return TO_SLOW_PATH;
	fast_parse(&pkt, family, data);
	if (pkt.protocol != IPPROTO_TCP || ((struct tcphdr *)pkt.l4)->doff < 5)
		return TO_SLOW_PATH;
	endpoint = fast_destination_key(&pkt);
	service_idx = fast_confirm_service(&pkt, svc_lookup_fast(endpoint));
	if (!service_idx || fast_is_fnat_service(endpoint))
		return TO_SLOW_PATH;
	fast_conn_request_init(req, &pkt, service_idx, endpoint);
	conn = fast_find_transition_conn(&pkt, &req->flow, &table, &meta);
	pkt.real = conn ? TABLE_AT(reals, meta) : NULL;
	if (!pkt.real)
		return TO_SLOW_PATH;
	method = READ_ONCE(pkt.real->method);
	hop = real_hop(pkt.real);
	/* Nothing may fail once the entry has changed: the stages would change it again. */
	if (!fast_can_forward(&pkt, pkt.real, hop, method) ||
	    conn_is_expired(meta, req->flow.now - READ_ONCE(conn->last_seen)) ||
	    !conn_update_on_request(req, table, conn, meta, pkt.real))
		return TO_SLOW_PATH;
	if (req->should_promote)
		conn_promote(req);
	return fast_send_after_transition(ctx, family, MASK_INDEX_reals(meta), hop, method);
}

/* Not static, so that they are verified once, and not for each caller. */
__noinline int fast_transition4(CTX_TYPE *ctx)
{
	return fast_transition(ctx, FAMILY_IPV4);
}

__noinline int fast_transition6(CTX_TYPE *ctx)
{
	return fast_transition(ctx, FAMILY_IPV6);
}

/* A NAT server's reply, or TO_SLOW_PATH. */
static __always_inline int fast_nat_reply(CTX_TYPE *ctx, void *data, __u32 family, __u32 real_idx)
{
	struct packet pkt = {
		.ctx = ctx,
		.ingress = ctx_ingress_ifindex(ctx),
		.gso_size = ctx_gso_size(ctx),
	};
	struct route *route;
	int csum_complete;

	fast_parse(&pkt, family, data);
	route = fast_prepare_nat_reply(&pkt, real_idx);
	if (!route)
		return TO_SLOW_PATH;
	csum_complete = ctx_csum_is_complete(&pkt);
	eth_write_macs(data, route->dmac);
	rewrite_finish_reply(&pkt);
	ctx_csum_hop_limit(ctx, family);
	ctx_nat_l4(&pkt, csum_complete);
	return bpf_redirect(route->ifindex, 0);
}

static __noinline int fast_nat_reply4(CTX_TYPE *ctx, void *data, __u32 real_idx)
{
	return fast_nat_reply(ctx, data, FAMILY_IPV4, real_idx);
}

static __noinline int fast_nat_reply6(CTX_TYPE *ctx, void *data, __u32 real_idx)
{
	return fast_nat_reply(ctx, data, FAMILY_IPV6, real_idx);
}

/* Is the packet certainly for no service? There may be services that its address and port do not show. */
static __always_inline bool fast_is_for_no_service(__u32 candidate_idx)
{
	return !candidate_idx && !(config.features & (WILDCARD_FEATURES | FEATURE_TRACE));
}

/*
 * Makes the SYN of a new connection ready for PROGRAM_FNAT_REQUEST, as the stages do with full NAT: TO_FNAT_REQUEST, or
 * TO_SLOW_PATH.
 */
static __always_inline int fast_fnat_syn(CTX_TYPE *ctx, void *data, __u32 family, __u32 real_idx)
{
	struct packet pkt = { .ctx = ctx, .gso_size = ctx_gso_size(ctx) };
	struct fnat_request *fnat = fnat_request_scratch();
	struct conn_request *req = conn_request_scratch();
	struct next_hop *hop;

	pkt.real = TABLE_AT(reals, real_idx);
	if (!fnat || !req || !pkt.real || real_idx & REAL_IDX_STATELESS || !pkt.real->port ||
	    pkt.real->family != family ||
	    pkt.real->flags & (REAL_REMOVED | REAL_BY_ROUTE | REAL_LOST) || !real_is_fnat(real_idx))
		return TO_SLOW_PATH;
	fast_parse(&pkt, family, data);
	hop = real_hop(pkt.real);
	if ((hop->flags & CTX_HOP_FLAGS) != HOP_RESOLVED || pkt.gso_size ||
	    pkt.header_len > pkt.ip_bytes || !pkt_fits_mtu(&pkt, hop->flags >> HOP_MTU_SHIFT))
		return TO_SLOW_PATH;
	fnat->flow = req->flow;
	fnat->real_idx = real_idx;
	fnat->l3 = sizeof(struct ethhdr);
	fnat->l4 = sizeof(struct ethhdr) + fast_ip_header_len(&pkt);
	fnat->header_len = pkt.header_len;
	fnat->ip_bytes = pkt.ip_bytes;
	fnat->ifindex = hop->ifindex;
	fnat->resolve_idx = 0;
	fnat->frag_mtu = 0;
	fnat->protocol = IPPROTO_TCP;
	fnat->event = EV_SYN;
	fnat->frag_id = 0;
	stats_count_in(real_idx, pkt.ip_bytes);
	pkt_decrement_ttl(&pkt);
	ctx_csum_hop_limit(ctx, family);
	fast_rewrite(&pkt, real_idx, hop, METHOD_NAT);
	return TO_FNAT_REQUEST;
}

/* Functions of their own: opening a connection needs the rest of the stack. */
static __noinline int fast_fnat_syn4(CTX_TYPE *ctx, void *data, __u32 real_idx)
{
	return fast_fnat_syn(ctx, data, FAMILY_IPV4, real_idx);
}

static __noinline int fast_fnat_syn6(CTX_TYPE *ctx, void *data, __u32 real_idx)
{
	return fast_fnat_syn(ctx, data, FAMILY_IPV6, real_idx);
}

static __always_inline bool fast_real_uses_lports(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return fnat_has_tables() && real && real->flags & REAL_FNAT;
}

/* A SYN; TO_SLOW_PATH or TO_FNAT_REQUEST. */
static __always_inline int fast_syn(CTX_TYPE *ctx, void *data, __u32 family)
{
	__u32 candidate_idx, service_idx, real_idx;
	struct packet pkt;
	__u64 endpoint;

	fast_parse(&pkt, family, data);
	endpoint = fast_destination_key(&pkt);
	candidate_idx = svc_lookup(endpoint);
	service_idx = fast_confirm_service(&pkt, candidate_idx);
	if (!service_idx) {
		if (!fast_is_for_no_service(candidate_idx) ||
		    (config.nat_servers && fast_find_nat_real(&pkt)))
			return TO_SLOW_PATH;
		return ctx_pass(ctx, VERDICT_NO_SERVICE);
	}
	pkt.ctx = ctx;
	real_idx = fast_open_conn(&pkt, service_idx, endpoint, fast_is_fnat_service(endpoint));
	if (real_idx && fast_real_uses_lports(real_idx))
		return family == FAMILY_IPV6 ? fast_fnat_syn6(ctx, data, real_idx)
					     : fast_fnat_syn4(ctx, data, real_idx);
	if (!real_idx ||
	    (sync_records_enabled() && !(real_idx & REAL_IDX_STATELESS) &&
	     !real_replies_pass_here(real_idx) && !sync_skips_record(service_idx, clock_now())))
		return TO_SLOW_PATH;
	return fast_forward_request(ctx, data, family, NULL, real_idx);
}

static __noinline int fast_syn4(CTX_TYPE *ctx, void *data)
{
	return fast_syn(ctx, data, FAMILY_IPV4);
}

static __noinline int fast_syn6(CTX_TYPE *ctx, void *data)
{
	return fast_syn(ctx, data, FAMILY_IPV6);
}

/* A packet to an address and port without a service: perhaps a NAT server's reply. */
static __always_inline int fast_no_service(CTX_TYPE *ctx, void *data, __u32 family,
					   __u32 candidate_idx)
{
	struct packet pkt;
	__u32 real_idx;
	int action;

	if (config.features & NO_FAST_PATH)
		return TO_SLOW_PATH;
	OPTIMIZER_HIDE_VAR(data); /* else clang keeps the headers for this in registers that requests need */
	fast_parse(&pkt, family, data);
	real_idx = config.nat_servers ? fast_find_nat_real(&pkt) : 0;
	if (!real_idx && fast_is_for_no_service(candidate_idx))
		return ctx_pass(ctx, VERDICT_NO_SERVICE);
	if (real_idx && !fast_real_uses_lports(real_idx)) {
		action = family == FAMILY_IPV6 ? fast_nat_reply6(ctx, data, real_idx)
					       : fast_nat_reply4(ctx, data, real_idx);
		if (likely(action != TO_SLOW_PATH))
			return action;
	}
	if (!(config.features & FEATURE_FNAT))
		return TO_SLOW_PATH;
	return family == FAMILY_IPV6 ? fast_fnat_reply6(ctx) : fast_fnat_reply4(ctx);
}

/* A packet that needs more than new MACs, or TO_SLOW_PATH. One call for each method: a return takes as long as the rest. */
static __always_inline int fast_forward_rewritten(CTX_TYPE *ctx, void *data, __u32 family,
						  struct real *real, struct conn *conn, __u32 meta)
{
	if (fnat_has_tables() && real->flags & REAL_FNAT)
		return family == FAMILY_IPV6 ? fast_fnat_request6(ctx, data, conn, meta)
					     : fast_fnat_request4(ctx, data, conn, meta);
	return family == FAMILY_IPV6 ? fast_forward_request6(ctx, data, conn, meta)
				     : fast_forward_request4(ctx, data, conn, meta);
}

/* Result of a slower path; TO_SLOW_PATH continues in the full program. */
static __always_inline int fast_or_slow_path(CTX_TYPE *ctx, __u32 family, int action)
{
	return action != TO_SLOW_PATH ? action : ctx_call_slow_path(ctx, family);
}

/* The same for a client's packet, which may only have to change its entry. */
static __always_inline int fast_or_transition(CTX_TYPE *ctx, __u32 family, int action)
{
	if (action == TO_SLOW_PATH)
		action = family == FAMILY_IPV6 ? fast_transition6(ctx) : fast_transition4(ctx);
	return fast_or_slow_path(ctx, family, action);
}

/* A data packet of this entry: sent here with direct routing, else by a call. */
static __always_inline int fast_forward_established(CTX_TYPE *ctx, struct packet *pkt,
						    struct conn *conn, __u32 meta, __u32 now)
{
	__u64 real_idx = MASK_INDEX_reals(meta);
	struct real *real = TABLE_AT_MASKED(reals, real_idx);
	__u32 family = pkt->family, dr_mtu, ifindex;
	struct dr_hop *dr_hop;

	if (!real)
		return ctx_call_slow_path(ctx, family);
	dr_hop = &real->dr_hop;
	dr_mtu = READ_ONCE(dr_hop->mtu[CTX_HOOK]);
	if (unlikely(pkt->ip_bytes > dr_mtu))
		return fast_or_transition(
			ctx, family,
			fast_forward_rewritten(ctx, pkt->data, family, real, conn, meta));
	if (unlikely((!fast_refresh_conn(conn, meta, now) &&
		      !fast_refresh_closing_conn(conn, meta, now)) ||
		     !stats_count_fast_packet(real_idx, pkt->ip_bytes)))
		return fast_or_transition(ctx, family, TO_SLOW_PATH);
	dr_hop = ADDR_DEP(dr_hop, dr_mtu);
	ifindex = READ_ONCE(dr_hop->ifindex);
	pkt_decrement_ttl(pkt);
	ctx_csum_hop_limit(ctx, family);
	eth_write_macs(pkt->data, dr_hop);
	return ctx_redirect(ctx, ifindex);
}

/* A data packet to a service with full NAT: without a call, and with one hash for entry and port. */
static __always_inline int fast_forward_fnat(CTX_TYPE *ctx, void *data, __u32 family,
					     __u32 service_idx, __u64 endpoint)
{
	struct packet pkt;
	struct flow flow;
	struct conn *conn;
	struct real *real;
	__u32 meta;

	fast_parse(&pkt, family, data);
	flow.key = fast_client_key(&pkt, pkt_saddr(&pkt), pkt.source_port);
	flow_set_endpoint(&flow, service_idx, endpoint);
	conn_lport_prefetch(&flow);
	conn = fast_find_conn(&pkt, &flow, pkt_saddr(&pkt), &meta);
	real = conn ? TABLE_AT(reals, meta) : NULL;
	if (!real)
		return ctx_call_slow_path(ctx, family);
	if (likely(real->flags & REAL_FNAT))
		return fast_or_slow_path(ctx, family,
					 fast_fnat_request(ctx, data, family, &flow, conn, meta));
	return fast_forward_established(ctx, &pkt, conn, meta, clock_now());
}

/*
 * Data packets with direct routing are handled here, others in functions of their own, which leave the
 * registers to this one.
 */
static __always_inline int fast_process(CTX_TYPE *ctx, void *data, __u32 family)
{
	__u32 now = clock_now(), candidate_idx, service_idx, meta;
	__u64 endpoint;
	enum fast_kind kind;
	struct packet pkt;
	struct conn *conn;

	fast_parse(&pkt, family, data);
	pkt.frame_bytes = ctx_frame_len(ctx);
	kind = fast_classify(&pkt);
	if (unlikely(kind != FAST_DATA)) {
		int action;

		if (kind == NOT_FAST)
			return ctx_call_slow_path(ctx, family);
		if (kind == FAST_FIN_OR_RST)
			return fast_or_transition(ctx, family, TO_SLOW_PATH);
		action = family == FAMILY_IPV6 ? fast_syn6(ctx, data) : fast_syn4(ctx, data);
		if (fnat_has_tables() && action == TO_FNAT_REQUEST)
			return ctx_call_fnat_request(ctx, family);
		return fast_or_slow_path(ctx, family, action);
	}
	endpoint = fast_destination_key(&pkt);
	candidate_idx = svc_lookup_fast(endpoint);
	service_idx = fast_confirm_service(&pkt, candidate_idx);
	if (unlikely(!service_idx))
		return fast_or_slow_path(ctx, family,
					 fast_no_service(ctx, data, family, candidate_idx));
	if (unlikely(fast_is_fnat_service(endpoint)))
		return fast_forward_fnat(ctx, data, family, service_idx, endpoint);
	conn = fast_find_request_conn(&pkt, service_idx, endpoint, &meta);
	if (unlikely(!conn)) {
		fast_prefetch_for_promotion(data, family);
		return fast_or_transition(ctx, family, TO_SLOW_PATH);
	}
	return fast_forward_established(ctx, &pkt, conn, meta, now);
}

#endif

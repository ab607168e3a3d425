/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_path: forwards the common packets, above all those of established connections, with as little work as possible.
 *
 * This code is compiled into the entry program of both hooks (XDP and tc). All other packets take the slow path, the
 * complete pipeline (datapath/packet/pipeline.h), which is a separate program. A function that cannot handle a packet
 * leaves it unchanged and returns TO_SLOW_PATH. ctx_call_slow_path() then tail-calls the slow path, which starts from
 * the beginning.
 *
 * A packet of an established IPv4 connection with direct routing takes these steps:
 *
 * 1. sluice_xdp() or sluice_tc(), the hook's entry program, checks that the frame is addressed to this device and has
 *    an IP header without options. It calls fast_process(), at the end of this file.
 * 2. fast_parse() locates the headers, and fast_classify() recognizes a data packet. A SYN branches off to fast_syn(),
 *    and a FIN or reset to fast_transition(). A fragment, an expiring TTL or another protocol than TCP and UDP branches
 *    off to the slow path.
 * 3. svc_lookup_fast() finds the service by destination address, port and protocol. A packet without a service branches
 *    off to fast_no_service(), which handles the replies of NAT and full NAT servers. A packet for a full NAT service
 *    branches off to fast_forward_fnat().
 * 4. fast_find_request_conn() finds the connection entry, which names the real server. A packet without an entry
 *    branches off to fast_transition(), because it may be the ACK that completes a handshake, and from there to the
 *    slow path.
 * 5. fast_forward_established() compares the packet's length with the MTU in the server's dr_hop, a copy of its next
 *    hop for direct routing. NAT and tunnel packets branch off here, to fast_forward_rewritten(), because the daemon
 *    sets that MTU to 0 for every server that needs more than new MAC addresses.
 * 6. fast_refresh_conn() updates the entry's time, and stats_count_fast_packet() counts the packet. If the entry's
 *    state has to change, the packet branches off to fast_transition().
 * 7. pkt_decrement_ttl() and eth_write_macs() rewrite the frame, and ctx_redirect() sends it to the server.
 *
 * IPv6 takes the same steps. `family` is always a compile-time constant, so a function that is not inlined exists
 * twice, with the suffixes 4 and 6.
 *
 * The including file defines what differs between the hooks: CTX_HOOK, CTX_TYPE, CTX_ACT_DROP, CTX_HOP_FLAGS,
 * ctx_pass(), ctx_call_slow_path() and ctx_call_fnat_request(). xdp_write.h and tc_write.h define the other ctx_
 * functions, which measure, rewrite and send a frame.
 */
#ifndef SLUICE_FAST_PATH_H
#define SLUICE_FAST_PATH_H

#include "../datapath/fast/fast_reply.h"
#include "../datapath/fast/fast_transition.h"
#include "../datapath/fast/fast_syn.h"
#include "../datapath/sync/sync_record.h"
#include "fast_fnat.h"

/*
 * Rewrites a client's packet for its server. Every forwarding method writes the next hop's MAC addresses. METHOD_TUN
 * also adds the tunnel header, and METHOD_NAT replaces the destination address and port. Returns false if the tunnel
 * header could not be added.
 */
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

/*
 * Decrements the TTL of a client's packet, rewrites the packet and sends it to its server. The caller has counted the
 * packet and checked fast_can_forward(). Returns the hook's action.
 */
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
 * Forwards a client's packet by direct routing, NAT or a tunnel. Returns the hook's action, or TO_SLOW_PATH.
 *
 * `conn` is the connection entry, and `meta` is the entry's word that packs the real server's index and the state. The
 * index is in the low bits, which MASK_INDEX_reals() extracts. For the SYN of a new connection, `conn` is NULL and
 * `meta` is the result of fast_open_conn().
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
	/* Only TCP has SYNs. Without the code for other protocols, the SYN's function needs less stack. */
	if (__builtin_constant_p(!conn) && !conn)
		pkt.protocol = IPPROTO_TCP;
	pkt.real = real;
	method = READ_ONCE(real->method); /* Read only once, because the daemon may change it at any time. */
	hop = real_hop(real);
	if (!fast_can_forward(&pkt, real, hop, method) ||
	    (conn && !fast_refresh_conn(conn, meta, clock_now())) ||
	    !fast_count_request(conn, meta, real_idx, pkt.ip_bytes))
		return TO_SLOW_PATH;
	return fast_send(&pkt, real_idx, hop, method);
}

/*
 * These functions are static, like most in this file. The verifier checks a static function in its caller's context,
 * and so knows that the headers lie within the packet.
 */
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

/*
 * Counts and sends a segment that fast_can_forward() has accepted earlier. Returns the hook's action. The headers are
 * parsed again, because before Linux 6.9 the stack is too small to keep them in the meantime.
 */
static __always_inline int fast_send_checked(CTX_TYPE *ctx, __u32 family, __u64 real_idx,
					     struct next_hop *hop, __u32 method)
{
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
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

/*
 * Handles a client's TCP segment that may change the state of its connection: the ACK that completes the handshake, a
 * FIN, a reset, or a segment that follows one of these. Updates the entry, moves it from the table of half-open
 * connections to the main table if the handshake is complete, and forwards the segment. fast_classify() must have
 * accepted the packet, and it must not be a SYN. Returns the hook's action, or TO_SLOW_PATH.
 */
static __always_inline int fast_transition(CTX_TYPE *ctx, __u32 family)
{
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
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
	/*
	 * All checks come before the update. Once the entry has changed, the packet must not take the slow path, which
	 * would change the entry a second time.
	 */
	if (!fast_can_forward(&pkt, pkt.real, hop, method) ||
	    conn_is_expired(meta, req->flow.now - READ_ONCE(conn->last_seen)) ||
	    !conn_update_on_request(req, table, conn, meta, pkt.real))
		return TO_SLOW_PATH;
	if (req->should_promote)
		conn_promote(req);
	return fast_send_checked(ctx, family, MASK_INDEX_reals(meta), hop, method);
}

/* These two functions are global, so that the verifier checks each of them once and not at every call site. */
__noinline int fast_transition4(CTX_TYPE *ctx)
{
	return fast_transition(ctx, FAMILY_IPV4);
}

__noinline int fast_transition6(CTX_TYPE *ctx)
{
	return fast_transition(ctx, FAMILY_IPV6);
}

/*
 * Forwards a reply of the NAT server real_idx to its client, with the VIP and the service's port as its source. Returns
 * the hook's action, or TO_SLOW_PATH.
 */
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

/*
 * Returns whether the packet certainly belongs to no service. candidate_idx is the result of the exact lookup by
 * address and port. That lookup misses the services for firewall marks, FTP and all ports, so the result is false while
 * any of them exists. It is also false while packets are traced.
 */
static __always_inline bool fast_is_for_no_service(__u32 candidate_idx)
{
	return !candidate_idx && !(config.features & (WILDCARD_FEATURES | FEATURE_TRACE));
}

/*
 * Prepares the SYN of a new full NAT connection in the same way as the slow path: rewrites its destination as for NAT,
 * and fills in the per-CPU struct fnat_request. Returns TO_FNAT_REQUEST, after which the caller tail-calls
 * PROGRAM_FNAT_REQUEST to allocate a local port and rewrite the source. Returns TO_SLOW_PATH if the SYN is a special
 * case.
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

/* These functions are not inlined into fast_syn(), because opening a connection needs the rest of its stack. */
static __noinline int fast_fnat_syn4(CTX_TYPE *ctx, void *data, __u32 real_idx)
{
	return fast_fnat_syn(ctx, data, FAMILY_IPV4, real_idx);
}

static __noinline int fast_fnat_syn6(CTX_TYPE *ctx, void *data, __u32 real_idx)
{
	return fast_fnat_syn(ctx, data, FAMILY_IPV6, real_idx);
}

/*
 * Returns whether the server's connections get a local port, a source port that the director allocates. They do with
 * full NAT, and with NAT behind the SYN proxy.
 */
static __always_inline bool fast_real_uses_lports(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return fnat_has_tables() && real && real->flags & REAL_FNAT;
}

/*
 * Forwards the SYN of a new connection by direct routing or a tunnel, and sends the peers its sync record unless they
 * need none. The flow is in conn_request_scratch(). Returns the hook's action, or TO_SLOW_PATH.
 *
 * tc clones the segment before it is rewritten, and XDP hands the rewritten segment to tc. So each hook implements only
 * one of the two calls around the forwarding.
 */
static __always_inline int fast_recorded_syn(CTX_TYPE *ctx, __u32 family, __u32 real_idx)
{
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
	struct packet pkt = { .ctx = ctx, .gso_size = ctx_gso_size(ctx) };
	struct conn_request *req = conn_request_scratch();
	struct next_hop *hop;
	int has_record, action;
	__u32 method;

	pkt.real = TABLE_AT(reals, real_idx);
	if (!req || !pkt.real ||
	    data + (family == FAMILY_IPV6 ? FAST_MIN_FRAME6 : FAST_MIN_FRAME4) > end)
		return TO_SLOW_PATH;
	fast_parse(&pkt, family, data);
	pkt.protocol = IPPROTO_TCP;
	method = READ_ONCE(pkt.real->method);
	hop = real_hop(pkt.real);
	/* All checks come before the record, because the slow path would send a second one. */
	if (!fast_can_forward(&pkt, pkt.real, hop, method))
		return TO_SLOW_PATH;
	has_record = sync_prepare_record(&req->flow, 0);
	if (has_record)
		ctx_record_before_rewrite(ctx);
	action = fast_send_checked(ctx, family, MASK_INDEX_reals(real_idx), hop, method);
	return has_record ? ctx_record_after_rewrite(ctx, hop->ifindex, action) : action;
}

/* These two functions are global, so that the verifier checks each of them once. */
__noinline int fast_recorded_syn4(CTX_TYPE *ctx, __u32 real_idx)
{
	return fast_recorded_syn(ctx, FAMILY_IPV4, real_idx);
}

__noinline int fast_recorded_syn6(CTX_TYPE *ctx, __u32 real_idx)
{
	return fast_recorded_syn(ctx, FAMILY_IPV6, real_idx);
}

/*
 * Handles a SYN: looks up its service, schedules a server, creates the connection entry and forwards the packet.
 * Returns the hook's action, TO_SLOW_PATH or TO_FNAT_REQUEST.
 */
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
	if (!real_idx)
		return TO_SLOW_PATH;
	if (sync_records_enabled() && !(real_idx & REAL_IDX_STATELESS) &&
	    !real_replies_pass_here(real_idx))
		return family == FAMILY_IPV6 ? fast_recorded_syn6(ctx, real_idx)
					     : fast_recorded_syn4(ctx, real_idx);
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

/*
 * Handles a data packet whose destination matches no service. Forwards it if it is the reply of a NAT or full NAT
 * server, and passes it to the kernel if it certainly does not concern the data plane. Returns the hook's action, or
 * TO_SLOW_PATH.
 */
static __always_inline int fast_no_service(CTX_TYPE *ctx, void *data, __u32 family,
					   __u32 candidate_idx)
{
	struct packet pkt;
	__u32 real_idx;
	int action;

	if (config.features & NO_FAST_PATH)
		return TO_SLOW_PATH;
	/* Otherwise clang keeps header fields for this branch in registers that the path of requests needs. */
	OPTIMIZER_HIDE_VAR(data);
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

/*
 * Forwards a client's packet that needs more than new MAC addresses, as with NAT, full NAT or a tunnel. Returns the
 * hook's action, or TO_SLOW_PATH. Each method takes only one function call, because returning from a function takes as
 * long as the rest of the work.
 */
static __always_inline int fast_forward_rewritten(CTX_TYPE *ctx, void *data, __u32 family,
						  struct real *real, struct conn *conn, __u32 meta)
{
	if (fnat_has_tables() && real->flags & REAL_FNAT)
		return family == FAMILY_IPV6 ? fast_fnat_request6(ctx, data, conn, meta)
					     : fast_fnat_request4(ctx, data, conn, meta);
	return family == FAMILY_IPV6 ? fast_forward_request6(ctx, data, conn, meta)
				     : fast_forward_request4(ctx, data, conn, meta);
}

/* Returns `action`, or tail-calls the slow path if `action` is TO_SLOW_PATH. */
static __always_inline int fast_or_slow_path(CTX_TYPE *ctx, __u32 family, int action)
{
	return action != TO_SLOW_PATH ? action : ctx_call_slow_path(ctx, family);
}

/*
 * Like fast_or_slow_path(), but tries fast_transition() first, because a client's packet may only need a change of its
 * connection's state.
 */
static __always_inline int fast_or_transition(CTX_TYPE *ctx, __u32 family, int action)
{
	if (action == TO_SLOW_PATH)
		action = family == FAMILY_IPV6 ? fast_transition6(ctx) : fast_transition4(ctx);
	return fast_or_slow_path(ctx, family, action);
}

/*
 * Forwards a client's data packet whose connection entry has been found. Direct routing is handled inline, and the
 * other methods by a function call. Returns the hook's action.
 */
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
	/*
	 * This is more than an MTU check: NAT and tunnel packets branch off here, too. The daemon sets dr_hop.mtu to 0
	 * unless the server uses direct routing and can be reached from this hook. One comparison thus catches NAT,
	 * full NAT, tunnels, a removed server, an unresolved next hop, and a packet that really exceeds the MTU.
	 */
	if (unlikely(pkt->ip_bytes > dr_mtu))
		return fast_or_transition(
			ctx, family,
			fast_forward_rewritten(ctx, pkt->data, family, real, conn, meta));
	if (unlikely((!fast_refresh_conn(conn, meta, now) &&
		      !fast_refresh_closing_conn(conn, meta, now)) ||
		     !stats_count_fast_packet(real_idx, pkt->ip_bytes)))
		return fast_or_transition(ctx, family, TO_SLOW_PATH);
	/* The MAC addresses are valid only while the MTU is not 0, so they must be read after it. */
	dr_hop = ADDR_DEP(dr_hop, dr_mtu);
	ifindex = READ_ONCE(dr_hop->ifindex);
	pkt_decrement_ttl(pkt);
	ctx_csum_hop_limit(ctx, family);
	eth_write_macs(pkt->data, dr_hop);
	return ctx_redirect(ctx, ifindex);
}

/*
 * Forwards a client's data packet for a full NAT service. Everything is inlined, and one hash locates both the
 * connection entry and its local port. If the connection's server turns out to use another method, the packet continues
 * in fast_forward_established(). Returns the hook's action.
 */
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
 * The entry point of the fast path. The caller has checked that the frame holds IPv4 without options or IPv6, and that
 * FAST_MIN_FRAME4 or FAST_MIN_FRAME6 bytes are readable. Returns the hook's action, unless it tail-calls another
 * program.
 *
 * Data packets with direct routing are handled inline. Other cases go to separate functions, so that they do not
 * compete with the common case for registers.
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

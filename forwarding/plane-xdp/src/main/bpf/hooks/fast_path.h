/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The fast path of both hooks. The hook defines what differs: HOOK, HOOK_CTX, HOOK_DROP, hook_pass,
 * HOOK_HOP_FLAGS, hook_stages, hook_source, and how a frame is measured, rewritten and sent (xdp_write.h, tc_write.h).
 */
#ifndef SLUICE_FAST_PATH_H
#define SLUICE_FAST_PATH_H

#include "../stages/fast_reply.h"
#include "../stages/fast_step.h"
#include "../stages/fast_syn.h"
#include "../stages/record.h"
#include "fast_full_nat.h"

/* Rewrites the packet for its server, by whatever method; 0: that failed. */
static __always_inline int hook_fast_rewrite(struct packet *p, __u32 number, struct hop *hop,
					     __u32 method)
{
	struct tunnel *t;
	int complete;

	if (method == METHOD_DR) {
		write_macs(p->data, hop);
		return 1;
	}
	complete = hook_is_checksum_complete(p);
	if (method == METHOD_TUN) {
		t = AT(tunnels, number);
		if (complete && is_plain_tunnel(t, p->family))
			return hook_wrap_plain(p->ctx, p->ip, t, hop, p->family);
		write_macs(p->data, hop);
		return hook_wrap(p->ctx, number);
	}
	write_macs(p->data, hop);
	set_destination(p);
	hook_fast_translate(p, complete);
	return 1;
}

/* Sends a client's packet that has been counted, and whose server is_reachable(). */
static __always_inline int hook_fast_send(struct packet *p, __u32 number, struct hop *hop, __u32 method)
{
	decrement_hops(p);
	hook_sum_hops(p->ctx, p->family);
	if (!hook_fast_rewrite(p, number, hop, method))
		return HOOK_DROP;
	return hook_send(p->ctx, hop->ifindex);
}

/*
 * Forwards a client's packet to its server, by whatever method, or TO_STAGES. c: the entry; 0: the
 * connection is new.
 */
static __always_inline int hook_fast_request(HOOK_CTX *ctx, void *data, __u32 family, struct conn *c,
					     __u32 meta)
{
	__u64 number = CUT_TO_reals(meta);
	struct packet p = { .ctx = ctx, .segment = hook_segment(ctx) };
	struct real *real = AT(reals, number);
	struct hop *hop;
	__u32 method;

	if (!real)
		return TO_STAGES;
	locate_headers(&p, family, data);
	p.real = real;
	method = READ(real->method); /* Java may change it at any moment */
	hop = hop_of(real);
	if (!is_reachable(&p, real, hop, method) || (c && !keep_alive(c, meta, clock_now())) ||
	    !count_request(c, meta, number, p.ip_bytes))
		return TO_STAGES;
	return hook_fast_send(&p, number, hop, method);
}

/* Static, like the other functions here: the verifier knows from the caller that the headers are there. */
static __noinline int hook_fast_request4(HOOK_CTX *ctx, void *data, struct conn *c, __u32 meta)
{
	return hook_fast_request(ctx, data, FAMILY_IPV4, c, meta);
}

static __noinline int hook_fast_request6(HOOK_CTX *ctx, void *data, struct conn *c, __u32 meta)
{
	return hook_fast_request(ctx, data, FAMILY_IPV6, c, meta);
}

/* Sends a segment whose entry has changed. Its headers are read again: before Linux 6.9 the stack has no room for them. */
static __always_inline int hook_send_step(HOOK_CTX *ctx, __u32 family, __u64 number, struct hop *hop, __u32 method)
{
	void *data = (void *)CONTEXT_FIELD(ctx, data), *end = (void *)CONTEXT_FIELD(ctx, data_end);
	struct packet p = { .ctx = ctx, .segment = hook_segment(ctx), .real = AT_CUT(reals, number) };

	if (!p.real || data + (family == FAMILY_IPV6 ? FAST6_BYTES : FAST_BYTES) > end)
		return HOOK_DROP;
	locate_headers(&p, family, data);
	p.protocol = IPPROTO_TCP;
	count_fast_packet(number, p.ip_bytes);
	return hook_fast_send(&p, number, hop, method);
}

/* A client's segment without a SYN that may change its entry, or TO_STAGES. The caller has classified it. */
static __always_inline int hook_fast_step(HOOK_CTX *ctx, __u32 family)
{
	void *data = (void *)CONTEXT_FIELD(ctx, data), *end = (void *)CONTEXT_FIELD(ctx, data_end);
	struct packet p = { .ctx = ctx, .segment = hook_segment(ctx) };
	struct opening *o = opening_space();
	__u32 service, meta, method;
	enum table table;
	struct conn *c;
	struct hop *hop;
	__u64 endpoint;

	if (!o || data + (family == FAMILY_IPV6 ? FAST6_BYTES : FAST_BYTES) > end)
		return TO_STAGES;
	locate_headers(&p, family, data);
	if (p.protocol != IPPROTO_TCP || ((struct tcphdr *)p.l4)->doff < 5)
		return TO_STAGES;
	endpoint = destination_key(&p);
	service = confirm_service(&p, service_near(endpoint));
	if (!service || is_full_service(endpoint))
		return TO_STAGES;
	describe_step(o, &p, service, endpoint);
	c = find_step_conn(&p, &o->flow, &table, &meta);
	p.real = c ? AT(reals, meta) : 0;
	if (!p.real)
		return TO_STAGES;
	method = READ(p.real->method);
	hop = hop_of(p.real);
	/* Nothing may fail once the entry has changed: the stages would change it again. */
	if (!is_reachable(&p, p.real, hop, method) || is_expired(meta, o->flow.now - READ(c->seen)) ||
	    !follow_request(o, table, c, meta, p.real))
		return TO_STAGES;
	if (o->ripe)
		promote(o);
	return hook_send_step(ctx, family, CUT_TO_reals(meta), hop, method);
}

/* Not static, so that they are verified once, and not for each caller. */
__noinline int hook_fast_step4(HOOK_CTX *ctx)
{
	return hook_fast_step(ctx, FAMILY_IPV4);
}

__noinline int hook_fast_step6(HOOK_CTX *ctx)
{
	return hook_fast_step(ctx, FAMILY_IPV6);
}

/* A NAT server's reply, or TO_STAGES. */
static __always_inline int hook_fast_reply(HOOK_CTX *ctx, void *data, __u32 family, __u32 sender)
{
	struct packet p = {
		.ctx = ctx,
		.ingress = hook_ingress(ctx),
		.segment = hook_segment(ctx),
	};
	struct route *route;
	int complete;

	locate_headers(&p, family, data);
	route = find_fast_reply(&p, sender);
	if (!route)
		return TO_STAGES;
	complete = hook_is_checksum_complete(&p);
	write_macs(data, route->dmac);
	set_source(&p);
	hook_sum_hops(ctx, family);
	hook_fast_translate(&p, complete);
	return bpf_redirect(route->ifindex, 0);
}

static __noinline int hook_fast_reply4(HOOK_CTX *ctx, void *data, __u32 sender)
{
	return hook_fast_reply(ctx, data, FAMILY_IPV4, sender);
}

static __noinline int hook_fast_reply6(HOOK_CTX *ctx, void *data, __u32 sender)
{
	return hook_fast_reply(ctx, data, FAMILY_IPV6, sender);
}

/* Is the packet certainly for no service? There may be services that its address and port do not show. */
static __always_inline int is_foreign(__u32 found)
{
	return !found && !(config.features & (WILDCARDS | FEATURE_TRACE));
}

/*
 * Makes the SYN of a new connection ready for PROGRAM_SOURCE, as the stages do with full NAT: TO_SOURCE, or
 * TO_STAGES.
 */
static __always_inline int hook_full_syn(HOOK_CTX *ctx, void *data, __u32 family, __u32 number)
{
	struct packet p = { .ctx = ctx, .segment = hook_segment(ctx) };
	struct outgoing *g = outgoing_space();
	struct opening *o = opening_space();
	struct hop *hop;

	p.real = AT(reals, number);
	if (!g || !o || !p.real || number & HASHED || !p.real->port || p.real->family != family ||
	    p.real->flags & (REAL_REMOVED | REAL_BY_ROUTE | REAL_LOST) || !is_full_server(number))
		return TO_STAGES;
	locate_headers(&p, family, data);
	hop = hop_of(p.real);
	if ((hop->flags & HOOK_HOP_FLAGS) != HOP_RESOLVED || p.segment || p.headers > p.ip_bytes ||
	    !fits_mtu(&p, hop->flags >> HOP_MTU_SHIFT))
		return TO_STAGES;
	g->flow = o->flow;
	g->real = number;
	g->l3 = sizeof(struct ethhdr);
	g->l4 = sizeof(struct ethhdr) + plain_ip_bytes(&p);
	g->headers = p.headers;
	g->ip_bytes = p.ip_bytes;
	g->ifindex = hop->ifindex;
	g->next = 0;
	g->fragment = 0;
	g->protocol = IPPROTO_TCP;
	g->event = EV_SYN;
	g->pieces = 0;
	count_in(number, p.ip_bytes);
	decrement_hops(&p);
	hook_sum_hops(ctx, family);
	hook_fast_rewrite(&p, number, hop, METHOD_NAT);
	return TO_SOURCE;
}

/* Functions of their own: opening a connection needs the rest of the stack. */
static __noinline int hook_full_syn4(HOOK_CTX *ctx, void *data, __u32 number)
{
	return hook_full_syn(ctx, data, FAMILY_IPV4, number);
}

static __noinline int hook_full_syn6(HOOK_CTX *ctx, void *data, __u32 number)
{
	return hook_full_syn(ctx, data, FAMILY_IPV6, number);
}

static __always_inline int has_full_nat(__u32 number)
{
	struct real *real = AT(reals, number);

	return has_local_ports() && real && real->flags & REAL_FULL;
}

/* A SYN; TO_STAGES or TO_SOURCE. */
static __always_inline int hook_fast_syn(HOOK_CTX *ctx, void *data, __u32 family)
{
	__u32 found, service, real;
	struct packet p;
	__u64 endpoint;

	locate_headers(&p, family, data);
	endpoint = destination_key(&p);
	found = service_find(endpoint);
	service = confirm_service(&p, found);
	if (!service) {
		if (!is_foreign(found) || (config.nat && find_sender(&p)))
			return TO_STAGES;
		return hook_pass(ctx, VERDICT_NO_SERVICE);
	}
	p.ctx = ctx;
	real = open_fast(&p, service, endpoint, is_full_service(endpoint));
	if (real && has_full_nat(real))
		return family == FAMILY_IPV6 ? hook_full_syn6(ctx, data, real) : hook_full_syn4(ctx, data, real);
	if (!real || (sends_records() && !(real & HASHED) && !answers_pass(real) && !skips_record(service, clock_now())))
		return TO_STAGES;
	return hook_fast_request(ctx, data, family, 0, real);
}

static __noinline int hook_fast_syn4(HOOK_CTX *ctx, void *data)
{
	return hook_fast_syn(ctx, data, FAMILY_IPV4);
}

static __noinline int hook_fast_syn6(HOOK_CTX *ctx, void *data)
{
	return hook_fast_syn(ctx, data, FAMILY_IPV6);
}

/* A packet to an address and port without a service: perhaps a NAT server's reply. */
static __always_inline int hook_no_service(HOOK_CTX *ctx, void *data, __u32 family, __u32 found)
{
	struct packet p;
	__u32 sender;
	int action;

	if (config.features & NO_FAST_PATH)
		return TO_STAGES;
	OPAQUE(data); /* else clang keeps the headers for this in registers that requests need */
	locate_headers(&p, family, data);
	sender = config.nat ? find_sender(&p) : 0;
	if (!sender && is_foreign(found))
		return hook_pass(ctx, VERDICT_NO_SERVICE);
	if (sender && !has_full_nat(sender)) {
		action = family == FAMILY_IPV6 ? hook_fast_reply6(ctx, data, sender)
					       : hook_fast_reply4(ctx, data, sender);
		if (likely(action != TO_STAGES))
			return action;
	}
	if (!(config.features & FEATURE_FULL))
		return TO_STAGES;
	return family == FAMILY_IPV6 ? hook_fast_return6(ctx) : hook_fast_return4(ctx);
}

/* A packet that needs more than new MACs, or TO_STAGES. One call for each method: a return takes as long as the rest. */
static __always_inline int hook_fast_other(HOOK_CTX *ctx, void *data, __u32 family, struct real *real,
					   struct conn *c, __u32 meta)
{
	if (has_local_ports() && real->flags & REAL_FULL)
		return family == FAMILY_IPV6 ? hook_fast_source6(ctx, data, c, meta)
					     : hook_fast_source4(ctx, data, c, meta);
	return family == FAMILY_IPV6 ? hook_fast_request6(ctx, data, c, meta)
				     : hook_fast_request4(ctx, data, c, meta);
}

/* Result of a slower path; TO_STAGES continues in the full program. */
static __always_inline int hook_or_stages(HOOK_CTX *ctx, __u32 family, int action)
{
	return action != TO_STAGES ? action : hook_stages(ctx, family);
}

/* The same for a client's packet, which may only have to change its entry. */
static __always_inline int hook_or_step(HOOK_CTX *ctx, __u32 family, int action)
{
	if (action == TO_STAGES)
		action = family == FAMILY_IPV6 ? hook_fast_step6(ctx) : hook_fast_step4(ctx);
	return hook_or_stages(ctx, family, action);
}

/* A data packet of this entry: sent here with direct routing, else by a call. */
static __always_inline int hook_fast_direct(HOOK_CTX *ctx, struct packet *p, struct conn *c, __u32 meta,
					    __u32 now)
{
	__u64 number = CUT_TO_reals(meta);
	struct real *real = AT_CUT(reals, number);
	__u32 family = p->family, mtu, ifindex;
	struct plain_hop *plain;

	if (!real)
		return hook_stages(ctx, family);
	plain = &real->plain;
	mtu = READ(plain->mtu[HOOK]);
	if (unlikely(p->ip_bytes > mtu))
		return hook_or_step(ctx, family, hook_fast_other(ctx, p->data, family, real, c, meta));
	if (unlikely((!keep_alive(c, meta, now) && !keep_closing(c, meta, now)) ||
		     !count_fast_packet(number, p->ip_bytes)))
		return hook_or_step(ctx, family, TO_STAGES);
	plain = BEHIND(plain, mtu);
	ifindex = READ(plain->ifindex);
	decrement_hops(p);
	hook_sum_hops(ctx, family);
	write_macs(p->data, plain);
	return hook_send(ctx, ifindex);
}

/* A data packet to a service with full NAT: without a call, and with one hash for entry and port. */
static __always_inline int hook_fast_full(HOOK_CTX *ctx, void *data, __u32 family, __u32 service,
					  __u64 endpoint)
{
	struct packet p;
	struct flow f;
	struct conn *c;
	struct real *real;
	__u32 meta;

	locate_headers(&p, family, data);
	f.key = client_key(&p, sender_of(&p), p.source_port);
	set_endpoint(&f, service, endpoint);
	fetch_given(&f);
	c = find_fast_conn(&p, &f, sender_of(&p), &meta);
	real = c ? AT(reals, meta) : 0;
	if (!real)
		return hook_stages(ctx, family);
	if (likely(real->flags & REAL_FULL))
		return hook_or_stages(ctx, family, hook_fast_source(ctx, data, family, &f, c, meta));
	return hook_fast_direct(ctx, &p, c, meta, clock_now());
}

/*
 * Data packets with direct routing are handled here, others in functions of their own, which leave the
 * registers to this one.
 */
static __always_inline int hook_fast(HOOK_CTX *ctx, void *data, __u32 family)
{
	__u32 now = clock_now(), found, service, meta;
	__u64 endpoint;
	enum fast_kind kind;
	struct packet p;
	struct conn *c;

	locate_headers(&p, family, data);
	p.frame_bytes = hook_bytes(ctx);
	kind = classify(&p);
	if (unlikely(kind != FAST_DATA)) {
		int action;

		if (kind == NOT_FAST)
			return hook_stages(ctx, family);
		if (kind == FAST_END)
			return hook_or_step(ctx, family, TO_STAGES);
		action = family == FAMILY_IPV6 ? hook_fast_syn6(ctx, data) : hook_fast_syn4(ctx, data);
		if (has_local_ports() && action == TO_SOURCE)
			return hook_source(ctx, family);
		return hook_or_stages(ctx, family, action);
	}
	endpoint = destination_key(&p);
	found = service_near(endpoint);
	service = confirm_service(&p, found);
	if (unlikely(!service))
		return hook_or_stages(ctx, family, hook_no_service(ctx, data, family, found));
	if (unlikely(is_full_service(endpoint)))
		return hook_fast_full(ctx, data, family, service, endpoint);
	c = find_request_conn(&p, service, endpoint, &meta);
	if (unlikely(!c)) {
		fetch_for_promotion(data, family);
		return hook_or_step(ctx, family, TO_STAGES);
	}
	return hook_fast_direct(ctx, &p, c, meta, now);
}

#endif

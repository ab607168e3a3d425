/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* Full NAT at XDP: the last program of a request, and the only one of a reply. */
#ifndef SLUICE_XDP_FULL_NAT_H
#define SLUICE_XDP_FULL_NAT_H

#include "../stages/full_nat.h"

/* Corrects TCP's checksum by a change of what it covers. */
static __always_inline void xdp_correct(struct xdp_md *ctx, __u32 l4, __u32 change)
{
	struct tcphdr *tcp = (void *)(long)ctx->data + (l4 & 0x1ff);

	if (change && (void *)(tcp + 1) <= (void *)(long)ctx->data_end)
		tcp->check = csum_change(tcp->check, change);
}

/* Gives the packet the other family's header; 0: it could not be. */
__noinline int xdp_cross(struct xdp_md *ctx)
{
	struct crossing *c = crossing_space();
	void *data, *end;
	__u16 *check;
	__u32 ipv6, udp;

	if (!c || !plan_crossing(ctx))
		return 0;
	ipv6 = c->family == FAMILY_IPV6;
	udp = c->protocol == IPPROTO_UDP;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	check = data + sizeof(struct ethhdr) + (ipv6 ? 20 : 40) + (udp ? 6 : 16);
	if ((void *)(check + 1) > end || (udp && !*check))
		return 0;
	*check = csum_change(*check, (__u64)folded(c->addresses) + c->ports);
	if (udp && !*check)
		*check = 0xffff;
	if (bpf_xdp_adjust_head(ctx, ipv6 ? -HEADERS_DIFFER : HEADERS_DIFFER))
		return 0;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	if (data + sizeof(struct ethhdr) + sizeof(struct iphdr) > end)
		return 0;
	__builtin_memcpy(data, c->macs, sizeof(c->macs));
	*((__u16 *)data + 6) = bpf_htons(ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	data += sizeof(struct ethhdr);
	if (!ipv6)
		__builtin_memcpy(data, &c->ip, sizeof(c->ip));
	else if (data + sizeof(struct ipv6hdr) <= end)
		__builtin_memcpy(data, &c->ip6, sizeof(c->ip6));
	return 1;
}

int hook_replace(struct xdp_md *ctx, __u32 new_macs)
{
	struct crossing *c = crossing_space();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	__s64 surplus = end - data;
	__u32 ipv6, macs[3];

	if (!c || data + sizeof(macs) > end)
		return 0;
	__builtin_memcpy(macs, new_macs ? (void *)c->macs : data, sizeof(macs));
	ipv6 = c->family == FAMILY_IPV6;
	OPAQUE(surplus); /* else clang subtracts pointers in 32 bits */
	surplus -= sizeof(struct ethhdr) + (ipv6 ? sizeof(c->error) : 56);
	if (surplus > 0 ? bpf_xdp_adjust_tail(ctx, -surplus) : bpf_xdp_adjust_head(ctx, surplus))
		return 0;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	if (data + sizeof(struct ethhdr) + 56 > end)
		return 0;
	__builtin_memcpy(data, macs, sizeof(macs));
	*((__u16 *)data + 6) = bpf_htons(ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	data += sizeof(struct ethhdr);
	if (!ipv6)
		__builtin_memcpy(data, c->error, 56);
	else if (data + sizeof(c->error) <= end)
		__builtin_memcpy(data, c->error, sizeof(c->error));
	return 1;
}

static __always_inline int xdp_drop_request(struct outgoing *g, __u32 verdict)
{
	count_outgoing(g, verdict);
	return XDP_DROP;
}

/* Sends a finished request to its server: whole, or by tc in fragments of at most `mtu` bytes. */
static __always_inline int xdp_send_request(struct xdp_md *ctx, struct outgoing *g, __u32 mtu)
{
	struct device *device = AT(devices, ctx->ingress_ifindex % DEVICES);
	__s64 bytes = (void *)(long)ctx->data_end - (void *)(long)ctx->data;

	OPAQUE(bytes); /* else clang subtracts pointers in 32 bits */
	return device ? xdp_send(ctx, device, mtu ? bytes - mtu : 0, g->ifindex, g->next) : XDP_DROP;
}

/* The request gets its source, and leaves. */
static __always_inline int xdp_source(struct xdp_md *ctx, __u32 family)
{
	__u32 number = ctx->ingress_ifindex % DEVICES;
	struct device *device = AT(devices, number);
	struct outgoing *g = outgoing_space();
	struct address *local;
	struct packet p;
	__u32 verdict;

	if (!g || !device)
		return XDP_DROP;
	local = find_source(ctx, g);
	if (!local)
		return xdp_drop_request(g, g->refusal);
	expect_header(g);
	if (awaits_answer(g)) {
		count_outgoing(g, VERDICT_FORWARDED);
		bpf_tail_call(ctx, &families_xdp, PROGRAM_CALL + (family == FAMILY_IPV6));
		return XDP_DROP;
	}
	xdp_correct(ctx, g->l4, count_for_server(ctx, g));
	verdict = guard_segment(ctx, g);
	if (verdict != STAGE_OK)
		return xdp_drop_request(g, verdict);
	xdp_correct(ctx, g->l4, g->change);
	if (!is_like_client(g, family)) {
		if (!g->l4 || !plan_request(g, local) || !xdp_cross(ctx))
			return xdp_drop_request(g, is_in_fragments(ctx, g) || !g->l4 ? VERDICT_TOO_BIG : VERDICT_NO_ROUTE);
		note_crossing(g, family);
		if (!g->tells) {
			count_outgoing(g, VERDICT_FORWARDED);
			return xdp_send_request(ctx, g, g->fragment);
		}
		bpf_tail_call(ctx, &families_xdp, PROGRAM_TELL);
		return XDP_DROP;
	}
	p.ctx = ctx;
	p.data = (void *)(long)ctx->data;
	p.data_end = (void *)(long)ctx->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	p.family = family;
	p.frame_bytes = p.data_end - p.data;
	p.fragment_bytes = g->fragment;
	p.segment = 0;
	if (!resume(&p, g))
		return XDP_DROP;
	set_local_source(&p, g, local);
	if (p.nat)
		xdp_translate(&p);
	if (g->tells) {
		bpf_tail_call(ctx, &families_xdp, PROGRAM_TELL);
		return XDP_DROP;
	}
	count_outgoing(g, VERDICT_FORWARDED);
	return xdp_send(ctx, device, surplus_of(&p), g->ifindex, g->next);
}

SEC("xdp")
int sluice_xdp_source4(struct xdp_md *ctx)
{
	return xdp_source(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp_source6(struct xdp_md *ctx)
{
	return xdp_source(ctx, FAMILY_IPV6);
}

/* The reply as the server sent it: ICMP errors quote it so. */
static __always_inline void xdp_take_back(struct packet *p, struct local_port *at)
{
	struct address *local = AT(local_addresses, at->address);

	if (!local)
		return;
	if (!sees_client(at->real)) {
		set_receiver(p, local, at->port);
		xdp_translate(p);
	}
	xdp_correct(p->ctx, place_of_segment(), count_for_client(p->ctx, at, 1));
}

/* A reply to a client of the other family, or why it cannot be sent. */
static __always_inline __u32 xdp_return_across(struct xdp_md *ctx, struct device *device, struct packet *p,
					       struct local_port *at, int *action)
{
	struct nat_lookup *a = nat_lookup_space();
	struct crossing *c = crossing_space();
	__u32 verdict = rewrite_reply(p);

	if (!a || !c || verdict != VERDICT_REPLY)
		return verdict;
	verdict = plan_reply(p, a);
	if (verdict == VERDICT_TOO_BIG)
		p->mtu = c->mtu;
	if (verdict != VERDICT_REPLY && verdict != VERDICT_NEIGHBOUR)
		return verdict;
	decrement_hops(p);
	write_macs(p->eth, c->macs);
	xdp_correct(ctx, place_of_segment(), count_for_client(ctx, at, 0));
	if (xdp_cross(ctx))
		*action = xdp_send_recorded(ctx, device, 0, c->ifindex, verdict == VERDICT_REPLY ? 0 : NEXT_BY_ROUTE,
					    SIDE_SERVER);
	return VERDICT_REPLY;
}

/* Whatever was for nobody else: a server's reply to a local port, or the stack's. */
static __always_inline int xdp_return(struct xdp_md *ctx, __u32 family)
{
	struct nat_lookup *a;
	struct local_port *at;
	struct device *device;
	struct packet p;
	__u32 verdict;
	int action = XDP_DROP;

	p.ctx = ctx;
	p.data = (void *)(long)ctx->data;
	p.data_end = (void *)(long)ctx->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	p.family = family;
	p.ingress = ctx->ingress_ifindex;
	p.mtu = 0;
	p.fragment_bytes = 0;
	p.segment = 0;
	p.frame_bytes = p.data_end - p.data;
	packet_init(&p);
	verdict = read_headers(&p);
	if (verdict == VERDICT_FRAGMENT && find_client_of_datagram(&p))
		bpf_tail_call(ctx, &families_xdp, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	if (verdict != STAGE_OK)
		return xdp_end(ctx, verdict, 0);
	at = find_port_of_reply(&p);
	if (at && p.event == EV_SYN)
		note_unseen_end(ctx, at);
	if (answers_proxy(at, p.event))
		return xdp_hand_up(ctx, 0, 0, NEXT_BY_ANSWER, 0);
	verdict = at ? find_return(&p, at) : without_port(&p);
	if (verdict != STAGE_OK) {
		trace(&p);
		trace_end(verdict);
		if (verdict == VERDICT_WITHHELD)
			bpf_tail_call(ctx, &families_xdp, PROGRAM_REPLAY + (family == FAMILY_IPV6));
		return xdp_end(ctx, verdict, 0);
	}
	/* Only now, or they would have kept places on the stack: see StackTest. */
	a = nat_lookup_space();
	device = AT(devices, ctx->ingress_ifindex % DEVICES);
	if (!a || !device)
		return XDP_DROP;
	if (family_of_service(p.service) != family) {
		trace(&p);
		verdict = xdp_return_across(ctx, device, &p, at, &action);
		trace_end(verdict);
		if (verdict != VERDICT_REPLY)
			return xdp_end(ctx, verdict, p.mtu);
		count(verdict);
		return action;
	}
	xdp_correct(ctx, place_of_segment(), count_for_client(ctx, at, 0));
	if (!renew(&p))
		return XDP_DROP;
	if (is_first_fragment(&p))
		remember_receiver(&p, &a->key.client);
	set_receiver(&p, &a->key.client, a->key.client_port);
	xdp_translate(&p);
	set_virtual_source(&p, a);
	verdict = rewrite_reply(&p);
	trace(&p);
	if (verdict == VERDICT_REPLY)
		verdict = xdp_reply(ctx, device, &p, &action);
	trace_end(verdict);
	if (verdict != VERDICT_REPLY) {
		xdp_take_back(&p, at);
		return xdp_end(ctx, verdict, p.mtu);
	}
	count(verdict);
	return action;
}

SEC("xdp")
int sluice_xdp_return4(struct xdp_md *ctx)
{
	return xdp_return(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp_return6(struct xdp_md *ctx)
{
	return xdp_return(ctx, FAMILY_IPV6);
}

#endif

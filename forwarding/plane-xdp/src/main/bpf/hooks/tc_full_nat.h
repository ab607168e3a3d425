/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* Full NAT at tc: the last program of a request, and the only one of a reply. */
#ifndef SLUICE_TC_FULL_NAT_H
#define SLUICE_TC_FULL_NAT_H

#include "../stages/full_nat.h"
#include "tc_burst.h"

/* Corrects TCP's checksum by a change of what it covers, unless the device is to compute it. */
static __always_inline void tc_correct(struct __sk_buff *skb, __u32 l4, __u32 change)
{
	if (change)
		bpf_l4_csum_replace(skb, (l4 & 0x1ff) + 16, 0, change, 0);
}

/* Gives the packet the other family's header; 0: it could not be. */
__noinline int tc_cross(struct __sk_buff *skb)
{
	struct crossing *c = crossing_space();
	__u32 ipv6, check;
	__u64 udp;
	__u16 type;

	if (!c || !plan_crossing(skb))
		return 0;
	ipv6 = c->family == FAMILY_IPV6;
	udp = c->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	check = sizeof(struct ethhdr) + (ipv6 ? 20 : 40) + (udp ? 6 : 16);
	type = bpf_htons(ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	if (bpf_l4_csum_replace(skb, check, 0, folded(c->addresses), BPF_F_PSEUDO_HDR | udp) ||
	    bpf_l4_csum_replace(skb, check, 0, folded(c->ports), udp) ||
	    bpf_skb_change_proto(skb, type, 0) ||
	    bpf_skb_store_bytes(skb, 0, c->macs, sizeof(c->macs), 0) ||
	    bpf_skb_store_bytes(skb, sizeof(c->macs), &type, sizeof(type), 0))
		return 0;
	return !(ipv6 ? bpf_skb_store_bytes(skb, sizeof(struct ethhdr), &c->ip6, sizeof(c->ip6),
					    BPF_F_RECOMPUTE_CSUM)
		      : bpf_skb_store_bytes(skb, sizeof(struct ethhdr), &c->ip, sizeof(c->ip),
					    BPF_F_RECOMPUTE_CSUM));
}

int hook_replace(struct __sk_buff *skb, __u32 new_macs)
{
	struct crossing *c = crossing_space();
	__u32 ipv6, bytes;
	__u16 type;

	if (!c)
		return 0;
	ipv6 = c->family == FAMILY_IPV6;
	bytes = sizeof(struct ethhdr) + (ipv6 ? sizeof(c->error) : 56);
	type = bpf_htons(ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	if (bpf_skb_change_proto(skb, type, 0) || bpf_skb_change_tail(skb, bytes, 0) ||
	    bpf_skb_store_bytes(skb, sizeof(c->macs), &type, sizeof(type), 0) ||
	    (new_macs && bpf_skb_store_bytes(skb, 0, c->macs, sizeof(c->macs), 0)))
		return 0;
	return !(ipv6 ? bpf_skb_store_bytes(skb, sizeof(struct ethhdr), c->error, sizeof(c->error),
					    BPF_F_RECOMPUTE_CSUM)
		      : bpf_skb_store_bytes(skb, sizeof(struct ethhdr), c->error, 56, BPF_F_RECOMPUTE_CSUM));
}

static __always_inline int tc_drop_request(struct outgoing *g, __u32 verdict)
{
	count_outgoing(g, verdict);
	return TC_ACT_SHOT;
}

/* The request gets its source, and leaves. */
static __always_inline int tc_source(struct __sk_buff *skb, __u32 family)
{
	struct outgoing *g = outgoing_space();
	struct address *local;
	struct packet p;
	__u32 verdict;

	if (!g)
		return TC_ACT_SHOT;
	local = find_source(skb, g);
	if (!local)
		return tc_drop_request(g, g->refusal);
	expect_header(g);
	if (awaits_answer(g)) {
		count_outgoing(g, VERDICT_FORWARDED);
		bpf_tail_call(skb, &families_tc, PROGRAM_CALL + (family == FAMILY_IPV6));
		return TC_ACT_SHOT;
	}
	tc_correct(skb, g->l4, count_for_server(skb, g));
	verdict = guard_segment(skb, g);
	if (verdict != STAGE_OK)
		return tc_drop_request(g, verdict);
	tc_correct(skb, g->l4, g->change);
	if (!is_like_client(g, family)) {
		if (!g->l4 || !plan_request(g, local) || !tc_cross(skb))
			return tc_drop_request(g, is_in_fragments(skb, g) || !g->l4 ? VERDICT_TOO_BIG : VERDICT_NO_ROUTE);
		note_crossing(g, family);
		if (!g->tells) {
			count_outgoing(g, VERDICT_FORWARDED);
			return tc_send_request(skb, g, g->fragment);
		}
		bpf_tail_call(skb, &families_tc, PROGRAM_TELL);
		return TC_ACT_SHOT;
	}
	p.ctx = skb;
	p.data = (void *)(long)skb->data;
	p.data_end = (void *)(long)skb->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	p.family = family;
	p.frame_bytes = skb->len;
	p.segment = skb->gso_size;
	if (!resume(&p, g))
		return TC_ACT_SHOT;
	set_local_source(&p, g, local);
	if (p.nat)
		tc_translate(skb, &p);
	if (g->tells) {
		bpf_tail_call(skb, &families_tc, PROGRAM_TELL);
		return TC_ACT_SHOT;
	}
	count_outgoing(g, VERDICT_FORWARDED);
	return tc_send_request(skb, g, g->fragment);
}

SEC("tc")
int sluice_tc_source4(struct __sk_buff *skb)
{
	return tc_source(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_source6(struct __sk_buff *skb)
{
	return tc_source(skb, FAMILY_IPV6);
}

/* The reply as the server sent it: ICMP errors quote it so. */
static __always_inline void tc_take_back(struct packet *p, struct local_port *at)
{
	struct address *local = AT(local_addresses, at->address);

	if (!local)
		return;
	if (!sees_client(at->real)) {
		set_receiver(p, local, at->port);
		tc_translate(p->ctx, p);
	}
	tc_correct(p->ctx, place_of_segment(), count_for_client(p->ctx, at, 1));
}

/* A reply to a client of the other family, or why it cannot be sent. */
static __always_inline __u32 tc_return_across(struct __sk_buff *skb, struct packet *p, struct local_port *at,
					      int *action)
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
	if (is_ipv6(p))
		tc_sum_hop_limit(skb);
	write_macs(p->eth, c->macs);
	tc_correct(skb, place_of_segment(), count_for_client(skb, at, 0));
	tc_record(skb, 1);
	if (tc_cross(skb))
		*action = verdict == VERDICT_REPLY ? bpf_redirect(c->ifindex, 0) : tc_send_by_route(skb, c->ifindex);
	return VERDICT_REPLY;
}

/* Whatever was for nobody else: a server's reply to a local port, or the stack's. */
static __always_inline int tc_return(struct __sk_buff *skb, __u32 family)
{
	struct nat_lookup *a = nat_lookup_space();
	struct local_port *at;
	struct packet p;
	__u32 verdict;
	int action = TC_ACT_SHOT;

	p.ctx = skb;
	p.data = (void *)(long)skb->data;
	p.data_end = (void *)(long)skb->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	p.family = family;
	p.ingress = skb->ifindex;
	p.mtu = 0;
	p.fragment_bytes = 0;
	p.segment = skb->gso_size;
	p.frame_bytes = skb->len;
	packet_init(&p);
	if (!a)
		return TC_ACT_SHOT;
	verdict = read_headers(&p);
	if (verdict == VERDICT_FRAGMENT && find_client_of_datagram(&p))
		bpf_tail_call(skb, &families_tc, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	if (verdict != STAGE_OK)
		return tc_end(skb, verdict, 0);
	at = find_port_of_reply(&p);
	if (at && p.event == EV_SYN)
		note_unseen_end(skb, at);
	if (answers_proxy(at, p.event)) {
		bpf_tail_call(skb, &families_tc, PROGRAM_ANSWER + (family == FAMILY_IPV6));
		return TC_ACT_SHOT;
	}
	verdict = at ? find_return(&p, at) : without_port(&p);
	if (verdict != STAGE_OK) {
		trace(&p);
		trace_end(verdict);
		if (verdict == VERDICT_WITHHELD)
			bpf_tail_call(skb, &families_tc, PROGRAM_REPLAY + (family == FAMILY_IPV6));
		return tc_end(skb, verdict, 0);
	}
	if (family_of_service(p.service) != family) {
		trace(&p);
		verdict = tc_return_across(skb, &p, at, &action);
		trace_end(verdict);
		if (verdict != VERDICT_REPLY)
			return tc_end(skb, verdict, p.mtu);
		count(verdict);
		return action;
	}
	tc_correct(skb, place_of_segment(), count_for_client(skb, at, 0));
	if (!renew(&p))
		return TC_ACT_SHOT;
	if (is_first_fragment(&p))
		remember_receiver(&p, &a->key.client);
	set_receiver(&p, &a->key.client, a->key.client_port);
	tc_translate(skb, &p);
	if (!renew(&p))
		return TC_ACT_SHOT;
	set_virtual_source(&p, a);
	verdict = rewrite_reply(&p);
	trace(&p);
	if (verdict == VERDICT_REPLY)
		verdict = tc_reply(skb, &p, &action);
	trace_end(verdict);
	if (verdict != VERDICT_REPLY) {
		tc_take_back(&p, at);
		return tc_end(skb, verdict, p.mtu);
	}
	count(verdict);
	return action;
}

SEC("tc")
int sluice_tc_return4(struct __sk_buff *skb)
{
	return tc_return(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_return6(struct __sk_buff *skb)
{
	return tc_return(skb, FAMILY_IPV6);
}

#endif

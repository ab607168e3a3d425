/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* The SYN proxy at tc, and for both hooks what becomes of a server's answer. */
#ifndef SLUICE_TC_SYN_PROXY_H
#define SLUICE_TC_SYN_PROXY_H

#include "../stages/redispatch_proxy.h"
#include "../stages/syn_proxy.h"
#include "tc_tell.h"

/* Puts the draft in the packet's place; 0: there is no room. */
static __always_inline int hook_put(struct __sk_buff *skb, struct draft *d, __u32 family, __u32 l3,
					int complete)
{
	__u32 most = family == FAMILY_IPV6 ? sizeof(*d) : sizeof(*d) - sizeof(d->nothing);
	__u64 bytes = length_within(end_draft(d, family, complete), most);

	if (!bytes || bpf_skb_change_tail(skb, l3 + bytes, 0))
		return 0;
	return !bpf_skb_store_bytes(skb, l3, family == FAMILY_IPV6 ? (void *)&d->ip6 : &d->ip, bytes,
				    BPF_F_RECOMPUTE_CSUM);
}

/* Is the checksum at this offset left to the device? Only then does the kernel ignore a change of the payload. */
static __always_inline int is_offloaded(struct __sk_buff *skb, __u32 offset, __u16 check)
{
	__u16 changed = check;

	bpf_l4_csum_replace(skb, offset, 0, 1, 0);
	bpf_skb_load_bytes(skb, offset, &changed, sizeof(changed));
	bpf_skb_store_bytes(skb, offset, &check, sizeof(check), 0);
	return changed == check;
}

/*
 * As hook_is_checksum_complete(), of the packet whose header is in the draft, but exact: the draft replaces the packet,
 * and no device would finish a checksum that only looked offloaded.
 */
static __always_inline int is_complete(struct __sk_buff *skb, struct draft *d, __u32 family, struct headers *h)
{
	__u64 sum = bpf_htons(h->ip_bytes - (h->l4 - h->l3)) + bpf_htons(IPPROTO_TCP);
	__u16 check = 0;

	if (skb->gso_size || bpf_skb_load_bytes(skb, h->l4 + 16, &check, sizeof(check)))
		return 0;
	if (family == FAMILY_IPV6)
		sum += sum_of(address_of(&d->ip6.saddr)) + sum_of(address_of(&d->ip6.daddr));
	else
		sum += (__u64)d->ip.saddr + d->ip.daddr;
	return check != (__u16)~csum_change(0xffff, sum) || !is_offloaded(skb, h->l4 + 16, check);
}

static __always_inline void hook_call(struct __sk_buff *skb, __u32 program)
{
	bpf_tail_call(skb, &families_tc, program);
}

static __always_inline int hook_end(struct __sk_buff *skb, __u32 verdict)
{
	return tc_end(skb, verdict, 0);
}

static __always_inline int hook_back(struct __sk_buff *skb)
{
	return bpf_redirect(skb->ingress_ifindex, 0);
}

static __always_inline int hook_send_on(struct __sk_buff *skb, struct outgoing *g)
{
	return g->next ? tc_neighbour(g->next) : bpf_redirect(g->ifindex, 0);
}

#include "syn_proxy.h"

SEC("tc")
int sluice_tc_cookie4(struct __sk_buff *skb)
{
	return hook_cookie(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_cookie6(struct __sk_buff *skb)
{
	return hook_cookie(skb, FAMILY_IPV6);
}

SEC("tc")
int sluice_tc_call4(struct __sk_buff *skb)
{
	return hook_call_server(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_call6(struct __sk_buff *skb)
{
	return hook_call_server(skb, FAMILY_IPV6);
}

/* Whose answer is it? 0: nobody waits for one. */
static __always_inline struct local_port *find_caller(struct __sk_buff *skb, __u32 family)
{
	struct local_port *at;
	struct packet p;

	p.ctx = skb;
	p.data = (void *)(long)skb->data;
	p.data_end = (void *)(long)skb->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	p.family = family;
	p.segment = skb->gso_size;
	p.frame_bytes = skb->len;
	packet_init(&p);
	if (read_headers(&p) != STAGE_OK)
		return 0;
	/* What XDP has noted may have given way to another packet's. */
	if (find_reply(&p) == STAGE_OK)
		is_proxied_reply(p.real_number, p.source_port);
	at = find_port_of_reply(&p);
	return answers_proxy(at, p.event) && (p.answers || p.event == EV_ACK) ? at : 0;
}

/*
 * The server learns who its client is at once: the client says nothing until its server speaks, or may have too much
 * to say for a header in front of it. 0: there is no room.
 */
__noinline int tell_early(struct __sk_buff *skb, struct local_port *at, __u32 l3)
{
	struct client_header *header = header_space();
	struct outgoing *o = outgoing_space();
	struct draft *d = draft_space();

	if (!at || !header || !o || !d)
		return 0;
	recall_flow(&o->flow, at, READ(at->key));
	o->place = place_of_local_port(at);
	o->real = at->real;
	o->server_port = at->server_port;
	o->protocol = IPPROTO_TCP;
	o->l3 = l3;
	o->l4 = l3 + (skb->protocol == bpf_htons(ETH_P_IPV6) ? sizeof(d->ip6) : sizeof(d->ip));
	o->headers = o->l4 - l3 + d->tcp.doff * 4;
	o->ip_bytes = o->headers;
	o->tells = told_by(at);
	if (!make_header(o, o->tells) || !tc_put_header(skb, o, header, 0))
		return 0;
	note_sent(o);
	return 1;
}

/* make_record_due() for a port whose server has accepted our SYN. The client gets no SYN-ACK of it. */
__noinline int is_proxied_record_due(struct local_port *at)
{
	struct nat_lookup *a = nat_lookup_space();
	struct flow f = {};

	if (!at || !a)
		return 0;
	recall_flow(&f, at, READ(at->key));
	f.now = clock_now();
	a->key = (struct nat_client){
		.client = at->client,
		.client_port = f.key >> 32,
		.server_port = at->server_port,
		.protocol = IPPROTO_TCP,
	};
	return find_vip(at->real) && make_record_due(&f, 1);
}

/* Tells Java whether the server keeps our promise to the client (RFC 7323, 3.2). */
static __always_inline void note_stamps(struct local_port *at, struct proxied_port *proxied, struct segment *s)
{
	struct source *source = AT(sources, at->real);

	if (source && proxied->offer & OFFER_STAMPS)
		WRITE_IF_OTHER(source->unstamped, !s->stamped);
}

/* A server's SYN-ACK: the server gets the end of the handshake, and its client may send. */
static __always_inline int tc_answer(struct __sk_buff *skb, __u32 family)
{
	struct local_port *at = find_caller(skb, family);
	struct headers *h = head_space();
	struct segment *s = h && at ? read_segment(skb, h->l4) : 0;
	struct draft *d = s ? begin_draft(skb, family, h->l3) : 0;
	struct proxied_port *proxied = d ? proxied_of(at) : 0;
	int complete;

	if (!proxied || is_stale_syn_ack(skb, at))
		return TC_ACT_SHOT;
	complete = is_complete(skb, d, family, h);
	d->tcp.source = h->source_port;
	d->tcp.dest = h->destination_port;
	if (h->event == EV_ACK || (proxy_state(proxied) == PROXY_WAITING && s->acknowledges != first_for_server(at))) {
		end_old_connection(d, s, family);
		return hook_put(skb, d, family, h->l3, complete) && swap_macs(skb) ? bpf_redirect(skb->ifindex, 0) :
										     TC_ACT_SHOT;
	}
	if (screen_proxied_answer(skb, at)) {
		conclude(VERDICT_WITHHELD);
		return TC_ACT_SHOT;
	}
	note_cookie(skb, at, h->l4);
	if (proxy_state(proxied) == PROXY_WAITING) {
		note_stamps(at, proxied, s);
		connect_sides(at, proxied, s);
		count_completed(service_of(at->real));
		note_accepted(at);
	}
	confirm_first(at, s->acknowledges - at->sequence + at->header);
	if (sends_records() && is_proxied_record_due(at))
		tc_send_records(skb, RECORD_CONNECTION);
	greet_server(d, s, family, at, proxied);
	if (!hook_put(skb, d, family, h->l3, complete) || (told_by(at) && !tell_early(skb, at, h->l3)) ||
	    !swap_macs(skb) || bpf_clone_redirect(skb, skb->ifindex, 0))
		return TC_ACT_SHOT;
	__builtin_memset(&d->tcp, 0, sizeof(d->tcp) + sizeof(d->option));
	return_draft(d, family);
	d->tcp.source = h->source_port;
	d->tcp.dest = h->destination_port;
	open_window(d, s, proxied, !!at->header);
	if (hook_put(skb, d, family, h->l3, complete) && swap_macs(skb))
		hook_call(skb, PROGRAM_RETURN + (family == FAMILY_IPV6));
	return TC_ACT_SHOT;
}

SEC("tc")
int sluice_tc_answer4(struct __sk_buff *skb)
{
	return tc_answer(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_answer6(struct __sk_buff *skb)
{
	return tc_answer(skb, FAMILY_IPV6);
}

/* One that XDP has handed up; its frame gets back the address that it had (xdp_hand_up). */
static __always_inline int tc_hand_answer(struct __sk_buff *skb)
{
	__u32 *mac = (void *)(long)skb->data;
	__u32 family = skb->protocol == bpf_htons(ETH_P_IPV6) ? FAMILY_IPV6 : FAMILY_IPV4;

	if ((void *)(mac + 1) > (void *)(long)skb->data_end)
		return TC_ACT_SHOT;
	*mac ^= bpf_htonl(1);
	hook_call(skb, PROGRAM_ANSWER + (family == FAMILY_IPV6));
	return TC_ACT_SHOT;
}

#endif

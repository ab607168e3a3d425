/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc's changes to a packet's bytes: headers in front, ICMP errors in its place, ports and checksums. The
 * kernel's helpers make them, which know what the device has still to do.
 */
#ifndef SLUICE_TC_WRITE_H
#define SLUICE_TC_WRITE_H

#include "../stages/icmp_send.h"
#include "../stages/route.h"
#include "../stages/tunnel_error.h"
#include "../stages/tunnel.h"
#include "../stages/udp.h"
#include "tc_offload.h"

/* An ICMP error quotes at most so many bytes of a frame, its header included. */
#define QUOTED_AT_MOST (14 + ERROR6_AT_MOST)

/* Frame, IP and TCP headers, with the longest options of IPv4 or as many bytes of IPv6 extensions. */
#define HEADERS_AT_MOST (14 + 40 + 40 + 20)

/* The headers between data and data_end. */
static __always_inline void tc_pull(struct __sk_buff *skb)
{
	__u32 linear = skb->data_end - skb->data;

	if (linear >= HEADERS_AT_MOST || linear == skb->len)
		return;
	bpf_skb_pull_data(skb, skb->len < HEADERS_AT_MOST ? skb->len : HEADERS_AT_MOST);
}

/*
 * The kernel finds the MAC of this server's next hop, and keeps the packet while it asks. A function for
 * the sake of the stack.
 */
__noinline int tc_neighbour(__u32 number)
{
	struct real *real = AT(reals, number);
	struct bpf_redir_neigh next = {};
	struct address *gateway;
	struct hop *hop;
	__u8 flags;

	if (!real)
		return TC_ACT_SHOT;
	flags = real->flags;
	hop = hop_by(real, flags);
	gateway = flags & REAL_HOP ? &real->gateway[1] : &real->gateway[0];
	gateway = BEHIND(gateway, flags);
	next.nh_family = hop->flags & HOP_GATEWAY6 ? FAMILY_IPV6 : FAMILY_IPV4;
	__builtin_memcpy(next.ipv6_nh, gateway, sizeof(next.ipv6_nh));
	return bpf_redirect_neigh(hop->ifindex, &next, sizeof(next), 0);
}

/*
 * The same for the next hop towards the packet's destination. It is looked up once more, as the helper alone would
 * route the packet as one of this machine's own, to which other rules apply.
 */
__noinline int tc_send_by_route(struct __sk_buff *skb, __u32 ifindex)
{
	struct bpf_fib_lookup *fib = fib_space();
	struct bpf_redir_neigh next = {};
	union {
		struct iphdr ip;
		struct ipv6hdr ip6;
	} h = {};
	int found;

	if (!fib || bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &h.ip, sizeof(h.ip)))
		return TC_ACT_SHOT;
	if (h.ip.version == 4) {
		fib->family = FAMILY_IPV4;
		fib->l4_protocol = h.ip.protocol;
		fib->tos = h.ip.tos;
		fib->ipv4_src = h.ip.saddr;
		fib->ipv4_dst = h.ip.daddr;
	} else if (!bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &h.ip6, sizeof(h.ip6))) {
		fib->family = FAMILY_IPV6;
		fib->l4_protocol = h.ip6.nexthdr;
		fib->flowinfo = *(__be32 *)&h.ip6 & bpf_htonl(IP6_FLOWINFO);
		__builtin_memcpy(fib->ipv6_src, &h.ip6.saddr, sizeof(fib->ipv6_src));
		__builtin_memcpy(fib->ipv6_dst, &h.ip6.daddr, sizeof(fib->ipv6_dst));
	}
	fib->ifindex = skb->ifindex;
	fib->tot_len = 1; /* the caller has seen to the MTU */
	found = find_next_hop(skb, fib);
	if (found != BPF_FIB_LKUP_RET_SUCCESS && found != BPF_FIB_LKUP_RET_NO_NEIGH)
		return bpf_redirect_neigh(ifindex, 0, 0, 0);
	next.nh_family = fib->family;
	__builtin_memcpy(next.ipv6_nh, fib->ipv6_dst, sizeof(next.ipv6_nh));
	return bpf_redirect_neigh(fib->ifindex, &next, sizeof(next), 0);
}

/*
 * Corrects the device's sum over the whole packet (CHECKSUM_COMPLETE) for IPv6's decremented hop
 * limit.
 */
static __always_inline void tc_sum_hop_limit(struct __sk_buff *skb)
{
	bpf_csum_update(skb, ~0x100U);
}

/* SCTP's checksum is not IP's kind: the address is not in it. */
static __always_inline void tc_translate_sctp(struct __sk_buff *skb, struct packet *p)
{
	__u32 l4 = p->l4 - p->data, checksum = 0;
	__u32 port = l4 + (p->nat == NAT_SOURCE ? 0 : 2);
	__u16 new_port = p->new_port;

	if (is_ipv6(p))
		bpf_csum_update(skb, folded(p->change));
	if (p->old_port == p->new_port ||
	    bpf_skb_load_bytes(skb, l4 + SCTP_CHECKSUM_AT, &checksum, sizeof(checksum)))
		return;
	checksum = sctp_checksum(p, checksum);
	bpf_skb_store_bytes(skb, port, &new_port, sizeof(new_port), BPF_F_RECOMPUTE_CSUM);
	bpf_skb_store_bytes(skb, l4 + SCTP_CHECKSUM_AT, &checksum, sizeof(checksum),
			    BPF_F_RECOMPUTE_CSUM);
}

/*
 * Port and checksum above IP. The checksum may be unfinished, for the device to complete: the
 * helper knows. Packet pointers are void afterwards.
 */
static __always_inline void tc_translate(struct __sk_buff *skb, struct packet *p)
{
	__u32 l4 = p->l4 - p->data;
	__u32 check = l4 + (p->protocol == IPPROTO_TCP ? 16 : 6);
	__u64 udp = p->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	__u16 *ports = p->l4;
	__u32 unsummed = unsummed_bytes(p), from = 0, to = 0, change;
	__u16 missing;

	if (unsummed) {
		from = p->ip->saddr;
		to = p->ip->daddr;
	}
	if (p->protocol == IPPROTO_SCTP) {
		tc_translate_sctp(skb, p);
		return;
	}
	if ((void *)(ports + 2) > p->data_end)
		return;
	/* Before the helpers, which void the pointer. */
	ports[p->nat == NAT_SOURCE ? 0 : 1] = p->new_port;
	if (is_ipv6(p)) {
		change = folded(p->change);
		bpf_l4_csum_replace(skb, check, 0, change, BPF_F_PSEUDO_HDR | udp);
		/* The helper's idea of a sum over the whole packet is IPv4's. */
		bpf_csum_update(skb, change);
	} else {
		bpf_l4_csum_replace(skb, check, p->old_address, p->new_address,
				    BPF_F_PSEUDO_HDR | udp | 4);
	}
	if (p->old_port != p->new_port)
		bpf_l4_csum_replace(skb, check, p->old_port, p->new_port, udp | 2);
	if (unsummed) {
		missing = udp_checksum(skb, l4, unsummed, from, to);
		bpf_skb_store_bytes(skb, check, &missing, 2, 0);
	}
}

/*
 * IP in IP of one family, and in front of it these MACs. The device does not learn of the new header, as it
 * does by the flags below, so there must be nothing that it has still to change in the packet. 0: there is no
 * room.
 */
static __always_inline int tc_wrap_plain(struct __sk_buff *skb, void *ip, struct tunnel *t,
					 struct hop *hop, __u32 family)
{
	struct plain_outer outer;
	void *frame;

	if (!plan_plain(&outer, ip, t, family) ||
	    bpf_skb_adjust_room(skb, PLAIN_BYTES(family), BPF_ADJ_ROOM_MAC, 0))
		return 0;
	frame = (void *)(long)skb->data;
	if (frame + sizeof(struct ethhdr) + PLAIN_BYTES(family) > (void *)(long)skb->data_end)
		return 0;
	write_macs(frame, hop);
	write_plain(frame + sizeof(struct ethhdr), &outer, t, family);
	/* IPv4's header adds nothing to a sum over the whole packet. */
	if (family == FAMILY_IPV6)
		bpf_csum_update(skb, folded(outer.word[0] + (__u64)outer.word[1] + sum_of(&t->source) +
					    sum_of(&t->address)));
	return 1;
}

/*
 * A header in front of the packet, on its way to this real server; 0: it could not be. The flags
 * tell the device how to segment the frame; what we fragment ourselves needs none.
 */
__noinline int tc_wrap(struct __sk_buff *skb, __u32 real, __u32 fragments)
{
	struct wrapping w = { .real = real };
	__u64 flags = BPF_F_ADJ_ROOM_FIXED_GSO;
	__u64 length;
	__u16 type;

	if (!describe(&w, (void *)(long)skb->data, (void *)(long)skb->data_end))
		return 0;
	if (skb->gso_size)
		w.summable = 0;
	make_outer(&w);
	length = length_within(w.length, OUTER_AT_MOST);
	if (!length)
		return 0;
	if (!fragments)
		flags |= w.outer6 ? BPF_F_ADJ_ROOM_ENCAP_L3_IPV6 : BPF_F_ADJ_ROOM_ENCAP_L3_IPV4;
	if (!fragments && w.kind == TUNNEL_GUE)
		flags |= BPF_F_ADJ_ROOM_ENCAP_L4_UDP;
	else if (!fragments && w.kind == TUNNEL_GRE)
		flags |= BPF_F_ADJ_ROOM_ENCAP_L4_GRE;
	if (bpf_skb_adjust_room(skb, length, BPF_ADJ_ROOM_MAC, flags))
		return 0;
	type = bpf_htons(w.outer6 ? ETH_P_IPV6 : ETH_P_IP);
	if (bpf_skb_store_bytes(skb, 12, &type, sizeof(type), 0))
		return 0;
	return !bpf_skb_store_bytes(skb, sizeof(struct ethhdr), w.header, length,
				    BPF_F_RECOMPUTE_CSUM);
}

/* Replaces the packet by an ICMP error about it; 0: none is sent. */
__noinline int tc_send_error(struct __sk_buff *skb, __u32 verdict, __u32 detail)
{
	struct icmp_error e = {};
	void *data, *end;

	hook_pull(skb, QUOTED_AT_MOST);
	data = (void *)(long)skb->data;
	end = (void *)(long)skb->data_end;
	if (!plan_error(&e, data, end, verdict, detail) || !within_rate_limit())
		return 0;
	/* Else the device would complete the quoted packet's checksum, and so falsify the error's. */
	if (bpf_skb_change_tail(skb, sizeof(struct ethhdr) + e.quoted, 0) || (tc_is_offloaded(skb) && !tc_end_offload(skb)))
		return 0;
	/* Behind the frame's header, which a device without Ethernet takes off. */
	if (bpf_skb_adjust_room(skb, e.headers, BPF_ADJ_ROOM_MAC, 0))
		return 0;
	hook_pull(skb, sizeof(struct ethhdr) + ERROR6_AT_MOST);
	data = (void *)(long)skb->data;
	end = (void *)(long)skb->data_end;
	return write_error(&e, data, end);
}

/*
 * Turns a router's error about a tunnel's header into one to the client. TC_ACT_UNSPEC: it is no
 * such error.
 */
__noinline int tc_tunnel_error(struct __sk_buff *skb)
{
	struct bpf_fib_lookup *fib = fib_space();
	struct tunnel_error d = {};
	int found;

	if (!fib || !find_tunnel_error(skb, &d))
		return TC_ACT_UNSPEC;
	if (bpf_skb_adjust_room(skb, -(int)d.front, BPF_ADJ_ROOM_MAC, 0) ||
	    !tc_send_error(skb, d.verdict, d.detail))
		return TC_ACT_SHOT;
	found = route_tunnel_error(skb, fib, skb->ifindex);
	if (found == BPF_FIB_LKUP_RET_NO_NEIGH)
		return tc_send_by_route(skb, fib->ifindex);
	if (found != BPF_FIB_LKUP_RET_SUCCESS || !write_fib(skb, fib))
		return TC_ACT_SHOT;
	return bpf_redirect(fib->ifindex, 0);
}

/* --- for fast_path.h --- */

static __always_inline __u32 hook_bytes(struct __sk_buff *skb)
{
	return skb->len;
}

static __always_inline __u32 hook_ingress(struct __sk_buff *skb)
{
	return skb->ifindex;
}

static __always_inline __u32 hook_segment(struct __sk_buff *skb)
{
	return skb->gso_size;
}

/*
 * Is the TCP or UDP checksum complete? Where the device is to compute it (checksum offload), the field
 * has the sum of the pseudo header. One complete checksum in 65,536 looks the same, and is treated so.
 */
static __always_inline int hook_is_checksum_complete(struct packet *p)
{
	__u16 check = *(__u16 *)(p->l4 + (p->protocol == IPPROTO_UDP ? 6 : 16));
	__u64 sum = bpf_htons(p->ip_bytes - (p->l4 - (void *)p->ip)) + bpf_htons(p->protocol);

	if (p->segment)
		return 0;
	if (is_ipv6(p))
		sum += sum_of(address_of(&p->ip6->saddr)) + sum_of(address_of(&p->ip6->daddr));
	else
		sum += (__u64)p->ip->saddr + p->ip->daddr;
	return check && check != (__u16)~csum_change(0xffff, sum);
}

static __always_inline void hook_sum_hops(struct __sk_buff *skb, __u32 family)
{
	if (family == FAMILY_IPV6)
		tc_sum_hop_limit(skb);
}

/* The address has been replaced. */
static __always_inline void hook_fast_translate(struct packet *p, int complete)
{
	if (!complete) {
		p->data_end = (void *)(long)((struct __sk_buff *)p->ctx)->data_end;
		tc_translate(p->ctx, p);
		return;
	}
	/*
	 * The device's sum over the whole packet (CHECKSUM_COMPLETE): IPv4's header always sums to zero, so
	 * only the change of the checksum above it counts. With IPv6 that and the address's cancel out.
	 */
	if (!is_ipv6(p))
		bpf_csum_update(p->ctx, folded((__u64)p->old_address + (__u32)~p->new_address));
	change_port(p, p->l4, p->l4 + (p->protocol == IPPROTO_UDP ? 6 : 16));
}

/* Both ends have other addresses and ports: corrects the checksums by how much sums have changed. */
static __always_inline void hook_correct_ends(struct packet *p, __u64 addresses, __u64 ports,
					      int complete)
{
	__u64 udp = p->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	__u32 at = p->protocol == IPPROTO_UDP ? 6 : 16, l4 = p->l4 - p->data;
	__u16 *check = p->l4 + at, sum;

	if (!complete) {
		bpf_l4_csum_replace(p->ctx, l4 + at, 0, folded(addresses), BPF_F_PSEUDO_HDR | udp);
		bpf_l4_csum_replace(p->ctx, l4 + at, 0, folded(ports), udp);
		return;
	}
	/* As in hook_fast_translate(). */
	if (!is_ipv6(p))
		bpf_csum_update(p->ctx, ~folded(addresses));
	sum = csum_change(*check, addresses + ports);
	*check = p->protocol == IPPROTO_UDP && !sum ? 0xffff : sum;
}

static __always_inline int hook_wrap_plain(struct __sk_buff *skb, void *ip, struct tunnel *t,
					   struct hop *hop, __u32 family)
{
	return tc_wrap_plain(skb, ip, t, hop, family);
}

static __always_inline int hook_wrap(struct __sk_buff *skb, __u32 real)
{
	return tc_wrap(skb, real, 0);
}

static __always_inline int hook_send(struct __sk_buff *skb, __u32 ifindex)
{
	return bpf_redirect(ifindex, 0);
}

#endif

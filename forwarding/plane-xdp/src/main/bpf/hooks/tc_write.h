/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc's changes to a packet's bytes: headers in front, ICMP errors in its place, ports and checksums. The
 * kernel's helpers make them, which know what the device has still to do.
 */
#ifndef SLUICE_TC_WRITE_H
#define SLUICE_TC_WRITE_H

#include "../datapath/icmp/icmp_send.h"
#include "../datapath/packet/route.h"
#include "../datapath/icmp/tunnel_error.h"
#include "../datapath/packet/encap.h"
#include "../datapath/packet/udp_checksum.h"
#include "tc_offload.h"

/* An ICMP error quotes at most so many bytes of a frame, its header included. */
#define MAX_QUOTED_FRAME_LEN (14 + MAX_ICMP6_ERROR_LEN)

/* Frame, IP and TCP headers, with the longest options of IPv4 or as many bytes of IPv6 extensions. */
#define MAX_HEADERS_LEN (14 + 40 + 40 + 20)

/* The headers between data and data_end. */
static __always_inline void tc_pull_headers(struct __sk_buff *skb)
{
	__u32 linear = skb->data_end - skb->data;

	if (linear >= MAX_HEADERS_LEN || linear == skb->len)
		return;
	bpf_skb_pull_data(skb, skb->len < MAX_HEADERS_LEN ? skb->len : MAX_HEADERS_LEN);
}

/*
 * The kernel finds the MAC of this server's next hop, and keeps the packet while it asks. A function for
 * the sake of the stack.
 */
__noinline int tc_send_via_neighbour(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct bpf_redir_neigh next = {};
	struct address *gateway;
	struct next_hop *hop;
	__u8 flags;

	if (!real)
		return TC_ACT_SHOT;
	flags = real->flags;
	hop = real_hop_by_flags(real, flags);
	gateway = flags & REAL_SECOND_HOP ? &real->gateway[1] : &real->gateway[0];
	gateway = ADDR_DEP(gateway, flags);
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
	struct bpf_fib_lookup *fib = fib_scratch();
	struct bpf_redir_neigh next = {};
	union {
		struct iphdr ip;
		struct ipv6hdr ip6;
	} h = {};
	int ret;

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
	ret = fib_lookup_next_hop(skb, fib);
	if (ret != BPF_FIB_LKUP_RET_SUCCESS && ret != BPF_FIB_LKUP_RET_NO_NEIGH)
		return bpf_redirect_neigh(ifindex, NULL, 0, 0);
	next.nh_family = fib->family;
	__builtin_memcpy(next.ipv6_nh, fib->ipv6_dst, sizeof(next.ipv6_nh));
	return bpf_redirect_neigh(fib->ifindex, &next, sizeof(next), 0);
}

/*
 * Corrects the device's sum over the whole packet (CHECKSUM_COMPLETE) for IPv6's decremented hop
 * limit.
 */
static __always_inline void tc_csum_hop_limit(struct __sk_buff *skb)
{
	bpf_csum_update(skb, ~0x100U);
}

/* SCTP's checksum is not IP's kind: the address is not in it. */
static __always_inline void tc_nat_sctp(struct __sk_buff *skb, struct packet *pkt)
{
	__u32 l4 = pkt->l4 - pkt->data, checksum = 0;
	__u32 port = l4 + (pkt->nat == NAT_SOURCE ? 0 : 2);
	__u16 new_port = pkt->new_port;

	if (pkt_is_ipv6(pkt))
		bpf_csum_update(skb, csum_fold32(pkt->csum_diff));
	if (pkt->old_port == pkt->new_port ||
	    bpf_skb_load_bytes(skb, l4 + SCTP_CHECKSUM_OFFSET, &checksum, sizeof(checksum)))
		return;
	checksum = sctp_update_checksum(pkt, checksum);
	bpf_skb_store_bytes(skb, port, &new_port, sizeof(new_port), BPF_F_RECOMPUTE_CSUM);
	bpf_skb_store_bytes(skb, l4 + SCTP_CHECKSUM_OFFSET, &checksum, sizeof(checksum),
			    BPF_F_RECOMPUTE_CSUM);
}

/*
 * Port and checksum above IP. The checksum may be unfinished, for the device to complete: the
 * helper knows. Packet pointers are void afterwards.
 */
static __always_inline void tc_nat_l4(struct __sk_buff *skb, struct packet *pkt)
{
	__u32 l4 = pkt->l4 - pkt->data;
	__u32 check = l4 + (pkt->protocol == IPPROTO_TCP ? 16 : 6);
	__u64 udp = pkt->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	__u16 *ports = pkt->l4;
	__u32 unchecked_len = udp_len_without_checksum(pkt), from = 0, to = 0, csum_diff;
	__u16 new_check;

	if (unchecked_len) {
		from = pkt->ip->saddr;
		to = pkt->ip->daddr;
	}
	if (pkt->protocol == IPPROTO_SCTP) {
		tc_nat_sctp(skb, pkt);
		return;
	}
	if ((void *)(ports + 2) > pkt->data_end)
		return;
	/* Before the helpers, which void the pointer. */
	ports[pkt->nat == NAT_SOURCE ? 0 : 1] = pkt->new_port;
	if (pkt_is_ipv6(pkt)) {
		csum_diff = csum_fold32(pkt->csum_diff);
		bpf_l4_csum_replace(skb, check, 0, csum_diff, BPF_F_PSEUDO_HDR | udp);
		/* The helper's idea of a sum over the whole packet is IPv4's. */
		bpf_csum_update(skb, csum_diff);
	} else {
		bpf_l4_csum_replace(skb, check, pkt->old_address, pkt->new_address,
				    BPF_F_PSEUDO_HDR | udp | 4);
	}
	if (pkt->old_port != pkt->new_port)
		bpf_l4_csum_replace(skb, check, pkt->old_port, pkt->new_port, udp | 2);
	if (unchecked_len) {
		new_check = udp_compute_checksum(skb, l4, unchecked_len, from, to);
		bpf_skb_store_bytes(skb, check, &new_check, 2, 0);
	}
}

/*
 * IP in IP of one family, and in front of it these MACs. The device does not learn of the new header, as it
 * does by the flags below, so there must be nothing that it has still to change in the packet. 0: there is no
 * room.
 */
static __always_inline bool tc_encap_ipip(struct __sk_buff *skb, void *ip, struct tunnel *tunnel,
					  struct next_hop *hop, __u32 family)
{
	struct ipip_header outer;
	void *frame;

	if (!encap_prepare_ipip(&outer, ip, tunnel, family) ||
	    bpf_skb_adjust_room(skb, IPIP_HEADER_LEN(family), BPF_ADJ_ROOM_MAC, 0))
		return false;
	frame = (void *)(long)skb->data;
	if (frame + sizeof(struct ethhdr) + IPIP_HEADER_LEN(family) > (void *)(long)skb->data_end)
		return false;
	eth_write_macs(frame, hop);
	encap_write_ipip(frame + sizeof(struct ethhdr), &outer, tunnel, family);
	/* IPv4's header adds nothing to a sum over the whole packet. */
	if (family == FAMILY_IPV6)
		bpf_csum_update(skb, csum_fold32(outer.word[0] + (__u64)outer.word[1] +
						 csum_address(&tunnel->source) +
						 csum_address(&tunnel->address)));
	return true;
}

/*
 * A header in front of the packet, on its way to this real server; 0: it could not be. The flags
 * tell the device how to segment the frame; what we fragment ourselves needs none.
 */
__noinline int tc_encap(struct __sk_buff *skb, __u32 real_idx, __u32 will_fragment)
{
	struct encap encap = { .real_idx = real_idx };
	__u64 flags = BPF_F_ADJ_ROOM_FIXED_GSO;
	__u64 length;
	__u16 type;

	if (!encap_read_inner(&encap, (void *)(long)skb->data, (void *)(long)skb->data_end))
		return 0;
	if (skb->gso_size)
		encap.sum_known = 0;
	encap_build_header(&encap);
	length = verifier_bound_length(encap.length, MAX_ENCAP_LEN);
	if (!length)
		return 0;
	if (!will_fragment)
		flags |= encap.outer_ipv6 ? BPF_F_ADJ_ROOM_ENCAP_L3_IPV6
					  : BPF_F_ADJ_ROOM_ENCAP_L3_IPV4;
	if (!will_fragment && encap.kind == TUNNEL_GUE)
		flags |= BPF_F_ADJ_ROOM_ENCAP_L4_UDP;
	else if (!will_fragment && encap.kind == TUNNEL_GRE)
		flags |= BPF_F_ADJ_ROOM_ENCAP_L4_GRE;
	if (bpf_skb_adjust_room(skb, length, BPF_ADJ_ROOM_MAC, flags))
		return 0;
	type = bpf_htons(encap.outer_ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	if (bpf_skb_store_bytes(skb, 12, &type, sizeof(type), 0))
		return 0;
	return !bpf_skb_store_bytes(skb, sizeof(struct ethhdr), encap.header, length,
				    BPF_F_RECOMPUTE_CSUM);
}

/* Replaces the packet by an ICMP error about it; 0: none is sent. */
__noinline int tc_build_icmp_error(struct __sk_buff *skb, __u32 verdict, __u32 detail)
{
	struct icmp_error_spec spec = {};
	void *data, *end;

	ctx_pull(skb, MAX_QUOTED_FRAME_LEN);
	data = (void *)(long)skb->data;
	end = (void *)(long)skb->data_end;
	if (!icmp_prepare_error(&spec, data, end, verdict, detail) || !icmp_ratelimit_admit())
		return 0;
	/* Else the device would complete the quoted packet's checksum, and so falsify the error's. */
	if (bpf_skb_change_tail(skb, sizeof(struct ethhdr) + spec.quoted_len, 0) ||
	    (tc_is_offloaded(skb) && !tc_end_offload(skb)))
		return 0;
	/* Behind the frame's header, which a device without Ethernet takes off. */
	if (bpf_skb_adjust_room(skb, spec.header_len, BPF_ADJ_ROOM_MAC, 0))
		return 0;
	ctx_pull(skb, sizeof(struct ethhdr) + MAX_ICMP6_ERROR_LEN);
	data = (void *)(long)skb->data;
	end = (void *)(long)skb->data_end;
	return icmp_write_error(&spec, data, end);
}

/*
 * Turns a router's error about a tunnel's header into one to the client. TC_ACT_UNSPEC: it is no
 * such error.
 */
__noinline int tc_tunnel_error(struct __sk_buff *skb)
{
	struct bpf_fib_lookup *fib = fib_scratch();
	struct tunnel_error err = {};
	int ret;

	if (!fib || !tunnel_error_parse(skb, &err))
		return TC_ACT_UNSPEC;
	if (bpf_skb_adjust_room(skb, -(int)err.strip_len, BPF_ADJ_ROOM_MAC, 0) ||
	    !tc_build_icmp_error(skb, err.verdict, err.detail))
		return TC_ACT_SHOT;
	ret = tunnel_error_route(skb, fib, skb->ifindex);
	if (ret == BPF_FIB_LKUP_RET_NO_NEIGH)
		return tc_send_by_route(skb, fib->ifindex);
	if (ret != BPF_FIB_LKUP_RET_SUCCESS || !fib_write_macs(skb, fib))
		return TC_ACT_SHOT;
	return bpf_redirect(fib->ifindex, 0);
}

/* --- for fast_path.h --- */

static __always_inline __u32 ctx_frame_len(struct __sk_buff *skb)
{
	return skb->len;
}

static __always_inline __u32 ctx_ingress_ifindex(struct __sk_buff *skb)
{
	return skb->ifindex;
}

static __always_inline __u32 ctx_gso_size(struct __sk_buff *skb)
{
	return skb->gso_size;
}

/*
 * Is the TCP or UDP checksum complete? Where the device is to compute it (checksum offload), the field
 * has the sum of the pseudo header. One complete checksum in 65,536 looks the same, and is treated so.
 */
static __always_inline int ctx_csum_is_complete(struct packet *pkt)
{
	__u16 check = *(__u16 *)(pkt->l4 + (pkt->protocol == IPPROTO_UDP ? 6 : 16));
	__u64 sum =
		bpf_htons(pkt->ip_bytes - (pkt->l4 - (void *)pkt->ip)) + bpf_htons(pkt->protocol);

	if (pkt->gso_size)
		return 0;
	if (pkt_is_ipv6(pkt))
		sum += csum_address(addr_from_in6(&pkt->ip6->saddr)) +
		       csum_address(addr_from_in6(&pkt->ip6->daddr));
	else
		sum += (__u64)pkt->ip->saddr + pkt->ip->daddr;
	return check && check != (__u16)~csum_apply_diff(0xffff, sum);
}

static __always_inline void ctx_csum_hop_limit(struct __sk_buff *skb, __u32 family)
{
	if (family == FAMILY_IPV6)
		tc_csum_hop_limit(skb);
}

/* The address has been replaced. */
static __always_inline void ctx_nat_l4(struct packet *pkt, int csum_complete)
{
	if (!csum_complete) {
		pkt->data_end = (void *)(long)((struct __sk_buff *)pkt->ctx)->data_end;
		tc_nat_l4(pkt->ctx, pkt);
		return;
	}
	/*
	 * The device's sum over the whole packet (CHECKSUM_COMPLETE): IPv4's header always sums to zero, so
	 * only the change of the checksum above it counts. With IPv6 that and the address's cancel out.
	 */
	if (!pkt_is_ipv6(pkt))
		bpf_csum_update(pkt->ctx,
				csum_fold32((__u64)pkt->old_address + (__u32)~pkt->new_address));
	rewrite_port(pkt, pkt->l4, pkt->l4 + (pkt->protocol == IPPROTO_UDP ? 6 : 16));
}

/* Both ends have other addresses and ports: corrects the checksums by how much sums have changed. */
static __always_inline void ctx_fnat_update_csum(struct packet *pkt, __u64 addr_csum_diff,
						 __u64 port_csum_diff, int csum_complete)
{
	__u64 udp = pkt->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	__u32 offset = pkt->protocol == IPPROTO_UDP ? 6 : 16, l4 = pkt->l4 - pkt->data;
	__u16 *check = pkt->l4 + offset, sum;

	if (!csum_complete) {
		bpf_l4_csum_replace(pkt->ctx, l4 + offset, 0, csum_fold32(addr_csum_diff),
				    BPF_F_PSEUDO_HDR | udp);
		bpf_l4_csum_replace(pkt->ctx, l4 + offset, 0, csum_fold32(port_csum_diff), udp);
		return;
	}
	/* As in ctx_nat_l4(). */
	if (!pkt_is_ipv6(pkt))
		bpf_csum_update(pkt->ctx, ~csum_fold32(addr_csum_diff));
	sum = csum_apply_diff(*check, addr_csum_diff + port_csum_diff);
	*check = pkt->protocol == IPPROTO_UDP && !sum ? 0xffff : sum;
}

static __always_inline bool ctx_encap_ipip(struct __sk_buff *skb, void *ip, struct tunnel *tunnel,
					   struct next_hop *hop, __u32 family)
{
	return tc_encap_ipip(skb, ip, tunnel, hop, family);
}

static __always_inline bool ctx_encap(struct __sk_buff *skb, __u32 real_idx)
{
	return tc_encap(skb, real_idx, 0);
}

static __always_inline int ctx_redirect(struct __sk_buff *skb, __u32 ifindex)
{
	return bpf_redirect(ifindex, 0);
}

#endif

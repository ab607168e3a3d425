/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc_write: the functions that modify and send a packet at the tc hook, for both the fast path and the slow path.
 * xdp_write.h is the XDP counterpart.
 *
 * The shared code in datapath/ decides what happens to a packet and rewrites its IP addresses. The steps that differ
 * between the hooks are here:
 *
 * - rewriting a port and the TCP, UDP or SCTP checksum for NAT (tc_nat_l4);
 * - adding a tunnel header (tc_encap);
 * - replacing a packet with an ICMP error (tc_build_icmp_error, tc_tunnel_error);
 * - sending a packet whose next hop the kernel must resolve first (tc_send_via_neighbour, tc_send_by_route).
 *
 * At tc a packet carries offload state. The egress device may still have to segment it (GSO) or complete its checksum
 * (CHECKSUM_PARTIAL), and the ingress device may have stored a sum over the whole packet (CHECKSUM_COMPLETE). Most
 * changes therefore go through kernel helpers, which keep that state correct. These helpers invalidate all packet
 * pointers.
 */
#ifndef SLUICE_TC_WRITE_H
#define SLUICE_TC_WRITE_H

#include "../datapath/icmp/icmp_send.h"
#include "../datapath/packet/reset.h"
#include "../datapath/packet/route.h"
#include "../datapath/icmp/tunnel_error.h"
#include "../datapath/packet/encap.h"
#include "../datapath/packet/udp_checksum.h"
#include "tc_csum_offload.h"

/*
 * The maximum number of bytes of a frame, including its Ethernet header, that are needed to quote it in an ICMP error.
 */
#define MAX_QUOTED_FRAME_LEN (14 + MAX_ICMP6_ERROR_LEN)

/*
 * The bytes needed for the Ethernet, IP and TCP headers, with the maximum of IPv4 options or as many bytes of IPv6
 * extension headers.
 */
#define MAX_HEADERS_LEN (14 + 40 + 40 + 20)

/* Pulls the headers into the linear part of the skb, so that they lie between data and data_end. */
static __always_inline void tc_pull_headers(struct __sk_buff *skb)
{
	__u32 linear = CTX_LINEAR_LEN(skb);

	if (linear >= MAX_HEADERS_LEN || linear == skb->len)
		return;
	bpf_skb_pull_data(skb, skb->len < MAX_HEADERS_LEN ? skb->len : MAX_HEADERS_LEN);
}

/*
 * Sends the packet to the next hop of a real server whose MAC address the data plane does not know. The kernel resolves
 * the address, and queues the packet in the meantime. Returns the tc action. It is a separate function to keep the
 * callers' stack small.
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
 * Like tc_send_via_neighbour(), for the next hop toward the packet's destination address. ifindex is the device to use
 * if the route lookup fails.
 *
 * The route is looked up again here, because bpf_redirect_neigh() alone would route the packet as if this host had
 * created it, and other routing rules apply to such packets.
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
	fib->tot_len = 1; /* The caller has already checked the MTU. */
	ret = fib_lookup_next_hop(skb, fib);
	if (ret != BPF_FIB_LKUP_RET_SUCCESS && ret != BPF_FIB_LKUP_RET_NO_NEIGH)
		return bpf_redirect_neigh(ifindex, NULL, 0, 0);
	next.nh_family = fib->family;
	__builtin_memcpy(next.ipv6_nh, fib->ipv6_dst, sizeof(next.ipv6_nh));
	return bpf_redirect_neigh(fib->ifindex, &next, sizeof(next), 0);
}

/*
 * Updates the skb's sum over the whole packet (CHECKSUM_COMPLETE) after the IPv6 hop limit was decremented. The hop
 * limit is the upper byte of a little-endian 16-bit word, so the sum falls by 0x100. IPv4 needs no such update, because
 * its header checksum compensates for the TTL.
 */
static __always_inline void tc_csum_hop_limit(struct __sk_buff *skb)
{
	bpf_csum_update(skb, ~0x100U);
}

/*
 * The SCTP part of tc_nat_l4(). SCTP's checksum is a CRC32c that does not cover the IP addresses, so it changes only if
 * the port does.
 */
static __always_inline void tc_nat_sctp(struct __sk_buff *skb, struct packet *pkt)
{
	__u32 l4 = ptr_distance(pkt->data, pkt->l4), checksum = 0;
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
 * Completes a NAT rewrite whose IP address has already been replaced: writes pkt->new_port, and updates the transport
 * checksum for the new address and port. The kernel's helper also handles a checksum that is left to the device. An
 * IPv4 UDP datagram without a checksum gets one. Invalidates all packet pointers.
 */
static __always_inline void tc_nat_l4(struct __sk_buff *skb, struct packet *pkt)
{
	__u32 l4 = ptr_distance(pkt->data, pkt->l4);
	/* The checksum is at offset 16 of a TCP header, and at offset 6 of a UDP header. */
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
	/* Write the port before calling the helpers, which invalidate the pointer. */
	ports[pkt->nat == NAT_SOURCE ? 0 : 1] = pkt->new_port;
	if (pkt_is_ipv6(pkt)) {
		csum_diff = csum_fold32(pkt->csum_diff);
		bpf_l4_csum_replace(skb, check, 0, csum_diff, BPF_F_PSEUDO_HDR | udp);
		/*
		 * The helper updates CHECKSUM_COMPLETE as for IPv4, whose header checksum cancels the change of the
		 * address. IPv6 has none, so the difference is added here.
		 */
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
 * Encapsulates the packet in an IP header of its own family (IPIP), and writes the next hop's MAC addresses. Returns
 * false on failure.
 *
 * Unlike tc_encap(), this shortcut does not inform the kernel or the device about the tunnel. The packet must therefore
 * need neither segmentation nor checksum offload.
 */
static __always_inline bool tc_encap_ipip(struct __sk_buff *skb, void *ip, struct tunnel *tunnel,
					  struct next_hop *hop, __u32 family)
{
	struct ipip_header outer;
	void *frame;

	if (!encap_prepare_ipip(&outer, ip, tunnel, family) ||
	    bpf_skb_adjust_room(skb, IPIP_HEADER_LEN(family), BPF_ADJ_ROOM_MAC, 0))
		return false;
	frame = CTX_DATA(skb);
	if (frame + sizeof(struct ethhdr) + IPIP_HEADER_LEN(family) > CTX_DATA_END(skb))
		return false;
	eth_write_macs(frame, hop);
	encap_write_ipip(frame + sizeof(struct ethhdr), &outer, tunnel, family);
	/* Update CHECKSUM_COMPLETE for the new header. An IPv4 header sums to zero and needs no update. */
	if (family == FAMILY_IPV6)
		bpf_csum_update(skb, csum_fold32(outer.word[0] + (__u64)outer.word[1] +
						 csum_address(&tunnel->source) +
						 csum_address(&tunnel->address)));
	return true;
}

/*
 * Adds the tunnel header (IPIP, GUE or GRE) for this real server between the Ethernet header and the packet. Returns 0
 * on failure.
 *
 * The BPF_F_ADJ_ROOM_ENCAP flags let the device segment the encapsulated frame. They are left out with will_fragment,
 * when the data plane fragments the packet itself.
 */
__noinline int tc_encap(struct __sk_buff *skb, __u32 real_idx, __u32 will_fragment)
{
	struct encap encap = { .real_idx = real_idx };
	__u64 flags = BPF_F_ADJ_ROOM_FIXED_GSO;
	__u64 length;
	__u16 type;

	if (!encap_read_inner(&encap, CTX_DATA(skb), CTX_DATA_END(skb)))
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

/*
 * Replaces the packet with the ICMP error for this verdict, addressed to the packet's sender. `detail` is the MTU for
 * VERDICT_TOO_BIG. Returns 0 if no error is to be sent, for example because of the rate limit.
 */
__noinline int tc_build_icmp_error(struct __sk_buff *skb, __u32 verdict, __u32 detail)
{
	struct icmp_error_spec spec = {};
	void *data, *end;

	ctx_pull(skb, MAX_QUOTED_FRAME_LEN);
	data = CTX_DATA(skb);
	end = CTX_DATA_END(skb);
	if (!icmp_prepare_error(&spec, data, end, verdict, detail) || !icmp_ratelimit_admit())
		return 0;
	/*
	 * Trim the packet to the quoted part, and end its checksum offload. Otherwise the device would complete the
	 * checksum of the quoted packet, and so invalidate the ICMP checksum.
	 */
	if (bpf_skb_change_tail(skb, sizeof(struct ethhdr) + spec.quoted_len, 0) ||
	    (tc_is_offloaded(skb) && !tc_end_offload(skb)))
		return 0;
	/* Insert the new headers after the Ethernet header, which a device without Ethernet removes. */
	if (bpf_skb_adjust_room(skb, spec.header_len, BPF_ADJ_ROOM_MAC, 0))
		return 0;
	ctx_pull(skb, sizeof(struct ethhdr) + MAX_ICMP6_ERROR_LEN);
	data = CTX_DATA(skb);
	end = CTX_DATA_END(skb);
	return icmp_write_error(&spec, data, end);
}

/* Replaces a segment with its reset, and returns the tc action. The segment passes to the kernel if no reset is due. */
static __always_inline int tc_send_reset(struct __sk_buff *skb)
{
	int length = reset_is_due(skb);

	if (!length)
		return tc_pass_unchanged(skb);
	/* The reset has a complete checksum, so the segment's offload must end. */
	if (bpf_skb_change_tail(skb, length, 0) || (tc_is_offloaded(skb) && !tc_end_offload(skb)))
		return TC_ACT_SHOT;
	ctx_pull(skb, RESET6_FRAME_LEN);
	return reset_write(skb) ? bpf_redirect(skb->ingress_ifindex, 0) : TC_ACT_SHOT;
}

/*
 * Handles an ICMP error that a router has sent about a tunnel's outer header: turns it into an error about the inner
 * packet, and sends that to the client. Returns the tc action, or TC_ACT_UNSPEC if the packet is not such an error.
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

/* --- The ctx_ functions that fast_path.h expects from the hook --- */

static __always_inline __u32 ctx_frame_len(struct __sk_buff *skb)
{
	return skb->len;
}

static __always_inline __u32 ctx_ingress_ifindex(struct __sk_buff *skb)
{
	return skb->ifindex;
}

/* Returns the payload size of each packet of a GSO frame, in bytes, or 0 for an ordinary frame. */
static __always_inline __u32 ctx_gso_size(struct __sk_buff *skb)
{
	return skb->gso_size;
}

/*
 * Returns whether the TCP or UDP checksum is complete, so that it can be updated without a helper. It must be called
 * before the addresses change.
 *
 * With checksum offload, the field holds only the sum of the pseudo header. One complete checksum in 65,536 happens to
 * have that value. It is treated as offloaded, which only makes the caller use the helpers.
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

/* Updates the offload state after the TTL or hop limit was decremented. */
static __always_inline void ctx_csum_hop_limit(struct __sk_buff *skb, __u32 family)
{
	if (family == FAMILY_IPV6)
		tc_csum_hop_limit(skb);
}

/*
 * Rewrites the port and updates the transport checksum, after NAT has replaced the IP address. csum_complete is the
 * result of ctx_csum_is_complete().
 */
static __always_inline void ctx_nat_l4(struct packet *pkt, int csum_complete)
{
	if (!csum_complete) {
		pkt->data_end = (void *)(long)((struct __sk_buff *)pkt->ctx)->data_end;
		tc_nat_l4(pkt->ctx, pkt);
		return;
	}
	/*
	 * Update the skb's sum over the whole packet (CHECKSUM_COMPLETE). An IPv4 header always sums to zero, so only
	 * the change of the transport checksum counts. With IPv6, that change and the change of the address cancel out.
	 */
	if (!pkt_is_ipv6(pkt))
		bpf_csum_update(pkt->ctx,
				csum_fold32((__u64)pkt->old_address + (__u32)~pkt->new_address));
	rewrite_port(pkt, pkt->l4, pkt->l4 + (pkt->protocol == IPPROTO_UDP ? 6 : 16));
}

/*
 * Updates the transport checksum after full NAT has replaced both addresses and both ports. addr_csum_diff is the
 * change in the pseudo header, and port_csum_diff the change in the transport header.
 */
static __always_inline void ctx_fnat_update_csum(struct packet *pkt, __u64 addr_csum_diff,
						 __u64 port_csum_diff, int csum_complete)
{
	__u64 udp = pkt->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	__u32 offset = pkt->protocol == IPPROTO_UDP ? 6 : 16, l4 = ptr_distance(pkt->data, pkt->l4);
	__u16 *check = pkt->l4 + offset, sum;

	if (!csum_complete) {
		bpf_l4_csum_replace(pkt->ctx, l4 + offset, 0, csum_fold32(addr_csum_diff),
				    BPF_F_PSEUDO_HDR | udp);
		bpf_l4_csum_replace(pkt->ctx, l4 + offset, 0, csum_fold32(port_csum_diff), udp);
		return;
	}
	/* Update CHECKSUM_COMPLETE, as in ctx_nat_l4(). */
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

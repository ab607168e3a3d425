/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * encap: builds the outer headers for packets that are tunneled to a real server: IP in IP, GUE or GRE.
 *
 * With the tunnel forwarding method, the client's packet keeps its addresses and gets an outer IP header from the
 * director to the server. The inner and the outer header can each be IPv4 or IPv6. The bytes are the same as those that
 * the kernel's IPVS produces (docs/development/ipvs.md#tunnels).
 *
 * This file only computes the headers. The hooks (hooks/tc_write.h and hooks/xdp_write.h) enlarge the packet and copy
 * them in, because only the hook knows the offloads. There are two ways to use the file:
 * - encap_read_inner() and encap_build_header() handle every kind of tunnel.
 * - encap_prepare_ipip() and encap_write_ipip() are a faster shortcut for IP in IP within one address family.
 *
 * in:       the frame after the rewrite stage, and its real server's index
 * out:      the bytes of the outer headers
 * maps:     tunnels (read)
 * verdicts: none
 *
 * The optional checksums of GUE and GRE cover the inner packet, but are computed without reading its payload (the
 * arithmetic of RFC 1624). A valid IPv4 header sums to zero. A TCP or UDP packet, including its checksum, sums to the
 * complement of its pseudo header's sum. That also holds if the device has yet to complete the inner checksum.
 *
 * The outer checksum is omitted where this method does not work: if the inner packet has no usable checksum (a
 * fragment, or UDP over IPv4 without one), if it has IPv6 extension headers, or if the device will segment the frame.
 */
#ifndef SLUICE_ENCAP_H
#define SLUICE_ENCAP_H

#include "../../include/csum.h"
#include "../../include/packet.h"
#include "../../include/maps.h"
#include "../conn/table.h"

/* The longest outer headers, in bytes: IPv6, UDP and GUE. */
#define MAX_ENCAP_LEN (40 + 8 + 4)

/* The range of GUE's UDP source ports, which is the kernel's default net.ipv4.ip_local_port_range. */
#define GUE_FIRST_PORT 32768
#define GUE_PORT_COUNT 28232

#define PROTOCOL_GRE 47

/*
 * The input and the output of encap_build_header(). The hook sets real_idx, and encap_read_inner() fills in the facts
 * about the inner packet.
 */
struct encap {
	__u32 real_idx;
	__u32 inner_len; /* length of the inner packet in bytes, including its IP header */
	__u32 flow_hash;  /* hash of the inner addresses and ports; selects GUE's source port */
	__u32 sum;   /* one's complement sum of the inner packet; valid if sum_known is set */
	__u32 length; /* output: length of `header` in bytes; 0 if it cannot be built */
	__u8 inner_ipv6;   /* 1 if the inner packet is IPv6; tos, ttl and df come from that packet too */
	__u8 tos;
	__u8 ttl;
	__u8 df;
	__u8 sum_known; /* 1 if `sum` could be derived from the inner headers */
	__u8 outer_ipv6;   /* output: 1 if the outer header is IPv6 */
	__u8 kind;     /* output: the type of tunnel, TUNNEL_… */
	__u8 spare;
	__u32 header[MAX_ENCAP_LEN / 4 + 1];
};

/* Folds a 64-bit sum into a 16-bit one's complement sum. The result is not inverted. */
static __always_inline __u16 csum_fold(__u64 sum)
{
	sum = (sum & 0xffffffff) + (sum >> 32);
	sum = (sum & 0xffff) + (sum >> 16 & 0xffff) + (sum >> 32);
	sum = (sum & 0xffff) + (sum >> 16);
	sum = (sum & 0xffff) + (sum >> 16);
	return sum;
}

/*
 * Returns the TOS byte of the outer header. It is a copy of the inner one, except that the ECN mark "congestion
 * experienced" becomes ECT(0). This is how IPVS applies RFC 6040.
 */
static __always_inline __u8 encap_outer_tos(__u8 tos)
{
	return (tos & 3) == 3 ? (tos & ~3) | 2 : tos;
}

static __always_inline void encap_write_ipv4(struct encap *encap, struct tunnel *tunnel,
					     __u8 protocol, __u32 bytes)
{
	struct iphdr *ip = (struct iphdr *)encap->header;
	__u64 sum = 0;

	ip->version = 4;
	ip->ihl = 5;
	ip->tos = encap_outer_tos(encap->tos);
	ip->tot_len = bpf_htons(bytes);
	ip->id = encap->df ? 0 : bpf_get_prandom_u32();
	/* 0x4000 is the flag DF, "don't fragment". */
	ip->frag_off = encap->df ? bpf_htons(0x4000) : 0;
	ip->ttl = encap->ttl;
	ip->protocol = protocol;
	ip->check = 0;
	ip->saddr = tunnel->source.word[0];
	ip->daddr = tunnel->address.word[0];
#pragma unroll
	for (int i = 0; i < 5; i++)
		sum += encap->header[i];
	ip->check = ~csum_fold(sum);
}

static __always_inline void encap_write_ipv6(struct encap *encap, struct tunnel *tunnel,
					     __u8 protocol, __u32 bytes)
{
	struct ipv6hdr *ip = (struct ipv6hdr *)encap->header;

	encap->header[0] = bpf_htonl(6U << 28 | (__u32)encap_outer_tos(encap->tos) << 20);
	ip->payload_len = bpf_htons(bytes - sizeof(*ip));
	ip->nexthdr = protocol;
	ip->hop_limit = encap->ttl;
	__builtin_memcpy(&ip->saddr, &tunnel->source, sizeof(ip->saddr));
	__builtin_memcpy(&ip->daddr, &tunnel->address, sizeof(ip->daddr));
}

/*
 * Writes the UDP header and the four bytes of GUE (draft-ietf-intarea-gue, version 0, no flags) to `to`. `inner` is the
 * protocol number of the inner packet.
 */
static __always_inline void encap_write_gue(struct encap *encap, struct tunnel *tunnel, __u32 *to,
					    __u8 inner)
{
	/* The UDP length includes the 8 bytes of UDP and the 4 bytes of GUE. */
	__u16 length = bpf_htons(encap->inner_len + 12);
	__u32 port = GUE_FIRST_PORT + (__u32)((__u64)encap->flow_hash * GUE_PORT_COUNT >> 32);
	__u64 sum;
	__u16 check;

	to[0] = bpf_htons(port) | (__u32)tunnel->port << 16;
	to[1] = length;
	to[2] = bpf_htonl((__u32)inner << 16);
	if (!(tunnel->flags & (TUNNEL_CHECKSUM | TUNNEL_REMOTE_CHECKSUM)) || !encap->sum_known)
		return;
	sum = (__u64)encap->sum + to[0] + to[1] + to[2] + length + bpf_htons(IPPROTO_UDP) +
	      csum_address(&tunnel->source) + csum_address(&tunnel->address);
	check = ~csum_fold(sum);
	to[1] = length | (__u32)(check ?: 0xffff) << 16;
}

/*
 * Writes the GRE header (RFC 2784) to `to`. It has a checksum if the tunnel asks for one and the inner packet's sum is
 * known.
 */
static __always_inline void encap_write_gre(struct encap *encap, struct tunnel *tunnel, __u32 *to)
{
	__u32 type = bpf_htons(encap->inner_ipv6 ? ETH_P_IPV6 : ETH_P_IP);

	to[0] = type << 16;
	to[1] = 0;
	if (!encap->sum_known || !(tunnel->flags & TUNNEL_CHECKSUM))
		return;
	/* 0x8000 is GRE's flag "checksum present". */
	to[0] |= bpf_htons(0x8000);
	to[1] = (__u16)~csum_fold((__u64)encap->sum + to[0]);
}

/*
 * The outer header's length for IP in IP within one address family, which is the most common tunnel. `family` is a
 * compile-time constant.
 */
#define IPIP_HEADER_LEN(family) ((family) == FAMILY_IPV6 ? sizeof(struct ipv6hdr) : sizeof(struct iphdr))

/*
 * A prepared outer header for IP in IP. For IPv6 it lacks the addresses, which are copied straight from struct tunnel.
 * The header is computed before the packet is enlarged, so that the CPU can overlap the two steps.
 */
struct ipip_header {
	__u32 word[5];
};

/* Returns whether the tunnel is IP in IP with an outer header of the given family, so that the shortcut applies. */
static __always_inline bool encap_is_ipip(struct tunnel *tunnel, __u32 family)
{
	return tunnel && tunnel->kind == TUNNEL_IPIP && tunnel->ipv6 == (family == FAMILY_IPV6);
}

/*
 * Builds the five words of an outer IPv4 header. Its TOS, its TTL and its flag DF (0x4000) come from the inner header
 * `ip`, and 0x45 stands for version 4 without options.
 */
static __always_inline void encap_prepare_ipip4(struct ipip_header *outer, struct iphdr *ip,
						struct tunnel *tunnel)
{
	__u32 df = ip->frag_off & bpf_htons(0x4000);
	__u64 sum;

	if (config.knobs & KNOB_NO_PMTU_DISC)
		df = 0;
	outer->word[0] = 0x45 | (__u32)encap_outer_tos(ip->tos) << 8 |
			 (__u32)bpf_htons(bpf_ntohs(ip->tot_len) + sizeof(*ip)) << 16;
	outer->word[1] = df ? df << 16 : (__u16)bpf_get_prandom_u32();
	outer->word[3] = tunnel->source.word[0];
	outer->word[4] = tunnel->address.word[0];
	sum = (__u64)outer->word[0] + outer->word[1] + (ip->ttl | IPPROTO_IPIP << 8) +
	      outer->word[3] + outer->word[4];
	outer->word[2] = ip->ttl | IPPROTO_IPIP << 8 | (__u32)csum_apply_diff(0xffff, sum) << 16;
	OPTIMIZER_HIDE_VAR(outer->word[0]);
	OPTIMIZER_HIDE_VAR(outer->word[2]);
}

static __always_inline void encap_prepare_ipip6(struct ipip_header *outer, struct ipv6hdr *ip)
{
	__u8 tos = bpf_ntohs(*(__u16 *)ip) >> 4;

	outer->word[0] = bpf_htonl(6U << 28 | (__u32)encap_outer_tos(tos) << 20);
	outer->word[1] = bpf_htons(bpf_ntohs(ip->payload_len) + sizeof(*ip)) | IPPROTO_IPV6 << 16 |
			 (__u32)ip->hop_limit << 24;
	OPTIMIZER_HIDE_VAR(outer->word[0]);
	OPTIMIZER_HIDE_VAR(outer->word[1]);
}

/*
 * Computes the outer header for the inner IP header at `ip`. Returns 0 if the encapsulated packet would exceed 65,535
 * bytes.
 */
static __always_inline int encap_prepare_ipip(struct ipip_header *outer, void *ip,
					      struct tunnel *tunnel, __u32 family)
{
	if (family == FAMILY_IPV6) {
		encap_prepare_ipip6(outer, ip);
		return bpf_ntohs(((struct ipv6hdr *)ip)->payload_len) <=
		       0xffff - 2 * sizeof(struct ipv6hdr);
	}
	encap_prepare_ipip4(outer, ip, tunnel);
	return bpf_ntohs(((struct iphdr *)ip)->tot_len) <= 0xffff - sizeof(struct iphdr);
}

/* Copies a prepared header to `to`, the space that the hook has made in front of the inner packet. */
static __always_inline void encap_write_ipip(__u32 *to, struct ipip_header *outer,
					     struct tunnel *tunnel, __u32 family)
{
	const __u64 *addresses = (const __u64 *)&tunnel->source;

	_Static_assert(__builtin_offsetof(struct tunnel, address) == 16, "as in a header of IPv6");
	to[0] = outer->word[0];
	to[1] = outer->word[1];
	if (family == FAMILY_IPV6) {
#pragma unroll
		for (int i = 0; i < 4; i++)
			((__u64 *)(to + 2))[i] = addresses[i];
		return;
	}
	to[2] = outer->word[2];
	to[3] = outer->word[3];
	to[4] = outer->word[4];
}

/*
 * Builds the outer headers in encap->header, and sets encap->length. The length stays 0 if the encapsulated packet
 * would exceed 65,535 bytes. Always returns 0. This is a global function so that the verifier checks it only once.
 */
__noinline int encap_build_header(struct encap *encap)
{
	struct tunnel *tunnel;
	__u32 real_idx, shim_len = 0, ip_len;
	__u8 inner, protocol;

	if (!encap)
		return 0;
	encap->length = 0;
	real_idx = encap->real_idx;
	tunnel = TABLE_AT(tunnels, real_idx);
	if (!tunnel)
		return 0;
	encap->kind = tunnel->kind;
	encap->outer_ipv6 = tunnel->ipv6;
	inner = encap->inner_ipv6 ? IPPROTO_IPV6 : IPPROTO_IPIP;
	protocol = inner;
	if (encap->kind == TUNNEL_GUE) {
		protocol = IPPROTO_UDP;
		shim_len = 12;
	} else if (encap->kind == TUNNEL_GRE) {
		protocol = PROTOCOL_GRE;
		shim_len = encap->sum_known && tunnel->flags & TUNNEL_CHECKSUM ? 8 : 4;
	}
	ip_len = encap->outer_ipv6 ? sizeof(struct ipv6hdr) : sizeof(struct iphdr);
	if (encap->inner_len + ip_len + shim_len > 0xffff)
		return 0;
	if (encap->outer_ipv6)
		encap_write_ipv6(encap, tunnel, protocol, encap->inner_len + ip_len + shim_len);
	else
		encap_write_ipv4(encap, tunnel, protocol, encap->inner_len + ip_len + shim_len);
	/* The GUE or GRE header follows the outer IP header, which has 10 words for IPv6 and 5 for IPv4. */
	if (encap->kind == TUNNEL_GUE) {
		if (encap->outer_ipv6)
			encap_write_gue(encap, tunnel, &encap->header[10], inner);
		else
			encap_write_gue(encap, tunnel, &encap->header[5], inner);
	} else if (encap->kind == TUNNEL_GRE) {
		if (encap->outer_ipv6)
			encap_write_gre(encap, tunnel, &encap->header[10]);
		else
			encap_write_gre(encap, tunnel, &encap->header[5]);
	}
	encap->length = ip_len + shim_len;
	return 0;
}

/*
 * Derives the sum of an inner IPv4 packet from its headers alone, and sets sum_known if that is possible. `header` is
 * the IP header's length in bytes.
 */
static __always_inline void encap_inner_sum4(struct encap *encap, struct iphdr *ip, __u32 header,
					     void *end)
{
	/* The offset of the checksum field in the UDP or TCP header. */
	__u32 offset = ip->protocol == IPPROTO_UDP ? 6 : 16;
	__u16 l4_len = bpf_htons(encap->inner_len - header);
	__u16 *check = (void *)ip + header + offset;

	/* 0x3fff selects the flag "more fragments" and the fragment offset, so this is true for any fragment. */
	if (ip->frag_off & bpf_htons(0x3fff))
		return;
	if (ip->protocol == IPPROTO_ICMP) {
		encap->sum = 0xffff;
		encap->sum_known = 1;
		return;
	}
	if (ip->protocol != IPPROTO_TCP && ip->protocol != IPPROTO_UDP)
		return;
	if ((void *)(check + 1) > end || *check == 0)
		return;
	encap->sum =
		(__u16)~csum_fold((__u64)ip->saddr + ip->daddr + l4_len + bpf_htons(ip->protocol));
	encap->sum_known = 1;
}

static __always_inline void encap_inner_sum6(struct encap *encap, struct ipv6hdr *ip)
{
	__u32 *word = (__u32 *)ip;
	__u64 pseudo = (__u64)ip->payload_len + bpf_htons(ip->nexthdr);

	if (ip->nexthdr != IPPROTO_TCP && ip->nexthdr != IPPROTO_UDP &&
	    ip->nexthdr != IPPROTO_ICMPV6)
		return;
	/*
	 * The addresses cancel out: the IPv6 header adds them, and the complement of the pseudo header subtracts them.
	 */
	encap->sum = csum_fold((__u64)word[0] + word[1] + (__u16)~csum_fold(pseudo));
	encap->sum_known = 1;
}

static __always_inline bool encap_read_inner4(struct encap *encap, struct iphdr *ip, void *end)
{
	__u32 header = ip->ihl * 4;
	__u32 *ports = (void *)ip + header;
	__u64 flow = ip->saddr ^ (__u64)ip->daddr << 16;

	encap->inner_len = bpf_ntohs(ip->tot_len);
	encap->tos = ip->tos;
	encap->ttl = ip->ttl;
	/* 0x4000 is the flag DF. The IPVS setting pmtu_disc=0 keeps it out of the outer header. */
	encap->df = ip->frag_off & bpf_htons(0x4000) && !(config.knobs & KNOB_NO_PMTU_DISC);
	if (ip->protocol != IPPROTO_ICMP && !(ip->frag_off & bpf_htons(0x3fff)) &&
	    (void *)(ports + 1) <= end)
		flow ^= (__u64)*ports << 32;
	encap->flow_hash = hash_mix64(flow ^ config.seed) >> 32;
	encap_inner_sum4(encap, ip, header, end);
	return true;
}

static __always_inline bool encap_read_inner6(struct encap *encap, struct ipv6hdr *ip, void *end)
{
	__u32 *ports = (void *)(ip + 1);
	__u64 flow;

	if ((void *)(ports + 1) > end)
		return false;
	flow = csum_address((struct address *)&ip->saddr) ^
	       csum_address((struct address *)&ip->daddr) << 16;
	encap->inner_ipv6 = 1;
	encap->inner_len = sizeof(*ip) + bpf_ntohs(ip->payload_len);
	encap->tos = bpf_ntohs(*(__u16 *)ip) >> 4;
	encap->ttl = ip->hop_limit;
	if (proto_is_balanced(ip->nexthdr))
		flow ^= (__u64)*ports << 32;
	encap->flow_hash = hash_mix64(flow ^ config.seed) >> 32;
	encap_inner_sum6(encap, ip);
	return true;
}

/*
 * Reads everything from the frame that the outer headers depend on. Returns false if the frame is truncated, or is
 * neither IPv4 nor IPv6.
 */
static __always_inline bool encap_read_inner(struct encap *encap, void *data, void *end)
{
	struct iphdr *ip = data + sizeof(struct ethhdr);
	__u16 type;

	if ((void *)(ip + 1) > end)
		return false;
	/* The EtherType is at byte 12 of the frame. */
	type = *((__u16 *)data + 6);
	if (type == bpf_htons(ETH_P_IP))
		return encap_read_inner4(encap, ip, end);
	return type == bpf_htons(ETH_P_IPV6) && encap_read_inner6(encap, (struct ipv6hdr *)ip, end);
}

#endif

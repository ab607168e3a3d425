/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * xlat: full NAT between a client and a server of different families (RFC 7915).
 *
 * in:       a TCP segment or UDP datagram whose hops, MACs and numbers are done; its new ends
 * out:      the IP header of the other family, by how much the checksum above it changes
 * maps:     scratch
 * verdicts: no_route, too_big, ttl_expired, ipsec
 *
 * NAT has written as much of the server's address as the old header has room for, and its checksum fits that.
 * Checksums cover the same length and protocol in both families, so only addresses and ports count. The MSS stays:
 * it is about payload, and each end announces what fits its own header. Packets with options
 * and fragments are not translated.
 */
#ifndef SLUICE_XLAT_H
#define SLUICE_XLAT_H

#include "../packet/ipsec.h"
#include "../packet/rewrite.h"

#define XLAT_HEADER_GROWTH 20
#define IPV6_MIN_MTU 1280

/* RFC 7915, 5.1: shorter packets may be fragmented on their way. */
#define XLAT_DF_THRESHOLD 1260

struct xlat {
	/* in */
	struct address source;
	struct address destination;
	__u16 source_port;
	__u16 destination_port;
	__u32 family; /* that the packet gets */
	/* out */
	__u32 protocol;
	__u32 ifindex;
	__u64 addr_csum_diff; /* change of their sum */
	__u64 port_csum_diff;
	__u32 macs[3];
	__u32 mtu;
	struct iphdr ip;
	struct ipv6hdr ip6;
	__u32 error[24]; /* of xlat_icmp.h: a whole packet */
	__u32 header_reserve;	 /* for it: so much shorter than the way allows */
};

static __always_inline struct xlat *xlat_scratch(void)
{
	return SCRATCH(SCRATCH_XLAT, struct xlat);
}

static __always_inline bool xlat_build_ipv6(struct xlat *xlat, struct iphdr *ip)
{
	if (ip->ihl != 5 || ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS_OR_OFFSET))
		return false;
	xlat->protocol = ip->protocol;
	xlat->addr_csum_diff = csum_address(&xlat->source) + csum_address(&xlat->destination) +
			       (__u32)~ip->saddr + (__u32)~ip->daddr;
	*(__u32 *)&xlat->ip6 = bpf_htonl(6U << 28 | (__u32)ip->tos << 20);
	xlat->ip6.payload_len = bpf_htons(bpf_ntohs(ip->tot_len) - sizeof(*ip));
	xlat->ip6.nexthdr = ip->protocol;
	xlat->ip6.hop_limit = ip->ttl;
	*addr_from_in6(&xlat->ip6.saddr) = xlat->source;
	*addr_from_in6(&xlat->ip6.daddr) = xlat->destination;
	return true;
}

static __always_inline bool xlat_build_ipv4(struct xlat *xlat, struct ipv6hdr *ip)
{
	__u32 bytes = bpf_ntohs(ip->payload_len) + sizeof(struct iphdr);
	bool dont_fragment = bytes > XLAT_DF_THRESHOLD;
	struct address none = {};
	__u32 *word = (__u32 *)&xlat->ip;
	__u64 sum = 0;

	xlat->protocol = ip->nexthdr;
	xlat->addr_csum_diff = (__u64)xlat->source.word[0] + xlat->destination.word[0] +
			       csum_address_diff(addr_from_in6(&ip->saddr), &none) +
			       csum_address_diff(addr_from_in6(&ip->daddr), &none);
	xlat->ip = (struct iphdr){
		.version = 4,
		.ihl = 5,
		.tos = bpf_ntohl(*(__u32 *)ip) >> 20,
		.tot_len = bpf_htons(bytes),
		.id = dont_fragment ? 0 : bpf_get_prandom_u32(),
		.frag_off = dont_fragment ? bpf_htons(IP_DF) : 0,
		.ttl = ip->hop_limit,
		.protocol = ip->nexthdr,
		.saddr = xlat->source.word[0],
		.daddr = xlat->destination.word[0],
	};
#pragma unroll
	for (int i = 0; i < 5; i++)
		sum += word[i];
	xlat->ip.check = csum_apply_diff(0xffff, sum);
	return true;
}

/* Makes the new header, and sets the ports. 0: the packet cannot be translated. */
__noinline int xlat_prepare(CTX_TYPE *ctx)
{
	struct xlat *xlat = xlat_scratch();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	void *ip = data + sizeof(struct ethhdr);
	__u16 *ports;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	ip = data + sizeof(struct ethhdr);
	if (!xlat || ip + sizeof(struct iphdr) + sizeof(struct udphdr) > end)
		return 0;
	if (*((__u16 *)data + 6) != bpf_htons(xlat->family == FAMILY_IPV6 ? ETH_P_IP : ETH_P_IPV6))
		return 0;
	__builtin_memcpy(xlat->macs, data, sizeof(xlat->macs));
	ports = ip + sizeof(struct iphdr);
	if (xlat->family == FAMILY_IPV4) {
		ports = ip + sizeof(struct ipv6hdr);
		if ((void *)(ports + 4) > end || !xlat_build_ipv4(xlat, ip))
			return 0;
	} else if (!xlat_build_ipv6(xlat, ip)) {
		return 0;
	}
	if (xlat->protocol != IPPROTO_TCP && xlat->protocol != IPPROTO_UDP)
		return 0;
	xlat->port_csum_diff = (__u64)(__u16)~ports[0] + (__u16)~ports[1] + xlat->source_port +
			       xlat->destination_port;
	ports[0] = xlat->source_port;
	ports[1] = xlat->destination_port;
	return 1;
}

/*
 * The route to a client of the other family: VERDICT_REPLY, VERDICT_NEIGHBOUR, or why there is none. bytes: of the
 * longest packet as it is. mtu: what the server may send.
 */
__noinline int xlat_route_to_client(CTX_TYPE *ctx, __u32 ingress, __u32 bytes)
{
	struct xlat *xlat = xlat_scratch();
	struct bpf_fib_lookup *fib = fib_scratch();
	__u32 ipv6, growth;
	int ret;

	if (!xlat || !fib)
		return VERDICT_BROKEN;
	ipv6 = xlat->family == FAMILY_IPV6;
	growth = ipv6 ? XLAT_HEADER_GROWTH : -XLAT_HEADER_GROWTH;
	fib->family = xlat->family;
	fib->l4_protocol = xlat->protocol;
	fib->ifindex = ingress;
	fib->tot_len = bytes + growth;
	__builtin_memcpy(fib->ipv6_src, &xlat->source, sizeof(fib->ipv6_src));
	__builtin_memcpy(fib->ipv6_dst, &xlat->destination, sizeof(fib->ipv6_dst));
	ret = fib_lookup_next_hop(ctx, fib);
	xlat->mtu = fib->mtu_result - growth;
	if (ret == BPF_FIB_LKUP_RET_FRAG_NEEDED)
		return VERDICT_TOO_BIG;
	if (ret != BPF_FIB_LKUP_RET_SUCCESS && ret != BPF_FIB_LKUP_RET_NO_NEIGH)
		return VERDICT_NO_ROUTE;
	if (ipsec_may_apply(&xlat->destination, xlat->family, IPSEC_TO))
		return VERDICT_IPSEC;
	xlat->ifindex = fib->ifindex;
	__builtin_memcpy(xlat->macs, fib->dmac, 6);
	__builtin_memcpy((void *)xlat->macs + 6, fib->smac, 6);
	return ret == BPF_FIB_LKUP_RET_SUCCESS ? VERDICT_REPLY : VERDICT_NEIGHBOUR;
}

#endif

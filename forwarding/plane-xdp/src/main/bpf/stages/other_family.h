/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * other_family: full NAT between a client and a server of different families (RFC 7915).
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
#ifndef SLUICE_OTHER_FAMILY_H
#define SLUICE_OTHER_FAMILY_H

#include "ipsec.h"
#include "rewrite.h"

#define HEADERS_DIFFER 20
#define IPV6_AT_LEAST 1280

/* RFC 7915, 5.1: shorter packets may be fragmented on their way. */
#define WHOLE_ABOVE 1260

struct crossing {
	/* in */
	struct address source;
	struct address destination;
	__u16 source_port;
	__u16 destination_port;
	__u32 family; /* that the packet gets */
	/* out */
	__u32 protocol;
	__u32 ifindex;
	__u64 addresses; /* change of their sum */
	__u64 ports;
	__u32 macs[3];
	__u32 mtu;
	struct iphdr ip;
	struct ipv6hdr ip6;
	__u32 error[24]; /* of other_family_error.h: a whole packet */
	__u32 room;	 /* for it: so much shorter than the way allows */
};

static __always_inline struct crossing *crossing_space(void)
{
	return SCRATCH(SCRATCH_CROSSING, struct crossing);
}

static __always_inline int plan_ipv6(struct crossing *c, struct iphdr *ip)
{
	if (ip->ihl != 5 || ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS_OR_OFFSET))
		return 0;
	c->protocol = ip->protocol;
	c->addresses = sum_of(&c->source) + sum_of(&c->destination) + (__u32)~ip->saddr + (__u32)~ip->daddr;
	*(__u32 *)&c->ip6 = bpf_htonl(6U << 28 | (__u32)ip->tos << 20);
	c->ip6.payload_len = bpf_htons(bpf_ntohs(ip->tot_len) - sizeof(*ip));
	c->ip6.nexthdr = ip->protocol;
	c->ip6.hop_limit = ip->ttl;
	*address_of(&c->ip6.saddr) = c->source;
	*address_of(&c->ip6.daddr) = c->destination;
	return 1;
}

static __always_inline int plan_ipv4(struct crossing *c, struct ipv6hdr *ip)
{
	__u32 bytes = bpf_ntohs(ip->payload_len) + sizeof(struct iphdr), whole = bytes > WHOLE_ABOVE;
	struct address none = {};
	__u32 *word = (__u32 *)&c->ip;
	__u64 sum = 0;

	c->protocol = ip->nexthdr;
	c->addresses = (__u64)c->source.word[0] + c->destination.word[0] +
		       sum_change(address_of(&ip->saddr), &none) + sum_change(address_of(&ip->daddr), &none);
	c->ip = (struct iphdr){
		.version = 4,
		.ihl = 5,
		.tos = bpf_ntohl(*(__u32 *)ip) >> 20,
		.tot_len = bpf_htons(bytes),
		.id = whole ? 0 : bpf_get_prandom_u32(),
		.frag_off = whole ? bpf_htons(IP_DF) : 0,
		.ttl = ip->hop_limit,
		.protocol = ip->nexthdr,
		.saddr = c->source.word[0],
		.daddr = c->destination.word[0],
	};
#pragma unroll
	for (int i = 0; i < 5; i++)
		sum += word[i];
	c->ip.check = csum_change(0xffff, sum);
	return 1;
}

/* Makes the new header, and sets the ports. 0: the packet cannot be translated. */
__noinline int plan_crossing(HOOK_CTX *ctx)
{
	struct crossing *c = crossing_space();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	void *ip = data + sizeof(struct ethhdr);
	__u16 *ports;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	ip = data + sizeof(struct ethhdr);
	if (!c || ip + sizeof(struct iphdr) + sizeof(struct udphdr) > end)
		return 0;
	if (*((__u16 *)data + 6) != bpf_htons(c->family == FAMILY_IPV6 ? ETH_P_IP : ETH_P_IPV6))
		return 0;
	__builtin_memcpy(c->macs, data, sizeof(c->macs));
	ports = ip + sizeof(struct iphdr);
	if (c->family == FAMILY_IPV4) {
		ports = ip + sizeof(struct ipv6hdr);
		if ((void *)(ports + 4) > end || !plan_ipv4(c, ip))
			return 0;
	} else if (!plan_ipv6(c, ip)) {
		return 0;
	}
	if (c->protocol != IPPROTO_TCP && c->protocol != IPPROTO_UDP)
		return 0;
	c->ports = (__u64)(__u16)~ports[0] + (__u16)~ports[1] + c->source_port + c->destination_port;
	ports[0] = c->source_port;
	ports[1] = c->destination_port;
	return 1;
}

/*
 * The route to a client of the other family: VERDICT_REPLY, VERDICT_NEIGHBOUR, or why there is none. bytes: of the
 * longest packet as it is. mtu: what the server may send.
 */
__noinline int plan_way_across(HOOK_CTX *ctx, __u32 ingress, __u32 bytes)
{
	struct crossing *c = crossing_space();
	struct bpf_fib_lookup *fib = fib_space();
	__u32 ipv6, differ;
	int found;

	if (!c || !fib)
		return VERDICT_BROKEN;
	ipv6 = c->family == FAMILY_IPV6;
	differ = ipv6 ? HEADERS_DIFFER : -HEADERS_DIFFER;
	fib->family = c->family;
	fib->l4_protocol = c->protocol;
	fib->ifindex = ingress;
	fib->tot_len = bytes + differ;
	__builtin_memcpy(fib->ipv6_src, &c->source, sizeof(fib->ipv6_src));
	__builtin_memcpy(fib->ipv6_dst, &c->destination, sizeof(fib->ipv6_dst));
	found = find_next_hop(ctx, fib);
	c->mtu = fib->mtu_result - differ;
	if (found == BPF_FIB_LKUP_RET_FRAG_NEEDED)
		return VERDICT_TOO_BIG;
	if (found != BPF_FIB_LKUP_RET_SUCCESS && found != BPF_FIB_LKUP_RET_NO_NEIGH)
		return VERDICT_NO_ROUTE;
	if (may_need_ipsec(&c->destination, c->family, IPSEC_TO))
		return VERDICT_IPSEC;
	c->ifindex = fib->ifindex;
	__builtin_memcpy(c->macs, fib->dmac, 6);
	__builtin_memcpy((void *)c->macs + 6, fib->smac, 6);
	return found == BPF_FIB_LKUP_RET_SUCCESS ? VERDICT_REPLY : VERDICT_NEIGHBOUR;
}

#endif

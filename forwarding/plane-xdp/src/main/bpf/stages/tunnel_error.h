/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tunnel_error: an ICMP error from a router on the way to a tunnelled server, about the outer header.
 * Only the client can send smaller packets, so the error is turned into one about the client's packet
 * (docs/development/ipvs.md#icmp-errors).
 *
 * in:       the hook's context: an ICMP error to one of our own addresses
 * out:      how many bytes precede the client's packet; the error for icmp_send.h
 * maps:     service_table, conns, embryos, reals, tunnels (read)
 * verdicts: none: 0 means that the error is not of that kind
 *
 * Anybody can send an error, so it counts only if the quoted client's packet belongs to a connection to
 * the server at the quoted outer address. Only IPv4 in IPv4, as in IPVS.
 */
#ifndef SLUICE_TUNNEL_ERROR_H
#define SLUICE_TUNNEL_ERROR_H

#include "icmp_send.h"
#include "icmp.h"

/* IP without options, ICMP, and the quoted outer header. */
#define BEFORE_SHIM (20 + 8 + 20)
#define TUNNEL_ERROR_HEADERS (14 + BEFORE_SHIM + 12 + 60 + QUOTED_PORTS)

struct tunnel_error {
	__u32 front;   /* bytes between the frame's header and the client's packet */
	__u32 verdict; /* VERDICT_TOO_BIG, or VERDICT_ICMP: the error as it is */
	__u32 detail;  /* the MTU for the client's packet; or type | code << 8 */
};

/* Bytes between the outer and the inner IP header; -1: not a tunnel's packet. */
static __always_inline int shim_bytes(__u32 *above, __u8 protocol)
{
	if (protocol == IPPROTO_IPIP)
		return 0;
	if (protocol == PROTOCOL_GRE && above[0] >> 16 == bpf_htons(ETH_P_IP))
		return above[0] & bpf_htons(0x8000) ? 8 : 4;
	return protocol == IPPROTO_UDP && above[2] == bpf_htonl(IPPROTO_IPIP << 16) ? 12 : -1;
}

/* Does the quoted client's packet belong to a connection to the server at this outer address? */
static __always_inline int is_for_server_at(struct iphdr *ip, __u16 *ports, __u32 address)
{
	struct icmp_flow *q = icmp_flow_space();
	struct tunnel *t;
	struct real *real;
	__u32 number;

	if (!q)
		return 0;
	set_icmp_flow4(q, ip->protocol, ip->saddr, ports[0], ip->daddr, ports[1]);
	number = server_of_service(q);
	real = AT(reals, number);
	t = AT(tunnels, number);
	return number && real && t && real->method == METHOD_TUN && !t->ipv6 &&
	       t->address.word[0] == address;
}

__noinline int find_tunnel_error(HOOK_CTX *ctx, struct tunnel_error *d)
{
	struct icmp_header *icmp;
	struct iphdr *ip, *outer, *inner;
	void *data, *end, *ports;
	__u32 mtu;
	int shim;

	if (!d)
		return 0;
	hook_pull(ctx, TUNNEL_ERROR_HEADERS);
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	ip = data + sizeof(struct ethhdr);
	icmp = (void *)(ip + 1);
	outer = (void *)(icmp + 1);
	if ((void *)(outer + 1) + 12 > end || ip->ihl != 5 || outer->ihl != 5)
		return 0;
	if (!is_error(icmp->type) || outer->saddr != ip->daddr || outer->frag_off & bpf_htons(0x1fff))
		return 0;
	shim = shim_bytes((void *)(outer + 1), outer->protocol);
	if (shim < 0)
		return 0;
	inner = (void *)(outer + 1) + shim;
	if ((void *)(inner + 1) > end || inner->version != 4 || inner->ihl < 5)
		return 0;
	ports = (void *)inner + inner->ihl * 4;
	if (ports + QUOTED_PORTS > end || !is_balanced(inner->protocol) ||
	    !is_for_server_at(inner, ports, outer->daddr))
		return 0;
	d->front = BEFORE_SHIM + shim;
	d->verdict = VERDICT_ICMP;
	d->detail = icmp->type | icmp->code << 8;
	if (d->detail != (ICMP_DEST_UNREACH | 4 << 8))
		return 1;
	mtu = bpf_ntohl(icmp->rest) & 0xffff;
	d->verdict = VERDICT_TOO_BIG;
	d->detail = mtu - sizeof(*outer) - shim;
	return mtu >= 68 + sizeof(*outer) + shim && inner->frag_off & bpf_htons(IP_DF);
}

/* Looks up the route of the new error; returns what bpf_fib_lookup says. */
static __always_inline int route_tunnel_error(HOOK_CTX *ctx, struct bpf_fib_lookup *fib,
					      __u32 ifindex)
{
	struct iphdr *ip = (void *)(long)ctx->data + sizeof(struct ethhdr);

	if ((void *)(ip + 1) > (void *)(long)ctx->data_end)
		return -1;
	fib->family = FAMILY_IPV4;
	fib->l4_protocol = IPPROTO_ICMP;
	fib->ipv4_src = ip->saddr;
	fib->ipv4_dst = ip->daddr;
	fib->ifindex = ifindex;
	return find_next_hop(ctx, fib);
}

/* Writes both MACs of the route. */
static __always_inline int write_fib(HOOK_CTX *ctx, struct bpf_fib_lookup *fib)
{
	struct ethhdr *eth = (void *)(long)ctx->data;

	if ((void *)(eth + 1) > (void *)(long)ctx->data_end)
		return 0;
	__builtin_memcpy(eth->h_dest, fib->dmac, 6);
	__builtin_memcpy(eth->h_source, fib->smac, 6);
	return 1;
}

#endif

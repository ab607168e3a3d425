/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * icmp6: forwards ICMPv6 errors about the plane's connections: icmp.h for IPv6 (RFC 4443).
 *
 * in:       the hook's context; where the IPv6 header begins
 * out:      the packet's bytes; how it is sent on
 * maps:     those of icmp.h
 * verdicts: those of icmp.h
 *
 * ICMPv6's checksum covers both addresses of its own packet (RFC 4443, 2.3), so it takes part in every
 * change. Of a fragmented packet the first fragment's error counts, which routers send as well; a later one has
 * no ports. It, and errors behind extension headers, are left to the stack.
 */
#ifndef SLUICE_ICMP6_H
#define SLUICE_ICMP6_H

#include "icmp.h"

/* RFC 4443, 2.1: types below this are errors. */
#define ICMP6_INFORMATIONAL 128

struct error6 {
	void *data;
	void *data_end;
	struct ipv6hdr *ip;
	struct icmp_header *icmp;
	struct ipv6hdr *quoted;
	__u16 *ports;
	__u32 ports_at; /* bytes from the IP header to the quoted ports */
	__u32 ip_bytes;
};

/* Header and ICMP's before the quoted packet. */
#define BEFORE_QUOTED6 (40 + 8)
/* The quoted header and its extensions; a power of two. */
#define QUOTED6_BYTES 128
#define QUOTED_EXTENSIONS 4

/* The layer above the quoted header: how many bytes behind it | protocol << 8. 0: there are no ports. */
__noinline int find_quoted_ports(HOOK_CTX *ctx, __u32 l3)
{
	void *end = (void *)(long)ctx->data_end;
	struct ipv6hdr *quoted = (void *)(long)ctx->data + (l3 & 0x1f) + BEFORE_QUOTED6;
	__u32 at = sizeof(*quoted), next;

	if ((void *)(quoted + 1) > end)
		return 0;
	next = quoted->nexthdr;
#pragma nounroll
	for (int i = 0; i <= QUOTED_EXTENSIONS && at < QUOTED6_BYTES; i++) {
		__u8 *header = (void *)quoted + (at & (QUOTED6_BYTES - 1));

		if (is_balanced(next))
			return at | next << 8;
		if ((void *)(header + 8) > end)
			return 0;
		if (next == IP6_FRAGMENT && !(*(__u16 *)(header + 2) & bpf_htons(IP6_OFFSET_BITS)))
			at += 8;
		else if (next == IP6_HOP_BY_HOP || next == IP6_ROUTING || next == IP6_DESTINATION)
			at += (header[1] + 1) * 8;
		else
			return 0;
		next = header[0];
	}
	return 0;
}

/* Points at the headers; STAGE_OK when it is an error. above: from the quoted header to its ports. */
static __always_inline __u32 open_error6(HOOK_CTX *ctx, struct error6 *e, __u32 l3, __u32 above)
{
	e->data = (void *)(long)ctx->data;
	e->data_end = (void *)(long)ctx->data_end;
	e->ip = e->data + (l3 & 0x1f);
	above &= QUOTED6_BYTES - 1;
	e->ports_at = BEFORE_QUOTED6 + above;
	if (e->data + sizeof(struct ethhdr) > e->data_end ||
	    (void *)e->ip + BEFORE_QUOTED6 + sizeof(*e->quoted) > e->data_end)
		return VERDICT_ICMP;
	e->ip_bytes = sizeof(*e->ip) + bpf_ntohs(e->ip->payload_len);
	e->icmp = (void *)(e->ip + 1);
	e->quoted = (void *)e->icmp + ICMP_BYTES;
	e->ports = (void *)e->quoted + above;
	if ((void *)e->ports + QUOTED_PORTS > e->data_end)
		return VERDICT_ICMP;
	if (e->ip->nexthdr != IPPROTO_ICMPV6 || e->icmp->type >= ICMP6_INFORMATIONAL)
		return VERDICT_ICMP;
	if (e->ip_bytes < e->ports_at + QUOTED_PORTS || e->quoted->version != 6)
		return VERDICT_ICMP;
	/* An error goes to the source of what it is about. */
	if (!same_address(address_of(&e->quoted->saddr), address_of(&e->ip->daddr)))
		return VERDICT_ICMP;
	return STAGE_OK;
}

/* Another address and port in the quoted packet; its checksum, and ICMP's, know of it. */
static __always_inline void translate_quoted6(struct error6 *e, __u8 protocol, struct in6_addr *field,
					      __u16 *port, const struct address *address,
					      __u16 new_port)
{
	__u64 change = sum_change(address_of(field), address);
	__u32 udp = protocol == IPPROTO_UDP;
	__u32 check_at = udp ? 6 : 16;
	__u16 *check = (void *)e->ports + check_at;
	__u16 sum;

	if (protocol != IPPROTO_SCTP && e->ports_at + check_at + 2 <= e->ip_bytes &&
	    (void *)(check + 1) <= e->data_end && *check) {
		sum = csum_change(*check, change + (__u16)~*port + new_port);
		change_word(check, udp && sum == 0 ? 0xffff : sum, &e->icmp->checksum);
	}
	change_word(port, new_port, &e->icmp->checksum);
	e->icmp->checksum = csum_change(e->icmp->checksum, change);
	*address_of(field) = *address;
}

/* Replaces an address of the error's own packet, which ICMP's checksum covers. */
static __always_inline void readdress6(struct error6 *e, struct in6_addr *field,
				       const struct address *address)
{
	__u64 change = sum_change(address_of(field), address);

	e->icmp->checksum = csum_change(e->icmp->checksum, change);
	*address_of(field) = *address;
}

static __always_inline void count_error6(__u32 number, struct error6 *e, int back)
{
	if (back) {
		count_out(number, e->ip_bytes);
		count_server_error(number);
	} else {
		count_in(number, e->ip_bytes);
	}
}

/* To the server. */
static __always_inline __u32 error_forward6(struct error6 *e, __u8 protocol, struct real *real,
					    struct icmp_route *out)
{
	struct service *service = AT(services, real->service);
	struct hop *hop = hop_of(real);
	__u32 flags = hop->flags, local;

	if (!service)
		return VERDICT_BROKEN;
	count_error6(out->real_number, e, 0);
	local = flags & HOP_LOCAL;
	if (!local && e->ip->hop_limit <= 1)
		return VERDICT_TTL_EXPIRED;
	if (!local && !hop->ifindex)
		return VERDICT_UNRESOLVED;
	if (flags & HOP_IPSEC && is_request_for_ipsec(real, FAMILY_IPV6, &e->ip->saddr)) {
		if (real->method != METHOD_NAT)
			return VERDICT_IPSEC;
		local = 1;
	}
	if (flags & HOP_LOCAL ? is_elsewhere(service, real, e->ports[0]) : real->method == METHOD_NAT) {
		translate_quoted6(e, protocol, &e->quoted->saddr, &e->ports[0], &real->address,
				  server_port(service, real, e->ports[0]));
		readdress6(e, &e->ip->daddr, &real->address);
	}
	if (local)
		return VERDICT_LOCAL;
	e->ip->hop_limit--;
	out->tunnel = real->method == METHOD_TUN;
	out->ifindex = hop->ifindex;
	if (!(flags & HOP_RESOLVED))
		return VERDICT_NEIGHBOUR;
	write_macs(e->data, hop);
	return VERDICT_FORWARDED;
}

/* To the client, by the routing table. */
static __always_inline __u32 error_back6(HOOK_CTX *ctx, struct error6 *e, __u8 protocol,
					 struct icmp_route *out)
{
	struct nat_lookup *a = nat_lookup_space();
	struct bpf_fib_lookup *fib = fib_space();
	struct ethhdr *eth = e->data;
	int found;

	if (!a || !fib)
		return VERDICT_BROKEN;
	if (e->ip->hop_limit <= 1)
		return VERDICT_TTL_EXPIRED;
	fib->family = FAMILY_IPV6;
	fib->l4_protocol = IPPROTO_ICMPV6;
	__builtin_memcpy(fib->ipv6_src, &a->vip.address, sizeof(fib->ipv6_src));
	__builtin_memcpy(fib->ipv6_dst, &e->ip->daddr, sizeof(fib->ipv6_dst));
	fib->ifindex = out->ingress;
	found = find_next_hop(ctx, fib);
	if (found != BPF_FIB_LKUP_RET_SUCCESS && found != BPF_FIB_LKUP_RET_NO_NEIGH)
		return VERDICT_NO_ROUTE;
	if (may_need_ipsec(&e->ip->daddr, FAMILY_IPV6, IPSEC_TO))
		return VERDICT_IPSEC;
	count_error6(out->real_number, e, 1);
	translate_quoted6(e, protocol, &e->quoted->daddr, &e->ports[1], &a->vip.address,
			  a->vip.port);
	readdress6(e, &e->ip->saddr, &a->vip.address);
	e->ip->hop_limit--;
	out->ifindex = fib->ifindex;
	if (found == BPF_FIB_LKUP_RET_NO_NEIGH)
		return VERDICT_NEIGHBOUR;
	__builtin_memcpy(eth->h_dest, fib->dmac, 6);
	__builtin_memcpy(eth->h_source, fib->smac, 6);
	return VERDICT_REPLY;
}

/* Reads the quoted packet. Two functions, to keep the stack small. */
__noinline int icmp6_parse(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct icmp_flow *q = icmp_flow_space();
	struct error6 e;
	__u32 verdict, above;

	if (!out || !q)
		return VERDICT_BROKEN;
	hook_pull(ctx, 22 + BEFORE_QUOTED6 + QUOTED6_BYTES + 18);
	above = find_quoted_ports(ctx, out->l3);
	if (!above)
		return VERDICT_ICMP;
	verdict = open_error6(ctx, &e, out->l3, above);
	if (verdict != STAGE_OK)
		return verdict;
	*q = (struct icmp_flow){
		.other =
			{
				.address = *address_of(&e.quoted->saddr),
				.port = e.ports[0],
				.protocol = above >> 8,
			},
		.client = *address_of(&e.quoted->daddr),
		.port = e.ports[1],
		.family = FAMILY_IPV6,
		.states = has_states(above >> 8),
		.now = clock_now(),
		.above = above,
	};
	return STAGE_OK;
}

/* Translates the error and finds its route. */
__noinline int icmp6_forward(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct icmp_flow *q = icmp_flow_space();
	struct error6 e;
	struct real *real;
	__u32 verdict, number;

	if (!out || !q)
		return VERDICT_BROKEN;
	verdict = open_error6(ctx, &e, out->l3, q->above);
	if (verdict != STAGE_OK)
		return verdict;
	number = out->real_number;
	real = AT(reals, number);
	if (!real)
		return VERDICT_BROKEN;
	if (real->flags & REAL_REMOVED)
		return VERDICT_REMOVED;
	return out->back ? error_back6(ctx, &e, q->other.protocol, out) :
			   error_forward6(&e, q->other.protocol, real, out);
}

/* The verdict of an ICMPv6 packet. */
static __always_inline __u32 icmp6_pipeline(HOOK_CTX *ctx, struct icmp_route *out)
{
	__u32 verdict = icmp6_parse(ctx, out);

	if (verdict == STAGE_OK)
		verdict = find_icmp_flow(out);
	return verdict == STAGE_OK ? icmp6_forward(ctx, out) : verdict;
}

#endif

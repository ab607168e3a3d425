/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * icmp: forwards ICMP errors about the plane's connections.
 *
 * in:       the hook's context; where the IP header begins
 * out:      the packet's bytes; how it is sent on
 * maps:     those of icmp_flow; reals, services (read), traffic (counts)
 * verdicts: icmp (not an error, or of no connection: the stack's), truncated, removed, ttl_expired,
 *           local, unresolved, neighbour, no_route, forwarded, reply
 *
 * An error quotes the head of the packet it is about (RFC 792, RFC 1122 3.2.2), and goes back to that
 * packet's source. Two kinds belong to us (docs/development/ipvs.md#icmp-errors):
 *   forward  the quoted packet went from the virtual address to a client: a router there, or the client,
 *            tells the server. Direct routing leaves all as it is but the frame header and the time
 *            to live; NAT makes it an error to the server about the server's packet.
 *   back     the quoted packet went from a client to a NAT server: the server, or a router before it,
 *            tells the client. It becomes an error from the virtual address about the client's packet.
 * Unlike IPVS the quoted TCP or UDP checksum is translated, too, where it is quoted.
 * icmp_flow.h finds the connection.
 */
#ifndef SLUICE_ICMP_H
#define SLUICE_ICMP_H

#include "icmp_flow.h"
#include "../packet/rewrite.h"

/* Room for the frame header, both IP headers with the longest options, ICMP, TCP up to its checksum. */
#define ICMP4_ERROR_PULL_BYTES (22 + 60 + 8 + 60 + 18)

/* RFC 792. linux/icmp.h needs the C library. */
#define ICMP_DEST_UNREACH 3
#define ICMP_SOURCE_QUENCH 4
#define ICMP_TIME_EXCEEDED 11
#define ICMP_PARAMETERPROB 12

struct icmp_header {
	__u8 type;
	__u8 code;
	__u16 checksum;
	__u32 rest;
};

#define ICMP_BYTES sizeof(struct icmp_header)
/* RFC 792 promises so many bytes of the quoted packet behind its IP header. */
#define ICMP_QUOTED_L4_BYTES 8

struct icmp4_error {
	void *data;
	void *data_end;
	struct iphdr *ip;
	struct icmp_header *icmp;
	struct iphdr *quoted;
	__u16 *ports;
	__u32 ports_offset; /* bytes from the IP header to the quoted ports */
	__u32 ip_bytes;
	__u32 real_idx;
	struct real *real;
};

static __always_inline bool icmp4_is_error(__u8 type)
{
	return type == ICMP_DEST_UNREACH || type == ICMP_SOURCE_QUENCH ||
	       type == ICMP_TIME_EXCEEDED || type == ICMP_PARAMETERPROB;
}

/* Points at the headers; VERDICT_CONTINUE when it is an error that quotes a TCP, UDP or SCTP packet's ports. */
static __always_inline __u32 icmp4_parse_error(struct icmp4_error *err, __u32 l3)
{
	__u32 header_bytes, quoted_bytes;

	err->ip = err->data + (l3 & 0x1f);
	if ((void *)(err->ip + 1) > err->data_end)
		return VERDICT_TRUNCATED;
	if (err->ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS_OR_OFFSET))
		return VERDICT_ICMP;
	header_bytes = err->ip->ihl * 4;
	err->ip_bytes = bpf_ntohs(err->ip->tot_len);
	err->icmp = (void *)err->ip + header_bytes;
	if ((void *)err->icmp + ICMP_BYTES + sizeof(*err->quoted) > err->data_end)
		return VERDICT_ICMP;
	if (!icmp4_is_error(err->icmp->type))
		return VERDICT_ICMP;
	err->quoted = (void *)err->icmp + ICMP_BYTES;
	quoted_bytes = err->quoted->ihl * 4;
	if (err->quoted->version != 4 || quoted_bytes < sizeof(*err->quoted))
		return VERDICT_ICMP;
	if (!proto_is_balanced(err->quoted->protocol))
		return VERDICT_ICMP;
	/* A later fragment has no ports; an error goes to the source of what it is about. */
	if (err->quoted->frag_off & bpf_htons(IP_OFFSET_BITS) ||
	    err->quoted->saddr != err->ip->daddr)
		return VERDICT_ICMP;
	err->ports = (void *)err->quoted + quoted_bytes;
	err->ports_offset = header_bytes + ICMP_BYTES + quoted_bytes;
	if ((void *)err->ports + ICMP_QUOTED_L4_BYTES > err->data_end ||
	    err->ports_offset + ICMP_QUOTED_L4_BYTES > err->ip_bytes)
		return VERDICT_ICMP;
	return VERDICT_CONTINUE;
}

static __always_inline void csum_set_word(__u16 *word, __u16 to, __u16 *check)
{
	*check = csum_replace2(*check, *word, to);
	*word = to;
}

/*
 * Another address and port in the quoted packet. Its IP header with its checksum always adds up to
 * the same, so only what lies behind it changes ICMP's checksum.
 */
static __always_inline void icmp4_nat_quoted(struct icmp4_error *err, __be32 *address, __u16 *port,
					     __be32 new_address, __u16 new_port)
{
	__u32 udp = err->quoted->protocol == IPPROTO_UDP;
	__u32 check_offset = udp ? 6 : 16;
	__u16 *check = (void *)err->ports + check_offset;
	__u16 sum;

	err->quoted->check = csum_replace4(err->quoted->check, *address, new_address);
	/* SCTP's is left: its tag is what endpoints look at (RFC 9260, 10). */
	if (err->quoted->protocol != IPPROTO_SCTP &&
	    err->ports_offset + check_offset + 2 <= err->ip_bytes &&
	    (void *)(check + 1) <= err->data_end && !(udp && *check == 0)) {
		sum = csum_replace4(*check, *address, new_address);
		sum = csum_replace2(sum, *port, new_port);
		csum_set_word(check, udp && sum == 0 ? 0xffff : sum, &err->icmp->checksum);
	}
	csum_set_word(port, new_port, &err->icmp->checksum);
	*address = new_address;
}

static __always_inline void icmp4_count(struct icmp4_error *err, bool to_client)
{
	if (to_client) {
		stats_count_out(err->real_idx, err->ip_bytes);
		stats_count_server_error(err->real_idx);
	} else {
		stats_count_in(err->real_idx, err->ip_bytes);
	}
}

/* To the server. */
static __always_inline __u32 icmp4_to_server(struct icmp4_error *err, struct icmp_route *out)
{
	struct real *real = err->real;
	struct service *service = TABLE_AT(services, real->service_idx);
	struct next_hop *hop = real_hop(real);
	__u32 flags = hop->flags, local;

	if (!service)
		return VERDICT_BROKEN;
	icmp4_count(err, false);
	local = flags & HOP_LOCAL;
	if (!local && err->ip->ttl <= 1)
		return VERDICT_TTL_EXPIRED;
	if (!local && !hop->ifindex)
		return VERDICT_UNRESOLVED;
	if (flags & HOP_IPSEC && ipsec_may_apply_to_request(real, FAMILY_IPV4, &err->ip->saddr)) {
		if (real->method != METHOD_NAT)
			return VERDICT_IPSEC;
		local = 1;
	}
	if (flags & HOP_LOCAL ? real_local_needs_dnat(service, real, err->ports[0])
			      : real->method == METHOD_NAT) {
		icmp4_nat_quoted(err, &err->quoted->saddr, &err->ports[0], real->address.word[0],
				 nat_server_port(service, real, err->ports[0]));
		err->ip->check =
			csum_replace4(err->ip->check, err->ip->daddr, real->address.word[0]);
		err->ip->daddr = real->address.word[0];
	}
	if (local)
		return VERDICT_LOCAL;
	ipv4_decrement_ttl(err->ip);
	out->tunnel = real->method == METHOD_TUN;
	out->ifindex = hop->ifindex;
	if (!(flags & HOP_RESOLVED))
		return VERDICT_NEIGHBOUR;
	eth_write_macs(err->data, hop);
	return VERDICT_FORWARDED;
}

/* To the client, by the routing table. */
static __always_inline __u32 icmp4_to_client(CTX_TYPE *ctx, struct icmp4_error *err,
					     struct icmp_route *out)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct bpf_fib_lookup *fib = fib_scratch();
	struct ethhdr *eth = err->data;
	__u32 address;
	int ret;

	if (!nat || !fib)
		return VERDICT_BROKEN;
	if (err->ip->ttl <= 1)
		return VERDICT_TTL_EXPIRED;
	address = nat->vip.address.word[0];
	fib->family = FAMILY_IPV4;
	fib->l4_protocol = IPPROTO_ICMP;
	fib->ipv4_src = address;
	fib->ipv4_dst = err->ip->daddr;
	fib->ifindex = out->ingress;
	ret = fib_lookup_next_hop(ctx, fib);
	if (ret != BPF_FIB_LKUP_RET_SUCCESS && ret != BPF_FIB_LKUP_RET_NO_NEIGH)
		return VERDICT_NO_ROUTE;
	if (ipsec_may_apply(&err->ip->daddr, FAMILY_IPV4, IPSEC_TO))
		return VERDICT_IPSEC;
	icmp4_count(err, true);
	icmp4_nat_quoted(err, &err->quoted->daddr, &err->ports[1], address, nat->vip.port);
	err->ip->check = csum_replace4(err->ip->check, err->ip->saddr, address);
	err->ip->saddr = address;
	ipv4_decrement_ttl(err->ip);
	out->ifindex = fib->ifindex;
	if (ret == BPF_FIB_LKUP_RET_NO_NEIGH)
		return VERDICT_NEIGHBOUR;
	__builtin_memcpy(eth->h_dest, fib->dmac, 6);
	__builtin_memcpy(eth->h_source, fib->smac, 6);
	return VERDICT_REPLY;
}

static __always_inline __u32 icmp4_load_error(CTX_TYPE *ctx, struct icmp4_error *err, __u32 l3)
{
	err->data = (void *)(long)ctx->data;
	err->data_end = (void *)(long)ctx->data_end;
	if (err->data + sizeof(struct ethhdr) > err->data_end)
		return VERDICT_TRUNCATED;
	return icmp4_parse_error(err, l3);
}

/*
 * Reads the quoted packet. Functions of their own, as errors are rare; two, to keep the stack small.
 */
__noinline int icmp4_parse(CTX_TYPE *ctx, struct icmp_route *out)
{
	struct icmp_flow *iflow = icmp_flow_scratch();
	struct icmp4_error err = {};
	__u32 verdict;

	if (!out || !iflow)
		return VERDICT_BROKEN;
	ctx_pull(ctx, ICMP4_ERROR_PULL_BYTES);
	verdict = icmp4_load_error(ctx, &err, out->l3);
	if (verdict != VERDICT_CONTINUE)
		return verdict;
	icmp_flow_init4(iflow, err.quoted->protocol, err.quoted->daddr, err.ports[1],
			err.quoted->saddr, err.ports[0]);
	return VERDICT_CONTINUE;
}

/* Translates the error and finds its route. */
__noinline int icmp4_forward(CTX_TYPE *ctx, struct icmp_route *out)
{
	struct icmp4_error err = {};
	__u32 verdict;

	if (!out)
		return VERDICT_BROKEN;
	verdict = icmp4_load_error(ctx, &err, out->l3);
	if (verdict != VERDICT_CONTINUE)
		return verdict;
	err.real_idx = out->real_idx;
	err.real = TABLE_AT(reals, err.real_idx);
	if (!err.real)
		return VERDICT_BROKEN;
	if (err.real->flags & REAL_REMOVED)
		return VERDICT_REMOVED;
	return out->to_client ? icmp4_to_client(ctx, &err, out) : icmp4_to_server(&err, out);
}

/* The verdict of an ICMP packet. */
static __always_inline __u32 icmp4_handle(CTX_TYPE *ctx, struct icmp_route *out)
{
	__u32 verdict = icmp4_parse(ctx, out);

	if (verdict == VERDICT_CONTINUE)
		verdict = icmp_flow_lookup(out);
	return verdict == VERDICT_CONTINUE ? icmp4_forward(ctx, out) : verdict;
}

#endif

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
#include "rewrite.h"

/* Room for the frame header, both IP headers with the longest options, ICMP, TCP up to its checksum. */
#define ERROR_HEADERS (22 + 60 + 8 + 60 + 18)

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
#define QUOTED_PORTS 8

struct error {
	void *data;
	void *data_end;
	struct iphdr *ip;
	struct icmp_header *icmp;
	struct iphdr *quoted;
	__u16 *ports;
	__u32 ports_at; /* bytes from the IP header to the quoted ports */
	__u32 ip_bytes;
	__u32 real_number;
	struct real *real;
};

static __always_inline int is_error(__u8 type)
{
	return type == ICMP_DEST_UNREACH || type == ICMP_SOURCE_QUENCH ||
	       type == ICMP_TIME_EXCEEDED || type == ICMP_PARAMETERPROB;
}

/* Points at the headers; STAGE_OK when it is an error that quotes a TCP, UDP or SCTP packet's ports. */
static __always_inline __u32 read_error(struct error *e, __u32 l3)
{
	__u32 header_bytes, quoted_bytes;

	e->ip = e->data + (l3 & 0x1f);
	if ((void *)(e->ip + 1) > e->data_end)
		return VERDICT_TRUNCATED;
	if (e->ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS_OR_OFFSET))
		return VERDICT_ICMP;
	header_bytes = e->ip->ihl * 4;
	e->ip_bytes = bpf_ntohs(e->ip->tot_len);
	e->icmp = (void *)e->ip + header_bytes;
	if ((void *)e->icmp + ICMP_BYTES + sizeof(*e->quoted) > e->data_end)
		return VERDICT_ICMP;
	if (!is_error(e->icmp->type))
		return VERDICT_ICMP;
	e->quoted = (void *)e->icmp + ICMP_BYTES;
	quoted_bytes = e->quoted->ihl * 4;
	if (e->quoted->version != 4 || quoted_bytes < sizeof(*e->quoted))
		return VERDICT_ICMP;
	if (!is_balanced(e->quoted->protocol))
		return VERDICT_ICMP;
	/* A later fragment has no ports; an error goes to the source of what it is about. */
	if (e->quoted->frag_off & bpf_htons(IP_OFFSET_BITS) || e->quoted->saddr != e->ip->daddr)
		return VERDICT_ICMP;
	e->ports = (void *)e->quoted + quoted_bytes;
	e->ports_at = header_bytes + ICMP_BYTES + quoted_bytes;
	if ((void *)e->ports + QUOTED_PORTS > e->data_end ||
	    e->ports_at + QUOTED_PORTS > e->ip_bytes)
		return VERDICT_ICMP;
	return STAGE_OK;
}

static __always_inline void change_word(__u16 *word, __u16 to, __u16 *check)
{
	*check = csum_replace2(*check, *word, to);
	*word = to;
}

/*
 * Another address and port in the quoted packet. Its IP header with its checksum always adds up to
 * the same, so only what lies behind it changes ICMP's checksum.
 */
static __always_inline void translate_quoted(struct error *e, __be32 *address, __u16 *port,
					     __be32 new_address, __u16 new_port)
{
	__u32 udp = e->quoted->protocol == IPPROTO_UDP;
	__u32 check_at = udp ? 6 : 16;
	__u16 *check = (void *)e->ports + check_at;
	__u16 sum;

	e->quoted->check = csum_replace4(e->quoted->check, *address, new_address);
	/* SCTP's is left: its tag is what endpoints look at (RFC 9260, 10). */
	if (e->quoted->protocol != IPPROTO_SCTP && e->ports_at + check_at + 2 <= e->ip_bytes &&
	    (void *)(check + 1) <= e->data_end && !(udp && *check == 0)) {
		sum = csum_replace4(*check, *address, new_address);
		sum = csum_replace2(sum, *port, new_port);
		change_word(check, udp && sum == 0 ? 0xffff : sum, &e->icmp->checksum);
	}
	change_word(port, new_port, &e->icmp->checksum);
	*address = new_address;
}

static __always_inline void count_error(struct error *e, int back)
{
	if (back) {
		count_out(e->real_number, e->ip_bytes);
		count_server_error(e->real_number);
	} else {
		count_in(e->real_number, e->ip_bytes);
	}
}

/* To the server. */
static __always_inline __u32 error_forward(struct error *e, struct icmp_route *out)
{
	struct real *real = e->real;
	struct service *service = AT(services, real->service);
	struct hop *hop = hop_of(real);
	__u32 flags = hop->flags, local;

	if (!service)
		return VERDICT_BROKEN;
	count_error(e, 0);
	local = flags & HOP_LOCAL;
	if (!local && e->ip->ttl <= 1)
		return VERDICT_TTL_EXPIRED;
	if (!local && !hop->ifindex)
		return VERDICT_UNRESOLVED;
	if (flags & HOP_IPSEC && is_request_for_ipsec(real, FAMILY_IPV4, &e->ip->saddr)) {
		if (real->method != METHOD_NAT)
			return VERDICT_IPSEC;
		local = 1;
	}
	if (flags & HOP_LOCAL ? is_elsewhere(service, real, e->ports[0]) : real->method == METHOD_NAT) {
		translate_quoted(e, &e->quoted->saddr, &e->ports[0], real->address.word[0],
				 server_port(service, real, e->ports[0]));
		e->ip->check = csum_replace4(e->ip->check, e->ip->daddr, real->address.word[0]);
		e->ip->daddr = real->address.word[0];
	}
	if (local)
		return VERDICT_LOCAL;
	decrement_ttl(e->ip);
	out->tunnel = real->method == METHOD_TUN;
	out->ifindex = hop->ifindex;
	if (!(flags & HOP_RESOLVED))
		return VERDICT_NEIGHBOUR;
	write_macs(e->data, hop);
	return VERDICT_FORWARDED;
}

/* To the client, by the routing table. */
static __always_inline __u32 error_back(HOOK_CTX *ctx, struct error *e, struct icmp_route *out)
{
	struct nat_lookup *a = nat_lookup_space();
	struct bpf_fib_lookup *fib = fib_space();
	struct ethhdr *eth = e->data;
	__u32 address;
	int found;

	if (!a || !fib)
		return VERDICT_BROKEN;
	if (e->ip->ttl <= 1)
		return VERDICT_TTL_EXPIRED;
	address = a->vip.address.word[0];
	fib->family = FAMILY_IPV4;
	fib->l4_protocol = IPPROTO_ICMP;
	fib->ipv4_src = address;
	fib->ipv4_dst = e->ip->daddr;
	fib->ifindex = out->ingress;
	found = find_next_hop(ctx, fib);
	if (found != BPF_FIB_LKUP_RET_SUCCESS && found != BPF_FIB_LKUP_RET_NO_NEIGH)
		return VERDICT_NO_ROUTE;
	if (may_need_ipsec(&e->ip->daddr, FAMILY_IPV4, IPSEC_TO))
		return VERDICT_IPSEC;
	count_error(e, 1);
	translate_quoted(e, &e->quoted->daddr, &e->ports[1], address, a->vip.port);
	e->ip->check = csum_replace4(e->ip->check, e->ip->saddr, address);
	e->ip->saddr = address;
	decrement_ttl(e->ip);
	out->ifindex = fib->ifindex;
	if (found == BPF_FIB_LKUP_RET_NO_NEIGH)
		return VERDICT_NEIGHBOUR;
	__builtin_memcpy(eth->h_dest, fib->dmac, 6);
	__builtin_memcpy(eth->h_source, fib->smac, 6);
	return VERDICT_REPLY;
}

static __always_inline __u32 open_error(HOOK_CTX *ctx, struct error *e, __u32 l3)
{
	e->data = (void *)(long)ctx->data;
	e->data_end = (void *)(long)ctx->data_end;
	if (e->data + sizeof(struct ethhdr) > e->data_end)
		return VERDICT_TRUNCATED;
	return read_error(e, l3);
}

/*
 * Reads the quoted packet. Functions of their own, as errors are rare; two, to keep the stack small.
 */
__noinline int icmp_parse(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct icmp_flow *q = icmp_flow_space();
	struct error e = {};
	__u32 verdict;

	if (!out || !q)
		return VERDICT_BROKEN;
	hook_pull(ctx, ERROR_HEADERS);
	verdict = open_error(ctx, &e, out->l3);
	if (verdict != STAGE_OK)
		return verdict;
	set_icmp_flow4(q, e.quoted->protocol, e.quoted->daddr, e.ports[1], e.quoted->saddr,
		       e.ports[0]);
	return STAGE_OK;
}

/* Translates the error and finds its route. */
__noinline int icmp_forward(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct error e = {};
	__u32 verdict;

	if (!out)
		return VERDICT_BROKEN;
	verdict = open_error(ctx, &e, out->l3);
	if (verdict != STAGE_OK)
		return verdict;
	e.real_number = out->real_number;
	e.real = AT(reals, e.real_number);
	if (!e.real)
		return VERDICT_BROKEN;
	if (e.real->flags & REAL_REMOVED)
		return VERDICT_REMOVED;
	return out->back ? error_back(ctx, &e, out) : error_forward(&e, out);
}

/* The verdict of an ICMP packet. */
static __always_inline __u32 icmp_pipeline(HOOK_CTX *ctx, struct icmp_route *out)
{
	__u32 verdict = icmp_parse(ctx, out);

	if (verdict == STAGE_OK)
		verdict = find_icmp_flow(out);
	return verdict == STAGE_OK ? icmp_forward(ctx, out) : verdict;
}

#endif

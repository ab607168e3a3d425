/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * rewrite: changes the packet for its receiver. Direct routing: a new frame header and one hop less;
 * address and port stay. NAT: another destination on the way there, the virtual address as source
 * on the way back.
 *
 * in:       eth, ip or ip6, real
 * out:      the packet's bytes up to the IP header; hop; what the hook does to the layer above
 * maps:     traffic (counts)
 * verdicts: local, ttl_expired, ipsec, forwarded, reply; neighbour when the hop's MAC is missing (the hook
 *           decides)
 */
#ifndef SLUICE_REWRITE_H
#define SLUICE_REWRITE_H

#include "../include/crc32c.h"
#include "../include/csum.h"
#include "../include/cursor.h"
#include "../include/maps.h"
#include "ipsec.h"
#include "parse.h"
#include "service.h"

static __always_inline void count_traffic(struct packet *p)
{
	count_in(p->real_number, p->ip_bytes);
}

/*
 * Writes both MACs, which lie one after the other in a hop and in a route, too. Two words: a memcpy of six
 * bytes would become twelve loads and stores.
 */
static __always_inline void write_macs(void *frame, const void *macs)
{
	_Static_assert(__builtin_offsetof(struct hop, src) == 6, "dst and src are neighbours");
	_Static_assert(__builtin_offsetof(struct plain_hop, src) == 6, "dst and src are neighbours");
	*(__u64 *)frame = *(const __u64 *)macs;
	((__u32 *)frame)[2] = ((const __u32 *)macs)[2];
}

/* IPv6 has no checksum of its own: only the layer above learns of the change. */
static __always_inline void set_address6(struct packet *p, struct in6_addr *field)
{
	p->change = sum_change(address_of(field), p->translated);
	*address_of(field) = *p->translated;
}

static __always_inline void set_address4(struct packet *p, __be32 *field)
{
	p->change = (__u64)(__u32)~p->old_address + p->new_address;
	p->ip->check = csum_change(p->ip->check, p->change);
	*field = p->new_address;
}

/*
 * Replaces the port, and corrects the checksum above IP, which must be there and complete. The changes are
 * added up first and folded once, as each folding has to wait for the one before.
 */
static __always_inline void change_port(struct packet *p, __u16 *ports, __u16 *check)
{
	__u16 sum = csum_change(*check, p->change + (__u16)~p->old_port + p->new_port);

	ports[p->nat == NAT_SOURCE ? 0 : 1] = p->new_port;
	*check = p->protocol == IPPROTO_UDP && !sum ? 0xffff : sum;
}

/* SCTP's checksum with the other port. 0: the device is to make it. */
static __always_inline __u32 sctp_checksum(struct packet *p, __u32 checksum)
{
	__u32 change = p->old_port ^ p->new_port;

	if (!checksum || !change)
		return checksum;
	if (p->nat == NAT_DESTINATION)
		change <<= 16;
	return checksum ^
	       crc32c_change(change, p->ip_bytes - p->headers + sizeof(struct sctp_header));
}

/* The address and the IP header's checksum; the hook does the rest, as it knows the offloads. */
static __always_inline void set_destination(struct packet *p)
{
	struct real *real = p->real;

	p->nat = NAT_DESTINATION;
	p->old_port = p->destination_port;
	p->new_port = p->own_port || !real->port ? p->destination_port : real->port;
	if (is_ipv6(p)) {
		p->translated = &real->address;
		set_address6(p, &p->ip6->daddr);
		return;
	}
	p->old_address = p->ip->daddr;
	p->new_address = real->address.word[0];
	set_address4(p, &p->ip->daddr);
}

#define IP_DF 0x4000

/*
 * May it go in fragments? IPv4 allows it without DF; a tunnel's outer header has the say with
 * pmtu_disc=0.
 */
static __always_inline int may_be_fragmented(struct packet *p)
{
	__u32 number = p->real_number;
	struct tunnel *t;

	if (is_ipv6(p))
		return 0;
	if (p->nat == NAT_TUNNEL) {
		t = AT(tunnels, number);
		if (!t || t->ipv6) /* an outer header of IPv6 */
			return 0;
	}
	return !(p->ip->frag_off & bpf_htons(IP_DF)) ||
	       (p->nat == NAT_TUNNEL && config.knobs & KNOB_NO_PMTU_DISC);
}

/* Does it fit into the MTU? A frame may be many packets, which the device will segment. */
static __always_inline int fits_mtu(struct packet *p, __u32 mtu)
{
	return p->ip_bytes <= mtu || (p->segment && p->segment + p->headers <= mtu);
}

/*
 * Is a packet that exceeds the MTU too long (docs/development/ipvs.md#packets-that-are-too-long)?
 * Not one in a tunnel whose outer header allows fragments (pmtu_disc=0).
 */
static __always_inline int is_too_big(struct packet *p)
{
	if (p->nat == NAT_TUNNEL && config.knobs & KNOB_NO_PMTU_DISC)
		return 0;
	return !fits_mtu(p, p->mtu);
}

/* Decrements TTL or hop limit, which the caller knows to be above 1. */
static __always_inline void decrement_hops(struct packet *p)
{
	if (is_ipv6(p))
		p->ip6->hop_limit--;
	else
		decrement_ttl(p->ip);
}

/* 127.0.0.1 or ::1: the kernel drops packets to them that come from outside. */
static __always_inline int is_loopback(struct real *real)
{
	struct address *a = &real->address;

	if (real->family == FAMILY_IPV6)
		return !(a->word[0] | a->word[1] | a->word[2]) && a->word[3] == bpf_htonl(1);
	return (a->word[0] & bpf_htonl(0xff000000)) == bpf_htonl(0x7f000000);
}

/*
 * This machine is the server: does its program listen at the server's address, or at the virtual one, as
 * with services of many ports? port: what was asked for; 0: not known, of a later fragment.
 */
static __always_inline int is_elsewhere(struct service *service, struct real *real, __u16 port)
{
	if (!service || real->method != METHOD_NAT || is_loopback(real))
		return 0;
	if (service->mark)
		return !service->persistence;
	return service->port && (!port || port == service->port);
}

/* The packet goes to a program on this machine; hooks/tc_ends.h translates its reply. */
static __always_inline __u32 rewrite_local(struct packet *p)
{
	__u32 number = p->service;

	if (is_elsewhere(AT(services, number), p->real, p->destination_port))
		set_destination(p);
	return VERDICT_LOCAL;
}

static __always_inline void *sender_of(struct packet *p)
{
	return is_ipv6(p) ? (void *)&p->ip6->saddr : (void *)&p->ip->saddr;
}

/* The kernel routes the packet, where its address leads to the server. */
static __always_inline __u32 rewrite_for_kernel(struct packet *p)
{
	if (p->real->method != METHOD_NAT)
		return VERDICT_IPSEC;
	p->fragment_bytes = 0;
	set_destination(p);
	return VERDICT_LOCAL;
}

static __always_inline __u32 rewrite(struct packet *p)
{
	struct hop *hop = hop_of(p->real);
	__u32 flags = hop->flags;

	count_traffic(p);
	if (flags & HOP_LOCAL)
		return rewrite_local(p);
	p->mtu = flags >> HOP_MTU_SHIFT;
	if (*hops_left(p) <= 1)
		return VERDICT_TTL_EXPIRED;
	p->hop = hop;
	if (!(flags & HOP_RESOLVED) && !hop->ifindex)
		return VERDICT_UNRESOLVED;
	if (p->real->method == METHOD_TUN)
		p->nat = NAT_TUNNEL;
	if (!fits_mtu(p, p->mtu) && may_be_fragmented(p)) {
		p->fragment_bytes = p->mtu;
	} else if (is_too_big(p)) {
		if (!is_ipv6(p) && !(p->ip->frag_off & bpf_htons(IP_DF)))
			p->mtu = 0;
		decrement_hops(p); /* quoted so */
		return VERDICT_TOO_BIG;
	}
	if (flags & HOP_IPSEC && is_request_for_ipsec(p->real, p->family, sender_of(p)))
		return rewrite_for_kernel(p);
	if (p->real->method == METHOD_NAT)
		set_destination(p);
	decrement_hops(p);
	if (!(flags & HOP_RESOLVED))
		return VERDICT_NEIGHBOUR;
	write_macs(p->eth, hop);
	return VERDICT_FORWARDED;
}

/* A reply that is longer than the MTU. */
static __always_inline __u32 too_big_reply(struct packet *p, __u32 mtu)
{
	p->mtu = is_ipv6(p) || p->ip->frag_off & bpf_htons(IP_DF) ? mtu : 0;
	return VERDICT_TOO_BIG;
}

/* Prepares a reply; the hook looks up the route to the client. */
static __always_inline __u32 rewrite_reply(struct packet *p)
{
	count_out(p->real_number, p->ip_bytes);
	if (*hops_left(p) <= 1)
		return VERDICT_TTL_EXPIRED;
	p->nat = NAT_SOURCE;
	if (!is_ipv6(p))
		p->old_address = p->ip->saddr;
	p->old_port = p->source_port;
	return VERDICT_REPLY;
}

static __always_inline void change_source(struct packet *p)
{
	if (is_ipv6(p))
		set_address6(p, &p->ip6->saddr);
	else
		set_address4(p, &p->ip->saddr);
}

/*
 * Completes a reply, once its route is known. The hops first: they are read in one word with IP's checksum, and
 * a processor is slow to read a word of which it has just written only a half.
 */
static __always_inline void set_source(struct packet *p)
{
	decrement_hops(p);
	change_source(p);
}

#endif

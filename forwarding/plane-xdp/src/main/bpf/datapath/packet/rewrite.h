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

#include "../../include/crc32c.h"
#include "../../include/csum.h"
#include "../../include/packet.h"
#include "../../include/maps.h"
#include "ipsec.h"
#include "parse.h"
#include "../service/service.h"

static __always_inline void stats_count_request(struct packet *pkt)
{
	stats_count_in(pkt->real_idx, pkt->ip_bytes);
}

/*
 * Writes both MACs, which lie one after the other in a hop and in a route, too. Two words: a memcpy of six
 * bytes would become twelve loads and stores.
 */
static __always_inline void eth_write_macs(void *frame, const void *macs)
{
	_Static_assert(__builtin_offsetof(struct next_hop, src) == 6, "dst and src are neighbours");
	_Static_assert(__builtin_offsetof(struct dr_hop, src) == 6, "dst and src are neighbours");
	*(__u64 *)frame = *(const __u64 *)macs;
	((__u32 *)frame)[2] = ((const __u32 *)macs)[2];
}

/* IPv6 has no checksum of its own: only the layer above learns of the change. */
static __always_inline void rewrite_address6(struct packet *pkt, struct in6_addr *field)
{
	pkt->csum_diff = csum_address_diff(addr_from_in6(field), pkt->new_address6);
	*addr_from_in6(field) = *pkt->new_address6;
}

static __always_inline void rewrite_address4(struct packet *pkt, __be32 *field)
{
	pkt->csum_diff = (__u64)(__u32)~pkt->old_address + pkt->new_address;
	pkt->ip->check = csum_apply_diff(pkt->ip->check, pkt->csum_diff);
	*field = pkt->new_address;
}

/*
 * Replaces the port, and corrects the checksum above IP, which must be there and complete. The changes are
 * added up first and folded once, as each folding has to wait for the one before.
 */
static __always_inline void rewrite_port(struct packet *pkt, __u16 *ports, __u16 *check)
{
	__u16 sum = csum_apply_diff(*check, pkt->csum_diff + (__u16)~pkt->old_port + pkt->new_port);

	ports[pkt->nat == NAT_SOURCE ? 0 : 1] = pkt->new_port;
	*check = pkt->protocol == IPPROTO_UDP && !sum ? 0xffff : sum;
}

/* SCTP's checksum with the other port. 0: the device is to make it. */
static __always_inline __u32 sctp_update_checksum(struct packet *pkt, __u32 checksum)
{
	__u32 csum_diff = pkt->old_port ^ pkt->new_port;

	if (!checksum || !csum_diff)
		return checksum;
	if (pkt->nat == NAT_DESTINATION)
		csum_diff <<= 16;
	return checksum ^
	       crc32c_diff(csum_diff, pkt->ip_bytes - pkt->header_len + sizeof(struct sctp_header));
}

/* The address and the IP header's checksum; the hook does the rest, as it knows the offloads. */
static __always_inline void rewrite_destination(struct packet *pkt)
{
	struct real *real = pkt->real;

	pkt->nat = NAT_DESTINATION;
	pkt->old_port = pkt->destination_port;
	pkt->new_port = pkt->keep_port || !real->port ? pkt->destination_port : real->port;
	if (pkt_is_ipv6(pkt)) {
		pkt->new_address6 = &real->address;
		rewrite_address6(pkt, &pkt->ip6->daddr);
		return;
	}
	pkt->old_address = pkt->ip->daddr;
	pkt->new_address = real->address.word[0];
	rewrite_address4(pkt, &pkt->ip->daddr);
}

#define IP_DF 0x4000

/*
 * May it go in fragments? IPv4 allows it without DF; a tunnel's outer header has the say with
 * pmtu_disc=0.
 */
static __always_inline bool pkt_may_fragment(struct packet *pkt)
{
	__u32 real_idx = pkt->real_idx;
	struct tunnel *tunnel;

	if (pkt_is_ipv6(pkt))
		return false;
	if (pkt->nat == NAT_TUNNEL) {
		tunnel = TABLE_AT(tunnels, real_idx);
		if (!tunnel || tunnel->ipv6) /* an outer header of IPv6 */
			return false;
	}
	return !(pkt->ip->frag_off & bpf_htons(IP_DF)) ||
	       (pkt->nat == NAT_TUNNEL && config.knobs & KNOB_NO_PMTU_DISC);
}

/* Does it fit into the MTU? A frame may be many packets, which the device will segment. */
static __always_inline bool pkt_fits_mtu(struct packet *pkt, __u32 mtu)
{
	return pkt->ip_bytes <= mtu || (pkt->gso_size && pkt->gso_size + pkt->header_len <= mtu);
}

/*
 * Is a packet that exceeds the MTU too long (docs/development/ipvs.md#packets-that-are-too-long)?
 * Not one in a tunnel whose outer header allows fragments (pmtu_disc=0).
 */
static __always_inline bool pkt_is_too_big(struct packet *pkt)
{
	if (pkt->nat == NAT_TUNNEL && config.knobs & KNOB_NO_PMTU_DISC)
		return false;
	return !pkt_fits_mtu(pkt, pkt->mtu);
}

/* Decrements TTL or hop limit, which the caller knows to be above 1. */
static __always_inline void pkt_decrement_ttl(struct packet *pkt)
{
	if (pkt_is_ipv6(pkt))
		pkt->ip6->hop_limit--;
	else
		ipv4_decrement_ttl(pkt->ip);
}

/* 127.0.0.1 or ::1: the kernel drops packets to them that come from outside. */
static __always_inline bool real_is_loopback(struct real *real)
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
static __always_inline bool real_local_needs_dnat(struct service *service, struct real *real,
						  __u16 port)
{
	if (!service || real->method != METHOD_NAT || real_is_loopback(real))
		return false;
	if (service->mark)
		return !service->persistence;
	return service->port && (!port || port == service->port);
}

/* The packet goes to a program on this machine; hooks/tc_local.h translates its reply. */
static __always_inline __u32 rewrite_for_local_server(struct packet *pkt)
{
	__u32 service_idx = pkt->service_idx;

	if (real_local_needs_dnat(TABLE_AT(services, service_idx), pkt->real,
				  pkt->destination_port))
		rewrite_destination(pkt);
	return VERDICT_LOCAL;
}

static __always_inline void *pkt_saddr(struct packet *pkt)
{
	return pkt_is_ipv6(pkt) ? (void *)&pkt->ip6->saddr : (void *)&pkt->ip->saddr;
}

/* The kernel routes the packet, where its address leads to the server. */
static __always_inline __u32 rewrite_for_kernel(struct packet *pkt)
{
	if (pkt->real->method != METHOD_NAT)
		return VERDICT_IPSEC;
	pkt->frag_mtu = 0;
	rewrite_destination(pkt);
	return VERDICT_LOCAL;
}

static __always_inline __u32 rewrite_request(struct packet *pkt)
{
	struct next_hop *hop = real_hop(pkt->real);
	__u32 flags = hop->flags;

	stats_count_request(pkt);
	if (flags & HOP_LOCAL)
		return rewrite_for_local_server(pkt);
	pkt->mtu = flags >> HOP_MTU_SHIFT;
	if (*pkt_ttl(pkt) <= 1)
		return VERDICT_TTL_EXPIRED;
	pkt->hop = hop;
	if (!(flags & HOP_RESOLVED) && !hop->ifindex)
		return VERDICT_UNRESOLVED;
	if (pkt->real->method == METHOD_TUN)
		pkt->nat = NAT_TUNNEL;
	if (!pkt_fits_mtu(pkt, pkt->mtu) && pkt_may_fragment(pkt)) {
		pkt->frag_mtu = pkt->mtu;
	} else if (pkt_is_too_big(pkt)) {
		if (!pkt_is_ipv6(pkt) && !(pkt->ip->frag_off & bpf_htons(IP_DF)))
			pkt->mtu = 0;
		pkt_decrement_ttl(pkt); /* quoted so */
		return VERDICT_TOO_BIG;
	}
	if (flags & HOP_IPSEC && ipsec_may_apply_to_request(pkt->real, pkt->family, pkt_saddr(pkt)))
		return rewrite_for_kernel(pkt);
	if (pkt->real->method == METHOD_NAT)
		rewrite_destination(pkt);
	pkt_decrement_ttl(pkt);
	if (!(flags & HOP_RESOLVED))
		return VERDICT_NEIGHBOUR;
	eth_write_macs(pkt->eth, hop);
	return VERDICT_FORWARDED;
}

/* A reply that is longer than the MTU. */
static __always_inline __u32 rewrite_reply_too_big(struct packet *pkt, __u32 mtu)
{
	pkt->mtu = pkt_is_ipv6(pkt) || pkt->ip->frag_off & bpf_htons(IP_DF) ? mtu : 0;
	return VERDICT_TOO_BIG;
}

/* Prepares a reply; the hook looks up the route to the client. */
static __always_inline __u32 rewrite_prepare_reply(struct packet *pkt)
{
	stats_count_out(pkt->real_idx, pkt->ip_bytes);
	if (*pkt_ttl(pkt) <= 1)
		return VERDICT_TTL_EXPIRED;
	pkt->nat = NAT_SOURCE;
	if (!pkt_is_ipv6(pkt))
		pkt->old_address = pkt->ip->saddr;
	pkt->old_port = pkt->source_port;
	return VERDICT_REPLY;
}

static __always_inline void rewrite_source(struct packet *pkt)
{
	if (pkt_is_ipv6(pkt))
		rewrite_address6(pkt, &pkt->ip6->saddr);
	else
		rewrite_address4(pkt, &pkt->ip->saddr);
}

/*
 * Completes a reply, once its route is known. The hops first: they are read in one word with IP's checksum, and
 * a processor is slow to read a word of which it has just written only a half.
 */
static __always_inline void rewrite_finish_reply(struct packet *pkt)
{
	pkt_decrement_ttl(pkt);
	rewrite_source(pkt);
}

#endif

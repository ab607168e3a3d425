/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * rewrite: rewrites the Ethernet and IP headers of a packet whose real server is known.
 *
 * This is the last stage of the slow path at both hooks (pipeline.h), and the fast path uses some of its helpers.
 * rewrite_request() checks the TTL and the MTU, decrements the TTL, and writes the next hop's MAC addresses. The rest
 * depends on the forwarding method:
 * - Direct routing keeps the addresses and ports.
 * - NAT replaces the destination by the server's address. In a reply, the VIP replaces the source.
 * - A tunnel keeps the addresses and ports too, and the hook adds the outer header (encap.h).
 *
 * Ports and transport checksums are left to the hook, because only the hook knows about checksum offload. This stage
 * describes that work in pkt->nat, old_port, new_port and csum_diff.
 *
 * in:       eth, ip or ip6, real
 * out:      the rewritten Ethernet and IP headers; hop; the changes that the hook must make to the transport header
 * maps:     traffic (counts)
 * verdicts: local, ttl_expired, ipsec, forwarded, reply, too_big, unresolved; neighbour if the next hop's MAC is
 *           unknown (the hook decides what to do)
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
 * Writes the destination and the source MAC. `macs` points to both, which are adjacent in a next hop and in a route.
 * The copy uses two words, because clang would turn a memcpy of six bytes into twelve loads and stores.
 */
static __always_inline void eth_write_macs(void *frame, const void *macs)
{
	_Static_assert(__builtin_offsetof(struct next_hop, src) == 6, "dst and src are neighbours");
	_Static_assert(__builtin_offsetof(struct dr_hop, src) == 6, "dst and src are neighbours");
	*(__u64 *)frame = *(const __u64 *)macs;
	((__u32 *)frame)[2] = ((const __u32 *)macs)[2];
}

/*
 * Replaces an IPv6 address by pkt->new_address6. IPv6 has no header checksum, so the function only stores the
 * difference for the transport checksum.
 */
static __always_inline void rewrite_address6(struct packet *pkt, struct in6_addr *field)
{
	pkt->csum_diff = csum_address_diff(addr_from_in6(field), pkt->new_address6);
	*addr_from_in6(field) = *pkt->new_address6;
}

/*
 * Replaces an IPv4 address by pkt->new_address, updates the header checksum, and stores the difference for the
 * transport checksum.
 */
static __always_inline void rewrite_address4(struct packet *pkt, __be32 *field)
{
	pkt->csum_diff = (__u64)(__u32)~pkt->old_address + pkt->new_address;
	pkt->ip->check = csum_apply_diff(pkt->ip->check, pkt->csum_diff);
	*field = pkt->new_address;
}

/*
 * Replaces the port, and updates the transport checksum for both the new port and the new address. The checksum must be
 * present and complete, not offloaded. The differences are added first and folded once, because each fold would have to
 * wait for the previous one.
 */
static __always_inline void rewrite_port(struct packet *pkt, __u16 *ports, __u16 *check)
{
	__u16 sum = csum_apply_diff(*check, pkt->csum_diff + (__u16)~pkt->old_port + pkt->new_port);

	ports[pkt->nat == NAT_SOURCE ? 0 : 1] = pkt->new_port;
	*check = pkt->protocol == IPPROTO_UDP && !sum ? 0xffff : sum;
}

/*
 * Returns SCTP's CRC32c checksum, updated for the new port. A checksum of 0 stays 0, because the device will compute
 * it.
 */
static __always_inline __u32 sctp_update_checksum(struct packet *pkt, __u32 checksum)
{
	__u32 csum_diff = pkt->old_port ^ pkt->new_port;

	if (!checksum || !csum_diff)
		return checksum;
	if (pkt->nat == NAT_DESTINATION)
		/* The destination port is the upper half of the SCTP header's first word. */
		csum_diff <<= 16;
	return checksum ^
	       crc32c_diff(csum_diff, pkt->ip_bytes - pkt->header_len + sizeof(struct sctp_header));
}

/*
 * Replaces the destination address by the server's, and chooses the new destination port. The hook writes the port and
 * the transport checksum.
 */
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
 * Returns whether the packet may be sent in fragments. IPv4 allows that if DF is clear. With pmtu_disc=0, a tunnel's
 * outer IPv4 header never has DF, so the inner flag does not matter.
 */
static __always_inline bool pkt_may_fragment(struct packet *pkt)
{
	__u32 real_idx = pkt->real_idx;
	struct tunnel *tunnel;

	if (pkt_is_ipv6(pkt))
		return false;
	if (pkt->nat == NAT_TUNNEL) {
		tunnel = TABLE_AT(tunnels, real_idx);
		if (!tunnel || tunnel->ipv6) /* the outer header is IPv6 */
			return false;
	}
	return !(pkt->ip->frag_off & bpf_htons(IP_DF)) ||
	       (pkt->nat == NAT_TUNNEL && config.knobs & KNOB_NO_PMTU_DISC);
}

/* Returns whether the packet fits the MTU. For a GSO frame, which will be segmented, the size of one segment counts. */
static __always_inline bool pkt_fits_mtu(struct packet *pkt, __u32 mtu)
{
	return pkt->ip_bytes <= mtu || (pkt->gso_size && pkt->gso_size + pkt->header_len <= mtu);
}

/*
 * Returns whether the packet must be dropped for exceeding the next hop's MTU
 * (docs/development/ipvs.md#packets-that-are-too-long). That never applies to a tunnel with pmtu_disc=0, whose outer
 * header allows fragments.
 */
static __always_inline bool pkt_is_too_big(struct packet *pkt)
{
	if (pkt->nat == NAT_TUNNEL && config.knobs & KNOB_NO_PMTU_DISC)
		return false;
	return !pkt_fits_mtu(pkt, pkt->mtu);
}

/* Decrements the TTL or hop limit. The caller has checked that it is above 1. */
static __always_inline void pkt_decrement_ttl(struct packet *pkt)
{
	if (pkt_is_ipv6(pkt))
		pkt->ip6->hop_limit--;
	else
		ipv4_decrement_ttl(pkt->ip);
}

/*
 * Returns whether the server's address is in 127.0.0.0/8 or is ::1. The kernel drops packets from outside that have
 * such a destination.
 */
static __always_inline bool real_is_loopback(struct real *real)
{
	struct address *a = &real->address;

	if (real->family == FAMILY_IPV6)
		return !(a->word[0] | a->word[1] | a->word[2]) && a->word[3] == bpf_htonl(1);
	return (a->word[0] & bpf_htonl(0xff000000)) == bpf_htonl(0x7f000000);
}

/*
 * For a real server on this host, returns whether the destination must be rewritten to the server's address. Otherwise
 * the server process is expected to listen on the VIP, as it does for multi-port services. `port` is the packet's
 * destination port, or 0 for a later fragment, whose port is unknown.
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

/*
 * Prepares a request for a real server on this host, and returns VERDICT_LOCAL. hooks/tc_local.h translates the
 * server's replies.
 */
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

/*
 * Hands a request that may need IPsec encryption to the kernel, and returns VERDICT_LOCAL. That works only with NAT,
 * where the rewritten destination lets the kernel route the packet to the server. With the other methods the packet is
 * dropped.
 */
static __always_inline __u32 rewrite_for_kernel(struct packet *pkt)
{
	if (pkt->real->method != METHOD_NAT)
		return VERDICT_IPSEC;
	pkt->frag_mtu = 0;
	rewrite_destination(pkt);
	return VERDICT_LOCAL;
}

/*
 * Counts a request and rewrites it for its real server. Returns VERDICT_FORWARDED if the frame is ready for the hook to
 * send, VERDICT_NEIGHBOUR if the kernel must first resolve the next hop's MAC, and otherwise the reason why the packet
 * is not forwarded.
 */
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
		/* An IPv4 sender that has not set DF gets no ICMP error, which an MTU of 0 signals to the hook. */
		if (!pkt_is_ipv6(pkt) && !(pkt->ip->frag_off & bpf_htons(IP_DF)))
			pkt->mtu = 0;
		pkt_decrement_ttl(pkt); /* the ICMP error quotes the packet with the decremented TTL */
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

/*
 * Returns VERDICT_TOO_BIG for a reply that exceeds the MTU. Sets pkt->mtu to the MTU for the ICMP error, or to 0 for
 * IPv4 without DF, which gets no error.
 */
static __always_inline __u32 rewrite_reply_too_big(struct packet *pkt, __u32 mtu)
{
	pkt->mtu = pkt_is_ipv6(pkt) || pkt->ip->frag_off & bpf_htons(IP_DF) ? mtu : 0;
	return VERDICT_TOO_BIG;
}

/*
 * Counts a reply, checks its TTL, and marks it for source NAT. Returns VERDICT_REPLY or VERDICT_TTL_EXPIRED. The hook
 * then looks up the route to the client, and rewrites the source.
 */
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
 * Rewrites a reply once its route is known. The TTL is decremented first, because it is read in one word with the IPv4
 * checksum. A CPU is slow to read a word of which it has just written one half.
 */
static __always_inline void rewrite_finish_reply(struct packet *pkt)
{
	pkt_decrement_ttl(pkt);
	rewrite_source(pkt);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * route: the route of a reply to a client, as the kernel would forward it from the virtual address.
 *
 * in:       the reply, its virtual address; the device it came in by
 * out:      a route: device, MACs, the longest packet
 * maps:     recent_routes, access (read)
 * verdicts: none: what bpf_fib_lookup says, ROUTE_BY_TC or ROUTE_LOCAL
 *
 * The look-up is the most expensive step of a reply, so its result is kept for one tick of the kernel's
 * clock (1 to 10 ms). A changed route or neighbour counts from the next tick on.
 */
#ifndef SLUICE_ROUTE_H
#define SLUICE_ROUTE_H

#include "../../include/hook.h"
#include "../conn/connection.h"
#include "ipsec.h"

#define IP6_FLOWINFO 0x0fffffff /* traffic class and flow label */

/* In addition to BPF_FIB_LKUP_RET_…: there is a route, but only tc can send by its device. */
#define ROUTE_BY_TC 64

/*
 * In addition to BPF_FIB_LKUP_RET_…: the reply goes to the kernel by the loopback: the client is a program on
 * this machine, or the kernel may have to encrypt it.
 */
#define ROUTE_LOCAL 65

#define LOOPBACK_IFINDEX 1 /* the loopback's number in every network namespace */

/* The last four bytes of the sender's MAC in such a frame: hooks/tc_local.h has seen the packet. */
#define LOOPBACK_MAC_MARK bpf_htonl(0x6c756963)

/* The key, then the result: one cache line. */
struct route {
	struct address client;
	struct address source;
	__u32 ingress;
	__u32 traffic_class; /* as pkt_traffic_class() says */
	__u32 looked_up_at;     /* jiffies; 0: never */
	__u32 mtu;
	__u32 ifindex;
	__u8 dmac[6];
	__u8 smac[6];
};

/* hash of a key -> its route. */
#define RECENT_ROUTES 256
PERCPU_MAP(recent_routes, struct route, RECENT_ROUTES);

/* No traffic class of IPv6 has this bit, so that routes of the two families never match. */
#define TRAFFIC_IPV4 0x10

static __always_inline __u32 pkt_traffic_class(struct packet *pkt)
{
	return pkt_is_ipv6(pkt) ? *(__be32 *)pkt->ip6 & bpf_htonl(IP6_FLOWINFO)
				: pkt->ip->tos << 8 | TRAFFIC_IPV4;
}

/* Fills in the key. */
static __always_inline void route_init_key(struct route *route, struct packet *pkt,
					   const struct address *client, __u32 class)
{
	__builtin_memset(route, 0, sizeof(*route));
	route->ingress = pkt->ingress;
	route->traffic_class = class;
	if (pkt_is_ipv6(pkt)) {
		route->client = *client;
		route->source = *pkt->new_address6;
	} else {
		route->client.word[0] = client->word[0];
		route->source.word[0] = pkt->new_address;
	}
}

static __always_inline bool route_key_matches(struct route *route, struct packet *pkt,
					      const struct address *client, __u32 class)
{
	if (route->ingress != pkt->ingress || route->traffic_class != class)
		return false;
	if (pkt_is_ipv6(pkt))
		return addr_equal(&route->client, client) &&
		       addr_equal(&route->source, pkt->new_address6);
	return route->client.word[0] == client->word[0] &&
	       route->source.word[0] == pkt->new_address;
}

/* The way into the kernel. */
static __always_inline int route_set_loopback(struct route *route)
{
	__u32 *macs = (__u32 *)route->dmac;

	route->looked_up_at = 0;
	route->ifindex = LOOPBACK_IFINDEX;
	macs[0] = 0;
	macs[1] = bpf_htonl(2);
	macs[2] = LOOPBACK_MAC_MARK;
	return ROUTE_LOCAL;
}

/* Looks the route up in the kernel's routing table. */
static __always_inline int route_fib_lookup(void *ctx, struct packet *pkt, struct route *route,
					    __u32 bytes)
{
	__u32 ipsec_overhead =
		ipsec_may_apply(&route->client, pkt->family, IPSEC_TO) ? IPSEC_BYTES : 0;
	struct bpf_fib_lookup *fib = fib_scratch();
	int ret;

	if (!fib)
		return -1;
	fib->family = pkt->family;
	fib->l4_protocol = pkt->protocol;
	fib->ifindex = route->ingress;
	fib->tot_len = bytes + ipsec_overhead;
	if (pkt_is_ipv6(pkt)) {
		fib->flowinfo = route->traffic_class;
		__builtin_memcpy(fib->ipv6_src, &route->source, sizeof(fib->ipv6_src));
		__builtin_memcpy(fib->ipv6_dst, &route->client, sizeof(fib->ipv6_dst));
	} else {
		fib->tos = route->traffic_class >> 8;
		fib->ipv4_src = route->source.word[0];
		fib->ipv4_dst = route->client.word[0];
	}
	ret = fib_lookup_next_hop(ctx, fib);
	route->mtu = fib->mtu_result - ipsec_overhead;
	if (ipsec_overhead && (ret == BPF_FIB_LKUP_RET_SUCCESS || ret == BPF_FIB_LKUP_RET_NO_NEIGH))
		return route_set_loopback(route);
	route->ifindex = fib->ifindex;
	__builtin_memcpy(route->dmac, fib->dmac, sizeof(route->dmac));
	__builtin_memcpy(route->smac, fib->smac, sizeof(route->smac));
	return ret == BPF_FIB_LKUP_RET_SUCCESS && !ctx_can_redirect_to(route->ifindex) ? ROUTE_BY_TC
										       : ret;
}

/* By all of the key, as many routes have a stand-in for their client (default_route.h). */
static __always_inline __u32 route_cache_slot(struct packet *pkt, const struct address *client,
					      __u32 class)
{
	__u32 to = pkt_is_ipv6(pkt) ? addr_hash(client) : client->word[0];
	__u32 from = pkt_is_ipv6(pkt) ? addr_fold32(pkt->new_address6) : pkt->new_address;

	return hash_mix64((__u64)(to + pkt->ingress) << 32 | (from + class)) & (RECENT_ROUTES - 1);
}

/*
 * The route of a reply of so many bytes, if it had this client and traffic class. Of an IPv4 client only one word is
 * read. ret: what the routing table said, BPF_FIB_LKUP_RET_…
 */
static __always_inline struct route *route_lookup_cached(void *ctx, struct packet *pkt,
							 const struct address *client, __u32 class,
							 __u32 bytes, int *ret)
{
	__u32 slot = route_cache_slot(pkt, client, class), now = clock_now();
	struct route *route = bpf_map_lookup_elem(&recent_routes, &slot);

	if (!route)
		return NULL;
	*ret = BPF_FIB_LKUP_RET_SUCCESS;
	if (route->looked_up_at == now && !LOAD_TIME_CONST(test_clock) &&
	    route_key_matches(route, pkt, client, class) && bytes <= route->mtu)
		return route;
	route_init_key(route, pkt, client, class);
	*ret = route_fib_lookup(ctx, pkt, route, bytes);
	if (*ret == BPF_FIB_LKUP_RET_SUCCESS)
		route->looked_up_at = now;
	return route;
}

static __always_inline void *pkt_daddr(struct packet *pkt)
{
	return pkt_is_ipv6(pkt) ? (void *)&pkt->ip6->daddr : (void *)&pkt->ip->daddr;
}

static __always_inline struct route *route_lookup(void *ctx, struct packet *pkt, __u32 bytes,
						  int *ret)
{
	return route_lookup_cached(ctx, pkt, pkt_daddr(pkt), pkt_traffic_class(pkt), bytes, ret);
}

/* A program that connects to an address of its own machine mostly does so from that address. */
static __always_inline bool route_client_is_vip(struct packet *pkt)
{
	return pkt_is_ipv6(pkt) ? addr_equal(addr_from_in6(&pkt->ip6->daddr), pkt->new_address6)
				: pkt->ip->daddr == pkt->new_address;
}

/*
 * It may use any other address of this machine: the kernel does where that one's prefix covers the
 * virtual address. Then the routing table does not forward, and there is a socket for the reply.
 */
static __always_inline bool route_has_local_socket(void *ctx, struct packet *pkt)
{
	struct bpf_sock_tuple tuple = {};
	__u32 bytes = pkt_is_ipv6(pkt) ? sizeof(tuple.ipv6) : sizeof(tuple.ipv4);
	struct bpf_sock *socket;

	if (pkt_is_ipv6(pkt)) {
		__builtin_memcpy(tuple.ipv6.saddr, pkt->new_address6, sizeof(tuple.ipv6.saddr));
		__builtin_memcpy(tuple.ipv6.daddr, &pkt->ip6->daddr, sizeof(tuple.ipv6.daddr));
		tuple.ipv6.sport = pkt->new_port;
		tuple.ipv6.dport = pkt->destination_port;
	} else {
		tuple.ipv4.saddr = pkt->new_address;
		tuple.ipv4.daddr = pkt->ip->daddr;
		tuple.ipv4.sport = pkt->new_port;
		tuple.ipv4.dport = pkt->destination_port;
	}
	socket = pkt->protocol == IPPROTO_UDP
			 ? bpf_sk_lookup_udp(ctx, &tuple, bytes, BPF_F_CURRENT_NETNS, 0)
			 : bpf_skc_lookup_tcp(ctx, &tuple, bytes, BPF_F_CURRENT_NETNS, 0);
	if (!socket)
		return false;
	bpf_sk_release(socket);
	return true;
}

/* The route to such a client, which the table for forwarded packets does not have. */
static __always_inline struct route *route_to_local_client(int *ret)
{
	__u32 slot = 0;
	struct route *route = bpf_map_lookup_elem(&recent_routes, &slot);

	if (route)
		*ret = route_set_loopback(route);
	return route;
}

/* The length that the MTU limits: of a frame that the device will segment, that of one packet. */
static __always_inline __u32 pkt_max_segment_len(struct packet *pkt)
{
	return pkt->gso_size ? pkt->gso_size + pkt->header_len : pkt->ip_bytes;
}

/*
 * The route of a reply. Where the reply is too long and may be fragmented, frag_mtu is the MTU;
 * where it may not, found is BPF_FIB_LKUP_RET_FRAG_NEEDED.
 */
static __always_inline struct route *route_lookup_reply(void *ctx, struct packet *pkt, int *ret)
{
	struct route *route;

	if (route_client_is_vip(pkt))
		return route_to_local_client(ret);
	route = route_lookup(ctx, pkt, pkt_max_segment_len(pkt), ret);
	if (route && *ret == BPF_FIB_LKUP_RET_NOT_FWDED && route_has_local_socket(ctx, pkt))
		return route_to_local_client(ret);
	if (!route || *ret != BPF_FIB_LKUP_RET_FRAG_NEEDED || !pkt_may_fragment(pkt))
		return route;
	pkt->frag_mtu = route->mtu;
	/* For a short packet the table also gives the next hop. */
	return route_lookup(ctx, pkt, 1, ret);
}

#endif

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

#include "../include/hook.h"
#include "connection.h"
#include "ipsec.h"

#define IP6_FLOWINFO 0x0fffffff /* traffic class and flow label */

/* In addition to BPF_FIB_LKUP_RET_…: there is a route, but only tc can send by its device. */
#define ROUTE_BY_TC 64

/*
 * In addition to BPF_FIB_LKUP_RET_…: the reply goes to the kernel by the loopback: the client is a program on
 * this machine, or the kernel may have to encrypt it.
 */
#define ROUTE_LOCAL 65

#define LOOPBACK 1 /* the loopback's number in every network namespace */

/* The last four bytes of the sender's MAC in such a frame: hooks/tc_ends.h has seen the packet. */
#define DELIVERED bpf_htonl(0x6c756963)

/* The key, then the result: one cache line. */
struct route {
	struct address client;
	struct address source;
	__u32 ingress;
	__u32 traffic_class; /* as traffic_class() says */
	__u32 looked_up;     /* jiffies; 0: never */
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

static __always_inline __u32 traffic_class(struct packet *p)
{
	return is_ipv6(p) ? *(__be32 *)p->ip6 & bpf_htonl(IP6_FLOWINFO)
			  : p->ip->tos << 8 | TRAFFIC_IPV4;
}

/* Fills in the key. */
static __always_inline void begin_route(struct route *route, struct packet *p, const struct address *client,
					__u32 class)
{
	__builtin_memset(route, 0, sizeof(*route));
	route->ingress = p->ingress;
	route->traffic_class = class;
	if (is_ipv6(p)) {
		route->client = *client;
		route->source = *p->translated;
	} else {
		route->client.word[0] = client->word[0];
		route->source.word[0] = p->new_address;
	}
}

static __always_inline int is_route_of(struct route *route, struct packet *p, const struct address *client,
				       __u32 class)
{
	if (route->ingress != p->ingress || route->traffic_class != class)
		return 0;
	if (is_ipv6(p))
		return same_address(&route->client, client) && same_address(&route->source, p->translated);
	return route->client.word[0] == client->word[0] && route->source.word[0] == p->new_address;
}

/* The way into the kernel. */
static __always_inline int enter_kernel(struct route *route)
{
	__u32 *macs = (__u32 *)route->dmac;

	route->looked_up = 0;
	route->ifindex = LOOPBACK;
	macs[0] = 0;
	macs[1] = bpf_htonl(2);
	macs[2] = DELIVERED;
	return ROUTE_LOCAL;
}

/* Looks the route up in the kernel's routing table. */
static __always_inline int look_up_route(void *ctx, struct packet *p, struct route *route,
					 __u32 bytes)
{
	__u32 longer = may_need_ipsec(&route->client, p->family, IPSEC_TO) ? IPSEC_BYTES : 0;
	struct bpf_fib_lookup *fib = fib_space();
	int found;

	if (!fib)
		return -1;
	fib->family = p->family;
	fib->l4_protocol = p->protocol;
	fib->ifindex = route->ingress;
	fib->tot_len = bytes + longer;
	if (is_ipv6(p)) {
		fib->flowinfo = route->traffic_class;
		__builtin_memcpy(fib->ipv6_src, &route->source, sizeof(fib->ipv6_src));
		__builtin_memcpy(fib->ipv6_dst, &route->client, sizeof(fib->ipv6_dst));
	} else {
		fib->tos = route->traffic_class >> 8;
		fib->ipv4_src = route->source.word[0];
		fib->ipv4_dst = route->client.word[0];
	}
	found = find_next_hop(ctx, fib);
	route->mtu = fib->mtu_result - longer;
	if (longer && (found == BPF_FIB_LKUP_RET_SUCCESS || found == BPF_FIB_LKUP_RET_NO_NEIGH))
		return enter_kernel(route);
	route->ifindex = fib->ifindex;
	__builtin_memcpy(route->dmac, fib->dmac, sizeof(route->dmac));
	__builtin_memcpy(route->smac, fib->smac, sizeof(route->smac));
	return found == BPF_FIB_LKUP_RET_SUCCESS && !hook_sends(route->ifindex) ? ROUTE_BY_TC
										: found;
}

/* By all of the key, as many routes have a stand-in for their client (default_route.h). */
static __always_inline __u32 route_slot(struct packet *p, const struct address *client, __u32 class)
{
	__u32 to = is_ipv6(p) ? address_hash(client) : client->word[0];
	__u32 from = is_ipv6(p) ? fold(p->translated) : p->new_address;

	return mix((__u64)(to + p->ingress) << 32 | (from + class)) & (RECENT_ROUTES - 1);
}

/*
 * The route of a reply of so many bytes, if it had this client and traffic class. Of an IPv4 client only one word is
 * read. found: what the routing table said, BPF_FIB_LKUP_RET_…
 */
static __always_inline struct route *find_route_to(void *ctx, struct packet *p, const struct address *client,
						   __u32 class, __u32 bytes, int *found)
{
	__u32 slot = route_slot(p, client, class), now = clock_now();
	struct route *route = bpf_map_lookup_elem(&recent_routes, &slot);

	if (!route)
		return 0;
	*found = BPF_FIB_LKUP_RET_SUCCESS;
	if (route->looked_up == now && !BAKED(test_clock) && is_route_of(route, p, client, class) &&
	    bytes <= route->mtu)
		return route;
	begin_route(route, p, client, class);
	*found = look_up_route(ctx, p, route, bytes);
	if (*found == BPF_FIB_LKUP_RET_SUCCESS)
		route->looked_up = now;
	return route;
}

static __always_inline void *receiver_of(struct packet *p)
{
	return is_ipv6(p) ? (void *)&p->ip6->daddr : (void *)&p->ip->daddr;
}

static __always_inline struct route *find_route(void *ctx, struct packet *p, __u32 bytes, int *found)
{
	return find_route_to(ctx, p, receiver_of(p), traffic_class(p), bytes, found);
}

/* A program that connects to an address of its own machine mostly does so from that address. */
static __always_inline int is_client_local(struct packet *p)
{
	return is_ipv6(p) ? same_address(address_of(&p->ip6->daddr), p->translated)
			  : p->ip->daddr == p->new_address;
}

/*
 * It may use any other address of this machine: the kernel does where that one's prefix covers the
 * virtual address. Then the routing table does not forward, and there is a socket for the reply.
 */
static __always_inline int has_local_socket(void *ctx, struct packet *p)
{
	struct bpf_sock_tuple ends = {};
	__u32 bytes = is_ipv6(p) ? sizeof(ends.ipv6) : sizeof(ends.ipv4);
	struct bpf_sock *socket;

	if (is_ipv6(p)) {
		__builtin_memcpy(ends.ipv6.saddr, p->translated, sizeof(ends.ipv6.saddr));
		__builtin_memcpy(ends.ipv6.daddr, &p->ip6->daddr, sizeof(ends.ipv6.daddr));
		ends.ipv6.sport = p->new_port;
		ends.ipv6.dport = p->destination_port;
	} else {
		ends.ipv4.saddr = p->new_address;
		ends.ipv4.daddr = p->ip->daddr;
		ends.ipv4.sport = p->new_port;
		ends.ipv4.dport = p->destination_port;
	}
	socket = p->protocol == IPPROTO_UDP
			 ? bpf_sk_lookup_udp(ctx, &ends, bytes, BPF_F_CURRENT_NETNS, 0)
			 : bpf_skc_lookup_tcp(ctx, &ends, bytes, BPF_F_CURRENT_NETNS, 0);
	if (!socket)
		return 0;
	bpf_sk_release(socket);
	return 1;
}

/* The route to such a client, which the table for forwarded packets does not have. */
static __always_inline struct route *local_route(int *found)
{
	__u32 slot = 0;
	struct route *route = bpf_map_lookup_elem(&recent_routes, &slot);

	if (route)
		*found = enter_kernel(route);
	return route;
}

/* The length that the MTU limits: of a frame that the device will segment, that of one packet. */
static __always_inline __u32 longest_of(struct packet *p)
{
	return p->segment ? p->segment + p->headers : p->ip_bytes;
}

/*
 * The route of a reply. Where the reply is too long and may be fragmented, fragment_bytes is the MTU;
 * where it may not, found is BPF_FIB_LKUP_RET_FRAG_NEEDED.
 */
static __always_inline struct route *find_route_or_fragment(void *ctx, struct packet *p, int *found)
{
	struct route *route;

	if (is_client_local(p))
		return local_route(found);
	route = find_route(ctx, p, longest_of(p), found);
	if (route && *found == BPF_FIB_LKUP_RET_NOT_FWDED && has_local_socket(ctx, p))
		return local_route(found);
	if (!route || *found != BPF_FIB_LKUP_RET_FRAG_NEEDED || !may_be_fragmented(p))
		return route;
	p->fragment_bytes = route->mtu;
	/* For a short packet the table also gives the next hop. */
	return find_route(ctx, p, 1, found);
}

#endif

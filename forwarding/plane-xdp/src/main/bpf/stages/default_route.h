/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * default_route: clients that only default routes lead to share one entry of recent_routes.
 *
 * in:       a reply of the fast path, its client
 * out:      its route
 * maps:     default_routes (read); those of route
 * verdicts: none
 *
 * The kernel still chooses the route in each tick, but for a stand-in: an address that no route or rule distinguishes
 * from these clients. Java says who they are (DefaultRoutes.java), and has to renew that, as it may be killed.
 */
#ifndef SLUICE_DEFAULT_ROUTE_H
#define SLUICE_DEFAULT_ROUTE_H

#include "route.h"

/* Three seconds; Java renews it each second. */
#define DEFAULT_ROUTE_LEASE (6 * config.settle)

#define IP6_FLOW_LABEL 0x000fffff

static __always_inline __u64 prefix_bit(const __u64 *words, __u32 prefix)
{
	OPAQUE(prefix); /* else clang cuts it before an exclusive or, after which Linux 6.1 knows no limit */
	return READ(words[prefix / 64 % PREFIX_WORDS]) >> prefix % 64 & 1;
}

/* The stand-in for the client whose address begins with this word; 0: it has none. */
static __always_inline struct address *stand_in_for(struct packet *p, __be32 client)
{
	__u32 family = is_ipv6(p), first = bpf_ntohl(client), renewed;
	struct default_route *d = bpf_map_lookup_elem(&default_routes, &family);

	if (!d || config.features & FEATURE_IPSEC)
		return 0;
	renewed = READ(d->renewed);
	d = BEHIND(d, renewed);
	if (!is_within(renewed, clock_now(), DEFAULT_ROUTE_LEASE) || prefix_bit(d->wide, first >> 16) ||
	    (is_ipv6(p) && prefix_bit(d->narrow, first >> 16 ^ first)))
		return 0;
	return &d->stand_in;
}

/* The route of a reply to this client, of which IPv4 has one word; 0: leave it to the full program. */
static __always_inline struct route *find_fast_route(struct packet *p, const struct address *client)
{
	const struct address *stand_in = stand_in_for(p, client->word[0]);
	__u32 class = traffic_class(p);
	struct route *route;
	int found;

	if (stand_in && is_ipv6(p))
		class &= ~bpf_htonl(IP6_FLOW_LABEL);
	route = find_route_to(p->ctx, p, stand_in ?: client, class, longest_of(p), &found);
	return route && found == BPF_FIB_LKUP_RET_SUCCESS ? route : 0;
}

#endif

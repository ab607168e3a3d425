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
#define DEFAULT_ROUTE_LEASE (6 * config.half_second)

#define IP6_FLOW_LABEL 0x000fffff

static __always_inline __u64 route_prefix_bit(const __u64 *words, __u32 prefix)
{
	OPTIMIZER_HIDE_VAR(prefix); /* else clang cuts it before an exclusive or, after which Linux 6.1 knows no limit */
	return READ_ONCE(words[prefix / 64 % PREFIX_WORDS]) >> prefix % 64 & 1;
}

/* The stand-in for the client whose address begins with this word; 0: it has none. */
static __always_inline struct address *route_default_address(struct packet *pkt, __be32 client)
{
	__u32 family = pkt_is_ipv6(pkt), prefix = bpf_ntohl(client), renewed_at;
	struct default_route *defaults = bpf_map_lookup_elem(&default_routes, &family);

	if (!defaults || config.features & FEATURE_IPSEC)
		return NULL;
	renewed_at = READ_ONCE(defaults->renewed_at);
	defaults = ADDR_DEP(defaults, renewed_at);
	if (!time_is_within(renewed_at, clock_now(), DEFAULT_ROUTE_LEASE) ||
	    route_prefix_bit(defaults->prefix16_bits, prefix >> 16) ||
	    (pkt_is_ipv6(pkt) && route_prefix_bit(defaults->prefix32_bits, prefix >> 16 ^ prefix)))
		return NULL;
	return &defaults->lookup_address;
}

/* The route of a reply to this client, of which IPv4 has one word; 0: leave it to the full program. */
static __always_inline struct route *route_lookup_fast(struct packet *pkt,
						       const struct address *client)
{
	const struct address *lookup_address = route_default_address(pkt, client->word[0]);
	__u32 class = pkt_traffic_class(pkt);
	struct route *route;
	int ret;

	if (lookup_address && pkt_is_ipv6(pkt))
		class &= ~bpf_htonl(IP6_FLOW_LABEL);
	route = route_lookup_cached(pkt->ctx, pkt, lookup_address ?: client, class,
				    pkt_max_segment_len(pkt), &ret);
	return route && ret == BPF_FIB_LKUP_RET_SUCCESS ? route : NULL;
}

#endif

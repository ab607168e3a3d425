/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * hop_hint: spares the fast path the routing look-up for each of many clients behind few routers.
 *
 * in:       a reply, its virtual address and its client
 * out:      the next hop; 0: it has to be looked up (route.h)
 * maps:     hop_hints, recent_hops
 * verdicts: none
 *
 * A hint says for up to half a second which next hop the kernel chose for a client. It counts only in a tick in
 * which a look-up on this processor has given the same device, MACs and MTU. So a next hop that is gone or has
 * changed is dropped with the next tick; only a route from one that stays in use to another takes longer.
 */
#ifndef SLUICE_HOP_HINT_H
#define SLUICE_HOP_HINT_H

#include "route.h"

/* hash of a route's key -> hint_tag() ^ the id of its next hop; programs. */
TABLE(hop_hints, __u64);
#define CUT_TO_hop_hints(n) CUT(n, CONN_MASK)

struct recent_hop {
	__u64 id; /* a hash of the result */
	struct route route; /* without its key */
};

/* The last bits of an id -> that next hop. */
#define RECENT_HOPS 256
PERCPU_MAP(recent_hops, struct recent_hop, RECENT_HOPS);

/* A secret hash of all that the routing table is asked. */
static __always_inline __u64 route_hash(struct packet *p, const void *client)
{
	__u64 hash = ((__u64)p->ingress << 32 | traffic_class(p)) * config.factor[1] + p->protocol * config.seed;

	if (!is_ipv6(p))
		return mix(hash ^ ((__u64)p->new_address << 32 | word32(client)));
	hash = mix(hash ^ word64(&p->translated->word[0]));
	hash = mix(hash ^ word64(&p->translated->word[2]));
	return mix(mix(hash ^ word64(client)) ^ word64(client + 8));
}

/* The part in use follows that of the connection table, so that few clients stay in the caches. */
static __always_inline __u64 *hint_at(__u64 hash)
{
	return AT(hop_hints, hash >> SET_SHIFT & (READ(config.sets_in_use) << 3 | 7));
}

/* Reads a reply's hint and the sets of its entry in a row, so that they wait for memory together. */
static __always_inline void fetch_reply(__u64 hash, const struct flow *f)
{
	struct conn_set *first = AT_CUT(conns, set_of(MAIN, f->hash, 0));
	struct conn_set *second = AT_CUT(conns, set_of(MAIN, f->hash, 1));
	__u64 *hint = hint_at(hash);

	if (first && second && hint)
		(void)(READ(first->way[0].key) + READ(second->way[0].key) + READ(*hint));
}

/* Changes twice a second, for each client at another moment. */
static __always_inline __u64 hint_tag(__u64 hash, __u32 now)
{
	return (hash + (now + (__u32)hash) / config.settle) * RECENT_HOPS;
}

static __always_inline struct recent_hop *recent_hop(__u64 id)
{
	__u32 slot = id & (RECENT_HOPS - 1);

	return bpf_map_lookup_elem(&recent_hops, &slot);
}

static __always_inline struct route *hinted_route(__u64 hash, __u32 bytes)
{
	__u64 *hint = hint_at(hash), id;
	__u32 now = clock_now();
	struct recent_hop *hop;

	/* A new IPsec policy must not wait for a hint to expire. */
	if (!hint || config.features & FEATURE_IPSEC || BAKED(test_clock))
		return 0;
	id = READ(*hint) ^ hint_tag(hash, now);
	hop = recent_hop(id);
	return hop && hop->id == id && hop->route.looked_up == now && bytes <= hop->route.mtu ? &hop->route : 0;
}

/* The routing table has given this route in this tick. */
static __always_inline void leave_hint(__u64 hash, struct route *route)
{
	__u64 *hint = hint_at(hash), id;
	struct recent_hop *hop;

	id = mix(mix(mix(route->mtu) ^ word64(&route->ifindex)) ^ word64(route->dmac + 4));
	hop = recent_hop(id);
	if (!hint || !hop)
		return;
	hop->id = id;
	hop->route.looked_up = route->looked_up;
	hop->route.mtu = route->mtu;
	hop->route.ifindex = route->ifindex;
	__builtin_memcpy(hop->route.dmac, route->dmac, sizeof(route->dmac));
	__builtin_memcpy(hop->route.smac, route->smac, sizeof(route->smac));
	WRITE_IF_OTHER(*hint, id ^ hint_tag(hash, route->looked_up));
}

/* The route of a reply on the fast path, after hinted_route() has failed; 0: leave it to the full program. */
static __always_inline struct route *find_fast_route(struct packet *p, __u64 hash)
{
	int found;
	struct route *route = find_route(p->ctx, p, longest_of(p), &found);

	if (!route || found != BPF_FIB_LKUP_RET_SUCCESS)
		return 0;
	leave_hint(hash, route);
	return route;
}

#endif

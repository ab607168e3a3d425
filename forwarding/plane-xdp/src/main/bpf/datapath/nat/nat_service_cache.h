/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * nat_service_cache: a cache of the services through which a client uses a NAT server that belongs to many services.
 *
 * A reply from a NAT server names the server and the client, but connection entries are keyed by client and service. A
 * server has a separate index in `reals` for each of its services; these indexes are its aliases. If a server belongs
 * to 1,000 services, finding a reply's connection could therefore take 1,000 lookups. To avoid that, the table `hints`
 * maps a hash of the client's address and port to the last few aliases that the client has used, and the reply tries
 * those first.
 *
 * Hints are stored when a connection is opened (port_collision.h), when it is copied from another data plane
 * (sync/migrate.h), and after a full search (nat_reply.h). They are read for replies on the slow path, for ICMP errors,
 * and by the collision check.
 *
 * in:       the client's address and port, and any alias of the server
 * out:      the aliases with which the client may have a connection
 * maps:     hints (read, write), reals, services (read)
 * verdicts: none
 *
 * Several clients can hash to the same set, and nothing is locked. A hint may therefore be wrong, and the reader must
 * verify that the connection exists.
 */
#ifndef SLUICE_NAT_SERVICE_CACHE_H
#define SLUICE_NAT_SERVICE_CACHE_H

#include "../conn/conn_sets.h"
#include "../service/endpoint_lookup.h"
#include "../conn/flow.h"
#include "../fnat/conn_lport.h"

#define HINTS 4

/*
 * The aliases that the clients with one hash have recently used, as indexes in `reals`. Each element is called a way,
 * and an unused way holds 0.
 */
struct hint_set {
	__u32 real_idx[HINTS];
};

/*
 * Maps a hash of a client's address and port to its hints. Only the BPF programs write it. It has half as many sets as
 * the main connection table.
 */
DEFINE_TABLE(hints, struct hint_set);
#define MASK_INDEX_hints(n) (MASK_INDEX(n, CONN_MASK) >> 1)

static __always_inline struct hint_set *nat_hint_set(const struct flow *flow)
{
	return TABLE_AT(hints,
			hash_remix((flow->key & CLIENT_MASK) * config.hash_factor[0]) >> SET_SHIFT);
}

/*
 * Stores `real_idx` as a hint for the flow's client, unless it is there already. Takes a free way if there is one, and
 * otherwise overwrites a way that the clock selects. Always returns 0.
 */
__noinline int nat_hint_store(struct flow *flow, __u32 real_idx)
{
	struct hint_set *set = flow ? nat_hint_set(flow) : NULL;
	__u32 way;

	if (!set)
		return 0;
	way = flow->now & (HINTS - 1);
#pragma nounroll
	for (int i = 0; i < HINTS; i++) {
		__u32 hint_idx = READ_ONCE(set->real_idx[i]);

		if (hint_idx == real_idx)
			return 0;
		if (!hint_idx)
			/*
			 * The added zero hides the value of `way` from the verifier, which would otherwise follow each
			 * value.
			 */
			way = i + verifier_opaque_zero(hint_idx);
	}
	WRITE_ONCE(set->real_idx[way & (HINTS - 1)], real_idx);
	return 0;
}

/*
 * Returns the protocol and port under which nat_table lists this server, or 0 for a firewall mark service. The result
 * must agree with EndpointHashTable.Endpoint in the daemon.
 */
static __always_inline __u32 nat_reply_port_key(const struct real *real,
						const struct service *service)
{
	if (service->mark)
		return 0;
	return (__u32)service->protocol << 16 |
	       (service->port && real->port ? real->port : service->port);
}

/*
 * Returns the service of an alias, or 0 if the server uses full NAT in that service. Such a server never sees the
 * client's address and port. The client's entry in that service therefore says nothing about a packet between the server
 * and the client, which belongs to a second connection from the same client port. A server on this host is the
 * exception, because it gets plain NAT.
 */
__noinline int nat_alias_service(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	if (!real || (real_is_fnat(real_idx) && !(real_hop(real)->flags & HOP_LOCAL)))
		return 0;
	return real_service_idx(real_idx);
}

/* Returns whether two indexes in `reals` denote the same NAT server, with the same address, protocol and port. */
__noinline int nat_is_alias(__u32 index, __u32 other_index)
{
	struct real *a = TABLE_AT(reals, index), *b = TABLE_AT(reals, other_index);
	struct service *service_a, *service_b;

	/* A removed server counts too, because it still replies on its existing connections. */
	if (!a || !b || a->family != b->family || b->method != METHOD_NAT ||
	    !addr_equal(&a->address, &b->address))
		return 0;
	index = a->service_idx;
	other_index = b->service_idx;
	service_a = TABLE_AT(services, index);
	service_b = TABLE_AT(services, other_index);
	return service_a && service_b &&
	       nat_reply_port_key(a, service_a) == nat_reply_port_key(b, service_b);
}

/*
 * Returns the hint in the given way of the client's set if it is an alias of `real_idx`. Returns 0 if the way is empty
 * or names a different server.
 */
static __always_inline __u32 nat_hint_get(const struct flow *flow, __u32 real_idx, __u32 way)
{
	struct hint_set *set = nat_hint_set(flow);
	__u32 hint_idx = set ? READ_ONCE(set->real_idx[way & (HINTS - 1)]) : 0;

	return hint_idx && nat_is_alias(real_idx, hint_idx) ? hint_idx : 0;
}

#endif

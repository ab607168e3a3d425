/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * nat_hints: through which of its services a client talks to a NAT server that belongs to many.
 *
 * in:       the client's address and port, any of the server's numbers
 * out:      the server's numbers in services that the client may have a connection with
 * maps:     hints (read, write), reals, services (read)
 * verdicts: none
 *
 * A reply names server and client, and not the service. Going through all services of a server takes as long
 * as there are many, so each client's place remembers the servers that it talks to. Clients share places: who
 * reads a hint has to see whether there is such a connection.
 */
#ifndef SLUICE_NAT_HINTS_H
#define SLUICE_NAT_HINTS_H

#include "../conn/conn_sets.h"
#include "../service/endpoint.h"
#include "../conn/flow.h"

#define HINTS 4

struct hint_set {
	__u32 real_idx[HINTS];
};

/* A client's address and port -> numbers of servers; programs. One set for two of the main table. */
DEFINE_TABLE(hints, struct hint_set);
#define MASK_INDEX_hints(n) (MASK_INDEX(n, CONN_MASK) >> 1)

static __always_inline struct hint_set *nat_hint_set(const struct flow *flow)
{
	return TABLE_AT(hints,
			hash_remix((flow->key & CLIENT_MASK) * config.hash_factor[0]) >> SET_SHIFT);
}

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
			way = i + verifier_opaque_zero(hint_idx);
	}
	WRITE_ONCE(set->real_idx[way & (HINTS - 1)], real_idx);
	return 0;
}

/* By what nat_table finds a server, as ServiceIndex.Endpoint has it: port and protocol. */
static __always_inline __u32 nat_reply_port_key(const struct real *real,
						const struct service *service)
{
	if (service->mark)
		return 0;
	return (__u32)service->protocol << 16 |
	       (service->port && real->port ? real->port : service->port);
}

/* Are these one server in two services? */
__noinline int nat_is_alias(__u32 index, __u32 other_index)
{
	struct real *a = TABLE_AT(reals, index), *b = TABLE_AT(reals, other_index);
	struct service *service_a, *service_b;

	/* Also a removed one, which still answers its connections. */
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

/* The server's number that the client's place has there; 0: none, or another server's. */
static __always_inline __u32 nat_hint_get(const struct flow *flow, __u32 real_idx, __u32 way)
{
	struct hint_set *set = nat_hint_set(flow);
	__u32 hint_idx = set ? READ_ONCE(set->real_idx[way & (HINTS - 1)]) : 0;

	return hint_idx && nat_is_alias(real_idx, hint_idx) ? hint_idx : 0;
}

#endif

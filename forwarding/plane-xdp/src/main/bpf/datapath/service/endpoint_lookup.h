/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * endpoint_lookup: looks up an endpoint (address, port and protocol) in the hash tables of services and of NAT servers.
 *
 * Two tables have the same structure. service_table maps a request's destination to its service. nat_table maps a
 * reply's source to the NAT server that sent it. The fast and the slow path of both hooks use these lookups. The daemon
 * writes the tables while the programs read them, without locks.
 *
 * A NAT server that belongs to several services has a separate index in `reals` for each. These indexes are its
 * aliases. nat_table gives the first alias, and nat_next_alias() follows the linked list of the others.
 *
 * in:       an endpoint
 * out:      the index of a service or of a real server; 0 if there is none
 * maps:     service_table, nat_table, services, reals, loads (read)
 * verdicts: none
 *
 * A key is in one of two buckets, each of which has four ways. The daemon prefers the first bucket, so a lookup that
 * succeeds nearly always reads only one cache line. EndpointHashTable.java must compute the same hashes. An IPv6 key
 * contains only a hash of the address, so endpoint_lookup6() also compares the full address.
 */
#ifndef SLUICE_ENDPOINT_LOOKUP_H
#define SLUICE_ENDPOINT_LOOKUP_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "../packet/parse.h"

/*
 * The multiplier of the tables' hash. Bits 48 and up of the product select a key's first bucket, and bits 32 and up its
 * second.
 */
#define SERVICE_HASH 0x9e3779b97f4a7c15ULL

/*
 * On arm64 (WEAK_ORDER), the lookup is not inlined. With the code that orders its reads, it would not fit into its
 * callers' stack frames.
 */
#ifdef WEAK_ORDER
#define BUCKET_LOOKUP_INLINING __noinline
#else
#define BUCKET_LOOKUP_INLINING static __always_inline
#endif

/* Returns the index that the bucket stores for this key, or 0. */
BUCKET_LOOKUP_INLINING __u32 endpoint_bucket_lookup(struct service_bucket *bucket, __u64 key)
{
	if (!bucket)
		return 0;
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		if (likely(READ_ONCE(bucket->way[i].key) == key)) {
			struct service_way *way =
				ADDR_DEP(&bucket->way[i], READ_ONCE(bucket->way[i].key));
			__u32 index = READ_ONCE(way->index);

			/*
			 * The daemon may be reusing this slot (way) for another key. If the key is still the same, the
			 * index belongs to it.
			 */
			if (READ_ONCE(ADDR_DEP(way, index)->key) == key)
				return index;
		}
	}
	return 0;
}

static __always_inline __u64 endpoint_key4(__u32 address, __u16 port, __u32 protocol)
{
	return address | (__u64)port << 32 | (__u64)protocol << 48;
}

/* A second multiplier, for hashes of two values. */
#define SECOND_HASH 0xd6e8feb86659fd93ULL

/*
 * Hashes an IPv6 address to 32 bits. The keys in these tables come from the configuration, and an attacker cannot
 * choose them, so the hash needs no secret.
 */
static __always_inline __u32 addr_hash(const struct address *a)
{
	return (load_u64(&a->word[0]) * SECOND_HASH + load_u64(&a->word[2]) * SERVICE_HASH) >> 32;
}

static __always_inline __u64 endpoint_key6(const struct address *address, __u16 port,
					   __u32 protocol)
{
	protocol |= WAY_IPV6 >> 48;
	OPTIMIZER_HIDE_VAR(protocol); /* otherwise clang sets the bit later, where that takes a 64-bit constant */
	return endpoint_key4(addr_hash(address), port, protocol);
}

/*
 * The argument of an IPv6 or wildcard lookup: a request's destination, or a reply's source. The caller sets the fields
 * up to is_server, and endpoint_lookup6() sets the rest.
 */
struct endpoint {
	struct address address;
	__u16 port;
	__u8 protocol;
	__u8 is_server; /* 1 to search nat_table for a server, 0 to search service_table */
	__u32 bucket_idx; /* the bucket that endpoint_bucket_lookup6() searches for `key` */
	__u64 key;
};

static __always_inline struct endpoint *endpoint_scratch(void)
{
	return SCRATCH(SCRATCH_ENDPOINT, struct endpoint);
}

static __always_inline bool addr_equal(const struct address *a, const struct address *b)
{
	return load_u64(&a->word[0]) == load_u64(&b->word[0]) &&
	       load_u64(&a->word[2]) == load_u64(&b->word[2]);
}

/* Returns whether the service or server at `index` has the endpoint's full address. */
static __always_inline bool endpoint_matches(const struct endpoint *ep, __u32 index)
{
	if (ep->is_server) {
		struct real *real = TABLE_AT(reals, index);

		return real && addr_equal(&real->address, &ep->address);
	} else {
		struct service *service = TABLE_AT(services, index);

		return service && addr_equal(&service->address, &ep->address);
	}
}

/* Searches the bucket ep->bucket_idx for an IPv6 endpoint. Returns the index of the service or server, or 0. */
__noinline int endpoint_bucket_lookup6(struct endpoint *ep)
{
	struct service_bucket *bucket;
	__u32 index;

	if (!ep)
		return 0;
	index = ep->bucket_idx;
	if (ep->is_server)
		bucket = TABLE_AT(nat_table, index);
	else
		bucket = TABLE_AT(service_table, index);
	if (!bucket)
		return 0;
#pragma nounroll
	for (int i = 0; i < WAYS; i++) {
		struct service_way *way = &bucket->way[i];

		if (READ_ONCE(way->key) != ep->key)
			continue;
		way = ADDR_DEP(way, READ_ONCE(way->key));
		index = READ_ONCE(way->index);
		if (READ_ONCE(ADDR_DEP(way, index)->key) == ep->key && endpoint_matches(ep, index))
			return index;
	}
	return 0;
}

/*
 * Returns the index of the service, or of the NAT server's first alias, at this IPv6 endpoint. Returns 0 if there is
 * none.
 */
__noinline int endpoint_lookup6(struct endpoint *ep)
{
	__u64 hash;
	__u32 mask;
	int index;

	if (!ep)
		return 0;
	mask = ep->is_server ? LOAD_TIME_CONST(nat_mask) : LOAD_TIME_CONST(service_mask);
	ep->key = endpoint_key6(&ep->address, ep->port, ep->protocol);
	hash = ep->key * SERVICE_HASH;
	ep->bucket_idx = (__u32)(hash >> 48) & mask;
	index = endpoint_bucket_lookup6(ep);
	if (index)
		return index;
	ep->bucket_idx = (__u32)(hash >> 32) & mask;
	return endpoint_bucket_lookup6(ep);
}

static __always_inline struct address *addr_from_in6(struct in6_addr *a)
{
	return (struct address *)a;
}

/* Returns the index of the service with this key, or 0. */
static __always_inline __u32 svc_lookup(__u64 key)
{
	__u64 hash = key * SERVICE_HASH;
	__u32 service_idx = endpoint_bucket_lookup(TABLE_AT(service_table, hash >> 48), key);

	return service_idx ?: endpoint_bucket_lookup(TABLE_AT(service_table, hash >> 32), key);
}

/*
 * Like svc_lookup(), but for a bucket's first way it does not read the key a second time. Only for callers that next
 * search for a connection entry of the service: if the daemon reassigns the way at this moment, they get a wrong index
 * and simply find no entry.
 */
static __always_inline __u32 svc_lookup_fast(__u64 key)
{
	struct service_bucket *bucket = TABLE_AT(service_table, key * SERVICE_HASH >> 48);
	__u32 service_idx;

	if (bucket && likely(READ_ONCE(bucket->way[0].key) == key)) {
		service_idx =
			READ_ONCE(ADDR_DEP(bucket, READ_ONCE(bucket->way[0].key))->way[0].index);
		if (!service_idx)
			__builtin_unreachable(); /* no service has the index 0 */
		return service_idx;
	}
	return svc_lookup(key);
}

/* Returns the first alias of the NAT server with this key, or 0 if there is no such server. */
static __always_inline __u32 nat_lookup_real(__u64 key)
{
	__u64 hash = key * SERVICE_HASH;
	__u32 real_idx = endpoint_bucket_lookup(TABLE_AT(nat_table, hash >> 48), key);

	return real_idx ?: endpoint_bucket_lookup(TABLE_AT(nat_table, hash >> 32), key);
}

/*
 * Returns the first alias of this server, or 0 if nat_table does not list it under a single port. `ep` is working
 * memory.
 */
static __always_inline __u32 nat_first_alias(struct real *real, __u8 protocol, struct endpoint *ep)
{
	struct service *service;
	__u32 service_idx = real->service_idx;
	__u16 port = real->port;

	if (!port) {
		service = TABLE_AT(services, service_idx);
		if (!service || service->mark)
			return 0;
		port = service->port;
	}
	if (real->family == FAMILY_IPV6) {
		*ep = (struct endpoint){
			.address = real->address,
			.port = port,
			.protocol = protocol,
			.is_server = 1,
		};
		return endpoint_lookup6(ep);
	}
	return nat_lookup_real(endpoint_key4(real->address.word[0], port, protocol));
}

/* Returns the index of the service that the server belongs to. */
static __always_inline __u32 real_service_idx(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return real ? real->service_idx : 0;
}

/* Returns the server's next alias, or 0 at the end of the list. */
static __always_inline __u32 nat_next_alias(__u32 real_idx)
{
	struct real_load *load = TABLE_AT(loads, real_idx);

	return load ? READ_ONCE(load->next_alias_idx) : 0;
}

/*
 * Iterates over at most `max_count` aliases, beginning with `real_idx`, which usually comes from nat_first_alias(). The
 * loop advances `real_idx`. If it is not 0 after the last iteration, more aliases remain.
 */
#define for_each_alias_up_to(real_idx, max_count)              \
	for (int alias_ = 0; alias_ < (max_count) && real_idx; \
	     alias_++, real_idx = nat_next_alias(real_idx))

#define MAX_INLINE_ALIASES 16
#define for_each_alias(real_idx) for_each_alias_up_to (real_idx, MAX_INLINE_ALIASES)

/*
 * The bounds of two nested loops over all aliases. Their product is MAX_SERVICES, which is more iterations than the
 * verifier can follow in a single loop.
 */
#define ALIAS_BATCH_SIZE 64
#define MAX_ALIAS_BATCHES 512

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * endpoint: what an address, port and protocol lead to: a service, or the first of NAT's servers.
 *
 * in:       an endpoint
 * out:      the number of a service or a real server; 0: none
 * maps:     service_table, nat_table, services, reals, loads (read)
 * verdicts: none
 *
 * An endpoint lies in one of two buckets of four; Java prefers the first, so one cache line is nearly
 * always enough. ServiceIndex.java has the same hashes.
 */
#ifndef SLUICE_ENDPOINT_H
#define SLUICE_ENDPOINT_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "../packet/parse.h"

#define SERVICE_HASH 0x9e3779b97f4a7c15ULL

/* With what arm64 needs, the stack has no room for it in its callers. */
#ifdef WEAK_ORDER
#define BUCKET_LOOKUP_INLINING __noinline
#else
#define BUCKET_LOOKUP_INLINING static __always_inline
#endif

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

			/* Still the same: the number belongs to the key. */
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

#define SECOND_HASH 0xd6e8feb86659fd93ULL

/* For addresses from the configuration: nobody outside can choose them, so there is no secret. */
static __always_inline __u32 addr_hash(const struct address *a)
{
	return (load_u64(&a->word[0]) * SECOND_HASH + load_u64(&a->word[2]) * SERVICE_HASH) >> 32;
}

static __always_inline __u64 endpoint_key6(const struct address *address, __u16 port,
					   __u32 protocol)
{
	protocol |= WAY_IPV6 >> 48;
	OPTIMIZER_HIDE_VAR(protocol); /* else clang adds the bit when it needs a number of 64 */
	return endpoint_key4(addr_hash(address), port, protocol);
}

/* An IPv6 packet's destination, or its source. */
struct endpoint {
	struct address address;
	__u16 port;
	__u8 protocol;
	__u8 is_server; /* look for NAT's servers, else for services */
	__u32 bucket_idx; /* of the bucket */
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

/* The service or server of this endpoint in one bucket; 0: none. */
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

/* The number of a service, or of the first server of NAT, with this IPv6 address; 0: none. */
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

static __always_inline __u32 svc_lookup(__u64 key)
{
	__u64 hash = key * SERVICE_HASH;
	__u32 service_idx = endpoint_bucket_lookup(TABLE_AT(service_table, hash >> 48), key);

	return service_idx ?: endpoint_bucket_lookup(TABLE_AT(service_table, hash >> 32), key);
}

/*
 * The service with this key, for callers that then look for an entry of it: should the way become another
 * service's just now, there is no entry.
 */
static __always_inline __u32 svc_lookup_fast(__u64 key)
{
	struct service_bucket *bucket = TABLE_AT(service_table, key * SERVICE_HASH >> 48);
	__u32 service_idx;

	if (bucket && likely(READ_ONCE(bucket->way[0].key) == key)) {
		service_idx =
			READ_ONCE(ADDR_DEP(bucket, READ_ONCE(bucket->way[0].key))->way[0].index);
		if (!service_idx)
			__builtin_unreachable(); /* no service has the number 0 */
		return service_idx;
	}
	return svc_lookup(key);
}

/* The first of the servers with this address and port; 0: none of NAT. */
static __always_inline __u32 nat_lookup_real(__u64 key)
{
	__u64 hash = key * SERVICE_HASH;
	__u32 real_idx = endpoint_bucket_lookup(TABLE_AT(nat_table, hash >> 48), key);

	return real_idx ?: endpoint_bucket_lookup(TABLE_AT(nat_table, hash >> 32), key);
}

/* The first server with this one's address and port. ep: working memory. */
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

/* The service that the server is one of. */
static __always_inline __u32 real_service_idx(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return real ? real->service_idx : 0;
}

/* The next of the servers with this one's address and port; 0: there is none. */
static __always_inline __u32 nat_next_alias(__u32 real_idx)
{
	struct real_load *load = TABLE_AT(loads, real_idx);

	return load ? READ_ONCE(load->next_alias_idx) : 0;
}

/*
 * A server of NAT has a number in each service that it serves: goes through some of them, from the first
 * one, as nat_first_alias finds it. `real_idx` moves on.
 */
#define for_each_alias_up_to(real_idx, max_count)              \
	for (int alias_ = 0; alias_ < (max_count) && real_idx; \
	     alias_++, real_idx = nat_next_alias(real_idx))

#define MAX_INLINE_ALIASES 16
#define for_each_alias(real_idx) for_each_alias_up_to (real_idx, MAX_INLINE_ALIASES)

/* Together as many as there can be services; the verifier follows neither number in one loop. */
#define ALIAS_BATCH_SIZE 64
#define MAX_ALIAS_BATCHES 512

#endif

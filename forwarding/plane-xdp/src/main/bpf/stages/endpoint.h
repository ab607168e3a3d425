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

#include "../include/cursor.h"
#include "../include/maps.h"
#include "parse.h"

#define SERVICE_HASH 0x9e3779b97f4a7c15ULL

/* With what arm64 needs, the stack has no room for it in its callers. */
#ifdef WEAK_ORDER
#define BUCKET_FIND __noinline
#else
#define BUCKET_FIND static __always_inline
#endif

BUCKET_FIND __u32 bucket_find(struct service_bucket *bucket, __u64 key)
{
	if (!bucket)
		return 0;
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		if (likely(READ(bucket->way[i].key) == key)) {
			struct service_way *way = BEHIND(&bucket->way[i], READ(bucket->way[i].key));
			__u32 service = READ(way->service);

			/* Still the same: the number belongs to the key. */
			if (READ(BEHIND(way, service)->key) == key)
				return service;
		}
	}
	return 0;
}

static __always_inline __u64 endpoint_key(__u32 address, __u16 port, __u32 protocol)
{
	return address | (__u64)port << 32 | (__u64)protocol << 48;
}

#define OTHER_HASH 0xd6e8feb86659fd93ULL

/* For addresses from the configuration: nobody outside can choose them, so there is no secret. */
static __always_inline __u32 address_hash(const struct address *a)
{
	return (word64(&a->word[0]) * OTHER_HASH + word64(&a->word[2]) * SERVICE_HASH) >> 32;
}

static __always_inline __u64 endpoint_key6(const struct address *address, __u16 port,
					   __u32 protocol)
{
	protocol |= WAY_IPV6 >> 48;
	OPAQUE(protocol); /* else clang adds the bit when it needs a number of 64 */
	return endpoint_key(address_hash(address), port, protocol);
}

/* An IPv6 packet's destination, or its source. */
struct endpoint {
	struct address address;
	__u16 port;
	__u8 protocol;
	__u8 servers; /* look for NAT's servers, else for services */
	__u32 number; /* of the bucket */
	__u64 key;
};

static __always_inline struct endpoint *endpoint_space(void)
{
	return SCRATCH(SCRATCH_ENDPOINT, struct endpoint);
}

static __always_inline int same_address(const struct address *a, const struct address *b)
{
	return word64(&a->word[0]) == word64(&b->word[0]) &&
	       word64(&a->word[2]) == word64(&b->word[2]);
}

static __always_inline int is_at(const struct endpoint *e, __u32 number)
{
	if (e->servers) {
		struct real *real = AT(reals, number);

		return real && same_address(&real->address, &e->address);
	} else {
		struct service *service = AT(services, number);

		return service && same_address(&service->address, &e->address);
	}
}

/* The service or server of this endpoint in one bucket; 0: none. */
__noinline int endpoint_in(struct endpoint *e)
{
	struct service_bucket *bucket;
	__u32 number;

	if (!e)
		return 0;
	number = e->number;
	if (e->servers)
		bucket = AT(nat_table, number);
	else
		bucket = AT(service_table, number);
	if (!bucket)
		return 0;
#pragma nounroll
	for (int i = 0; i < WAYS; i++) {
		struct service_way *way = &bucket->way[i];

		if (READ(way->key) != e->key)
			continue;
		way = BEHIND(way, READ(way->key));
		number = READ(way->service);
		if (READ(BEHIND(way, number)->key) == e->key && is_at(e, number))
			return number;
	}
	return 0;
}

/* The number of a service, or of the first server of NAT, with this IPv6 address; 0: none. */
__noinline int find_endpoint(struct endpoint *e)
{
	__u64 hash;
	__u32 mask;
	int number;

	if (!e)
		return 0;
	mask = e->servers ? BAKED(nat_mask) : BAKED(service_mask);
	e->key = endpoint_key6(&e->address, e->port, e->protocol);
	hash = e->key * SERVICE_HASH;
	e->number = (__u32)(hash >> 48) & mask;
	number = endpoint_in(e);
	if (number)
		return number;
	e->number = (__u32)(hash >> 32) & mask;
	return endpoint_in(e);
}

static __always_inline struct address *address_of(struct in6_addr *a)
{
	return (struct address *)a;
}

static __always_inline __u32 service_find(__u64 key)
{
	__u64 hash = key * SERVICE_HASH;
	__u32 service = bucket_find(AT(service_table, hash >> 48), key);

	return service ?: bucket_find(AT(service_table, hash >> 32), key);
}

/*
 * The service with this key, for callers that then look for an entry of it: should the way become another
 * service's just now, there is no entry.
 */
static __always_inline __u32 service_near(__u64 key)
{
	struct service_bucket *bucket = AT(service_table, key * SERVICE_HASH >> 48);
	__u32 service;

	if (bucket && likely(READ(bucket->way[0].key) == key)) {
		service = READ(BEHIND(bucket, READ(bucket->way[0].key))->way[0].service);
		if (!service)
			__builtin_unreachable(); /* no service has the number 0 */
		return service;
	}
	return service_find(key);
}

/* The first of the servers with this address and port; 0: none of NAT. */
static __always_inline __u32 nat_find(__u64 key)
{
	__u64 hash = key * SERVICE_HASH;
	__u32 number = bucket_find(AT(nat_table, hash >> 48), key);

	return number ?: bucket_find(AT(nat_table, hash >> 32), key);
}

/* The first server with this one's address and port. e: working memory. */
static __always_inline __u32 nat_first(struct real *real, __u8 protocol, struct endpoint *e)
{
	struct service *service;
	__u32 number = real->service;
	__u16 port = real->port;

	if (!port) {
		service = AT(services, number);
		if (!service || service->mark)
			return 0;
		port = service->port;
	}
	if (real->family == FAMILY_IPV6) {
		*e = (struct endpoint){
			.address = real->address,
			.port = port,
			.protocol = protocol,
			.servers = 1,
		};
		return find_endpoint(e);
	}
	return nat_find(endpoint_key(real->address.word[0], port, protocol));
}

/* The service that the server is one of. */
static __always_inline __u32 service_of(__u32 real_number)
{
	struct real *real = AT(reals, real_number);

	return real ? real->service : 0;
}

/* The next of the servers with this one's address and port; 0: there is none. */
static __always_inline __u32 next_same(__u32 number)
{
	struct load *load = AT(loads, number);

	return load ? READ(load->same) : 0;
}

/*
 * A server of NAT has a number in each service that it serves: goes through some of them, from the first
 * one, as nat_first finds it. `number` moves on.
 */
#define for_some_same(number, most)                                                                \
	for (int same_ = 0; same_ < (most) && number; same_++, number = next_same(number))

#define SAME_AT_MOST 16
#define for_each_same(number) for_some_same (number, SAME_AT_MOST)

/* Together as many as there can be services; the verifier follows neither number in one loop. */
#define SAME_AT_A_TIME 64
#define SAME_TIMES 512

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * flow: a client and its service, as the connection tables have them.
 *
 * in:       the client's address and port, the service
 * out:      the key of an entry, and the hash that says where it lies
 * maps:     services, config (read)
 * verdicts: none
 */
#ifndef SLUICE_FLOW_H
#define SLUICE_FLOW_H

#include "../include/maps.h"
#include "service.h"

static __always_inline __u64 mix(__u64 v)
{
	v *= 0x9e3779b97f4a7c15ULL;
	v ^= v >> 32;
	v *= 0xd6e8feb86659fd93ULL;
	v ^= v >> 32;
	return v;
}

/*
 * Places an entry by a product, whose upper bits follow from all of the client's address and port and from a
 * factor that nobody outside knows (Dietzfelbinger et al. 1997). One multiplication, as each packet waits for
 * it. `endpoint` is the key of the service: a packet has it in its headers, so that the entry comes near the
 * processor while the service is still being looked for.
 */
static __always_inline __u64 flow_hash(__u64 client, __u64 endpoint)
{
	return client * config.factor[0] + endpoint * SERVICE_HASH;
}

struct flow {
	__u64 key;
	__u64 hash;
	__u32 service;
	__u32 now;
	__u32 family;
	__u32 since; /* a new entry's last packet; mostly now */
	struct address client; /* IPv6 only */
};

#define CLIENT_MASK 0xffffffffffffULL

/* An IPv6 client as the key of a flow has it; Addresses.java has the same. */
static __always_inline __u32 client_hash(const struct address *a)
{
	return (word64(&a->word[0]) * config.factor[1] + word64(&a->word[2]) * config.factor[2]) >>
	       32;
}

/* Changes the flow's service, whose key is known; the client stays. */
static __always_inline void set_endpoint(struct flow *f, __u32 service, __u64 endpoint)
{
	__u64 client = f->key & CLIENT_MASK;

	f->key = client | (__u64)service << SERVICE_SHIFT;
	f->hash = flow_hash(client, endpoint);
	f->service = service;
}

static __always_inline void set_service(struct flow *f, __u32 number)
{
	struct service *service = AT(services, number);

	set_endpoint(f, number, service ? service->key : 0);
}

/*
 * Makes a flow's key from the client's address (by family) and port, and the service.
 */
static __always_inline void make_flow(struct flow *f, __u32 family, const struct address *client,
				      __u16 port, __u32 service, __u32 now)
{
	__u32 address = client->word[0];

	f->family = family;
	if (family == FAMILY_IPV6) {
		f->client = *client;
		address = client_hash(client);
	}
	f->key = address | (__u64)port << 32;
	f->now = now;
	f->since = now;
	set_service(f, service);
}

/* Makes a flow's key from an IPv4 client's address and port, as they lie in a key. */
static __always_inline void make_flow4(struct flow *f, __u64 client, __u32 service, __u32 now)
{
	f->family = FAMILY_IPV4;
	f->key = client;
	f->now = now;
	f->since = now;
	set_service(f, service);
}

/* The client's address in 32 bits as the hash schedulers know it, in network order. */
static __always_inline __u32 fold(const struct address *a)
{
	return a->word[0] ^ a->word[1] ^ a->word[2] ^ a->word[3];
}

static __always_inline __u32 folded_client(const struct flow *f)
{
	return f->family == FAMILY_IPV6 ? fold(&f->client) : (__u32)f->key;
}

#endif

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

#include "../../include/maps.h"
#include "../service/service.h"

static __always_inline __u64 hash_mix64(__u64 v)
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
	return client * config.hash_factor[0] + endpoint * SERVICE_HASH;
}

struct flow {
	__u64 key;
	__u64 hash;
	__u32 service_idx;
	__u32 now;
	__u32 family;
	__u32 last_seen; /* a new entry's last packet; mostly now */
	struct address client; /* IPv6 only */
};

#define CLIENT_MASK 0xffffffffffffULL

/* An IPv6 client as the key of a flow has it; Addresses.java has the same. */
static __always_inline __u32 flow_client_hash6(const struct address *a)
{
	return (load_u64(&a->word[0]) * config.hash_factor[1] +
		load_u64(&a->word[2]) * config.hash_factor[2]) >>
	       32;
}

/* Changes the flow's service, whose key is known; the client stays. */
static __always_inline void flow_set_endpoint(struct flow *flow, __u32 service_idx, __u64 endpoint)
{
	__u64 client = flow->key & CLIENT_MASK;

	flow->key = client | (__u64)service_idx << SERVICE_SHIFT;
	flow->hash = flow_hash(client, endpoint);
	flow->service_idx = service_idx;
}

static __always_inline void flow_set_service(struct flow *flow, __u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);

	flow_set_endpoint(flow, service_idx, service ? service->key : 0);
}

/*
 * Makes a flow's key from the client's address (by family) and port, and the service.
 */
static __always_inline void flow_init(struct flow *flow, __u32 family, const struct address *client,
				      __u16 port, __u32 service_idx, __u32 now)
{
	__u32 address = client->word[0];

	flow->family = family;
	if (family == FAMILY_IPV6) {
		flow->client = *client;
		address = flow_client_hash6(client);
	}
	flow->key = address | (__u64)port << 32;
	flow->now = now;
	flow->last_seen = now;
	flow_set_service(flow, service_idx);
}

/* Makes a flow's key from an IPv4 client's address and port, as they lie in a key. */
static __always_inline void flow_init4(struct flow *flow, __u64 client, __u32 service_idx,
				       __u32 now)
{
	flow->family = FAMILY_IPV4;
	flow->key = client;
	flow->now = now;
	flow->last_seen = now;
	flow_set_service(flow, service_idx);
}

/* The client's address in 32 bits as the hash schedulers know it, in network order. */
static __always_inline __u32 addr_fold32(const struct address *a)
{
	return a->word[0] ^ a->word[1] ^ a->word[2] ^ a->word[3];
}

static __always_inline __u32 flow_client_fold32(const struct flow *flow)
{
	return flow->family == FAMILY_IPV6 ? addr_fold32(&flow->client) : (__u32)flow->key;
}

#endif

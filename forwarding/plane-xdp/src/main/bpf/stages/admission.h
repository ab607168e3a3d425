/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * admission: blocked clients, and the limit of new connections per client.
 *
 * in:       a flow that is about to be opened
 * out:      whether its client may open it
 * maps:     blocks (read), client_buckets
 * verdicts: none; the callers' are blocked and limited
 *
 * Each client has a token bucket, which is kept as the time at which it is full again (the generic cell rate
 * algorithm). A full bucket needs no entry. A new client replaces the fullest bucket of its set, so forged
 * addresses, which come once, replace each other: they neither limit anybody nor free a greedy client.
 *
 * Nothing is locked: a lost update admits one more connection.
 */
#ifndef SLUICE_ADMISSION_H
#define SLUICE_ADMISSION_H

#include "claim.h"

/* An entry is the client's tag << DUE_BITS | the time, in jiffies << DUE_FRACTION. */
#define DUE_FRACTION 16
#define DUE_BITS 44
#define DUE_MASK ((1ULL << DUE_BITS) - 1)

__noinline int is_on_block_list(struct flow *flow)
{
	struct access_key key = {};

	if (!flow)
		return 0;
	key.service = BLOCKS_OF_ALL;
	key.bits = 32 + 32;
	key.address[0] = (__u32)flow->key;
	if (flow->family == FAMILY_IPV6) {
		key.service = BLOCKS_OF_ALL + 1;
		key.bits = 32 + 128;
		__builtin_memcpy(key.address, &flow->client, sizeof(key.address));
	}
	if (bpf_map_lookup_elem(&blocks, &key))
		return 1;
	key.service = flow->service;
	return bpf_map_lookup_elem(&blocks, &key) ? 1 : 0;
}

static __always_inline int is_blocked(struct flow *flow)
{
	return unlikely(config.features & FEATURE_BLOCKS) && is_on_block_list(flow);
}

/* Of the service and an IPv4 address or an IPv6 /64, with a secret. */
static __always_inline __u64 bucket_hash(const struct flow *flow)
{
	__u64 client = (__u32)flow->key;

	if (flow->family == FAMILY_IPV6)
		client = (__u64)flow->client.word[0] << 32 | flow->client.word[1];
	return mix(mix(client ^ config.seed) + flow->service);
}

/* The time until a bucket is full. More than `most` is a time in the past. */
static __always_inline __u64 debt_of(__u64 entry, __u64 now, __u64 most)
{
	__u64 debt = (entry - now) & DUE_MASK;

	return debt <= most ? debt : 0;
}

/* Takes a token from the client's bucket, whose rate per second and burst are `limit`; 0: the bucket is empty. */
__noinline int take_client_token(struct flow *flow, __u32 limit)
{
	struct bucket_set *set;
	__u64 hash, now, second, cost, debt = ~0ULL;
	__u64 *slot;
	__u32 number;

	if (!flow || !limit)
		return 1;
	hash = bucket_hash(flow);
	number = hash % BUCKET_SETS;
	set = bpf_map_lookup_elem(&client_buckets, &number);
	if (!set)
		return 1;
	now = (__u64)flow->now << DUE_FRACTION;
	second = (__u64)config.settle * 2 << DUE_FRACTION;
	cost = second / limit;
	slot = &set->way[0];
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		__u64 entry = READ(set->way[i]);
		/* Another processor may have written it with a newer clock. */
		__u64 its = debt_of(entry, now, second + (SKEW << DUE_FRACTION));

		if (!((entry ^ hash) >> DUE_BITS)) {
			if (its + cost > cost * limit)
				return 0;
			WRITE(set->way[i], (hash & ~DUE_MASK) | ((now + its + cost) & DUE_MASK));
			return 1;
		}
		if (its < debt) {
			debt = its;
			slot = &set->way[i];
		}
	}
	WRITE(*slot, (hash & ~DUE_MASK) | ((now + cost) & DUE_MASK));
	return 1;
}

#endif

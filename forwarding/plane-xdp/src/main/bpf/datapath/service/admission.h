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

#include "../conn/insert.h"

/* An entry is the client's tag << BUCKET_TIME_BITS | the time, in jiffies << BUCKET_FRACTION_BITS. */
#define BUCKET_FRACTION_BITS 16
#define BUCKET_TIME_BITS 44
#define BUCKET_TIME_MASK ((1ULL << BUCKET_TIME_BITS) - 1)

__noinline int acl_is_on_block_list(struct flow *flow)
{
	struct access_key key = {};

	if (!flow)
		return 0;
	key.service_idx = GLOBAL_BLOCK_LIST;
	key.bits = 32 + 32;
	key.address[0] = (__u32)flow->key;
	if (flow->family == FAMILY_IPV6) {
		key.service_idx = GLOBAL_BLOCK_LIST + 1;
		key.bits = 32 + 128;
		__builtin_memcpy(key.address, &flow->client, sizeof(key.address));
	}
	if (bpf_map_lookup_elem(&blocks, &key))
		return 1;
	key.service_idx = flow->service_idx;
	return bpf_map_lookup_elem(&blocks, &key) ? 1 : 0;
}

static __always_inline bool acl_is_blocked(struct flow *flow)
{
	return unlikely(config.features & FEATURE_BLOCK_LIST) && acl_is_on_block_list(flow);
}

/* Of the service and an IPv4 address or an IPv6 /64, with a secret. */
static __always_inline __u64 ratelimit_client_hash(const struct flow *flow)
{
	__u64 client = (__u32)flow->key;

	if (flow->family == FAMILY_IPV6)
		client = (__u64)flow->client.word[0] << 32 | flow->client.word[1];
	return hash_mix64(hash_mix64(client ^ config.seed) + flow->service_idx);
}

/* The time until a bucket is full. More than `max_debt` is a time in the past. */
static __always_inline __u64 ratelimit_debt(__u64 entry, __u64 now, __u64 max_debt)
{
	__u64 debt = (entry - now) & BUCKET_TIME_MASK;

	return debt <= max_debt ? debt : 0;
}

/* Takes a token from the client's bucket, whose rate per second and burst are `limit`; 0: the bucket is empty. */
__noinline int ratelimit_admit_client(struct flow *flow, __u32 limit)
{
	struct token_bucket_set *set;
	__u64 hash, now, second, cost, debt = ~0ULL;
	__u64 *slot;
	__u32 set_idx;

	if (!flow || !limit)
		return 1;
	hash = ratelimit_client_hash(flow);
	set_idx = hash % TOKEN_BUCKET_SETS;
	set = bpf_map_lookup_elem(&client_buckets, &set_idx);
	if (!set)
		return 1;
	now = (__u64)flow->now << BUCKET_FRACTION_BITS;
	second = (__u64)config.half_second * 2 << BUCKET_FRACTION_BITS;
	cost = second / limit;
	slot = &set->way[0];
#pragma unroll
	for (int i = 0; i < WAYS; i++) {
		__u64 entry = READ_ONCE(set->way[i]);
		/* Another processor may have written it with a newer clock. */
		__u64 entry_debt = ratelimit_debt(
			entry, now, second + (MAX_CLOCK_SKEW << BUCKET_FRACTION_BITS));

		if (!((entry ^ hash) >> BUCKET_TIME_BITS)) {
			if (entry_debt + cost > cost * limit)
				return 0;
			WRITE_ONCE(set->way[i],
				   (hash & ~BUCKET_TIME_MASK) |
					   ((now + entry_debt + cost) & BUCKET_TIME_MASK));
			return 1;
		}
		if (entry_debt < debt) {
			debt = entry_debt;
			slot = &set->way[i];
		}
	}
	WRITE_ONCE(*slot, (hash & ~BUCKET_TIME_MASK) | ((now + cost) & BUCKET_TIME_MASK));
	return 1;
}

#endif

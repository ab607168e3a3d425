/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sh, dh, mh, maglev: Java filled a table of slots; the client's (dh: the destination's) address
 * names the slot (docs/development/ipvs.md#schedulers). With fallback the search goes on by IPVS's
 * rule where the server is not usable, and always where it is lost: its clients need not wait until
 * it serves again.
 */
#ifndef SLUICE_HASH_H
#define SLUICE_HASH_H

#include "../include/siphash.h"
#include "common.h"

#define MH_KEY 2654435761ULL

/* SipHash-1-3 of one 32-bit word, both halves of the key equal; the lower half of the result. */
static __always_inline __u32 siphash_word(__u32 word, __u64 key)
{
	__u64 message = 4ULL << 56 | word;
	struct siphash_state s = siphash_init(key, key);

	s.v3 ^= message;
	siphash_round(&s);
	s.v0 ^= message;
	s.v2 ^= 0xff;
	siphash_round(&s);
	siphash_round(&s);
	siphash_round(&s);
	return (__u32)(s.v0 ^ s.v1 ^ s.v2 ^ s.v3);
}

struct hash_search {
	__u32 value;  /* what is hashed */
	__u32 offset; /* of the next attempt */
	__u32 end;
	__u32 base;
	__u32 count;
	__u32 policy;
	__u32 first_slot; /* the slot of the first attempt */
	__u32 found_idx;
};

static __always_inline __u32 sched_hash_slot(struct hash_search *search, __u32 offset)
{
	if ((search->policy & POLICY_MASK) == POLICY_MH)
		return siphash_word(offset + search->value, MH_KEY) % search->count;
	return (offset + (search->value * 0x61c88647U >> 24)) % search->count;
}

static __always_inline __u32 sched_hash_usable_real(struct hash_search *search, __u32 slot)
{
	struct sched_candidate cand;

	sched_read_candidate(&cand, sched_pool_at(search->base + slot), 0, true);
	return cand.weight ? cand.real_idx : 0;
}

static __always_inline bool sched_hash_is_lost(struct hash_search *search, __u32 slot)
{
	struct real *real = TABLE_AT(reals, sched_pool_at(search->base + slot));

	return real && real->flags & (REAL_LOST | REAL_DRAINED);
}

/* The next attempt of the fallback. Not static, so that it is verified once, and not for each of them. */
__noinline int sched_hash_probe(struct hash_search *search)
{
	if (!search || !search->count)
		return 0;
	return sched_hash_usable_real(
		search,
		sched_hash_slot(search, (search->offset + search->first_slot) % search->count));
}

/* So many attempts as a line has; 0 when a server is found or all were tried. */
__noinline int sched_hash_probe_line(struct hash_search *search)
{
	if (!search)
		return 0;
#pragma nounroll
	for (int i = 0; i < POOL_LINE; i++) {
		if (search->offset >= search->end)
			return 0;
		search->found_idx = sched_hash_probe(search);
		search->offset++;
		if (search->found_idx)
			return 0;
	}
	return 1;
}

__noinline int sched_hash(struct sched_request *sched)
{
	struct hash_search search = {};

	if (!sched || !sched->count)
		return -VERDICT_BROKEN;
	search.value =
		(sched->policy & POLICY_MASK) == POLICY_DH ? sched->destination : sched->client;
	if (sched->policy & POLICY_PORT)
		search.value += sched->client_port;
	search.base = sched->base;
	search.count = sched->count;
	search.end = sched->count;
	search.policy = sched->policy;
	search.first_slot = sched_hash_slot(&search, 0);
	search.found_idx = sched_hash_usable_real(&search, search.first_slot);
	if (!search.found_idx &&
	    (sched->policy & POLICY_FALLBACK || sched_hash_is_lost(&search, search.first_slot)))
		for (int i = 0; i < MAX_POOL_LINES; i++)
			if (!sched_hash_probe_line(&search))
				break;
	return search.found_idx ? (int)search.found_idx : -VERDICT_NO_SERVER;
}

#endif

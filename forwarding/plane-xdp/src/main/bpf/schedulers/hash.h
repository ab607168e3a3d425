/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * hash: the schedulers sh (source hashing), dh (destination hashing), mh and maglev (Maglev hashing). They send the
 * same client, or with dh the same destination, to the same server (docs/development/ipvs.md#schedulers).
 *
 * The daemon fills a table of slots with servers, and stores it as the service's ring. For each new connection,
 * sched_hash() hashes the address to a slot, with the same hash functions as IPVS, and returns that slot's server.
 *
 * If that server is not usable, the client is refused. With POLICY_FALLBACK, further slots are tried instead, in the
 * same order as in IPVS. They are also always tried if the server has failed or is drained, so that its clients need
 * not wait for its return.
 */
#ifndef SLUICE_HASH_H
#define SLUICE_HASH_H

#include "../include/siphash.h"
#include "common.h"

/* The fixed key of the hash for mh. Every director therefore maps a client to the same slot. */
#define MH_KEY 2654435761ULL

/* Returns the lower half of the SipHash-1-3 of one 32-bit word. Both halves of the SipHash key are `key`. */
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

/* The state of the search for a usable slot. */
struct hash_search {
	/* The value to hash: the address, plus the client's port with POLICY_PORT. */
	__u32 value;
	/* The number of the next fallback attempt, starting at 0. */
	__u32 offset;
	/* The maximum number of attempts. */
	__u32 end;
	/* The position of the first slot in `pool`. */
	__u32 base;
	/* The number of slots. */
	__u32 count;
	/* An enum sched_policy, plus POLICY_ flags. */
	__u32 policy;
	/* The slot that the value itself hashes to. */
	__u32 first_slot;
	/* The index of the chosen real server, or 0. */
	__u32 found_idx;
};

/*
 * Returns the slot for the value and this offset. mh hashes their sum. sh and dh add the offset to an 8-bit
 * multiplicative hash.
 */
static __always_inline __u32 sched_hash_slot(struct hash_search *search, __u32 offset)
{
	if ((search->policy & POLICY_MASK) == POLICY_MH)
		return siphash_word(offset + search->value, MH_KEY) % search->count;
	return (offset + (search->value * 0x61c88647U >> 24)) % search->count;
}

/* Returns the index of the slot's server if that is usable, and 0 otherwise. */
static __always_inline __u32 sched_hash_usable_real(struct hash_search *search, __u32 slot)
{
	struct sched_candidate cand;

	sched_read_candidate(&cand, sched_pool_at(search->base + slot), 0, true);
	return cand.weight ? cand.real_idx : 0;
}

/* Returns whether the slot's server has failed or is drained. */
static __always_inline bool sched_hash_is_lost(struct hash_search *search, __u32 slot)
{
	struct real *real = TABLE_AT(reals, sched_pool_at(search->base + slot));

	return real && real->flags & (REAL_LOST | REAL_DRAINED);
}

/*
 * Makes the fallback attempt search->offset. Returns the index of a usable server, or 0. It is a global function, so
 * that the verifier checks it once and not for each attempt.
 */
__noinline int sched_hash_probe(struct hash_search *search)
{
	if (!search || !search->count)
		return 0;
	return sched_hash_usable_real(
		search,
		sched_hash_slot(search, (search->offset + search->first_slot) % search->count));
}

/*
 * Makes up to POOL_LINE fallback attempts. Returns 1 if the search must continue, and 0 if a server was found or all
 * attempts are used up.
 */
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

/* The entry point. Returns the index of the chosen real server, or a negated verdict. */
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

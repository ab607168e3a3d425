/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * conn_filter: a Bloom filter of connections. One word shows that a flow is certainly neither in the main
 * table nor half open outside its first places.
 *
 * in:       a flow's hash
 * out:      0: it is not there; which sets have to be looked at
 * maps:     presence (read, atomics), config (read)
 * verdicts: none
 *
 * A SYN nearly always belongs to no entry, and looking into the table costs two cache misses. The
 * filter has a few bits for each entry and stays in the processor's caches. There are two filters:
 * programs mark both before they make an entry, and read one; Java clears the other, marks the live
 * entries in it, and exchanges them (ConnectionFilter.java). A filter's size follows the number of
 * connections when it is cleared.
 */
#ifndef SLUICE_CONN_FILTER_H
#define SLUICE_CONN_FILTER_H

#include "conn_sets.h"

/* filter * (sets / 8) + byte / 8 -> eight bytes of a filter; programs and Java, by atomics. */
TABLE(presence, __u64);

static __always_inline __u64 *filter_word(__u64 hash, __u32 filter)
{
	__u32 byte = set_part(hash, 0) & READ(config.filter_bytes[filter & 1]);
	__u32 number = (filter & 1) * ((BAKED(conn_mask) + 1) / 8) + byte / 8;

	return AT(presence, number);
}

/* Reads a flow's word early, so that its cache miss overlaps with others. */
static __always_inline void fetch_filter(__u64 hash, __u32 filter)
{
	__u64 *word = filter_word(hash, filter);

	if (word)
		(void)READ(*word);
}

/* Three bits of a word. With eight entries in each word, 1 of 30 unknown flows looks known. */
static __always_inline __u64 filter_pattern(__u64 hash)
{
	hash *= OTHER_HASH;
	return 1ULL << (hash >> 58) | 1ULL << (hash >> 52 & 63) | 1ULL << (hash >> 46 & 63);
}

/* Three more, of an entry that found both of its sets full: there are few, and many places to look at. */
static __always_inline __u64 overflow_pattern(__u64 hash)
{
	__u64 more = hash * OTHER_HASH;

	return filter_pattern(hash) | 1ULL << (more >> 40 & 63) | 1ULL << (more >> 34 & 63) |
	       1ULL << (more >> 28 & 63);
}

static __always_inline int may_have(__u64 hash, __u64 bits)
{
	__u64 *word = filter_word(hash, READ(config.filter));

	return !word || (READ(*word) & bits) == bits;
}

static __always_inline int may_be_present(__u64 hash)
{
	return may_have(hash, filter_pattern(hash));
}

static __always_inline void mark(__u64 hash, __u64 bits)
{
#pragma unroll
	for (int filter = 0; filter < 2; filter++) {
		__u64 *word = filter_word(hash, filter);

		if (word && (READ(*word) & bits) != bits)
			__sync_fetch_and_or(word, bits);
	}
}

static __always_inline void mark_present(__u64 hash)
{
	mark(hash, filter_pattern(hash));
}

/* The places, as bits, where a flow's entry may lie now. */
static __always_inline __u32 places_of(enum table table, __u64 hash)
{
	__u32 places = NEAR_PLACES, spilled = 0, others = EMBRYO_PLACES;

	if (table == MAIN) {
		spilled = (__u32)(READ(config.spilled) >> 48) << SPILL;
		others = READ(config.sets_in_use) >> 32 ? FORMER_PLACES : 0;
	}
	if (spilled && may_have(hash, overflow_pattern(hash)))
		places |= spilled;
	if (others && may_be_present(hash))
		places |= others;
	return places;
}

#endif

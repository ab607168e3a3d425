/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * conn_bloom_filter: a Bloom filter that shows, without a table lookup, that a flow has no connection entry. It drops
 * no packets.
 *
 * A SYN nearly always belongs to a new connection, and searching the main table for it would cost two cache misses. The
 * filter needs only a few bits per entry, so it stays in the CPU caches, and a test reads a single 64-bit word.
 *
 * The filter also shortens other lookups. The connection tables are set-associative (conn_sets.h): a flow's hash
 * selects a numbered list of candidate sets, called its "choices". An entry is normally in one of the first two, the
 * primary sets, which a lookup always searches. It searches the other choices only if the filter contains the flow:
 *
 * - In the main table, these are 16 overflow sets, for entries that found both primary sets full, and during a resize
 *   the flow's two sets under the previous table size.
 * - In the table of half-open ("embryonic") connections, they are one more pair of sets.
 *
 * The filter therefore covers all entries of the main table, and those half-open entries that are outside their primary
 * sets. Both the fast and the slow path use it: insert.h adds flows, conn_open.h tests SYNs, and table.h selects the
 * sets to search.
 *
 * in:       a flow's hash
 * out:      whether the flow may have an entry; which sets have to be searched
 * maps:     presence (the Bloom filter's bits; read, atomics), config (read)
 * verdicts: none
 *
 * Flows cannot be removed from a Bloom filter, so there are two filters. The programs add a flow to both before they
 * create its entry, and read only the active filter. The daemon clears the other filter, adds the live entries to it,
 * and swaps the two (ConnectionBloomFilter.java). When a filter is cleared, its size is adapted to the number of
 * connections.
 */
#ifndef SLUICE_CONN_BLOOM_FILTER_H
#define SLUICE_CONN_BLOOM_FILTER_H

#include "conn_sets.h"

/*
 * The bits of both filters as 64-bit words, one filter after the other. Each filter has space for one byte per set of
 * the main table. While there are few connections, it uses only the beginning of that space (config.filter_bytes), and
 * so takes less of the CPU caches. The programs and the daemon set bits with atomics.
 */
DEFINE_TABLE(presence, __u64);

/* Returns the word that holds the flow's bits in filter 0 or 1. */
static __always_inline __u64 *conn_filter_word(__u64 hash, __u32 filter)
{
	/*
	 * Despite its name, filter_bytes is a mask: the filter's current size in bytes, minus 1. conn_mask + 1 is the
	 * number of sets, and thus the offset of filter 1 in bytes.
	 */
	__u32 byte = conn_set_hash(hash, 0) & READ_ONCE(config.filter_bytes[filter & 1]);
	__u32 index = (filter & 1) * ((LOAD_TIME_CONST(conn_mask) + 1) / 8) + byte / 8;

	return TABLE_AT(presence, index);
}

/* Prefetches the flow's word, so that its cache miss overlaps with other misses. */
static __always_inline void conn_filter_prefetch(__u64 hash, __u32 filter)
{
	__u64 *word = conn_filter_word(hash, filter);

	if (word)
		(void)READ_ONCE(*word);
}

/*
 * Returns the three bits that represent a flow in its word. The hash is remixed with the multiplier SECOND_HASH, and
 * three 6-bit fields of the product give the bit positions. With eight entries per word, 1 of 30 unknown flows is a
 * false positive.
 */
static __always_inline __u64 conn_filter_bits(__u64 hash)
{
	hash *= SECOND_HASH;
	return 1ULL << (hash >> 58) | 1ULL << (hash >> 52 & 63) | 1ULL << (hash >> 46 & 63);
}

/*
 * Returns the bits of an entry in an overflow set: the usual three, and three more. Few entries overflow, and a false
 * positive is expensive, because it means searching up to 16 sets.
 */
static __always_inline __u64 conn_filter_overflow_bits(__u64 hash)
{
	__u64 more = hash * SECOND_HASH;

	return conn_filter_bits(hash) | 1ULL << (more >> 40 & 63) | 1ULL << (more >> 34 & 63) |
	       1ULL << (more >> 28 & 63);
}

/* Returns whether all of `bits` are set in the flow's word of the active filter. */
static __always_inline bool conn_filter_test(__u64 hash, __u64 bits)
{
	__u64 *word = conn_filter_word(hash, READ_ONCE(config.active_filter));

	return !word || (READ_ONCE(*word) & bits) == bits;
}

static __always_inline bool conn_filter_may_contain(__u64 hash)
{
	return conn_filter_test(hash, conn_filter_bits(hash));
}

/* Sets `bits` in both filters. A word that already has them is not written, which keeps its cache line shared. */
static __always_inline void conn_filter_set(__u64 hash, __u64 bits)
{
#pragma unroll
	for (int filter = 0; filter < 2; filter++) {
		__u64 *word = conn_filter_word(hash, filter);

		if (word && (READ_ONCE(*word) & bits) != bits)
			__sync_fetch_and_or(word, bits);
	}
}

static __always_inline void conn_filter_add(__u64 hash)
{
	conn_filter_set(hash, conn_filter_bits(hash));
}

/*
 * Returns the sets that may currently hold the flow's entry, as a bit mask in which bit n stands for the flow's choice
 * n. The two primary sets (CHOICES_PRIMARY) are always included. If the filter contains the flow, these are added:
 *
 * - in the main table, the overflow choices that are in use, and during a resize the two sets under the previous size
 *   (CHOICES_BEFORE_RESIZE);
 * - in the table of half-open connections, the other two of its four choices (CHOICES_EMBRYO).
 */
static __always_inline __u32 conn_possible_choices(enum conn_table table, __u64 hash)
{
	__u32 choices = CHOICES_PRIMARY, overflow = 0, others = CHOICES_EMBRYO;

	if (table == TABLE_MAIN) {
		/*
		 * The top 16 bits of config.overflow show which of the 16 overflow choices are in use. The second shift
		 * moves them to their choice numbers, which start at CHOICE_OVERFLOW.
		 */
		overflow = (__u32)(READ_ONCE(config.overflow) >> 48) << CHOICE_OVERFLOW;
		/* The upper half of sets_in_use holds the table's previous size during a resize, and is otherwise 0. */
		others = READ_ONCE(config.sets_in_use) >> 32 ? CHOICES_BEFORE_RESIZE : 0;
	}
	if (overflow && conn_filter_test(hash, conn_filter_overflow_bits(hash)))
		choices |= overflow;
	if (others && conn_filter_may_contain(hash))
		choices |= others;
	return choices;
}

#endif

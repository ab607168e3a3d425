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
DEFINE_TABLE(presence, __u64);

static __always_inline __u64 *conn_filter_word(__u64 hash, __u32 filter)
{
	__u32 byte = conn_set_hash(hash, 0) & READ_ONCE(config.filter_bytes[filter & 1]);
	__u32 index = (filter & 1) * ((LOAD_TIME_CONST(conn_mask) + 1) / 8) + byte / 8;

	return TABLE_AT(presence, index);
}

/* Reads a flow's word early, so that its cache miss overlaps with others. */
static __always_inline void conn_filter_prefetch(__u64 hash, __u32 filter)
{
	__u64 *word = conn_filter_word(hash, filter);

	if (word)
		(void)READ_ONCE(*word);
}

/* Three bits of a word. With eight entries in each word, 1 of 30 unknown flows looks known. */
static __always_inline __u64 conn_filter_bits(__u64 hash)
{
	hash *= SECOND_HASH;
	return 1ULL << (hash >> 58) | 1ULL << (hash >> 52 & 63) | 1ULL << (hash >> 46 & 63);
}

/* Three more, of an entry that found both of its sets full: there are few, and many places to look at. */
static __always_inline __u64 conn_filter_overflow_bits(__u64 hash)
{
	__u64 more = hash * SECOND_HASH;

	return conn_filter_bits(hash) | 1ULL << (more >> 40 & 63) | 1ULL << (more >> 34 & 63) |
	       1ULL << (more >> 28 & 63);
}

static __always_inline bool conn_filter_test(__u64 hash, __u64 bits)
{
	__u64 *word = conn_filter_word(hash, READ_ONCE(config.active_filter));

	return !word || (READ_ONCE(*word) & bits) == bits;
}

static __always_inline bool conn_filter_may_contain(__u64 hash)
{
	return conn_filter_test(hash, conn_filter_bits(hash));
}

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

/* The places, as bits, where a flow's entry may lie now. */
static __always_inline __u32 conn_possible_choices(enum conn_table table, __u64 hash)
{
	__u32 choices = CHOICES_PRIMARY, overflow = 0, others = CHOICES_EMBRYO;

	if (table == TABLE_MAIN) {
		overflow = (__u32)(READ_ONCE(config.overflow) >> 48) << CHOICE_OVERFLOW;
		others = READ_ONCE(config.sets_in_use) >> 32 ? CHOICES_BEFORE_RESIZE : 0;
	}
	if (overflow && conn_filter_test(hash, conn_filter_overflow_bits(hash)))
		choices |= overflow;
	if (others && conn_filter_may_contain(hash))
		choices |= others;
	return choices;
}

#endif

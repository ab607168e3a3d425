/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * conn_sets: computes which sets of a connection table may hold a flow's entry.
 *
 * Both connection tables, the main table and the embryonic table of half-open connections, are set-associative: a hash
 * selects a set, which is one cache line with four entries, called ways. Each flow has a short, numbered list of
 * candidate sets, called its choices. Nearly all entries are in one of the first two, the flow's primary sets. Lookups
 * (table.h) and insertions (insert.h) go through this list, on the fast and the slow path.
 *
 * in:       a flow's hash
 * out:      set indexes
 * maps:     config (read)
 * verdicts: none
 *
 * Resizing. The main table is allocated for the connection limit. If a few thousand connections were spread over all of
 * it, each would have a cache line and a page of its own, and most would fall out of the CPU caches. So only a part of
 * the table is in use, which grows with the number of entries: config.sets_in_use is the mask that turns a hash into a
 * set index. The daemon's sweep, its periodic pass over the table, chooses the size (ConnectionTableResizer.java) and
 * has the entries moved (rehash.h). Until that is done, lookups also search a flow's sets under the previous size.
 *
 * Overflow. An entry whose two primary sets are full takes the first free way in 16 overflow sets. Half of these are
 * anywhere in the table. The others are in the table's second half, which stays empty until the whole table is in use.
 * No entry is therefore evicted before the table is more than half full.
 *
 * Hashing. The flow's hash is a plain multiplication, so an unlucky factor can put clients with consecutive addresses
 * or ports into a few sets. All choices except the first of the main table therefore use a remixed hash, which spreads
 * such sequences. SECOND_HASH and SERVICE_HASH are fixed odd multipliers.
 *
 * The embryonic table does not grow. A half-open connection has two groups of two sets, with eight ways per group, and
 * goes to the emptier group (embryo_choose_group()).
 */
#ifndef SLUICE_CONN_SETS_H
#define SLUICE_CONN_SETS_H

#include "../../include/maps.h"
#include "../service/service.h"

/*
 * The main table has established connections, UDP flows and templates, which are the entries that keep a persistent
 * client on its server. The embryonic table has half-open connections.
 */
enum conn_table {
	TABLE_MAIN = 0,
	TABLE_EMBRYONIC = 1,
};

/* The top 24 bits of a flow's hash select its first set. The other sets are derived from the whole hash. */
#define SET_SHIFT 40

static __always_inline __u64 hash_remix(__u64 hash)
{
	return (hash ^ hash >> 32) * SECOND_HASH;
}

/* Returns the 24 bits that select the flow's first (`choice` 0) or second (`choice` 1) set in the main table. */
static __always_inline __u64 conn_set_hash(__u64 hash, int choice)
{
	return (choice ? hash_remix(hash) : hash) >> SET_SHIFT;
}

/*
 * The numbers of a flow's choices. In the main table, 0 and 1 are the primary sets, which hold nearly all entries. The
 * 16 overflow sets start at CHOICE_OVERFLOW, and the two primary sets under the previous table size start at
 * CHOICE_BEFORE_RESIZE. In the embryonic table, 0 and 1 are two adjacent sets, which together cost one cache miss, and
 * a second such pair starts at CHOICE_OVERFLOW.
 */
#define CHOICE_OVERFLOW 2
#define CHOICE_BEFORE_RESIZE 18
#define CHOICE_COUNT 20

/* Bit masks of choices: the two primary sets, all four embryonic sets, and the two sets from before a resize. */
#define CHOICES_PRIMARY 0x03
#define CHOICES_EMBRYO 0x0f
#define CHOICES_BEFORE_RESIZE (3U << CHOICE_BEFORE_RESIZE)

/*
 * The bit in config.overflow that is set while entries may be stored at this overflow choice. The 16 choices use bits
 * 48 to 63.
 */
#define OVERFLOW_BIT(choice) (1ULL << (48 - CHOICE_OVERFLOW + (choice)))

/* Returns the unmasked index of an embryonic set. The two sets of a group differ only in the lowest bit. */
static __always_inline __u64 embryo_set_hash(__u64 hash, __u32 choice)
{
	hash = hash_remix(hash);
	return (choice < CHOICE_OVERFLOW ? hash : hash * SERVICE_HASH) >> SET_SHIFT ^ (choice & 1);
}

/* Returns the index of the flow's first or second primary set. */
static __always_inline __u64 conn_primary_set(enum conn_table table, __u64 hash, int choice)
{
	if (table == TABLE_MAIN)
		return MASK_INDEX_conns(READ_ONCE(config.sets_in_use)) &
		       conn_set_hash(hash, choice);
	return MASK_INDEX_embryos(embryo_set_hash(hash, choice));
}

/* Returns the index of the set for any of the flow's choices. */
static __always_inline __u32 conn_set_index(enum conn_table table, __u64 hash, __u32 choice)
{
	__u32 half = (LOAD_TIME_CONST(conn_mask) + 1) / 2;

	if (table == TABLE_EMBRYONIC || choice < CHOICE_OVERFLOW)
		return conn_primary_set(table, hash, choice);
	/* During a resize, the upper half of sets_in_use holds the mask for the previous size. */
	if (choice >= CHOICE_BEFORE_RESIZE)
		return conn_set_hash(hash, choice & 1) & READ_ONCE(config.sets_in_use) >> 32;
	/*
	 * The hash is mixed twice. Otherwise the consecutive clients that an unlucky factor puts together would collide
	 * again.
	 */
	return (hash_remix(hash_remix(hash + choice)) >> SET_SHIFT & LOAD_TIME_CONST(conn_mask)) |
	       (choice & 1 ? half : 0);
}

#endif

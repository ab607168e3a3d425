/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * conn_sets: the sets of the connection tables that a flow's entry may be in.
 *
 * in:       a flow's hash
 * out:      numbers of sets
 * maps:     config (read)
 * verdicts: none
 *
 * The table is as large as the limit of connections. Spread over all of it, a few thousand connections
 * would have a cache line and a page each, and most would fall out of the processor's caches. So only a
 * part of the main table is in use, which grows with its entries: a set's number is the last bits of
 * the hash, and config.sets_in_use says how many. Java's sweep chooses the size (TableResizer.java) and
 * has the entries moved (rehash.h); until then they are also looked for at their old place.
 *
 * An entry that finds both of its sets full takes the first free way in 16 others: half of them lie anywhere
 * in the table, half in its second half, which is empty until all of it is in use. So none is evicted before
 * the table is more than half full.
 *
 * The hash is a product, so with an unlucky factor clients with consecutive addresses or ports fall
 * into few sets. Therefore all places except the first of the main table come from the mixed hash,
 * which spreads such rows. The table of half-open connections does not grow: each has two groups of
 * eight ways, and goes where fewer are taken.
 */
#ifndef SLUICE_CONN_SETS_H
#define SLUICE_CONN_SETS_H

#include "../../include/maps.h"
#include "../service/service.h"

enum conn_table {
	TABLE_MAIN = 0,
	TABLE_EMBRYONIC = 1,
};

/* A flow's hash has 24 bits for its first set; those for the others follow from all of it. */
#define SET_SHIFT 40

static __always_inline __u64 hash_remix(__u64 hash)
{
	return (hash ^ hash >> 32) * SECOND_HASH;
}

static __always_inline __u64 conn_set_hash(__u64 hash, int choice)
{
	return (choice ? hash_remix(hash) : hash) >> SET_SHIFT;
}

/*
 * A flow's places, by number: the two sets where nearly all entries are; from CHOICE_OVERFLOW on those for overflow; from
 * CHOICE_BEFORE_RESIZE on the two in the part in use before. A half-open connection has two neighbouring sets, which cost one
 * cache miss, and from CHOICE_OVERFLOW on two others.
 */
#define CHOICE_OVERFLOW 2
#define CHOICE_BEFORE_RESIZE 18
#define CHOICE_COUNT 20

/* Some of them, as bits. */
#define CHOICES_PRIMARY 0x03
#define CHOICES_EMBRYO 0x0f
#define CHOICES_BEFORE_RESIZE (3U << CHOICE_BEFORE_RESIZE)

/* A place for overflow in config.overflow. */
#define OVERFLOW_BIT(choice) (1ULL << (48 - CHOICE_OVERFLOW + (choice)))

static __always_inline __u64 embryo_set_hash(__u64 hash, __u32 choice)
{
	hash = hash_remix(hash);
	return (choice < CHOICE_OVERFLOW ? hash : hash * SERVICE_HASH) >> SET_SHIFT ^ (choice & 1);
}

/* The flow's first or second set, where nearly all entries are. */
static __always_inline __u64 conn_primary_set(enum conn_table table, __u64 hash, int choice)
{
	if (table == TABLE_MAIN)
		return MASK_INDEX_conns(READ_ONCE(config.sets_in_use)) &
		       conn_set_hash(hash, choice);
	return MASK_INDEX_embryos(embryo_set_hash(hash, choice));
}

static __always_inline __u32 conn_set_index(enum conn_table table, __u64 hash, __u32 choice)
{
	__u32 half = (LOAD_TIME_CONST(conn_mask) + 1) / 2;

	if (table == TABLE_EMBRYONIC || choice < CHOICE_OVERFLOW)
		return conn_primary_set(table, hash, choice);
	if (choice >= CHOICE_BEFORE_RESIZE)
		return conn_set_hash(hash, choice & 1) & READ_ONCE(config.sets_in_use) >> 32;
	/* Mixed twice, or the rows of an unlucky factor would meet again. */
	return (hash_remix(hash_remix(hash + choice)) >> SET_SHIFT & LOAD_TIME_CONST(conn_mask)) |
	       (choice & 1 ? half : 0);
}

#endif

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
 * has the entries moved (move.h); until then they are also looked for at their old place.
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

#include "../include/maps.h"
#include "service.h"

enum table {
	MAIN = 0,
	EMBRYONIC = 1,
};

/* A flow's hash has 24 bits for its first set; those for the others follow from all of it. */
#define SET_SHIFT 40

static __always_inline __u64 mixed(__u64 hash)
{
	return (hash ^ hash >> 32) * OTHER_HASH;
}

static __always_inline __u64 set_part(__u64 hash, int which)
{
	return (which ? mixed(hash) : hash) >> SET_SHIFT;
}

/*
 * A flow's places, by number: the two sets where nearly all entries are; from SPILL on those for overflow; from
 * FORMER on the two in the part in use before. A half-open connection has two neighbouring sets, which cost one
 * cache miss, and from SPILL on two others.
 */
#define SPILL 2
#define FORMER 18
#define PLACES 20

/* Some of them, as bits. */
#define NEAR_PLACES 3
#define EMBRYO_PLACES 15
#define FORMER_PLACES (3U << FORMER)

/* A place for overflow in config.spilled. */
#define SPILLED_TO(i) (1ULL << (48 - SPILL + (i)))

static __always_inline __u64 embryo_part(__u64 hash, __u32 i)
{
	hash = mixed(hash);
	return (i < SPILL ? hash : hash * SERVICE_HASH) >> SET_SHIFT ^ (i & 1);
}

/* The flow's first or second set, where nearly all entries are. */
static __always_inline __u64 set_of(enum table table, __u64 hash, int which)
{
	if (table == MAIN)
		return CUT_TO_conns(READ(config.sets_in_use)) & set_part(hash, which);
	return CUT_TO_embryos(embryo_part(hash, which));
}

static __always_inline __u32 place_of(enum table table, __u64 hash, __u32 i)
{
	__u32 half = (BAKED(conn_mask) + 1) / 2;

	if (table == EMBRYONIC || i < SPILL)
		return set_of(table, hash, i);
	if (i >= FORMER)
		return set_part(hash, i & 1) & READ(config.sets_in_use) >> 32;
	/* Mixed twice, or the rows of an unlucky factor would meet again. */
	return (mixed(mixed(hash + i)) >> SET_SHIFT & BAKED(conn_mask)) | (i & 1 ? half : 0);
}

#endif

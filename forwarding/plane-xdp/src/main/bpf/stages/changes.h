/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * changes: flags the ways of the main table that connection sync has to read (ChangeFlags.java).
 *
 * in:       an entry that has just been written
 * out:      a bit for its way, and one for the way's block
 * maps:     way_flags, block_flags (atomics), config (read)
 * verdicts: none
 *
 * Flagged are a new entry, a new state, and the first packet after config.quiet. Other packets cost nothing: Java
 * revisits an entry until it has been silent for that long. Unlike a ring buffer, bits have no lock and never overflow.
 */
#ifndef SLUICE_CHANGES_H
#define SLUICE_CHANGES_H

#include "../include/maps.h"

/* Never true while config.quiet is 0. */
static __always_inline int ends_silence(__u32 idle)
{
	return idle > config.quiet - 1;
}

/* copied: the entry is another director's. Entries of the embryonic table are ignored. */
static __always_inline void note_change(struct conn *c, int copied)
{
	struct way_flags *flags;
	__u64 way, bit, *word;
	void *first;

	if (ASKS || !config.quiet)
		return;
	first = AT_CUT(conns, 0);
	if (!first)
		return;
	way = (void *)c - first;
	OPAQUE(way);
	way /= sizeof(*c);
	if (way / WAYS > BAKED(conn_mask))
		return;
	flags = AT(way_flags, way / 64);
	/* An atomic that fetches is a full barrier. Whoever sets a word's first bit flags its block. */
	if (!flags || __sync_fetch_and_or(copied ? &flags->copied : &flags->changed, 1ULL << way % 64))
		return;
	way /= BLOCK_WAYS;
	word = AT(block_flags, way / 64);
	bit = 1ULL << way % 64;
	if (word && !(READ(*word) & bit))
		__sync_fetch_and_or(word, bit);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * change_flags: flags the ways of the main table that connection sync has to read (ChangeFlags.java).
 *
 * in:       an entry that has just been written
 * out:      a bit for its way, and one for the way's block
 * maps:     way_flags, block_flags (atomics), config (read)
 * verdicts: none
 *
 * Flagged are a new entry, a new state, and the first packet after config.sync_idle_threshold. Other packets cost nothing: Java
 * revisits an entry until it has been silent for that long. Unlike a ring buffer, bits have no lock and never overflow.
 */
#ifndef SLUICE_CHANGE_FLAGS_H
#define SLUICE_CHANGE_FLAGS_H

#include "../../include/maps.h"

/* Never true while config.sync_idle_threshold is 0. */
static __always_inline bool sync_was_idle(__u32 idle)
{
	return idle > config.sync_idle_threshold - 1;
}

/* from_peer: the entry is another director's. Entries of the embryonic table are ignored. */
static __always_inline void sync_flag_change(struct conn *conn, bool from_peer)
{
	struct way_flags *flags;
	__u64 way, bit, *word;
	void *first;

	if (DRY_RUN || !config.sync_idle_threshold)
		return;
	first = TABLE_AT_MASKED(conns, 0);
	if (!first)
		return;
	way = (void *)conn - first;
	OPTIMIZER_HIDE_VAR(way);
	way /= sizeof(*conn);
	if (way / WAYS > LOAD_TIME_CONST(conn_mask))
		return;
	flags = TABLE_AT(way_flags, way / 64);
	/* An atomic that fetches is a full barrier. Whoever sets a word's first bit flags its block. */
	if (!flags ||
	    __sync_fetch_and_or(from_peer ? &flags->from_peer : &flags->changed, 1ULL << way % 64))
		return;
	way /= BLOCK_WAYS;
	word = TABLE_AT(block_flags, way / 64);
	bit = 1ULL << way % 64;
	if (word && !(READ_ONCE(*word) & bit))
		__sync_fetch_and_or(word, bit);
}

#endif

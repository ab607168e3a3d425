/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * migrate_totals: adds the counts of an old plane with another layout.
 *
 * in:       a server or a counter, and what to add; Java reads it from the old maps (MigratedTotals.java)
 * out:      totals that go on
 * maps:     traffic, counters (write)
 * verdicts: none
 *
 * Each processor has its own totals, and programs do not expect another writer. So this program adds to
 * the shared row, and to the verdicts of the processor it runs on in one instruction, which no packet can interrupt.
 */
#ifndef SLUICE_MIGRATE_TOTALS_H
#define SLUICE_MIGRATE_TOTALS_H

#include "../../include/maps.h"

struct migrated_total {
	__u32 index;  /* of a real server; of a counter where is_counter */
	__u32 is_counter;
	struct traffic total; /* of a counter the first field */
};

#define MIGRATE_TOTAL_BATCH 48

static __always_inline void migrate_total(struct migrated_total *entry)
{
	struct traffic *t;
	__u64 *n;

	if (entry->is_counter) {
		n = bpf_map_lookup_elem(&counters, &entry->index);
		if (n)
			__sync_fetch_and_add(n, entry->total.connections);
		return;
	}
	t = SHARED_TRAFFIC(MASK_INDEX_reals(entry->index));
	if (!t)
		return;
	__sync_fetch_and_add(&t->connections, entry->total.connections);
	__sync_fetch_and_add(&t->packets, entry->total.packets);
	__sync_fetch_and_add(&t->fast_packets, entry->total.fast_packets);
	__sync_fetch_and_add(&t->bytes, entry->total.bytes);
	__sync_fetch_and_add(&t->out_packets, entry->total.out_packets);
	__sync_fetch_and_add(&t->out_bytes, entry->total.out_bytes);
}

/* Adds a packet full of them. */
static __always_inline void migrate_total_batch(struct migrated_total *next, void *end)
{
#pragma nounroll
	for (int i = 0; i < MIGRATE_TOTAL_BATCH; i++, next++) {
		struct migrated_total entry;

		if ((void *)(next + 1) > end)
			break;
		entry = *next;
		migrate_total(&entry);
	}
}

#endif

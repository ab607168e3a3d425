/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * totals: adds the counts of an old plane with another layout.
 *
 * in:       a server or a counter, and what to add; Java reads it from the old maps (MigratedTotals.java)
 * out:      totals that go on
 * maps:     traffic, counters (write)
 * verdicts: none
 *
 * Each processor has its own totals, and programs do not expect another writer. So this program adds to
 * the shared row, and to the verdicts of the processor it runs on in one instruction, which no packet can interrupt.
 */
#ifndef SLUICE_TOTALS_H
#define SLUICE_TOTALS_H

#include "../include/maps.h"

struct migrated_total {
	__u32 number;  /* of a real server; of a counter where is_counter */
	__u32 is_counter;
	struct traffic total; /* of a counter the first field */
};

#define TOTALS_AT_ONCE 48

static __always_inline void add_total(struct migrated_total *b)
{
	struct traffic *t;
	__u64 *n;

	if (b->is_counter) {
		n = bpf_map_lookup_elem(&counters, &b->number);
		if (n)
			__sync_fetch_and_add(n, b->total.connections);
		return;
	}
	t = SHARED_TRAFFIC(CUT_TO_reals(b->number));
	if (!t)
		return;
	__sync_fetch_and_add(&t->connections, b->total.connections);
	__sync_fetch_and_add(&t->packets, b->total.packets);
	__sync_fetch_and_add(&t->fast_packets, b->total.fast_packets);
	__sync_fetch_and_add(&t->bytes, b->total.bytes);
	__sync_fetch_and_add(&t->out_packets, b->total.out_packets);
	__sync_fetch_and_add(&t->out_bytes, b->total.out_bytes);
}

/* Adds a packet full of them. */
static __always_inline void add_totals(struct migrated_total *next, void *end)
{
#pragma nounroll
	for (int i = 0; i < TOTALS_AT_ONCE; i++, next++) {
		struct migrated_total b;

		if ((void *)(next + 1) > end)
			break;
		b = *next;
		add_total(&b);
	}
}

#endif

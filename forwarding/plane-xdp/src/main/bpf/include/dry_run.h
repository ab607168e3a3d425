/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * For a program that asks the stages what they would do, and must leave no trace: whatever they write to the
 * plane's tables is not written. Each of the kernel's atomics says what was there, as if it had succeeded.
 * Included before anything else of the plane.
 */
#ifndef SLUICE_DRY_RUN_H
#define SLUICE_DRY_RUN_H

#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#define DRY_RUN 1

/* Else clang would no longer pass the value to the function that has nothing else to do with it. */
#define KEEP_VALUE(value)                         \
	({                                        \
		__u64 value_ = (__u64)(value);    \
		asm volatile("" : : "r"(value_)); \
	})

#define WRITE_ONCE(x, value) ((void)&(x), KEEP_VALUE(value))
#define __sync_fetch_and_add(ptr, n) (KEEP_VALUE(n), READ_ONCE(*(ptr)))
#define __sync_fetch_and_or(ptr, bits) (KEEP_VALUE(bits), READ_ONCE(*(ptr)))
#define __sync_lock_test_and_set(ptr, value) (KEEP_VALUE(value), READ_ONCE(*(ptr)))
#define __sync_val_compare_and_swap(ptr, before, after) (KEEP_VALUE(after), (before))

static __always_inline long dry_run_map_update(const void *value)
{
	return 0;
}

#define bpf_map_update_elem(map, key, value, flags) dry_run_map_update(value)

#include "maps.h"

/*
 * The entry that the packet ends, as a new connection from the same port does with an old one. It is still in its
 * table, and what is chosen after it must not see it.
 */
struct dry_run_deletion {
	__u32 real_idx; /* 0: none */
	__u32 active;
};

PERCPU_MAP(endings, struct dry_run_deletion, 1);

static __always_inline struct dry_run_deletion *dry_run_deletion_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&endings, &zero);
}

static __always_inline void dry_run_set_deleted(__u32 real_idx, __u32 active)
{
	struct dry_run_deletion *e = dry_run_deletion_scratch();

	if (!e)
		return;
	e->real_idx = real_idx;
	e->active = active;
}

static __always_inline bool dry_run_has_deleted(void)
{
	struct dry_run_deletion *e = dry_run_deletion_scratch();

	return e && e->real_idx;
}

/* Takes the entry out of its server's counts. */
#define DRY_RUN_EXCLUDE_DELETED(server, connections, others)              \
	({                                                                \
		struct dry_run_deletion *e_ = dry_run_deletion_scratch(); \
		if (e_ && e_->real_idx == (server)) {                     \
			(connections) -= e_->active;                      \
			(others) -= 1 - e_->active;                       \
		}                                                         \
	})

#endif

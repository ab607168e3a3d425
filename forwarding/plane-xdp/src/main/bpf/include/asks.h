/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * For a program that asks the stages what they would do, and must leave no trace: whatever they write to the
 * plane's tables is not written. Each of the kernel's atomics says what was there, as if it had succeeded.
 * Included before anything else of the plane.
 */
#ifndef SLUICE_ASKS_H
#define SLUICE_ASKS_H

#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#define ASKS 1

/* Else clang would no longer pass the value to the function that has nothing else to do with it. */
#define USED(value)                                                                                \
	({                                                                                         \
		__u64 value_ = (__u64)(value);                                                     \
		asm volatile("" : : "r"(value_));                                                  \
	})

#define WRITE(x, value) ((void)&(x), USED(value))
#define __sync_fetch_and_add(at, n) (USED(n), READ(*(at)))
#define __sync_fetch_and_or(at, bits) (USED(bits), READ(*(at)))
#define __sync_lock_test_and_set(at, value) (USED(value), READ(*(at)))
#define __sync_val_compare_and_swap(at, before, after) (USED(after), (before))

static __always_inline long asks_update(const void *value)
{
	return 0;
}

#define bpf_map_update_elem(map, key, value, flags) asks_update(value)

#include "maps.h"

/*
 * The entry that the packet ends, as a new connection from the same port does with an old one. It is still in its
 * table, and what is chosen after it must not see it.
 */
struct ended {
	__u32 real; /* 0: none */
	__u32 active;
};

PERCPU_MAP(endings, struct ended, 1);

static __always_inline struct ended *ended_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&endings, &first);
}

static __always_inline void set_ended(__u32 real, __u32 active)
{
	struct ended *e = ended_space();

	if (!e)
		return;
	e->real = real;
	e->active = active;
}

static __always_inline int has_ended(void)
{
	struct ended *e = ended_space();

	return e && e->real;
}

/* Takes the entry out of its server's counts. */
#define LEAVE_OUT_ENDED(server, connections, others)                                               \
	({                                                                                         \
		struct ended *e_ = ended_space();                                                  \
		if (e_ && e_->real == (server)) {                                                  \
			(connections) -= e_->active;                                               \
			(others) -= 1 - e_->active;                                                \
		}                                                                                  \
	})

#endif

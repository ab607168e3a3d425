/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * order: how processors see each other's writes, and Java's, in the order that a table needs. x86-64 reads in the
 * order of the program, and writes in it, so there nothing of this takes an instruction. arm64 does neither. It has
 * programs of its own (WEAK_ORDER), in which
 *   a read waits for another one, as its address depends on what that one found: BEHIND
 *   a write by which others go is an exchange, which waits for all reads and writes before it: PUBLISH
 *   a second look waits for the first one: LOOK_AGAIN
 * What one word says by itself needs none of it: a weight, a count, a hint. src/test/litmus has each place where
 * two have to fit together, and MemoryOrderTest checks them. BPF's own acquiring reads are too new to rely on.
 */
#ifndef SLUICE_ORDER_H
#define SLUICE_ORDER_H

#ifdef WEAK_ORDER

/*
 * The pointer, for reads behind that of `found`. A value that was compared for equality has to be read again: the
 * compiler might take what it was equal to, which nobody waits for. As both reads are of the same place,
 * the second never finds anything older.
 */
#define BEHIND(at, found)                                                                          \
	({                                                                                         \
		void *at_ = (void *)(at);                                                          \
		__u64 found_ = (found);                                                            \
		asm volatile("%1 &= 0\n%0 += %1" : "+r"(at_), "+r"(found_));                       \
		(__typeof__(at))at_;                                                               \
	})

#define PUBLISH(x, v) ((void)__sync_lock_test_and_set(&(x), v))

#define LOOK_AGAIN()                                                                               \
	({                                                                                         \
		__u64 own_ = 0;                                                                    \
		own_ = __sync_lock_test_and_set(&own_, 1);                                         \
		asm volatile("" : : "r"(own_) : "memory");                                         \
	})

#else

#define BEHIND(at, found) (at)
#define PUBLISH(x, v) WRITE(x, v)
#define LOOK_AGAIN()

#endif
#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * memory_order: how processors see each other's writes, and Java's, in the order that a table needs. x86-64 reads in the
 * order of the program, and writes in it, so there nothing of this takes an instruction. arm64 does neither. It has
 * programs of its own (WEAK_ORDER), in which
 *   a read waits for another one, as its address depends on what that one found: ADDR_DEP
 *   a write by which others go is an exchange, which waits for all reads and writes before it: STORE_RELEASE
 *   a second look waits for the first one: ORDER_BARRIER
 * What one word says by itself needs none of it: a weight, a count, a hint. src/test/litmus has each place where
 * two have to fit together, and MemoryOrderTest checks them. BPF's own acquiring reads are too new to rely on.
 */
#ifndef SLUICE_MEMORY_ORDER_H
#define SLUICE_MEMORY_ORDER_H

#ifdef WEAK_ORDER

/*
 * The pointer, for reads behind that of `loaded`. A value that was compared for equality has to be read again: the
 * compiler might take what it was equal to, which nobody waits for. As both reads are of the same place,
 * the second never finds anything older.
 */
#define ADDR_DEP(ptr, loaded)                                                  \
	({                                                                     \
		void *ptr_ = (void *)(ptr);                                    \
		__u64 loaded_ = (loaded);                                      \
		asm volatile("%1 &= 0\n%0 += %1" : "+r"(ptr_), "+r"(loaded_)); \
		(__typeof__(ptr))ptr_;                                         \
	})

#define STORE_RELEASE(x, v) ((void)__sync_lock_test_and_set(&(x), v))

#define ORDER_BARRIER()                                        \
	({                                                     \
		__u64 dummy_ = 0;                              \
		dummy_ = __sync_lock_test_and_set(&dummy_, 1); \
		asm volatile("" : : "r"(dummy_) : "memory");   \
	})

#else

#define ADDR_DEP(ptr, loaded) (ptr)
#define STORE_RELEASE(x, v) WRITE_ONCE(x, v)
#define ORDER_BARRIER()

#endif
#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * order: the barriers that let a program read a table without a lock, while other CPUs or the daemon change it.
 *
 * Example: a writer fills in a connection entry, and stores the key last. A reader that sees the key must also see the
 * rest of the entry. x86-64 keeps loads in program order and stores in program order, so there these macros add no
 * instruction. arm64 may reorder both. Its programs are compiled separately, with WEAK_ORDER, and then the macros have
 * these effects:
 *
 * - ADDR_DEP(ptr, loaded) orders two loads, by making the address of the second depend on the value of the first.
 * - STORE_RELEASE(x, v) publishes data. It is an atomic exchange, which waits for all earlier loads and stores.
 * - ORDER_BARRIER() is a full barrier, which for example makes a repeated lookup wait for the first one.
 *
 * A word that is meaningful by itself, such as a weight, a count or a hint, needs none of them. src/test/litmus has a
 * model of each place where two words must be consistent, and MemoryOrderTest checks the models. BPF's own load-acquire
 * instructions are too new to rely on.
 */
#ifndef SLUICE_ORDER_H
#define SLUICE_ORDER_H

#ifdef WEAK_ORDER

/*
 * Returns ptr, such that loads through the result are ordered after the load that produced `loaded`.
 *
 * If that value was compared for equality, the caller must read it again for `loaded`. Otherwise the compiler may
 * substitute the value that it was compared with, which removes the dependency. The second read is safe: it is of the
 * same location, and so never returns an older value than the first.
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

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* Both hooks use this: the stages' programs and look-ups in the routing table. */
#ifndef SLUICE_HOOK_H
#define SLUICE_HOOK_H

#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#include "cursor.h"
#include "maps.h"
#include "verdict.h"

/*
 * The stages' programs in the hook's array. Each family has a program of its own, and so a stack of its
 * own; IPv4's passes on what it finds to be IPv6. Java enters them (Programs.java).
 */
#define PROGRAM_IPV6 0
#define PROGRAM_ICMP6 1
#define PROGRAM_IPV4 2
#define PROGRAM_ICMP 3
#define PROGRAM_FIRST 4 /* only at tc: the fast path, for sluice_send */
#define PROGRAM_TRACKED 5 /* where it is needed: stages/tracked.h */
#define PROGRAM_SOURCE 6 /* full NAT, to a server: stages/full_nat.h; IPv6 has the next number */
#define PROGRAM_RETURN 8 /* and back; likewise */
#define PROGRAM_TELL 10 /* to a server that learns who its client is: stages/client_address.h */
#define PROGRAM_COOKIE 11 /* SYN proxy, of a client's SYN and first ACK: stages/syn_proxy.h; likewise */
#define PROGRAM_CALL 13 /* and of what goes to a server that has not answered; likewise */
#define PROGRAM_ANSWER 15 /* only at tc: and of its answer; likewise */
#define PROGRAM_REPLAY 17 /* redispatch, of a withheld answer: hooks/replay.h; likewise */
#define PROGRAMS 19

/* Is PROGRAM_COOKIE next? Before Linux 6.0 there are no cookies for it. */
#ifdef SMALL_VALUES
#define IS_PROXIED(verdict) 0
#else
#define IS_PROXIED(verdict) ((verdict) == VERDICT_PROXIED)
#endif

/* Reads a field of the context. Where paths join, clang may else keep its address, which the verifier refuses. */
#define CONTEXT_FIELD(ctx, field)                                                                  \
	({                                                                                         \
		__u64 field_;                                                                      \
		asm volatile("%0 = *(u32 *)(%1 + %2)"                                              \
			     : "=r"(field_)                                                        \
			     : "r"(ctx), "i"(__builtin_offsetof(__typeof__(*(ctx)), field)));      \
		field_;                                                                            \
	})

#define STAGES(name)                                                                               \
	struct {                                                                                   \
		__uint(type, BPF_MAP_TYPE_PROG_ARRAY);                                             \
		__uint(max_entries, PROGRAMS);                                                     \
		__type(key, __u32);                                                                \
		__type(value, __u32);                                                              \
	} name SEC(".maps")

STAGES(families_xdp);
STAGES(families_tc);

/* The arguments of a routing look-up, zeroed. */
static __always_inline struct bpf_fib_lookup *fib_space(void)
{
	struct bpf_fib_lookup *fib = SCRATCH(SCRATCH_FIB, struct bpf_fib_lookup);

	if (fib)
		__builtin_memset(fib, 0, sizeof(*fib));
	return fib;
}

/*
 * Looks up where a packet is sent; returns BPF_FIB_LKUP_RET_…. The helper takes a stale neighbour without probing it,
 * so Java has the kernel do that for those that are marked here (UsedHops.java).
 */
static __always_inline int find_next_hop(void *ctx, struct bpf_fib_lookup *fib)
{
	int found = bpf_fib_lookup(ctx, fib, sizeof(*fib), 0);
	__u32 address;
	__u64 *used;

	if (found != BPF_FIB_LKUP_RET_SUCCESS)
		return found;
	address = fib->family == FAMILY_IPV6 ? fib->ipv6_dst[3] : fib->ipv4_dst;
	used = AT(used_hops, bpf_ntohl(address) + fib->ifindex * USED_HOP_STRIDE);
	if (used)
		WRITE_IF_OTHER(*used, 1);
	return found;
}

#endif

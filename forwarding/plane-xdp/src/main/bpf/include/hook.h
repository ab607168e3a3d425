/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* Both hooks use this: the stages' programs and look-ups in the routing table. */
#ifndef SLUICE_HOOK_H
#define SLUICE_HOOK_H

#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#include "packet.h"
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
#define PROGRAM_FAST_PATH 4 /* only at tc: the fast path, for sluice_send */
#define PROGRAM_KERNEL_CT 5 /* where it is needed: datapath/conn/kernel_conntrack.h */
#define PROGRAM_FNAT_REQUEST 6 /* full NAT, to a server: datapath/fnat/fnat.h; IPv6 has the next number */
#define PROGRAM_FNAT_REPLY 8 /* and back; likewise */
#define PROGRAM_CLIENT_ADDR 10 /* to a server that learns who its client is: datapath/client_addr/client_addr.h */
#define PROGRAM_SYNPROXY_COOKIE 11 /* SYN proxy, of a client's SYN and first ACK: datapath/synproxy/synproxy.h; likewise */
#define PROGRAM_SYNPROXY_CONNECT 13 /* and of what goes to a server that has not answered; likewise */
#define PROGRAM_SYNPROXY_SYNACK 15 /* only at tc: and of its answer; likewise */
#define PROGRAM_SYN_REPLAY 17 /* redispatch, of a withheld answer: hooks/syn_replay.h; likewise */
#define PROGRAMS 19

/* Is PROGRAM_SYNPROXY_COOKIE next? Before Linux 6.0 there are no cookies for it. */
#ifdef SMALL_VALUES
#define NEEDS_SYNPROXY(verdict) 0
#else
#define NEEDS_SYNPROXY(verdict) ((verdict) == VERDICT_PROXIED)
#endif

/* Reads a field of the context. Where paths join, clang may else keep its address, which the verifier refuses. */
#define CTX_FIELD(ctx, field)                                                                 \
	({                                                                                    \
		__u64 field_;                                                                 \
		asm volatile("%0 = *(u32 *)(%1 + %2)"                                         \
			     : "=r"(field_)                                                   \
			     : "r"(ctx), "i"(__builtin_offsetof(__typeof__(*(ctx)), field))); \
		field_;                                                                       \
	})

#define PROGRAM_ARRAY(name)                                                                               \
	struct {                                                                                   \
		__uint(type, BPF_MAP_TYPE_PROG_ARRAY);                                             \
		__uint(max_entries, PROGRAMS);                                                     \
		__type(key, __u32);                                                                \
		__type(value, __u32);                                                              \
	} name SEC(".maps")

PROGRAM_ARRAY(families_xdp);
PROGRAM_ARRAY(families_tc);

/* The arguments of a routing look-up, zeroed. */
static __always_inline struct bpf_fib_lookup *fib_scratch(void)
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
static __always_inline int fib_lookup_next_hop(void *ctx, struct bpf_fib_lookup *fib)
{
	int ret = bpf_fib_lookup(ctx, fib, sizeof(*fib), 0);
	__u32 address;
	__u64 *used;

	if (ret != BPF_FIB_LKUP_RET_SUCCESS)
		return ret;
	address = fib->family == FAMILY_IPV6 ? fib->ipv6_dst[3] : fib->ipv4_dst;
	used = TABLE_AT(used_hops, bpf_ntohl(address) + fib->ifindex * USED_HOP_STRIDE);
	if (used)
		WRITE_IF_CHANGED(*used, 1);
	return ret;
}

#endif

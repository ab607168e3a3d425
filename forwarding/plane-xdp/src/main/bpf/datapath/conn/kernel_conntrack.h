/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * kernel_conntrack: asks the kernel's conntrack whether a packet to a VIP belongs to a connection of the kernel.
 *
 * A firewall rule may give the servers' own outgoing connections a VIP as their source address. The replies to such a
 * connection are then addressed to the VIP, and can match a service, for example one that covers all ports. Only
 * conntrack can distinguish them from a client's packets, so the slow path queries conntrack before it creates an
 * entry. It also does so before it resets an unknown connection, which the firewall may be translating for a container.
 *
 * in:       a packet without a connection entry
 * out:      a query for the program in sluice_tracked.bpf.c, which runs it and then restarts the slow path
 * maps:     questions (each CPU's conntrack query and its result)
 * verdicts: tracked: a packet that is left to the kernel
 *
 * A query takes two passes through the slow path:
 *
 *   1. conn_admit() finds no result for the flow, and returns VERDICT_TRACKED. kernel_ct_prepare_query() stores the
 *      packet's addresses and ports, and the hook tail-calls PROGRAM_KERNEL_CT.
 *   2. That program stores the result, and tail-calls the slow path again. A packet of the kernel's then passes,
 *      and any other packet may open a connection or be reset.
 *
 * No query is made unless the firewall has a NAT rule (FEATURE_KERNEL_CT), and none for a plain SYN, which cannot be a
 * reply. The querying program is a separate BPF object, because kernels before 5.18 offer no conntrack lookup. On those
 * kernels it is not loaded.
 */
#ifndef SLUICE_KERNEL_CONNTRACK_H
#define SLUICE_KERNEL_CONNTRACK_H

#include "../../include/packet.h"
#include "../../include/hook.h"

/* The bits of a query's result. This one is set if the packet travels in the reply direction of a known connection. */
#define KERNEL_CT_REPLY 1
/* The firewall translates the packet's TCP connection. */
#define KERNEL_CT_TRANSLATED 2

/* A conntrack query and its result. The slow path writes the query, and sluice_tracked.bpf.c writes `result`. */
struct kernel_ct_query {
	__u64 flow_key; /* the key of the flow that the query and its result belong to, or 0 if there is no query */
	__u32 result; /* KERNEL_CT_… bits */
	__u32 tuple_len; /* the size of `tuple` in bytes, which also identifies the address family */
	struct bpf_sock_tuple tuple;
	__u32 protocol;
};

/* Scratch memory. One entry per CPU is enough, because a CPU processes one packet at a time. */
PERCPU_MAP(questions, struct kernel_ct_query, 1);

static __always_inline struct kernel_ct_query *kernel_ct_query_scratch(void)
{
	__u32 zero = 0;

	return map_lookup(&questions, &zero);
}

/*
 * Returns true if the result has one of the KERNEL_CT_… bits in `wanted`, or if conntrack has yet to be queried.
 * Otherwise returns false, and clears the query.
 */
static __always_inline bool kernel_ct_has_or_unknown(__u64 flow_key, __u32 wanted)
{
	struct kernel_ct_query *query = kernel_ct_query_scratch();

	if (!query)
		return false;
	if (query->flow_key != flow_key)
		return true;
	if (query->result & wanted)
		return true;
	query->flow_key = 0;
	return false;
}

/*
 * Stores the query for a packet with VERDICT_TRACKED, and returns true if the caller must run the query. On the second
 * pass the flow already has its result, so the function clears the query and returns false.
 */
static __always_inline bool kernel_ct_prepare_query(struct packet *pkt, __u64 flow_key)
{
	struct kernel_ct_query *query = kernel_ct_query_scratch();

	if (!query)
		return false;
	if (query->flow_key == flow_key) {
		query->flow_key = 0;
		return false;
	}
	query->flow_key = flow_key;
	query->result = 0;
	query->protocol = pkt->protocol;
	if (pkt_is_ipv6(pkt)) {
		query->tuple_len = sizeof(query->tuple.ipv6);
		__builtin_memcpy(query->tuple.ipv6.saddr, &pkt->ip6->saddr,
				 sizeof(query->tuple.ipv6.saddr));
		__builtin_memcpy(query->tuple.ipv6.daddr, &pkt->ip6->daddr,
				 sizeof(query->tuple.ipv6.daddr));
		query->tuple.ipv6.sport = pkt->source_port;
		query->tuple.ipv6.dport = pkt->destination_port;
	} else {
		query->tuple_len = sizeof(query->tuple.ipv4);
		query->tuple.ipv4.saddr = pkt->ip->saddr;
		query->tuple.ipv4.daddr = pkt->ip->daddr;
		query->tuple.ipv4.sport = pkt->source_port;
		query->tuple.ipv4.dport = pkt->destination_port;
	}
	return true;
}

#endif

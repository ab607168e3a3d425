/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * kernel_conntrack: does the packet belong to a connection that the kernel knows? Where the firewall gives the
 * servers' own calls a virtual address as source, the answers come to the service, and only conntrack
 * knows whose they are. It is asked before a new entry is opened.
 *
 * in:       a packet without an entry
 * out:      a question for the program in sluice_tracked.bpf.c, which runs and starts this one again
 * maps:     questions
 * verdicts: tracked: an answer that the kernel delivers
 *
 * Nothing is asked without such a rule, nor about a SYN, which is nobody's answer. The program is an object of
 * its own, as kernels before 5.18 cannot ask: there it is not loaded.
 */
#ifndef SLUICE_KERNEL_CONNTRACK_H
#define SLUICE_KERNEL_CONNTRACK_H

#include "../../include/packet.h"
#include "../../include/hook.h"

struct kernel_ct_query {
	__u64 flow_key; /* the key of the connection that it is about, once it is answered; 0: none */
	__u32 is_reply; /* the answer: the kernel expects the packet */
	__u32 tuple_len; /* of the ends below */
	struct bpf_sock_tuple tuple;
	__u32 protocol;
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(questions, struct kernel_ct_query, 1);

static __always_inline struct kernel_ct_query *kernel_ct_query_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&questions, &zero);
}

/* Is the packet the kernel's, or is that still to be asked? */
static __always_inline bool kernel_ct_is_reply_or_unknown(__u64 flow_key)
{
	struct kernel_ct_query *query = kernel_ct_query_scratch();

	if (!query)
		return false;
	if (query->flow_key != flow_key)
		return true;
	if (!query->is_reply)
		query->flow_key = 0;
	return query->is_reply;
}

/* Writes the question; 0: it has been answered. */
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
	query->is_reply = 0;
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

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tracked: does the packet belong to a connection that the kernel knows? Where the firewall gives the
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
#ifndef SLUICE_TRACKED_H
#define SLUICE_TRACKED_H

#include "../include/cursor.h"
#include "../include/hook.h"

struct question {
	__u64 flow; /* the key of the connection that it is about, once it is answered; 0: none */
	__u32 known; /* the answer: the kernel expects the packet */
	__u32 bytes; /* of the ends below */
	struct bpf_sock_tuple ends;
	__u32 protocol;
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(questions, struct question, 1);

static __always_inline struct question *question_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&questions, &first);
}

/* Is the packet the kernel's, or is that still to be asked? */
static __always_inline int may_be_tracked(__u64 flow)
{
	struct question *q = question_space();

	if (!q)
		return 0;
	if (q->flow != flow)
		return 1;
	if (!q->known)
		q->flow = 0;
	return q->known;
}

/* Writes the question; 0: it has been answered. */
static __always_inline int ask_tracked(struct packet *p, __u64 flow)
{
	struct question *q = question_space();

	if (!q)
		return 0;
	if (q->flow == flow) {
		q->flow = 0;
		return 0;
	}
	q->flow = flow;
	q->known = 0;
	q->protocol = p->protocol;
	if (is_ipv6(p)) {
		q->bytes = sizeof(q->ends.ipv6);
		__builtin_memcpy(q->ends.ipv6.saddr, &p->ip6->saddr, sizeof(q->ends.ipv6.saddr));
		__builtin_memcpy(q->ends.ipv6.daddr, &p->ip6->daddr, sizeof(q->ends.ipv6.daddr));
		q->ends.ipv6.sport = p->source_port;
		q->ends.ipv6.dport = p->destination_port;
	} else {
		q->bytes = sizeof(q->ends.ipv4);
		q->ends.ipv4.saddr = p->ip->saddr;
		q->ends.ipv4.daddr = p->ip->daddr;
		q->ends.ipv4.sport = p->source_port;
		q->ends.ipv4.dport = p->destination_port;
	}
	return 1;
}

#endif

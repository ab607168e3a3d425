/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * proof: the client that has just answered a cookie, on the way of its ACK through the stages (syn_proxy.h).
 *
 * in:       a flow
 * out:      whether its client is there, and what is known of it
 * maps:     proofs
 * verdicts: none
 */
#ifndef SLUICE_PROOF_H
#define SLUICE_PROOF_H

#include "table.h"

/* How far the cookie of an ACK has been checked although its flow has an entry: stale_entry.h. */
enum cookie_check {
	CHECK_NONE,
	CHECK_REQUESTED,
	CHECK_ENTRY_STAYS, /* the ACK passes through the stages once more, as a segment of that entry */
};

struct proof {
	__u64 asked; /* the flow whose client is to prove itself */
	__u64 key;   /* and the one whose client has; 0: nobody */
	__u32 now;   /* its time, as the packet may have been dropped on its way */
	__u32 cookie;
	__u32 stamp; /* the timestamp that went with it */
	__u32 first; /* the client's sequence number behind its SYN */
	__u16 window;
	__u8 offer;
	__u8 check; /* enum cookie_check */
	__u8 spare[4];
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(proofs, struct proof, 1);

static __always_inline struct proof *proof_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&proofs, &first);
}

static __always_inline int is_proven(struct flow *f)
{
	struct proof *proof = proof_space();

	return proof && proof->key == f->key && proof->now == f->now;
}

/* The next program is to ask this flow's client. */
static __always_inline void ask_client(struct flow *f)
{
	struct proof *proof = proof_space();

	if (!proof)
		return;
	proof->asked = f->key;
	proof->key = 0;
	proof->check = CHECK_NONE;
	proof->now = f->now;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * synproxy_auth: the client that has just answered a cookie, on the way of its ACK through the stages (synproxy.h).
 *
 * in:       a flow
 * out:      whether its client is there, and what is known of it
 * maps:     proofs
 * verdicts: none
 */
#ifndef SLUICE_SYNPROXY_AUTH_H
#define SLUICE_SYNPROXY_AUTH_H

#include "../conn/table.h"

/* How far the cookie of an ACK has been checked although its flow has an entry: stale_entry.h. */
enum cookie_check {
	COOKIE_CHECK_NONE,
	COOKIE_CHECK_REQUESTED,
	COOKIE_CHECK_KEEP_ENTRY, /* the ACK passes through the stages once more, as a segment of that entry */
};

struct synproxy_auth {
	__u64 challenged_key; /* the flow whose client is to prove itself */
	__u64 verified_key;   /* and the one whose client has; 0: nobody */
	__u32 now;   /* its time, as the packet may have been dropped on its way */
	__u32 cookie;
	__u32 cookie_tsval; /* the timestamp that went with it */
	__u32 first_seq; /* the client's sequence number behind its SYN */
	__u16 window;
	__u8 syn_options;
	__u8 check; /* enum cookie_check */
	__u8 spare[4];
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(proofs, struct synproxy_auth, 1);

static __always_inline struct synproxy_auth *synproxy_auth_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&proofs, &zero);
}

static __always_inline bool synproxy_is_verified(struct flow *flow)
{
	struct synproxy_auth *auth = synproxy_auth_scratch();

	return auth && auth->verified_key == flow->key && auth->now == flow->now;
}

/* The next program is to ask this flow's client. */
static __always_inline void synproxy_request_challenge(struct flow *flow)
{
	struct synproxy_auth *auth = synproxy_auth_scratch();

	if (!auth)
		return;
	auth->challenged_key = flow->key;
	auth->verified_key = 0;
	auth->check = COOKIE_CHECK_NONE;
	auth->now = flow->now;
}

#endif

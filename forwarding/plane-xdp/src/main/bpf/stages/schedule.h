/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * schedule: chooses the real server of a new connection.
 *
 * in:       the flow, the destination's folded address
 * out:      a real's number
 * maps:     services (moves ring.next), pool, reals, loads (read)
 * verdicts: no_service (the service was removed), no_server, contended, denied, defended
 *
 * Java writes the candidates into one of the service's two rings, and switches `active` to the other
 * one when servers change. schedulers/ has the algorithms.
 */
#ifndef SLUICE_SCHEDULE_H
#define SLUICE_SCHEDULE_H

#include "../schedulers/hash.h"
#include "../schedulers/least.h"
#include "../schedulers/local.h"
#include "../schedulers/sequence.h"
#include "../schedulers/turn.h"
#include "../schedulers/twos.h"
#include "table.h"

/* May this client open a connection? The longest of the service's prefixes that fits decides. */
__noinline int is_welcome(struct service *service, struct flow *flow)
{
	struct access_key key = {};
	__u32 *answer;

	if (!service || !flow)
		return 0;
	key.service = flow->service;
	key.bits = 32 + 32;
	key.address[0] = (__u32)flow->key;
	if (flow->family == FAMILY_IPV6) {
		key.bits = 32 + 128;
		__builtin_memcpy(key.address, &flow->client, sizeof(key.address));
	}
	answer = bpf_map_lookup_elem(&access, &key);
	return answer ? *answer : !!(service->flags & SERVICE_STRANGERS);
}

/* The defence drop_packet: every drop_rate-th new connection, beginning with the first. */
__noinline int is_defended(__u32 rate)
{
	struct own *own = take_cursor(OWN_DEFENCE, 0);
	__s32 left;

	if (is_busy_slot(own))
		return own->value++ % rate == 0;
	left = __sync_fetch_and_add(&config.drop_counter, -1) - 1;
	if (left > 0)
		return 0;
	WRITE(config.drop_counter, rate);
	return 1;
}

/* Fills in the ring and the client; 0: there is no server. */
static __always_inline int ask(struct pick *p, struct service *service, struct flow *flow,
			       __u64 destination)
{
	struct ring *ring;

	p->which = READ(service->active) & 1;
	ring = RING_OF(service, p->which);
	p->base = ring->base;
	p->count = ring->period;
	p->policy = ring->policy;
	p->client = bpf_ntohl(folded_client(flow));
	p->client_port = bpf_ntohs((__u16)(flow->key >> 32));
	p->destination = bpf_ntohl((__u32)destination);
	return p->count;
}

/* A real's number, or -verdict. */
static __always_inline int choose(struct ring *ring, struct pick *p)
{
	switch (p->policy & POLICY_MASK) {
	case POLICY_SEQUENCE:
		return choose_next(ring, p);
	case POLICY_RR:
	case POLICY_WRR:
		return choose_turn(p);
	case POLICY_LC:
	case POLICY_WLC:
	case POLICY_SED:
	case POLICY_NQ:
	case POLICY_FO:
	case POLICY_OVF:
		if (!opens_alone() || p->count > POOL_LINE)
			return choose_least(p);
		return p->policy == POLICY_WLC ? choose_wlc_of_few(p) : choose_least_of_few(p);
	case POLICY_TWOS:
		return choose_twos(p);
	case POLICY_SH:
	case POLICY_DH:
	case POLICY_MH:
		return choose_hash(p);
	case POLICY_LBLC:
	case POLICY_LBLCR:
		return choose_local(p);
	default:
		return -VERDICT_BROKEN;
	}
}

static __always_inline int schedule(struct flow *flow, __u64 destination)
{
	__u32 number = flow->service;
	struct service *service = AT(services, number);
	struct pick *p = pick_space();
	struct real *real;
	__u32 chosen;
	int found;

	if (!service || !p)
		return -VERDICT_BROKEN;
	if (service->flags & SERVICE_REMOVED)
		return -VERDICT_NO_SERVICE;
	p->service = number;
	p->whose = destination >> 32;
	p->now = flow->now;
	p->epoch = service->epoch;
	p->begun = service->begun;
	if (!ask(p, service, flow, destination))
		return -VERDICT_NO_SERVER;
	found = choose(RING_OF(service, p->which), p);
	if (found < 0)
		return found;
	chosen = found;
	real = AT(reals, chosen);
	/* A ring that Java exchanged twice while we read it may name a stranger: the client retries. */
	if (!real || real->service != number)
		return -VERDICT_CONTENDED;
	return chosen;
}

#endif

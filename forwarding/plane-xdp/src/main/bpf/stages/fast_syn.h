/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_syn: the fast path for a SYN to a service without limits on new connections.
 *
 * in:       the frame's headers, the service at its destination
 * out:      its server; a half-open entry, except in a SYN flood; counts
 * maps:     service_table, services, reals (read); those of connection
 * verdicts: none; 0: not a fast-path packet: process it from the start in the full program
 */
#ifndef SLUICE_FAST_SYN_H
#define SLUICE_FAST_SYN_H

#include "fast.h"

/* Added to a server's number: there is no entry, and the packet is counted by itself. */
#define HASHED (1U << STATE_SHIFT)

/* Counts a packet to this server. c: its entry; without one, meta may have HASHED. */
static __always_inline int count_request(struct conn *c, __u32 meta, __u64 number, __u64 bytes)
{
	if (likely(c || !(meta & HASHED)))
		return count_fast_packet(number, bytes);
	if (!count_in(number, bytes))
		return 0;
	count(VERDICT_HASHED);
	return 1;
}

/* In a SYN flood: the server that the scheduler names for this client, with HASHED; 0: make an entry. */
static __always_inline __u32 hash_syn(struct service *service, struct flow *f, __u64 destination)
{
	struct real *real;
	struct pick *p;
	int number;

	if (!is_repeating(service) || !is_flood(f->now) || may_be_present(f->hash) || is_blocked(f) ||
	    (service->flags & SERVICE_LISTED && !is_welcome(service, f)))
		return 0;
	p = pick_space();
	if (!p || !ask(p, service, f, destination))
		return 0;
	number = choose_hash(p);
	if (number <= 0)
		return 0;
	real = AT(reals, number);
	if (!real || real->service != f->service)
		return 0;
	begin_hashed(service, f->now);
	return (__u32)number | HASHED;
}

/*
 * Opens a connection. The server's number; 0: leave it to the full program, which repeats all checks. So
 * nothing is called here that counts its calls. In a flood each SYN comes here, so only the fields that are
 * read are written: describe_opening() would take a tenth longer.
 */
static __always_inline __u32 open_fast(struct packet *p, __u32 number, __u64 endpoint, int full_nat)
{
	struct service *service = AT(services, number);
	struct opening *o = opening_space();
	__u32 hashed;
	int real;

	if (!service || !o ||
	    service->flags & (SERVICE_BY_ROUTE | SERVICE_LOCAL_SERVER | SERVICE_REMOVED | SERVICE_PROXIED) ||
	    config.features & NO_FAST_PATH || service->guard || service->client_limit || READ(config.drop_rate))
		return 0;
	if (service->flags & SERVICE_REDISPATCH && p->ip_bytes > p->headers)
		return 0;
	describe_flow(&o->flow, p, number, endpoint);
	o->destination = destination_of(p);
	hashed = hash_syn(service, &o->flow, o->destination);
	if (hashed)
		return hashed;
	if (unlikely(service->flags & SERVICE_LOGGED))
		return 0;
	fetch_embryo(o->flow.hash);
	fetch_filter(o->flow.hash, READ(config.filter));
	if (service->flags & SERVICE_REDISPATCH && config.nat)
		fetch_handshake(&o->flow);
	if (full_nat)
		fetch_embryo_port(o->flow.hash);
	o->event = EV_SYN;
	o->protocol = IPPROTO_TCP;
	o->moved = 0;
	o->held = 0;
	o->quoted = 0;
	o->unseen = 1;
	o->leaving = 0;
	o->answers = 0;
	o->call = 0;
	real = open_conn(o);
	if (real <= 0)
		return 0;
	if (service->flags & SERVICE_REDISPATCH) {
		o->has_data = 0;
		if (unlikely(config.knobs & KNOB_SECURE_TCP))
			set_half_open(o);
		begin_handshake(p->ctx, &o->flow, real, sizeof(struct ethhdr) + plain_ip_bytes(p), HANDSHAKE_NEW);
	}
	return real;
}

#endif

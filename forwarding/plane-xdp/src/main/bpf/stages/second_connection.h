/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * second_connection: protects a TCP connection from a second one that its client opens from the same port.
 *
 * in:       a client's SYN, FIN or reset to a service with many ports
 * out:      whether it belongs to another connection than its flow's entry does
 * maps:     askers (read); those of local_port and collision
 * verdicts: none; the caller's is collision
 *
 * An entry's key has the service, but not the address and port that the client has connected to. Two connections can
 * share an entry, unless it has a local port, or both lead to the same port of a NAT server. Then the first one stays.
 */
#ifndef SLUICE_SECOND_CONNECTION_H
#define SLUICE_SECOND_CONNECTION_H

#include "collision.h"
#include "local_port.h"
#include "nat_service.h"
#include "persist.h"

/* May the entry's connection still carry data? A handshake is repeated after one second, and then after two. */
static __always_inline int is_in_use(__u32 state, __s32 silent)
{
	if (is_half_open(state))
		return silent <= (__s32)SECONDS(4);
	return is_active(state) || state == ST_FIN_WAIT || state == ST_CLOSE_WAIT;
}

/* A server that is gone has no connection to protect, and would answer no probe. */
static __always_inline int is_gone(struct real *real)
{
	return real->flags & (REAL_REMOVED | REAL_ENDED) || (real->flags & (REAL_LOST | REAL_DRAINED)) == REAL_LOST;
}

/* Has the flow a local port, which was given for another port of its server than this one? */
static __always_inline int has_port_elsewhere(struct flow *f, struct holder *h, __u32 real, __u16 server_port)
{
	struct given_port given = read_given(h->given);
	struct local_port *at;

	if (!(config.features & FEATURE_FULL) || given.owner != h->owner)
		return 0;
	at = AT(local_ports, place_of_port(real, given.local, server_port, IPPROTO_TCP, given.port));
	return at && (READ(at->key) != f->key || at->port != given.port);
}

/* Has a firewall mark's client reached this port of the server by another destination than in nat_lookup_space()? */
static __always_inline int has_other_destination(__u32 real, __u16 server_port)
{
	struct nat_lookup *a = nat_lookup_space();
	struct virtual_endpoint *found;

	if (!a)
		return 0;
	a->key.real = real;
	a->key.server_port = server_port;
	found = bpf_map_lookup_elem(&askers, &a->key);
	return found && (found->port != a->vip.port || !same_address(&found->address, &a->vip.address));
}

/* The segment's ends are in nat_lookup_space(). own_port: as in struct packet. */
__noinline int is_second_connection(struct opening *o, __u32 own_port)
{
	struct service *service = o ? AT(services, o->flow.service) : 0;
	struct nat_lookup *a = nat_lookup_space();
	struct holder h = {};
	struct real *real;
	__u32 meta, silent;
	__u16 port;

	if (!a || !service || !has_many_ports(service) || !find_holder(&o->flow, &h))
		return 0;
	meta = READ(h.conn->meta);
	silent = o->flow.now - READ(h.conn->seen);
	real = AT(reals, meta);
	if (!real || real->method != METHOD_NAT || is_gone(real) || is_expired(meta, silent) ||
	    (o->event == EV_SYN && !is_in_use(state_of(meta), silent)))
		return 0;
	port = own_port || !real->port ? a->vip.port : real->port;
	if (has_port_elsewhere(&o->flow, &h, meta & REAL_MASK, port))
		port = 0;
	else if (o->event != EV_SYN || !service->mark || !has_other_destination(meta & REAL_MASK, port))
		return 0;
	else if (service->persistence || !real->port)
		port = 0; /* `askers` outlives connections: a reset from this port could close the entry of another one */
	if (o->event == EV_SYN)
		request_probe(h.conn, o->flow.now, port);
	return 1;
}

/* Other segments change no state, and find_port() drops them, so established connections pay nothing. */
static __always_inline int meets_first_connection(struct packet *p, struct opening *o)
{
	struct nat_lookup *a;

	if (!(config.features & WILDCARDS) || !config.nat ||
	    (p->event != EV_SYN && p->event != EV_FIN && p->event != EV_RST))
		return 0;
	a = nat_lookup_space();
	if (!a)
		return 0;
	describe_request(a, p);
	return is_second_connection(o, p->own_port);
}

#endif

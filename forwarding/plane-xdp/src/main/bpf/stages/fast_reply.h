/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_reply: the fast path for replies of a NAT server that belongs to one service: data segments and
 * datagrams of established connections.
 *
 * in:       the frame's headers
 * out:      the virtual address and port, the route to the client; the entry's time; counts
 * maps:     service_table, nat_table, services, reals, loads, clients6 (read), conns (read, time),
 *           traffic
 * verdicts: none; 0: not a fast-path packet: process it from the start in the full program
 */
#ifndef SLUICE_FAST_REPLY_H
#define SLUICE_FAST_REPLY_H

#include "default_route.h"
#include "fast.h"

/* With these a reply may belong to another service than the one found here. */
#define NO_FAST_REPLY (NO_FAST_PATH | FEATURE_FTP | FEATURE_PORTS | FEATURE_CALLS)

/* The first NAT server with the packet's source address and port; of an IPv6 address only a hash is compared. */
static __always_inline __u32 find_sender(struct packet *p)
{
	if (is_ipv6(p))
		return nat_find(endpoint_key6(address_of(&p->ip6->saddr), p->source_port, p->protocol));
	return nat_find(endpoint_key(p->ip->saddr, p->source_port, p->protocol));
}

/* That server, if it is the only one and has the whole address; else 0. */
static __always_inline struct real *only_nat_server(struct packet *p, __u32 number)
{
	struct real *real;
	struct load *load;

	real = AT(reals, number);
	load = AT(loads, number);
	if (!real || !load || READ(load->same) || real->flags & (REAL_REMOVED | REAL_FULL))
		return 0;
	p->real_number = number;
	return is_ipv6(p) && !same_address(&real->address, address_of(&p->ip6->saddr)) ? 0 : real;
}

/*
 * The route to the client. The caller has filled in ctx, segment, ingress and the headers, and has found no
 * service at the packet's destination.
 */
static __always_inline struct route *find_fast_reply(struct packet *p, __u32 sender)
{
	__u32 number, meta, now = clock_now();
	struct service *service;
	struct real *real;
	struct conn *c;
	struct route *route;
	struct flow f;
	void *client = receiver_of(p);

	if (config.features & NO_FAST_REPLY || has_no_checksum(p))
		return 0;
	real = only_nat_server(p, sender);
	if (!real)
		return 0;
	number = real->service;
	service = AT(services, number);
	if (!service)
		return 0;
	f.key = client_key(p, client, p->destination_port);
	set_endpoint(&f, number, service->key);
	c = find_fast_conn(p, &f, client, &meta);
	if (!c || (meta & REAL_MASK) != p->real_number)
		return 0;
	p->translated = &service->address;
	p->new_address = service->address.word[0];
	p->new_port = service->port;
	route = find_fast_route(p, client);
	if (!route || !keep_alive(c, meta, now))
		return 0;
	count(rewrite_reply(p));
	return route;
}

#endif

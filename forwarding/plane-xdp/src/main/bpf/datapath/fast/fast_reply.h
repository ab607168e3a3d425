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

#include "../packet/default_route.h"
#include "fast_lookup.h"

/* With these a reply may belong to another service than the one found here. */
#define NO_FAST_REPLY (NO_FAST_PATH | FEATURE_FTP | FEATURE_ALL_PORTS | FEATURE_SIP)

/* The first NAT server with the packet's source address and port; of an IPv6 address only a hash is compared. */
static __always_inline __u32 fast_find_nat_real(struct packet *pkt)
{
	if (pkt_is_ipv6(pkt))
		return nat_lookup_real(endpoint_key6(addr_from_in6(&pkt->ip6->saddr),
						     pkt->source_port, pkt->protocol));
	return nat_lookup_real(endpoint_key4(pkt->ip->saddr, pkt->source_port, pkt->protocol));
}

/* That server, if it is the only one and has the whole address; else 0. */
static __always_inline struct real *fast_unshared_nat_real(struct packet *pkt, __u32 real_idx)
{
	struct real *real;
	struct real_load *load;

	real = TABLE_AT(reals, real_idx);
	load = TABLE_AT(loads, real_idx);
	if (!real || !load || READ_ONCE(load->next_alias_idx) ||
	    real->flags & (REAL_REMOVED | REAL_FNAT))
		return NULL;
	pkt->real_idx = real_idx;
	return pkt_is_ipv6(pkt) && !addr_equal(&real->address, addr_from_in6(&pkt->ip6->saddr))
		       ? NULL
		       : real;
}

/*
 * The route to the client. The caller has filled in ctx, segment, ingress and the headers, and has found no
 * service at the packet's destination.
 */
static __always_inline struct route *fast_prepare_nat_reply(struct packet *pkt, __u32 real_idx)
{
	__u32 service_idx, meta, now = clock_now();
	struct service *service;
	struct real *real;
	struct conn *conn;
	struct route *route;
	struct flow flow;
	void *client = pkt_daddr(pkt);

	if (config.features & NO_FAST_REPLY || udp_has_no_checksum(pkt))
		return NULL;
	real = fast_unshared_nat_real(pkt, real_idx);
	if (!real)
		return NULL;
	service_idx = real->service_idx;
	service = TABLE_AT(services, service_idx);
	if (!service)
		return NULL;
	flow.key = fast_client_key(pkt, client, pkt->destination_port);
	flow_set_endpoint(&flow, service_idx, service->key);
	conn = fast_find_conn(pkt, &flow, client, &meta);
	if (!conn || (meta & REAL_MASK) != pkt->real_idx)
		return NULL;
	pkt->new_address6 = &service->address;
	pkt->new_address = service->address.word[0];
	pkt->new_port = service->port;
	route = route_lookup_fast(pkt, client);
	if (!route || !fast_refresh_conn(conn, meta, now))
		return NULL;
	stats_count(rewrite_prepare_reply(pkt));
	return route;
}

#endif

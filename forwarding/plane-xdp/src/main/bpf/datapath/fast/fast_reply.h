/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_reply: the fast path for a NAT server's replies on established connections.
 *
 * With NAT, the server's replies pass through the director, which must change their source from the server's address
 * and port back to the VIP and the service's port. hooks/fast_path.h calls this file at both hooks for a data segment
 * or datagram whose destination is not a service. The packet's source identifies the server and thereby the service.
 * Its destination is the client, which identifies the connection entry.
 *
 * in:       the frame's headers
 * out:      the VIP and its port, and the route to the client; the entry's time; counters
 * maps:     service_table, nat_table, services, reals, loads, clients6 (read), conns (read, time), traffic
 * verdicts: none; 0 or NULL means that the slow path processes the packet from the start
 *
 * Only a server that belongs to exactly one service is handled here, because a reply does not name its service.
 * nat_reply.h handles the other servers on the slow path, and hooks/fast_fnat.h handles full NAT.
 */
#ifndef SLUICE_FAST_REPLY_H
#define SLUICE_FAST_REPLY_H

#include "../packet/default_route.h"
#include "fast_lookup.h"

/*
 * The features that disable this fast path, because a reply may then belong to a service other than the one found here.
 * Match rules are not among them: the slow path, too, tries this connection before any firewall mark service.
 */
#define NO_FAST_REPLY (NO_FAST_PATH | FEATURE_FTP | FEATURE_ALL_PORTS | FEATURE_SIP)

/*
 * Returns the index of the first NAT server with the packet's source address and port, or 0. For IPv6, only a hash of
 * the address is compared.
 */
static __always_inline __u32 fast_find_nat_real(struct packet *pkt)
{
	if (pkt_is_ipv6(pkt))
		return nat_lookup_real(endpoint_key6(addr_from_in6(&pkt->ip6->saddr),
						     pkt->source_port, pkt->protocol));
	return nat_lookup_real(endpoint_key4(pkt->ip->saddr, pkt->source_port, pkt->protocol));
}

/*
 * Returns the server that fast_find_nat_real() has found, and sets pkt->real_idx. Returns NULL if the server belongs to
 * several services, is removed, uses full NAT, or has an IPv6 address other than the packet's source.
 */
static __always_inline struct real *fast_unshared_nat_real(struct packet *pkt, __u32 real_idx)
{
	struct real *real;
	struct real_load *load;

	real = TABLE_AT(reals, real_idx);
	load = TABLE_AT(loads, real_idx);
	/* next_alias_idx is not 0 if another service has a NAT server with the same address and port. */
	if (!real || !load || READ_ONCE(load->next_alias_idx) ||
	    real->flags & (REAL_REMOVED | REAL_FNAT))
		return NULL;
	pkt->real_idx = real_idx;
	return pkt_is_ipv6(pkt) && !addr_equal(&real->address, addr_from_in6(&pkt->ip6->saddr))
		       ? NULL
		       : real;
}

/*
 * Finds and refreshes the reply's connection, stores the VIP and its port in `pkt`, and counts the packet. Returns the
 * route to the client, or NULL to leave the packet to the slow path. The frame itself is not modified.
 *
 * The caller has set ctx, gso_size, ingress and the headers in `pkt`, and has found no service at the packet's
 * destination.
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

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * proxied_nat: NAT behind a SYN proxy.
 *
 * in:       a flow and its server; a server's reply to its client
 * out:      what the SYN proxy knows of the connection; what its server sees of the client
 * maps:     those of nat_reply and local_port (read)
 * verdicts: none
 *
 * The two ends of a proxied connection count differently, and full NAT has the place for that: the local port. So
 * such a connection gets one, too, of an address that is in no packet (SynProxies.java), and takes the programs of
 * full NAT, which leave its source as it is. Connections that began without a cookie have no port and are NAT's.
 */
#ifndef SLUICE_PROXIED_NAT_H
#define SLUICE_PROXIED_NAT_H

#include "headers.h"
#include "local_port.h"
#include "nat_reply.h"

/* The number of its address << 16 | the flow's port; 0: it has none. */
__noinline int port_of_flow(struct flow *f)
{
	struct given_port given;
	struct holder h = {};

	if (!f || !find_holder(f, &h))
		return 0;
	given = read_given(h.given);
	return given.owner == h.owner ? (given.local & (LOCALS - 1)) << 16 | given.port : 0;
}

/* Has the reply that find_reply() has just recognised a port? Its place is noted for find_noted_port(). */
__noinline int is_proxied_reply(__u32 number, __u32 server_port)
{
	struct opening *o = opening_space();
	struct outgoing *g = outgoing_space();
	__u32 port = o && sees_client(number) ? port_of_flow(&o->flow) : 0;

	if (!g || !port)
		return 0;
	g->place = place_of_port(number, port >> 16, server_port, IPPROTO_TCP, (__u16)port);
	return 1;
}

/* Is the packet of head_space() a reply to the client of the noted port, which is one of NAT? */
__noinline int is_noted_reply(HOOK_CTX *ctx, __u32 family)
{
	void *ip = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct outgoing *g = outgoing_space();
	struct local_port *at = g ? AT(local_ports, g->place) : 0;
	__u64 key = at ? READ(at->key) : 0;
	struct headers *h = head_space();
	struct ipv6hdr *ip6;
	struct iphdr *ip4;
	struct real *real;
	__u32 number;

	if (!h || !key || key & KEY_LOCK || h->protocol != IPPROTO_TCP)
		return 0;
	at = BEHIND(at, key);
	number = at->real;
	real = AT(reals, number);
	if (!real || !sees_client(number) || (__u16)(key >> 32) != h->destination_port ||
	    at->server_port != h->source_port)
		return 0;
	ip4 = ip + (h->l3 & 0x1f);
	ip6 = (void *)ip4;
	if (family == FAMILY_IPV6)
		return (void *)(ip6 + 1) <= end && same_address(&real->address, address_of(&ip6->saddr)) &&
		       same_address(&at->client, address_of(&ip6->daddr));
	return (void *)(ip4 + 1) <= end && real->address.word[0] == ip4->saddr && at->client.word[0] == ip4->daddr;
}

/* The port that an earlier program has noted, if this is its server's reply to its client. */
static __always_inline struct local_port *find_noted_port(struct packet *p)
{
	struct outgoing *g = is_noted_reply(p->ctx, p->family) ? outgoing_space() : 0;

	return g ? AT(local_ports, g->place) : 0;
}

/* The address that the server sees the connection come from. */
static __always_inline struct address *seen_address(struct local_port *at)
{
	return sees_client(at->real) ? &at->client : AT(local_addresses, at->address);
}

/* And the port. */
static __always_inline __u16 seen_port(struct local_port *at)
{
	return sees_client(at->real) ? READ(at->key) >> 32 : at->port;
}

#endif

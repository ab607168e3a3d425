/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * full_error: ICMP errors about connections with full NAT.
 *
 * in:       what icmp.h or icmp6.h made of the error, and its verdict
 * out:      the packet's bytes; how it is sent on
 * maps:     those of icmp_flow and local_port (read), and of server_watch
 * verdicts: those of icmp
 *
 * To the server, NAT has done its part: here the client's end of the quoted packet becomes the local one. Back, the
 * quoted packet went from a local port, which leads to the client; then it is an error of NAT. A server counts its
 * sequence numbers in its own way, and heeds only errors about those that it has sent (RFC 5927).
 */
#ifndef SLUICE_FULL_ERROR_H
#define SLUICE_FULL_ERROR_H

#include "full_nat.h"
#include "icmp6.h"
#include "other_family_error.h"

#define IPV4_AT_LEAST 68 /* RFC 791 */

/* Less is the number in a quoted TCP header, whose checksum need not be there. checks: ICMP's. */
static __always_inline void shift_quoted(__u16 *ports, void *end, __u16 *checks, __u32 less)
{
	__u16 *check = ports + 8;
	__u32 change = add_to((__u32 *)(ports + 2), -less, 0);

	*checks = csum_change(*checks, change);
	if ((void *)(check + 1) <= end)
		change_word(check, csum_change(*check, ~change), checks);
}

/* The client's packets leave room for the header that tells the server of it, but need not be below `least`. */
static __always_inline void leave_room(struct icmp_header *icmp, struct local_port *at, __u32 least)
{
	struct source *source = AT(sources, at->real);
	__u32 mtu = bpf_ntohl(icmp->rest), room = room_for_header(at);

	if (!source || !room || mtu < least)
		return;
	if (mtu - room < least && least == IPV6_AT_LEAST)
		WRITE(source->narrow, 1); /* see fragment_size() */
	mtu = bpf_htonl(mtu - least < room ? least : mtu - room);
	icmp->checksum = csum_replace4(icmp->checksum, icmp->rest, mtu);
	icmp->rest = mtu;
}

/* The local port of the connection that the error to this server is about; 0: it has no full NAT. */
__noinline int find_port_of_error(struct icmp_route *out)
{
	struct outgoing *g = outgoing_space();
	struct icmp_flow *q = icmp_flow_space();
	struct given_port given;
	struct service *service;
	struct holder h = {};
	struct real *real;
	__u32 number;

	if (!out || !g || !q || out->back)
		return 0;
	number = out->real_number;
	real = AT(reals, number);
	if (!real || !(real->flags & REAL_FULL))
		return 0;
	g->real = number;
	number = real->service;
	service = AT(services, number);
	if (!service)
		return 0;
	make_flow(&g->flow, q->family, &q->client, q->port, number, q->now);
	g->protocol = q->other.protocol;
	g->server_port = server_port(service, real, q->other.port);
	if (!find_holder(&g->flow, &h))
		return 0;
	given = read_given(h.given);
	if (given.owner != h.owner || !is_port_at(g, &given))
		return 0;
	g->local = given.local;
	g->port = given.port;
	return 1;
}

/* Whose local port did the quoted packet come from? The client is in nat_lookup_space(); 0: nobody's. */
__noinline int find_owner_of_error(struct icmp_route *out)
{
	struct outgoing *g = outgoing_space();
	struct icmp_flow *q = icmp_flow_space();
	struct nat_lookup *a = nat_lookup_space();
	struct address *local;
	struct local_port *at;
	struct real *real;
	__u32 number;
	__u64 key;

	if (!out || !g || !q || !a)
		return 0;
	key = endpoint_key(short_address(&q->client, q->family), q->port, q->other.protocol);
	g->place = ports_of(key, short_address(&q->other.address, q->family)) + bpf_ntohs(q->other.port);
	at = AT(local_ports, g->place);
	if (!at)
		return 0;
	key = READ(at->key);
	at = BEHIND(at, key);
	number = at->real;
	real = AT(reals, number);
	local = AT(local_addresses, at->address);
	if (!key || key & KEY_LOCK || at->port != q->other.port || !real || !local ||
	    !(real->flags & REAL_FULL) || !same_address(&real->address, &q->client) ||
	    !same_address(local, &q->other.address))
		return 0;
	__builtin_memset(a, 0, sizeof(*a));
	a->key.client = at->client;
	a->key.client_port = key >> 32;
	a->key.server_port = q->port;
	a->key.protocol = q->other.protocol;
	if (!is_still_port(at, key) || !find_vip(number))
		return 0;
	out->real_number = number;
	out->back = 1;
	return 1;
}

/* Has another machine than the server, which is on the link, sent the frame? Routers may answer from any MAC. */
static __always_inline int is_from_stranger(struct ethhdr *eth, struct real *real)
{
	__u8 flags = real->flags, *mac = hop_by(real, flags)->dst;

	return same_address(flags & REAL_HOP ? &real->gateway[1] : &real->gateway[0], &real->address) &&
	       (word32(eth->h_source) != word32(mac) || *(__u16 *)(eth->h_source + 4) != *(__u16 *)(mac + 4));
}

/*
 * Tells Java of a refused datagram that came from the address of our checks. Hosts limit their errors to each address,
 * so a check may get none (docs/development/full-nat.md#refused-datagrams).
 */
__noinline int watch_error(HOOK_CTX *ctx, __u32 l3, __u32 number)
{
	struct ethhdr *eth = (void *)CONTEXT_FIELD(ctx, data);
	struct icmp_flow *q = icmp_flow_space();
	struct tunnel *way = AT(tunnels, number);
	struct streak *s = AT(streaks, number);
	struct real *real = AT(reals, number);

	if (!q || !way || !s || !real || (void *)(eth + 1) > (void *)CONTEXT_FIELD(ctx, data_end))
		return 0;
	if (q->other.protocol == IPPROTO_UDP && same_address(&way->source, &q->other.address) &&
	    !is_from_stranger(eth, real) && is_unreachable(ctx, l3, q->family))
		signal_failures(s, SIGNAL_REFUSED_DATAGRAM, number, q->now);
	return 0;
}

/* The rest of an error to a server. */
__noinline int finish_error(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct outgoing *g = outgoing_space();
	struct local_port *at = g ? AT(local_ports, g->place) : 0;
	struct address *local = at ? seen_address(at) : 0;
	struct error e = {};

	if (!out || !local || !at || open_error(ctx, &e, out->l3) != STAGE_OK)
		return 0;
	if (e.ip->saddr == e.quoted->daddr) {
		e.ip->check = csum_replace4(e.ip->check, e.ip->saddr, local->word[0]);
		e.ip->saddr = local->word[0];
	}
	translate_quoted(&e, &e.quoted->daddr, &e.ports[1], local->word[0], seen_port(at));
	if (e.quoted->protocol == IPPROTO_TCP && at->answer)
		shift_quoted(e.ports, e.data_end, &e.icmp->checksum, at->answer);
	return 1;
}

/* An error about a packet from a local port: to its client. */
__noinline int return_error(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct outgoing *g = outgoing_space();
	struct nat_lookup *a = nat_lookup_space();
	struct local_port *at = g ? AT(local_ports, g->place) : 0;
	struct error e = {};
	__u32 client;

	if (!out || !a || !at || open_error(ctx, &e, out->l3) != STAGE_OK)
		return VERDICT_BROKEN;
	client = a->key.client.word[0];
	translate_quoted(&e, &e.quoted->saddr, &e.ports[0], client, a->key.client_port);
	if (e.quoted->protocol == IPPROTO_TCP && at->sequence)
		shift_quoted(e.ports, e.data_end, &e.icmp->checksum, at->sequence);
	if (e.icmp->type == ICMP_DEST_UNREACH && e.icmp->code == 4)
		leave_room(e.icmp, at, IPV4_AT_LEAST);
	e.ip->check = csum_replace4(e.ip->check, e.ip->daddr, client);
	e.ip->daddr = client;
	e.real_number = out->real_number;
	return error_back(ctx, &e, out);
}

__noinline int finish_error6(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct outgoing *g = outgoing_space();
	struct icmp_flow *q = icmp_flow_space();
	struct local_port *at = g ? AT(local_ports, g->place) : 0;
	struct address *local = at ? seen_address(at) : 0;
	struct error6 e;

	if (!out || !q || !local || !at || open_error6(ctx, &e, out->l3, q->above) != STAGE_OK)
		return 0;
	if (same_address(address_of(&e.ip->saddr), address_of(&e.quoted->daddr)))
		readdress6(&e, &e.ip->saddr, local);
	translate_quoted6(&e, q->other.protocol, &e.quoted->daddr, &e.ports[1], local, seen_port(at));
	if (q->other.protocol == IPPROTO_TCP && at->answer)
		shift_quoted(e.ports, e.data_end, &e.icmp->checksum, at->answer);
	return 1;
}

__noinline int return_error6(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct outgoing *g = outgoing_space();
	struct icmp_flow *q = icmp_flow_space();
	struct nat_lookup *a = nat_lookup_space();
	struct local_port *at = g ? AT(local_ports, g->place) : 0;
	struct error6 e;

	if (!out || !q || !a || !at || open_error6(ctx, &e, out->l3, q->above) != STAGE_OK)
		return VERDICT_BROKEN;
	translate_quoted6(&e, q->other.protocol, &e.quoted->saddr, &e.ports[0], &a->key.client,
			  a->key.client_port);
	if (q->other.protocol == IPPROTO_TCP && at->sequence)
		shift_quoted(e.ports, e.data_end, &e.icmp->checksum, at->sequence);
	if (e.icmp->type == 2)
		leave_room(e.icmp, at, IPV6_AT_LEAST);
	readdress6(&e, &e.ip->daddr, &a->key.client);
	return error_back6(ctx, &e, q->other.protocol, out);
}

/* Is this server of another family than its clients? */
static __always_inline int is_across(__u32 number)
{
	struct real *real = AT(reals, number);

	return real && real->family != family_of_service(service_of(number));
}

/* The error to a server of the other family. */
__noinline int finish_error_across(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct outgoing *g = outgoing_space();
	struct crossing *c = crossing_space();
	struct address *local = g ? AT(local_addresses, g->local) : 0;
	struct local_port *at = g ? AT(local_ports, g->place) : 0;

	if (!out || !c || !local || !at || !plan_request(g, local))
		return 0;
	c->room = 0;
	return (c->family == FAMILY_IPV6 ? plan_error_across(ctx, out->l3, at->answer)
					 : plan_error_across6(ctx, out->l3, at->answer)) &&
	       hook_replace(ctx, 0);
}

/* And to a client of the other family. */
__noinline int return_error_across(HOOK_CTX *ctx, struct icmp_route *out)
{
	struct outgoing *g = outgoing_space();
	struct crossing *c = crossing_space();
	struct nat_lookup *a = nat_lookup_space();
	struct local_port *at = g ? AT(local_ports, g->place) : 0;
	__u32 verdict;

	if (!out || !c || !a || !at)
		return VERDICT_BROKEN;
	plan_ends_of_reply(c, a, family_of_service(service_of(out->real_number)));
	verdict = plan_way_across(ctx, out->ingress, IPV6_AT_LEAST);
	if (verdict != VERDICT_REPLY && verdict != VERDICT_NEIGHBOUR)
		return verdict;
	out->ifindex = c->ifindex;
	c->room = room_for_header(at);
	if (!(c->family == FAMILY_IPV6 ? plan_error_across(ctx, out->l3, at->sequence)
				       : plan_error_across6(ctx, out->l3, at->sequence)) ||
	    !hook_replace(ctx, 1))
		return VERDICT_NO_ROUTE;
	return verdict;
}

/* Completes what the stages of ICMP say of an error, where full NAT is in use. */
static __always_inline __u32 full_error(HOOK_CTX *ctx, struct icmp_route *out, __u32 verdict, __u32 family)
{
	if (verdict == VERDICT_FORWARDED || verdict == VERDICT_NEIGHBOUR) {
		if (!find_port_of_error(out))
			return verdict;
		if (is_across(out->real_number))
			return finish_error_across(ctx, out) ? verdict : VERDICT_NO_ROUTE;
		if (!(family == FAMILY_IPV6 ? finish_error6(ctx, out) : finish_error(ctx, out)))
			return VERDICT_BROKEN;
		return verdict;
	}
	/* Once more, as the look-up for NAT has changed places. */
	if (verdict != VERDICT_ICMP ||
	    (family == FAMILY_IPV6 ? icmp6_parse(ctx, out) : icmp_parse(ctx, out)) != STAGE_OK ||
	    !find_owner_of_error(out))
		return verdict;
	watch_error(ctx, out->l3, out->real_number);
	if (is_across(out->real_number))
		return return_error_across(ctx, out);
	return family == FAMILY_IPV6 ? return_error6(ctx, out) : return_error(ctx, out);
}

#endif

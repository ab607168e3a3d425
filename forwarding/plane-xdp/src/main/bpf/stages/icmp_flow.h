/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * icmp_flow: the connection of the packet that an ICMP error quotes.
 *
 * in:       the client, whom it talks to, the device
 * out:      a real server's number; the virtual address and port (nat_lookup_space)
 * maps:     service_table, nat_table, rules, reals, loads, services, askers, conns, embryos, hints (read)
 * verdicts: none
 *
 * The look-up neither creates nor refreshes an entry, as anybody can send an error.
 */
#ifndef SLUICE_ICMP_FLOW_H
#define SLUICE_ICMP_FLOW_H

#include "ipsec.h"
#include "nat_reply.h"

/* How an ICMP error about a connection is sent on. */
struct icmp_route {
	__u32 l3;      /* in: bytes before the IP header */
	__u32 ingress; /* in: the device */
	__u32 real_number;
	__u32 back;    /* to the client */
	__u32 ifindex; /* out */
	__u32 tunnel;  /* out: through the server's tunnel */
};

struct icmp_flow {
	struct endpoint other; /* the other end: a service or a server */
	struct address client;
	__u32 family;
	__u32 now;
	__u16 port;   /* the client's */
	__u16 states; /* whether the protocol has any */
	__u32 above;  /* IPv6: bytes from the quoted header to the ports */
};

static __always_inline struct icmp_flow *icmp_flow_space(void)
{
	return SCRATCH(SCRATCH_ICMP_FLOW, struct icmp_flow);
}

/* Fills in an IPv4 flow between a client and what may be a service. */
static __always_inline void set_icmp_flow4(struct icmp_flow *q, __u8 protocol, __u32 client,
					   __u16 port, __u32 other, __u16 other_port)
{
	*q = (struct icmp_flow){
		.other = { .address = { { other } }, .port = other_port, .protocol = protocol },
		.client = { { client } },
		.port = port,
		.family = FAMILY_IPV4,
		.states = has_states(protocol),
		.now = clock_now(),
	};
}

/* The server in the client's entry for this service, or 0. Changes nothing. */
__noinline int conn_server(struct icmp_flow *q, __u32 service)
{
	struct flow f = {};
	struct conn *c;
	__u32 meta;

	if (!q)
		return 0;
	make_flow(&f, q->family, &q->client, q->port, service, q->now);
	c = find_conn(MAIN, &f, &meta);
	if (!c && q->states)
		c = find_conn(EMBRYONIC, &f, &meta);
	if (!c || is_expired(meta, f.now - READ(c->seen)))
		return 0;
	return meta & REAL_MASK;
}

/* The service that a packet of the client would have reached, by whatever device; 0: none. */
__noinline int icmp_flow_service(struct icmp_flow *q)
{
	struct rule_input *input = rule_input_space();
	__u32 service = 0;

	if (!q || !input)
		return 0;
	if (config.features & FEATURE_RULES) {
		*input = (struct rule_input){
			.source_port = bpf_ntohs(q->port),
			.destination_port = bpf_ntohs(q->other.port),
			.protocol = q->other.protocol,
			.family = q->family == FAMILY_IPV6 ? 6 : 4,
		};
		__builtin_memcpy(input->source, &q->client, sizeof(input->source));
		__builtin_memcpy(input->destination, &q->other.address, sizeof(input->destination));
		service = service_by_rules(input);
	}
	q->other.servers = 0;
	if (!service)
		service = find_at(&q->other, q->family, q->other.port);
	if (!service && config.features & (FEATURE_FTP | FEATURE_PORTS))
		service = wildcard_service(&q->other, q->family);
	return service;
}

/* The connection's server, if the quoted packet came from the virtual address; else 0. */
static __always_inline __u32 server_of_service(struct icmp_flow *q)
{
	__u32 service = icmp_flow_service(q);

	return service ? conn_server(q, service) : 0;
}

/* Is the client's connection with this server, in its service? */
static __always_inline int is_server_of_flow(struct icmp_flow *q, __u32 number)
{
	return conn_server(q, service_of(number)) == number && find_vip(number);
}

/*
 * The server in the client's entry, among those with this address and port; 0: none. If there are very many,
 * the first ones are looked at, and those that the client's place remembers.
 */
__noinline int server_of_flow(struct icmp_flow *q, __u32 number)
{
	__u32 known, first = number;
	struct flow f = {};

	if (!q)
		return 0;
	for_each_same(number) if (is_server_of_flow(q, number)) return number;
	if (!number)
		return 0;
	make_flow(&f, q->family, &q->client, q->port, 0, q->now);
#pragma nounroll
	for (int i = 0; i < HINTS; i++) {
		known = remembered_server(&f, first, i);
		if (known && is_server_of_flow(q, known))
			return known;
	}
	return 0;
}

/* The connection's server, if the quoted packet went to a NAT server; else 0. */
__noinline int server_of_nat(struct icmp_flow *q)
{
	struct nat_lookup *a = nat_lookup_space();

	if (!q || !a)
		return 0;
	*a = (struct nat_lookup){
		.key =
			{
				.client = q->client,
				.client_port = q->port,
				.server_port = q->other.port,
				.protocol = q->other.protocol,
			},
	};
	q->other.servers = 1;
#pragma nounroll
	for (__u32 kind = SERVERS_EXACT; kind < SERVERS_KINDS; kind++) {
		__u32 first = first_server(&q->other, q->family, kind);
		__u32 number = first ? server_of_flow(q, first) : 0;

		if (number)
			return number;
	}
	return 0;
}

/*
 * With schedule_icmp an error about an unknown connection creates its entry, as a packet would. With a
 * hashing scheduler the error then reaches the right server.
 */
__noinline int schedule_icmp_flow(struct icmp_flow *q)
{
	struct opening *o = opening_space();
	__u32 service = icmp_flow_service(q);
	int real;

	if (!q || !o || !service)
		return 0;
	*o = (struct opening){
		.protocol = q->other.protocol,
		.event = EV_NONE,
		.quoted = 1,
		.moved = 1,
		.destination = fold(&q->other.address),
	};
	if (q->family == FAMILY_IPV6)
		o->destination |= (__u64)address_hash(&q->other.address) << 32;
	make_flow(&o->flow, q->family, &q->client, q->port, service, q->now);
	real = open_conn(o);
	return real < 0 ? 0 : real;
}

/*
 * Finds the server that the error belongs to. icmp_flow_space() has the quoted packet as one from
 * `other` to `client`; if no connection matches, it may be a client's packet to a NAT server.
 */
__noinline int find_icmp_flow(struct icmp_route *out)
{
	struct icmp_flow *q = icmp_flow_space();
	struct address sender;
	__u16 port;

	if (!out || !q)
		return VERDICT_BROKEN;
	out->real_number = server_of_service(q);
	if (!out->real_number && config.knobs & KNOB_SCHEDULE_ICMP && !is_migrating())
		out->real_number = schedule_icmp_flow(q);
	if (!out->real_number && config.nat) {
		sender = q->other.address;
		port = q->other.port;
		q->other.address = q->client;
		q->other.port = q->port;
		q->client = sender;
		q->port = port;
		out->real_number = server_of_nat(q);
		out->back = 1;
	}
	return out->real_number ? STAGE_OK : VERDICT_ICMP;
}

#endif

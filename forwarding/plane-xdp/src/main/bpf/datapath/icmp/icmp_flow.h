/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * icmp_flow: the connection of the packet that an ICMP error quotes.
 *
 * in:       the client, whom it talks to, the device
 * out:      a real server's number; the virtual address and port (nat_lookup_scratch)
 * maps:     service_table, nat_table, rules, reals, loads, services, askers, conns, embryos, hints (read)
 * verdicts: none
 *
 * The look-up neither creates nor refreshes an entry, as anybody can send an error.
 */
#ifndef SLUICE_ICMP_FLOW_H
#define SLUICE_ICMP_FLOW_H

#include "../packet/ipsec.h"
#include "../nat/nat_reply.h"

/* How an ICMP error about a connection is sent on. */
struct icmp_route {
	__u32 l3;      /* in: bytes before the IP header */
	__u32 ingress; /* in: the device */
	__u32 real_idx;
	__u32 to_client;    /* to the client */
	__u32 ifindex; /* out */
	__u32 tunnel;  /* out: through the server's tunnel */
};

struct icmp_flow {
	struct endpoint endpoint; /* the other end: a service or a server */
	struct address client;
	__u32 family;
	__u32 now;
	__u16 client_port;   /* the client's */
	__u16 has_states; /* whether the protocol has any */
	__u32 ports_offset;  /* IPv6: bytes from the quoted header to the ports */
};

static __always_inline struct icmp_flow *icmp_flow_scratch(void)
{
	return SCRATCH(SCRATCH_ICMP_FLOW, struct icmp_flow);
}

/* Fills in an IPv4 flow between a client and what may be a service. */
static __always_inline void icmp_flow_init4(struct icmp_flow *iflow, __u8 protocol, __u32 client,
					    __u16 port, __u32 other, __u16 other_port)
{
	*iflow = (struct icmp_flow){
		.endpoint = { .address = { { other } }, .port = other_port, .protocol = protocol },
		.client = { { client } },
		.client_port = port,
		.family = FAMILY_IPV4,
		.has_states = proto_has_states(protocol),
		.now = clock_now(),
	};
}

/* The server in the client's entry for this service, or 0. Changes nothing. */
__noinline int icmp_flow_conn_real(struct icmp_flow *iflow, __u32 service_idx)
{
	struct flow flow = {};
	struct conn *conn;
	__u32 meta;

	if (!iflow)
		return 0;
	flow_init(&flow, iflow->family, &iflow->client, iflow->client_port, service_idx,
		  iflow->now);
	conn = conn_find(TABLE_MAIN, &flow, &meta);
	if (!conn && iflow->has_states)
		conn = conn_find(TABLE_EMBRYONIC, &flow, &meta);
	if (!conn || conn_is_expired(meta, flow.now - READ_ONCE(conn->last_seen)))
		return 0;
	return meta & REAL_MASK;
}

/* The service that a packet of the client would have reached, by whatever device; 0: none. */
__noinline int icmp_flow_service(struct icmp_flow *iflow)
{
	struct mark_rule_input *input = mark_rule_input_scratch();
	__u32 service_idx = 0;

	if (!iflow || !input)
		return 0;
	if (config.features & FEATURE_MARK_RULES) {
		*input = (struct mark_rule_input){
			.source_port = bpf_ntohs(iflow->client_port),
			.destination_port = bpf_ntohs(iflow->endpoint.port),
			.protocol = iflow->endpoint.protocol,
			.family = iflow->family == FAMILY_IPV6 ? 6 : 4,
		};
		__builtin_memcpy(input->source, &iflow->client, sizeof(input->source));
		__builtin_memcpy(input->destination, &iflow->endpoint.address,
				 sizeof(input->destination));
		service_idx = svc_lookup_by_rules(input);
	}
	iflow->endpoint.is_server = 0;
	if (!service_idx)
		service_idx =
			endpoint_lookup_port(&iflow->endpoint, iflow->family, iflow->endpoint.port);
	if (!service_idx && config.features & (FEATURE_FTP | FEATURE_ALL_PORTS))
		service_idx = svc_lookup_wildcard(&iflow->endpoint, iflow->family);
	return service_idx;
}

/* The connection's server, if the quoted packet came from the virtual address; else 0. */
static __always_inline __u32 icmp_flow_real_by_service(struct icmp_flow *iflow)
{
	__u32 service_idx = icmp_flow_service(iflow);

	return service_idx ? icmp_flow_conn_real(iflow, service_idx) : 0;
}

/* Is the client's connection with this server, in its service? */
static __always_inline bool icmp_flow_uses_real(struct icmp_flow *iflow, __u32 real_idx)
{
	return icmp_flow_conn_real(iflow, real_service_idx(real_idx)) == real_idx &&
	       nat_find_vip(real_idx);
}

/*
 * The server in the client's entry, among those with this address and port; 0: none. If there are very many,
 * the first ones are looked at, and those that the client's place remembers.
 */
__noinline int icmp_flow_find_alias(struct icmp_flow *iflow, __u32 real_idx)
{
	__u32 hint_idx, first_idx = real_idx;
	struct flow flow = {};

	if (!iflow)
		return 0;
	for_each_alias(real_idx)
		if (icmp_flow_uses_real(iflow, real_idx))
			return real_idx;
	if (!real_idx)
		return 0;
	flow_init(&flow, iflow->family, &iflow->client, iflow->client_port, 0, iflow->now);
#pragma nounroll
	for (int i = 0; i < HINTS; i++) {
		hint_idx = nat_hint_get(&flow, first_idx, i);
		if (hint_idx && icmp_flow_uses_real(iflow, hint_idx))
			return hint_idx;
	}
	return 0;
}

/* The connection's server, if the quoted packet went to a NAT server; else 0. */
__noinline int icmp_flow_real_by_nat(struct icmp_flow *iflow)
{
	struct nat_lookup *nat = nat_lookup_scratch();

	if (!iflow || !nat)
		return 0;
	*nat = (struct nat_lookup){
		.key =
			{
				.client = iflow->client,
				.client_port = iflow->client_port,
				.server_port = iflow->endpoint.port,
				.protocol = iflow->endpoint.protocol,
			},
	};
	iflow->endpoint.is_server = 1;
#pragma nounroll
	for (__u32 kind = SERVERS_EXACT; kind < SERVERS_KINDS; kind++) {
		__u32 first_idx = nat_first_real_of_kind(&iflow->endpoint, iflow->family, kind);
		__u32 real_idx = first_idx ? icmp_flow_find_alias(iflow, first_idx) : 0;

		if (real_idx)
			return real_idx;
	}
	return 0;
}

/*
 * With schedule_icmp an error about an unknown connection creates its entry, as a packet would. With a
 * hashing scheduler the error then reaches the right server.
 */
__noinline int icmp_flow_schedule(struct icmp_flow *iflow)
{
	struct conn_request *req = conn_request_scratch();
	__u32 service_idx = icmp_flow_service(iflow);
	int real_idx;

	if (!iflow || !req || !service_idx)
		return 0;
	*req = (struct conn_request){
		.protocol = iflow->endpoint.protocol,
		.event = EV_NONE,
		.from_icmp = 1,
		.rescheduled = 1,
		.destination = addr_fold32(&iflow->endpoint.address),
	};
	if (iflow->family == FAMILY_IPV6)
		req->destination |= (__u64)addr_hash(&iflow->endpoint.address) << 32;
	flow_init(&req->flow, iflow->family, &iflow->client, iflow->client_port, service_idx,
		  iflow->now);
	real_idx = conn_open(req);
	return real_idx < 0 ? 0 : real_idx;
}

/*
 * Finds the server that the error belongs to. icmp_flow_scratch() has the quoted packet as one from
 * `endpoint` to `client`; if no connection matches, it may be a client's packet to a NAT server.
 */
__noinline int icmp_flow_lookup(struct icmp_route *out)
{
	struct icmp_flow *iflow = icmp_flow_scratch();
	struct address sender;
	__u16 port;

	if (!out || !iflow)
		return VERDICT_BROKEN;
	out->real_idx = icmp_flow_real_by_service(iflow);
	if (!out->real_idx && config.knobs & KNOB_SCHEDULE_ICMP && !migrate_in_progress())
		out->real_idx = icmp_flow_schedule(iflow);
	if (!out->real_idx && config.nat_servers) {
		sender = iflow->endpoint.address;
		port = iflow->endpoint.port;
		iflow->endpoint.address = iflow->client;
		iflow->endpoint.port = iflow->client_port;
		iflow->client = sender;
		iflow->client_port = port;
		out->real_idx = icmp_flow_real_by_nat(iflow);
		out->to_client = 1;
	}
	return out->real_idx ? VERDICT_CONTINUE : VERDICT_ICMP;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * icmp_flow: finds the connection, and thereby the real server, of the packet that an ICMP error quotes.
 *
 * icmp4.h and icmp6.h store the quoted addresses and ports in icmp_flow_scratch(), and call icmp_flow_lookup() from the
 * ICMP programs of both hooks. The error does not say which way the quoted packet went, so the lookup tries both:
 *
 *   1. A reply from a VIP to a client. The quoted source identifies the service, and the error goes to the server.
 *   2. A request from a client to a NAT server. The quoted destination identifies the server, and the error goes to the
 *      client.
 *
 * in:       the quoted packet's addresses, ports and protocol
 * out:      the real server's index; for an error to the client, the VIP and its port in nat_lookup_scratch()
 * maps:     service_table, nat_table, rules, reals, loads, services, askers (the VIP of each client of a firewall mark
 *           service), conns, embryos, hints (the cache of nat_service_cache.h) (read)
 * verdicts: none
 *
 * Anybody can send an ICMP error, so the lookup never refreshes an entry. It creates an entry only with schedule_icmp.
 */
#ifndef SLUICE_ICMP_FLOW_H
#define SLUICE_ICMP_FLOW_H

#include "../packet/ipsec.h"
#include "../nat/nat_reply.h"

/*
 * The input and the result of handling an ICMP error. The hook sets the first two fields, and sends the packet as the
 * others say.
 */
struct icmp_route {
	__u32 l3;      /* input: the offset of the IP header in the frame, in bytes */
	__u32 ingress; /* input: the device on which the error arrived */
	/* The server of the connection that the error is about. */
	__u32 real_idx;
	__u32 to_client;    /* 1 if the error goes to the client, 0 if it goes to the server */
	__u32 ifindex; /* the device through which the error leaves */
	__u32 tunnel;  /* 1 if the error must be encapsulated for the server's tunnel */
};

/*
 * The two ends of the quoted packet. The parser stores the quoted source in `endpoint`, and the quoted destination in
 * `client`. icmp_flow_lookup() swaps them to try the other direction.
 */
struct icmp_flow {
	struct endpoint endpoint; /* the end that is not the client: a service or a NAT server */
	struct address client;
	__u32 family;
	/* The time at which the error is processed, in jiffies. */
	__u32 now;
	__u16 client_port;   /* in network byte order */
	__u16 has_states; /* 1 for TCP and SCTP, whose entry may be in the table of half-open connections */
	__u32 ports_offset;  /* IPv6 only: the result of icmp6_find_quoted_ports() */
};

static __always_inline struct icmp_flow *icmp_flow_scratch(void)
{
	return SCRATCH(SCRATCH_ICMP_FLOW, struct icmp_flow);
}

/* Initializes `iflow` for IPv4. `other` and `other_port` are the end that may be a service. */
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

/*
 * Returns the real server in the client's entry for this service, or 0 if there is no entry or it has expired. The
 * entry is not changed.
 */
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

/*
 * Returns the service that a packet from the client to `endpoint` would match, or 0 if there is none. The device on
 * which that packet would have arrived is unknown, and is not considered.
 */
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

/* Returns the connection's server if `endpoint` is a service at which the client has a connection, and otherwise 0. */
static __always_inline __u32 icmp_flow_real_by_service(struct icmp_flow *iflow)
{
	__u32 service_idx = icmp_flow_service(iflow);

	return service_idx ? icmp_flow_conn_real(iflow, service_idx) : 0;
}

/*
 * Returns whether the client has a connection to this server in the server's service. If so, stores the VIP in
 * nat_lookup_scratch().
 */
static __always_inline bool icmp_flow_uses_real(struct icmp_flow *iflow, __u32 real_idx)
{
	return icmp_flow_conn_real(iflow, nat_alias_service(real_idx)) == real_idx &&
	       nat_find_vip(real_idx);
}

/*
 * Returns the index under which the client has a connection to a NAT server, or 0 if it has none.
 *
 * A server that belongs to several services has one index in each of them, called an alias, and `real_idx` is the
 * first. If there are very many, only the first MAX_INLINE_ALIASES are tried, and then those that the client's hints
 * name (nat_service_cache.h).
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

/* Returns the connection's server if the quoted packet went from the client to a NAT server, and otherwise 0. */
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
 * Creates an entry for an error about an unknown connection, as the client's own packet would have done. Only the IPVS
 * setting schedule_icmp enables this. With a hash scheduler, the error then reaches the right server even if another
 * director has forwarded the connection. Returns the server's index, or 0.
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
		/* For IPv6, the schedulers also get a hash of the VIP, in the upper half. */
		req->destination |= (__u64)addr_hash(&iflow->endpoint.address) << 32;
	flow_init(&req->flow, iflow->family, &iflow->client, iflow->client_port, service_idx,
		  iflow->now);
	real_idx = conn_open(req);
	return real_idx < 0 ? 0 : real_idx;
}

/*
 * Finds the server that the error belongs to, and sets out->real_idx and out->to_client. Returns VERDICT_CONTINUE, or
 * VERDICT_ICMP if no connection matches.
 *
 * The quoted packet is first taken as a reply from `endpoint` to `client`. If that fails, the two ends are swapped, and
 * it is taken as a client's packet to a NAT server.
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

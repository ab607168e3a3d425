/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * wildcard: services of more than one address, port or protocol
 * (docs/development/ipvs.md#which-service-takes-a-packet).
 *
 * in:       the packet's addresses, ports, protocol, device
 * out:      a service's number, or 0; keep_port; for a reply the first of NAT's servers, or 0
 * maps:     rules, services, service_table, nat_table (read)
 * verdicts: none
 *
 * Costs nothing while the plane has no such service: config.features.
 */
#ifndef SLUICE_WILDCARD_H
#define SLUICE_WILDCARD_H

#include "endpoint.h"

#define FTP_PORT 21
#define FTP_DATA_PORT 20
#define PRIVILEGED_PORTS 1024

/* The values that match rules compare. Addresses in network order, ports in host order. */
struct mark_rule_input {
	__u32 source[4];
	__u32 destination[4];
	__u32 ifindex; /* 0: not known */
	__u16 source_port;
	__u16 destination_port;
	__u8 protocol;
	__u8 family;
};

static __always_inline bool mark_rule_address_differs(__u32 a[4], __u32 b[4], __u32 mask[4])
{
	return ((a[0] ^ b[0]) & mask[0]) | ((a[1] ^ b[1]) & mask[1]) | ((a[2] ^ b[2]) & mask[2]) |
	       ((a[3] ^ b[3]) & mask[3]);
}

static __always_inline bool mark_rule_matches(struct mark_rule *rule, struct mark_rule_input *input)
{
	if (rule->family != input->family || (rule->protocol && rule->protocol != input->protocol))
		return false;
	if (rule->ifindex && input->ifindex && rule->ifindex != input->ifindex)
		return false;
	if (input->source_port < rule->source_ports[0] ||
	    input->source_port > rule->source_ports[1])
		return false;
	if (input->destination_port < rule->destination_ports[0] ||
	    input->destination_port > rule->destination_ports[1])
		return false;
	return !mark_rule_address_differs(input->source, rule->source, rule->source_mask) &&
	       !mark_rule_address_differs(input->destination, rule->destination,
					  rule->destination_mask);
}

/* The service of the first rule that matches; 0: none. */
__noinline int mark_rule_first_match(struct mark_rule_input *input)
{
	__u32 count = config.rule_count;

	if (!input)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < MAX_MARK_RULES; i++) {
		struct mark_rule *rule;
		__u32 rule_idx = i;

		if (i >= count)
			return 0;
		rule = bpf_map_lookup_elem(&rules, &rule_idx);
		if (!rule)
			return 0;
		if (mark_rule_matches(rule, input))
			return READ_ONCE(rule->service_idx) & (MAX_SERVICES - 1);
	}
	return 0;
}

static __always_inline struct mark_rule_input *mark_rule_input_scratch(void)
{
	return SCRATCH(SCRATCH_RULE_INPUT, struct mark_rule_input);
}

/* The service by the match rules, unless it was removed. */
__noinline int svc_lookup_by_rules(struct mark_rule_input *input)
{
	__u32 service_idx = input ? mark_rule_first_match(input) : 0;
	struct service *service = TABLE_AT(services, service_idx);

	return service_idx && service && !(service->flags & SERVICE_REMOVED) ? service_idx : 0;
}

static __always_inline __u32 svc_match_mark(struct packet *pkt)
{
	struct mark_rule_input *input = mark_rule_input_scratch();
	struct service *service;
	__u32 service_idx;

	if (!input)
		return 0;
	*input = (struct mark_rule_input){
		.ifindex = pkt->ingress,
		.source_port = bpf_ntohs(pkt->source_port),
		.destination_port = bpf_ntohs(pkt->destination_port),
		.protocol = pkt->protocol,
		.family = pkt_is_ipv6(pkt) ? 6 : 4,
	};
	if (pkt_is_ipv6(pkt)) {
		__builtin_memcpy(input->source, &pkt->ip6->saddr, sizeof(input->source));
		__builtin_memcpy(input->destination, &pkt->ip6->daddr, sizeof(input->destination));
	} else {
		input->source[0] = pkt->ip->saddr;
		input->destination[0] = pkt->ip->daddr;
	}
	service_idx = svc_lookup_by_rules(input);
	service = TABLE_AT(services, service_idx);
	if (!service_idx || !service)
		return 0;
	pkt->keep_port = service->persistence != 0;
	return service_idx;
}

static __always_inline bool svc_is_ftp_data_port(__u8 protocol, __u16 destination_port)
{
	__u32 port = bpf_ntohs(destination_port);

	return config.features & FEATURE_FTP && protocol == IPPROTO_TCP &&
	       (port == FTP_DATA_PORT || port >= PRIVILEGED_PORTS);
}

/*
 * The service or server at the endpoint's address with another port; port 0: all ports. The endpoint is not
 * changed.
 */
static __always_inline __u32 endpoint_lookup_port(struct endpoint *ep, __u32 family, __u16 port)
{
	__u16 saved_port = ep->port;
	__u32 index;

	if (family == FAMILY_IPV6) {
		ep->port = port;
		index = endpoint_lookup6(ep);
		ep->port = saved_port;
		return index;
	}
	return ep->is_server
		       ? nat_lookup_real(endpoint_key4(ep->address.word[0], port, ep->protocol))
		       : svc_lookup(endpoint_key4(ep->address.word[0], port, ep->protocol));
}

/*
 * FTP's data connections belong to the service of port 21; next, services of all ports. Both need
 * persistence.
 */
__noinline int svc_lookup_wildcard(struct endpoint *ep, __u32 family)
{
	struct service *service;
	__u32 service_idx = 0;

	if (!ep)
		return 0;
	if (svc_is_ftp_data_port(ep->protocol, ep->port))
		service_idx = endpoint_lookup_port(ep, family, bpf_htons(FTP_PORT));
	if (!service_idx && config.features & FEATURE_ALL_PORTS)
		service_idx = endpoint_lookup_port(ep, family, 0);
	service = TABLE_AT(services, service_idx);
	return service_idx && service && service->persistence ? service_idx : 0;
}

static __always_inline __u32 svc_match_wildcard4(struct packet *pkt)
{
	struct endpoint *ep = endpoint_scratch();

	if (!ep)
		return 0;
	*ep = (struct endpoint){
		.address = { { pkt->ip->daddr } },
		.port = pkt->destination_port,
		.protocol = pkt->protocol,
	};
	return svc_lookup_wildcard(ep, FAMILY_IPV4);
}

/*
 * The kinds of services that a server may belong to. A client port may have an entry in several of them, so a reply
 * tries those first that know which port of the server the client has used.
 */
enum server_kind {
	SERVERS_EXACT, /* of its address and port */
	SERVERS_MARKS, /* of firewall marks */
	SERVERS_PORTS, /* of all its ports */
	SERVERS_FTP,   /* of FTP's data */
	SERVERS_KINDS,
};

/* The first NAT server of this kind at the endpoint, as Java enters them; 0: none. */
__noinline int nat_first_real_of_kind(struct endpoint *ep, __u32 family, __u32 kind)
{
	__u8 protocol;
	int real_idx;

	if (!ep)
		return 0;
	if (kind == SERVERS_EXACT)
		return endpoint_lookup_port(ep, family, ep->port);
	if (kind == SERVERS_PORTS)
		return config.features & FEATURE_ALL_PORTS ? endpoint_lookup_port(ep, family, 0)
							   : 0;
	protocol = ep->protocol;
	if (kind == SERVERS_FTP)
		return config.features & FEATURE_FTP && protocol == IPPROTO_TCP
			       ? endpoint_lookup_port(ep, family, bpf_htons(FTP_PORT))
			       : 0;
	if (!(config.features & FEATURE_MARK_RULES))
		return 0;
	ep->protocol = 0;
	real_idx = endpoint_lookup_port(ep, family, 0);
	ep->protocol = protocol;
	return real_idx;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * wildcard: services of more than one address, port or protocol
 * (docs/development/ipvs.md#which-service-takes-a-packet).
 *
 * in:       the packet's addresses, ports, protocol, device
 * out:      a service's number, or 0; own_port; for a reply the first of NAT's servers, or 0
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
struct rule_input {
	__u32 source[4];
	__u32 destination[4];
	__u32 ifindex; /* 0: not known */
	__u16 source_port;
	__u16 destination_port;
	__u8 protocol;
	__u8 family;
};

static __always_inline int differs(__u32 a[4], __u32 b[4], __u32 mask[4])
{
	return ((a[0] ^ b[0]) & mask[0]) | ((a[1] ^ b[1]) & mask[1]) | ((a[2] ^ b[2]) & mask[2]) |
	       ((a[3] ^ b[3]) & mask[3]);
}

static __always_inline int fits(struct rule *r, struct rule_input *q)
{
	if (r->family != q->family || (r->protocol && r->protocol != q->protocol))
		return 0;
	if (r->ifindex && q->ifindex && r->ifindex != q->ifindex)
		return 0;
	if (q->source_port < r->source_ports[0] || q->source_port > r->source_ports[1])
		return 0;
	if (q->destination_port < r->destination_ports[0] ||
	    q->destination_port > r->destination_ports[1])
		return 0;
	return !differs(q->source, r->source, r->source_mask) &&
	       !differs(q->destination, r->destination, r->destination_mask);
}

/* The service of the first rule that matches; 0: none. */
__noinline int first_rule_match(struct rule_input *q)
{
	__u32 count = config.rules;

	if (!q)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < RULES; i++) {
		struct rule *r;
		__u32 number = i;

		if (i >= count)
			return 0;
		r = bpf_map_lookup_elem(&rules, &number);
		if (!r)
			return 0;
		if (fits(r, q))
			return READ(r->service) & (MAX_SERVICES - 1);
	}
	return 0;
}

static __always_inline struct rule_input *rule_input_space(void)
{
	return SCRATCH(SCRATCH_RULE_INPUT, struct rule_input);
}

/* The service by the match rules, unless it was removed. */
__noinline int service_by_rules(struct rule_input *q)
{
	__u32 number = q ? first_rule_match(q) : 0;
	struct service *service = AT(services, number);

	return number && service && !(service->flags & SERVICE_REMOVED) ? number : 0;
}

static __always_inline __u32 find_by_mark(struct packet *p)
{
	struct rule_input *q = rule_input_space();
	struct service *service;
	__u32 number;

	if (!q)
		return 0;
	*q = (struct rule_input){
		.ifindex = p->ingress,
		.source_port = bpf_ntohs(p->source_port),
		.destination_port = bpf_ntohs(p->destination_port),
		.protocol = p->protocol,
		.family = is_ipv6(p) ? 6 : 4,
	};
	if (is_ipv6(p)) {
		__builtin_memcpy(q->source, &p->ip6->saddr, sizeof(q->source));
		__builtin_memcpy(q->destination, &p->ip6->daddr, sizeof(q->destination));
	} else {
		q->source[0] = p->ip->saddr;
		q->destination[0] = p->ip->daddr;
	}
	number = service_by_rules(q);
	service = AT(services, number);
	if (!number || !service)
		return 0;
	p->own_port = service->persistence != 0;
	return number;
}

static __always_inline int is_ftp_data(__u8 protocol, __u16 destination_port)
{
	__u32 port = bpf_ntohs(destination_port);

	return config.features & FEATURE_FTP && protocol == IPPROTO_TCP &&
	       (port == FTP_DATA_PORT || port >= PRIVILEGED_PORTS);
}

/*
 * The service or server at the endpoint's address with another port; port 0: all ports. The endpoint is not
 * changed.
 */
static __always_inline __u32 find_at(struct endpoint *e, __u32 family, __u16 port)
{
	__u16 own = e->port;
	__u32 number;

	if (family == FAMILY_IPV6) {
		e->port = port;
		number = find_endpoint(e);
		e->port = own;
		return number;
	}
	return e->servers ? nat_find(endpoint_key(e->address.word[0], port, e->protocol)) :
			    service_find(endpoint_key(e->address.word[0], port, e->protocol));
}

/*
 * FTP's data connections belong to the service of port 21; next, services of all ports. Both need
 * persistence.
 */
__noinline int wildcard_service(struct endpoint *e, __u32 family)
{
	struct service *service;
	__u32 number = 0;

	if (!e)
		return 0;
	if (is_ftp_data(e->protocol, e->port))
		number = find_at(e, family, bpf_htons(FTP_PORT));
	if (!number && config.features & FEATURE_PORTS)
		number = find_at(e, family, 0);
	service = AT(services, number);
	return number && service && service->persistence ? number : 0;
}

static __always_inline __u32 find_wildcard4(struct packet *p)
{
	struct endpoint *e = endpoint_space();

	if (!e)
		return 0;
	*e = (struct endpoint){
		.address = { { p->ip->daddr } },
		.port = p->destination_port,
		.protocol = p->protocol,
	};
	return wildcard_service(e, FAMILY_IPV4);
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
__noinline int first_server(struct endpoint *e, __u32 family, __u32 kind)
{
	__u8 protocol;
	int number;

	if (!e)
		return 0;
	if (kind == SERVERS_EXACT)
		return find_at(e, family, e->port);
	if (kind == SERVERS_PORTS)
		return config.features & FEATURE_PORTS ? find_at(e, family, 0) : 0;
	protocol = e->protocol;
	if (kind == SERVERS_FTP)
		return config.features & FEATURE_FTP && protocol == IPPROTO_TCP
			       ? find_at(e, family, bpf_htons(FTP_PORT))
			       : 0;
	if (!(config.features & FEATURE_RULES))
		return 0;
	e->protocol = 0;
	number = find_at(e, family, 0);
	e->protocol = protocol;
	return number;
}

#endif

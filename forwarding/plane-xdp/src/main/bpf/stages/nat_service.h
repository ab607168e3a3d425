/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * nat_service: the virtual address and port that a NAT server's reply is sent from.
 *
 * in:       the client's and the server's address and port, the server's number
 * out:      the virtual address and port
 * maps:     askers (read, write), services, reals, rules (read)
 * verdicts: none
 *
 * Only services by firewall mark have more than one address. For them each request stores its
 * destination in `askers`, which drops the least recently used. After that the match rules tell, if
 * they name a single address; if not, the client's next packet stores it again.
 */
#ifndef SLUICE_NAT_SERVICE_H
#define SLUICE_NAT_SERVICE_H

#include "../include/cursor.h"
#include "../include/maps.h"
#include "service.h"

/* client of a NAT server -> the virtual address and port it connected to; programs. */
#define ASKERS 65536
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, ASKERS);
	__type(key, struct nat_client);
	__type(value, struct virtual_endpoint);
} askers SEC(".maps");

/* Services whose servers have other ports than the service, or several. */
#define WILDCARDS (FEATURE_RULES | FEATURE_PORTS | FEATURE_FTP)

struct nat_lookup {
	struct nat_client key;
	struct virtual_endpoint vip;
};

static __always_inline struct nat_lookup *nat_lookup_space(void)
{
	return SCRATCH(SCRATCH_NAT_LOOKUP, struct nat_lookup);
}

/*
 * The server's port for packets to this port of the service: the same if the server has none of its
 * own, or if a persistent service has another one (docs/development/ipvs.md#persistence).
 */
static __always_inline __u16 server_port(struct service *service, struct real *real, __u16 port)
{
	return !real->port || (service->persistence && service->port != port) ? port : real->port;
}

/* A key for a map may come from a map, and not from who calls: before Linux 6.7 the verifier takes no other. */
__noinline int store_vip(void)
{
	struct nat_lookup *a = nat_lookup_space();
	struct virtual_endpoint *found;

	if (!a)
		return 0;
	found = bpf_map_lookup_elem(&askers, &a->key);
	if (found && found->port == a->vip.port && same_address(&found->address, &a->vip.address))
		return 0;
	return bpf_map_update_elem(&askers, &a->key, &a->vip, BPF_ANY);
}

/* Fills in all but the server and its port. */
static __always_inline void describe_request(struct nat_lookup *a, struct packet *p)
{
	__builtin_memset(a, 0, sizeof(*a));
	if (is_ipv6(p)) {
		a->key.client = *address_of(&p->ip6->saddr);
		a->vip.address = *address_of(&p->ip6->daddr);
	} else {
		a->key.client.word[0] = p->ip->saddr;
		a->vip.address.word[0] = p->ip->daddr;
	}
	a->key.client_port = p->source_port;
	a->key.protocol = p->protocol;
	a->vip.port = p->destination_port;
}

/* Stores the destination of a request, once its server is known. */
static __always_inline void remember_vip(struct packet *p)
{
	__u32 number = p->service;
	struct service *service = AT(services, number);
	struct nat_lookup *a = nat_lookup_space();

	if (!a || !service || !service->mark || p->real->method != METHOD_NAT)
		return;
	describe_request(a, p);
	a->key.real = p->real_number;
	a->key.server_port = server_port(service, p->real, p->destination_port);
	store_vip();
}

/* Does the rule name a single address, and a single port, unless the server's port tells which it was? */
static __always_inline int names_one_vip(struct rule *r, int own_port)
{
	__u32 *mask = r->destination_mask;

	if (r->family == 6 && ~(mask[1] & mask[2] & mask[3]))
		return 0;
	return !~mask[0] && (own_port || r->destination_ports[0] == r->destination_ports[1]);
}

/*
 * Adds the address of a rule that the client's packets match. 0: there is more than one. vip.port 0: none
 * yet. A function of its own, so that it is verified once for all rules.
 */
__noinline int add_rule_vip(struct nat_lookup *a, struct rule *r, int own_port)
{
	struct rule_input *q = rule_input_space();
	struct address *to;
	__u16 port;

	if (!a || !q || !r)
		return 0;
	to = (struct address *)r->destination;
	port = own_port ? a->key.server_port : bpf_htons(r->destination_ports[0]);
	*q = (struct rule_input){
		.source_port = bpf_ntohs(a->key.client_port),
		.destination_port = bpf_ntohs(port),
		.protocol = a->key.protocol,
		.family = r->family, /* the service's */
	};
	__builtin_memcpy(q->source, &a->key.client, sizeof(q->source));
	__builtin_memcpy(q->destination, to, sizeof(q->destination));
	if (!fits(r, q))
		return 1;
	if (!names_one_vip(r, own_port))
		return 0;
	if (a->vip.port && (a->vip.port != port || !same_address(&a->vip.address, to)))
		return 0;
	a->vip.address = *to;
	a->vip.port = port;
	return 1;
}

/* The single address that the service's rules give for this client; 0: none, or several. */
static __always_inline int vip_by_rules(struct nat_lookup *a, __u32 service, int own_port)
{
	__u32 count = config.rules;

	if (!a)
		return 0;
	a->vip.port = 0;
#pragma nounroll
	for (__u32 i = 0; i < RULES && i < count; i++) {
		__u32 number = i;
		struct rule *r = bpf_map_lookup_elem(&rules, &number);

		if (!r)
			return 0;
		if (READ(r->service) == service && !add_rule_vip(a, r, own_port))
			return 0;
	}
	return a->vip.port != 0;
}

/* Finds the virtual address and port of the client's connection; 0: unknown, so this is no reply. */
__noinline int find_vip(__u32 number)
{
	struct nat_lookup *a = nat_lookup_space();
	struct real *real = AT(reals, number);
	struct service *service;
	struct virtual_endpoint *found;
	int own_port;

	if (!a || !real)
		return 0;
	a->key.real = number;
	number = real->service;
	service = AT(services, number);
	if (!service)
		return 0;
	if (service->mark) {
		own_port = service->persistence || !real->port;
		if (!own_port && a->key.server_port != real->port)
			return 0;
		found = bpf_map_lookup_elem(&askers, &a->key);
		if (!found)
			return vip_by_rules(a, number, own_port);
		a->vip = *found;
		return 1;
	}
	a->vip.address = service->address;
	/* A service of many ports leaves the port as it is. */
	a->vip.port = service->port && a->key.server_port == real->port ? service->port
									: a->key.server_port;
	return 1;
}

#endif

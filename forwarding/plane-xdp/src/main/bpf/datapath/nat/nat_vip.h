/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * nat_vip: the virtual address and port that a NAT server's reply is sent from.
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
#ifndef SLUICE_NAT_VIP_H
#define SLUICE_NAT_VIP_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "../service/service.h"

/* client of a NAT server -> the virtual address and port it connected to; programs. */
#define MAX_NAT_CLIENTS 65536
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, MAX_NAT_CLIENTS);
	__type(key, struct nat_client);
	__type(value, struct virtual_endpoint);
} askers SEC(".maps");

/* Services whose servers have other ports than the service, or several. */
#define WILDCARD_FEATURES (FEATURE_MARK_RULES | FEATURE_ALL_PORTS | FEATURE_FTP)

struct nat_lookup {
	struct nat_client key;
	struct virtual_endpoint vip;
};

static __always_inline struct nat_lookup *nat_lookup_scratch(void)
{
	return SCRATCH(SCRATCH_NAT_LOOKUP, struct nat_lookup);
}

/*
 * The server's port for packets to this port of the service: the same if the server has none of its
 * own, or if a persistent service has another one (docs/development/ipvs.md#persistence).
 */
static __always_inline __u16 nat_server_port(struct service *service, struct real *real, __u16 port)
{
	return !real->port || (service->persistence && service->port != port) ? port : real->port;
}

/* A key for a map may come from a map, and not from who calls: before Linux 6.7 the verifier takes no other. */
__noinline int nat_store_vip(void)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct virtual_endpoint *found;

	if (!nat)
		return 0;
	found = bpf_map_lookup_elem(&askers, &nat->key);
	if (found && found->port == nat->vip.port && addr_equal(&found->address, &nat->vip.address))
		return 0;
	return bpf_map_update_elem(&askers, &nat->key, &nat->vip, BPF_ANY);
}

/* Fills in all but the server and its port. */
static __always_inline void nat_lookup_init(struct nat_lookup *nat, struct packet *pkt)
{
	__builtin_memset(nat, 0, sizeof(*nat));
	if (pkt_is_ipv6(pkt)) {
		nat->key.client = *addr_from_in6(&pkt->ip6->saddr);
		nat->vip.address = *addr_from_in6(&pkt->ip6->daddr);
	} else {
		nat->key.client.word[0] = pkt->ip->saddr;
		nat->vip.address.word[0] = pkt->ip->daddr;
	}
	nat->key.client_port = pkt->source_port;
	nat->key.protocol = pkt->protocol;
	nat->vip.port = pkt->destination_port;
}

/* Stores the destination of a request, once its server is known. */
static __always_inline void nat_track_vip(struct packet *pkt)
{
	__u32 service_idx = pkt->service_idx;
	struct service *service = TABLE_AT(services, service_idx);
	struct nat_lookup *nat = nat_lookup_scratch();

	if (!nat || !service || !service->mark || pkt->real->method != METHOD_NAT)
		return;
	nat_lookup_init(nat, pkt);
	nat->key.real_idx = pkt->real_idx;
	nat->key.server_port = nat_server_port(service, pkt->real, pkt->destination_port);
	nat_store_vip();
}

/* Does the rule name a single address, and a single port, unless the server's port tells which it was? */
static __always_inline bool nat_rule_has_single_vip(struct mark_rule *rule, bool keep_port)
{
	__u32 *mask = rule->destination_mask;

	if (rule->family == 6 && ~(mask[1] & mask[2] & mask[3]))
		return false;
	return !~mask[0] && (keep_port || rule->destination_ports[0] == rule->destination_ports[1]);
}

/*
 * Adds the address of a rule that the client's packets match. 0: there is more than one. vip.port 0: none
 * yet. A function of its own, so that it is verified once for all rules.
 */
__noinline int nat_add_rule_vip(struct nat_lookup *nat, struct mark_rule *rule, int keep_port)
{
	struct mark_rule_input *input = mark_rule_input_scratch();
	struct address *to;
	__u16 port;

	if (!nat || !input || !rule)
		return 0;
	to = (struct address *)rule->destination;
	port = keep_port ? nat->key.server_port : bpf_htons(rule->destination_ports[0]);
	*input = (struct mark_rule_input){
		.source_port = bpf_ntohs(nat->key.client_port),
		.destination_port = bpf_ntohs(port),
		.protocol = nat->key.protocol,
		.family = rule->family, /* the service's */
	};
	__builtin_memcpy(input->source, &nat->key.client, sizeof(input->source));
	__builtin_memcpy(input->destination, to, sizeof(input->destination));
	if (!mark_rule_matches(rule, input))
		return 1;
	if (!nat_rule_has_single_vip(rule, keep_port))
		return 0;
	if (nat->vip.port && (nat->vip.port != port || !addr_equal(&nat->vip.address, to)))
		return 0;
	nat->vip.address = *to;
	nat->vip.port = port;
	return 1;
}

/* The single address that the service's rules give for this client; 0: none, or several. */
static __always_inline bool nat_vip_from_rules(struct nat_lookup *nat, __u32 service_idx,
					       bool keep_port)
{
	__u32 count = config.rule_count;

	if (!nat)
		return false;
	nat->vip.port = 0;
#pragma nounroll
	for (__u32 i = 0; i < MAX_MARK_RULES && i < count; i++) {
		__u32 rule_idx = i;
		struct mark_rule *rule = bpf_map_lookup_elem(&rules, &rule_idx);

		if (!rule)
			return false;
		if (READ_ONCE(rule->service_idx) == service_idx &&
		    !nat_add_rule_vip(nat, rule, keep_port))
			return false;
	}
	return nat->vip.port != 0;
}

/* Finds the virtual address and port of the client's connection; 0: unknown, so this is no reply. */
__noinline int nat_find_vip(__u32 index)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct real *real = TABLE_AT(reals, index);
	struct service *service;
	struct virtual_endpoint *found;
	bool keep_port;

	if (!nat || !real)
		return 0;
	nat->key.real_idx = index;
	index = real->service_idx;
	service = TABLE_AT(services, index);
	if (!service)
		return 0;
	if (service->mark) {
		keep_port = service->persistence || !real->port;
		if (!keep_port && nat->key.server_port != real->port)
			return 0;
		found = bpf_map_lookup_elem(&askers, &nat->key);
		if (!found)
			return nat_vip_from_rules(nat, index, keep_port);
		nat->vip = *found;
		return 1;
	}
	nat->vip.address = service->address;
	/* A service of many ports leaves the port as it is. */
	nat->vip.port = service->port && nat->key.server_port == real->port ? service->port
									    : nat->key.server_port;
	return 1;
}

#endif

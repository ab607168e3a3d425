/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * service: the virtual service at the packet's destination.
 *
 * in:       destination address and port, protocol
 * out:      service
 * maps:     service_table, nat_table, rules, services, reals, loads (read)
 * verdicts: no_service
 *
 * Order, as in IPVS: firewall mark, exact, FTP, all ports. endpoint.h has the look-ups, wildcard.h all
 * but the exact match.
 */
#ifndef SLUICE_SERVICE_H
#define SLUICE_SERVICE_H

#include "endpoint.h"
#include "wildcard.h"

static __always_inline __u32 find_service6(struct packet *p)
{
	struct endpoint *e = endpoint_space();

	if (!e)
		return VERDICT_BROKEN;
	*e = (struct endpoint){
		.address = *address_of(&p->ip6->daddr),
		.port = p->destination_port,
		.protocol = p->protocol,
	};
	p->service = 0;
	p->own_port = 0;
	if (config.features & FEATURE_RULES)
		p->service = find_by_mark(p);
	if (!p->service)
		p->service = find_endpoint(e);
	if (!p->service && config.features & (FEATURE_FTP | FEATURE_PORTS)) {
		p->service = wildcard_service(e, FAMILY_IPV6);
		p->own_port = 1;
	}
	return p->service ? STAGE_OK : VERDICT_NO_SERVICE;
}

static __always_inline __u32 find_service(struct packet *p)
{
	__u64 key = endpoint_key(p->ip->daddr, p->destination_port, p->protocol);
	__u32 service = 0;

	p->own_port = 0;
	if (config.features & FEATURE_RULES)
		service = find_by_mark(p);
	if (!service)
		service = service_find(key);
	if (!service && config.features & (FEATURE_FTP | FEATURE_PORTS)) {
		service = find_wildcard4(p);
		p->own_port = 1;
	}
	if (!service)
		return VERDICT_NO_SERVICE;
	p->service = service;
	return STAGE_OK;
}

#endif

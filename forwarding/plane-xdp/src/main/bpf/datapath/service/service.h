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

static __always_inline __u32 svc_match6(struct packet *pkt)
{
	struct endpoint *ep = endpoint_scratch();

	if (!ep)
		return VERDICT_BROKEN;
	*ep = (struct endpoint){
		.address = *addr_from_in6(&pkt->ip6->daddr),
		.port = pkt->destination_port,
		.protocol = pkt->protocol,
	};
	pkt->service_idx = 0;
	pkt->keep_port = 0;
	if (config.features & FEATURE_MARK_RULES)
		pkt->service_idx = svc_match_mark(pkt);
	if (!pkt->service_idx)
		pkt->service_idx = endpoint_lookup6(ep);
	if (!pkt->service_idx && config.features & (FEATURE_FTP | FEATURE_ALL_PORTS)) {
		pkt->service_idx = svc_lookup_wildcard(ep, FAMILY_IPV6);
		pkt->keep_port = 1;
	}
	return pkt->service_idx ? VERDICT_CONTINUE : VERDICT_NO_SERVICE;
}

static __always_inline __u32 svc_match4(struct packet *pkt)
{
	__u64 key = endpoint_key4(pkt->ip->daddr, pkt->destination_port, pkt->protocol);
	__u32 service_idx = 0;

	pkt->keep_port = 0;
	if (config.features & FEATURE_MARK_RULES)
		service_idx = svc_match_mark(pkt);
	if (!service_idx)
		service_idx = svc_lookup(key);
	if (!service_idx && config.features & (FEATURE_FTP | FEATURE_ALL_PORTS)) {
		service_idx = svc_match_wildcard4(pkt);
		pkt->keep_port = 1;
	}
	if (!service_idx)
		return VERDICT_NO_SERVICE;
	pkt->service_idx = service_idx;
	return VERDICT_CONTINUE;
}

#endif

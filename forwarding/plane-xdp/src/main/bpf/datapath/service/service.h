/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * service: finds the virtual service that a packet is addressed to.
 *
 * This is the stage after parsing on the slow path of both hooks (packet/pipeline.h). svc_match4() and svc_match6() set
 * pkt->service_idx and return VERDICT_CONTINUE, or return VERDICT_NO_SERVICE. They also set pkt->keep_port if NAT must
 * leave the destination port unchanged.
 *
 * in:       the destination address and port, and the protocol
 * out:      service_idx, keep_port
 * maps:     service_table, nat_table, rules, services, reals, loads (read)
 * verdicts: no_service
 *
 * Several services may match a packet. As in IPVS, the first match in this order wins:
 * 1. A firewall mark service, by its match rules.
 * 2. The service with exactly this address, port and protocol.
 * 3. An FTP service at this address, if the port may be one of its data ports.
 * 4. An all-ports service (port 0) at this address.
 *
 * endpoint_lookup.h has the hash table lookup for the exact match, and wildcard.h has the other three kinds.
 */
#ifndef SLUICE_SERVICE_H
#define SLUICE_SERVICE_H

#include "endpoint_lookup.h"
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

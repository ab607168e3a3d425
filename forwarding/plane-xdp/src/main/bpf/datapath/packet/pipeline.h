/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * pipeline: the slow path, which takes a packet through all stages from parsing to rewriting.
 *
 * The first program at each hook (XDP or tc) is the fast path (hooks/fast_path.h), which handles only common packets.
 * It tail-calls the slow path for all others, such as fragments, packets with IP options, and the first packet of a UDP
 * flow. The XDP and tc programs then both call slow_process(), which is compiled once per address family. That function
 * returns a verdict, by which the hook sends the packet, passes it to the host's stack, or drops it.
 *
 * The stages communicate through struct packet. A stage returns VERDICT_CONTINUE to go on, or a verdict that ends the
 * processing. Packets take these routes, where each stage has a header file of the same name:
 *
 *   a client's request:    parse -> service -> conn_stage (-> schedule, for a new connection) -> rewrite
 *   a NAT server's reply:  parse -> nat_reply -> rewrite
 *   a later fragment:      parse -> fragment -> rewrite
 *   an ICMP error:         parse -> icmp4 or icmp6, which the hook runs as a separate program
 */
#ifndef SLUICE_PIPELINE_H
#define SLUICE_PIPELINE_H

#include "../conn/conn_stage.h"
#include "fragment.h"
#include "parse_to_scratch.h"
#include "parse.h"
#include "../nat/nat_reply.h"
#include "../fnat/lport_lookup.h"
#include "../synproxy/synproxy_nat.h"
#include "../sync/sync_record.h"
#include "rewrite.h"
#include "../service/service.h"
#include "trace.h"

/*
 * Returns whether to check if the packet is a NAT server's reply. `verdict` is the result of the service lookup. A
 * packet that matches no service may be a reply. So may a packet that matches a firewall mark rule, and as in IPVS the
 * check for a reply then takes precedence.
 */
static __always_inline bool slow_may_be_reply(struct packet *pkt, __u32 verdict)
{
	__u32 service_idx = pkt->service_idx;
	struct service *service;

	if (!config.nat_servers || verdict != VERDICT_CONTINUE)
		return config.nat_servers && verdict == VERDICT_NO_SERVICE;
	if (!(config.features & FEATURE_MARK_RULES))
		return false;
	service = TABLE_AT(services, service_idx);
	return service && service->mark;
}

/*
 * Returns whether a MAC address belongs to another director, or to a bridge of this director's containers. `head` holds
 * its first four bytes and `tail` its last two, in the byte order of the frame.
 */
__noinline int slow_is_director_mac(__u32 head, __u32 tail)
{
	/* The MACs are a list in the trie `access`. The prefix length covers the 32-bit list index and the MAC. */
	struct access_key key = { .bits = 32 + 48,
				  .service_idx = DIRECTOR_MACS,
				  .address = { head, tail } };

	return !!map_lookup(&access, &key);
}

/*
 * Returns whether the frame was sent by another director. With direct routing, only the source MAC shows that another
 * director has already chosen this host as the real server. Such a packet must go to the host's stack. If it were
 * forwarded again, it could loop between the directors.
 */
static __always_inline bool slow_is_from_director(struct packet *pkt)
{
	__u16 *source = (__u16 *)pkt->eth->h_source;

	return slow_is_director_mac(source[0] | (__u32)source[1] << 16, source[2]);
}

/*
 * Returns whether a container on this host has sent the frame, to the MAC address of its bridge. Another host could not
 * reply to the container's private address, so the packet stays on this host, like that of a local program.
 */
static __always_inline bool slow_is_from_container(struct packet *pkt)
{
	__u16 *destination = (__u16 *)pkt->eth->h_dest;

	return slow_is_director_mac(destination[0] | (__u32)destination[1] << 16, destination[2]);
}

/* Returns whether this director has forwarded the flow's SYN to a server on another host within the last 1/16 s. */
__noinline int slow_was_just_forwarded(struct conn_request *req)
{
	struct real *real;
	struct conn_ref ref;
	__u32 meta;

	if (!req || !conn_find_ref(&req->flow, &ref))
		return 0;
	meta = READ_ONCE(ref.conn->meta);
	real = TABLE_AT(reals, meta & REAL_MASK);
	return real && state_is_half_open(conn_state(meta)) &&
	       !(real_hop(real)->flags & HOP_LOCAL) &&
	       time_is_within(READ_ONCE(ref.conn->last_seen), req->flow.now,
			      config.half_second / 8);
}

/*
 * Returns the verdict for a packet from another director. That is normally VERDICT_NO_SERVICE, which passes the packet
 * to the local server.
 *
 * The exception is a SYN that this director has just forwarded. A director that has just booted does not have the VIP
 * yet, and routes the SYN back if IP forwarding is on. If the local server accepted that connection, it would break as
 * soon as the other director gets the VIP. So the SYN is dropped, and the client retransmits it.
 */
static __always_inline __u32 slow_director_verdict(struct packet *pkt)
{
	struct conn_request *req = conn_request_scratch();

	if (!req || pkt->event != EV_SYN)
		return VERDICT_NO_SERVICE;
	conn_request_init(req, pkt);
	return slow_was_just_forwarded(req) ? VERDICT_CONTENDED : VERDICT_NO_SERVICE;
}

/*
 * Checks whether the matched service applies to this packet. Returns VERDICT_CONTINUE if it does, and otherwise the
 * packet's verdict.
 *
 * If this director is also one of the service's real servers (SERVICE_LOCAL_SERVER), the service does not apply to
 * frames from other directors and from this host's containers. A service with SERVICE_BY_ROUTE applies only while its
 * VIP is an address of this host, which a route lookup shows by the result NOT_FWDED. If IP forwarding is off, the
 * lookup gives no result, and the packet is dropped. The stack would either drop it too or, if the VIP has just been
 * added, reset its connection.
 */
static __always_inline __u32 slow_check_service_active(struct packet *pkt)
{
	__u32 service_idx = pkt->service_idx;
	struct service *service = TABLE_AT(services, service_idx);
	int routing;

	if (!service || !(service->flags & (SERVICE_BY_ROUTE | SERVICE_LOCAL_SERVER)))
		return VERDICT_CONTINUE;
	if (service->flags & SERVICE_LOCAL_SERVER) {
		if (slow_is_from_director(pkt))
			return slow_director_verdict(pkt);
		return slow_is_from_container(pkt) ? VERDICT_NO_SERVICE : VERDICT_CONTINUE;
	}
	routing = route_query_kernel(pkt);
	if (routing == BPF_FIB_LKUP_RET_NOT_FWDED)
		return VERDICT_CONTINUE;
	return routing == BPF_FIB_LKUP_RET_FWD_DISABLED ? VERDICT_NO_ROUTE : VERDICT_NO_SERVICE;
}

/*
 * Returns whether a NAT server's packet that matches no connection is answered with an ICMP error. As in IPVS, that
 * happens only if the kernel would forward the packet. Packets for this host, such as responses to health checks, go to
 * the stack instead. So do packets from local processes to clients that have connected to them directly.
 */
static __always_inline bool slow_should_reject(struct packet *pkt, __u32 verdict)
{
	return verdict == VERDICT_UNSOLICITED && !ctx_is_egress(pkt->ctx) && *pkt_ttl(pkt) > 1 &&
	       route_query_kernel(pkt) != BPF_FIB_LKUP_RET_NOT_FWDED;
}

/*
 * Returns whether a packet that matches a service is really a full NAT reply. That can happen if a multi-port service,
 * such as FTP, has a VIP that is also a local address of full NAT.
 */
static __always_inline bool slow_is_fnat_reply_at_service(struct packet *pkt)
{
	if (!(config.features & FEATURE_FNAT) ||
	    !(pkt->keep_port || config.features & FEATURE_MARK_RULES))
		return false;
	return pkt_is_ipv6(pkt) ? lport_is_reply6(pkt->ctx) : lport_is_reply4(pkt->ctx);
}

/*
 * Finds the packet's service, connection and real server, and opens a new connection if necessary. Returns
 * VERDICT_CONTINUE for a request to a server, VERDICT_REPLY for a NAT server's reply, and otherwise the packet's
 * verdict.
 */
static __always_inline __u32 slow_find_conn(struct packet *pkt)
{
	__u32 verdict = VERDICT_NO_SERVICE, reply;

	/*
	 * A packet that is leaving this host may be a local server's reply, but is never a request to a service here.
	 */
	if (!ctx_is_egress(pkt->ctx))
		verdict = pkt_is_ipv6(pkt) ? svc_match6(pkt) : svc_match4(pkt);
	if (verdict == VERDICT_CONTINUE && slow_is_fnat_reply_at_service(pkt))
		return VERDICT_NO_SERVICE; /* the hook continues with PROGRAM_FNAT_REPLY */
	if (verdict == VERDICT_CONTINUE)
		verdict = slow_check_service_active(pkt);
	if (slow_may_be_reply(pkt, verdict)) {
		reply = nat_handle_reply(pkt);
		if (reply == VERDICT_CONTINUE && config.features & FEATURE_FNAT &&
		    synproxy_nat_save_reply_lport(pkt->real_idx, pkt->source_port))
			return VERDICT_NO_SERVICE; /* the hook continues with PROGRAM_FNAT_REPLY */
		if (reply == VERDICT_CONTINUE && frag_is_first(pkt))
			frag_track_first(pkt, NAT_SOURCE);
		if (reply == VERDICT_CONTINUE)
			return VERDICT_REPLY;
		if (reply == VERDICT_UNSOLICITED && !slow_should_reject(pkt, reply))
			reply = VERDICT_NO_SERVICE;
		if (verdict == VERDICT_NO_SERVICE || reply == VERDICT_WITHHELD ||
		    reply == VERDICT_AWAITED)
			return reply;
	}
	if (verdict != VERDICT_CONTINUE)
		return verdict;
	verdict = conn_select_real(pkt);
	if (verdict != VERDICT_CONTINUE)
		return verdict;
	if (config.features & FEATURE_MARK_RULES)
		nat_track_vip(pkt);
	if (frag_is_first(pkt))
		frag_track_first(pkt, NAT_DESTINATION);
	return verdict;
}

/*
 * Returns whether the hook must tail-call the program that asks the kernel's conntrack about the packet, and prepares
 * that query. The packet may be a response to a connection that was opened from the VIP (conn/kernel_conntrack.h).
 */
static __always_inline bool slow_needs_kernel_ct(struct packet *pkt, __u32 verdict)
{
	struct conn_request *req = conn_request_scratch();

	return verdict == VERDICT_TRACKED && req && kernel_ct_prepare_query(pkt, req->flow.key);
}

/*
 * Runs all stages for one packet, and returns its verdict. The hook then rewrites the ports and the transport checksum
 * as pkt->nat says, and sends the packet.
 */
static __always_inline __u32 slow_process(struct packet *pkt)
{
	__u32 verdict = parse_packet(pkt);
	bool portless = verdict == VERDICT_FRAGMENT;

	if (portless) {
		verdict = frag_lookup(pkt);
	} else if (verdict == VERDICT_CONTINUE) {
		portless = pkt->event == EV_IPSEC;
		verdict = slow_find_conn(pkt);
	} else {
		return verdict;
	}
	if (verdict == VERDICT_REPLY)
		verdict = rewrite_prepare_reply(pkt);
	else if (verdict == VERDICT_CONTINUE)
		verdict = rewrite_request(pkt);
	if (portless && pkt->nat != NAT_TUNNEL)
		pkt->nat = NAT_NONE; /* later fragments, AH and ESP have no ports or transport checksum to rewrite */
	if (VERDICT_DROPS(verdict))
		stats_count_drop(verdict, pkt->service_idx);
	trace_packet(pkt);
	return verdict;
}

#endif

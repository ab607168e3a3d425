/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * pipeline: the stages of the full program, the same for both hooks:
 * parse -> service -> connection (-> schedule) -> rewrite; the hook sends the packet out.
 * A NAT server's reply: parse -> nat_reply -> rewrite.
 * A later fragment: parse -> fragment -> rewrite. An ICMP error: parse -> icmp.
 */
#ifndef SLUICE_PIPELINE_H
#define SLUICE_PIPELINE_H

#include "../conn/connection.h"
#include "fragment.h"
#include "headers.h"
#include "parse.h"
#include "../nat/nat_reply.h"
#include "../fnat/lport_lookup.h"
#include "../synproxy/synproxy_nat.h"
#include "../sync/sync_record.h"
#include "rewrite.h"
#include "../service/service.h"
#include "trace.h"

/*
 * A packet that matches a firewall mark's rule may be a server's reply, too; IPVS checks for
 * replies first.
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

/* Is this the MAC address of another director? Its first four and its last two bytes, as the frame has them. */
__noinline int slow_is_director_mac(__u32 head, __u32 tail)
{
	struct access_key key = { .bits = 32 + 48,
				  .service_idx = DIRECTOR_MACS,
				  .address = { head, tail } };

	return !!bpf_map_lookup_elem(&access, &key);
}

/*
 * With direct routing, only the source MAC shows that another director has already chosen this machine as the server.
 * Such a packet goes to the stack: forwarded again, it could circle between the directors.
 */
static __always_inline bool slow_is_from_director(struct packet *pkt)
{
	__u16 *source = (__u16 *)pkt->eth->h_source;

	return slow_is_director_mac(source[0] | (__u32)source[1] << 16, source[2]);
}

/* Have we just sent this SYN to a server on another machine? */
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
 * The verdict for a packet from another director. One that has just booted lacks the VIP, and routes our SYN back if
 * it forwards. Served here, that connection would break when the VIP arrives there. The client repeats a dropped SYN.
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
 * A service may be in force only while its address is local. Without forwarding the kernel does not say:
 * the packet is dropped, as the stack would drop it, or reset its connection if the address has just come.
 */
static __always_inline __u32 slow_check_service_active(struct packet *pkt)
{
	__u32 service_idx = pkt->service_idx;
	struct service *service = TABLE_AT(services, service_idx);
	int routing;

	if (!service || !(service->flags & (SERVICE_BY_ROUTE | SERVICE_LOCAL_SERVER)))
		return VERDICT_CONTINUE;
	if (service->flags & SERVICE_LOCAL_SERVER)
		return slow_is_from_director(pkt) ? slow_director_verdict(pkt) : VERDICT_CONTINUE;
	routing = route_query_kernel(pkt);
	if (routing == BPF_FIB_LKUP_RET_NOT_FWDED)
		return VERDICT_CONTINUE;
	return routing == BPF_FIB_LKUP_RET_FWD_DISABLED ? VERDICT_NO_ROUTE : VERDICT_NO_SERVICE;
}

/*
 * A server's packet of no connection gets an ICMP error only if the kernel would forward it, as in
 * IPVS. Packets to this machine, such as replies to health checks, go to the stack, and so do packets
 * of its own programs to clients that connected to them directly.
 */
static __always_inline bool slow_should_reject(struct packet *pkt, __u32 verdict)
{
	return verdict == VERDICT_UNSOLICITED && !ctx_is_egress(pkt->ctx) && *pkt_ttl(pkt) > 1 &&
	       route_query_kernel(pkt) != BPF_FIB_LKUP_RET_NOT_FWDED;
}

/* A service of many ports, such as FTP's, may be at a local address of full NAT. Replies are not its requests. */
static __always_inline bool slow_is_fnat_reply_at_service(struct packet *pkt)
{
	if (!(config.features & FEATURE_FNAT) ||
	    !(pkt->keep_port || config.features & FEATURE_MARK_RULES))
		return false;
	return pkt_is_ipv6(pkt) ? lport_is_reply6(pkt->ctx) : lport_is_reply4(pkt->ctx);
}

/*
 * Finds the connection: VERDICT_CONTINUE for a packet to a server, VERDICT_REPLY from a server, or another
 * verdict.
 */
static __always_inline __u32 slow_find_conn(struct packet *pkt)
{
	__u32 verdict = VERDICT_NO_SERVICE, reply;

	/* A packet that leaves this machine may be a reply, but not a request to a service here. */
	if (!ctx_is_egress(pkt->ctx))
		verdict = pkt_is_ipv6(pkt) ? svc_match6(pkt) : svc_match4(pkt);
	if (verdict == VERDICT_CONTINUE && slow_is_fnat_reply_at_service(pkt))
		return VERDICT_NO_SERVICE; /* on to PROGRAM_FNAT_REPLY */
	if (verdict == VERDICT_CONTINUE)
		verdict = slow_check_service_active(pkt);
	if (slow_may_be_reply(pkt, verdict)) {
		reply = nat_handle_reply(pkt);
		if (reply == VERDICT_CONTINUE && config.features & FEATURE_FNAT &&
		    synproxy_nat_save_reply_lport(pkt->real_idx, pkt->source_port))
			return VERDICT_NO_SERVICE; /* on to PROGRAM_FNAT_REPLY */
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

/* Is conntrack still to be asked whose packet it is? */
static __always_inline bool slow_needs_kernel_ct(struct packet *pkt, __u32 verdict)
{
	struct conn_request *req = conn_request_scratch();

	return verdict == VERDICT_TRACKED && req && kernel_ct_prepare_query(pkt, req->flow.key);
}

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
		pkt->nat = NAT_NONE; /* no ports, and no checksum above IP */
	if (VERDICT_DROPS(verdict))
		stats_count_drop(verdict, pkt->service_idx);
	trace_packet(pkt);
	return verdict;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * pipeline: the stages of the full program, the same for both hooks:
 * parse -> service -> connection (-> schedule) -> rewrite; the hook sends the packet out.
 * A NAT server's reply: parse -> nat_reply -> rewrite.
 * A later fragment: parse -> fragment -> rewrite. An ICMP error: parse -> icmp.
 */
#ifndef SLUICE_PIPELINE_H
#define SLUICE_PIPELINE_H

#include "connection.h"
#include "fragment.h"
#include "headers.h"
#include "parse.h"
#include "nat_reply.h"
#include "port_owner.h"
#include "proxied_nat.h"
#include "record.h"
#include "rewrite.h"
#include "service.h"
#include "trace.h"

/*
 * A packet that matches a firewall mark's rule may be a server's reply, too; IPVS checks for
 * replies first.
 */
static __always_inline int may_be_reply(struct packet *p, __u32 verdict)
{
	__u32 number = p->service;
	struct service *service;

	if (!config.nat || verdict != STAGE_OK)
		return config.nat && verdict == VERDICT_NO_SERVICE;
	if (!(config.features & FEATURE_RULES))
		return 0;
	service = AT(services, number);
	return service && service->mark;
}

/* Is this the MAC address of another director? Its first four and its last two bytes, as the frame has them. */
__noinline int is_director_mac(__u32 head, __u32 tail)
{
	struct access_key key = {.bits = 32 + 48, .service = DIRECTOR_MACS, .address = {head, tail}};

	return !!bpf_map_lookup_elem(&access, &key);
}

/*
 * With direct routing, only the source MAC shows that another director has already chosen this machine as the server.
 * Such a packet goes to the stack: forwarded again, it could circle between the directors.
 */
static __always_inline int is_from_director(struct packet *p)
{
	__u16 *source = (__u16 *)p->eth->h_source;

	return is_director_mac(source[0] | (__u32)source[1] << 16, source[2]);
}

/* Have we just sent this SYN to a server on another machine? */
__noinline int is_just_forwarded(struct opening *o)
{
	struct real *real;
	struct holder h;
	__u32 meta;

	if (!o || !find_holder(&o->flow, &h))
		return 0;
	meta = READ(h.conn->meta);
	real = AT(reals, meta & REAL_MASK);
	return real && is_half_open(state_of(meta)) && !(hop_of(real)->flags & HOP_LOCAL) &&
	       is_within(READ(h.conn->seen), o->flow.now, config.settle / 8);
}

/*
 * The verdict for a packet from another director. One that has just booted lacks the VIP, and routes our SYN back if
 * it forwards. Served here, that connection would break when the VIP arrives there. The client repeats a dropped SYN.
 */
static __always_inline __u32 verdict_from_director(struct packet *p)
{
	struct opening *o = opening_space();

	if (!o || p->event != EV_SYN)
		return VERDICT_NO_SERVICE;
	describe_opening(o, p);
	return is_just_forwarded(o) ? VERDICT_CONTENDED : VERDICT_NO_SERVICE;
}

/*
 * A service may be in force only while its address is local. Without forwarding the kernel does not say:
 * the packet is dropped, as the stack would drop it, or reset its connection if the address has just come.
 */
static __always_inline __u32 check_force(struct packet *p)
{
	__u32 number = p->service;
	struct service *service = AT(services, number);
	int routing;

	if (!service || !(service->flags & (SERVICE_BY_ROUTE | SERVICE_LOCAL_SERVER)))
		return STAGE_OK;
	if (service->flags & SERVICE_LOCAL_SERVER)
		return is_from_director(p) ? verdict_from_director(p) : STAGE_OK;
	routing = ask_routing(p);
	if (routing == BPF_FIB_LKUP_RET_NOT_FWDED)
		return STAGE_OK;
	return routing == BPF_FIB_LKUP_RET_FWD_DISABLED ? VERDICT_NO_ROUTE : VERDICT_NO_SERVICE;
}

/*
 * A server's packet of no connection gets an ICMP error only if the kernel would forward it, as in
 * IPVS. Packets to this machine, such as replies to health checks, go to the stack, and so do packets
 * of its own programs to clients that connected to them directly.
 */
static __always_inline int is_refused(struct packet *p, __u32 verdict)
{
	return verdict == VERDICT_UNSOLICITED && !hook_leaves(p->ctx) && *hops_left(p) > 1 &&
	       ask_routing(p) != BPF_FIB_LKUP_RET_NOT_FWDED;
}

/* A service of many ports, such as FTP's, may be at a local address of full NAT. Replies are not its requests. */
static __always_inline int is_return_at_service(struct packet *p)
{
	if (!(config.features & FEATURE_FULL) || !(p->own_port || config.features & FEATURE_RULES))
		return 0;
	return is_ipv6(p) ? is_return6(p->ctx) : is_return4(p->ctx);
}

/*
 * Finds the connection: STAGE_OK for a packet to a server, VERDICT_REPLY from a server, or another
 * verdict.
 */
static __always_inline __u32 find_owner(struct packet *p)
{
	__u32 verdict = VERDICT_NO_SERVICE, reply;

	/* A packet that leaves this machine may be a reply, but not a request to a service here. */
	if (!hook_leaves(p->ctx))
		verdict = is_ipv6(p) ? find_service6(p) : find_service(p);
	if (verdict == STAGE_OK && is_return_at_service(p))
		return VERDICT_NO_SERVICE; /* on to PROGRAM_RETURN */
	if (verdict == STAGE_OK)
		verdict = check_force(p);
	if (may_be_reply(p, verdict)) {
		reply = find_reply(p);
		if (reply == STAGE_OK && config.features & FEATURE_FULL &&
		    is_proxied_reply(p->real_number, p->source_port))
			return VERDICT_NO_SERVICE; /* on to PROGRAM_RETURN */
		if (reply == STAGE_OK && is_first_fragment(p))
			remember_fragment(p, NAT_SOURCE);
		if (reply == STAGE_OK)
			return VERDICT_REPLY;
		if (reply == VERDICT_UNSOLICITED && !is_refused(p, reply))
			reply = VERDICT_NO_SERVICE;
		if (verdict == VERDICT_NO_SERVICE || reply == VERDICT_WITHHELD || reply == VERDICT_AWAITED)
			return reply;
	}
	if (verdict != STAGE_OK)
		return verdict;
	verdict = find_connection(p);
	if (verdict != STAGE_OK)
		return verdict;
	if (config.features & FEATURE_RULES)
		remember_vip(p);
	if (is_first_fragment(p))
		remember_fragment(p, NAT_DESTINATION);
	return verdict;
}

/* Is conntrack still to be asked whose packet it is? */
static __always_inline int is_question(struct packet *p, __u32 verdict)
{
	struct opening *o = opening_space();

	return verdict == VERDICT_TRACKED && o && ask_tracked(p, o->flow.key);
}

static __always_inline __u32 run_pipeline(struct packet *p)
{
	__u32 verdict = read_headers(p);
	__u32 portless = verdict == VERDICT_FRAGMENT;

	if (portless) {
		verdict = find_first_fragment(p);
	} else if (verdict == STAGE_OK) {
		portless = p->event == EV_RELATED;
		verdict = find_owner(p);
	} else {
		return verdict;
	}
	if (verdict == VERDICT_REPLY)
		verdict = rewrite_reply(p);
	else if (verdict == STAGE_OK)
		verdict = rewrite(p);
	if (portless && p->nat != NAT_TUNNEL)
		p->nat = NAT_NONE; /* no ports, and no checksum above IP */
	if (VERDICT_DROPS(verdict))
		count_drop(verdict, p->service);
	trace(p);
	return verdict;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * nat_reply: recognises the replies of NAT servers.
 *
 * in:       source address and port, destination address and port
 * out:      real, service, the virtual address and port; the entry's state and time
 * maps:     nat_table, reals, loads, services, askers (read), conns, embryos, hints (read, write)
 * verdicts: no_service: not a reply; unsolicited: the same, and the server gets an ICMP error; withheld; awaited
 *
 * Connections are found by client and service only. The server's address and port lead to the services it
 * belongs to, and the reply is of the one in which this client has an entry with this server.
 * nat_service.h finds the virtual address, by what is in nat_lookup_space().
 */
#ifndef SLUICE_NAT_REPLY_H
#define SLUICE_NAT_REPLY_H

#include "../include/hook.h"
#include "nat_service.h"
#include "connection.h"
#include "fragment.h"
#include "redispatch_answer.h"

/*
 * With the SYN proxy, a client's SYN gets a cookie while its entry is in TIME_WAIT. A server's SYN-ACK then answers a
 * SYN that passed before a peer reported the end. It must not reopen the entry: the client repeats its SYN, accepts
 * the cookie, and would acknowledge a number that this server has never sent.
 */
static __always_inline int is_superseded_syn_ack(struct opening *o, __u32 meta, __u32 service)
{
	return o->event == EV_SYN && state_of(meta) == ST_TIME_WAIT && sends_cookies(service);
}

/* Does the client have an entry with this server, or await its answer? Sets the flow to the server's service. */
__noinline int is_reply_of(struct opening *o, __u32 number, __u32 service)
{
	struct conn *c;
	__u32 meta, now;

	if (!o || !find_vip(number))
		return 0;
	set_service(&o->flow, service);
	if (!ASKS && o->answer && is_awaited(o, number))
		return 1;
	now = o->flow.now;
	c = find_conn(MAIN, &o->flow, &meta);
	if (c && (meta & REAL_MASK) == number && !is_expired(meta, now - READ(c->seen))) {
		if (is_stale_end(o, c, meta) || is_superseded_syn_ack(o, meta, service))
			return 0;
		follow(c, meta, o->event, now, has_states(o->protocol), SIDE_SERVER);
		return 1;
	}
	if (!has_states(o->protocol))
		return 0;
	c = find_conn(EMBRYONIC, &o->flow, &meta);
	if (!c || (meta & REAL_MASK) != number || is_expired(meta, now - READ(c->seen)))
		return 0;
	o->ripe = is_young(next_state_of(c, SIDE_SERVER, state_of(meta), o->event));
	if (!o->ripe)
		follow(c, meta, o->event, now, 1, SIDE_SERVER);
	return 1;
}

/* Looks at the next servers. The number of the one with the client, or 0; `number` moves on. */
__noinline int find_among_next(struct opening *o, __u32 *number)
{
	__u32 at;

	if (!o || !number)
		return 0;
	at = *number;
	for_some_same (at, SAME_AT_A_TIME)
		if (is_reply_of(o, at, service_of(at)))
			return at;
	*number = at;
	return 0;
}

/* The client's server among those that the client's place remembers. */
__noinline int find_remembered(struct opening *o, __u32 number)
{
	if (!o)
		return 0;
#pragma nounroll
	for (int i = 0; i < HINTS; i++) {
		__u32 known = remembered_server(&o->flow, number, i);

		if (known && is_reply_of(o, known, service_of(known)))
			return known;
	}
	return 0;
}

/* The server's number, or 0. number: the first server with this address and port. */
__noinline int find_reply_server(struct opening *o, __u32 number)
{
	int found;

	if (!o)
		return 0;
	if (next_same(number)) {
		found = find_remembered(o, number);
		if (found)
			return found;
	}
#pragma nounroll
	for (int time = 0; time < SAME_TIMES && number; time++) {
		found = find_among_next(o, &number);
		if (found) {
			remember_server(&o->flow, found);
			return found;
		}
	}
	return 0;
}

/*
 * With SIP persistence a server's packet to a client may open a connection, as in IPVS (--pe sip). The
 * server's number, or 0.
 */
__noinline int open_by_server(struct opening *o, __u32 number)
{
	struct real *real = AT(reals, number);
	struct service *service;
	__u32 service_number, meta;
	struct lock *lock;

	/* With full NAT the packet's destination is no client. */
	if (!o || !real || o->protocol != IPPROTO_UDP || real->flags & (REAL_REMOVED | REAL_FULL))
		return 0;
	service_number = real->service;
	service = AT(services, service_number);
	if (!service || !(service->flags & SERVICE_SIP) || !find_vip(number))
		return 0;
	set_service(&o->flow, service_number);
	if (service->flags & SERVICE_ONE_PACKET)
		return number;
	lock = lock_key(&o->flow);
	if (!lock)
		return 0;
	if (!find_conn(MAIN, &o->flow, &meta))
		claim_conn(&o->flow, number, ST_UDP_NEW);
	unlock_key(lock);
	return number;
}

/* The packet's source as the key of a NAT server. */
static __always_inline struct endpoint *source_endpoint(struct packet *p)
{
	struct endpoint *e = endpoint_space();

	if (!e)
		return 0;
	*e = (struct endpoint){
		.port = p->source_port,
		.protocol = p->protocol,
		.servers = 1,
	};
	if (is_ipv6(p))
		e->address = *address_of(&p->ip6->saddr);
	else
		e->address.word[0] = p->ip->saddr;
	return e;
}

/*
 * The number of a server of a wildcard service, or 0. Sets `first` if there is any NAT server at this
 * address.
 */
static __always_inline int find_wildcard_reply(struct opening *o, __u32 *first)
{
	struct endpoint *e = endpoint_space();

	if (!o || !e || !first)
		return 0;
#pragma nounroll
	for (__u32 kind = SERVERS_MARKS; kind < SERVERS_KINDS; kind++) {
		__u32 at = first_server(e, o->flow.family, kind), number;

		if (!at)
			continue;
		*first = at;
		number = find_reply_server(o, at);
		if (number)
			return number;
	}
	return 0;
}

/* What the kernel's routing says of the packet. NOT_FWDED: it is for this machine, or has no route. */
static __always_inline int ask_routing(struct packet *p)
{
	struct bpf_fib_lookup *fib = fib_space();

	if (!fib)
		return BPF_FIB_LKUP_RET_NOT_FWDED;
	fib->family = p->family;
	fib->l4_protocol = p->protocol;
	fib->ifindex = p->ingress;
	if (is_ipv6(p)) {
		__builtin_memcpy(fib->ipv6_src, &p->ip6->saddr, sizeof(fib->ipv6_src));
		__builtin_memcpy(fib->ipv6_dst, &p->ip6->daddr, sizeof(fib->ipv6_dst));
	} else {
		fib->ipv4_src = p->ip->saddr;
		fib->ipv4_dst = p->ip->daddr;
	}
	return bpf_fib_lookup(p->ctx, fib, sizeof(*fib), 0);
}

/* Would the kernel send the packet on to another machine? */
static __always_inline int is_in_transit(struct packet *p)
{
	int routing = ask_routing(p);

	return routing != BPF_FIB_LKUP_RET_NOT_FWDED && routing != BPF_FIB_LKUP_RET_FWD_DISABLED;
}

/*
 * May the packet belong to a connection that a peer has yet to send? What this machine sends itself never waits: if it
 * is a server of many ports, that would hold back its health checks, and the sync that is awaited.
 */
static __always_inline int may_be_peers(struct packet *p)
{
	return !hook_leaves(p->ctx) && is_in_transit(p);
}

/* Does this NAT server's segment of an unknown connection wait for a record? */
__noinline int is_reply_awaited(struct opening *o, __u32 number)
{
	if (!o || o->protocol != IPPROTO_TCP || is_full_server(number))
		return 0;
	return is_reply_early((o->flow.key & CLIENT_MASK) | KEY_LOCK, o->flow.now, o->event);
}

/* Does the server get an ICMP error about a packet of no connection? */
static __always_inline int is_unsolicited(__u32 event)
{
	return config.knobs & KNOB_NAT_ICMP_SEND && event != EV_RST && event != EV_ABORT &&
	       event != EV_RELATED;
}

/* Fills in the client's flow. */
static __always_inline void describe_nat_reply(struct packet *p, struct opening *o,
					       struct nat_lookup *a)
{
	__builtin_memset(a, 0, sizeof(*a));
	if (is_ipv6(p))
		a->key.client = *address_of(&p->ip6->daddr);
	else
		a->key.client.word[0] = p->ip->daddr;
	a->key.client_port = p->destination_port;
	a->key.server_port = p->source_port;
	a->key.protocol = p->protocol;
	*o = (struct opening){
		.event = p->event,
		.protocol = p->protocol,
		.side = SIDE_SERVER,
	};
	make_flow(&o->flow, p->family, &a->key.client, p->destination_port, 0, clock_now());
}

/* Names service and server for the trace. */
static __always_inline __u32 withhold(struct packet *p, struct opening *o, __u32 number)
{
	p->real_number = number;
	p->service = o->flow.service;
	return VERDICT_WITHHELD;
}

static __always_inline __u32 find_reply(struct packet *p)
{
	struct endpoint *e = source_endpoint(p);
	struct opening *o = opening_space();
	struct nat_lookup *a = nat_lookup_space();
	__u32 first, number;

	if (!o || !e || !a)
		return VERDICT_BROKEN;
	first = is_ipv6(p) ? find_endpoint(e) :
			     nat_find(endpoint_key(p->ip->saddr, p->source_port, p->protocol));
	if (!first && !(config.features & WILDCARDS))
		return VERDICT_NO_SERVICE;
	describe_nat_reply(p, o, a);
	if (!ASKS && config.features & FEATURE_REDISPATCH)
		read_answer(p->ctx, o, 0);
	number = first ? find_reply_server(o, first) : 0;
	if (!number && config.features & WILDCARDS)
		number = find_wildcard_reply(o, &first);
	if (!first)
		return VERDICT_NO_SERVICE;
	if (!ASKS && o->answer == ANSWER_AWAITED) {
		if (screen_answer(o, number))
			return withhold(p, o, number);
		if (!is_reply_of(o, number, o->flow.service))
			number = 0;
	}
	if (number && o->ripe)
		promote(o);
	if (!number && config.features & FEATURE_CALLS)
		number = open_by_server(o, first);
	if (!number) {
		/*
		 * With full NAT its own programs decide. Another director's connections are awaited for seconds, so what
		 * is for this machine passes then: answers to health checks.
		 */
		if (is_migrating() && !is_full_server(first) && (config.knobs & KNOB_MIGRATING || may_be_peers(p)))
			return VERDICT_CONTENDED;
		if (is_synced() && is_reply_awaited(o, first) && may_be_peers(p))
			return VERDICT_AWAITED;
		p->nat_server = first;
		return is_unsolicited(p->event) ? VERDICT_UNSOLICITED : VERDICT_NO_SERVICE;
	}
	p->real_number = number;
	p->real = AT(reals, number);
	if (!p->real)
		return VERDICT_BROKEN;
	p->service = p->real->service;
	p->translated = &a->vip.address;
	p->new_address = a->vip.address.word[0];
	p->new_port = a->vip.port;
	return STAGE_OK;
}

#endif

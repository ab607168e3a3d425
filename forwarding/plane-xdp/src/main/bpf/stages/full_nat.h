/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * full_nat: requests get a source of ours, replies their client back.
 *
 * in:       a request that NAT has made ready for its server; a packet that is for nobody else here
 * out:      the packet from a local address and port; or to the client, as a reply of NAT
 * maps:     outgoings; those of local_port and nat_reply
 * verdicts: no_port, no_service (no reply of ours), no_connection, unsolicited, contended, awaited
 *
 * To the stages before, full NAT is NAT. What they send goes through PROGRAM_SOURCE at last, which changes its
 * source; what nobody wants comes to PROGRAM_RETURN, which looks whose port it is for. So packets of others pay
 * nothing for it.
 */
#ifndef SLUICE_FULL_NAT_H
#define SLUICE_FULL_NAT_H

#include "client_guard.h"
#include "connection_log.h"
#include "full_fragment.h"
#include "local_port.h"
#include "nat_reply.h"
#include "other_family.h"
#include "port_owner.h"
#include "proxied_nat.h"
#include "rewrite.h"
#include "segment.h"
#include "trace.h"

/*
 * The SYN proxy takes a server's SYN-ACK for a repetition until a side has ended the connection. That end may never
 * have passed here, as in a takeover. So if the packet of head_space() accepts another SYN than the original one, that
 * SYN counts as the client's reset.
 */
__noinline int note_unseen_end(HOOK_CTX *ctx, struct local_port *at)
{
	struct proxied_port *proxied = at && !either_has_ended(at) ? proxied_of(at) : 0;
	struct headers *h = head_space();
	struct tcphdr *tcp;

	if (!h || !proxied || !(proxied->state & PROXIED_OTHER_SYN) || is_stale_syn_ack(ctx, at))
		return 0;
	tcp = tcp_at(ctx, h->l4);
	/* The end lies below the new SYN, so that no acknowledgement of the new connection matches it. */
	if (tcp && tcp->ack && bpf_ntohl(tcp->ack_seq) != proxied->original_first)
		note_client_end(at, bpf_ntohl(tcp->ack_seq) - 3, clock_now());
	return 0;
}

/* Is the server's packet its answer to a SYN of the SYN proxy, and no refusal? */
static __always_inline int answers_proxy(struct local_port *at, __u32 event)
{
	struct proxied_port *proxied = at && (event == EV_SYN || event == EV_ACK) ? proxied_of(at) : 0;

	return proxied && !either_has_ended(at) && (event == EV_SYN || proxy_state(proxied) != PROXY_OPEN);
}

/* Notes what the server's packet, that of head_space(), says of the connection's end. */
__noinline int note_end(struct local_port *at)
{
	struct headers *h = head_space();

	if (!at || !h || h->protocol != IPPROTO_TCP)
		return 0;
	if (h->event == EV_FIN || h->event == EV_RST)
		note_server_end(at);
	if (h->event == EV_SYN && either_has_ended(at))
		begin_by_server(at, proxied_of(at));
	return 0;
}

/*
 * Writes down where the packet goes, for the program that changes its source. 0: its server has no full NAT. Numbers
 * only: the stack of the stages has no room for more.
 */
__noinline int prepare_source(__u32 number, __u32 verdict, __u32 fragment)
{
	struct outgoing *g = outgoing_space();
	struct opening *o = opening_space();
	struct headers *h = head_space();
	struct first *f = first_space();
	struct real *real = AT(reals, number);

	if (!g || !o || !h || !f || !real || !(real->flags & REAL_FULL) || verdict == VERDICT_LOCAL)
		return 0;
	if (sees_client(number) && (!h->l4 || !(is_proven(&o->flow) || port_of_flow(&o->flow))))
		return 0;
	g->flow = o->flow;
	g->real = number;
	g->l3 = h->l3;
	g->l4 = h->l4;
	g->headers = h->above;
	g->ip_bytes = h->ip_bytes;
	g->ifindex = hop_of(real)->ifindex;
	g->next = verdict == VERDICT_NEIGHBOUR ? number : 0;
	g->fragment = fragment;
	g->protocol = h->protocol;
	g->event = h->event;
	g->datagram = f->datagram;
	g->pieces = h->datagram;
	return 1;
}

/* Counts and traces a packet that is sent on, unless full NAT has yet to decide about it: count_outgoing(). */
__noinline int conclude_unless_full(__u32 number, __u32 verdict, __u32 fragment)
{
	struct outgoing *g = config.features & FEATURE_FULL ? outgoing_space() : 0;

	if (g)
		g->prepared = verdict != VERDICT_REPLY && prepare_source(number, verdict, fragment);
	if (!g || !g->prepared)
		conclude(verdict);
	return 0;
}

/* Is PROGRAM_SOURCE next? */
__noinline int take_prepared(void)
{
	struct outgoing *g = outgoing_space();

	if (!g || !g->prepared)
		return 0;
	g->prepared = 0;
	return 1;
}

/* Sets the pointers to headers whose places are known; 0: the packet has become shorter. */
static __always_inline int point_to(struct packet *p, __u32 l3, __u32 l4)
{
	p->eth = p->data;
	p->ip = p->data + (l3 & 0x1f);
	p->ip6 = p->data + (l3 & 0x1f);
	p->l4 = p->data + (l4 & 0x1ff);
	return (void *)(p->eth + 1) <= p->data_end &&
	       (is_ipv6(p) ? (void *)(p->ip6 + 1) : (void *)(p->ip + 1)) <= p->data_end &&
	       p->l4 + sizeof(struct udphdr) <= p->data_end;
}

/* The same packet again, whose pointers a helper has voided; 0: it has become shorter. */
static __always_inline int renew(struct packet *p)
{
	struct headers *h = head_space();
	HOOK_CTX *ctx = p->ctx;

	p->data = (void *)(long)ctx->data;
	p->data_end = (void *)(long)ctx->data_end;
	OPAQUE(p->data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p->data_end);
	return h && point_to(p, h->l3, h->l4);
}

static __always_inline __u32 place_of_segment(void)
{
	struct headers *h = head_space();

	return h ? h->l4 : 0;
}

/* Is the server of the packet's family? */
static __always_inline int is_like_client(struct outgoing *g, __u32 family)
{
	__u32 number = g->real;
	struct real *real = AT(reals, number);

	return !real || real->family == family;
}

/* The clients' family. */
static __always_inline __u32 family_of_service(__u32 number)
{
	struct service *service = AT(services, number);

	return service ? service->family : 0;
}

/* The port that the stages have sent the packet to. */
static __always_inline __u16 port_of_server(HOOK_CTX *ctx, __u32 l4)
{
	__u16 *ports = (void *)(long)ctx->data + (l4 & 0x1ff);

	return (void *)(ports + 2) <= (void *)(long)ctx->data_end ? ports[1] : 0;
}

/* The packet again, in another program; 0: it has become shorter. */
static __always_inline int resume(struct packet *p, struct outgoing *g)
{
	p->headers = g->headers;
	p->ip_bytes = g->ip_bytes;
	p->protocol = g->protocol;
	return point_to(p, g->l3, g->l4);
}

/* Linux begins the options of a SYN with MSS, SACK and timestamps. Reading these is faster than walking them. */
static __always_inline int read_usual_syn(HOOK_CTX *ctx, struct outgoing *g)
{
	struct tcphdr *tcp = tcp_at(ctx, g->l4);
	__u8 *option = (__u8 *)(tcp + 1);

	if (!tcp || tcp->doff != 10 || (void *)(option + 20) > (void *)(long)ctx->data_end ||
	    *(__u16 *)option != bpf_htons(TCP_OPTION_MSS << 8 | 4) || word32(option + 4) != bpf_htonl(0x0402080a))
		return 0;
	g->first = bpf_ntohl(tcp->seq);
	g->stamped = bpf_ntohl(word32(option + 8));
	return 1;
}

/* Reads the numbers of a SYN, by which its port may go on, and of a reset. */
static __always_inline void read_numbers(HOOK_CTX *ctx, struct outgoing *g)
{
	struct proof *proof = proof_space();
	struct segment *s;
	int proven;

	g->first = 0;
	g->stamped = 0;
	if (g->protocol != IPPROTO_TCP)
		return;
	proven = is_proven(&g->flow);
	if (proven)
		g->event = EV_SYN; /* to its server */
	if (g->event != EV_SYN && g->event != EV_RST)
		return;
	s = !proven && read_usual_syn(ctx, g) ? 0 : read_segment(ctx, g->l4);
	if (!s)
		return;
	g->first = proven && proof ? proof->first - 1 : s->first;
	g->stamped = s->stamped;
}

/* Makes the numbers those that the server counts by. What the checksum changes by; 0: nothing. */
static __always_inline __u32 count_for_server(HOOK_CTX *ctx, struct outgoing *g)
{
	struct segment *s = segment_space();
	struct local_port *at = AT(local_ports, g->place);
	struct proxied_port *proxied = g->local & GIVEN_PROXIED ? AT(proxied_ports, g->place) : 0;
	__u32 ends = g->event == EV_FIN || g->event == EV_RST;

	if (!s || !at || !g->l4 || g->protocol != IPPROTO_TCP || !(g->local & GIVEN_SLOW || ends))
		return 0;
	__builtin_memset(s, 0, sizeof(*s));
	s->sequence = ahead_of_client(at, g);
	s->stamp = at->stamp;
	s->acknowledged = -at->answer;
	if (proxied) {
		s->echo = -proxied->answer_stamp;
		s->widen = widen_for_server(proxied);
	}
	if (!shift_segment(ctx, g->l4))
		return 0;
	if (ends) {
		note_client_end(at, s->first + g->ip_bytes - g->headers + 1, g->flow.now);
		keep_last_stamp(at, s->stamped);
	}
	return s->change;
}

/* Makes the numbers those that the client counts by, or again those of the server; likewise. */
static __always_inline __u32 count_for_client(HOOK_CTX *ctx, struct local_port *at, int again)
{
	struct segment *s = segment_space();
	struct headers *h = head_space();
	struct proxied_port *proxied;
	__u32 ahead;

	if (!s || !h || h->protocol != IPPROTO_TCP || !at->slow)
		return 0;
	if (!again && h->answers && h->event == EV_SYN)
		note_cookie(ctx, at, h->l4);
	proxied = proxied_of(at);
	__builtin_memset(s, 0, sizeof(*s));
	s->sequence = again ? -at->answer : at->answer;
	ahead = h->event == EV_SYN ? at->sequence - at->header : at->sequence;
	s->acknowledged = again ? ahead : -ahead;
	s->echo = again ? at->stamp : -at->stamp;
	if (!again) {
		s->least = at->first;
		s->bounded = awaits_address(at) && h->event != EV_SYN ? at->header : 0;
		s->shorter = h->event == EV_SYN ? room_for_header(at) : 0;
	}
	if (proxy_state(proxied) == PROXY_OPEN) {
		s->stamp = again ? -proxied->answer_stamp : proxied->answer_stamp;
		s->widen = widen_for_client(proxied);
	}
	if (!shift_segment(ctx, h->l4))
		return 0;
	if (!again)
		note_progress(at, s, h);
	return s->change;
}

/* Has the server still to answer the SYN that is sent in place of the client's? */
static __always_inline int awaits_answer(struct outgoing *g)
{
	struct proxied_port *proxied = g->local & GIVEN_PROXIED ? AT(proxied_ports, g->place) : 0;

	return g->l4 && proxy_state(proxied) == PROXY_WAITING && g->event != EV_RST;
}

/*
 * The address that the packet leaves with; 0: there is none, also for ESP and AH, whose answers nobody could tell
 * apart. Key exchange notices the other address, and puts them into UDP (RFC 7296, 2.23).
 */
static __always_inline struct address *find_source(HOOK_CTX *ctx, struct outgoing *g)
{
	struct local_port *at;

	g->refusal = VERDICT_NO_PORT;
	if (!g->l4)
		return local_of_datagram(&g->datagram);
	if (g->event == EV_RELATED)
		return 0;
	g->server_port = port_of_server(ctx, g->l4);
	read_numbers(ctx, g);
	at = find_port(g) ? AT(local_ports, g->place) : 0;
	if (at && logs_connections())
		log_port(g);
	if (at && g->event == EV_SYN)
		note_client_syn(at, g->first + at->sequence);
	else if (at && has_server_fin(at))
		note_client_ack(ctx, at, g->l4);
	if (!at || !sees_client(g->real))
		return at ? AT(local_addresses, g->local) : 0;
	g->port = g->flow.key >> 32;
	return &at->client;
}

/* Counts and traces a request, once: the stages leave that to the programs of full NAT, which may still drop it. */
__noinline int count_outgoing(struct outgoing *g, __u32 verdict)
{
	if (!g)
		return 0;
	if (verdict == VERDICT_FORWARDED && g->next)
		verdict = VERDICT_NEIGHBOUR;
	if (verdict != VERDICT_FORWARDED && verdict != VERDICT_NEIGHBOUR)
		count_drop(verdict, service_of(g->real));
	conclude(verdict);
	return 0;
}

/* Changes the address; the hook does the rest. */
static __always_inline void set_local_source(struct packet *p, struct outgoing *g, struct address *local)
{
	p->datagram = g->pieces;
	if (g->l4 && is_first_fragment(p))
		remember_local(&g->datagram, local);
	p->nat = g->l4 ? NAT_SOURCE : NAT_NONE;
	p->old_port = ((__u16 *)p->l4)[0];
	p->new_port = g->port;
	p->translated = local;
	p->new_address = local->word[0];
	if (!is_ipv6(p))
		p->old_address = p->ip->saddr;
	change_source(p);
}

/* The port of any reply that these programs are for. */
static __always_inline struct local_port *find_port_of_reply(struct packet *p)
{
	return find_owner_of_port(p) ?: find_noted_port(p);
}

/* Is the endpoint of endpoint_space() that of a server whose replies come through here? */
__noinline int is_translated_server(__u32 family)
{
	struct endpoint *e = endpoint_space();

#pragma nounroll
	for (__u32 kind = SERVERS_EXACT; kind < SERVERS_KINDS; kind++)
		if (first_server(e, family, kind))
			return 1;
	return 0;
}

/* Is it one of the ports that full NAT gives out? This machine's own connections have those of the gap. */
static __always_inline int is_local_port(__u32 port)
{
	return port >= config.first_port && port - config.gap_from >= config.gap;
}

/* Does the segment of head_space(), a server's to a local port without a connection, wait for a record? */
__noinline int is_return_awaited(void)
{
	struct headers *h = head_space();

	if (!h || h->protocol != IPPROTO_TCP || h->event == EV_SYN || !is_synced())
		return 0;
	return is_reply_early(h->source_port | (__u32)h->destination_port << 16, clock_now(), h->event);
}

/*
 * The verdict for a packet to a port that nobody has. A server's reply may belong to a connection that is on its way
 * here, and the stack, or the client of NAT, would reset the server.
 */
static __always_inline __u32 without_port(struct packet *p)
{
	__u32 ours = is_local_port(bpf_ntohs(p->destination_port));

	if (!(is_migrating() || (ours && is_synced())) || (p->event == EV_SYN && !p->answers) || !source_endpoint(p) ||
	    !is_translated_server(p->family))
		return VERDICT_NO_SERVICE;
	if (!is_migrating())
		return is_return_awaited() && !is_in_transit(p) ? VERDICT_AWAITED : VERDICT_NO_SERVICE;
	return ours || is_in_transit(p) ? VERDICT_CONTENDED : VERDICT_NO_SERVICE;
}

__noinline int is_awaited_at(HOOK_CTX *ctx, struct opening *o, struct local_port *at)
{
	if (!o || !at || sees_client(at->real))
		return 0;
	read_answer(ctx, o, at);
	if (!o->answer)
		return 0;
	o->answer = ANSWER_NONE;
	set_service(&o->flow, service_of(at->real));
	return is_awaited(o, at->real) && find_vip(at->real);
}

/* Is the packet to this port an answer that redispatch withholds? NAT's was screened by find_reply(). */
static __always_inline int screen_return(HOOK_CTX *ctx, struct opening *o, struct local_port *at)
{
	return is_awaited_at(ctx, o, at) && screen_answer(o, at->real);
}

/*
 * Has the port's connection been over for a while? A peer may have given the port out again, and its last client would
 * reset the new one's server.
 */
__noinline int is_port_outdated(struct local_port *at)
{
	__u32 now = clock_now(), state;
	struct holder h = {};
	struct flow f = {};

	if (!at || at->protocol != IPPROTO_TCP || sees_client(at->real))
		return 0;
	recall_flow(&f, at, READ(at->key));
	if (!find_holder(&f, &h))
		return 1;
	state = state_of(READ(h.conn->meta));
	return (state == ST_TIME_WAIT || state == ST_CLOSE) && (__s32)(now - READ(h.conn->seen)) > (__s32)config.settle;
}

/* STAGE_OK, or the verdict for a server's segment that may belong to a connection on its way here. */
static __always_inline __u32 screen_outdated(struct local_port *at)
{
	if (!is_synced() || !(is_migrating() || are_peers_opening(clock_now())) || !is_port_outdated(at))
		return STAGE_OK;
	return is_migrating() ? VERDICT_CONTENDED : is_return_awaited() ? VERDICT_AWAITED : STAGE_OK;
}

/* Finds the client's connection: STAGE_OK or the verdict. The client is in nat_lookup_space(). */
static __always_inline __u32 find_return(struct packet *p, struct local_port *at)
{
	struct nat_lookup *a = nat_lookup_space();
	struct opening *o = opening_space();
	__u64 key = READ(at->key);
	__u32 number = at->real, service, verdict;
	struct real *real;

	if (!a || !o)
		return VERDICT_BROKEN;
	__builtin_memset(a, 0, sizeof(*a));
	a->key.client = at->client;
	a->key.client_port = key >> 32;
	a->key.server_port = p->source_port;
	a->key.protocol = p->protocol;
	if (!is_still_port(at, key))
		return VERDICT_CONTENDED; /* the port has just got another flow */
	verdict = screen_outdated(at);
	if (verdict != STAGE_OK)
		return verdict;
	if (is_stale_syn_ack(p->ctx, at) || !admit_reply(p->ctx, at))
		return VERDICT_UNSOLICITED;
	*o = (struct opening){
		.event = p->event,
		.protocol = p->protocol,
		.side = SIDE_SERVER,
	};
	service = service_of(number);
	make_flow(&o->flow, family_of_service(service), &a->key.client, a->key.client_port, 0, clock_now());
	if (config.features & FEATURE_REDISPATCH && screen_return(p->ctx, o, at))
		return withhold(p, o, number);
	if (!is_reply_of(o, number, service))
		return is_migrating() ? VERDICT_CONTENDED : VERDICT_NO_CONNECTION;
	if (o->ripe)
		promote(o);
	real = AT(reals, number);
	if (!real)
		return VERDICT_BROKEN;
	p->real_number = number;
	p->real = real;
	p->service = service;
	note_end(at);
	return STAGE_OK;
}

/* Both ends of a request to a server of the other family. */
static __always_inline int plan_request(struct outgoing *g, const struct address *local)
{
	struct crossing *c = crossing_space();
	__u32 number = g->real;
	struct real *real = AT(reals, number);

	if (!c || !real)
		return 0;
	c->source = *local;
	c->destination = real->address;
	c->source_port = g->port;
	c->destination_port = g->server_port;
	c->family = real->family;
	return 1;
}

/* The packet has had the other family's header since. */
static __always_inline void note_crossing(struct outgoing *g, __u32 family)
{
	__u32 longer = family == FAMILY_IPV6 ? -HEADERS_DIFFER : HEADERS_DIFFER;

	g->l4 += longer;
	g->headers += longer;
	g->ip_bytes += longer;
	if (g->fragment)
		g->fragment += longer;
}

/* The same of its reply. */
static __always_inline void plan_ends_of_reply(struct crossing *c, struct nat_lookup *a, __u32 family)
{
	c->source = a->vip.address;
	c->destination = a->key.client;
	c->source_port = a->vip.port;
	c->destination_port = a->key.client_port;
	c->family = family;
}

/* And the way to the client: the verdict as of plan_way_across(). */
static __always_inline __u32 plan_reply(struct packet *p, struct nat_lookup *a)
{
	struct crossing *c = crossing_space();

	if (!c)
		return VERDICT_BROKEN;
	plan_ends_of_reply(c, a, is_ipv6(p) ? FAMILY_IPV4 : FAMILY_IPV6);
	c->protocol = p->protocol;
	return plan_way_across(p->ctx, p->ingress, p->segment ? p->segment + p->headers : p->ip_bytes);
}

/* Changes where the packet goes: to the client, or back to the local address. The hook does the rest. */
static __always_inline void set_receiver(struct packet *p, struct address *address, __u16 port)
{
	p->nat = NAT_DESTINATION;
	p->old_port = p->destination_port;
	p->new_port = port;
	p->destination_port = port;
	if (is_ipv6(p)) {
		p->translated = address;
		set_address6(p, &p->ip6->daddr);
		return;
	}
	p->old_address = p->ip->daddr;
	p->new_address = address->word[0];
	set_address4(p, &p->ip->daddr);
}

/* From here on it is a reply of NAT. */
static __always_inline void set_virtual_source(struct packet *p, struct nat_lookup *a)
{
	p->translated = &a->vip.address;
	p->new_address = a->vip.address.word[0];
	p->new_port = a->vip.port;
	if (is_first_fragment(p))
		remember_fragment(p, NAT_SOURCE);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * redispatch_proxy: the SYN proxy calls another server.
 *
 * in:       a port whose SYN is due again (hooks/tc_syn_resend.h); a server's SYN-ACK
 * out:      a port at another server, which waits for the same client
 * maps:     movers; those of redispatch and local_port
 * verdicts: none
 *
 * The client's window is closed until a server has answered, so no data has left.
 */
#ifndef SLUICE_REDISPATCH_PROXY_H
#define SLUICE_REDISPATCH_PROXY_H

#include "syn_proxy.h"

struct mover {
	struct opening opening;
	struct outgoing outgoing;
	struct proof proof;
};

/* 0 -> working memory of its own, as a packet may interrupt a program that Java runs. */
PERCPU_MAP(movers, struct mover, 1);

/* The server for a waiting client, whose flow is locked; 0: it stays. */
__noinline int next_proxied_server(struct opening *o, struct handshake *k, __u32 number)
{
	struct real *real = AT(reals, number);
	int to;

	if (!o || !k || !real)
		return 0;
	if (!is_paused_or_down(real)) {
		if (k->progress.state == HANDSHAKE_UNANSWERED)
			watch_syn(number, o->flow.now, 1);
		return is_given_up(k, number, o->flow.now) ? next_server(o, k) : 0;
	}
	to = find_template(o);
	if (!to) {
		to = next_server(o, k);
		end_template(o, to);
	}
	return to > 0 ? to : 0;
}

/* Describes the port that the client needs at this server; 0: what the old port has prepared does not fit it. */
static __always_inline int plan_port(struct mover *m, struct local_port *old, __u32 to)
{
	struct service *service = AT(services, m->opening.flow.service);
	struct real *from = AT(reals, old->real), *real = AT(reals, to);
	struct source *source = AT(sources, to);
	struct outgoing *g = &m->outgoing;

	if (!service || !from || !real || !source || !(real->flags & REAL_FULL) || real->family != from->family ||
	    (told_by(old) ? source->tells != told_by(old) : source->room && sees_client(old->real)))
		return 0;
	g->flow = m->opening.flow;
	g->real = to;
	g->protocol = IPPROTO_TCP;
	g->server_port =
		server_port(service, real, service->port && old->server_port == from->port ? service->port :
											     old->server_port);
	return 1;
}

/* Makes the locked port of m->outgoing wait as the old one does. */
__noinline int copy_waiting(struct mover *m, struct local_port *old, struct proxied_port *waiting)
{
	struct proxied_port *proxied;
	struct local_port *at;
	struct outgoing *g;

	if (!m || !old || !waiting)
		return 0;
	g = &m->outgoing;
	at = AT(local_ports, g->place);
	proxied = AT(proxied_ports, g->place);
	if (!at || !proxied)
		return 0;
	m->proof = (struct proof){
		.cookie = old->answer - 1,
		.stamp = waiting->cookie_stamp,
		.window = waiting->window,
		.offer = waiting->offer,
	};
	bind_port(at, g->real, g->server_port, IPPROTO_TCP, g->local, g->port);
	set_offsets(at, 0, 0, 0);
	if (is_resting(at, g->flow.now) && !sees_client(g->real))
		continue_numbers(at, old->first - 1, waiting->stamp);
	forget_ends(at);
	reset_delivery(at, 0);
	begin_delivery(at, told_by(old), old->header, old->first);
	await_server(at, proxied, &m->proof, waiting->since, waiting->stamp);
	set_slow(at, 1);
	assign_port(at, &g->flow);
	publish_port(at, g->flow.key);
	return 1;
}

/* No packet has caused the move, so the trace gets one without bytes. */
__noinline int trace_proxied_move(struct local_port *old, __u32 to)
{
	struct service *service = AT(services, service_of(to));
	__u32 first = 0;
	struct trace_record *s = bpf_map_lookup_elem(&trace_records, &first);
	struct real *real = AT(reals, to);

	if (!old || !service || !s || !real || !(config.features & FEATURE_TRACE))
		return 0;
	__builtin_memset(s, 0, __builtin_offsetof(struct trace_record, frame));
	s->source = old->client;
	s->source_port = old->key >> 32;
	s->destination = service->address;
	s->destination_port = service->port ?: old->server_port;
	s->service = real->service;
	s->real = to;
	s->ifindex = hop_of(real)->ifindex;
	s->protocol = IPPROTO_TCP;
	s->family = service->family;
	s->moved = 1;
	trace_end(VERDICT_FORWARDED);
	return 0;
}

/* Moves the locked flow from the port at m->opening.place to that of m->outgoing; 0: it stays. */
__noinline int move_proxied(struct mover *m, struct local_port *old)
{
	struct proxied_port *waiting;
	struct outgoing *g;
	struct handshake *k;
	struct opening *o;
	struct holder h;
	__u32 to;

	if (!m || !old)
		return 0;
	o = &m->opening;
	g = &m->outgoing;
	k = handshake_of(o);
	waiting = AT(proxied_ports, o->place - 1);
	if (!k || k->progress.kind != HANDSHAKE_PROXIED || READ(old->key) != o->flow.key || either_has_ended(old) ||
	    proxy_state(waiting) != PROXY_WAITING || !is_current(o, old->real) || !is_undecided(k, o->meta))
		return 0;
	to = next_proxied_server(o, k, old->real);
	if (!to || to == old->real || skip_colliding(o, to) || !plan_port(m, old, to) || !acquire_port(g))
		return 0;
	if (!copy_waiting(m, old, waiting) || !find_holder(&o->flow, &h) ||
	    !change_server(h.conn, o->meta, to, o->flow.now))
		return 0;
	write_given(h.given, g->port, g->local | GIVEN_SLOW | GIVEN_PROXIED, h.owner);
	*place_at(k, old->real) = o->place;
	note_attempt(k, to, o->flow.now);
	count_connection(to);
	count_move(old->real);
	trace_proxied_move(old, to);
	if (logs_connections())
		log_proxied_move(g, old);
	return 1;
}

/* The place of the port whose SYN is to be sent: this one, or that at another server. */
__noinline int redispatch_proxied(__u32 place, __u32 family)
{
	struct local_port *old = AT(local_ports, place);
	__u64 key = old ? READ(old->key) : 0;
	__u32 first = 0;
	struct mover *m = bpf_map_lookup_elem(&movers, &first);
	struct opening *o;
	struct lock *lock;

	if (!m || !key || key & KEY_LOCK || !redispatches(key >> SERVICE_SHIFT))
		return place;
	old = BEHIND(old, key);
	o = &m->opening;
	*o = (struct opening){ .protocol = IPPROTO_TCP, .first = old->first - 1 };
	o->place = CUT_TO_local_ports(place) + 1;
	recall_flow(&o->flow, old, key);
	o->flow.now = clock_now();
	lock = o->flow.family == family ? lock_key(&o->flow) : 0;
	if (!lock)
		return place;
	if (move_proxied(m, old))
		place = m->outgoing.place;
	unlock_key(lock);
	return place;
}

/* A SYN-ACK to this port; 1: another server has the connection, or is to get it. */
__noinline int screen_proxied_answer(HOOK_CTX *ctx, struct local_port *at)
{
	struct opening *o = opening_space();
	__u64 key = at ? READ(at->key) : 0;

	if (!o || !at || !redispatches(key >> SERVICE_SHIFT))
		return 0;
	*o = (struct opening){ .event = EV_SYN, .protocol = IPPROTO_TCP };
	recall_flow(&o->flow, at, key);
	o->flow.now = clock_now();
	read_answer(ctx, o, at);
	return is_awaited(o, at->real) ? screen_answer(o, at->real) : !is_current(o, at->real);
}

#endif

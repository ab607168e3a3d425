/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * local_port: the ports of full NAT. To its server a connection comes from a port of an address of ours.
 *
 * in:       a client's flow, its server
 * out:      its local address and port; or whose they are
 * maps:     given_ports, given_embryos, local_ports, sources (read, write), local_addresses; those of table; locks
 * verdicts: no_port, collision, contended
 *
 * A request's port lies beside its connection: at the same place of another table (given_port.h). A reply finds its
 * client by server, local address and port (local_ports). Which port a connection gets, free_port.h says.
 */
#ifndef SLUICE_LOCAL_PORT_H
#define SLUICE_LOCAL_PORT_H

#include "free_port.h"
#include "port_delivery.h"
#include "port_proxy.h"

/* Does the server learn who its clients are? */
static __always_inline int is_told(__u32 real)
{
	struct source *source = AT(sources, real);

	return source && READ(source->tells);
}

/* Do the connection's packets need more than other addresses and ports? */
static __always_inline __u32 pace_of(struct local_port *at, __u32 real)
{
	return has_offsets(at) || is_told(real) ? GIVEN_SLOW : 0;
}

/* A connection begins on the port: its numbers, delivery and proxy start over. */
static __always_inline void begin_connection(struct local_port *at, struct outgoing *o)
{
	struct proxied_port *proxied;
	struct proof *proof;
	__u32 flags;

	set_offsets(at, 0, 0, 0);
	if (is_resting(at, o->flow.now) && o->event == EV_SYN && !sees_client(o->real))
		continue_numbers(at, o->first, o->stamped);
	forget_ends(at);
	proof = is_proven(&o->flow) ? proof_space() : 0;
	proxied = proof ? AT(proxied_ports, o->place) : 0;
	reset_delivery(at, proof || is_told(o->real));
	if (proof && proxied) {
		await_server(at, proxied, proof, o->flow.now, o->stamped);
		proof->key = 0;
		flags = GIVEN_SLOW | GIVEN_PROXIED;
	} else {
		bypass_proxy(at);
		flags = !is_delivery_over(at) || has_offsets(at) ? GIVEN_SLOW : 0;
	}
	set_slow(at, flags & GIVEN_SLOW);
	o->local = (o->local & (LOCALS - 1)) | flags;
}

/* Does a client's flow stand for all its connections to several ports? */
static __always_inline int has_many_ports(const struct service *service)
{
	return service && (service->mark || !service->port || service->ftp);
}

/*
 * The flow's local port is for another port of its server, and an entry has room for only one. So a datagram gets the
 * same local port at o->place, if that is free.
 */
static __always_inline int acquire_same_port(struct outgoing *o, const struct given_port *given)
{
	struct local_port *at = AT(local_ports, o->place);

	if (!at)
		return 0;
	o->port = given->port;
	o->local = given->local & (LOCALS - 1);
	o->held = READ(at->key);
	return !(o->held & KEY_LOCK) && take_port(o);
}

/* Gives the flow a port, and writes it beside its entry; 0: none is free. The flow is locked. */
static __always_inline int give_port(struct outgoing *o, struct holder *h, const struct given_port *given)
{
	int keeps = given->owner == h->owner && o->event != EV_SYN && has_many_ports(AT(services, o->flow.service));
	struct local_port *at;

	if (keeps && o->protocol == IPPROTO_TCP) { /* the segment is not of the entry's connection: second_connection.h */
		o->refusal = VERDICT_COLLISION;
		return 0;
	}
	keeps = keeps && acquire_same_port(o, given);
	if (!keeps && !acquire_port(o)) /* the client sends again */
		return 0;
	at = AT(local_ports, o->place);
	if (!at)
		return 0;
	bind_port(at, o->real, o->server_port, o->protocol, o->local, o->port);
	begin_connection(at, o);
	assign_port(at, &o->flow);
	if (!keeps)
		write_given(h->given, o->port, o->local, h->owner);
	publish_port(at, o->flow.key);
	o->log.due = 1;
	return 1;
}

/* Is this port the flow's, at this server? Sets its place. */
static __always_inline int is_port_at(struct outgoing *o, const struct given_port *given)
{
	struct local_port *at;

	o->place = place_of_port(o->real, given->local, o->server_port, o->protocol, given->port);
	at = AT(local_ports, o->place);
	return at && READ(at->key) == o->flow.key && at->real == o->real && at->port == given->port &&
	       at->address == (given->local & (LOCALS - 1));
}

/*
 * A SYN that is no copy of the client's first one may be a stray one, or follow an end that has not passed here. Only
 * the server's answer tells which: note_unseen_end(). The SYN may overwrite `first`, so that number is saved.
 */
static __always_inline void note_other_syn(struct local_port *at, struct proxied_port *proxied, struct outgoing *o)
{
	if (proxy_state(proxied) == PROXY_OPEN && o->first + 1 != at->first)
		save_original_first(proxied, first_for_server(at));
}

/*
 * A client that opens a connection once more from the same port goes on above the numbers of the last one. Anybody can
 * forge a reset and a SYN, so the numbers stay until the server has ended the old connection, or accepts the new one
 * (begin_by_server).
 */
static __always_inline void begin_again(struct outgoing *o, struct holder *h)
{
	struct local_port *at = AT(local_ports, o->place);
	struct proxied_port *proxied = o->local & GIVEN_PROXIED ? AT(proxied_ports, o->place) : 0;
	int proven = o->event == EV_SYN && is_proven(&o->flow);

	if (!at || o->event != EV_SYN)
		return;
	note_other_syn(at, proxied, o);
	if (!(either_has_ended(at) || proven || pace_of(at, o->real) & ~o->local))
		return;
	if (proven || server_has_ended(at) || proxy_state(proxied) == PROXY_WAITING) {
		begin_connection(at, o);
	} else {
		o->local |= pace_of(at, o->real);
		/* Only if it changes: the server's SYN-ACK may set other bits at this moment. */
		if (o->local & GIVEN_SLOW && !at->slow)
			set_slow(at, 1);
	}
	write_given(h->given, o->port, o->local, h->owner);
}

/* Once the server has heard of its client by TOA, only packets with unusual options need more than others. */
static __always_inline void go_on_fast(struct outgoing *o, struct holder *h)
{
	struct local_port *at = AT(local_ports, o->place);

	if (!at || o->event == EV_SYN || !(o->local & GIVEN_SLOW) || told_by(at) != TELLS_TOA ||
	    delivery_of(at) != DELIVERY_DONE || at->proxied || has_offsets(at) || either_has_ended(at))
		return;
	set_slow(at, 0);
	write_given(h->given, o->port, at->address | TELLS_TOA << TOLD_SHIFT, h->owner);
}

/* After a FIN or reset the server's socket may be gone, and a segment could open another one: server_cookie.h */
static __always_inline void leave_fast_path(struct outgoing *o, struct holder *h)
{
	struct local_port *at = AT(local_ports, o->place);

	if (!at || o->local & GIVEN_SLOW || !told_by(at) || !either_has_ended(at))
		return;
	o->local |= GIVEN_SLOW;
	set_slow(at, 1);
	write_given(h->given, o->port, o->local, h->owner);
}

/* The local address and port of what goes out; 0: it has none. */
__noinline int find_port(struct outgoing *o)
{
	struct given_port given;
	struct holder h;
	struct lock *lock;
	int found = 0;

	if (!o)
		return 0;
	lock = lock_key(&o->flow);
	if (!lock) {
		o->refusal = VERDICT_CONTENDED;
		return 0;
	}
	if (find_holder(&o->flow, &h)) {
		given = read_given(h.given);
		if (unlikely((READ(h.conn->meta) & REAL_MASK) != o->real)) {
			o->refusal = VERDICT_CONTENDED; /* another processor has moved it: redispatch_answer.h */
		} else if (given.owner == h.owner && is_port_at(o, &given)) {
			o->port = given.port;
			o->local = given.local;
			begin_again(o, &h);
			go_on_fast(o, &h);
			leave_fast_path(o, &h);
			found = 1;
		} else {
			found = give_port(o, &h, &given);
		}
	}
	unlock_key(lock);
	return found;
}

#endif

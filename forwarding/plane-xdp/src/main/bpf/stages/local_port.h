/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * local_port: the ports of full NAT. To its server a connection comes from a port of an address of ours.
 *
 * in:       a client's flow, its server
 * out:      its local address and port; or whose they are
 * maps:     given_ports, given_embryos, local_ports, sources (read, write), local_addresses; those of table; locks
 * verdicts: no_port, contended
 *
 * A request's port lies beside its connection: at the same place of another table (given_port.h). A reply finds its
 * client by server, local address and port (local_ports). Which port a connection gets, free_port.h says.
 */
#ifndef SLUICE_LOCAL_PORT_H
#define SLUICE_LOCAL_PORT_H

#include "free_port.h"
#include "proof.h"

/* Jiffies for which servers remember a closed connection: a minute. */
#define PORT_RESTS (120 * config.settle)

/* What has to be added to a number that counts upwards and begins again at 0, to be above another one. */
static __always_inline __u32 above(__u32 number, __u32 last)
{
	return (__s32)(number - last) > 0 ? 0 : last - number + 1;
}

/* Does the server learn who its clients are? */
static __always_inline int is_told(__u32 real)
{
	struct source *source = AT(sources, real);

	return source && READ(source->tells);
}

/* Do the connection's packets need more than other addresses and ports? */
static __always_inline __u32 pace_of(struct local_port *at, __u32 real)
{
	return at->sequence | at->stamp | at->answer || is_told(real) ? GIVEN_SLOW : 0;
}

/* The server is yet to hear of a client that has answered a cookie. */
static __always_inline void await_answer(struct local_port *at, struct outgoing *o)
{
	struct proxied_port *proxied = AT(proxied_ports, o->place);
	struct proof *proof = proof_space();

	if (!proof || !proxied || !is_proven(&o->flow))
		return;
	at->answer = proof->cookie + 1; /* so a refusal, which counts from 0, is what the client expects */
	proxied->answer_stamp = proof->stamp;
	proxied->window = proof->window;
	proxied->offer = proof->offer;
	proxied->since = o->flow.now;
	proxied->stamp = o->stamped;
	proxied->state = PROXIED_WAITS;
	o->local |= GIVEN_SLOW | GIVEN_PROXIED;
	proof->key = 0;
}

/*
 * A server keeps a closed connection for a minute, and takes a new one on the same port only if it goes on above
 * its numbers (RFC 6191).
 */
static __always_inline void continue_numbers(struct local_port *at, struct outgoing *o)
{
	__u32 recent = port_age(at, o->flow.now) < PORT_RESTS && at->next_sequence > SERVER_ENDED &&
		       !sees_client(o->real);

	at->header = 0;
	at->unanswered = is_told(o->real);
	at->answer = 0;
	at->sequence = 0;
	at->stamp = 0;
	if (recent && o->event == EV_SYN) {
		at->sequence = above(o->first, at->next_sequence + 0x10000);
		if (o->stamped && at->next_stamp)
			at->stamp = above(o->stamped, at->next_stamp);
	}
	at->next_sequence = 0;
	at->next_stamp = 0;
	o->local = (o->local & (LOCALS - 1)) | pace_of(at, o->real);
	await_answer(at, o);
}

/* Gives the flow a port, and writes it beside its entry; 0: none is free. The flow is locked. */
static __always_inline int give_port(struct outgoing *o, struct holder *h)
{
	struct local_port *at;

	if (!acquire_port(o)) /* the client sends again */
		return 0;
	at = AT(local_ports, o->place);
	if (!at)
		return 0;
	at->client = o->flow.client;
	if (o->flow.family != FAMILY_IPV6)
		at->client.word[0] = (__u32)o->flow.key;
	at->real = o->real;
	at->port = o->port;
	at->server_port = o->server_port;
	at->protocol = o->protocol;
	continue_numbers(at, o);
	at->local = o->local;
	at->seen = port_time(o->flow.now);
	at->phase = PHASE_UNANSWERED;
	write_given(h->given, o->port, o->local, h->owner);
	PUBLISH(at->key, o->flow.key);
	return 1;
}

/* Is this port the flow's, at this server? Sets its place. */
static __always_inline int is_port_at(struct outgoing *o, const struct given_port *given)
{
	struct local_port *at;

	o->place = place_of_port(o->real, given->local, o->server_port, o->protocol, given->port);
	at = AT(local_ports, o->place);
	return at && READ(at->key) == o->flow.key && at->real == o->real && at->port == given->port &&
	       !((at->local ^ given->local) & (LOCALS - 1));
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

	if (!at || o->event != EV_SYN || !(at->next_sequence || proven || pace_of(at, o->real) & ~o->local))
		return;
	if (proven || at->next_sequence & SERVER_ENDED || (proxied && proxied->state == PROXIED_WAITS)) {
		continue_numbers(at, o);
		at->local = o->local;
	} else {
		o->local |= pace_of(at, o->real);
		/* Only if it changes: the server's SYN-ACK may set other bits at this moment. */
		if (o->local & ~at->local)
			at->local |= o->local;
	}
	write_given(h->given, o->port, o->local, h->owner);
}

static __always_inline __u32 told_by(struct local_port *at)
{
	return at->local >> TOLD_SHIFT & 3;
}

/* Once the server has heard of its client by TOA, only packets with unusual options need more than others. */
static __always_inline void go_on_fast(struct outgoing *o, struct holder *h)
{
	struct local_port *at = AT(local_ports, o->place);

	if (!at || o->event == EV_SYN || !(o->local & GIVEN_SLOW) || told_by(at) != TELLS_TOA ||
	    at->local & (HEADER_AWAITED | GIVEN_PROXIED) || at->sequence | at->stamp | at->answer | at->next_sequence)
		return;
	at->local = (at->local & (LOCALS - 1)) | TELLS_TOA << TOLD_SHIFT;
	write_given(h->given, o->port, at->local, h->owner);
}

/* After a FIN or reset the server's socket may be gone, and a segment could open another one: server_cookie.h */
static __always_inline void leave_fast_path(struct outgoing *o, struct holder *h)
{
	struct local_port *at = AT(local_ports, o->place);

	if (!at || o->local & GIVEN_SLOW || !told_by(at) || !at->next_sequence)
		return;
	o->local |= GIVEN_SLOW;
	at->local |= GIVEN_SLOW;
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
		if (given.owner == h.owner && is_port_at(o, &given)) {
			o->port = given.port;
			o->local = given.local;
			begin_again(o, &h);
			go_on_fast(o, &h);
			leave_fast_path(o, &h);
			found = 1;
		} else {
			found = give_port(o, &h);
		}
	}
	unlock_key(lock);
	return found;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * migrate_port: enters connections with full NAT that another plane has, each with its local port.
 *
 * in:       connections and their ports, which Java read there (ConnectionWriter.java)
 * out:      entries as if they had been opened here; for each what became of it
 * maps:     those of migrate and local_port
 * verdicts: none
 *
 * The port comes with the entry while the flow is locked: a packet in between would get another port, which the
 * server refuses. So a connection whose port another one has here is not entered: two masters may both have given it out.
 */
#ifndef SLUICE_MIGRATE_PORT_H
#define SLUICE_MIGRATE_PORT_H

#include "local_port.h"
#include "migrate.h"

struct migrated_port {
	struct migrated_conn conn;
	/* As in struct local_port. */
	__u32 sequence;
	__u32 stamp;
	__u32 answer;
	__u32 ends;
	__u32 last_stamp;
	__u16 port;
	__u16 local; /* the address's number here */
	__u16 server_port;
	__u8 protocol;
	__u8 proxied; /* the state in struct proxied_port */
	__u32 answer_stamp;
	__u32 first;
	__u16 told; /* of `local`: what the server is told of its client, and how far that is */
	__u8 header;
	__u8 outcome; /* written here: enum port_outcome */
};

enum port_outcome {
	OUTCOME_NO_ROOM = 0,
	OUTCOME_ENTERED = 1,
	OUTCOME_CLASHED = 2,
	OUTCOME_RECYCLED = 3, /* entered, by ROOM_RECYCLED */
};

#define PORTS_AT_ONCE 48

static __always_inline int is_served_elsewhere(struct conn *c)
{
	struct service *service = AT(services, READ(c->key) >> SERVICE_SHIFT);

	return service && READ(service->elsewhere);
}

/*
 * The other director may have evicted a handshake, a closing connection or a UDP flow, and given its port out again.
 * If it serves the holder's service, it may also have seen the end of an established connection, whose report we have
 * missed or get later.
 */
static __always_inline int gives_port_up(struct conn *holder, struct flow *f)
{
	__u32 state = state_of(READ(holder->meta));
	__s32 older = f->since - READ(holder->seen);

	if (is_half_open(state))
		return older >= 0;
	if (is_over(state) || (older >= 0 && is_served_elsewhere(holder)))
		return 1;
	return older > (__s32)config.settle && !is_active(state);
}

/*
 * Locks the port for the flow, unless another one has it here. That one is locked meanwhile, as in take_port(), and
 * may give the port up to a flow that is not over. An enum port_outcome.
 */
__noinline int lock_unused_port(struct flow *f, __u32 place, __u32 port, __u32 state)
{
	struct local_port *at = AT(local_ports, place);
	struct flow other = {};
	struct holder h;
	struct lock *lock = 0;
	__u64 key;
	int held, outcome = OUTCOME_NO_ROOM;

	if (!f || !at)
		return OUTCOME_NO_ROOM;
	key = READ(at->key);
	if (key & KEY_LOCK)
		return OUTCOME_NO_ROOM;
	recall_flow(&other, at, key);
	if (needs_lock(&other, f)) {
		lock = lock_key(&other);
		if (!lock)
			return OUTCOME_NO_ROOM;
	}
	held = key && key != f->key && has_port(&other, at, &h);
	if (held && (is_over(state) || !gives_port_up(h.conn, f))) {
		if (at->port == port) /* else another server or address has the same slot */
			outcome = OUTCOME_CLASHED;
	} else if (lock_port(at, key, f->key)) {
		if (held)
			write_given(h.given, 0, 0, 0);
		if (held && is_established(state_of(READ(h.conn->meta)))) /* no drain is to wait for it */
			delete_conn(h.conn, key);
		outcome = OUTCOME_ENTERED;
	}
	if (lock)
		unlock_key(lock);
	return outcome;
}

/* The port was copied before its server's SYN-ACK, and the other plane has seen that since. */
static __always_inline void copy_confirmation(struct local_port *at, struct flow *f, struct migrated_port *m)
{
	if (READ(at->key) != f->key || delivery_of(at) != DELIVERY_UNCONFIRMED || life_of(at) != LIFE_OPEN ||
	    m->told & TOLD_UNCONFIRMED || at->sequence != m->sequence || at->header != m->header)
		return;
	if (at->header) /* the client has got that SYN-ACK with a random offset: server_cookie.h */
		set_offsets(at, at->sequence, at->stamp, m->answer);
	import_delivery(at, m->told, m->header, m->first, m->last_stamp);
}

/*
 * A peer has just given this port out. If we take over and it comes back, as after a freeze, both go on from their
 * cursors before they hear of each other. So ours stays a quarter of the range ahead.
 */
static __always_inline void avoid_ports_of_peer(struct migrated_port *m)
{
	struct source *source = AT(sources, m->conn.real);
	__u32 count = source ? READ(source->range) >> 16 : 0, port = bpf_ntohs(m->port);

	if (!source || m->local - (READ(source->range) & 0xffff) >= count || sees_client(m->conn.real))
		return;
	if (port >= config.gap_from)
		port -= config.gap;
	WRITE(source->next, (port - config.first_port + config.ports / 4) * count);
}

/* Enters the port of a flow, which is locked, unless it has one here. An enum port_outcome. */
__noinline int enter_port(struct flow *f, struct migrated_port *m)
{
	struct proxied_port *proxied;
	struct local_port *at;
	struct holder h;
	__u32 place;
	int outcome;

	if (!f || !m || !find_holder(f, &h))
		return OUTCOME_NO_ROOM;
	place = place_of_port(m->conn.real, m->local, m->server_port, m->protocol, m->port);
	at = AT(local_ports, place);
	proxied = AT(proxied_ports, place);
	if (!at || !proxied)
		return OUTCOME_NO_ROOM;
	if (read_given(h.given).owner == h.owner) {
		copy_confirmation(at, f, m);
		return OUTCOME_ENTERED;
	}
	outcome = lock_unused_port(f, place, m->port, m->conn.state);
	if (outcome != OUTCOME_ENTERED)
		return is_over(m->conn.state) ? OUTCOME_ENTERED : outcome;
	LOOK_AGAIN(); /* as in take_port() */
	bind_port(at, m->conn.real, m->server_port, m->protocol, m->local, m->port);
	import_life(at, &m->conn.client, m->conn.seen, m->ends);
	import_delivery(at, m->told, m->header, m->first, m->last_stamp);
	import_proxy(at, proxied, m->proxied, m->answer_stamp);
	set_offsets(at, m->sequence, m->stamp, m->answer);
	set_slow(at, at->proxied || pace_of(at, m->conn.real));
	write_given(h.given, m->port, at->local & ~TOLD_ALL, h.owner);
	publish_port(at, f->key);
	if (m->conn.kind == MIGRATED_RECORDED)
		avoid_ports_of_peer(m);
	return OUTCOME_ENTERED;
}

/* Deletes the entry of a flow, which is locked. */
__noinline int forget_flow(struct flow *f)
{
	struct holder h = {};

	if (f && find_holder(f, &h))
		delete_conn(h.conn, f->key);
	return 0;
}

/* Has the flow, which is locked, this port here? */
__noinline int has_same_port(struct flow *f, struct migrated_port *m)
{
	struct given_port given;
	struct holder h = {};

	if (!f || !m || !find_holder(f, &h))
		return 0;
	given = read_given(h.given);
	return given.owner == h.owner && given.port == m->port && (given.local & (LOCALS - 1)) == m->local;
}

/* An enum port_outcome. */
__noinline int migrate_with_port(struct migrated_port *m)
{
	struct flow f = {}; /* on the stack, as in move_entry() */
	struct lock *lock;
	int room, same_port, outcome = OUTCOME_NO_ROOM;

	if (!m || !make_migrated_flow(&f, &m->conn))
		return OUTCOME_NO_ROOM;
	/* Without an entry the client's next segment brings its cookie again, and the SYN proxy begins anew. */
	if (m->proxied == PROXY_WAITING)
		return OUTCOME_ENTERED;
	if (is_replaced(&f, m->conn.real, m->conn.state))
		return OUTCOME_ENTERED;
	lock = lock_key(&f);
	if (!lock)
		return OUTCOME_NO_ROOM;
	same_port = has_same_port(&f, m);
	room = same_port && is_opening(&f, &m->conn) ? ROOM_MADE : enter_migrated(&f, &m->conn, !same_port);
	if (room != ROOM_NONE)
		outcome = enter_port(&f, m);
	if (outcome != OUTCOME_ENTERED)
		forget_flow(&f);
	unlock_key(lock);
	remember_server(&f, m->conn.real);
	if (room == ROOM_RECYCLED)
		return outcome == OUTCOME_ENTERED ? OUTCOME_RECYCLED : outcome;
	if (room != ROOM_MADE)
		return is_dispensable(&m->conn) ? OUTCOME_ENTERED : OUTCOME_NO_ROOM;
	return outcome;
}

/* Enters a packet full of them, and writes each one's outcome. */
static __always_inline void migrate_ports(struct migrated_port *next, void *end)
{
#pragma nounroll
	for (int i = 0; i < PORTS_AT_ONCE; i++, next++) {
		struct migrated_port m;

		if ((void *)(next + 1) > end)
			break;
		m = *next;
		next->outcome = migrate_with_port(&m);
	}
}

#endif

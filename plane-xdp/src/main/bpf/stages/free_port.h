/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * free_port: chooses a local address and port for a connection with full NAT.
 *
 * in:       a client's flow, its server
 * out:      an address and port that nobody else has at this server, locked
 * maps:     sources, local_ports (read, write), given_ports, given_embryos, local_addresses (read); those of table
 * verdicts: none
 *
 * A port is taken as long as the connection it was given to is there and has it; nothing has to free it.
 * Each server has all ports of its own. They are taken in turn, so that the one that has rested longest comes next.
 * Where none is free, one of a connection that is not established changes hands.
 */
#ifndef SLUICE_FREE_PORT_H
#define SLUICE_FREE_PORT_H

#include "claim.h"
#include "given_port.h"
#include "states.h"

/* A connection, and the place of its port. */
struct holder {
	struct given_port *given;
	struct conn *conn;
	__u32 owner; /* what is there if it has one */
};

/* The flow's entry in either table; 0: it has none. */
static __always_inline int find_holder(struct flow *f, struct holder *h)
{
	__u32 place = place_of_conn(f, MAIN), number;
	enum table table = MAIN;
	struct conn_set *set;

	if (!place) {
		table = EMBRYONIC;
		place = place_of_conn(f, EMBRYONIC);
	}
	if (!place)
		return 0;
	place--;
	number = place / WAYS;
	set = conn_set_at(table, number);
	h->given = given_at(table, number, place);
	if (!set || !h->given)
		return 0;
	h->conn = &set->way[place & (WAYS - 1)];
	h->owner = owner_of(f->hash, READ(h->conn->meta));
	return 1;
}

/*
 * The beginning of the places where ports of this local address are, for this server. Without a secret, as both come
 * from the configuration: so another director's ports find their places free, which are the same there.
 */
static __always_inline __u32 ports_of(__u64 server, __u32 local)
{
	return (server * SERVICE_HASH + local * OTHER_HASH) >> SET_SHIFT;
}

static __always_inline __u32 short_address(const struct address *a, __u32 family)
{
	return family == FAMILY_IPV6 ? address_hash(a) : a->word[0];
}

/* The place of a port, by the server and the address of ours that it sees. */
__noinline int place_of_port(__u32 number, __u32 address, __u32 server_port, __u32 protocol, __u32 port)
{
	struct real *real = AT(reals, number);
	struct address *local = AT(local_addresses, address);
	__u64 server;

	if (!real || !local)
		return 0;
	server = endpoint_key(short_address(&real->address, real->family), server_port, protocol);
	return ports_of(server, short_address(local, real->family)) + bpf_ntohs(port);
}

static __always_inline __u32 place_of_local_port(const struct local_port *at)
{
	return place_of_port(at->real, at->local, at->server_port, at->protocol, at->port);
}

/* What the SYN proxy knows of a port; 0: its client has answered no cookie. */
static __always_inline struct proxied_port *proxied_of(const struct local_port *at)
{
	return at->local & GIVEN_PROXIED ? AT(proxied_ports, place_of_local_port(at)) : 0;
}

/* What goes to a server by full NAT; the programs of full_nat.h go on with it. */
struct outgoing {
	struct flow flow;
	struct flow other; /* whose port it might get */
	__u64 held; /* the key of who had it when it was chosen */
	__u32 real;
	__u32 l3; /* where the headers are in the frame */
	__u32 l4;
	__u32 ifindex;	/* where it leaves */
	__u32 next;	/* as in struct handover */
	__u32 fragment; /* send in fragments of at most so many bytes; 0: whole */
	__u32 headers;
	__u32 ip_bytes;
	__u16 server_port;
	__u8 protocol;
	__u8 event;
	__u32 first; /* of a SYN: its sequence number */
	__u32 stamped; /* and its timestamp; 0: none */
	/* The answer: number and port of the local address, and their place in local_ports. */
	__u16 local;
	__u16 port;
	__u32 place;
	__u32 tells; /* what has to go in front of its data: TELLS_… */
	struct datagram datagram; /* of a fragment: what finds its trail */
	__u32 pieces; /* as in struct headers */
	__u32 spare;
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(outgoings, struct outgoing, 1);

static __always_inline struct outgoing *outgoing_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&outgoings, &first);
}

/* The port with this number, in network order. */
static __always_inline __u16 local_port(__u32 number, int unseen)
{
	__u32 port = config.first_port + number;

	if (unseen)
		return bpf_htons(number + 1);
	if (port >= config.gap_from)
		port += config.gap;
	return bpf_htons(port);
}

/* What was read about the port before is its own if it still has this key. */
static __always_inline int is_still_port(struct local_port *at, __u64 key)
{
	asm volatile("" : : : "memory"); /* all that comes first */
	return READ(BEHIND(at, all_of(&at->client) | READ(at->real))->key) == key;
}

/* The flow that had this port last. */
static __always_inline void recall_flow(struct flow *f, const struct local_port *at, __u64 key)
{
	__u32 number = key >> SERVICE_SHIFT;
	struct service *service = AT(services, number);

	f->family = service ? service->family : 0;
	f->client = at->client;
	f->key = key;
	set_endpoint(f, number, service ? service->key : 0);
}

/* Does the flow still have the port? Then this is where. */
static __always_inline int has_port(struct flow *f, const struct local_port *at, struct holder *h)
{
	struct given_port given;

	if (!find_holder(f, h))
		return 0;
	given = read_given(h->given);
	return given.owner == h->owner && given.port == at->port && !((given.local ^ at->local) & (LOCALS - 1));
}

/* Is there the port of who had the place before? */
static __always_inline int is_anothers(struct holder *h)
{
	__u32 owner = read_given(h->given).owner;

	return owner && owner != h->owner;
}

#define PORT_FREE 0
#define PORT_TAKEN 1
#define PORT_LOOSE 2 /* of a connection that is not established: it may lose it */

/* Jiffies for which the port of a single datagram is kept: half a minute; config.settle is half a second. */
#define DATAGRAM_RESTS (60 * config.settle)

/* What the flow with this key, which had the port last, does with it. Then it is `other`. */
static __always_inline int use_by(struct outgoing *o, const struct local_port *at, __u64 key, struct holder *h)
{
	__u32 state;

	recall_flow(&o->other, at, key);
	h->given = 0;
	if (!key || !has_port(&o->other, at, h))
		/* Where the entry has just been moved, its port has yet to come along. */
		return h->given && is_anothers(h) ? PORT_TAKEN : PORT_FREE;
	state = state_of(READ(h->conn->meta));
	if (state == ST_UDP_NEW && o->flow.now - READ(h->conn->seen) > DATAGRAM_RESTS)
		return PORT_FREE;
	return state == ST_ESTABLISHED || state == ST_ESTABLISHED_NEW || state == ST_UDP ? PORT_TAKEN
										 : PORT_LOOSE;
}

/* Does the flow that a port was given to still have it? */
__noinline int use_of_port(struct outgoing *o, __u32 place)
{
	struct local_port *at = AT(local_ports, place);
	struct holder h;
	__u64 key;

	if (!o || !at)
		return PORT_TAKEN;
	key = READ(at->key);
	return key & KEY_LOCK ? PORT_TAKEN : use_by(o, at, key, &h);
}

/* Replies to this port would look like requests to a service: the local address may be a virtual one, too. */
__noinline int is_of_service(struct address *local, __u32 port, __u32 protocol, __u32 family)
{
	if (!local)
		return 0;
	return !!service_find(family == FAMILY_IPV6 ? endpoint_key6(local, port, protocol)
						    : endpoint_key(local->word[0], port, protocol));
}

/*
 * So many ports are looked at for a free one, and so many before one changes hands. Half of them follow each other;
 * the others are far apart, as many connections may have begun together, and lie in a row.
 */
#define PORTS_AT_MOST 32
#define PORTS_IN_A_ROW 16
#define PORTS_BEFORE_LOOSE 4

static __always_inline __u32 step_of(__u32 i)
{
	return i < PORTS_IN_A_ROW ? i : (i - PORTS_IN_A_ROW + 1) * 4099;
}

/* Chooses an address and port for the flow; 0: there is none. */
__noinline int choose_port(struct outgoing *o)
{
	struct source *source;
	struct real *real;
	__u32 range, count, all, turn, found = 0;
	int unseen;
	__u64 server;

	if (!o)
		return 0;
	source = AT(sources, o->real);
	real = AT(reals, o->real);
	if (!source || !real)
		return 0;
	range = READ(source->range);
	count = range >> 16;
	unseen = READ(source->tells) == TELLS_SOURCE; /* so no program here can want the same port */
	all = count * (unseen ? 0xffff : config.ports);
	if (!all)
		return 0;
	server = endpoint_key(short_address(&real->address, real->family), o->server_port, o->protocol);
	turn = __sync_fetch_and_add(&source->next, 1);
#pragma nounroll
	for (__u32 i = 0; i < PORTS_AT_MOST; i++) {
		__u32 number = (turn + step_of(i)) % all, place;
		__u32 address = (range & 0xffff) + number % count;
		__u16 port = local_port(number / count, unseen);
		struct address *local = AT(local_addresses, address);
		int use;

		if (!local)
			return 0;
		place = ports_of(server, short_address(local, real->family)) + bpf_ntohs(port);
		use = use_of_port(o, place);
		if (use == PORT_TAKEN || (use == PORT_LOOSE && found) ||
		    is_of_service(local, port, o->protocol, real->family))
			continue;
		o->local = address;
		o->port = port;
		o->place = place;
		o->held = o->other.key;
		found = 1;
		if (use == PORT_FREE && i) /* the next one need not look at these again */
			__sync_fetch_and_add(&source->next, step_of(i));
		if (use == PORT_FREE || i >= PORTS_BEFORE_LOOSE)
			break;
	}
	return found;
}

/*
 * Locks the port, and takes it from the flow that has it: what still comes from there gets another one. 0: another
 * processor was faster, or that flow has been established meanwhile.
 */
__noinline int take_port(struct outgoing *o)
{
	struct local_port *at = o ? AT(local_ports, o->place) : 0;
	struct holder h;
	int use;

	if (!at || __sync_val_compare_and_swap(&at->key, o->held, o->flow.key | KEY_LOCK) != o->held)
		return 0;
	use = use_by(o, at, o->held, &h);
	if (use == PORT_TAKEN) {
		PUBLISH(at->key, o->held);
		return 0;
	}
	if (use == PORT_LOOSE)
		write_given(h.given, 0, 0, 0);
	LOOK_AGAIN(); /* who reads what follows sees the lock */
	return 1;
}

#endif

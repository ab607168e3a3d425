/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * free_port: chooses a local address and port for a connection with full NAT.
 *
 * in:       a client's flow, its server
 * out:      an address and port that nobody else has at this server, locked
 * maps:     sources, local_ports (read, write), given_ports, given_embryos, local_addresses (read); those of table
 * verdicts: none
 *
 * Nothing has to free a port: the state of the connection that had it last says whether it is in use. Each server has
 * all ports of its own. They are taken in turn, so that the one that has rested longest comes next. Where none is free,
 * one of a closed or half-open connection changes hands.
 */
#ifndef SLUICE_FREE_PORT_H
#define SLUICE_FREE_PORT_H

#include "claim.h"
#include "given_port.h"
#include "port_life.h"
#include "states.h"

/* A connection, and the place of its port. */
struct holder {
	struct given_port *given;
	struct conn *conn;
	__u32 owner; /* what is there if it has one */
	__u32 table;
};

/* The flow's entry in either table; 0: it has none. */
static __always_inline int find_holder(struct flow *f, struct holder *h)
{
	__u32 place = may_be_present(f->hash) ? place_of_conn(f, MAIN) : 0, number;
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
	h->table = table;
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
	return place_of_port(at->real, at->address, at->server_port, at->protocol, at->port);
}

/* What the SYN proxy knows of a port; 0: its client has answered no cookie. */
static __always_inline struct proxied_port *proxied_of(const struct local_port *at)
{
	return at->proxied ? AT(proxied_ports, place_of_local_port(at)) : 0;
}

/* The search for a port. */
struct port_search {
	__u32 turn;
	__u32 range;   /* as in struct source */
	__u32 own;     /* a persistent client's local address: its place in the range + 1; 0: any */
	__u32 use;     /* of the best port so far: PORT_… */
	__u32 step;    /* and how far that is from the turn */
	__u16 foreign; /* ports that were free, but another server or address had their slot */
	__u16 enough;  /* a port of this use ends the search at once */
};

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
	struct port_search search;
	__u32 prepared; /* by prepare_source(), for this packet */
	__u32 refusal; /* the verdict when it gets no port */
	__u32 change; /* of the sum over its TCP header, by client_guard.h */
	struct log_draft log;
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
	return given.owner == h->owner && given.port == at->port && (given.local & (LOCALS - 1)) == at->address;
}

/* The lower, the sooner a new connection gets the port. */
#define PORT_FREE 0
#define PORT_IDLE 1	 /* its connection has an entry, but is over */
#define PORT_HALF_OPEN 2 /* its handshake is not complete: a flood of SYNs must not use up the ports */
#define PORT_TAKEN 3

/* In jiffies; config.settle is half a second. */
#define SECONDS(n) (2 * (n) * config.settle)

/* A flow of UDP whose datagrams all came within half a second, such as a DNS query. */
static __always_inline int use_by_datagram(const struct local_port *at, __s32 silent)
{
	if (silent > (__s32)SECONDS(30))
		return PORT_FREE;
	return silent > (__s32)SECONDS(life_of(at) == LIFE_UNANSWERED ? 5 : 1) ? PORT_IDLE : PORT_TAKEN;
}

/* A connection of TCP that is not established. silent: jiffies since its last packet. */
static __always_inline int use_by_closing(const struct local_port *at, __u32 state, __u32 table, __s32 silent)
{
	enum life life = life_of(at);

	if (life == LIFE_FINISHED)
		return PORT_IDLE;
	if (life == LIFE_UNANSWERED || (table == EMBRYONIC && is_active(state)))
		return PORT_HALF_OPEN;
	if (state == ST_CLOSE_WAIT || state == ST_FIN_WAIT)
		return PORT_TAKEN; /* half closed: the other side may send for as long as it likes */
	/* Data before a FIN may be retransmitted, and the server may have ignored a client's reset. */
	return silent > (__s32)SECONDS(state == ST_TIME_WAIT ? 10 : 1) ? PORT_IDLE : PORT_TAKEN;
}

/* What the flow with this key, which had the port last, does with it. Then it is `other`; h->given: it has the port. */
static __always_inline int use_by(struct outgoing *o, const struct local_port *at, __u64 key, struct holder *h)
{
	__u32 state;
	__s32 silent;

	recall_flow(&o->other, at, key);
	h->given = 0;
	if (!key || !has_port(&o->other, at, h)) {
		h->given = 0;
		return PORT_FREE;
	}
	state = state_of(READ(h->conn->meta));
	silent = o->flow.now - READ(h->conn->seen);
	if (state == ST_ESTABLISHED || state == ST_ESTABLISHED_NEW || state == ST_UDP)
		return PORT_TAKEN;
	return state == ST_UDP_NEW ? use_by_datagram(at, silent) : use_by_closing(at, state, h->table, silent);
}

/*
 * A first look, without a lock: while an entry moves, its port may seem free. take_port() decides. next: the place of
 * the following port, which is read ahead while this one's holder comes from memory.
 */
__noinline int use_of_port(struct outgoing *o, __u32 place, __u32 next)
{
	struct local_port *at = AT(local_ports, place), *ahead = AT(local_ports, next);
	struct holder h;
	__u64 key;

	if (!o || !at || !ahead)
		return PORT_TAKEN;
	key = READ(at->key);
	if (key & KEY_LOCK)
		return PORT_TAKEN;
	if (key) {
		recall_flow(&o->other, at, key);
		(void)READ(ahead->key);
		fetch_embryo(o->other.hash);
		fetch_embryo_port(o->other.hash);
	}
	return use_by(o, at, key, &h);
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
 * So many ports are looked at. The first ones follow each other; the others are spread over the whole range, as
 * connections that began together have long rows of ports.
 */
#define PORTS_AT_MOST 64
#define PORTS_IN_A_ROW 8
#define PORTS_BEFORE_IDLE 4
#define PORTS_BEFORE_HALF_OPEN 12
#define PORTS_OF_OWN_ADDRESS 48 /* after these a persistent client gets another address rather than none */

/* Multiples of the golden ratio divide a range evenly, however many of them are taken. */
#define GOLDEN 0x9e3779b9U

static __always_inline __u32 step_of(__u32 i, __u32 all)
{
	return i < PORTS_IN_A_ROW || all <= PORTS_OF_OWN_ADDRESS ? i : (__u64)(i * GOLDEN) * all >> 32;
}

/* Looks at one more port, and keeps the best in `o`. 1: the search is over. */
__noinline int try_port(struct outgoing *o, __u32 i)
{
	struct real *real = o ? AT(reals, o->real) : 0;
	struct address *local;
	struct local_port *at;
	__u32 count, own, all, step, number, address, place, use;
	__u16 port;
	int unseen;

	if (!real)
		return 1;
	unseen = sees_client(o->real); /* so no program here can want the same port */
	own = i < PORTS_OF_OWN_ADDRESS ? o->search.own : 0;
	count = own ? 1 : o->search.range >> 16;
	all = count * (unseen ? 0xffff : config.ports);
	if (!all)
		return 1;
	step = step_of(i, all);
	number = (o->search.turn % all + step) % all;
	address = (o->search.range & 0xffff) + (own ? own - 1 : number % count);
	port = local_port(number / count, unseen);
	place = place_of_port(o->real, address, o->server_port, o->protocol, port);
	number++;
	use = use_of_port(o, place,
			  place_of_port(o->real, (o->search.range & 0xffff) + (own ? own - 1 : number % count),
					o->server_port, o->protocol, local_port(number / count, unseen)));
	local = AT(local_addresses, address);
	at = AT(local_ports, place);
	if (use == PORT_TAKEN && at && at->port != port)
		o->search.foreign++;
	if (use < o->search.use && !is_of_service(local, port, o->protocol, real->family)) {
		o->local = address;
		o->port = port;
		o->place = place;
		o->held = o->other.key;
		o->search.use = use;
		o->search.step = step;
	}
	use = o->search.use;
	return use <= o->search.enough || (use == PORT_IDLE && i >= PORTS_BEFORE_IDLE) ||
	       (use == PORT_HALF_OPEN && i >= PORTS_BEFORE_HALF_OPEN);
}

/*
 * Servers that tie a session to an address, as FTP's do, must see all connections of a persistent client come from one.
 * The hash has no secret, so all directors choose the same.
 */
static __always_inline __u32 own_address(struct outgoing *o, __u32 count)
{
	struct service *service = AT(services, o->flow.service);

	if (!service || !service->persistence || count < 2 || sees_client(o->real))
		return 0;
	return (__u32)mix(folded_client(&o->flow)) % count + 1;
}

/* So many turns a processor takes at once while a server's cursor is busy. */
#define PORTS_IN_ADVANCE 256

static __always_inline __u32 next_turn(struct source *source, struct own *own)
{
	if (!is_busy_slot(own)) {
		if (own)
			own->left = 0;
		return __sync_fetch_and_add(&source->next, 1);
	}
	if (!own->left) {
		own->value = __sync_fetch_and_add(&source->next, PORTS_IN_ADVANCE);
		own->left = PORTS_IN_ADVANCE;
	}
	own->left--;
	return own->value++;
}

/* The next search need not look at these ports again. */
static __always_inline void skip_turns(struct source *source, struct own *own, __u32 turns)
{
	if (!is_busy_slot(own)) {
		__sync_fetch_and_add(&source->next, turns);
		return;
	}
	own->value += turns;
	if (turns < PORTS_IN_A_ROW)
		own->left -= lesser(turns, own->left);
}

/* One such search may be bad luck in a crowded table, and must not cost other clients their handshakes. */
#define SEARCHES_OF_SHORTAGE 4

/* In a flood the next searches would find nothing better either, and each look waits for memory. */
static __always_inline void note_search(struct own *own, __u32 use)
{
	if (!own || own->uses < BUSY)
		return;
	own->shortage = use == PORT_HALF_OPEN ? own->shortage + 1 : 0;
	if (use > own->enough && (use == PORT_IDLE || own->shortage >= SEARCHES_OF_SHORTAGE))
		own->enough = use;
}

/* Chooses an address and port for the flow; 0: there is none. */
__noinline int choose_port(struct outgoing *o)
{
	struct source *source = o ? AT(sources, o->real) : 0;
	struct own *own;

	if (!source)
		return 0;
	own = take_cursor(OWN_PORTS + (o->real & 255), o->real & REAL_MASK);
	o->search.turn = next_turn(source, own);
	o->search.range = READ(source->range);
	o->search.own = own_address(o, o->search.range >> 16);
	o->search.use = PORT_TAKEN;
	o->search.foreign = 0;
	o->search.enough = own ? own->enough : PORT_FREE;
#pragma nounroll
	for (__u32 i = 0; i < PORTS_AT_MOST; i++)
		if (try_port(o, i))
			break;
	if (o->search.use == PORT_TAKEN) {
		if (o->search.foreign >= PORTS_AT_MOST / 4)
			WRITE_IF_OTHER(config.ports_crowded, 1);
		return 0;
	}
	note_search(own, o->search.use);
	if (o->search.step)
		skip_turns(source, own, o->search.step);
	return 1;
}

/* Has the port's last holder a lock to be taken, beside that of the flow which wants the port? */
static __always_inline int needs_lock(struct flow *holder, struct flow *f)
{
	return holder->key && lock_number(holder) != lock_number(f);
}

/*
 * Locks the port, and takes it from the flow that has it: what still comes from there gets another one. That flow is
 * locked meanwhile, as promote() and move_entry() copy its port under the same lock. 0: another processor was faster,
 * or the port is in use after all.
 */
__noinline int take_port(struct outgoing *o)
{
	struct local_port *at = o ? AT(local_ports, o->place) : 0;
	struct holder h;
	struct lock *lock = 0;
	int taken;

	if (!at)
		return 0;
	recall_flow(&o->other, at, o->held);
	if (needs_lock(&o->other, &o->flow)) {
		lock = lock_key(&o->other);
		if (!lock)
			return 0;
	}
	taken = use_by(o, at, o->held, &h) != PORT_TAKEN && lock_port(at, o->held, o->flow.key);
	if (taken && h.given)
		write_given(h.given, 0, 0, 0);
	if (lock)
		unlock_key(lock);
	LOOK_AGAIN(); /* who reads what follows sees the lock */
	return taken;
}

/* Searches so often when other processors take the ports that it has chosen. */
#define PORT_SEARCHES 3

/* Chooses a port and locks it; 0: o->refusal says why not. */
static __always_inline int acquire_port(struct outgoing *o)
{
#pragma nounroll
	for (int i = 0; i < PORT_SEARCHES; i++) {
		OPAQUE(i); /* as in claim_in() */
		if (!choose_port(o))
			return 0;
		if (take_port(o))
			return 1;
	}
	o->refusal = VERDICT_CONTENDED;
	return 0;
}

#endif

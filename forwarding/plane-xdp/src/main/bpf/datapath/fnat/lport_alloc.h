/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * lport_alloc: chooses a local address and port for a connection with full NAT.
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
#ifndef SLUICE_LPORT_ALLOC_H
#define SLUICE_LPORT_ALLOC_H

#include "../conn/insert.h"
#include "conn_lport.h"
#include "lport_state.h"
#include "../conn/states.h"

/* A connection, and the place of its port. */
struct conn_ref {
	struct conn_lport *conn_lport;
	struct conn *conn;
	__u32 owner_tag; /* what is there if it has one */
	__u32 table;
};

/* The flow's entry in either table; 0: it has none. */
static __always_inline bool conn_find_ref(struct flow *flow, struct conn_ref *ref)
{
	__u32 slot = conn_filter_may_contain(flow->hash) ? conn_find_slot(flow, TABLE_MAIN) : 0,
	      set_idx;
	enum conn_table table = TABLE_MAIN;
	struct conn_set *set;

	if (!slot) {
		table = TABLE_EMBRYONIC;
		slot = conn_find_slot(flow, TABLE_EMBRYONIC);
	}
	if (!slot)
		return false;
	slot--;
	set_idx = slot / WAYS;
	set = conn_set_at(table, set_idx);
	ref->conn_lport = conn_lport_at(table, set_idx, slot);
	if (!set || !ref->conn_lport)
		return false;
	ref->conn = &set->way[slot & (WAYS - 1)];
	ref->table = table;
	ref->owner_tag = conn_lport_owner_tag(flow->hash, READ_ONCE(ref->conn->meta));
	return true;
}

/*
 * The beginning of the places where ports of this local address are, for this server. Without a secret, as both come
 * from the configuration: so another director's ports find their places free, which are the same there.
 */
static __always_inline __u32 lport_base_slot(__u64 server, __u32 local)
{
	return (server * SERVICE_HASH + local * SECOND_HASH) >> SET_SHIFT;
}

static __always_inline __u32 addr_key32(const struct address *a, __u32 family)
{
	return family == FAMILY_IPV6 ? addr_hash(a) : a->word[0];
}

/* The place of a port, by the server and the address of ours that it sees. */
__noinline int lport_slot(__u32 real_idx, __u32 addr_idx, __u32 server_port, __u32 protocol,
			  __u32 port)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct address *local = TABLE_AT(local_addresses, addr_idx);
	__u64 server;

	if (!real || !local)
		return 0;
	server = endpoint_key4(addr_key32(&real->address, real->family), server_port, protocol);
	return lport_base_slot(server, addr_key32(local, real->family)) + bpf_ntohs(port);
}

static __always_inline __u32 lport_slot_of(const struct local_port *lport)
{
	return lport_slot(lport->real_idx, lport->addr_idx, lport->server_port, lport->protocol,
			  lport->port);
}

/* What the SYN proxy knows of a port; 0: its client has answered no cookie. */
static __always_inline struct synproxy_port *synproxy_port_of(const struct local_port *lport)
{
	return lport->proxied ? TABLE_AT(proxied_ports, lport_slot_of(lport)) : NULL;
}

/* The search for a port. */
struct lport_search {
	__u32 cursor;
	__u32 addr_range;   /* as in struct fnat_source */
	__u32 preferred_addr;     /* a persistent client's local address: its place in the range + 1; 0: any */
	__u32 best_usage;     /* of the best port so far: LPORT_USAGE_… */
	__u32 best_step;    /* and how far that is from the turn */
	__u16 slot_conflicts; /* ports that were free, but another server or address had their slot */
	__u16 accepted_usage;  /* a port of this use ends the search at once */
};

/* What goes to a server by full NAT; the programs of fnat.h go on with it. */
struct fnat_request {
	struct flow flow;
	struct flow previous_flow; /* whose port it might get */
	__u64 previous_key; /* the key of who had it when it was chosen */
	__u32 real_idx;
	__u32 l3; /* where the headers are in the frame */
	__u32 l4;
	__u32 ifindex;	/* where it leaves */
	__u32 resolve_idx;	/* as in struct xdp_to_tc_header */
	__u32 frag_mtu; /* send in fragments of at most so many bytes; 0: whole */
	__u32 header_len;
	__u32 ip_bytes;
	__u16 server_port;
	__u8 protocol;
	__u8 event;
	__u32 seq; /* of a SYN: its sequence number */
	__u32 tsval; /* and its timestamp; 0: none */
	/* The answer: number and port of the local address, and their place in local_ports. */
	__u16 addr_flags;
	__u16 port;
	__u32 lport_slot;
	__u32 addr_method; /* what has to go in front of its data: CLIENT_ADDR_… */
	struct frag_key frag_key; /* of a fragment: what finds its trail */
	__u32 frag_id; /* as in struct parsed_headers */
	struct lport_search search;
	__u32 prepared; /* by fnat_prepare_request(), for this packet */
	__u32 drop_verdict; /* the verdict when it gets no port */
	__u32 csum_diff; /* of the sum over its TCP header, by client_addr_filter.h */
	struct log_pending log;
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(outgoings, struct fnat_request, 1);

static __always_inline struct fnat_request *fnat_request_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&outgoings, &zero);
}

/* The port with this number, in network order. */
static __always_inline __u16 lport_port_at(__u32 index, bool invisible)
{
	__u32 port = config.lport_first + index;

	if (invisible)
		return bpf_htons(index + 1);
	if (port >= config.lport_gap_start)
		port += config.lport_gap_size;
	return bpf_htons(port);
}

/* What was read about the port before is its own if it still has this key. */
static __always_inline bool lport_recheck_key(struct local_port *lport, __u64 key)
{
	asm volatile("" : : : "memory"); /* all that comes first */
	return READ_ONCE(
		       ADDR_DEP(lport, addr_dep_value(&lport->client) | READ_ONCE(lport->real_idx))
			       ->key) == key;
}

/* The flow that had this port last. */
static __always_inline void lport_get_flow(struct flow *flow, const struct local_port *lport,
					   __u64 key)
{
	__u32 service_idx = key >> SERVICE_SHIFT;
	struct service *service = TABLE_AT(services, service_idx);

	flow->family = service ? service->family : 0;
	flow->client = lport->client;
	flow->key = key;
	flow_set_endpoint(flow, service_idx, service ? service->key : 0);
}

/* Does the flow still have the port? Then this is where. */
static __always_inline bool lport_is_owned_by(struct flow *flow, const struct local_port *lport,
					      struct conn_ref *ref)
{
	struct conn_lport conn_lport;

	if (!conn_find_ref(flow, ref))
		return false;
	conn_lport = conn_lport_read(ref->conn_lport);
	return conn_lport.owner_tag == ref->owner_tag && conn_lport.port == lport->port &&
	       (conn_lport.addr_flags & (MAX_LOCAL_ADDRS - 1)) == lport->addr_idx;
}

/* The lower, the sooner a new connection gets the port. */
#define LPORT_USAGE_FREE 0
#define LPORT_USAGE_IDLE 1	 /* its connection has an entry, but is over */
#define LPORT_USAGE_HALF_OPEN 2 /* its handshake is not complete: a flood of SYNs must not use up the ports */
#define LPORT_USAGE_BUSY 3

/* In jiffies; config.half_second is half a second. */
#define SECONDS(n) (2 * (n) * config.half_second)

/* A flow of UDP whose datagrams all came within half a second, such as a DNS query. */
static __always_inline int lport_udp_usage(const struct local_port *lport, __s32 idle)
{
	if (idle > (__s32)SECONDS(30))
		return LPORT_USAGE_FREE;
	return idle > (__s32)SECONDS(lport_get_state(lport) == LPORT_UNANSWERED ? 5 : 1)
		       ? LPORT_USAGE_IDLE
		       : LPORT_USAGE_BUSY;
}

/* A connection of TCP that is not established. idle: jiffies since its last packet. */
static __always_inline int lport_tcp_usage(const struct local_port *lport, __u32 state, __u32 table,
					   __s32 idle)
{
	enum lport_state lport_state = lport_get_state(lport);

	if (lport_state == LPORT_FINISHED)
		return LPORT_USAGE_IDLE;
	if (lport_state == LPORT_UNANSWERED || (table == TABLE_EMBRYONIC && state_is_active(state)))
		return LPORT_USAGE_HALF_OPEN;
	if (state == ST_CLOSE_WAIT || state == ST_FIN_WAIT)
		return LPORT_USAGE_BUSY; /* half closed: the other side may send for as long as it likes */
	/* Data before a FIN may be retransmitted, and the server may have ignored a client's reset. */
	return idle > (__s32)SECONDS(state == ST_TIME_WAIT ? 10 : 1) ? LPORT_USAGE_IDLE
								     : LPORT_USAGE_BUSY;
}

/* What the flow with this key, which had the port last, does with it. Then it is `previous_flow`; ref->conn_lport: it has the port. */
static __always_inline int lport_usage(struct fnat_request *fnat, const struct local_port *lport,
				       __u64 key, struct conn_ref *ref)
{
	__u32 state;
	__s32 idle;

	lport_get_flow(&fnat->previous_flow, lport, key);
	ref->conn_lport = NULL;
	if (!key || !lport_is_owned_by(&fnat->previous_flow, lport, ref)) {
		ref->conn_lport = NULL;
		return LPORT_USAGE_FREE;
	}
	state = conn_state(READ_ONCE(ref->conn->meta));
	idle = fnat->flow.now - READ_ONCE(ref->conn->last_seen);
	if (state == ST_ESTABLISHED || state == ST_ESTABLISHED_NEW || state == ST_UDP)
		return LPORT_USAGE_BUSY;
	return state == ST_UDP_NEW ? lport_udp_usage(lport, idle)
				   : lport_tcp_usage(lport, state, ref->table, idle);
}

/*
 * A first look, without a lock: while an entry moves, its port may seem free. lport_claim() decides. next_slot: the place of
 * the following port, which is read ahead while this one's holder comes from memory.
 */
__noinline int lport_peek_usage(struct fnat_request *fnat, __u32 slot, __u32 next_slot)
{
	struct local_port *lport = TABLE_AT(local_ports, slot),
			  *next_lport = TABLE_AT(local_ports, next_slot);
	struct conn_ref ref;
	__u64 key;

	if (!fnat || !lport || !next_lport)
		return LPORT_USAGE_BUSY;
	key = READ_ONCE(lport->key);
	if (key & KEY_LOCK)
		return LPORT_USAGE_BUSY;
	if (key) {
		lport_get_flow(&fnat->previous_flow, lport, key);
		(void)READ_ONCE(next_lport->key);
		embryo_prefetch(fnat->previous_flow.hash);
		conn_lport_prefetch_embryo(fnat->previous_flow.hash);
	}
	return lport_usage(fnat, lport, key, &ref);
}

/* Replies to this port would look like requests to a service: the local address may be a virtual one, too. */
__noinline int lport_clashes_with_service(struct address *local, __u32 port, __u32 protocol,
					  __u32 family)
{
	if (!local)
		return 0;
	return !!svc_lookup(family == FAMILY_IPV6 ? endpoint_key6(local, port, protocol)
						  : endpoint_key4(local->word[0], port, protocol));
}

/*
 * So many ports are looked at. The first ones follow each other; the others are spread over the whole range, as
 * connections that began together have long rows of ports.
 */
#define LPORT_MAX_PROBES 64
#define LPORT_LINEAR_PROBES 8
#define LPORT_PROBES_BEFORE_IDLE 4
#define LPORT_PROBES_BEFORE_HALF_OPEN 12
#define LPORT_PREFERRED_ADDR_PROBES 48 /* after these a persistent client gets another address rather than none */

/* Multiples of the golden ratio divide a range evenly, however many of them are taken. */
#define GOLDEN_RATIO_32 0x9e3779b9U

static __always_inline __u32 lport_probe_step(__u32 i, __u32 total)
{
	return i < LPORT_LINEAR_PROBES || total <= LPORT_PREFERRED_ADDR_PROBES
		       ? i
		       : (__u64)(i * GOLDEN_RATIO_32) * total >> 32;
}

/* Looks at one more port, and keeps the best in `fnat`. 1: the search is over. */
__noinline int lport_probe(struct fnat_request *fnat, __u32 i)
{
	struct real *real = fnat ? TABLE_AT(reals, fnat->real_idx) : NULL;
	struct address *local;
	struct local_port *lport;
	__u32 count, preferred, total, step, index, addr_idx, slot, usage;
	__u16 port;
	bool invisible;

	if (!real)
		return 1;
	invisible = real_is_synproxy_nat(fnat->real_idx); /* so no program here can want the same port */
	preferred = i < LPORT_PREFERRED_ADDR_PROBES ? fnat->search.preferred_addr : 0;
	count = preferred ? 1 : fnat->search.addr_range >> 16;
	total = count * (invisible ? 0xffff : config.lport_count);
	if (!total)
		return 1;
	step = lport_probe_step(i, total);
	index = (fnat->search.cursor % total + step) % total;
	addr_idx = (fnat->search.addr_range & 0xffff) + (preferred ? preferred - 1 : index % count);
	port = lport_port_at(index / count, invisible);
	slot = lport_slot(fnat->real_idx, addr_idx, fnat->server_port, fnat->protocol, port);
	index++;
	usage = lport_peek_usage(fnat, slot,
				 lport_slot(fnat->real_idx,
					    (fnat->search.addr_range & 0xffff) +
						    (preferred ? preferred - 1 : index % count),
					    fnat->server_port, fnat->protocol,
					    lport_port_at(index / count, invisible)));
	local = TABLE_AT(local_addresses, addr_idx);
	lport = TABLE_AT(local_ports, slot);
	if (usage == LPORT_USAGE_BUSY && lport && lport->port != port)
		fnat->search.slot_conflicts++;
	if (usage < fnat->search.best_usage &&
	    !lport_clashes_with_service(local, port, fnat->protocol, real->family)) {
		fnat->addr_flags = addr_idx;
		fnat->port = port;
		fnat->lport_slot = slot;
		fnat->previous_key = fnat->previous_flow.key;
		fnat->search.best_usage = usage;
		fnat->search.best_step = step;
	}
	usage = fnat->search.best_usage;
	return usage <= fnat->search.accepted_usage ||
	       (usage == LPORT_USAGE_IDLE && i >= LPORT_PROBES_BEFORE_IDLE) ||
	       (usage == LPORT_USAGE_HALF_OPEN && i >= LPORT_PROBES_BEFORE_HALF_OPEN);
}

/*
 * Servers that tie a session to an address, as FTP's do, must see all connections of a persistent client come from one.
 * The hash has no secret, so all directors choose the same.
 */
static __always_inline __u32 lport_preferred_addr(struct fnat_request *fnat, __u32 count)
{
	struct service *service = TABLE_AT(services, fnat->flow.service_idx);

	if (!service || !service->persistence || count < 2 || real_is_synproxy_nat(fnat->real_idx))
		return 0;
	return (__u32)hash_mix64(flow_client_fold32(&fnat->flow)) % count + 1;
}

/* So many turns a processor takes at once while a server's cursor is busy. */
#define LPORT_CURSOR_BATCH 256

static __always_inline __u32 lport_next_cursor(struct fnat_source *source, struct percpu_slot *pcpu)
{
	if (!percpu_is_busy(pcpu)) {
		if (pcpu)
			pcpu->reserved = 0;
		return __sync_fetch_and_add(&source->port_cursor, 1);
	}
	if (!pcpu->reserved) {
		pcpu->cursor = __sync_fetch_and_add(&source->port_cursor, LPORT_CURSOR_BATCH);
		pcpu->reserved = LPORT_CURSOR_BATCH;
	}
	pcpu->reserved--;
	return pcpu->cursor++;
}

/* The next search need not look at these ports again. */
static __always_inline void lport_advance_cursor(struct fnat_source *source,
						 struct percpu_slot *pcpu, __u32 steps)
{
	if (!percpu_is_busy(pcpu)) {
		__sync_fetch_and_add(&source->port_cursor, steps);
		return;
	}
	pcpu->cursor += steps;
	if (steps < LPORT_LINEAR_PROBES)
		pcpu->reserved -= min_branchless(steps, pcpu->reserved);
}

/* One such search may be bad luck in a crowded table, and must not cost other clients their handshakes. */
#define LPORT_SHORTAGE_THRESHOLD 4

/* In a flood the next searches would find nothing better either, and each look waits for memory. */
static __always_inline void lport_track_shortage(struct percpu_slot *pcpu, __u32 usage)
{
	if (!pcpu || pcpu->uses < PERCPU_BUSY_USES)
		return;
	pcpu->shortage_count = usage == LPORT_USAGE_HALF_OPEN ? pcpu->shortage_count + 1 : 0;
	if (usage > pcpu->accepted_usage &&
	    (usage == LPORT_USAGE_IDLE || pcpu->shortage_count >= LPORT_SHORTAGE_THRESHOLD))
		pcpu->accepted_usage = usage;
}

/* Chooses an address and port for the flow; 0: there is none. */
__noinline int lport_search(struct fnat_request *fnat)
{
	struct fnat_source *source = fnat ? TABLE_AT(sources, fnat->real_idx) : NULL;
	struct percpu_slot *pcpu;

	if (!source)
		return 0;
	pcpu = percpu_acquire_cursor(PERCPU_SLOT_LPORTS + (fnat->real_idx & 255),
				     fnat->real_idx & REAL_MASK);
	fnat->search.cursor = lport_next_cursor(source, pcpu);
	fnat->search.addr_range = READ_ONCE(source->addr_range);
	fnat->search.preferred_addr = lport_preferred_addr(fnat, fnat->search.addr_range >> 16);
	fnat->search.best_usage = LPORT_USAGE_BUSY;
	fnat->search.slot_conflicts = 0;
	fnat->search.accepted_usage = pcpu ? pcpu->accepted_usage : LPORT_USAGE_FREE;
#pragma nounroll
	for (__u32 i = 0; i < LPORT_MAX_PROBES; i++)
		if (lport_probe(fnat, i))
			break;
	if (fnat->search.best_usage == LPORT_USAGE_BUSY) {
		if (fnat->search.slot_conflicts >= LPORT_MAX_PROBES / 4)
			WRITE_IF_CHANGED(config.lports_crowded, 1);
		return 0;
	}
	lport_track_shortage(pcpu, fnat->search.best_usage);
	if (fnat->search.best_step)
		lport_advance_cursor(source, pcpu, fnat->search.best_step);
	return 1;
}

/* Has the port's last holder a lock to be taken, beside that of the flow which wants the port? */
static __always_inline bool lport_needs_owner_lock(struct flow *owner, struct flow *flow)
{
	return owner->key && conn_lock_index(owner) != conn_lock_index(flow);
}

/*
 * Locks the port, and takes it from the flow that has it: what still comes from there gets another one. That flow is
 * locked meanwhile, as conn_promote() and rehash_entry() copy its port under the same lock. 0: another processor was faster,
 * or the port is in use after all.
 */
__noinline int lport_claim(struct fnat_request *fnat)
{
	struct local_port *lport = fnat ? TABLE_AT(local_ports, fnat->lport_slot) : NULL;
	struct conn_ref ref;
	struct conn_lock *lock = NULL;
	bool claimed;

	if (!lport)
		return 0;
	lport_get_flow(&fnat->previous_flow, lport, fnat->previous_key);
	if (lport_needs_owner_lock(&fnat->previous_flow, &fnat->flow)) {
		lock = conn_lock(&fnat->previous_flow);
		if (!lock)
			return 0;
	}
	claimed = lport_usage(fnat, lport, fnat->previous_key, &ref) != LPORT_USAGE_BUSY &&
		  lport_lock(lport, fnat->previous_key, fnat->flow.key);
	if (claimed && ref.conn_lport)
		conn_lport_write(ref.conn_lport, 0, 0, 0);
	if (lock)
		conn_unlock(lock);
	ORDER_BARRIER(); /* who reads what follows sees the lock */
	return claimed;
}

/* Searches so often when other processors take the ports that it has chosen. */
#define LPORT_MAX_SEARCHES 3

/* Chooses a port and locks it; 0: fnat->drop_verdict says why not. */
static __always_inline bool lport_alloc(struct fnat_request *fnat)
{
#pragma nounroll
	for (int i = 0; i < LPORT_MAX_SEARCHES; i++) {
		OPTIMIZER_HIDE_VAR(i); /* as in conn_insert_into() */
		if (!lport_search(fnat))
			return false;
		if (lport_claim(fnat))
			return true;
	}
	fnat->drop_verdict = VERDICT_CONTENDED;
	return false;
}

#endif

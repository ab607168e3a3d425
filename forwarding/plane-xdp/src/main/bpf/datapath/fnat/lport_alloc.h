/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * lport_alloc: allocates the local address and port from which a full-NAT connection reaches its server.
 *
 * The server's replies are matched to their client by the local address and port, so no two connections to one server
 * may share that pair. Each server has the whole port range to itself. lport_assign.h calls lport_alloc() in
 * PROGRAM_FNAT_REQUEST when a connection has no port yet, usually for its SYN. This file also defines struct
 * fnat_request, which carries a request through the full-NAT programs.
 *
 * in:       a client's flow, its server
 * out:      a local address and port that no other connection uses at this server, locked for the caller
 * maps:     sources (each server's full NAT settings), local_ports (read, write), given_ports and given_embryos (the
 *           local port of each connection entry), local_addresses (read); the maps that table.h uses
 * verdicts: none
 *
 * Ports are never freed explicitly. A port's record in `local_ports` names the flow that had the port last, which is
 * called the port's owner. The owner's connection entry shows whether the port is still in use (lport_usage()). An
 * allocation has two steps:
 *   1. lport_search() probes up to 64 ports without a lock, and remembers the least used one. It starts at a cursor
 *      that rotates through the server's ports, so that the port that has been unused for the longest time comes first.
 *      If no port is free, it settles for the port of a closed connection, then for that of an unanswered UDP flow or
 *      one whose end the peers may not know, and then for that of a half-open connection.
 *   2. lport_claim() checks that port again under its previous owner's lock, and takes it with a compare-and-swap. If
 *      another CPU was faster, the search is repeated.
 */
#ifndef SLUICE_LPORT_ALLOC_H
#define SLUICE_LPORT_ALLOC_H

#include "../conn/insert.h"
#include "conn_lport.h"
#include "lport_state.h"
#include "lport_share.h"

/* A connection entry and the storage of its local port, as found by conn_find_ref(). */
struct conn_ref {
	struct conn_lport *conn_lport;
	struct conn *conn;
	__u32 owner_tag; /* the tag that `conn_lport` has if it belongs to this entry */
	/* The enum conn_table that holds the entry. */
	__u32 table;
};

/*
 * Finds the flow's entry in the main table or in the embryonic table, which holds the half-open connections, and fills
 * in `ref`. Returns false if the flow has no entry.
 */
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
	/* conn_find_slot() returns the position plus 1. */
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
 * Returns the base index in `local_ports` for one server and one local address. A port's slot is this base plus the
 * port number.
 *
 * The hash uses no secret, because both inputs come from the configuration and not from clients. A port therefore has
 * the same slot on every director, so the ports that a peer sends find their slots free.
 */
static __always_inline __u32 lport_base_slot(__u64 server, __u32 local)
{
	return (server * SERVICE_HASH + local * SECOND_HASH) >> SET_SHIFT;
}

/* Returns an IPv4 address as it is, or the 32-bit hash of an IPv6 address. */
static __always_inline __u32 addr_key32(const struct address *a, __u32 family)
{
	return family == FAMILY_IPV6 ? addr_hash(a) : a->word[0];
}

/*
 * Returns the index in `local_ports` of a local port, for a server, a server port and a local address. The ranges of
 * different servers and addresses may overlap, so a reader must check whose record the slot holds.
 */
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

/* Returns the SYN proxy's state for a local port, or NULL if the port's connection did not start with a SYN cookie. */
static __always_inline struct synproxy_port *synproxy_port_of(const struct local_port *lport)
{
	return lport->proxied ? TABLE_AT(proxied_ports, lport_slot_of(lport)) : NULL;
}

/* Returns whether the local address is one of those from which this director connects to the server. */
static __always_inline bool lport_address_is_own(struct fnat_source *source, __u32 addr_idx)
{
	/* The index of the server's first local address | the number of addresses << 16. */
	__u32 range = READ_ONCE(source->addr_range);

	return addr_idx - (range & 0xffff) < range >> 16;
}

/* The state of one search for a port. lport_search() initializes it, and lport_probe() updates it. */
struct lport_search {
	/* The position in the server's rotation of addresses and ports at which the search starts. */
	__u32 cursor;
	__u32 addr_range;   /* as in struct fnat_source: index of the first local address | number of addresses << 16 */
	/* a persistent client's address, as its offset in the range + 1, or 0 for any address */
	__u32 preferred_addr;
	__u32 best_usage;     /* the LPORT_USAGE_… of the best port so far */
	__u32 best_step;    /* the distance of that port from `cursor` */
	__u16 slot_conflicts; /* probes whose slot was in use by a port of another server or local address */
	__u16 accepted_usage;  /* a port with this LPORT_USAGE_… or a lower one ends the search at once */
	__u32 slot_share;      /* as returned by lport_slot_share() */
};

/*
 * A full-NAT request on its way through the tail-called programs. fnat_prepare_request() or the fast path's
 * fast_fnat_syn() describes the packet, and the full-NAT programs add the local port.
 */
struct fnat_request {
	struct flow flow;
	struct flow previous_flow; /* the last owner of the port that is being examined */
	__u64 previous_key; /* the key of the chosen port at the time of the search */
	__u32 real_idx;
	__u32 l3; /* the offsets of the IP header and of the TCP or UDP header (l4; 0 in a later fragment), in bytes */
	__u32 l4;
	__u32 ifindex;	/* the device through which the packet leaves */
	/* the server's index if its next hop is unresolved, or 0: see struct xdp_to_tc_header */
	__u32 resolve_idx;
	__u32 frag_mtu; /* the MTU to fragment the packet to, or 0 to send it unfragmented */
	/* The length of the IP header plus the TCP or UDP header, in bytes. */
	__u32 header_len;
	/* The length of the whole IP packet, in bytes. */
	__u32 ip_bytes;
	/* The destination port at the server, in network byte order. */
	__u16 server_port;
	__u8 protocol;
	/* The packet's EV_… event. An ACK with a valid SYN cookie counts as EV_SYN. */
	__u8 event;
	__u32 seq; /* the sequence number of a SYN or reset, in host byte order */
	__u32 tsval; /* the TCP timestamp of that segment, or 0 if it has none */
	/*
	 * The result of lport_find_or_assign(): the local address's index with the LPORT_… flags, the local port in
	 * network byte order, and the port's index in `local_ports`.
	 */
	__u16 addr_flags;
	__u16 port;
	__u32 lport_slot;
	__u32 addr_method; /* the CLIENT_ADDR_… to apply to this packet (client_addr_filter.h) */
	struct frag_key frag_key; /* for a fragment, the key of its datagram's entry in `fragments` */
	__u32 frag_id; /* the identification of an IPv6 fragment, as in struct parsed_headers */
	struct lport_search search;
	__u32 prepared; /* 1 if fnat_prepare_request() has filled in this struct for the current packet */
	__u32 drop_verdict; /* the packet's verdict if it gets no port */
	__u32 csum_diff; /* the checksum difference of the changes that client_addr_filter.h has made */
	/* The connection log's record, which waits here until the local port is known. */
	struct log_pending log;
};

/* Scratch memory. One entry per CPU is enough, because a CPU processes one packet at a time. */
PERCPU_MAP(outgoings, struct fnat_request, 1);

static __always_inline struct fnat_request *fnat_request_scratch(void)
{
	__u32 zero = 0;

	return map_lookup(&outgoings, &zero);
}

/*
 * Returns the port at position `index` of the port range, in network byte order, skipping the range's gap. `invisible`
 * ports appear in no packet (NAT behind a SYN proxy), so they use all numbers from 1.
 */
static __always_inline __u16 lport_port_at(__u32 index, bool invisible)
{
	__u32 port = config.lport_first + index;

	/* The gap in the range is left to the host's own connections, so it does not apply to invisible ports. */
	if (invisible)
		return bpf_htons(index + 1);
	if (port >= config.lport_gap_start)
		port += config.lport_gap_size;
	return bpf_htons(port);
}

/*
 * Returns whether the port still has this key. If so, the port has not been reassigned, and the fields that the caller
 * has read without a lock belong to that flow.
 */
static __always_inline bool lport_recheck_key(struct local_port *lport, __u64 key)
{
	asm volatile("" : : : "memory"); /* compiler barrier: the caller's reads must come first */
	return READ_ONCE(
		       ADDR_DEP(lport, addr_dep_value(&lport->client) | READ_ONCE(lport->real_idx))
			       ->key) == key;
}

/* Rebuilds the flow that had this port last, from the port's key and client address. */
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

/* Returns whether the flow has a connection entry that still uses this port. If so, `ref` points to that entry. */
static __always_inline bool lport_is_owned_by(struct flow *flow, const struct local_port *lport,
					      struct conn_ref *ref)
{
	struct conn_lport conn_lport;

	if (!conn_find_ref(flow, ref))
		return false;
	conn_lport = conn_lport_read(ref->conn_lport);
	/* The flow's next entry may have the same port number at another server. */
	return conn_lport.owner_tag == ref->owner_tag && conn_lport_is(&conn_lport, lport) &&
	       (READ_ONCE(ref->conn->meta) & REAL_MASK) == lport->real_idx;
}

/*
 * How heavily a port is in use. A search prefers the lowest value, and never takes a BUSY port. A port is FREE if no
 * connection entry uses it, or if its short UDP flow was answered and has long been silent.
 */
#define LPORT_USAGE_FREE 0
#define LPORT_USAGE_IDLE 1	 /* the connection is over, but still has an entry */
#define LPORT_USAGE_AWAITED 2 /* a short UDP flow's server may still reply, or the peers have yet to hear of an end */
#define LPORT_USAGE_HALF_OPEN 3 /* may be taken, so that a SYN flood cannot use up all ports */
#define LPORT_USAGE_BUSY 4

/* Converts seconds to jiffies. */
#define SECONDS(n) (2 * (n) * config.half_second)

/*
 * Returns the usage of a UDP flow whose datagrams all came within half a second, such as a DNS query. `idle` is in
 * jiffies. If the server has replied, the port is IDLE after 1 second, and FREE after 30 seconds.
 *
 * If the server has not replied, a late reply would reach the port's next client. Such a port is therefore taken only
 * in a shortage, for as long as the flow has an entry. It cannot stay BUSY for that long, because the servers of
 * protocols such as syslog never reply, and would run out of ports.
 */
static __always_inline int lport_udp_usage(const struct local_port *lport, __s32 idle)
{
	if (lport_get_state(lport) == LPORT_UNANSWERED)
		return idle > (__s32)SECONDS(5) ? LPORT_USAGE_AWAITED : LPORT_USAGE_BUSY;
	if (idle > (__s32)SECONDS(30))
		return LPORT_USAGE_FREE;
	return idle > (__s32)SECONDS(1) ? LPORT_USAGE_IDLE : LPORT_USAGE_BUSY;
}

/*
 * Returns the usage of a TCP connection that is not established. `idle` is the time since its last packet, in jiffies.
 */
static __always_inline int lport_tcp_usage(const struct local_port *lport, __u32 state, __u32 table,
					   __s32 idle)
{
	enum lport_state lport_state = lport_get_state(lport);

	/* Until the peers have heard of the end, they have no slot for the next connection. */
	if (lport_state == LPORT_FINISHED)
		return sync_is_enabled() && idle <= (__s32)SECONDS(1) ? LPORT_USAGE_AWAITED
								      : LPORT_USAGE_IDLE;
	if (lport_state == LPORT_UNANSWERED || (table == TABLE_EMBRYONIC && state_is_active(state)))
		return LPORT_USAGE_HALF_OPEN;
	if (state == ST_CLOSE_WAIT || state == ST_FIN_WAIT)
		return LPORT_USAGE_BUSY; /* half-closed: the other side may continue to send indefinitely */
	/*
	 * The port stays busy for a while, because data before a FIN may be retransmitted, and the server may have
	 * ignored a client's reset.
	 */
	return idle > (__s32)SECONDS(state == ST_TIME_WAIT ? 10 : 1) ? LPORT_USAGE_IDLE
								     : LPORT_USAGE_BUSY;
}

/*
 * Returns the LPORT_USAGE_… of a port whose last owner has the flow key `key`, and stores that owner in
 * fnat->previous_flow. Afterward, ref->conn_lport points to the owner's reference to the port, or is NULL if the owner
 * no longer has the port.
 */
static __always_inline int lport_usage(struct fnat_request *fnat, const struct local_port *lport,
				       __u64 key, struct conn_ref *ref)
{
	__u32 state;
	__s32 idle;

	lport_get_flow(&fnat->previous_flow, lport, key);
	ref->conn_lport = NULL;
	if (!key || !lport_is_owned_by(&fnat->previous_flow, lport, ref)) {
		ref->conn_lport = NULL;
		/* The owner's next connection may just have taken another port, and the peers have yet to hear that. */
		idle = lport_age(lport, fnat->flow.now) - (1 << LPORT_TIME_SHIFT);
		return key && sync_is_enabled() && idle < (__s32)SECONDS(1) ? LPORT_USAGE_AWAITED
									    : LPORT_USAGE_FREE;
	}
	state = conn_state(READ_ONCE(ref->conn->meta));
	idle = fnat->flow.now - READ_ONCE(ref->conn->last_seen);
	if (state == ST_ESTABLISHED || state == ST_ESTABLISHED_NEW || state == ST_UDP)
		return LPORT_USAGE_BUSY;
	return state == ST_UDP_NEW ? lport_udp_usage(lport, idle)
				   : lport_tcp_usage(lport, state, ref->table, idle);
}

/*
 * Returns the LPORT_USAGE_… of the port at `slot`, without taking a lock. The result is only a hint: a port can seem
 * free while its connection entry is being moved, so lport_claim() checks again.
 *
 * `next_slot` is the slot of the following port, which is prefetched while the CPU waits for the entry of this port's
 * owner.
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

/*
 * Returns whether a service has this local address and port. A local address may also be a VIP, and the server's
 * replies to such a port would be taken for requests to the service.
 */
__noinline int lport_clashes_with_service(struct address *local, __u32 port, __u32 protocol,
					  __u32 family)
{
	if (!local)
		return 0;
	return !!svc_lookup(family == FAMILY_IPV6 ? endpoint_key6(local, port, protocol)
						  : endpoint_key4(local->word[0], port, protocol));
}

/*
 * A search probes at most LPORT_MAX_PROBES ports. The first LPORT_LINEAR_PROBES are consecutive. The others are spread
 * over the whole range, because connections that started together occupy long runs of ports.
 */
#define LPORT_MAX_PROBES 64
#define LPORT_LINEAR_PROBES 8
/* The numbers of the probes from which on a search settles for an IDLE port, and for any that is not BUSY. */
#define LPORT_PROBES_BEFORE_IDLE 4
#define LPORT_PROBES_BEFORE_HALF_OPEN 12
#define LPORT_PREFERRED_ADDR_PROBES 48 /* after these probes, a persistent client may get any local address */

/* 2^32 divided by the golden ratio. Its multiples are spread evenly over a range, however many of them are taken. */
#define GOLDEN_RATIO_32 0x9e3779b9U

/* Returns the distance of probe `i` from the cursor, in a range of `total` combinations of address and port. */
static __always_inline __u32 lport_probe_step(__u32 i, __u32 total)
{
	return i < LPORT_LINEAR_PROBES || total <= LPORT_PREFERRED_ADDR_PROBES
		       ? i
		       : (__u64)(i * GOLDEN_RATIO_32) * total >> 32;
}

/*
 * Performs probe `i` of a search, and stores the port in `fnat` if it is the best so far. Returns 1 if the search is
 * over, or 0 to continue. Consecutive positions go through all local addresses before they advance to the next port.
 */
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
	invisible = real_is_synproxy_nat(fnat->real_idx); /* such a port cannot clash with a socket of this host */
	preferred = i < LPORT_PREFERRED_ADDR_PROBES ? fnat->search.preferred_addr : 0;
	/* `count` is the number of local addresses to try, and `total` the number of pairs of address and port. */
	count = preferred ? 1 : fnat->search.addr_range >> 16;
	total = count * (invisible ? 0xffff : config.lport_count);
	if (!total)
		return 1;
	step = lport_probe_step(i, total);
	index = (fnat->search.cursor % total + step) % total;
	addr_idx = (fnat->search.addr_range & 0xffff) + (preferred ? preferred - 1 : index % count);
	port = lport_port_at(index / count, invisible);
	slot = lport_slot(fnat->real_idx, addr_idx, fnat->server_port, fnat->protocol, port);
	if (i < LPORT_PREFERRED_ADDR_PROBES && lport_is_foreign_slot(fnat->search.slot_share, slot))
		return 0;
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
	/* Another director's free slot is better than the port of a handshake. */
	if (fnat->search.slot_share && usage == LPORT_USAGE_HALF_OPEN && usage > fnat->search.accepted_usage)
		return 0;
	return usage <= fnat->search.accepted_usage ||
	       (usage == LPORT_USAGE_IDLE && i >= LPORT_PROBES_BEFORE_IDLE) ||
	       (usage < LPORT_USAGE_BUSY && i >= LPORT_PROBES_BEFORE_HALF_OPEN);
}

/*
 * Returns the local address for a client of a persistent service, as its offset in the server's range plus 1. Returns 0
 * if any address will do.
 *
 * Servers that tie a session to an address, as FTP servers do, must see all of a client's connections come from the
 * same address. The hash uses no secret, so all directors choose the same address.
 */
static __always_inline __u32 lport_preferred_addr(struct fnat_request *fnat, __u32 count)
{
	struct service *service = TABLE_AT(services, fnat->flow.service_idx);

	if (!service || !service->persistence || count < 2 || real_is_synproxy_nat(fnat->real_idx))
		return 0;
	return (__u32)hash_mix64(flow_client_fold32(&fnat->flow)) % count + 1;
}

/* The number of positions that a CPU reserves at once while several CPUs contend for a server's cursor. */
#define LPORT_CURSOR_BATCH 256

/*
 * Returns the position at which the next search starts. Normally it comes from the server's shared cursor. While
 * several CPUs use that cursor heavily (percpu_is_busy()), each CPU takes positions from a batch that it has reserved.
 */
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

/* Advances the cursor past the ports that a search has skipped, so that the next search does not probe them again. */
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

/*
 * The number of consecutive searches that must find only unanswered or half-open ports before later searches take such a
 * port at once. A single such search may be bad luck in a crowded table, and must not harm other clients.
 */
#define LPORT_SHORTAGE_THRESHOLD 4

/*
 * Makes this CPU's remaining searches in this jiffy accept a port of this usage at once, if a search under heavy load
 * has found no free port. In a flood, those searches would find nothing better either, and each probe costs a cache
 * miss.
 */
static __always_inline void lport_track_shortage(struct percpu_slot *pcpu, __u32 usage)
{
	if (!pcpu || pcpu->uses < PERCPU_BUSY_USES)
		return;
	pcpu->shortage_count = usage > LPORT_USAGE_IDLE ? pcpu->shortage_count + 1 : 0;
	if (usage > pcpu->accepted_usage &&
	    (usage == LPORT_USAGE_IDLE || pcpu->shortage_count >= LPORT_SHORTAGE_THRESHOLD))
		pcpu->accepted_usage = usage;
}

/*
 * Searches for the least used local address and port, and stores them in `fnat`. The port is not claimed yet. Returns
 * 1, or 0 if all probed ports are busy. If many probes failed only because other servers or addresses occupy their
 * slots, sets config.lports_crowded for the daemon.
 */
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
	fnat->search.slot_share = sync_is_enabled() ? lport_slot_share(fnat->flow.now) : 0;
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

/*
 * Returns whether the lock of the port's previous owner must be taken. That is not the case if the port has no owner,
 * or if the owner's flow hashes to the lock that the caller already holds for `flow`.
 */
static __always_inline bool lport_needs_owner_lock(struct flow *owner, struct flow *flow)
{
	return owner->key && conn_lock_index(owner) != conn_lock_index(flow);
}

/*
 * Locks the chosen port, and takes it away from its previous owner, whose later packets get another port. Returns 1 on
 * success. Returns 0 if another CPU was faster, or if the port turns out to be in use. The caller holds the lock of its
 * own flow, and releases the port with lport_publish().
 *
 * The previous owner's flow is locked meanwhile, because conn_promote() and rehash_entry() copy that flow's port under
 * the same lock.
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
	ORDER_BARRIER(); /* a reader that sees the caller's later writes must also see KEY_LOCK */
	return claimed;
}

/* The maximum number of searches for one packet, if other CPUs keep taking the chosen port. */
#define LPORT_MAX_SEARCHES 3

/*
 * Searches for a port and claims it. Returns true with the port locked, or false with the reason in fnat->drop_verdict.
 */
static __always_inline bool lport_alloc(struct fnat_request *fnat)
{
#pragma nounroll
	for (int i = 0; i < LPORT_MAX_SEARCHES; i++) {
		OPTIMIZER_HIDE_VAR(i); /* keeps the loop's bound visible to the verifier, as in conn_insert_into() */
		if (!lport_search(fnat))
			return false;
		if (lport_claim(fnat))
			return true;
	}
	fnat->drop_verdict = VERDICT_CONTENDED;
	return false;
}

#endif

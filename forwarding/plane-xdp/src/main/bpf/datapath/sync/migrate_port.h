/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * migrate_port: imports full NAT connections from another data plane, each together with its local port.
 *
 * With full NAT, the server knows a connection by the director's local address and port. The connection survives an
 * upgrade or a failover only if the new plane uses the same port and the same sequence number offsets. So this file
 * extends migrate.h: it imports the connection entry, and restores the port's struct local_port. The same applies to
 * NAT connections behind the SYN proxy, which have a local port too.
 *
 * No network packet runs this code. The daemon (ConnectionWriter.java) runs the program sluice_inherit_ports through
 * BPF_PROG_TEST_RUN, with an array of struct migrated_port as the packet's data.
 *
 * in:       a batch of connections with their local ports
 * out:      connection entries and ports, as if they had been opened here; an outcome for each connection
 * maps:     those of migrate and lport_assign
 * verdicts: none
 *
 * The entry and its port are written under one hold of the flow's lock. A packet in between would allocate another
 * port, which the server would refuse. For the same reason, a connection is not imported at all if another connection
 * keeps its port here. That can happen when two masters have both allocated the port.
 */
#ifndef SLUICE_MIGRATE_PORT_H
#define SLUICE_MIGRATE_PORT_H

#include "../fnat/lport_assign.h"
#include "migrate.h"

/* A copy of one connection and its local port. The daemon writes all fields except `outcome`. */
struct migrated_port {
	struct migrated_conn conn;
	/* The fields without a comment have the same meaning as in struct local_port and struct synproxy_port. */
	__u32 seq_delta;
	__u32 tsval_delta;
	__u32 reply_seq_delta;
	__u32 close_info;
	__u32 last_tsval;
	__u16 port;
	__u16 addr_idx; /* index of the local address in this plane's local_addresses */
	__u16 server_port;
	__u8 protocol;
	__u8 synproxy_state; /* the field `state` of struct synproxy_port */
	__u32 reply_tsval_delta;
	__u32 first_seq;
	__u16 delivery_bits; /* how the client's address is sent to the server, and how far that has progressed */
	__u8 header_len;
	__u8 outcome; /* the result for the daemon, an enum port_outcome */
};

/*
 * The result of importing one connection. OUTCOME_INSERTED also covers a copy that was not needed. OUTCOME_CLASHED
 * means that another connection keeps the port, and OUTCOME_TABLE_FULL covers all other failures.
 */
enum port_outcome {
	OUTCOME_TABLE_FULL = 0,
	OUTCOME_INSERTED = 1,
	OUTCOME_CLASHED = 2,
	OUTCOME_RECYCLED = 3, /* inserted, after an idle UDP flow or template was evicted (INSERT_RECYCLED) */
	OUTCOME_CONTENDED = 4, /* another CPU was at the entry or the port; the daemon tries again */
};

#define MIGRATE_PORT_BATCH 42

/*
 * Returns whether the connection `conn`, which owns a local port here, must give up that port to the peer's connection
 * `flow`.
 *
 * The peer would not have allocated a port that it considered in use. It may have evicted the owner's entry, if that
 * was a handshake, a closing connection or a UDP flow. If the peer serves the owner's service, it may also have seen
 * the end of an established owner, whose report was lost or has yet to arrive here. Unless the owner is closed, its
 * last packet must not be later than that of `flow`, which could otherwise be a late copy. A copy is not seconds late,
 * so an owner that has been idle for that long is one that the serving peer does not have, and yields in any case. A
 * fresh handshake of this director keeps its port, of which the peer may not have heard yet. The peer never hears of
 * one that the server has not answered, nor of a new UDP flow, and their clients can start over.
 */
static __always_inline bool migrate_owner_yields_lport(struct conn *conn, struct local_port *lport,
						       struct flow *flow)
{
	__u32 state = conn_state(READ_ONCE(conn->meta));
	__s32 older_by = flow->last_seen - READ_ONCE(conn->last_seen);

	if ((__s32)(flow->now - READ_ONCE(conn->last_seen)) > (__s32)SECONDS(5) &&
	    !(config.knobs & KNOB_AWAITING_SYNC) && migrate_is_served_by_peer(conn))
		return true;
	if (state_is_closed(state) || (older_by >= 0 && migrate_is_served_by_peer(conn)) ||
	    ((state == ST_SYN_RECV || state == ST_UDP_NEW) && older_by > (__s32)(config.half_second / 16)) ||
	    synproxy_get_state(synproxy_port_of(lport)) == SYNPROXY_WAITING)
		return true;
	return older_by > (__s32)config.half_second && !state_is_established(state);
}

/*
 * Locks the local port in `slot` for the imported flow, whose connection is in `state`. If another flow owns the port,
 * that flow is locked during the decision, as in lport_claim(). A closed connection or an orphan
 * takes it only from an owner that has closed earlier. Returns an enum port_outcome, where
 * OUTCOME_INSERTED means that the port is locked for the caller.
 */
__noinline int migrate_lock_lport(struct flow *flow, __u32 slot, __u32 port, __u32 state)
{
	struct local_port *lport = TABLE_AT(local_ports, slot);
	struct flow other = {};
	struct conn_ref ref;
	struct conn_lock *lock = NULL;
	__u64 key;
	bool owned;
	int outcome = OUTCOME_CONTENDED;

	if (!flow || !lport)
		return OUTCOME_TABLE_FULL;
	key = READ_ONCE(lport->key);
	if (key & KEY_LOCK)
		return OUTCOME_CONTENDED;
	lport_get_flow(&other, lport, key);
	if (lport_needs_owner_lock(&other, flow)) {
		lock = conn_lock(&other);
		if (!lock)
			return OUTCOME_CONTENDED;
	}
	owned = key && key != flow->key && lport_is_owned_by(&other, lport, &ref);
	if (owned && (state_is_closed(state) ? (__s32)(flow->last_seen - READ_ONCE(ref.conn->last_seen)) <= 0 ||
						       !state_is_closed(conn_state(READ_ONCE(ref.conn->meta)))
					     : !migrate_owner_yields_lport(ref.conn, lport, flow))) {
		/* With another number, a port of another server or local address occupies the slot. */
		outcome = lport->port == port ? OUTCOME_CLASHED : OUTCOME_TABLE_FULL;
	} else if (lport_lock(lport, key, flow->key)) {
		if (owned)
			conn_lport_write(ref.conn_lport, 0, 0, 0);
		/* delete an established owner, or a drain of its server would wait for it to end */
		if (owned && state_is_established(conn_state(READ_ONCE(ref.conn->meta))))
			conn_delete(ref.conn, key);
		outcome = OUTCOME_INSERTED;
	}
	if (lock)
		conn_unlock(lock);
	return outcome;
}

/*
 * Adds what a copy of the same connection knows about its port: the server's SYN-ACK, which confirms where the client's
 * stream begins, the delivery of the client's address, and the FINs. Always returns 0.
 */
__noinline int migrate_join_lport(struct local_port *lport, struct migrated_port *port_copy)
{
	struct local_port copy = {};

	if (!lport || !port_copy)
		return 0;
	delivery_import(&copy, port_copy->delivery_bits, port_copy->header_len, 0, 0);
	if (delivery_state(&copy) > delivery_state(lport)) {
		/* with a PROXY header, the client's SYN-ACK had a random offset (server_syncookie_guard.h) */
		lport_set_deltas(lport, port_copy->seq_delta, port_copy->tsval_delta,
				 port_copy->reply_seq_delta);
		delivery_import(lport, port_copy->delivery_bits, port_copy->header_len,
				port_copy->first_seq, port_copy->last_tsval);
	}
	if (!lport_client_closed(lport) && port_copy->close_info > CLOSED_BY_SERVER &&
	    delivery_is_finished(&copy))
		delivery_store_last_tsval(lport, port_copy->last_tsval);
	lport_join(lport, port_copy->conn.state != ST_SYN_RECV, port_copy->close_info,
		   port_copy->conn.last_seen);
	return 0;
}

/*
 * Moves this director's port cursor a quarter of the range ahead of a port that a peer has just allocated. Suppose that
 * this director takes over and the peer then comes back, for example after a freeze. Both allocate ports from their
 * cursors until they notice each other, and the distance keeps them from choosing the same ports.
 */
static __always_inline void migrate_skip_peer_lports(struct migrated_port *port_copy)
{
	struct fnat_source *source = TABLE_AT(sources, port_copy->conn.real_idx);
	__u32 count = source ? READ_ONCE(source->addr_range) >> 16 : 0,
	      port = bpf_ntohs(port_copy->port);

	if (!source || !lport_address_is_own(source, port_copy->addr_idx))
		return;
	/* The inverse of lport_port_at(). */
	if (!real_is_synproxy_nat(port_copy->conn.real_idx))
		port -= config.lport_first + (port >= config.lport_gap_start ? config.lport_gap_size : 0);
	/* The cursor counts pairs of port and address, so each port stands for `count` positions. */
	WRITE_ONCE(source->port_cursor, (port + config.lport_count / 4) * count);
}

/*
 * Restores the local port of a flow that has an entry. If the entry has a port already, that port is kept. The caller
 * holds the flow's lock. Returns an enum port_outcome.
 */
__noinline int migrate_insert_lport(struct flow *flow, struct migrated_port *port_copy)
{
	struct synproxy_port *proxy;
	struct local_port *lport;
	struct conn_ref ref;
	__u32 slot;
	int outcome;

	if (!flow || !port_copy || !conn_find_ref(flow, &ref))
		return OUTCOME_TABLE_FULL;
	slot = lport_slot(port_copy->conn.real_idx, port_copy->addr_idx, port_copy->server_port,
			  port_copy->protocol, port_copy->port);
	lport = TABLE_AT(local_ports, slot);
	proxy = TABLE_AT(proxied_ports, slot);
	if (!lport || !proxy)
		return OUTCOME_TABLE_FULL;
	if (conn_lport_read(ref.conn_lport).owner_tag == ref.owner_tag) {
		if (READ_ONCE(lport->key) == flow->key)
			migrate_join_lport(lport, port_copy);
		return OUTCOME_INSERTED;
	}
	outcome = migrate_lock_lport(flow, slot, port_copy->port, port_copy->conn.state);
	if (outcome != OUTCOME_INSERTED)
		return state_is_closed(port_copy->conn.state) ? OUTCOME_INSERTED : outcome;
	ORDER_BARRIER(); /* orders the lock before the writes to the port, as in lport_claim() */
	lport_bind(lport, port_copy->conn.real_idx, port_copy->server_port, port_copy->protocol,
		   port_copy->addr_idx, port_copy->port);
	lport_import(lport, &port_copy->conn.client, port_copy->conn.last_seen,
		     port_copy->close_info);
	delivery_import(lport, port_copy->delivery_bits, port_copy->header_len,
			port_copy->first_seq, port_copy->last_tsval);
	synproxy_import(lport, proxy, port_copy->synproxy_state, port_copy->reply_tsval_delta);
	lport_set_deltas(lport, port_copy->seq_delta, port_copy->tsval_delta,
			 port_copy->reply_seq_delta);
	lport_set_slow_path(lport, lport->proxied ||
					   lport_slow_path_flag(lport, port_copy->conn.real_idx));
	conn_lport_write(ref.conn_lport, port_copy->port, lport->addr_flags & ~DELIVERY_BITS,
			 ref.owner_tag);
	lport_publish(lport, flow->key);
	if (port_copy->conn.kind == MIGRATED_RECORDED)
		migrate_skip_peer_lports(port_copy);
	return OUTCOME_INSERTED;
}

/* Deletes the flow's entry, if it has one. The caller holds the flow's lock. */
__noinline int migrate_delete_conn(struct flow *flow)
{
	struct conn_ref ref = {};

	if (flow && conn_find_ref(flow, &ref))
		conn_delete(ref.conn, flow->key);
	return 0;
}

/*
 * Returns whether the port's record shows that the copy is of another connection, although the number is the same. It
 * may lead to another port of the server. And a client that reconnects from the same port keeps its local port, but gets
 * new offsets. Before the server's SYN-ACK they are not final.
 */
static __always_inline bool migrate_has_other_record(struct flow *flow,
						     struct migrated_port *port_copy)
{
	struct local_port *lport =
		TABLE_AT(local_ports,
			 lport_slot(port_copy->conn.real_idx, port_copy->addr_idx,
				    port_copy->server_port, port_copy->protocol, port_copy->port));

	if (!lport || READ_ONCE(lport->key) != flow->key || lport->server_port != port_copy->server_port)
		return port_copy->protocol == IPPROTO_TCP;
	return !lport->unconfirmed && !(port_copy->delivery_bits & DELIVERY_BIT_UNCONFIRMED) &&
	       (lport->seq_delta != port_copy->seq_delta ||
		lport->reply_seq_delta != port_copy->reply_seq_delta);
}

/* Compares the copy's local port with that of the flow's entry, and returns an enum port_match. The flow is locked. */
__noinline int migrate_match_lport(struct flow *flow, struct migrated_port *port_copy)
{
	struct conn_lport conn_lport;
	struct conn_ref ref = {};

	if (!flow || !port_copy || !conn_find_ref(flow, &ref))
		return PORT_SAME;
	conn_lport = conn_lport_read(ref.conn_lport);
	if (conn_lport.owner_tag != ref.owner_tag)
		return PORT_SAME;
	if (conn_lport.port != port_copy->port ||
	    (conn_lport.addr_flags & (MAX_LOCAL_ADDRS - 1)) != port_copy->addr_idx)
		return PORT_OTHER;
	return migrate_has_other_record(flow, port_copy) ? PORT_OTHER : PORT_SAME;
}

/*
 * Imports one connection with its local port, and returns an enum port_outcome. If the port cannot be restored, the
 * entry is deleted.
 */
__noinline int migrate_conn_with_lport(struct migrated_port *port_copy)
{
	/*
	 * Not in per-CPU scratch memory: the daemon runs this code, and a packet may interrupt it and overwrite that
	 * memory.
	 */
	struct flow flow = {};
	struct conn_lock *lock;
	int result, outcome = OUTCOME_TABLE_FULL;

	if (!port_copy || !migrate_flow_init(&flow, &port_copy->conn))
		return OUTCOME_TABLE_FULL;
	/*
	 * Skip a connection for which the SYN proxy still waits for the server. Without an entry, the client's next
	 * segment presents its cookie again, and the proxy starts over.
	 */
	if (port_copy->synproxy_state == SYNPROXY_WAITING)
		return OUTCOME_INSERTED;
	if (collision_supersedes_copy(&flow, port_copy->conn.real_idx, port_copy->conn.state))
		return OUTCOME_INSERTED;
	lock = conn_lock(&flow);
	if (!lock)
		return OUTCOME_CONTENDED;
	result = migrate_merge(&flow, &port_copy->conn, migrate_match_lport(&flow, port_copy));
	if (result == INSERT_NEEDLESS || result == INSERT_CONTENDED) {
		conn_unlock(lock);
		return result == INSERT_NEEDLESS ? OUTCOME_INSERTED : OUTCOME_CONTENDED;
	}
	if (result != INSERT_FAILED) {
		outcome = migrate_insert_lport(&flow, port_copy);
		if (outcome != OUTCOME_INSERTED)
			migrate_delete_conn(&flow);
	}
	conn_unlock(lock);
	nat_hint_store(&flow, port_copy->conn.real_idx);
	if (result == INSERT_RECYCLED)
		return outcome == OUTCOME_INSERTED ? OUTCOME_RECYCLED : outcome;
	if (result != INSERT_OK && outcome != OUTCOME_CONTENDED)
		return migrate_is_dispensable(&port_copy->conn) ? OUTCOME_INSERTED
								: OUTCOME_TABLE_FULL;
	return outcome;
}

/*
 * Imports up to MIGRATE_PORT_BATCH connections from the array between `next` and `end`, and writes each outcome back
 * into the array.
 */
static __always_inline void migrate_port_batch(struct migrated_port *next, void *end)
{
#pragma nounroll
	for (int i = 0; i < MIGRATE_PORT_BATCH; i++, next++) {
		struct migrated_port port_copy;

		if ((void *)(next + 1) > end)
			break;
		port_copy = *next;
		next->outcome = migrate_conn_with_lport(&port_copy);
	}
}

#endif

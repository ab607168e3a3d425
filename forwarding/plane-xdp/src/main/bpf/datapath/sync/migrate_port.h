/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * migrate_port: enters connections with full NAT that another plane has, each with its local port.
 *
 * in:       connections and their ports, which Java read there (ConnectionWriter.java)
 * out:      entries as if they had been opened here; for each what became of it
 * maps:     those of migrate and lport_assign
 * verdicts: none
 *
 * The port comes with the entry while the flow is locked: a packet in between would get another port, which the
 * server refuses. So a connection whose port another one has here is not entered: two masters may both have given it out.
 */
#ifndef SLUICE_MIGRATE_PORT_H
#define SLUICE_MIGRATE_PORT_H

#include "../fnat/lport_assign.h"
#include "migrate.h"

struct migrated_port {
	struct migrated_conn conn;
	/* As in struct local_port. */
	__u32 seq_delta;
	__u32 tsval_delta;
	__u32 reply_seq_delta;
	__u32 close_info;
	__u32 last_tsval;
	__u16 port;
	__u16 addr_idx; /* the address's number here */
	__u16 server_port;
	__u8 protocol;
	__u8 synproxy_state; /* the state in struct synproxy_port */
	__u32 reply_tsval_delta;
	__u32 first_seq;
	__u16 delivery_bits; /* of `addr_idx`: what the server is told of its client, and how far that is */
	__u8 header_len;
	__u8 outcome; /* written here: enum port_outcome */
};

enum port_outcome {
	OUTCOME_TABLE_FULL = 0,
	OUTCOME_INSERTED = 1,
	OUTCOME_CLASHED = 2,
	OUTCOME_RECYCLED = 3, /* entered, by INSERT_RECYCLED */
};

#define MIGRATE_PORT_BATCH 48

static __always_inline bool migrate_is_served_by_peer(struct conn *conn)
{
	struct service *service = TABLE_AT(services, READ_ONCE(conn->key) >> SERVICE_SHIFT);

	return service && READ_ONCE(service->served_by_peer);
}

/*
 * The other director may have evicted a handshake, a closing connection or a UDP flow, and given its port out again.
 * If it serves the holder's service, it may also have seen the end of an established connection, whose report we have
 * missed or get later.
 */
static __always_inline bool migrate_owner_yields_lport(struct conn *conn, struct flow *flow)
{
	__u32 state = conn_state(READ_ONCE(conn->meta));
	__s32 older_by = flow->last_seen - READ_ONCE(conn->last_seen);

	if (state_is_half_open(state))
		return older_by >= 0;
	if (state_is_closed(state) || (older_by >= 0 && migrate_is_served_by_peer(conn)))
		return true;
	return older_by > (__s32)config.half_second && !state_is_active(state);
}

/*
 * Locks the port for the flow, unless another one has it here. That one is locked meanwhile, as in lport_claim(), and
 * may give the port up to a flow that is not over. An enum port_outcome.
 */
__noinline int migrate_lock_lport(struct flow *flow, __u32 slot, __u32 port, __u32 state)
{
	struct local_port *lport = TABLE_AT(local_ports, slot);
	struct flow other = {};
	struct conn_ref ref;
	struct conn_lock *lock = NULL;
	__u64 key;
	bool owned;
	int outcome = OUTCOME_TABLE_FULL;

	if (!flow || !lport)
		return OUTCOME_TABLE_FULL;
	key = READ_ONCE(lport->key);
	if (key & KEY_LOCK)
		return OUTCOME_TABLE_FULL;
	lport_get_flow(&other, lport, key);
	if (lport_needs_owner_lock(&other, flow)) {
		lock = conn_lock(&other);
		if (!lock)
			return OUTCOME_TABLE_FULL;
	}
	owned = key && key != flow->key && lport_is_owned_by(&other, lport, &ref);
	if (owned && (state_is_closed(state) || !migrate_owner_yields_lport(ref.conn, flow))) {
		if (lport->port == port) /* else another server or address has the same slot */
			outcome = OUTCOME_CLASHED;
	} else if (lport_lock(lport, key, flow->key)) {
		if (owned)
			conn_lport_write(ref.conn_lport, 0, 0, 0);
		if (owned && state_is_established(conn_state(READ_ONCE(ref.conn->meta)))) /* no drain is to wait for it */
			conn_delete(ref.conn, key);
		outcome = OUTCOME_INSERTED;
	}
	if (lock)
		conn_unlock(lock);
	return outcome;
}

/* The port was copied before its server's SYN-ACK, and the other plane has seen that since. */
static __always_inline void migrate_copy_confirmation(struct local_port *lport, struct flow *flow,
						      struct migrated_port *port_copy)
{
	if (READ_ONCE(lport->key) != flow->key || delivery_state(lport) != DELIVERY_UNCONFIRMED ||
	    lport_get_state(lport) != LPORT_OPEN ||
	    port_copy->delivery_bits & DELIVERY_BIT_UNCONFIRMED ||
	    lport->seq_delta != port_copy->seq_delta || lport->header_len != port_copy->header_len)
		return;
	if (lport->header_len) /* the client has got that SYN-ACK with a random offset: server_cookie.h */
		lport_set_deltas(lport, lport->seq_delta, lport->tsval_delta,
				 port_copy->reply_seq_delta);
	delivery_import(lport, port_copy->delivery_bits, port_copy->header_len,
			port_copy->first_seq, port_copy->last_tsval);
}

/*
 * A peer has just given this port out. If we take over and it comes back, as after a freeze, both go on from their
 * cursors before they hear of each other. So ours stays a quarter of the range ahead.
 */
static __always_inline void migrate_skip_peer_lports(struct migrated_port *port_copy)
{
	struct fnat_source *source = TABLE_AT(sources, port_copy->conn.real_idx);
	__u32 count = source ? READ_ONCE(source->addr_range) >> 16 : 0,
	      port = bpf_ntohs(port_copy->port);

	if (!source || port_copy->addr_idx - (READ_ONCE(source->addr_range) & 0xffff) >= count ||
	    real_is_synproxy_nat(port_copy->conn.real_idx))
		return;
	if (port >= config.lport_gap_start)
		port -= config.lport_gap_size;
	WRITE_ONCE(source->port_cursor,
		   (port - config.lport_first + config.lport_count / 4) * count);
}

/* Enters the port of a flow, which is locked, unless it has one here. An enum port_outcome. */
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
		migrate_copy_confirmation(lport, flow, port_copy);
		return OUTCOME_INSERTED;
	}
	outcome = migrate_lock_lport(flow, slot, port_copy->port, port_copy->conn.state);
	if (outcome != OUTCOME_INSERTED)
		return state_is_closed(port_copy->conn.state) ? OUTCOME_INSERTED : outcome;
	ORDER_BARRIER(); /* as in lport_claim() */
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

/* Deletes the entry of a flow, which is locked. */
__noinline int migrate_delete_conn(struct flow *flow)
{
	struct conn_ref ref = {};

	if (flow && conn_find_ref(flow, &ref))
		conn_delete(ref.conn, flow->key);
	return 0;
}

/* Has the flow, which is locked, this port here? */
__noinline int migrate_has_same_lport(struct flow *flow, struct migrated_port *port_copy)
{
	struct conn_lport conn_lport;
	struct conn_ref ref = {};

	if (!flow || !port_copy || !conn_find_ref(flow, &ref))
		return 0;
	conn_lport = conn_lport_read(ref.conn_lport);
	return conn_lport.owner_tag == ref.owner_tag && conn_lport.port == port_copy->port &&
	       (conn_lport.addr_flags & (MAX_LOCAL_ADDRS - 1)) == port_copy->addr_idx;
}

/* An enum port_outcome. */
__noinline int migrate_conn_with_lport(struct migrated_port *port_copy)
{
	struct flow flow = {}; /* on the stack, as in rehash_entry() */
	struct conn_lock *lock;
	int result, outcome = OUTCOME_TABLE_FULL;
	bool same_port;

	if (!port_copy || !migrate_flow_init(&flow, &port_copy->conn))
		return OUTCOME_TABLE_FULL;
	/* Without an entry the client's next segment brings its cookie again, and the SYN proxy begins anew. */
	if (port_copy->synproxy_state == SYNPROXY_WAITING)
		return OUTCOME_INSERTED;
	if (collision_supersedes_copy(&flow, port_copy->conn.real_idx, port_copy->conn.state))
		return OUTCOME_INSERTED;
	lock = conn_lock(&flow);
	if (!lock)
		return OUTCOME_TABLE_FULL;
	same_port = migrate_has_same_lport(&flow, port_copy);
	result = same_port && migrate_merge_handshake(&flow, &port_copy->conn)
			 ? INSERT_OK
			 : migrate_insert_if_newer(&flow, &port_copy->conn, !same_port);
	if (result != INSERT_FAILED)
		outcome = migrate_insert_lport(&flow, port_copy);
	if (outcome != OUTCOME_INSERTED)
		migrate_delete_conn(&flow);
	conn_unlock(lock);
	nat_hint_store(&flow, port_copy->conn.real_idx);
	if (result == INSERT_RECYCLED)
		return outcome == OUTCOME_INSERTED ? OUTCOME_RECYCLED : outcome;
	if (result != INSERT_OK)
		return migrate_is_dispensable(&port_copy->conn) ? OUTCOME_INSERTED
								: OUTCOME_TABLE_FULL;
	return outcome;
}

/* Enters a packet full of them, and writes each one's outcome. */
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

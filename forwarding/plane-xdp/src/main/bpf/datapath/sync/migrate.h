/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * migrate: imports connections from another data plane into this plane's connection tables.
 *
 * Connections are imported in two situations. After an upgrade or a resize, a new plane takes over the connections of
 * the plane that it replaces. With connection sync, a director receives the connections of its peers, so that they
 * survive a failover. An imported connection is called a copy here.
 *
 * No network packet runs this code. The daemon (ConnectionWriter.java) runs the program sluice_inherit through
 * BPF_PROG_TEST_RUN, with an array of struct migrated_conn as the packet's data. The import thus uses the same locks
 * and counters as the packets that are being forwarded at the same time. migrate_port.h imports connections that have a
 * local port.
 *
 * in:       a batch of copies
 * out:      connection entries, as if they had been opened here; the number of copies that did not fit
 * maps:     conns, embryos, clients6, embryos6 (read, write), services (read), locks, loads (the servers' connection
 *           counts), hints (the cache of nat_service_cache.h); presence (the Bloom filter of connections)
 * verdicts: none
 *
 * A connection may arrive several times, and the client may have reused its port. merge.h decides between a copy and an
 * existing entry.
 *
 * Only a peer's connections may evict entries from a full main table (migrate_evict.h). A peer's handshakes evict the
 * oldest half-open entries.
 */
#ifndef SLUICE_MIGRATE_H
#define SLUICE_MIGRATE_H

#include "../conn/insert.h"
#include "../nat/port_collision.h"
#include "../fnat/lport_alloc.h"
#include "migrate_evict.h"
#include "../nat/nat_service_cache.h"
#include "../redispatch/handshake.h"
#include "early_close.h"
#include "merge.h"

static __always_inline bool migrate_is_from_peer(const struct migrated_conn *copy)
{
	return copy->kind == MIGRATED_FROM_PEER;
}

/* Returns whether another director was serving the entry's service when its connections were last copied here. */
static __always_inline bool migrate_is_served_by_peer(struct conn *conn)
{
	struct service *service = TABLE_AT(services, READ_ONCE(conn->key) >> SERVICE_SHIFT);

	return service && READ_ONCE(service->served_by_peer);
}

#define MIGRATE_CONN_BATCH 84

/*
 * The results of migrate_conn(), whose sum over a batch holds three counts of one byte each: the copies that failed,
 * those that replaced an idle UDP flow or template, and those that met another CPU, and that the daemon tries again.
 */
#define MIGRATE_ONE_FAILED 1
#define MIGRATE_ONE_RECYCLED 0x100
#define MIGRATE_ONE_CONTENDED 0x10000

static __always_inline bool real_is_nat(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return real && real->method == METHOD_NAT;
}

/* Initializes the flow from a copy. Returns false if the copy's service does not exist. */
static __always_inline bool migrate_flow_init(struct flow *flow, const struct migrated_conn *copy)
{
	struct service *service = TABLE_AT(services, copy->service_idx);

	if (!service)
		return false;
	flow_init(flow, service->family, &copy->client, copy->port, copy->service_idx, clock_now());
	flow->last_seen = copy->last_seen;
	flow->stamp = copy->stamp;
	return true;
}

/*
 * Clears the local port of the flow's new entry, which is the source port that full NAT uses toward the server. An
 * earlier connection of the same client may have left a port in the same slot.
 */
__noinline int migrate_clear_lport(struct flow *flow)
{
	struct conn_ref ref = {};

	if (flow && conn_find_ref(flow, &ref))
		conn_lport_write(ref.conn_lport, 0, 0, 0);
	return 0;
}

/*
 * Returns whether the copy is a peer's closed connection. If it does not fit, a failover loses nothing, so that is not
 * counted as a failure.
 */
static __always_inline bool migrate_is_dispensable(const struct migrated_conn *copy)
{
	return migrate_is_from_peer(copy) && state_is_closed(copy->state);
}

/*
 * Inserts the copy into the table for its kind, and evicts an entry if that kind allows it. The flow is locked, and has
 * no entry in that table. `has_update` is set if the peers lack something that the entry says. Returns an enum
 * insert_result.
 */
__noinline int migrate_insert(struct flow *flow, struct migrated_conn *copy, __u32 has_update)
{
	__u32 flags = INSERT_NO_EVICT;
	int result;

	if (!flow || !copy)
		return INSERT_FAILED;
	if (copy_is_handshake(copy))
		return embryo_insert(flow, copy->real_idx,
				     copy->state | (copy->kind == MIGRATED_RECORDED ? 0 : flags))
			       ? INSERT_OK
			       : INSERT_FAILED;
	if (copy->kind >= MIGRATED_FROM_PEER && !has_update)
		flags |= INSERT_FROM_PEER;
	if (conn_insert(flow, copy->real_idx, copy->state | flags))
		return INSERT_OK;
	result =
		migrate_is_from_peer(copy) ? evict_for_peer_conn(flow, copy->state) : INSERT_FAILED;
	return result != INSERT_FAILED && conn_insert(flow, copy->real_idx, copy->state | flags)
		       ? result
		       : INSERT_FAILED;
}

/* Adds the entry's facts to the copy of the same connection, and to the flow's time and stamp. */
__noinline int migrate_join(struct flow *flow, struct migrated_conn *copy, struct conn *conn)
{
	__u64 stamp = conn_stamp(conn);

	if (!flow || !copy || !conn)
		return 0;
	copy->state = state_join(copy->state, conn_state(READ_ONCE(conn->meta)));
	if ((__s32)(READ_ONCE(conn->last_seen) - flow->last_seen) > 0)
		flow->last_seen = READ_ONCE(conn->last_seen);
	/* A connection is proven if either side says so. */
	if (stamp && flow->stamp)
		flow->stamp = ((stamp > flow->stamp ? stamp : flow->stamp) & ~STAMP_UNPROVEN) |
			      (stamp & flow->stamp & STAMP_UNPROVEN);
	else
		flow->stamp |= stamp;
	return 0;
}

/* Both flags together make the daemon report an entry that has not changed (ConnectionChangeTracker.java). */
__noinline int sync_flag_repeat(struct conn *conn)
{
	if (conn) {
		sync_flag_change(conn, false);
		sync_flag_change(conn, true);
	}
	return 0;
}

/*
 * Writes the state, the time and the stamp into an entry that stays. Returns 0 if a packet has just changed its state.
 */
__noinline int migrate_update(struct flow *flow, struct migrated_conn *copy, struct conn *conn,
			      __u32 meta, __u32 has_update)
{
	__u64 stamp = conn_stamp(conn);
	bool seen_since;

	if (!flow || !copy || !conn)
		return 0;
	conn_set_state(conn, meta, copy->state & STATE_MASK);
	if (conn_state(READ_ONCE(conn->meta)) != copy->state)
		return 0;
	seen_since = (__s32)(copy->last_seen - READ_ONCE(conn->last_seen)) <= (__s32)(config.half_second / 16);
	WRITE_ONCE(conn->last_seen, flow->last_seen);
	/* A SYN takes no lock, and may have renewed the stamp by now. */
	if (flow->stamp != stamp)
		conn_set_stamp(conn, flow->stamp);
	/* A record says too little to stand in for this director's own report. */
	if (copy->kind != MIGRATED_RECORDED)
		sync_flag_change(conn, !has_update);
	/* A peer that gets only the server's packets awaits the end of a handshake that has passed here. */
	else if (seen_since && flow->stamp != stamp && state_is_established(copy->state))
		sync_flag_repeat(conn);
	return 1;
}

/* Has the entry sent again if it proves a peer's copy outdated, or its reset forged. */
__noinline int migrate_correct_peer(struct migrated_conn *copy, struct conn *conn, __u32 same)
{
	__u64 stamp = conn_stamp(conn);
	__u32 meta;

	if (!copy || !conn || !migrate_is_from_peer(copy) || !copy->stamp)
		return 0;
	meta = READ_ONCE(conn->meta);
	if (copy->state == ST_UDP ? !same
				  : stamp > (copy->stamp | STAMP_UNPROVEN) ||
					    (stamp == copy->stamp && state_progress(copy->state) == PROGRESS_RESET &&
					     state_is_established(conn_state(meta)))) {
		if (conn_state(meta) == ST_UDP_NEW) /* which is never reported */
			conn_set_state(conn, meta, ST_UDP);
		sync_flag_repeat(conn);
	}
	return 0;
}

/* Deletes the flow's handshake record, by which a late SYN-ACK would move the entry back to a server tried here. */
__noinline int migrate_forget_handshake(struct flow *flow)
{
	struct handshake *hs = flow && config.features & FEATURE_REDISPATCH ? handshake_find(flow) : NULL;

	if (hs)
		WRITE_ONCE(hs->key, 0);
	return 0;
}

/* What a copy says about its local port, compared with the entry. */
enum port_match {
	PORT_UNKNOWN, /* the copy has no local port */
	PORT_SAME,    /* it has the entry's port and offsets, or the entry has no port */
	PORT_OTHER,
};

/*
 * Merges the copy with the flow's entry, or inserts it. The caller holds the flow's lock. Returns an enum
 * insert_result, which is INSERT_NEEDLESS if the entry stays as it is.
 *
 * If the result says more than a peer's copy, the entry is flagged as changed, so that this peer hears of it. So is a
 * master's entry that gets another server, because the backup may just have taken the former one (merge.h).
 * Directors that serve at the same time report only such templates, or all would repeat each reuse of a port.
 *
 * A copy without a port leaves a full NAT entry its port, which the server would otherwise reset. The copy may come
 * from a director that reaches the server by another forwarding method, or that has reallocated the port.
 */
__noinline int migrate_merge(struct flow *flow, struct migrated_conn *copy, __u32 port_match)
{
	int action = MERGE_REPLACE, result;
	struct conn_ref ref = {};
	__u32 meta = 0, state;
	bool same = false, has_update;

	if (!flow || !copy)
		return INSERT_FAILED;
	if (conn_find_ref(flow, &ref)) {
		meta = READ_ONCE(ref.conn->meta);
		same = (meta & REAL_MASK) == copy->real_idx && port_match != PORT_OTHER;
		action = merge_decide(ref.conn, copy, same, flow->now);
	} else {
		ref.conn = NULL;
	}
	if (action == MERGE_KEEP) {
		migrate_correct_peer(copy, ref.conn, same);
		return INSERT_NEEDLESS;
	}
	state = copy->state;
	if (ref.conn && (action == MERGE_REPLACE || state != ST_SYN_RECV))
		migrate_forget_handshake(flow);
	if (action == MERGE_REPLACE || ref.table == TABLE_EMBRYONIC || state_is_half_open(conn_state(meta)))
		copy->state = early_close_apply(flow, copy->real_idx, state);
	if (copy->state != state && copy->kind == MIGRATED_RECORDED)
		copy->kind = MIGRATED_FROM_PEER;
	if (action == MERGE_JOIN)
		migrate_join(flow, copy, ref.conn);
	has_update = copy->kind < MIGRATED_FROM_PEER ||
		   (migrate_is_from_peer(copy) && copy->stamp && copy->state != state) ||
		   (migrate_is_from_peer(copy) && ref.conn && !same &&
		    (state_is_template(state) ? !migrate_is_served_by_peer(ref.conn)
					      : !(config.knobs & KNOB_SYNC_SHARED))) ||
		   (ref.table == TABLE_EMBRYONIC && conn_is_orphan(state, copy->last_seen, flow->now));
	if (ref.conn && action == MERGE_REPLACE &&
	    !(same && port_match == PORT_UNKNOWN && real_is_fnat(copy->real_idx) &&
	      !copy_is_handshake(copy))) {
		conn_delete(ref.conn, flow->key);
		ref.conn = NULL;
	}
	if (ref.conn && (ref.table == TABLE_MAIN || copy_is_handshake(copy)))
		return migrate_update(flow, copy, ref.conn, meta, has_update) ? INSERT_OK
									    : INSERT_CONTENDED;
	result = migrate_insert(flow, copy, has_update);
	if (result == INSERT_FAILED)
		return result;
	if (config.features & FEATURE_FNAT && ref.conn)
		conn_lport_move(flow, 0);
	else if (config.features & FEATURE_FNAT)
		migrate_clear_lport(flow);
	if (ref.conn)
		conn_delete(ref.conn, flow->key);
	return result;
}

/*
 * Imports one connection that has no local port. Returns one of MIGRATE_ONE_…, or 0 if the copy was inserted normally
 * or was not needed.
 */
__noinline int migrate_conn(struct migrated_conn *copy)
{
	/*
	 * Not in per-CPU scratch memory: the daemon runs this code, and a packet may interrupt it and overwrite that
	 * memory.
	 */
	struct flow flow = {};
	struct conn_lock *lock;
	int result;

	if (!copy || !migrate_flow_init(&flow, copy))
		return MIGRATE_ONE_FAILED;
	if (collision_supersedes_copy(&flow, copy->real_idx, copy->state))
		return 0;
	lock = conn_lock(&flow);
	if (!lock)
		return MIGRATE_ONE_CONTENDED;
	result = migrate_merge(&flow, copy, PORT_UNKNOWN);
	conn_unlock(lock);
	if (real_is_nat(copy->real_idx))
		/* otherwise the next reply would have to search all services of the server */
		nat_hint_store(&flow, copy->real_idx);
	if (result == INSERT_RECYCLED)
		return MIGRATE_ONE_RECYCLED;
	if (result == INSERT_CONTENDED)
		return MIGRATE_ONE_CONTENDED;
	return result == INSERT_OK || result == INSERT_NEEDLESS || migrate_is_dispensable(copy)
		       ? 0
		       : MIGRATE_ONE_FAILED;
}

/*
 * Imports up to MIGRATE_CONN_BATCH copies from the array between `next` and `end`. Returns the sum of the results of
 * migrate_conn().
 */
static __always_inline int migrate_conn_batch(struct migrated_conn *next, void *end)
{
	int i, sum = 0;

#pragma nounroll
	for (i = 0; i < MIGRATE_CONN_BATCH; i++, next++) {
		struct migrated_conn copy;

		if ((void *)(next + 1) > end)
			break;
		copy = *next;
		sum += migrate_conn(&copy); /* no branch here, or the verifier would explore every possible count */
	}
	return sum;
}

#endif

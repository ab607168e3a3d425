/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * migrate: enters connections that another plane has: the one before this, or another director's.
 *
 * in:       connections, which Java read there (ConnectionWriter.java)
 * out:      entries as if they had been opened here; how many found no room
 * maps:     conns, embryos, clients6, embryos6 (read, write), services (read), locks, loads, hints; presence
 * verdicts: none
 *
 * A connection may come several times, as packets go on while the old tables are read: the newest version
 * counts. Another director's times have gone through a network, so its copy of a connection may look half a second
 * older than the entry that it replaces.
 * Only another director's connections evict entries of the main table (migrate_evict.h); its handshakes evict the
 * oldest ones.
 */
#ifndef SLUICE_MIGRATE_H
#define SLUICE_MIGRATE_H

#include "../conn/insert.h"
#include "../nat/collision.h"
#include "../fnat/lport_alloc.h"
#include "migrate_evict.h"
#include "../nat/nat_hints.h"
#include "../conn/states.h"

enum migrated_kind {
	MIGRATED_ESTABLISHED = 0,
	MIGRATED_HALF_OPEN = 1,
	MIGRATED_FROM_PEER = 2,
	MIGRATED_RECORDED = 3, /* another director's handshake, or the template that it implies */
	MIGRATED_UNDATED = 4,  /* as MIGRATED_FROM_PEER, from a director that does not send its clock */
};

struct migrated_conn {
	struct address client;
	__u32 service_idx;
	__u32 real_idx;
	__u32 last_seen; /* jiffies */
	__u16 port;
	__u8 state;
	__u8 kind;
};

static __always_inline bool migrate_is_from_peer(const struct migrated_conn *copy)
{
	return copy->kind == MIGRATED_FROM_PEER || copy->kind == MIGRATED_UNDATED;
}

#define MIGRATE_CONN_BATCH 96

/* Two counts in one result. */
#define MIGRATE_ONE_FAILED 1
#define MIGRATE_ONE_RECYCLED 0x100

/* Kept in case it lives, by a time in the future: SharedConnections.keepOrphans(). */
static __always_inline bool migrate_is_orphan(struct conn *conn, __u32 meta, __u32 now)
{
	return conn_state(meta) == ST_CLOSE &&
	       (__s32)(READ_ONCE(conn->last_seen) - now) > MAX_CLOCK_SKEW;
}

/*
 * The slack for a copy of another connection from the same client port, which has another server or local port. It
 * covers the rounding of times, and no more: the copy of an end must not replace the client's next connection. An
 * undated copy keeps the whole slack, because the entry may be an end that looks newer by its time in the link's queue.
 */
static __always_inline __u32 migrate_other_conn_tolerance(const struct migrated_conn *copy)
{
	return copy->kind == MIGRATED_UNDATED ? config.half_second : config.half_second / 16;
}

/*
 * Has the client just opened the connection while an address changes hands? The entry's time is then that of the
 * handshake, so an older copy from the former master belongs to the client's previous connection, even if both went to
 * the same server. A handshake is in the main table if its SYN has met a half-closed entry.
 */
static __always_inline bool migrate_is_just_opened(enum conn_table table, __u32 meta)
{
	return config.knobs & KNOB_AWAITING_SYNC &&
	       (table == TABLE_EMBRYONIC || state_is_new_established(conn_state(meta)) ||
		state_is_half_open(conn_state(meta)));
}

/* 0: this table has an entry of the flow that is as new; an older one is deleted. */
static __always_inline bool migrate_delete_older(enum conn_table table, struct flow *flow,
						 const struct migrated_conn *copy, __u32 tolerance)
{
	__u32 meta;
	struct conn *conn = conn_find(table, flow, &meta);

	if (!conn)
		return true;
	if (tolerance && !state_is_template(copy->state) &&
	    ((meta & REAL_MASK) != copy->real_idx || migrate_is_just_opened(table, meta)))
		tolerance = migrate_other_conn_tolerance(copy);
	if ((__s32)(flow->last_seen + tolerance - READ_ONCE(conn->last_seen)) <= 0 &&
	    !migrate_is_orphan(conn, meta, flow->now))
		return false;
	conn_delete(conn, flow->key);
	return true;
}

static __always_inline bool real_is_nat(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return real && real->method == METHOD_NAT;
}

/* 0: its service is gone. */
static __always_inline bool migrate_flow_init(struct flow *flow, const struct migrated_conn *copy)
{
	struct service *service = TABLE_AT(services, copy->service_idx);

	if (!service)
		return false;
	flow_init(flow, service->family, &copy->client, copy->port, copy->service_idx, clock_now());
	flow->last_seen = copy->last_seen;
	return true;
}

/* The flow's entry is new, and the same client may have had a local port at its place before. */
__noinline int migrate_clear_lport(struct flow *flow)
{
	struct conn_ref ref = {};

	if (flow && conn_find_ref(flow, &ref))
		conn_lport_write(ref.conn_lport, 0, 0, 0);
	return 0;
}

/*
 * Does a peer's handshake, or the template that it implies, bring no news? It may come late, or be replayed, and must
 * not change an established connection.
 */
static __always_inline bool migrate_is_redundant(struct flow *flow,
						 const struct migrated_conn *copy)
{
	__u32 meta;
	struct conn *conn = conn_find(TABLE_MAIN, flow, &meta);

	if (!conn || conn_is_expired(meta, flow->now - READ_ONCE(conn->last_seen)))
		return false;
	if (!state_is_template(copy->state))
		return state_is_active(conn_state(meta));
	if ((meta & REAL_MASK) != copy->real_idx)
		return false;
	if ((__s32)(flow->last_seen - READ_ONCE(conn->last_seen)) > 0)
		WRITE_ONCE(conn->last_seen, flow->last_seen);
	return true;
}

static __always_inline bool migrate_is_handshake(const struct migrated_conn *copy)
{
	return copy->kind == MIGRATED_HALF_OPEN || copy->kind == MIGRATED_RECORDED;
}

/*
 * How much newer than its connection's end a copy may look. Earlier releases do not date their copies, so the time in
 * the link's queue makes those younger. In a handover, peers send our own handshakes of the last 4 s back, behind their
 * whole table. At other times, the copy of an established connection has to be older than the end to be ignored, and
 * an undated one older by the whole slack. A young entry has the time of its handshake, so a dated copy of it that is
 * clearly later than the end belongs to the client's next connection.
 */
static __always_inline __s32 migrate_max_lag(const struct migrated_conn *copy)
{
	if (config.knobs & KNOB_AWAITING_SYNC && copy->kind == MIGRATED_FROM_PEER &&
	    state_is_new_established(copy->state))
		return config.half_second / 5;
	if (config.knobs & KNOB_AWAITING_SYNC)
		return config.half_second * (copy->kind == MIGRATED_RECORDED ? 10 : 1);
	if (copy->kind == MIGRATED_UNDATED)
		return -config.half_second;
	return copy->kind == MIGRATED_RECORDED ? config.half_second : -1;
}

/*
 * Has a peer's handshake been completed here, and perhaps been closed, about when the peer heard of it? When an
 * address moves, both directors send, so the copy of an established connection may cross its end, too.
 */
__noinline int migrate_is_completed_here(struct flow *flow, struct migrated_conn *copy)
{
	__u32 meta;
	bool may_race = copy && migrate_is_from_peer(copy) && state_is_active(copy->state);
	struct conn *conn = flow && copy && (may_race || copy->kind == MIGRATED_RECORDED)
				    ? conn_find(TABLE_MAIN, flow, &meta)
				    : NULL;

	if (!conn || (may_race && state_is_active(conn_state(meta))))
		return 0;
	return !state_is_template(copy->state) && (meta & REAL_MASK) == copy->real_idx &&
	       !migrate_is_orphan(conn, meta, flow->now) &&
	       (__s32)(flow->last_seen - READ_ONCE(conn->last_seen)) <= migrate_max_lag(copy);
}

/*
 * Is this handshake here already? During a handover the peers send ours back. Replacing it would undo what has
 * happened since, and race with its next segment.
 */
__noinline int migrate_merge_handshake(struct flow *flow, struct migrated_conn *copy)
{
	__u32 meta;
	struct conn *conn = flow && copy && migrate_is_handshake(copy)
				    ? conn_find(TABLE_EMBRYONIC, flow, &meta)
				    : NULL;

	if (!conn || (meta & REAL_MASK) != copy->real_idx || !state_is_half_open(conn_state(meta)))
		return migrate_is_completed_here(flow, copy);
	if ((__s32)(flow->last_seen - READ_ONCE(conn->last_seen)) > 0)
		WRITE_ONCE(conn->last_seen, flow->last_seen);
	/* A scan's copy may have overtaken the record. Without its SYN-ACK, it would be stale in a reset hold. */
	if (copy->state == ST_SYNACK)
		conn_set_state(conn, meta, ST_SYNACK);
	return 1;
}

/* A failover loses nothing if such a copy has found no room. */
static __always_inline bool migrate_is_dispensable(const struct migrated_conn *copy)
{
	return migrate_is_from_peer(copy) && state_is_closed(copy->state);
}

/* An enum insert_result. */
static __always_inline int migrate_insert(struct flow *flow, const struct migrated_conn *copy)
{
	int result;

	if (copy->kind == MIGRATED_RECORDED && state_is_template(copy->state))
		return conn_insert(flow, copy->real_idx,
				   copy->state | INSERT_NO_EVICT | INSERT_FROM_PEER)
			       ? INSERT_OK
			       : INSERT_FAILED;
	if (migrate_is_handshake(copy))
		return embryo_insert(
			       flow, copy->real_idx,
			       copy->state |
				       (copy->kind == MIGRATED_RECORDED ? 0 : INSERT_NO_EVICT))
			       ? INSERT_OK
			       : INSERT_FAILED;
	if (conn_insert(flow, copy->real_idx,
			copy->state | INSERT_NO_EVICT |
				(migrate_is_from_peer(copy) ? INSERT_FROM_PEER : 0)))
		return INSERT_OK;
	result =
		migrate_is_from_peer(copy) ? evict_for_peer_conn(flow, copy->state) : INSERT_FAILED;
	return result != INSERT_FAILED &&
			       conn_insert(flow, copy->real_idx,
					   copy->state | INSERT_NO_EVICT | INSERT_FROM_PEER)
		       ? result
		       : INSERT_FAILED;
}

/*
 * Deletes the entry of a locked flow if a peer's handshake with another server or local port came after it began. That
 * connection has ended unreported, for example at a master whose daemon is dead, and the client has used its port
 * again. After a takeover the new connection's packets may have renewed the entry already, so its last packet is no
 * measure: an entry that is no longer young began at least half a second before. A half-closed entry may be younger
 * than that, and still carry data.
 */
__noinline int migrate_delete_previous_conn(struct flow *flow, __u32 real_idx, __u32 other_port)
{
	struct conn_ref ref = {};
	struct conn *conn;
	__u32 meta, began;

	if (!flow || !conn_find_ref(flow, &ref) || ref.table != TABLE_MAIN)
		return 0;
	conn = ref.conn;
	meta = READ_ONCE(conn->meta);
	/* An ended entry may have lost its port to another client, and still be the handshake's own. */
	if ((meta & REAL_MASK) == real_idx &&
	    !(other_port && conn_lport_read(ref.conn_lport).owner_tag == ref.owner_tag))
		return 0;
	began = READ_ONCE(conn->last_seen) -
		(conn_state(meta) == ST_ESTABLISHED || state_is_closed(conn_state(meta))
			 ? config.half_second
			 : 0);
	if ((__s32)(flow->last_seen - began) > (__s32)(config.half_second / 16))
		conn_delete(conn, flow->key);
	return 0;
}

/* Enters the flow, which is locked, unless what is here is as new. other_port: than the entry has. An enum insert_result. */
static __always_inline int
migrate_insert_if_newer(struct flow *flow, const struct migrated_conn *copy, bool other_port)
{
	__u32 tolerance = !migrate_is_from_peer(copy) ? 0
			  : other_port		      ? migrate_other_conn_tolerance(copy)
						      : config.half_second;
	int result;

	if (copy->kind == MIGRATED_RECORDED && !state_is_template(copy->state))
		migrate_delete_previous_conn(flow, copy->real_idx, other_port);
	if (migrate_is_handshake(copy) && migrate_is_redundant(flow, copy))
		return INSERT_OK;
	if (!migrate_delete_older(TABLE_MAIN, flow, copy, tolerance) ||
	    !migrate_delete_older(TABLE_EMBRYONIC, flow, copy, tolerance))
		return INSERT_OK;
	result = migrate_insert(flow, copy);
	if (result != INSERT_FAILED && config.features & FEATURE_FNAT)
		migrate_clear_lport(flow);
	return result;
}

/*
 * Does the flow go to this server by full NAT, from a port of ours? A director that reaches the server by another
 * method keeps no port in its copy. If that copy came back and replaced the entry, the next packet would get
 * another port, and the server would reset the connection. The copy of an ended connection has no port either if the
 * sender has given that port out again, and it must still end our entry.
 */
__noinline int migrate_has_lport_to(struct flow *flow, __u32 real_idx)
{
	struct conn_ref ref = {};

	return flow && real_is_fnat(real_idx) && conn_find_ref(flow, &ref) &&
	       (READ_ONCE(ref.conn->meta) & REAL_MASK) == real_idx &&
	       conn_lport_read(ref.conn_lport).owner_tag == ref.owner_tag;
}

/* Enters a connection that comes without a local port. 0, MIGRATE_ONE_FAILED or MIGRATE_ONE_RECYCLED. */
__noinline int migrate_conn(struct migrated_conn *copy)
{
	struct flow flow = {}; /* on the stack, as in rehash_entry() */
	struct conn_lock *lock;
	int result;

	if (!copy || !migrate_flow_init(&flow, copy))
		return MIGRATE_ONE_FAILED;
	if (collision_supersedes_copy(&flow, copy->real_idx, copy->state))
		return 0;
	lock = conn_lock(&flow);
	if (!lock)
		return MIGRATE_ONE_FAILED;
	if (migrate_merge_handshake(&flow, copy) ||
	    (config.features & FEATURE_FNAT && !state_is_closed(copy->state) &&
	     migrate_has_lport_to(&flow, copy->real_idx)))
		result = INSERT_OK;
	else
		result = migrate_insert_if_newer(&flow, copy, false);
	conn_unlock(lock);
	if (real_is_nat(copy->real_idx))
		nat_hint_store(&flow, copy->real_idx); /* else its next reply would go through all services */
	if (result == INSERT_RECYCLED)
		return MIGRATE_ONE_RECYCLED;
	return result == INSERT_OK || migrate_is_dispensable(copy) ? 0 : MIGRATE_ONE_FAILED;
}

/* Enters a packet full of them; returns the sum of their results. */
static __always_inline int migrate_conn_batch(struct migrated_conn *next, void *end)
{
	int i, sum = 0;

#pragma nounroll
	for (i = 0; i < MIGRATE_CONN_BATCH; i++, next++) {
		struct migrated_conn copy;

		if ((void *)(next + 1) > end)
			break;
		copy = *next;
		sum += migrate_conn(&copy); /* without a branch, or the verifier would follow each count */
	}
	return sum;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * merge: decides between a copy from another data plane and the entry that has the same client address, client port and
 * service (docs/development/merge.md). migrate.h carries the decision out.
 *
 * The higher stamp (stamp.h) wins. With equal stamps, both describe the same connection, and their facts add up. The
 * order in which copies arrive therefore does not matter. Without a stamp, the later packet wins.
 *
 * in:       a copy and an entry
 * out:      an enum merge_action
 * maps:     stamps, services, reals (read)
 * verdicts: none
 */
#ifndef SLUICE_MERGE_H
#define SLUICE_MERGE_H

#include "../nat/port_collision.h"
#include "../service/persist.h"

/*
 * Where a copy comes from. The first two kinds come from the main and the half-open table of the plane that this one
 * replaces. MIGRATED_FROM_PEER comes from a scan of a peer's table. The peer also sends its clock, so that the
 * copy's timestamp does not depend on the time in transit.
 */
enum migrated_kind {
	MIGRATED_ESTABLISHED = 0,
	MIGRATED_HALF_OPEN = 1,
	MIGRATED_FROM_PEER = 2,
	/*
	 * A peer's handshake, or the persistence template that it implies. The peer has reported it in a sync record,
	 * the datagram that a data plane sends for each new connection (sync_record.h).
	 */
	MIGRATED_RECORDED = 3,
};

/*
 * A copy of one connection, written by the daemon. The indexes are those of this plane, and `port` is the client's.
 * `state` is an enum conn_state, and `kind` an enum migrated_kind.
 */
struct migrated_conn {
	struct address client;
	__u32 service_idx;
	__u32 real_idx;
	__u32 last_seen; /* time of the last packet, in this host's jiffies */
	__u16 port;
	__u8 state;
	__u8 kind;
	__u64 stamp; /* as in stamp.h */
};

enum merge_action {
	MERGE_KEEP,    /* the entry stays as it is */
	MERGE_JOIN,    /* the entry takes the later state, time and stamp */
	MERGE_REPLACE, /* the copy takes the entry's place */
};

/* Returns whether the copy belongs in the table of half-open connections. */
static __always_inline bool copy_is_handshake(const struct migrated_conn *copy)
{
	return copy->kind == MIGRATED_HALF_OPEN ||
	       (copy->kind == MIGRATED_RECORDED && !state_is_template(copy->state));
}

/*
 * Decides by the times of the last packets, because one side has no stamp, as with IPVS and 0.4.0. `same` is set if
 * both have the same server and local port.
 *
 * A peer's times are estimates. So its copy may appear 30 ms older than the entry, and half a second older if it
 * continues an open connection. During a handover, a copy may be the end of the port's previous connection, and gets
 * less tolerance. Handshakes, and all copies in a handover, may come late, and must be clearly newer to reopen a
 * connection.
 */
static __always_inline int merge_by_time(__u32 state, __s32 newer_by,
					 const struct migrated_conn *copy, bool same)
{
	bool handover = config.knobs & KNOB_AWAITING_SYNC;
	__s32 tolerance = config.half_second / 16;

	if (copy->kind < MIGRATED_FROM_PEER ||
	    (handover && !same && state_is_active(state) && !state_is_active(copy->state)))
		tolerance = 0;
	else if (state_is_template(state) ||
		 (same && state_progress(state) < PROGRESS_CLOSING &&
		  !(handover && state_progress(state) < PROGRESS_CONFIRMED)))
		tolerance = config.half_second;
	if (!same)
		return newer_by + tolerance > 0 ? MERGE_REPLACE : MERGE_KEEP;
	if (state_progress(copy->state) >= state_progress(state) ||
	    state_progress(state) < PROGRESS_OPEN || !state_has_ends(state))
		return newer_by + tolerance >= 0 ? MERGE_JOIN : MERGE_KEEP;
	tolerance = handover || copy->kind == MIGRATED_RECORDED ? config.half_second / 5 : 0;
	return newer_by >= tolerance ? MERGE_REPLACE : MERGE_KEEP;
}

/*
 * Decides between two descriptions of one connection. A reset is the only fact that can be undone, because it may be
 * forged: it does not count if the other director has seen a packet half a second later.
 */
static __always_inline int merge_same_conn(__u32 state, __s32 newer_by, __u32 copy_state)
{
	if (state_progress(state) == PROGRESS_RESET && newer_by > (__s32)config.half_second)
		return MERGE_REPLACE;
	if (state_progress(copy_state) == PROGRESS_RESET && newer_by < -(__s32)config.half_second)
		return MERGE_KEEP;
	return MERGE_JOIN;
}

static __always_inline bool merge_is_lost(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return real && real->flags & REAL_LOST;
}

/*
 * Returns the enum merge_action for a copy and an entry. `same` is set if both have the same server, and no different
 * local ports or sequence offsets.
 */
__noinline int merge_decide(struct conn *conn, struct migrated_conn *copy, __u32 same, __u32 now)
{
	struct service *service = copy ? TABLE_AT(services, copy->service_idx) : NULL;
	__u32 meta, state, last_seen;
	__s32 newer_by;
	__u64 stamp;
	bool follows;

	if (!conn || !service)
		return MERGE_KEEP;
	stamp = conn_stamp(conn);
	meta = READ_ONCE(conn->meta);
	state = conn_state(meta);
	last_seen = READ_ONCE(conn->last_seen);
	newer_by = copy->last_seen - last_seen;
	/* A handshake may stay with a server that its client has left, so it only fills in for a valid template. */
	if (copy->kind == MIGRATED_RECORDED && state_is_template(copy->state)) {
		if (same)
			return MERGE_JOIN;
		return persist_template_is_valid(meta & REAL_MASK, service, now - last_seen)
			       ? MERGE_KEEP
			       : MERGE_REPLACE;
	}
	if (conn_is_expired(meta, now - last_seen))
		return MERGE_REPLACE;
	/*
	 * A backup's entry may be left from its own time as master, and nobody else may have heard of it. The serving
	 * director's entry is the one that the client's packets take.
	 */
	follows = copy->kind == MIGRATED_FROM_PEER && READ_ONCE(service->served_by_peer) &&
		  !(config.knobs & KNOB_AWAITING_SYNC);
	/* A UDP flow has no beginning, and belongs to the director that gets its packets. */
	if (state == ST_UDP || state == ST_UDP_NEW) {
		if (follows && !same)
			return MERGE_REPLACE;
		/* A slow link makes a copy look newer, and must not take a flow back to a server that it has left. */
		if (merge_is_lost(copy->real_idx) && !merge_is_lost(meta & REAL_MASK))
			return MERGE_KEEP;
		return merge_by_time(state, newer_by, copy, same);
	}
	if (!stamp || !copy->stamp || (stamp ^ copy->stamp) <= STAMP_UNPROVEN) {
		if (conn_is_orphan(copy->state, copy->last_seen, now))
			return same && state_is_half_open(state) ? MERGE_JOIN : MERGE_KEEP;
		if (conn_is_orphan(state, last_seen, now))
			return same && copy_is_handshake(copy) && stamp ? MERGE_KEEP : MERGE_REPLACE;
		/* An ended entry may have the local port of an earlier connection (LocalPortFinder.java). */
		if (stamp && copy->stamp)
			return same || (state_is_closed(state) && (meta & REAL_MASK) == copy->real_idx)
				       ? merge_same_conn(state, newer_by, copy->state)
				       : merge_by_time(state, newer_by, copy, same);
		/* Without a stamp, nothing proves a handshake. */
		return state_is_established(state) && state_progress(copy->state) < PROGRESS_OPEN
			       ? MERGE_KEEP
			       : merge_by_time(state, newer_by, copy, same);
	}
	if (same && state_is_template(state))
		return MERGE_JOIN;
	/* An orphan's time is that of no packet. */
	if (follows && !conn_is_orphan(copy->state, copy->last_seen, now) &&
	    (state_is_template(state) || newer_by > (__s32)config.half_second))
		return MERGE_REPLACE;
	/* The handshake, also as an orphan, may be a late duplicate of the established connection's own. */
	if (state_is_established(state) && (same || copy->stamp & STAMP_UNPROVEN) &&
	    conn_is_orphan(copy->state, copy->last_seen, now))
		return MERGE_KEEP;
	if (state_is_established(state) && state_progress(copy->state) < PROGRESS_OPEN &&
	    (same || copy->stamp & STAMP_UNPROVEN))
		return same && copy->stamp > stamp ? MERGE_JOIN : MERGE_KEEP;
	if (copy->stamp & STAMP_UNPROVEN) {
		if (state_is_established(state) && !same && !(stamp & STAMP_UNPROVEN))
			return MERGE_KEEP;
	} else if (stamp & STAMP_UNPROVEN && !same && state_is_established(state) &&
		   state_is_established(copy->state)) {
		return MERGE_REPLACE;
	}
	return copy->stamp > stamp ? MERGE_REPLACE : MERGE_KEEP;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * stamp: names each connection by a time, so that directors can order the connections from one client port
 * (docs/development/merge.md).
 *
 * An entry gets its stamp when it is created, and a new one when a handshake passes or its server changes.
 * Stamps travel unchanged with the entry: to the main table, through a resize, and to the peers. merge.h compares them.
 *
 * in:       a connection entry
 * out:      the entry's stamp, in a table parallel to the connection tables
 * maps:     stamps (read, write), reals, config (read)
 * verdicts: none
 *
 * A stamp counts nanoseconds of a clock that the daemon keeps ahead of all stamps that it imports
 * (ConnectionStamps.java). It is 0 for an entry that began before connection sync, and for a copy from IPVS or 0.4.0.
 *
 * The daemon reads the stamp before the entry, so a stamp is written after the state that belongs to it. Otherwise the
 * peers could hear that the new connection has ended.
 */
#ifndef SLUICE_STAMP_H
#define SLUICE_STAMP_H

#include "../conn/conn_sets.h"

/*
 * The lowest bit of a stamp. It is set while nothing proves that the connection has begun here: for a handshake on a
 * port that had no entry, which anybody can forge, and for a connection that was picked up in the middle.
 */
#define STAMP_UNPROVEN 1ULL

/* Added to a stamp when an entry goes back to an earlier state. The result stays below that of the next connection. */
#define STAMP_REVISION 2

/* The bits that are 0 in a new stamp, and that count the revisions. */
#define STAMP_REVISION_BITS 62ULL
#define STAMP_TIME_BITS ~(STAMP_REVISION_BITS | STAMP_UNPROVEN)

static __always_inline bool sync_is_enabled(void)
{
	return !DRY_RUN && config.knobs & KNOB_SYNC_ENABLED;
}

/* Returns whether a peer's connections are awaited, as while a VIP moves. */
static __always_inline bool sync_is_in_handover(void)
{
	return sync_is_enabled() && config.knobs & KNOB_AWAITING_SYNC;
}

/* Returns whether another director may get packets now, which this one hears of only later. */
static __always_inline bool sync_is_shared(void)
{
	return sync_is_enabled() && config.knobs & (KNOB_AWAITING_SYNC | KNOB_SYNC_SHARED);
}

static __always_inline bool stamps_are_kept(void)
{
	return !DRY_RUN && config.knobs & KNOB_STAMPS;
}

/* Returns CLOCK_MONOTONIC. The clock of a test stands still between two packets, so each reading advances it. */
static __always_inline __u64 clock_now_nanos(void)
{
	if (LOAD_TIME_CONST(test_clock))
		return config.clock_nanos += 64;
	return bpf_ktime_get_ns();
}

/* Returns a new stamp, or 0 if connection sync has never run. */
static __always_inline __u64 stamp_now(void)
{
	return stamps_are_kept() ? (config.stamp_offset + clock_now_nanos()) & STAMP_TIME_BITS : 0;
}

static __always_inline __u64 *stamp_at(enum conn_table table, __u64 set_idx, __u64 way)
{
	struct stamp_set *set = TABLE_AT_MASKED(
		stamps, table == TABLE_MAIN
				? MASK_INDEX_conns(set_idx)
				: MASK_INDEX_embryos(set_idx) + LOAD_TIME_CONST(conn_mask) + 1);

	return set ? &set->way[way & (WAYS - 1)] : NULL;
}

/* Returns the place of the stamp of an entry in either table. */
static __always_inline __u64 *stamp_of(struct conn *conn)
{
	void *first = TABLE_AT_MASKED(conns, 0);
	__u64 way;

	if (!first)
		return NULL;
	way = ptr_distance(first, conn);
	way /= sizeof(*conn);
	if (way / WAYS <= LOAD_TIME_CONST(conn_mask))
		return stamp_at(TABLE_MAIN, way / WAYS, way);
	first = TABLE_AT_MASKED(embryos, 0);
	if (!first)
		return NULL;
	way = ptr_distance(first, conn);
	way /= sizeof(*conn);
	return stamp_at(TABLE_EMBRYONIC, way / WAYS, way);
}

__noinline __u64 conn_stamp(struct conn *conn)
{
	__u64 *stamp = conn ? stamp_of(conn) : NULL;

	return stamp ? READ_ONCE(*stamp) : 0;
}

/* Changes an entry's stamp. The caller has written the entry, and flags it for connection sync afterward. */
__noinline int conn_set_stamp(struct conn *conn, __u64 value)
{
	__u64 *stamp = conn && !DRY_RUN ? stamp_of(conn) : NULL;

	if (stamp)
		STORE_RELEASE(*stamp, value);
	return 0;
}

/* The flags of conn_renew_stamp(). */
#define RENEW_IN_HANDSHAKE STAMP_UNPROVEN /* an unproven entry remains so */
#define RENEW_FOR_SYN 2			  /* the reason is a client's SYN */

/*
 * Gives an entry a new stamp. With NAT, a SYN only raises the revision. The server's SYN-ACK decides the connection,
 * and must get the higher stamp even at another director, whose clock may be behind.
 */
__noinline int conn_renew_stamp(struct conn *conn, __u32 flags)
{
	__u64 *stamp = conn && stamps_are_kept() ? stamp_of(conn) : NULL;
	struct real *real = stamp ? TABLE_AT(reals, READ_ONCE(conn->meta)) : NULL;
	__u64 next;

	if (!real)
		return 0;
	next = READ_ONCE(*stamp);
	next = next && flags & RENEW_FOR_SYN && real->method == METHOD_NAT
		       ? (next & ~STAMP_UNPROVEN) + STAMP_REVISION
		       : stamp_now();
	STORE_RELEASE(*stamp, next | (READ_ONCE(*stamp) & flags & RENEW_IN_HANDSHAKE));
	return 0;
}

#endif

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
 * Only another director's connections evict entries of the main table (make_room.h); its handshakes evict the
 * oldest ones.
 */
#ifndef SLUICE_MIGRATE_H
#define SLUICE_MIGRATE_H

#include "claim.h"
#include "collision.h"
#include "free_port.h"
#include "make_room.h"
#include "sharing.h"
#include "states.h"

enum migrated_kind {
	MIGRATED_ESTABLISHED = 0,
	MIGRATED_HALF_OPEN = 1,
	MIGRATED_FOREIGN = 2,
	MIGRATED_RECORDED = 3, /* another director's handshake, or the template that it implies */
	MIGRATED_UNDATED = 4,  /* as MIGRATED_FOREIGN, from a director that does not send its clock */
};

struct migrated_conn {
	struct address client;
	__u32 service;
	__u32 real;
	__u32 seen; /* jiffies */
	__u16 port;
	__u8 state;
	__u8 kind;
};

static __always_inline int is_peers_copy(const struct migrated_conn *h)
{
	return h->kind == MIGRATED_FOREIGN || h->kind == MIGRATED_UNDATED;
}

#define CONNS_AT_ONCE 96

/* Two counts in one result. */
#define ONE_HOMELESS 1
#define ONE_RECYCLED 0x100

/* Kept in case it lives, by a time in the future: SharedConnections.keepOrphans(). */
static __always_inline int is_orphan(struct conn *c, __u32 meta, __u32 now)
{
	return state_of(meta) == ST_CLOSE && (__s32)(READ(c->seen) - now) > SKEW;
}

/*
 * The slack for a copy of another connection from the same client port, which has another server or local port. It
 * covers the rounding of times, and no more: the copy of an end must not replace the client's next connection. An
 * undated copy keeps the whole slack, because the entry may be an end that looks newer by its time in the link's queue.
 */
static __always_inline __u32 slack_for_other_connection(const struct migrated_conn *h)
{
	return h->kind == MIGRATED_UNDATED ? config.settle : config.settle / 16;
}

/*
 * Has the client just opened the connection while an address changes hands? The entry's time is then that of the
 * handshake, so an older copy from the former master belongs to the client's previous connection, even if both went to
 * the same server. A handshake is in the main table if its SYN has met a half-closed entry.
 */
static __always_inline int is_just_opened(enum table table, __u32 meta)
{
	return config.knobs & KNOB_AWAITING &&
	       (table == EMBRYONIC || is_young(state_of(meta)) || is_half_open(state_of(meta)));
}

/* 0: this table has an entry of the flow that is as new; an older one is deleted. */
static __always_inline int gives_way(enum table table, struct flow *f, const struct migrated_conn *h, __u32 slack)
{
	__u32 meta;
	struct conn *c = find_conn(table, f, &meta);

	if (!c)
		return 1;
	if (slack && !is_template(h->state) && ((meta & REAL_MASK) != h->real || is_just_opened(table, meta)))
		slack = slack_for_other_connection(h);
	if ((__s32)(f->since + slack - READ(c->seen)) <= 0 && !is_orphan(c, meta, f->now))
		return 0;
	delete_conn(c, f->key);
	return 1;
}

static __always_inline int is_nat(__u32 number)
{
	struct real *real = AT(reals, number);

	return real && real->method == METHOD_NAT;
}

/* 0: its service is gone. */
static __always_inline int make_migrated_flow(struct flow *f, const struct migrated_conn *h)
{
	struct service *service = AT(services, h->service);

	if (!service)
		return 0;
	make_flow(f, service->family, &h->client, h->port, h->service, clock_now());
	f->since = h->seen;
	return 1;
}

/* The flow's entry is new, and the same client may have had a local port at its place before. */
__noinline int forget_port(struct flow *f)
{
	struct holder h = {};

	if (f && find_holder(f, &h))
		write_given(h.given, 0, 0, 0);
	return 0;
}

/*
 * Does a peer's handshake, or the template that it implies, bring no news? It may come late, or be replayed, and must
 * not change an established connection.
 */
static __always_inline int is_known(struct flow *f, const struct migrated_conn *h)
{
	__u32 meta;
	struct conn *c = find_conn(MAIN, f, &meta);

	if (!c || is_expired(meta, f->now - READ(c->seen)))
		return 0;
	if (!is_template(h->state))
		return is_active(state_of(meta));
	if ((meta & REAL_MASK) != h->real)
		return 0;
	if ((__s32)(f->since - READ(c->seen)) > 0)
		WRITE(c->seen, f->since);
	return 1;
}

static __always_inline int is_handshake(const struct migrated_conn *h)
{
	return h->kind == MIGRATED_HALF_OPEN || h->kind == MIGRATED_RECORDED;
}

/*
 * How much newer than its connection's end a copy may look. Earlier releases do not date their copies, so the time in
 * the link's queue makes those younger. In a handover, peers send our own handshakes of the last 4 s back, behind their
 * whole table. At other times, the copy of an established connection has to be older than the end to be ignored, and
 * an undated one older by the whole slack. A young entry has the time of its handshake, so a dated copy of it that is
 * clearly later than the end belongs to the client's next connection.
 */
static __always_inline __s32 lag_of(const struct migrated_conn *h)
{
	if (config.knobs & KNOB_AWAITING && h->kind == MIGRATED_FOREIGN && is_young(h->state))
		return config.settle / 5;
	if (config.knobs & KNOB_AWAITING)
		return config.settle * (h->kind == MIGRATED_RECORDED ? 10 : 1);
	if (h->kind == MIGRATED_UNDATED)
		return -config.settle;
	return h->kind == MIGRATED_RECORDED ? config.settle : -1;
}

/*
 * Has a peer's handshake been completed here, and perhaps been closed, about when the peer heard of it? When an
 * address moves, both directors send, so the copy of an established connection may cross its end, too.
 */
__noinline int has_opened(struct flow *f, struct migrated_conn *h)
{
	__u32 meta;
	int crossing = h && is_peers_copy(h) && is_active(h->state);
	struct conn *c = f && h && (crossing || h->kind == MIGRATED_RECORDED) ? find_conn(MAIN, f, &meta) : 0;

	if (!c || (crossing && is_active(state_of(meta))))
		return 0;
	return !is_template(h->state) && (meta & REAL_MASK) == h->real && !is_orphan(c, meta, f->now) &&
	       (__s32)(f->since - READ(c->seen)) <= lag_of(h);
}

/*
 * Is this handshake here already? During a handover the peers send ours back. Replacing it would undo what has
 * happened since, and race with its next segment.
 */
__noinline int is_opening(struct flow *f, struct migrated_conn *h)
{
	__u32 meta;
	struct conn *c = f && h && is_handshake(h) ? find_conn(EMBRYONIC, f, &meta) : 0;

	if (!c || (meta & REAL_MASK) != h->real || !is_half_open(state_of(meta)))
		return has_opened(f, h);
	if ((__s32)(f->since - READ(c->seen)) > 0)
		WRITE(c->seen, f->since);
	/* A scan's copy may have overtaken the record. Without its SYN-ACK, it would be stale in a reset hold. */
	if (h->state == ST_SYNACK)
		change_state(c, meta, ST_SYNACK);
	return 1;
}

/* A failover loses nothing if such a copy has found no room. */
static __always_inline int is_dispensable(const struct migrated_conn *h)
{
	return is_peers_copy(h) && is_over(h->state);
}

/* An enum room. */
static __always_inline int claim_migrated(struct flow *f, const struct migrated_conn *h)
{
	int room;

	if (h->kind == MIGRATED_RECORDED && is_template(h->state))
		return claim_conn(f, h->real, h->state | PLACED | COPIED) ? ROOM_MADE : ROOM_NONE;
	if (is_handshake(h))
		return claim_embryo(f, h->real, h->state | (h->kind == MIGRATED_RECORDED ? 0 : PLACED)) ? ROOM_MADE : ROOM_NONE;
	if (claim_conn(f, h->real, h->state | PLACED | (is_peers_copy(h) ? COPIED : 0)))
		return ROOM_MADE;
	room = is_peers_copy(h) ? make_room(f, h->state) : ROOM_NONE;
	return room != ROOM_NONE && claim_conn(f, h->real, h->state | PLACED | COPIED) ? room : ROOM_NONE;
}

/*
 * Deletes the entry of a locked flow if a peer's handshake with another server or local port came after it began. That
 * connection has ended unreported, for example at a master whose daemon is dead, and the client has used its port
 * again. After a takeover the new connection's packets may have renewed the entry already, so its last packet is no
 * measure: an entry that is no longer young began at least half a second before. A half-closed entry may be younger
 * than that, and still carry data.
 */
__noinline int delete_earlier_connection(struct flow *f, __u32 real, __u32 other_port)
{
	struct holder h = {};
	struct conn *c;
	__u32 meta, began;

	if (!f || !find_holder(f, &h) || h.table != MAIN)
		return 0;
	c = h.conn;
	meta = READ(c->meta);
	/* An ended entry may have lost its port to another client, and still be the handshake's own. */
	if ((meta & REAL_MASK) == real && !(other_port && read_given(h.given).owner == h.owner))
		return 0;
	began = READ(c->seen) - (state_of(meta) == ST_ESTABLISHED || is_over(state_of(meta)) ? config.settle : 0);
	if ((__s32)(f->since - began) > (__s32)(config.settle / 16))
		delete_conn(c, f->key);
	return 0;
}

/* Enters the flow, which is locked, unless what is here is as new. other_port: than the entry has. An enum room. */
static __always_inline int enter_migrated(struct flow *f, const struct migrated_conn *h, int other_port)
{
	__u32 slack = !is_peers_copy(h) ? 0 : other_port ? slack_for_other_connection(h) : config.settle;
	int room;

	if (h->kind == MIGRATED_RECORDED && !is_template(h->state))
		delete_earlier_connection(f, h->real, other_port);
	if (is_handshake(h) && is_known(f, h))
		return ROOM_MADE;
	if (!gives_way(MAIN, f, h, slack) || !gives_way(EMBRYONIC, f, h, slack))
		return ROOM_MADE;
	room = claim_migrated(f, h);
	if (room != ROOM_NONE && config.features & FEATURE_FULL)
		forget_port(f);
	return room;
}

/*
 * Does the flow go to this server by full NAT, from a port of ours? A director that reaches the server by another
 * method keeps no port in its copy. If that copy came back and replaced the entry, the next packet would get
 * another port, and the server would reset the connection. The copy of an ended connection has no port either if the
 * sender has given that port out again, and it must still end our entry.
 */
__noinline int has_port_to(struct flow *f, __u32 real)
{
	struct holder h = {};

	return f && is_full_server(real) && find_holder(f, &h) && (READ(h.conn->meta) & REAL_MASK) == real &&
	       read_given(h.given).owner == h.owner;
}

/* Enters a connection that comes without a local port. 0, ONE_HOMELESS or ONE_RECYCLED. */
__noinline int migrate_conn(struct migrated_conn *h)
{
	struct flow f = {}; /* on the stack, as in move_entry() */
	struct lock *lock;
	int room;

	if (!h || !make_migrated_flow(&f, h))
		return ONE_HOMELESS;
	if (is_replaced(&f, h->real, h->state))
		return 0;
	lock = lock_key(&f);
	if (!lock)
		return ONE_HOMELESS;
	if (is_opening(&f, h) || (config.features & FEATURE_FULL && !is_over(h->state) && has_port_to(&f, h->real)))
		room = ROOM_MADE;
	else
		room = enter_migrated(&f, h, 0);
	unlock_key(lock);
	if (is_nat(h->real))
		remember_server(&f, h->real); /* else its next reply would go through all services */
	if (room == ROOM_RECYCLED)
		return ONE_RECYCLED;
	return room == ROOM_MADE || is_dispensable(h) ? 0 : ONE_HOMELESS;
}

/* Enters a packet full of them; returns the sum of their results. */
static __always_inline int migrate_conns(struct migrated_conn *next, void *end)
{
	int i, sum = 0;

#pragma nounroll
	for (i = 0; i < CONNS_AT_ONCE; i++, next++) {
		struct migrated_conn h;

		if ((void *)(next + 1) > end)
			break;
		h = *next;
		sum += migrate_conn(&h); /* without a branch, or the verifier would follow each count */
	}
	return sum;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * open: opens connections, and promotes them from the embryonic table to the main one.
 *
 * in:       client, destination and event (struct opening)
 * out:      a real's number; an entry
 * maps:     conns, embryos, locks, loads, reals (read), services, pool, traffic
 * verdicts: no_connection, tracked, blocked, denied, proxied, defended, limited, guarded, no_call, no_server,
 *           collision, contended, broken
 *
 * TCP begins in the embryonic table; the first ACK moves it to the main one, so a flood of SYNs
 * never evicts an established connection. UDP begins in the main table. SCTP is as TCP, with INIT for
 * the SYN.
 */
#ifndef SLUICE_OPEN_H
#define SLUICE_OPEN_H

#include "admission.h"
#include "collision.h"
#include "flood.h"
#include "given_port.h"
#include "persist.h"
#include "proof.h"
#include "schedule.h"
#include "states.h"
#include "tracked.h"

/*
 * While connections are migrated, from an old plane or from another director, a packet without an entry is
 * dropped: it is sent again, and may have its entry then. A refusal would end the connection, and so would
 * a server that does not know it.
 */
static __always_inline int is_migrating(void)
{
	__u64 from = config.awaiting_from;

	return config.knobs & (KNOB_MIGRATING | KNOB_AWAITING) || (from && bpf_ktime_get_ns() >= from);
}

/* Is a packet that opens a connection certainly without an entry in the main table? Mostly it is. */
static __always_inline int opens_unknown_flow(struct flow *f, __u32 event)
{
	return (event == EV_SYN || event == EV_INIT) && !may_be_present(f->hash);
}

/* The same as a call, which the stages have the time for. */
__noinline int is_surely_new(struct flow *f, __u32 event)
{
	return f && opens_unknown_flow(f, event);
}

/* Does the service answer each SYN without an entry by a cookie? */
static __always_inline int sends_cookies(__u32 number)
{
	struct service *service = AT(services, number);

	return service && (service->flags & (SERVICE_PROXIED | SERVICE_CALM)) == SERVICE_PROXIED;
}

/*
 * Searches a table again, now that the key is locked. The real's number, or -1. absent: the result of
 * is_surely_new().
 */
static __always_inline int look_again(enum table table, struct opening *o, int absent)
{
	struct conn *c;
	__u32 meta;

	if ((table == MAIN && absent) || has_ended())
		return -1;
	c = find_near(table, &o->flow, &meta, absent);
	if (!c)
		return -1;
	if (is_usable(c, meta, o->event, o->flow.now))
		return meta & REAL_MASK;
	/* A paused server has weight 0, too, and redispatch_syn() has to see its entry first. */
	if (o->unseen && config.features & FEATURE_REDISPATCH && state_of(meta) != ST_TIME_WAIT)
		return meta & REAL_MASK;
	if (is_reusable(meta, o->event))
		count_event(EVENT_REUSED);
	/* Until its client has answered the cookie, an ended entry keeps a peer's older copy out: stale_entry.h. */
	if (table == MAIN && o->event == EV_SYN && state_of(meta) == ST_TIME_WAIT && sends_cookies(o->flow.service))
		return -1;
	delete_conn(c, o->flow.key);
	return -1;
}

/* Does the client keep a connection from the same port to the same server, through another service? */
__noinline int collides(struct opening *o, __u32 number)
{
	struct endpoint *e = endpoint_space();
	__u32 first = o && e ? first_of_several(number, o->protocol, e) : 0;

	if (!o || !first)
		return 0;
	o->template = o->flow; /* no longer needed */
	return has_rival(&o->template, number, first, o->quoted ? CLAIM_OF_ERROR : CLAIM_OF_PACKET);
}

/* A packet that may open a TCP connection, or one of SCTP. */
static __always_inline int opens(__u32 event)
{
	if (event >= EV_SCTP)
		return event == EV_INIT ||
		       (event != EV_ABORT && config.knobs & KNOB_SLOPPY_SCTP && !is_migrating());
	return event == EV_SYN || (event != EV_RST && config.knobs & KNOB_SLOPPY_TCP && !is_migrating());
}

/* The ACK of a client whose SYN was not remembered, or may not have been (flood.h). */
static __always_inline int comes_of_flood(struct opening *o, struct service *service)
{
	return o->event == EV_ACK && has_states(o->protocol) &&
	       (service->flags & SERVICE_PROXIED ||
		(is_repeating(service) && was_hashed(service, o->flow.now) && !is_migrating()));
}

static __always_inline __u32 first_state(__u32 number, struct opening *o)
{
	struct real *real = AT(reals, number);

	if (o->quoted)
		return o->protocol == IPPROTO_SCTP ? ST_SCTP_NONE : ST_NONE;
	return real ? state_after(client_side(real), ST_NONE, o->event) : ST_SYN_RECV;
}

#define FTP_DATA bpf_htons(20)

/* This processor's slot for a service's limit. What it took in advance in an earlier tick goes back. */
static __always_inline struct own *own_guard(__u32 number)
{
	__u64 due;
	struct own *own = take_own(OWN_GUARDS + (number & 63), number & OWN_NUMBER, &due);
	struct service *former = AT(services, due & OWN_NUMBER);

	if (own && own->uses == 1 && own->left) {
		if (former && own->value == READ(former->guard_begin))
			__sync_fetch_and_add(&former->guard_count, -own->left);
		own->left = 0;
	}
	return own;
}

/*
 * The service's limit of new connections in a second. Two processors may both begin a new one. Busy processors take
 * connections in advance, together less than a hundredth of the limit.
 */
__noinline int is_within_guard(struct service *service, __u32 number, __u32 now)
{
	struct own *own = own_guard(number);
	__s64 guard, count, batch = 1;

	if (!service)
		return 0;
	/* Another processor may have begun the second with a newer clock. */
	if (now - READ(service->guard_begin) + SKEW >= 2 * config.settle + SKEW) {
		if (ASKS)
			return 1; /* the first one of a new second */
		WRITE(service->guard_begin, now);
		WRITE(service->guard_count, 0);
	}
	guard = service->guard;
	if (is_busy_slot(own)) {
		if (own->left && own->value == READ(service->guard_begin)) {
			own->left--;
			return 1;
		}
		batch += lesser((__u32)guard / THRESHOLD_PARTS / processors(), 0xffff);
	}
	if ((__s32)READ(service->guard_count) >= guard)
		return 0;
	count = (__s32)__sync_fetch_and_add(&service->guard_count, batch);
	if (count >= guard)
		return 0;
	if (is_busy_slot(own)) {
		own->left = lesser(guard - count, batch) - 1;
		own->value = READ(service->guard_begin);
	}
	return 1;
}

/* Is the packet an answer, or still to be asked about? conntrack knows TCP and UDP. */
static __always_inline int is_for_kernel(struct opening *o)
{
	return config.features & FEATURE_TRACKED && (o->event != EV_SYN || o->answers) &&
	       o->event < EV_SCTP && !o->quoted && may_be_tracked(o->flow.key);
}

/* A handshake begins (1) or is completed (-1): Java switches the SYN proxy by how many are not. */
static __always_inline void count_half_open(__u32 number, int by)
{
	struct service *service = AT(services, number);

	if (!ASKS && service && service->flags & SERVICE_PROXIED)
		count_for_service(number, OWN_HALF_OPEN, by);
}

/* Is the packet for the SYN proxy, before it may open a connection? */
static __always_inline int needs_proof(struct opening *o, struct service *service)
{
	if (is_proven(&o->flow)) {
		count_half_open(o->flow.service, -1);
		return 0;
	}
	if (o->event == EV_SYN)
		count_half_open(o->flow.service, 1);
	return !(service->flags & SERVICE_CALM && (o->moved || opens(o->event)));
}

/* Is the client allowed to open it? 0, or -verdict. */
static __always_inline int entrance(struct opening *o, struct service *service)
{
	__u32 rate;

	if (o->event == EV_RELATED)
		return -VERDICT_NO_CONNECTION;
	/* A removed service stays in the index for its entries. A program may listen at its address by now. */
	if (service->flags & SERVICE_REMOVED)
		return -VERDICT_NO_SERVICE;
	if (has_states(o->protocol) && !o->moved && !opens(o->event) && !comes_of_flood(o, service))
		return -VERDICT_NO_CONNECTION;
	if (!ASKS && is_for_kernel(o))
		return -VERDICT_TRACKED;
	/* Active FTP's data, which a server sends. */
	if ((__u16)(o->flow.key >> 32) == FTP_DATA)
		return -VERDICT_NO_CONNECTION;
	if (is_blocked(&o->flow))
		return -VERDICT_BLOCKED;
	/* One question for services that have neither. */
	if (service->flags & (SERVICE_LISTED | SERVICE_PROXIED)) {
		if (service->flags & SERVICE_LISTED && !is_welcome(service, &o->flow))
			return -VERDICT_DENIED;
		if (!ASKS && service->flags & SERVICE_PROXIED && o->protocol == IPPROTO_TCP && needs_proof(o, service)) {
			ask_client(&o->flow);
			return -VERDICT_PROXIED;
		}
	}
	rate = READ(config.drop_rate);
	if (rate && is_defended(rate))
		return -VERDICT_DEFENDED;
	if (service->client_limit && !take_client_token(&o->flow, service->client_limit))
		return -VERDICT_LIMITED;
	if (service->guard && !is_within_guard(service, o->flow.service, o->flow.now))
		return -VERDICT_GUARDED;
	if (service->flags & SERVICE_SIP && !o->call && !ASKS)
		return -VERDICT_NO_CALL;
	return 0;
}

/* In addition to the verdicts: the flow needs an entry; it has one after all. */
#define FLOW_OPENS -100
#define FLOW_THERE -103

/* A new connection: the real's number, or -verdict. */
__noinline int open_conn(struct opening *o)
{
	struct lock *lock;
	struct service *service;
	__u32 number, state;
	int real, made, absent;

	if (!o)
		return -VERDICT_BROKEN;
	service = AT(services, o->flow.service);
	if (!service)
		return -VERDICT_BROKEN;
	lock = lock_key(&o->flow);
	if (!lock)
		return -VERDICT_CONTENDED;
	absent = opens_unknown_flow(&o->flow, o->event);
	real = look_again(MAIN, o, absent);
	if (real < 0 && has_states(o->protocol))
		real = look_again(EMBRYONIC, o, absent);
	if (real >= 0) {
		if (o->unseen)
			real = FLOW_THERE;
		goto out;
	}
	real = entrance(o, service);
	if (real < 0)
		goto out;
	real = service->persistence ? find_template(o) : 0;
	if (real == 0) {
		real = schedule(&o->flow, o->destination);
		if (service->persistence)
			end_template(o, real);
	}
	if (real == -VERDICT_NO_SERVER && service->mark && config.knobs & KNOB_CACHE_BYPASS)
		real = -VERDICT_BYPASSED;
	if (real < 0)
		goto out;
	number = real;
	if (service->flags & SERVICE_ONE_PACKET && !has_states(o->protocol))
		goto counted;
	if (config.nat && collides(o, real)) {
		real = -VERDICT_COLLISION;
		goto out;
	}
	number = real;
	state = has_states(o->protocol) ? first_state(number, o) : ST_UDP_NEW;
	/* A connection first seen in the middle has no handshake left. */
	made = has_states(o->protocol) && !is_young(state) ? claim_embryo(&o->flow, number, state) :
						       claim_conn(&o->flow, number, state);
	if (!made) {
		real = -VERDICT_CONTENDED;
		goto out;
	}
	/* Behind the SYN proxy the server has yet to accept the connection: tc_answer() counts that. */
	if (is_young(state) && !(service->flags & SERVICE_PROXIED && is_proven(&o->flow)))
		count_completed(o->flow.service);
counted:
	o->opened = 1;
	if (!ASKS && unlikely(count_connection(number) % BUSY == 0))
		note_openings();
out:
	unlock_key(lock);
	return real;
}

/*
 * After the first ACK, moves the entry from the embryonic table to the main one. The next packet
 * retries.
 */
__noinline int promote(struct opening *o)
{
	struct lock *lock;
	struct conn *c;
	__u32 meta, number, state;

	if (!o)
		return 0;
	lock = lock_key(&o->flow);
	if (!lock)
		return 0;
	if (!find_conn(MAIN, &o->flow, &meta)) {
		c = find_conn(EMBRYONIC, &o->flow, &meta);
		if (c) {
			number = meta & REAL_MASK;
			state = o->event >= EV_SCTP ? ST_SCTP_ESTABLISHED_NEW : ST_ESTABLISHED_NEW;
			/*
			 * During a handover the handshake may be a peer's, and this ACK the last segment of its
			 * connection. The entry keeps the handshake's time, so that the peer's copy of the end is newer.
			 */
			if (config.knobs & KNOB_AWAITING && o->event != EV_FIN)
				o->flow.since = READ(c->seen);
			/* Counted twice for a moment, it could overload the server. */
			if (claim_conn(&o->flow, number, state | COUNTED)) {
				if (config.features & FEATURE_FULL) {
					take_port_along(&o->flow, 0);
					count_half_open(o->flow.service, -1);
				}
				meta = take_out(c, o->flow.key);
				if (!meta)
					enter_load(number, state);
				else if (!is_active(state_of(meta)))
					move_load(number, state);
				count_event(EVENT_PROMOTED);
				count_completed(o->flow.service);
				assure(o);
				c = o->event == EV_FIN ? find_conn(MAIN, &o->flow, &meta) : 0;
				if (c)
					change_state(c, meta, state_after(o->side, state, EV_FIN));
			}
		}
	}
	unlock_key(lock);
	return 0;
}

#endif

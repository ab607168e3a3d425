/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * connection: finds the packet's connection and its real server.
 *
 * in:       service, client address and port, event
 * out:      real, real_number; the entry's state and time
 * maps:     conns, embryos, locks, loads, reals (read), services, pool, traffic
 * verdicts: no_connection, awaited, proxied, removed, no_service, no_server, collision, contended, broken
 *
 * Looks for the flow's entry in both tables; without one, open.h makes it.
 */
#ifndef SLUICE_CONNECTION_H
#define SLUICE_CONNECTION_H

#include "../include/cursor.h"
#include "../include/maps.h"
#include "connection_log.h"
#include "headers.h"
#include "open.h"
#include "redispatch.h"
#include "second_connection.h"
#include "unknown.h"

/*
 * The flow was in neither table, but another processor may have moved its entry from the embryonic to
 * the main table after the search there. It writes the new entry before it deletes the old one, so a
 * second search is enough. The real's number, or -verdict.
 */
__noinline int find_moved(struct opening *o)
{
	struct conn *c;
	__u32 meta;

	if (!o)
		return -VERDICT_BROKEN;
	LOOK_AGAIN();
	c = find_conn(MAIN, &o->flow, &meta);
	if (!c || !is_usable(c, meta, o->event, o->flow.now))
		return -VERDICT_NO_CONNECTION;
	follow(c, meta, o->event, o->flow.now, 1, o->side);
	return meta & REAL_MASK;
}

/* The real server by its number; STAGE_OK or the verdict. */
static __always_inline __u32 take_real(struct packet *p, __u32 number)
{
	p->real_number = number;
	p->real = AT(reals, number);
	if (!p->real)
		return VERDICT_BROKEN;
	if (p->real->flags & REAL_REMOVED)
		return VERDICT_REMOVED;
	return STAGE_OK;
}

/*
 * The verdict of a called function. The verifier does not know the function's results and must see that
 * the packet is not processed further. The barrier keeps clang from merging two comparisons that it
 * understands.
 */
static __always_inline __u32 refusal(int code)
{
	__u32 verdict = -code;

	if (verdict == VERDICT_NO_CONNECTION)
		return VERDICT_NO_CONNECTION;
	if (verdict == VERDICT_NO_SERVICE)
		return VERDICT_NO_SERVICE;
	if (verdict <= VERDICT_REPLY)
		return VERDICT_BROKEN;
	OPAQUE(verdict);
	if (verdict >= VERDICT_COUNT)
		return VERDICT_BROKEN;
	return verdict;
}

/* Do the service's connections end when their server is removed? Else their packets are dropped. */
static __always_inline int ends_lost(__u32 flags)
{
	if (flags & (SERVICE_LOST_RESET | SERVICE_LOST_RESCHEDULE))
		return 1;
	return !(flags & SERVICE_LOST_DROP) && config.knobs & KNOB_EXPIRE_NODEST;
}

/*
 * Does the connection stay with a server that is lost or removed, whatever its service says? A director that awaits
 * connections may have been cut off, and is trying its servers again.
 */
static __always_inline int is_spared(struct opening *o)
{
	return config.knobs & KNOB_AWAITING && has_states(o->protocol) && o->event != EV_SYN && o->event != EV_INIT;
}

/*
 * The entry's server is gone. IPVS drops the packets until the entry expires; with
 * expire_nodest_conn the entry ends now, and the packet is as if it had never been:
 * what opens a connection goes to another server, the rest to the stack, which resets. Where the
 * service reschedules, every packet goes to another server. 0: it is to be opened; else -verdict.
 */
__noinline int without_server(struct opening *o)
{
	struct service *service;
	struct lock *lock;
	struct conn *c;
	__u32 meta;

	if (!o)
		return -VERDICT_REMOVED;
	service = AT(services, o->flow.service);
	if (!service || is_spared(o) || !(o->leaving || ends_lost(service->flags)))
		return -VERDICT_REMOVED;
	o->moved = !!(service->flags & SERVICE_LOST_RESCHEDULE);
	lock = lock_key(&o->flow);
	if (!lock)
		return -VERDICT_CONTENDED;
	c = find_conn(MAIN, &o->flow, &meta);
	if (c)
		delete_conn(c, o->flow.key);
	c = find_conn(EMBRYONIC, &o->flow, &meta);
	if (c)
		delete_conn(c, o->flow.key);
	unlock_key(lock);
	note_ended(&o->flow);
	return 0;
}

/*
 * Does a SYN stay with its entry's drained server? A repeated one does, because the server repeats its SYN-ACK at the
 * same time, and the client may accept that. With many ports, a SYN on an established entry may be a second connection
 * from the same client port, and another server would reset the first.
 */
static __always_inline int stays_in_drain(struct opening *o, struct real *real, __u32 meta)
{
	return o->event == EV_SYN && is_drained(real) && is_active(state_of(meta)) &&
	       (is_half_open(state_of(meta)) || has_many_ports(AT(services, o->flow.service)));
}

/*
 * With NAT the server's SYN-ACK may have gone to the director whose connections are awaited. The client has then
 * repeated its SYN there, and got another server. A handshake that is only slow goes on after the next SYN-ACK.
 */
static __always_inline int is_stale_handshake(struct opening *o, struct conn *c, __u32 meta)
{
	return is_spared(o) && o->side == SIDE_CLIENT && state_of(meta) == ST_SYN_RECV &&
	       (__s32)(o->flow.now - READ(c->seen)) > (__s32)config.settle;
}

/*
 * The client may have used its port again at the director whose connections are awaited, and got another server or
 * local port. The segments of both sides would renew the closed entry, which would then look newer than that
 * director's copy.
 */
static __always_inline int is_stale_end(struct opening *o, struct conn *c, __u32 meta)
{
	return (state_of(meta) == ST_TIME_WAIT || state_of(meta) == ST_CLOSE) && o->event != EV_SYN &&
	       (__s32)(o->flow.now - READ(c->seen)) > (__s32)config.settle && is_migrating();
}

/*
 * A client's packet of a usable entry, whose server stays; 0: it is to be dropped, and nothing has changed. The
 * caller calls promote() if o->ripe is set.
 */
static __always_inline int follow_request(struct opening *o, enum table table, struct conn *c, __u32 meta,
					  struct real *real)
{
	o->side = client_side(real);
	if ((table == EMBRYONIC && is_stale_handshake(o, c, meta)) || is_stale_end(o, c, meta))
		return 0;
	/* A repeated SYN is to get the same cookie again, and would go to the server from CLOSE. */
	if (o->event == EV_RST && state_of(meta) == ST_TIME_WAIT && sends_cookies(real->service))
		return 1;
	/* After a takeover, a FIN may be the first segment that follows a record. Only the main table's ends are shared. */
	o->ripe = table == EMBRYONIC && (is_young(next_state_of(c, o->side, state_of(meta), o->event)) ||
					 (o->event == EV_FIN && is_half_open(state_of(meta)) && is_synced()));
	if (!o->ripe)
		follow(c, meta, o->event, o->flow.now, has_states(o->protocol), o->side);
	if (config.features & FEATURE_REDISPATCH && is_half_open(state_of(meta)) && o->event == EV_ACK &&
	    is_watched(meta & REAL_MASK))
		watch_completion(meta & REAL_MASK, o->flow.now);
	return 1;
}

/*
 * Is the SYN proxy to check this ACK for a cookie, although its flow has an entry? An entry that has not ended can be
 * stale shortly after another director has served the client, or if it is a peer's handshake that nothing has followed.
 * Some clients probe a window with one byte.
 */
__noinline int may_answer_cookie(struct opening *o, __u32 state, __s32 silent)
{
	struct service *service = o ? AT(services, o->flow.service) : 0;
	struct proof *proof = proof_space();
	struct headers *h = head_space();

	if (!service || !proof || !h || !(service->flags & SERVICE_PROXIED) || h->ip_bytes > h->above + 1 ||
	    is_proven(&o->flow))
		return 0;
	if (proof->check == CHECK_ENTRY_STAYS && proof->asked == o->flow.key) {
		proof->check = CHECK_NONE;
		return 0;
	}
	if (state != ST_TIME_WAIT && state != ST_CLOSE && (state != ST_SYNACK || silent <= (__s32)config.settle) &&
	    !is_migrating() && !are_peers_opening(o->flow.now))
		return 0;
	ask_client(&o->flow);
	proof->check = CHECK_REQUESTED;
	return 1;
}

/* Results of find_flow() in addition to the real's number, -verdict and FLOW_OPENS. */
#define FLOW_MOVED -101
#define FLOW_WITHOUT_SERVER -102
#define FLOW_UNKNOWN -104

/*
 * May a peer be about to send the connection of this segment? Not if a hash finds its server again, and it has no
 * local port. With many ports, the segment may also answer a call that somebody has made under the virtual address.
 */
static __always_inline int may_be_sent(struct opening *o, struct service *service)
{
	if (!is_synced() || o->protocol != IPPROTO_TCP || is_migrating())
		return 0;
	if (config.knobs & KNOB_SLOPPY_TCP && is_repeating(service) &&
	    !is_full_server(pool_at(RING_OF(service, READ(service->active) & 1)->base)))
		return 0;
	return !(config.features & FEATURE_TRACKED && (!service->port || config.features & FEATURE_FTP));
}

__noinline int find_flow(struct opening *o)
{
	struct service *service;
	struct conn *c;
	struct real *real;
	__u32 meta, number;

	if (!o)
		return -VERDICT_BROKEN;
	/* 64 bits, which the verifier still knows when they were on the stack. */
	for (__u64 table = MAIN; table <= (has_states(o->protocol) ? EMBRYONIC : MAIN); table++) {
		if (table == MAIN && is_surely_new(&o->flow, o->event))
			continue;
		c = find_conn(table, &o->flow, &meta);
		if (!c)
			continue;
		if (!is_usable(c, meta, o->event, o->flow.now))
			return FLOW_OPENS;
		if (!ASKS && config.features & FEATURE_FULL && o->event == EV_ACK && o->protocol == IPPROTO_TCP &&
		    may_answer_cookie(o, state_of(meta), o->flow.now - READ(c->seen)))
			return -VERDICT_PROXIED;
		number = meta & REAL_MASK;
		real = AT(reals, number);
		if (!real || real->flags & REAL_REMOVED || (is_leaving(o, real) && !is_spared(o) && !stays_in_drain(o, real, meta)))
			return FLOW_WITHOUT_SERVER;
		return follow_request(o, table, c, meta, real) ? number : -VERDICT_CONTENDED;
	}
	number = o->flow.service;
	service = AT(services, number);
	/* No peer sends the connections of a removed service, and open_conn() passes its packets to the stack. */
	if (!has_states(o->protocol) || (service && (service->flags & SERVICE_REMOVED || comes_of_flood(o, service))))
		return FLOW_OPENS;
	if (service && o->event != EV_SYN && may_be_sent(o, service))
		return FLOW_UNKNOWN;
	return opens(o->event) ? FLOW_OPENS : FLOW_MOVED;
}

/*
 * The real's number, -verdict, or FLOW_OPENS. A function of its own, without the packet, so that the verifier
 * walks it once and not for every kind of packet; `message` is where a datagram's begins.
 */
__noinline int follow_flow(HOOK_CTX *ctx, __u32 message)
{
	struct opening *o = opening_space();
	int real;

	if (!o)
		return -VERDICT_BROKEN;
	real = find_flow(o);
	if (real == FLOW_MOVED)
		return find_moved(o);
	if (real == FLOW_UNKNOWN) {
		real = find_moved(o);
		if (real != -VERDICT_NO_CONNECTION)
			return real;
		if (is_request_early(o->flow.key, o->flow.now, o->event))
			return -VERDICT_AWAITED;
		return opens(o->event) ? FLOW_OPENS : real;
	}
	if (real == FLOW_WITHOUT_SERVER) {
		real = without_server(o);
		if (real < 0)
			return real;
	} else if (real != FLOW_OPENS) {
		return real;
	}
	if (config.features & FEATURE_CALLS && o->protocol == IPPROTO_UDP)
		o->call = read_call(ctx, o->flow.service, message);
	return FLOW_OPENS;
}

/*
 * The real's number, or -verdict. Here, as before Linux 6.9 the stack has no room for one more function below
 * the deepest ones.
 */
static __always_inline int connect_flow(HOOK_CTX *ctx, struct opening *o, __u32 message)
{
	int real = FLOW_THERE;

	/* Nearly always new, so one search is enough, after the key is locked. */
	if (is_surely_new(&o->flow, o->event)) {
		o->unseen = 1;
		real = open_conn(o);
		o->unseen = 0;
	}
	if (real == FLOW_THERE) {
		if (logs_connections())
			note_former_entry(o);
		if (config.features & FEATURE_REDISPATCH)
			real = redispatch_syn(ctx, o);
		if (real == FLOW_THERE)
			real = follow_flow(ctx, message);
		if (o->ripe)
			promote(o);
		if (real != FLOW_OPENS)
			return real;
		real = open_conn(o);
	}
	return !ASKS && config.features & FEATURE_REDISPATCH ? note_opened(ctx, o, real) : real;
}

/* The virtual address for the schedulers. */
static __always_inline __u64 destination_of(struct packet *p)
{
	struct address *destination;

	if (!is_ipv6(p))
		return p->ip->daddr;
	destination = address_of(&p->ip6->daddr);
	return fold(destination) | (__u64)address_hash(destination) << 32;
}

/* Fills in client and destination. */
static __always_inline void describe_opening(struct opening *o, struct packet *p)
{
	*o = (struct opening){
		.event = p->event,
		.protocol = p->protocol,
		.answers = p->answers,
	};
	o->destination = destination_of(p);
	if (is_ipv6(p)) {
		make_flow(&o->flow, FAMILY_IPV6, address_of(&p->ip6->saddr), p->source_port,
			  p->service, clock_now());
	} else {
		make_flow4(&o->flow, p->ip->saddr | (__u64)p->source_port << 32, p->service,
			   clock_now());
	}
}

static __always_inline __u32 find_connection(struct packet *p)
{
	struct opening *o = opening_space();
	__s64 message = p->l4 - p->data;
	int real;

	if (!o)
		return VERDICT_BROKEN;
	describe_opening(o, p);
	if (meets_first_connection(p, o))
		return VERDICT_COLLISION;
	OPAQUE(message); /* else clang subtracts pointers in 32 bits */
	real = connect_flow(p->ctx, o, message + sizeof(struct udphdr));
	if (logs_connections())
		real = log_connection(p->ctx, real);
	if (real == -VERDICT_NO_CONNECTION && is_migrating())
		return VERDICT_CONTENDED;
	return real < 0 ? refusal(real) : take_real(p, real);
}

#endif

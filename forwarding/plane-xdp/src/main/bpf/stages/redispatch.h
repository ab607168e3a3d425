/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * redispatch: a client's SYN goes to another server when its handshake fails (docs/development/redispatch.md).
 *
 * in:       a SYN to a service with SERVICE_REDISPATCH
 * out:      its entry's server and state
 * maps:     those of handshake, server_watch and open
 * verdicts: contended, withheld
 *
 * A half-open entry is SYN_RECV while it may move, and SYNACK once a SYN has carried data to its server. Clients
 * repeat such a SYN without the data, and a state reaches other planes and directors.
 */
#ifndef SLUICE_REDISPATCH_H
#define SLUICE_REDISPATCH_H

#include "handshake.h"
#include "open.h"
#include "server_watch.h"
#include "trace.h"

/* A SYN that follows sooner is a duplicate, not a client's retransmission. */
#define REPEATED_AFTER (config.settle / 2)

/* For so long after a connection's last packet, a copy of its own SYN may still arrive. */
#define DUPLICATES_WITHIN (config.settle * 5)

static __always_inline int answers_pass(__u32 number)
{
	struct real *real = AT(reals, number);

	return real && real->method == METHOD_NAT;
}

/* The first SYN of a connection, which has no data, goes to this server. */
static __always_inline void begin_handshake(HOOK_CTX *ctx, struct flow *f, __u32 real, __u32 l4,
					    enum handshake_kind kind)
{
	watch_syn(real, f->now, 0);
	if (!ASKS && answers_pass(real))
		record_syn(ctx, f, real, l4, kind);
}

/* Reads the SYN of head_space(); 0: it is none that this stage is for. Later fragments may have data. */
__noinline int read_syn(HOOK_CTX *ctx, struct opening *o)
{
	struct headers *h = head_space();
	struct tcphdr *tcp = h ? tcp_at(ctx, h->l4) : 0;
	struct iphdr *ip;

	if (!o || !tcp || o->protocol != IPPROTO_TCP || o->event != EV_SYN || o->answers)
		return 0;
	ip = (void *)CONTEXT_FIELD(ctx, data) + (h->l3 & 0x1f);
	if ((void *)(ip + 1) > (void *)CONTEXT_FIELD(ctx, data_end))
		return 0;
	o->first = bpf_ntohl(tcp->seq);
	o->l4 = h->l4;
	o->has_data = h->ip_bytes > h->above ||
		      (o->flow.family == FAMILY_IPV6 ? h->datagram : ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS));
	return 1;
}

/* The record of the handshake that began with the sequence number o->first. */
static __always_inline struct handshake *handshake_of(struct opening *o)
{
	struct handshake *k = find_handshake(&o->flow);

	if (k && k->first != o->first)
		k = 0;
	OPAQUE(k); /* as in find_handshake() */
	return k;
}

/* Gives the entry of a SYN the state that says whether it may move. */
__noinline int set_half_open(struct opening *o)
{
	struct handshake *k;
	struct holder h;
	__u32 meta;

	if (!o || !find_holder(&o->flow, &h))
		return 0;
	meta = READ(h.conn->meta);
	if (is_active(state_of(meta)) && !is_half_open(state_of(meta)))
		return 0;
	WRITE(h.conn->seen, o->flow.now);
	change_state(h.conn, meta, o->has_data ? ST_SYNACK : ST_SYN_RECV);
	note_change(h.conn, 0);
	k = o->has_data ? find_handshake(&o->flow) : 0;
	if (k)
		WRITE(k->key, 0);
	return 0;
}

/* May a client leave this server before it is paused or down? */
__noinline int may_leave(__u32 number)
{
	struct real *real = AT(reals, number);
	struct service *service = real ? AT(services, real->service) : 0;

	return service && real->method == METHOD_NAT && !service->persistence;
}

/* Does the handshake leave a server that is neither paused nor down? Silence may be no more than a lost packet. */
__noinline int is_given_up(struct handshake *k, __u32 number, __u32 now)
{
	struct service *service = AT(services, service_of(number));

	if (!k || !service || !may_leave(number) || !tried_bit(k, number))
		return 0;
	if (k->progress.state != HANDSHAKE_UNANSWERED)
		return k->progress.state == HANDSHAKE_REFUSED;
	return k->progress.kind != HANDSHAKE_REUSED && (__s32)(now - k->progress.since) >= (__s32)REPEATED_AFTER &&
	       !prefers_server(RING_OF(service, READ(service->active) & 1)->policy);
}

/* What a SYN means for the entry that its flow has. */
enum syn_meaning {
	SYN_ORDINARY, /* as without redispatch */
	SYN_BEGINS,   /* another handshake, with the same server */
	SYN_DOUBTFUL, /* the same, or a duplicate: it gets no record, so a refusal does not move it */
	SYN_WAITS,    /* a duplicate is not missed, and a new connection repeats its SYN */
	SYN_STAYS,    /* with its server, whatever has become of that */
	SYN_REOPENS,  /* the scheduler chooses again */
	SYN_MOVES,    /* to next_server() */
};

/* A SYN on an entry that is closing or closed. Its connection may be half closed, and still carry data. */
__noinline int classify_reuse(struct opening *o, struct conn *c)
{
	struct real *real = o ? AT(reals, o->meta) : 0;
	struct handshake *k;
	int doubtful;

	if (!c || !real)
		return SYN_ORDINARY;
	k = find_handshake(&o->flow);
	doubtful = state_of(o->meta) != ST_TIME_WAIT && (!k || k->first == o->first) &&
		   (__s32)(o->flow.now - READ(c->seen)) < (__s32)DUPLICATES_WITHIN;
	if (doubtful && real->flags & REAL_DRAINED && !is_down(real)) /* either kind of pause */
		return SYN_WAITS;
	if (!is_usable(c, o->meta, EV_SYN, o->flow.now))
		return SYN_ORDINARY;
	if (is_paused_or_down(real))
		return SYN_REOPENS;
	return doubtful ? SYN_DOUBTFUL : SYN_BEGINS;
}

/* Does a server that is running get no new connections? A drained one that may be off is also paused. */
static __always_inline int is_drained(const struct real *real)
{
	return (real->flags & (REAL_REMOVED | REAL_LOST | REAL_DRAINED | REAL_ENDED)) == (REAL_LOST | REAL_DRAINED) &&
	       !real->paused;
}

/* An enum syn_meaning. Sets o->meta to the entry's, and o->from to the server that a handshake leaves. */
__noinline int classify_syn(struct opening *o)
{
	struct handshake *k;
	struct real *real;
	struct holder h;
	int answered;

	if (!o || !find_holder(&o->flow, &h))
		return SYN_ORDINARY;
	o->meta = READ(h.conn->meta);
	if (!is_active(state_of(o->meta)))
		return classify_reuse(o, h.conn);
	real = AT(reals, o->meta);
	if (!real || !is_half_open(state_of(o->meta)) || is_expired(o->meta, o->flow.now - READ(h.conn->seen)))
		return SYN_ORDINARY;
	k = handshake_of(o);
	answered = k && k->progress.state == HANDSHAKE_ANSWERED;
	if (!answered && !is_paused_or_down(real) && o->flow.now - READ(h.conn->seen) >= REPEATED_AFTER)
		watch_syn(o->meta & REAL_MASK, o->flow.now, 1);
	/* The server repeats its SYN-ACK when the client repeats its SYN, so the client may be connected by now. */
	if (o->has_data || (is_drained(real) && (answered || !answers_pass(o->meta))))
		return SYN_STAYS;
	if (state_of(o->meta) == ST_SYNACK) /* also by secure_tcp, after a SYN-ACK */
		return answered ? SYN_ORDINARY : SYN_STAYS;
	if (!real->paused && keeps_sessions(o->meta & REAL_MASK)) /* no other server expects a data connection */
		return SYN_STAYS;
	if (is_down(real) || (real->paused && !answered)) {
		o->from = o->meta & REAL_MASK;
		return SYN_REOPENS;
	}
	if (!k) /* without any record, a SYN-ACK may have passed */
		return find_handshake(&o->flow) ? SYN_BEGINS : SYN_ORDINARY;
	return is_given_up(k, o->meta & REAL_MASK, o->flow.now) ? SYN_MOVES : SYN_ORDINARY;
}

/* Counts and traces a move, before note_attempt(). A reused entry was no new connection to its first server. */
__noinline int note_move(struct handshake *k, __u32 from)
{
	if (!k || k->progress.kind != HANDSHAKE_REUSED || k->progress.tried > 1)
		count_abandoned(from, 1, k && k->progress.state == HANDSHAKE_REFUSED);
	count_move(from);
	trace_move();
	return 0;
}

/* Moves the entry that classify_syn() has seen; to 0: deletes it. */
__noinline int move_half_open(struct opening *o, __u32 to)
{
	struct handshake *k;
	struct holder h;

	if (!o || !find_holder(&o->flow, &h))
		return 0;
	if (!to) {
		delete_conn(h.conn, o->flow.key);
	} else if (!ASKS && change_server(h.conn, o->meta, to, o->flow.now)) {
		write_given(h.given, 0, 0, 0);
		k = handshake_of(o);
		note_move(k, o->meta & REAL_MASK);
		note_attempt(k, to, o->flow.now);
		count_connection(to);
		watch_syn(to, o->flow.now, 0);
	}
	return 0;
}

/* Counts a server as one that has refused, so that the next attempt goes to another. */
__noinline int skip_server(struct opening *o, __u32 number)
{
	struct handshake *k = o && !ASKS ? handshake_of(o) : 0;

	if (k) {
		note_attempt(k, number, o->flow.now);
		k->refusers |= tried_bit(k, number);
	}
	return 0;
}

/* Does the client reach this server from the same port through another service? Then the server is skipped. */
static __always_inline int skip_colliding(struct opening *o, __u32 number)
{
	if (!collides(o, number))
		return 0;
	skip_server(o, number);
	return 1;
}

/* Only a record that has its answer cannot move the entry. */
static __always_inline void forget_unanswered(struct opening *o)
{
	struct handshake *k = ASKS ? 0 : find_handshake(&o->flow);

	if (k && k->progress.state != HANDSHAKE_ANSWERED)
		WRITE(k->key, 0);
}

/* A packet whose flow may have an entry. FLOW_THERE: go on as usual; else FLOW_OPENS, a real's number or -verdict. */
__noinline int redispatch_syn(HOOK_CTX *ctx, struct opening *o)
{
	int meaning, to, result = FLOW_THERE;
	struct lock *lock;

	if (!o || o->event != EV_SYN || !redispatches(o->flow.service) || !read_syn(ctx, o))
		return FLOW_THERE;
	lock = lock_key(&o->flow);
	if (!lock)
		return -VERDICT_CONTENDED;
	meaning = classify_syn(o);
	if (meaning == SYN_BEGINS) {
		set_half_open(o);
		if (!o->has_data)
			begin_handshake(ctx, &o->flow, o->meta & REAL_MASK, o->l4, HANDSHAKE_REUSED);
	} else if (meaning == SYN_DOUBTFUL) {
		forget_unanswered(o);
		set_half_open(o);
		watch_syn(o->meta & REAL_MASK, o->flow.now, 0);
	} else if (meaning == SYN_WAITS) {
		result = -VERDICT_WITHHELD;
	} else if (meaning == SYN_STAYS) {
		if (o->has_data)
			set_half_open(o);
		result = o->meta & REAL_MASK;
	} else if (meaning == SYN_REOPENS) {
		move_half_open(o, 0);
		result = FLOW_OPENS;
	} else if (meaning == SYN_MOVES) {
		to = next_server(o, handshake_of(o));
		if (to && to != (o->meta & REAL_MASK) && !skip_colliding(o, to))
			move_half_open(o, to);
	}
	unlock_key(lock);
	return result;
}

/* The SYN proxy calls this server for a client that has answered its cookie. */
static __always_inline void begin_proxied_handshake(struct flow *f, __u32 real)
{
	struct handshake *k = claim_handshake(f, real, HANDSHAKE_PROXIED);
	struct proof *proof = proof_space();

	if (k && proof)
		k->first = proof->first - 1;
	watch_syn(real, f->now, 0);
}

/* Follows open_conn(), and returns its result. */
__noinline int note_opened(HOOK_CTX *ctx, struct opening *o, int real)
{
	struct handshake *k;

	if (!o || real <= 0 || !redispatches(o->flow.service))
		return real;
	if (!read_syn(ctx, o)) {
		if (is_proven(&o->flow))
			begin_proxied_handshake(&o->flow, real);
		return real;
	}
	if (o->has_data || config.knobs & KNOB_SECURE_TCP)
		set_half_open(o);
	k = o->from ? handshake_of(o) : 0;
	if (o->from && o->from != real)
		note_move(k, o->from);
	note_attempt(k, real, o->flow.now);
	if (k || o->has_data)
		watch_syn(real, o->flow.now, 0);
	else
		begin_handshake(ctx, &o->flow, real, o->l4, HANDSHAKE_NEW);
	return real;
}

#endif

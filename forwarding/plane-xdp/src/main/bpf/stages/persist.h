/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * persist: persistence: sends a client's new connections to the same server.
 *
 * in:       the opening of a connection, whose key is locked
 * out:      a real's number
 * maps:     services, reals (read), conns (read, write), locks; those of schedule
 * verdicts: those of schedule; contended
 *
 * A template is an entry of the main table with the masked client and port 0
 * (docs/development/ipvs.md#persistence). It holds while its server is there, also when that is
 * overloaded or has weight 0, and not when it is lost. Where clients are distinguished by calls (sip.h)
 * the key has a hash of client and call in their places. Java's sweep prolongs one that has
 * connections; two seconds of grace let it come by.
 */
#ifndef SLUICE_PERSIST_H
#define SLUICE_PERSIST_H

#include "claim.h"
#include "schedule.h"
#include "sip.h"

/* The search for another server: handshake.h */
struct server_search {
	__u64 merit; /* of the best so far */
	__u32 found;
	__u32 base; /* as in the ring */
	__u32 count;
	__u32 policy;
	__u32 at;
	__u32 left;
};

struct opening {
	struct flow flow;
	struct flow template; /* of a persistent service */
	__u64 destination; /* folded; above it, of IPv6, a hash */
	__u8 event;
	__u8 protocol;
	__u8 side;
	__u8 moved; /* its server was removed, and another one shall have it */
	__u32 held; /* the template's lock: its number + 1; 0: none */
	__u8 quoted; /* by an ICMP error; the packet itself went by another director */
	__u8 unseen; /* nobody looked yet whether it has an entry */
	__u8 answers; /* of a SYN: it has an ACK, too */
	__u8 leaving; /* its server is lost, and it ends there */
	__u64 call;  /* a hash of its Call-ID; 0: it has none, or is not asked for one */
	__u64 ripe;  /* established now: for promote(), which the stack has no room for everywhere */
	/* For redispatch.h and redispatch_answer.h: */
	__u32 first; /* the SYN's sequence number */
	__u32 meta;  /* of the flow's entry */
	__u32 from;  /* the server that the handshake has left; 0: none */
	__u32 place; /* of the local port that an answer goes to, plus 1; 0: none */
	__u16 l4;    /* as in struct headers */
	__u8 has_data;
	__u8 answer;
	__u8 at_once; /* another server may be tried without waiting for the client */
	struct server_search search;
	/* For connection_log.h: */
	__u32 opened; /* the packet has made an entry, or begins again on an old one */
	__u32 tried;  /* the server of the handshake that it repeats; 0: none */
};

_Static_assert(sizeof(((struct opening *)0)->held) * 8 > LOCK_BITS, "many processors have many locks");

static __always_inline struct opening *opening_space(void)
{
	return SCRATCH(SCRATCH_OPENING, struct opening);
}

/*
 * FTP's data connections must follow the login, also in a drain. Java ends the templates of clients that have no
 * connection there (FtpSessions.java).
 */
__noinline int keeps_sessions(__u32 number)
{
	struct real *real = AT(reals, number);
	struct service *service = real ? AT(services, real->service) : 0;
	struct load *load = AT(loads, number);

	return service && load && service->ftp && (__s64)READ(load->active) > 0 &&
	       (real->flags & (REAL_REMOVED | REAL_LOST | REAL_DRAINED)) == (REAL_LOST | REAL_DRAINED);
}

/* One that the sweep prolonged by a minute may have been seen in the future: its age is negative. */
static __always_inline int template_holds(__u32 number, struct service *service, __u32 age)
{
	struct real *real = AT(reals, number);

	if (!real || ((__s32)age > 0 && age > service->persistence + 4 * config.settle))
		return 0;
	if (real->flags & (REAL_REMOVED | REAL_LOST | REAL_DRAINED))
		return keeps_sessions(number);
	return real->weight || !(config.knobs & KNOB_EXPIRE_QUIESCENT);
}

/*
 * Does what has an entry leave a server that is there and does not serve? An established connection
 * stays unless the service says otherwise: the server may live on for those that it has. What opens
 * one, and what knows no end, has nothing to lose.
 */
static __always_inline int is_leaving(struct opening *o, struct real *real)
{
	__u32 number = real->service, flags;
	struct service *service;

	if (likely(!(real->flags & REAL_LOST)))
		return 0;
	service = AT(services, number);
	flags = service && !(real->flags & REAL_DRAINED) ? service->flags : 0;
	if (real->flags & REAL_ENDED)
		flags = SERVICE_LOST_RESET;
	o->leaving = !(flags & SERVICE_LOST_DROP) &&
		     (flags & (SERVICE_LOST_RESET | SERVICE_LOST_RESCHEDULE) || !has_states(o->protocol) ||
		      o->event == EV_SYN || o->event == EV_INIT);
	return o->leaving;
}

/* The bits of an IPv6 address that persistence looks at. */
static __always_inline void keep_prefix(struct address *a, __u32 bits)
{
#pragma unroll
	for (int i = 0; i < 4; i++) {
		__s32 kept = (__s32)bits - 32 * i;

		if (kept <= 0)
			a->word[i] = 0;
		else if (kept < 32)
			a->word[i] &= bpf_htonl(~0U << (32 - kept));
	}
}

static __always_inline void template_of(struct opening *o, struct service *service)
{
	struct flow *t = &o->template, *f = &o->flow;
	struct address client = { { (__u32)f->key & service->client_mask } };

	__u64 call = o->call;

	if (f->family == FAMILY_IPV6) {
		client = f->client;
		keep_prefix(&client, service->client_prefix);
	}
	if (!call) {
		make_flow(t, f->family, &client, 0, f->service, f->now);
		return;
	}
	remember_client(&client);
	client.word[0] ^= (__u32)call;
	make_flow(t, f->family, &client, (__u16)(call >> 32), f->service, f->now);
}

static __always_inline struct service *persistent_service(struct opening *o)
{
	struct service *service = AT(services, o->flow.service);

	if (!service || !service->persistence || service->flags & SERVICE_REMOVED)
		return 0;
	return BEHIND(service, READ(service->persistence));
}

/* The caller holds the lock of the connection; that of the template may be the same one. */
static __always_inline int locks_apart(struct flow *t, struct opening *o)
{
	return lock_number(t) != lock_number(&o->flow);
}

static __always_inline void let_go(struct opening *o)
{
	__u32 number = o->held - 1;
	struct lock *lock;

	if (!o->held)
		return;
	lock = AT(locks, number);
	if (lock)
		unlock_key(lock);
	o->held = 0;
}

/* The template's server; -verdict; 0: there is none, and end_template must be called. */
__noinline int find_template(struct opening *o)
{
	struct service *service;
	struct flow *t;
	struct conn *c;
	struct lock *lock = 0;
	__u32 meta;

	if (!o)
		return -VERDICT_BROKEN;
	service = persistent_service(o);
	if (!service)
		return 0;
	t = &o->template;
	template_of(o, service);
	if (locks_apart(t, o)) {
		lock = lock_key(t);
		if (!lock)
			return -VERDICT_CONTENDED;
		o->held = lock_number(t) + 1;
	}
	c = find_conn(MAIN, t, &meta);
	if (c && template_holds(meta & REAL_MASK, service, t->now - READ(c->seen))) {
		__u32 idle = t->now - READ(c->seen);

		WRITE_IF_OTHER(c->seen, t->now);
		if (ends_silence(idle))
			note_change(c, 0);
		let_go(o);
		return meta & REAL_MASK;
	}
	if (c)
		delete_conn(c, t->key);
	return 0;
}

/* Remembers what was scheduled, or -verdict, and lets go of the template. */
static __always_inline void end_template(struct opening *o, int real)
{
	/* find_template made it. */
	if (real > 0 && persistent_service(o)) {
		claim_conn(&o->template, real, ST_TEMPLATE);
		if (o->call)
			remember_call(o->template.key);
	}
	let_go(o);
}

/* A connection of the client lived: from now on its template is shown as assured. */
static __always_inline void assure(struct opening *o)
{
	struct service *service = persistent_service(o);
	struct conn *c;
	__u32 meta;

	if (!service)
		return;
	template_of(o, service);
	c = find_conn(MAIN, &o->template, &meta);
	if (c && state_of(meta) == ST_TEMPLATE) {
		change_state(c, meta, ST_TEMPLATE_ASSURED);
		note_change(c, 0);
	}
}

#endif

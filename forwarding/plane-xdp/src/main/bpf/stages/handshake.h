/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * handshake: remembers a client's SYN and the servers that got it, where their answers pass here.
 *
 * in:       a flow of a service with SERVICE_REDISPATCH, its SYN
 * out:      its record; the next server to try
 * maps:     handshakes (read, write), services, pool, reals, loads (read)
 * verdicts: none
 *
 *   any                 -> UNANSWERED  the SYN goes to a server
 *   UNANSWERED          -> REFUSED     that server's refusal is withheld
 *   UNANSWERED, REFUSED -> ANSWERED    the first SYN-ACK of any of its servers
 *
 * A record is changed under its flow's lock. A flow has two slots, and gets no record while other handshakes need
 * both. It then leaves only a server that is paused or down.
 */
#ifndef SLUICE_HANDSHAKE_H
#define SLUICE_HANDSHAKE_H

#include "../include/hook.h"
#include "free_port.h"
#include "persist.h"

/* So long after its last SYN a record keeps its slot. */
#define HANDSHAKE_KEPT SECONDS(4)

static __always_inline struct handshake *handshake_slot(struct flow *f, __u32 which)
{
	return AT(handshakes, (f->hash >> 40) ^ which);
}

/* Reads the flow's slots early, so that their cache misses overlap with those of its entry. */
static __always_inline void fetch_handshake(struct flow *f)
{
	struct handshake *first = handshake_slot(f, 0), *second = handshake_slot(f, 1);

	if (first && second)
		(void)(READ(first->key) + READ(second->key));
}

static __always_inline struct handshake *find_handshake(struct flow *f)
{
	struct handshake *k = handshake_slot(f, 0);

	if (k && READ(k->key) != f->key)
		k = handshake_slot(f, 1);
	if (k && READ(k->key) != f->key)
		k = 0;
	OPAQUE(k); /* else callers compare the keys again, and the verifier sees no check for null */
	return k;
}

/* A record that has moved stays for the late answers of its other servers. */
static __always_inline int take_slot(struct handshake *k, struct flow *f, enum handshake_kind kind)
{
	union progress old, new = { .since = f->now, .state = HANDSHAKE_UNANSWERED, .kind = kind, .tried = 1 };

	if (!k)
		return 0;
	old.all = READ(k->progress.all);
	if (old.tried > (old.state == HANDSHAKE_ANSWERED) && f->now - old.since + SKEW < HANDSHAKE_KEPT &&
	    READ(k->key) != f->key)
		return 0;
	return __sync_val_compare_and_swap(&k->progress.all, old.all, new.all) == old.all;
}

static __always_inline struct handshake *claim_handshake(struct flow *f, __u32 real, enum handshake_kind kind)
{
	struct handshake *k = handshake_slot(f, 0);

	if (!take_slot(k, f, kind)) {
		k = handshake_slot(f, 1);
		if (!take_slot(k, f, kind))
			return 0;
	}
	k->key = f->key;
	k->server[0] = real;
	k->server[1] = 0;
	k->server[2] = 0;
	k->refusers = 0;
	return k;
}

/* Begins the record of the SYN at l4. */
__noinline int record_syn(HOOK_CTX *ctx, struct flow *f, __u32 real, __u32 l4, __u32 kind)
{
	struct handshake *k = f && !ASKS ? claim_handshake(f, real, kind) : 0;
	struct tcphdr *tcp = k ? tcp_at(ctx, l4) : 0;
	void *end = (void *)CONTEXT_FIELD(ctx, data_end);
	__u32 *option = (__u32 *)(tcp + 1), words;

	if (!tcp)
		return 0;
	k->first = bpf_ntohl(tcp->seq);
	k->flags = 0;
	words = tcp->doff - sizeof(*tcp) / 4;
	if (words > OPTION_WORDS || (void *)tcp + tcp->doff * 4 > end)
		return 1;
#pragma unroll
	for (int i = 0; i < OPTION_WORDS; i++)
		if ((void *)(option + i + 1) <= end)
			k->option[i] = option[i];
	k->flags = tcp_flag_word(tcp);
	return 1;
}

/* 1, 2 or 4 by the server's place in the record; 0: it has not been tried. */
static __always_inline __u32 tried_bit(const struct handshake *k, __u32 real)
{
	return k->server[0] == real ? 1 : k->server[1] == real ? 2 : k->server[2] == real ? 4 : 0;
}

/* The SYN goes to this server now. */
__noinline int note_attempt(struct handshake *k, __u32 real, __u32 now)
{
	if (!k || ASKS)
		return 0;
	if (!tried_bit(k, real)) {
		if (k->server[1])
			k->server[2] = real;
		else
			k->server[1] = real;
		k->progress.tried = k->server[2] ? 3 : 2;
	}
	k->progress.state = HANDSHAKE_UNANSWERED;
	k->progress.since = now;
	return 0;
}

static __always_inline int is_down(const struct real *real)
{
	return real->flags & (REAL_REMOVED | REAL_LOST);
}

static __always_inline int is_paused_or_down(const struct real *real)
{
	return is_down(real) || real->paused;
}

static __always_inline int is_hashing(__u32 policy)
{
	return (policy & POLICY_MASK) >= POLICY_SH && (policy & POLICY_MASK) <= POLICY_MH;
}

static __always_inline int is_ranking(__u32 policy)
{
	return (policy & POLICY_MASK) == POLICY_OVF;
}

/* Does it matter which server a client gets? SchedulerKind.java has the same. */
static __always_inline int prefers_server(__u32 policy)
{
	return (policy & POLICY_MASK) >= POLICY_FO && (policy & POLICY_MASK) != POLICY_TWOS;
}

/* The higher the better; 0: the server takes no connection. */
__noinline __u64 merit_of(__u32 number, __u32 service, __u32 policy)
{
	struct real *real = AT(reals, number);
	struct candidate c;

	if (!real || real->service != service || is_paused_or_down(real))
		return 0;
	look_at(&c, number, 0, 1);
	if (!c.weight || ((policy & POLICY_MASK) == POLICY_OVF && c.active > c.weight))
		return 0;
	if (is_ranking(policy))
		return c.weight;
	return is_hashing(policy) ? 1 : ((__u64)c.weight << 24) / (c.active + 1) + 1;
}

/* Looks at the ring's next servers; 0: the search is over. */
__noinline int search_line(struct opening *o, struct handshake *k)
{
	struct server_search *s;

	if (!o || !k)
		return 0;
	s = &o->search;
#pragma nounroll
	for (int i = 0; i < POOL_LINE && s->left; i++, s->left--) {
		__u32 number = pool_at(s->base + s->at++ % s->count);
		__u64 merit = tried_bit(k, number) ? 0 : merit_of(number, o->flow.service, s->policy);

		if (merit > s->merit) {
			s->merit = merit;
			s->found = number;
		}
	}
	return s->left && (!s->found || is_ranking(s->policy));
}

#define SEARCHED_LINES 64

/*
 * A server that has not been tried, or 0. Most schedulers would name the same one again, so their ring is searched:
 * ovf gets the highest weight, hashes the same server for the same client, others the least loaded of a few.
 */
static __always_inline __u32 untried_server(struct opening *o, struct handshake *k)
{
	struct service *service = AT(services, o->flow.service);
	struct server_search *s = &o->search;
	struct ring *ring;

	if (!service)
		return 0;
	ring = RING_OF(service, READ(service->active) & 1);
	*s = (struct server_search){ .base = ring->base, .count = ring->period, .policy = ring->policy };
	s->left = s->count;
	if (s->policy == POLICY_SEQUENCE)
		s->base += ring->preamble;
	if (!is_ranking(s->policy))
		s->at = mix(is_hashing(s->policy) && !(s->policy & POLICY_PORT) ? folded_client(&o->flow) :
										  o->flow.key) >> 40;
#pragma nounroll
	for (int i = 0; i < SEARCHED_LINES; i++)
		if (!search_line(o, k))
			break;
	return s->found;
}

/*
 * Where the SYN goes next; 0: nowhere. When all have been tried it is the first that has not refused, which may be the
 * present one: that may only have been slow.
 */
__noinline int next_server(struct opening *o, struct handshake *k)
{
	if (!o || !k)
		return 0;
	if (k->progress.tried < SERVERS_TRIED && untried_server(o, k))
		return o->search.found;
	for (int i = 0; i < SERVERS_TRIED; i++)
		if (!(k->refusers >> i & 1) && merit_of(k->server[i], o->flow.service, POLICY_RR))
			return k->server[i];
	return 0;
}

/* Gives an entry, whose flow is locked, another server; 0: it has changed since it had this meta. */
__noinline int change_server(struct conn *c, __u32 meta, __u32 real, __u32 now)
{
	if (!c || __sync_val_compare_and_swap(&c->meta, meta, (meta & ~REAL_MASK) | real) != meta)
		return 0;
	WRITE(c->seen, now);
	note_change(c, 0);
	leave_load(meta & REAL_MASK, state_of(meta));
	enter_load(real, state_of(meta));
	return 1;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * redispatch_answer: what becomes of a server's answer to a SYN that may go to several servers.
 *
 * in:       a SYN-ACK or refusal; the client's flow and the server
 * out:      whether the client gets it; the entry's server and local port; a SYN to send again
 * maps:     replays (write); those of handshake and server_watch
 * verdicts: withheld
 *
 * The first SYN-ACK wins, also that of a server which the entry has left. The client sees no other, so it can send
 * data to one server only.
 */
#ifndef SLUICE_REDISPATCH_ANSWER_H
#define SLUICE_REDISPATCH_ANSWER_H

#include "connection_log.h"
#include "nat_service.h"
#include "redispatch.h"

/* 0 -> for PROGRAM_REPLAY; a processor has one packet at a time. */
PERCPU_MAP(replays, struct replay, 1);

static __always_inline struct replay *replay_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&replays, &first);
}

/* o->answer */
enum answer {
	ANSWER_NONE,
	ANSWER_POSSIBLE, /* the packet may answer a SYN with the number o->first */
	ANSWER_AWAITED,	 /* it does, and screen_answer() has yet to decide */
	ANSWER_ERROR,	 /* the same of an ICMP error */
};

/* Reads the server's packet, that of head_space(). at: the local port that it goes to, if any. */
__noinline int read_answer(HOOK_CTX *ctx, struct opening *o, struct local_port *at)
{
	struct headers *h = head_space();
	struct tcphdr *tcp = h ? tcp_at(ctx, h->l4) : 0;

	if (!o || !tcp || h->protocol != IPPROTO_TCP || !tcp->ack || !(tcp->syn || tcp->rst))
		return 0;
	o->answer = ANSWER_POSSIBLE;
	o->first = bpf_ntohl(tcp->ack_seq) - 1;
	if (at) {
		o->first -= at->sequence - at->header;
		o->place = CUT_TO_local_ports(place_of_local_port(at)) + 1;
	}
	return 0;
}

/* Has this server got the SYN that the packet answers? */
__noinline int is_awaited(struct opening *o, __u32 number)
{
	struct handshake *k = o && redispatches(o->flow.service) ? handshake_of(o) : 0;

	if (!k || !tried_bit(k, number))
		return 0;
	o->answer = ANSWER_AWAITED;
	return 1;
}

/* Can the client have sent nothing but SYNs? Behind the SYN proxy its entry is established from the start. */
static __always_inline int is_undecided(struct handshake *k, __u32 meta)
{
	if (k->progress.kind == HANDSHAKE_PROXIED)
		return k->progress.state != HANDSHAKE_ANSWERED && is_active(state_of(meta));
	return state_of(meta) == ST_SYN_RECV;
}

/* Where the record of a proxied handshake has this server's port. */
static __always_inline __u32 *place_at(struct handshake *k, __u32 number)
{
	return k->server[0] == number ? &k->place[0] : k->server[1] == number ? &k->place[1] : &k->place[2];
}

/* Gives the entry back to a server and port that it has left; 0: they cannot have it. */
__noinline int move_back(struct opening *o, struct handshake *k, __u32 number)
{
	struct real *real = AT(reals, number);
	struct local_port *at;
	struct holder h;

	/* A server with direct routing may have answered unseen. */
	if (!o || !k || !real || is_paused_or_down(real) || persistent_service(o) ||
	    !answers_pass(o->meta & REAL_MASK) || !find_holder(&o->flow, &h))
		return 0;
	if (!o->place && k->progress.kind == HANDSHAKE_PROXIED)
		o->place = *place_at(k, number);
	/* take_port() needs this flow's lock, so the port stays ours. */
	at = o->place ? AT(local_ports, o->place - 1) : 0;
	if ((at && (READ(at->key) != o->flow.key || at->real != number)) ||
	    !change_server(h.conn, o->meta, number, o->flow.now))
		return 0;
	if (at)
		write_given(h.given, at->port, at->local & ~TOLD_ALL, h.owner);
	else
		write_given(h.given, 0, 0, 0);
	if (k->progress.kind != HANDSHAKE_PROXIED) {
		count_abandoned(o->meta & REAL_MASK, 1, 0);
		count_abandoned(number, -1, 0);
	}
	if (logs_connections())
		log_move_back(o, number);
	return 1;
}

/* Is the answer from the entry's server, and to its port? Sets o->meta to the entry's; 0: there is none. */
__noinline int is_current(struct opening *o, __u32 number)
{
	struct given_port given;
	struct local_port *at;
	struct holder h;

	if (!o || !find_holder(&o->flow, &h))
		return 0;
	o->meta = READ(h.conn->meta);
	at = o->place ? AT(local_ports, o->place - 1) : 0;
	given = read_given(h.given);
	return (o->meta & REAL_MASK) == number &&
	       (!at || (given.owner == h.owner && given.port == at->port &&
			(given.local & (LOCALS - 1)) == at->address));
}

/* Has the SYN sent again now: by PROGRAM_REPLAY, or behind the SYN proxy by Java. */
__noinline int retry_at_once(struct opening *o, struct handshake *k, __u32 number)
{
	struct nat_lookup *a = nat_lookup_space();
	struct replay *r = replay_space();
	struct given_port given;
	struct holder h;

	if (!o || !k || !a || !r)
		return 0;
	if (k->progress.kind != HANDSHAKE_PROXIED) {
		if (o->answer == ANSWER_ERROR)
			return 0;
		r->syn = *k;
		r->client = a->key.client;
		r->vip = a->vip;
	} else if (find_holder(&o->flow, &h)) {
		given = read_given(h.given);
		send_signal(SIGNAL_REFUSED_PROXY,
			    place_of_port(number, given.local, a->key.server_port, IPPROTO_TCP, given.port));
	}
	return 0;
}

/* The last server has refused for the first time. May another one be back when the client repeats its SYN? */
static __always_inline int awaits_recovery(struct handshake *k, struct real *real)
{
	struct service *service = AT(services, real->service);

	return service && service->flags & SERVICE_MAY_RECOVER && k->progress.refusals == 1 && !is_paused_or_down(real);
}

/* A little less than the second after which a SYN is repeated. */
#define MIN_REFUSAL_INTERVAL (config.settle * 9 / 5)

/*
 * Behind the SYN proxy, each of a client's window probes becomes a SYN, and Linux sends two of them within 0.75 s. If
 * each refusal counted, the client would be reset before a check can pause the server. So the refusals of one server
 * count only about once a second.
 */
static __always_inline int is_refusal_too_soon(struct handshake *k, __u32 number, __u32 now)
{
	return k->progress.kind == HANDSHAKE_PROXIED && k->refusers & tried_bit(k, number) &&
	       (__s32)(now - k->progress.since) < (__s32)(k->progress.refusals * MIN_REFUSAL_INTERVAL);
}

/*
 * The entry's server refuses; 1: that is withheld. A client that may not leave it tries it again, until the check has
 * paused it.
 */
static __always_inline int withholds_refusal(struct opening *o, struct handshake *k, __u32 number)
{
	struct real *real = AT(reals, number);

	/* The SYN proxy's own refusal comes after the whole timeout. */
	if (!real || o->flow.now - k->progress.since + SKEW > config.timeout[ST_SYN_RECV] / 2)
		return 0;
	o->at_once = watch_refusal(number, o->flow.now);
	if (k->progress.state == HANDSHAKE_ANSWERED) /* the client may yet get that SYN-ACK */
		return 0;
	if (!is_paused_or_down(real) || keeps_sessions(number)) {
		if (is_refusal_too_soon(k, number, o->flow.now)) {
			o->at_once = 0;
			return 1;
		}
		k->progress.refusals++;
		o->at_once &= may_leave(number);
	}
	k->refusers |= tried_bit(k, number);
	if (k->progress.refusals >= SERVERS_TRIED || k->progress.tried >= SERVERS_TRIED)
		return 0;
	if (!next_server(o, k)) {
		if (!awaits_recovery(k, real))
			return 0;
		o->at_once = 0;
	}
	k->progress.state = HANDSHAKE_REFUSED;
	if (o->at_once)
		retry_at_once(o, k, number);
	return 1;
}

/* The flow is locked. 1: the answer is withheld. */
static __always_inline int withholds(struct opening *o, struct handshake *k, __u32 number)
{
	int current = is_current(o, number);

	if (!o->meta)
		return 0;
	if (!is_undecided(k, o->meta))
		return !current;
	if (o->event == EV_RST) {
		if (current)
			return withholds_refusal(o, k, number);
		k->refusers |= tried_bit(k, number);
		return 1;
	}
	if (!current && (k->progress.state == HANDSHAKE_ANSWERED || !move_back(o, k, number)))
		return 1;
	k->progress.state = HANDSHAKE_ANSWERED;
	return 0;
}

/* Decides about an answer that is_awaited(); 1: it is withheld. */
__noinline int screen_answer(struct opening *o, __u32 number)
{
	struct lock *lock = o ? lock_key(&o->flow) : 0;
	struct handshake *k;
	int withheld;

	if (!lock)
		return 1; /* the SYN is repeated */
	k = handshake_of(o);
	withheld = k && withholds(o, k, number);
	unlock_key(lock);
	o->answer = ANSWER_NONE;
	if (o->event == EV_SYN)
		watch_completion(number, o->flow.now);
	return withheld;
}

/* Is it a "destination unreachable" that makes a client give up? Not "fragmentation needed". */
static __always_inline int is_unreachable(HOOK_CTX *ctx, __u32 l3, __u32 family)
{
	__u8 *ip = (__u8 *)CONTEXT_FIELD(ctx, data) + (l3 & 0x1f), *icmp;
	void *end = (void *)CONTEXT_FIELD(ctx, data_end);

	if ((void *)(ip + 1) > end)
		return 0;
	icmp = ip + (family == FAMILY_IPV6 ? sizeof(struct ipv6hdr) : (*ip & 15) * 4);
	if ((void *)(icmp + 2) > end)
		return 0;
	return family == FAMILY_IPV6 ? icmp[0] == 1 : icmp[0] == 3 && icmp[1] != 4;
}

/* Firewalls and routers refuse by ICMP. The error is ready for the client of nat_lookup_space(); 1: it is withheld. */
__noinline int screen_error(HOOK_CTX *ctx, __u32 l3, __u32 number)
{
	struct service *service = AT(services, service_of(number));
	struct nat_lookup *a = nat_lookup_space();
	struct opening *o = opening_space();
	struct handshake *k;

	if (!a || !o || !service || !(service->flags & SERVICE_REDISPATCH) || a->key.protocol != IPPROTO_TCP ||
	    !is_unreachable(ctx, l3, service->family))
		return 0;
	*o = (struct opening){ .event = EV_RST, .protocol = IPPROTO_TCP, .answer = ANSWER_ERROR };
	make_flow(&o->flow, service->family, &a->key.client, a->key.client_port, service_of(number), clock_now());
	k = find_handshake(&o->flow);
	/* Unlike a reset, it does not show that a server which has answered has no connection. */
	if (!k || !tried_bit(k, number) || (k->progress.state == HANDSHAKE_ANSWERED && is_current(o, number)))
		return 0;
	o->first = k->first;
	return screen_answer(o, number);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * stale_entry: lets a client that has answered a SYN cookie replace the entry of its earlier connection.
 *
 * in:       a flow whose ACK carries a valid cookie
 * out:      whether the flow is now without an entry, so that the ACK opens a connection
 * maps:     conns, embryos (write), locks; those of local_port
 * verdicts: collision
 *
 * The SYN proxy answers a SYN if its flow has no entry or one in TIME_WAIT. The ACK may also find an open entry: the SYN
 * may have gone to the previous master, or a peer's copy may have arrived in between. Without this stage the ACK would go to the old
 * connection's server, and the client would be reset or wait for ever. may_answer_cookie() selects the ACKs to check.
 */
#ifndef SLUICE_STALE_ENTRY_H
#define SLUICE_STALE_ENTRY_H

#include "second_connection.h"
#include "syn_proxy.h"

/* The flow's local port if it leads to this port of the server, else NULL. */
static __always_inline struct local_port *port_towards(struct flow *f, struct holder *h, __u32 real, __u16 server_port)
{
	struct given_port given = read_given(h->given);
	struct local_port *at;

	if (given.owner != h->owner)
		return 0;
	at = AT(local_ports, place_of_port(real, given.local, server_port, IPPROTO_TCP, given.port));
	return at && READ(at->key) == f->key && at->port == given.port ? at : 0;
}

/*
 * Was the port's connection opened with this cookie? Once the server has the client's address, the port no longer
 * stores the client's first sequence number, but the server's cookie and the offsets still add up to ours. The kernel
 * accepts the neighbors of its cookie, too.
 */
static __always_inline int is_opened_by(const struct local_port *at, const struct proof *proof)
{
	__u32 cookie;

	if (delivery_of(at) != DELIVERY_DONE)
		return at->first == proof->first;
	cookie = at->answer + cookie_of(at) + proof->first + at->sequence - at->header - 1;
	return proof->cookie - cookie <= COOKIE_MARGIN;
}

/* What a proven ACK means for the entry that its flow has. */
enum entry_match {
	ENTRY_OWN,	/* the ACK is a duplicate of the one that opened the entry */
	ENTRY_STALE,	/* the entry has been deleted, or there is none any more */
	ENTRY_COLLIDES, /* it may belong to a live connection from the same client port: second_connection.h */
};

/* Has the client of a firewall mark reached this port of the server by another destination than the draft's? */
__noinline int asked_other_destination(struct draft *d, struct flow *f, __u32 real, __u32 server_port)
{
	struct nat_lookup *a = nat_lookup_space();

	if (!a || !d || !f)
		return 0;
	__builtin_memset(a, 0, sizeof(*a));
	if (f->family == FAMILY_IPV6) {
		a->key.client = *address_of(&d->ip6.saddr);
		a->vip.address = *address_of(&d->ip6.daddr);
	} else {
		a->key.client.word[0] = d->ip.saddr;
		a->vip.address.word[0] = d->ip.daddr;
	}
	a->key.client_port = d->tcp.source;
	a->key.protocol = IPPROTO_TCP;
	a->vip.port = d->tcp.dest;
	return has_other_destination(real, server_port);
}

static __always_inline enum entry_match match_entry(struct draft *d, struct flow *f, struct holder *h, struct proof *proof)
{
	struct service *service = AT(services, f->service);
	__u32 meta = READ(h->conn->meta), number = meta & REAL_MASK;
	struct real *real = AT(reals, number);
	struct local_port *at;
	__u16 port;

	if (!service || !real)
		return ENTRY_STALE;
	port = server_port(service, real, d->tcp.dest);
	at = port_towards(f, h, number, port);
	if (at && is_opened_by(at, proof))
		return ENTRY_OWN;
	if (!has_many_ports(service) || is_gone(real) || !is_in_use(state_of(meta), f->now - READ(h->conn->seen)))
		return ENTRY_STALE;
	return !at || (service->mark && asked_other_destination(d, f, number, port)) ? ENTRY_COLLIDES : ENTRY_STALE;
}

/*
 * Compares the ACK in the draft with its flow's entry, and deletes the entry if it is stale. Returns an enum
 * entry_match. The SYN proxy's programs are loaded separately and have their own opening_space(), so the flow is built
 * again.
 */
__noinline int resolve_entry(struct draft *d, __u32 family)
{
	struct proof *proof = proof_space();
	struct address client = {};
	struct holder h = {};
	struct flow f = {};
	struct lock *lock;
	int match = ENTRY_STALE;

	if (!d || !proof)
		return ENTRY_OWN;
	if (family == FAMILY_IPV6)
		client = *address_of(&d->ip6.saddr);
	else
		client.word[0] = d->ip.saddr;
	make_flow(&f, family, &client, d->tcp.source, proof->asked >> SERVICE_SHIFT, proof->now);
	lock = lock_key(&f);
	if (!lock)
		return ENTRY_COLLIDES; /* the client sends its ACK again */
	if (find_holder(&f, &h)) {
		match = match_entry(d, &f, &h, proof);
		if (match == ENTRY_STALE)
			delete_conn(h.conn, f.key);
		else if (match == ENTRY_COLLIDES)
			request_probe(h.conn, f.now, 0);
	}
	unlock_key(lock);
	return match;
}

/*
 * Ends the check that may_answer_cookie() has requested. Returns STAGE_OK if the ACK passes through the stages again,
 * VERDICT_COLLISION if it is dropped, and VERDICT_NO_CONNECTION if its flow has no entry and it has no cookie.
 */
static __always_inline __u32 finish_cookie_check(struct draft *d, __u32 family, int proven)
{
	struct proof *proof = proof_space();
	int match;

	if (!proof || proof->check != CHECK_REQUESTED)
		return proven ? STAGE_OK : VERDICT_NO_CONNECTION;
	match = proven ? resolve_entry(d, family) : ENTRY_OWN;
	proof->check = match == ENTRY_OWN ? CHECK_ENTRY_STAYS : CHECK_NONE;
	if (match != ENTRY_STALE)
		proof->key = 0;
	return match == ENTRY_COLLIDES ? VERDICT_COLLISION : STAGE_OK;
}

#endif

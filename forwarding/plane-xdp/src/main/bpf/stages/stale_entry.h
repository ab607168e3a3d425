/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * stale_entry: lets a client that has answered a SYN cookie replace the entry of its earlier connection.
 *
 * in:       a flow whose ACK carries a valid cookie
 * out:      whether the flow is now without an entry, so that the ACK opens a connection
 * maps:     conns, embryos (write), locks; those of local_port
 * verdicts: none
 *
 * The SYN proxy answers a SYN only if its flow has no entry, but the ACK may still find one. The SYN may have gone to
 * the previous master, or a peer's copy may have arrived in between. Without this stage the ACK would go to the old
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

/* Is the entry that of the proven connection itself, or of a live one from the same client port to another port? */
static __always_inline int is_entry_current(struct flow *f, struct holder *h, struct proof *proof, __u16 virtual_port)
{
	__u32 meta = READ(h->conn->meta);
	struct real *real = AT(reals, meta);
	struct local_port *at;

	if (!real)
		return 0;
	at = port_towards(f, h, meta & REAL_MASK, proof->own_port || !real->port ? virtual_port : real->port);
	if (at)
		return is_opened_by(at, proof);
	return has_many_ports(AT(services, f->service)) && !is_gone(real) &&
	       is_in_use(state_of(meta), f->now - READ(h->conn->seen));
}

/*
 * Deletes the entry of the ACK in the draft if it is stale. Returns 0 if the entry stays. The SYN proxy's programs are
 * loaded separately and have their own opening_space(), so the flow is built again.
 */
__noinline int delete_stale_entry(struct draft *d, __u32 family)
{
	struct proof *proof = proof_space();
	struct address client = {};
	struct holder h = {};
	struct flow f = {};
	struct lock *lock;
	int deleted = 1;

	if (!d || !proof)
		return 0;
	if (family == FAMILY_IPV6)
		client = *address_of(&d->ip6.saddr);
	else
		client.word[0] = d->ip.saddr;
	make_flow(&f, family, &client, d->tcp.source, proof->asked >> SERVICE_SHIFT, proof->now);
	lock = lock_key(&f);
	if (!lock)
		return 0;
	if (find_holder(&f, &h)) {
		deleted = !is_entry_current(&f, &h, proof, d->tcp.dest);
		if (deleted)
			delete_conn(h.conn, f.key);
	}
	unlock_key(lock);
	return deleted;
}

/* Returns 1 if the ACK's flow had an entry. Unless that was stale, the ACK then counts as one without a cookie. */
static __always_inline int finish_cookie_check(struct draft *d, __u32 family, int proven)
{
	struct proof *proof = proof_space();

	if (!proof || proof->check != CHECK_REQUESTED)
		return 0;
	proof->check = CHECK_NONE;
	if (!proven || !delete_stale_entry(d, family)) {
		proof->key = 0;
		proof->check = CHECK_ENTRY_STAYS;
	}
	return 1;
}

#endif

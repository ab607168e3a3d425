/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * stale_entry: lets a client that has answered a SYN cookie replace the entry of its earlier connection.
 *
 * in:       a flow whose ACK carries a valid cookie
 * out:      whether the flow is now without an entry, so that the ACK opens a connection
 * maps:     conns, embryos (write), locks; those of lport_assign
 * verdicts: collision
 *
 * The SYN proxy answers a SYN if its flow has no entry or one in TIME_WAIT. The ACK may also find an open entry: the SYN
 * may have gone to the previous master, or a peer's copy may have arrived in between. Without this stage the ACK would go to the old
 * connection's server, and the client would be reset or wait for ever. synproxy_should_check_ack() selects the ACKs to check.
 */
#ifndef SLUICE_STALE_ENTRY_H
#define SLUICE_STALE_ENTRY_H

#include "../nat/second_connection.h"
#include "synproxy.h"

/* The flow's local port if it leads to this port of the server, else NULL. */
static __always_inline struct local_port *synproxy_find_entry_lport(struct flow *flow,
								    struct conn_ref *ref,
								    __u32 real_idx,
								    __u16 server_port)
{
	struct conn_lport conn_lport = conn_lport_read(ref->conn_lport);
	struct local_port *lport;

	if (conn_lport.owner_tag != ref->owner_tag)
		return NULL;
	lport = TABLE_AT(local_ports, lport_slot(real_idx, conn_lport.addr_flags, server_port,
						 IPPROTO_TCP, conn_lport.port));
	return lport && READ_ONCE(lport->key) == flow->key && lport->port == conn_lport.port ? lport
											     : NULL;
}

/*
 * Was the port's connection opened with this cookie? Once the server has the client's address, the port no longer
 * stores the client's first sequence number, but the server's cookie and the offsets still add up to ours. The kernel
 * accepts the neighbors of its cookie, too.
 */
static __always_inline bool synproxy_lport_has_cookie(const struct local_port *lport,
						      const struct synproxy_auth *auth)
{
	__u32 cookie;

	if (delivery_state(lport) != DELIVERY_DONE)
		return lport->first_seq == auth->first_seq;
	cookie = lport->reply_seq_delta + delivery_server_cookie(lport) + auth->first_seq +
		 lport->seq_delta - lport->header_len - 1;
	return auth->cookie - cookie <= COOKIE_MARGIN;
}

/* What a proven ACK means for the entry that its flow has. */
enum entry_match {
	ENTRY_SAME_CONN,	/* the ACK is a duplicate of the one that opened the entry */
	ENTRY_STALE,	/* the entry has been deleted, or there is none any more */
	ENTRY_COLLIDES, /* it may belong to a live connection from the same client port: second_connection.h */
};

/* Has the client of a firewall mark reached this port of the server by another destination than the draft's? */
__noinline int synproxy_vip_differs(struct synproxy_packet *spkt, struct flow *flow, __u32 real_idx,
				    __u32 server_port)
{
	struct nat_lookup *nat = nat_lookup_scratch();

	if (!nat || !spkt || !flow)
		return 0;
	__builtin_memset(nat, 0, sizeof(*nat));
	if (flow->family == FAMILY_IPV6) {
		nat->key.client = *addr_from_in6(&spkt->ip6.saddr);
		nat->vip.address = *addr_from_in6(&spkt->ip6.daddr);
	} else {
		nat->key.client.word[0] = spkt->ip.saddr;
		nat->vip.address.word[0] = spkt->ip.daddr;
	}
	nat->key.client_port = spkt->tcp.source;
	nat->key.protocol = IPPROTO_TCP;
	nat->vip.port = spkt->tcp.dest;
	return collision_vip_differs(real_idx, server_port);
}

static __always_inline enum entry_match synproxy_match_entry(struct synproxy_packet *spkt,
							     struct flow *flow,
							     struct conn_ref *ref,
							     struct synproxy_auth *auth)
{
	struct service *service = TABLE_AT(services, flow->service_idx);
	__u32 meta = READ_ONCE(ref->conn->meta), real_idx = meta & REAL_MASK;
	struct real *real = TABLE_AT(reals, real_idx);
	struct local_port *lport;
	__u16 port;

	if (!service || !real)
		return ENTRY_STALE;
	port = nat_server_port(service, real, spkt->tcp.dest);
	lport = synproxy_find_entry_lport(flow, ref, real_idx, port);
	if (lport && synproxy_lport_has_cookie(lport, auth))
		return ENTRY_SAME_CONN;
	if (!svc_is_multiport(service) || real_is_gone(real) ||
	    !state_may_carry_data(conn_state(meta), flow->now - READ_ONCE(ref->conn->last_seen)))
		return ENTRY_STALE;
	return !lport || (service->mark && synproxy_vip_differs(spkt, flow, real_idx, port))
		       ? ENTRY_COLLIDES
		       : ENTRY_STALE;
}

/*
 * Compares the ACK in the draft with its flow's entry, and deletes the entry if it is stale. Returns an enum
 * entry_match. The SYN proxy's programs are loaded separately and have their own conn_request_scratch(), so the flow is built
 * again.
 */
__noinline int synproxy_resolve_entry(struct synproxy_packet *spkt, __u32 family)
{
	struct synproxy_auth *auth = synproxy_auth_scratch();
	struct address client = {};
	struct conn_ref ref = {};
	struct flow flow = {};
	struct conn_lock *lock;
	int match = ENTRY_STALE;

	if (!spkt || !auth)
		return ENTRY_SAME_CONN;
	if (family == FAMILY_IPV6)
		client = *addr_from_in6(&spkt->ip6.saddr);
	else
		client.word[0] = spkt->ip.saddr;
	flow_init(&flow, family, &client, spkt->tcp.source, auth->challenged_key >> SERVICE_SHIFT,
		  auth->now);
	lock = conn_lock(&flow);
	if (!lock)
		return ENTRY_COLLIDES; /* the client sends its ACK again */
	if (conn_find_ref(&flow, &ref)) {
		match = synproxy_match_entry(spkt, &flow, &ref, auth);
		if (match == ENTRY_STALE)
			conn_delete(ref.conn, flow.key);
		else if (match == ENTRY_COLLIDES)
			collision_request_probe(ref.conn, flow.now, 0);
	}
	conn_unlock(lock);
	return match;
}

/*
 * Ends the check that synproxy_should_check_ack() has requested. Returns VERDICT_CONTINUE if the ACK passes through the stages again,
 * VERDICT_COLLISION if it is dropped, and VERDICT_NO_CONNECTION if its flow has no entry and it has no cookie.
 */
static __always_inline __u32 synproxy_finish_cookie_check(struct synproxy_packet *spkt,
							  __u32 family, bool verified)
{
	struct synproxy_auth *auth = synproxy_auth_scratch();
	int match;

	if (!auth || auth->check != COOKIE_CHECK_REQUESTED)
		return verified ? VERDICT_CONTINUE : VERDICT_NO_CONNECTION;
	match = verified ? synproxy_resolve_entry(spkt, family) : ENTRY_SAME_CONN;
	auth->check = match == ENTRY_SAME_CONN ? COOKIE_CHECK_KEEP_ENTRY : COOKIE_CHECK_NONE;
	if (match != ENTRY_STALE)
		auth->verified_key = 0;
	return match == ENTRY_COLLIDES ? VERDICT_COLLISION : VERDICT_CONTINUE;
}

#endif

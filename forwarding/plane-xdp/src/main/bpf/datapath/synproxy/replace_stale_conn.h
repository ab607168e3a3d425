/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * replace_stale_conn: lets a client that has returned a valid SYN cookie replace the entry of its earlier connection from the
 * same port.
 *
 * Behind the SYN proxy (synproxy.h), it is the client's ACK that opens a connection. That ACK may find an old entry
 * with the same client address and port. The proxy responds to a SYN even if the flow has an entry in TIME_WAIT. The
 * old entry may also be open: the SYN may have gone to the previous master, or a peer's copy may have arrived between
 * the SYN and the ACK. Without this stage, the ACK would go to the old connection's server, and the client would be
 * reset or wait forever.
 *
 * On the slow path of both hooks, synproxy_should_check_ack() (conn/conn_stage.h) selects the ACKs to check, and sends
 * them to the proxy's cookie program. That program validates the cookie and calls synproxy_finish_cookie_check(). A
 * stale entry is deleted there, and the ACK then runs through the slow path again and opens the new connection.
 *
 * in:       a flow whose ACK carries a valid cookie
 * out:      whether the flow is left without an entry, so that the ACK opens a connection
 * maps:     conns, embryos (write), locks; those of lport_assign
 * verdicts: collision
 */
#ifndef SLUICE_REPLACE_STALE_CONN_H
#define SLUICE_REPLACE_STALE_CONN_H

#include "../nat/source_port_reuse.h"
#include "synproxy.h"

/* Returns the entry's local port if it was allocated for this port of the server, and otherwise NULL. */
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
	return PTR_IF(lport && READ_ONCE(lport->key) == flow->key && lport->port == conn_lport.port &&
			      lport->server_port == server_port,
		      lport);
}

/*
 * Returns whether the port's connection was opened with the cookie in `auth`. Normally the client's first sequence
 * number shows that.
 *
 * Once the server has received the client's address in a PROXY header or TOA (DELIVERY_DONE), the port no longer stores
 * that number. It stores the server's own SYN cookie instead (server_syncookie_guard.h). The proxy's cookie is then
 * reconstructed from that value and the sequence number offsets. The comparison has a margin, because the kernel also
 * accepts values next to its cookie.
 */
static __always_inline bool synproxy_lport_has_cookie(const struct local_port *lport,
						      const struct synproxy_auth *auth)
{
	struct synproxy_port *proxy = synproxy_port_of(lport);
	__u32 cookie;

	/* In both cases, the port has the number of a SYN that got no cookie, but whose retransmission may have. */
	if (!proxy)
		return false;
	if (proxy->state & SYNPROXY_OTHER_SYN)
		return proxy->original_first_seq ==
		       auth->first_seq + lport->seq_delta - lport->header_len;
	/* By chance, the cookie of a window probe may also be valid for the number before (synproxy_verify_ack()). */
	if (delivery_state(lport) != DELIVERY_DONE)
		return lport->first_seq - auth->first_seq <= 1;
	cookie = lport->reply_seq_delta + delivery_server_cookie(lport) + auth->first_seq +
		 lport->seq_delta - lport->header_len - 1;
	return auth->cookie - cookie <= COOKIE_MARGIN;
}

/* How an ACK with a valid cookie relates to the existing entry of its flow. */
enum entry_match {
	ENTRY_SAME_CONN,	/* the ACK is a duplicate of the one that opened the entry */
	ENTRY_STALE,	/* the entry belongs to an earlier connection and is deleted, or is already gone */
	ENTRY_COLLIDES, /* the entry may be a live connection from the same client port (nat/source_port_reuse.h) */
};

/*
 * Returns whether the client of a firewall mark service has already reached this server port through a different VIP or
 * port than the destination in `spkt`.
 */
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

/*
 * Compares the ACK in `spkt` with the flow's entry. Only a multi-port service can have two live connections from one
 * client port, so for other services an entry with another cookie is always stale.
 */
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
 * Compares the ACK in `spkt` with its flow's entry under the flow's lock, and deletes the entry if it is stale. Returns
 * an enum entry_match. The flow is rebuilt from the packet, because the SYN proxy's programs are loaded separately and
 * do not share conn_request_scratch() with the slow path.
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
		return ENTRY_COLLIDES; /* the lock is contended: drop the ACK, and the client will send another */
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
 * Decides what happens to a segment after its cookie check, and completes a check that synproxy_should_check_ack() has
 * requested. `verified` says whether the cookie is valid. Returns VERDICT_CONTINUE if the segment runs through the slow
 * path again, VERDICT_COLLISION if it is dropped, and VERDICT_NO_CONNECTION if it has neither an entry nor a valid
 * cookie.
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

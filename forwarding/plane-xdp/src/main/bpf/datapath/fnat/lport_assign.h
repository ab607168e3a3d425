/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * lport_assign: finds the local port of a full-NAT request, and assigns one if the connection has none.
 *
 * With full NAT, a connection reaches its server from a local address and port of the director. PROGRAM_FNAT_REQUEST
 * calls lport_find_or_assign() for each request that it handles, at both hooks. A SYN usually gets a new port, which
 * lport_alloc.h chooses, and the connection's later packets find that port again.
 *
 * in:       a client's flow, its server
 * out:      the flow's local address and port; the record by which replies find the client
 * maps:     given_ports and given_embryos (the local port of each connection entry), local_ports, sources (each
 *           server's full NAT settings) (read, write), local_addresses; locks; the maps that table.h uses
 * verdicts: no_port, collision, contended
 *
 * An assignment is stored twice, once for each direction. Requests find a struct conn_lport at the position of their
 * connection entry in a parallel table (conn_lport.h). Replies find a struct local_port in `local_ports`, by the server
 * and the local address and port (lport_lookup.h). lport_find_or_assign() holds the flow's lock while it writes them.
 *
 * This file also starts over when a client reconnects from the same port, and maintains LPORT_SLOW_PATH. That flag is
 * set while a connection needs more than new addresses and ports: shifted TCP numbers, the client's address, or the SYN
 * proxy.
 */
#ifndef SLUICE_LPORT_ASSIGN_H
#define SLUICE_LPORT_ASSIGN_H

#include "lport_alloc.h"
#include "../client_addr/client_addr_state.h"
#include "../synproxy/synproxy_state.h"

/* Returns whether the server is configured to learn its clients' addresses. */
static __always_inline bool client_addr_is_enabled(__u32 real_idx)
{
	struct fnat_source *source = TABLE_AT(sources, real_idx);

	return source && READ_ONCE(source->addr_method);
}

/*
 * Returns LPORT_SLOW_PATH if the connection has sequence offsets or its server learns the client's address, and
 * otherwise 0.
 */
static __always_inline __u32 lport_slow_path_flag(struct local_port *lport, __u32 real_idx)
{
	return lport_has_deltas(lport) || client_addr_is_enabled(real_idx) ? LPORT_SLOW_PATH : 0;
}

/*
 * Initializes a port for a new connection. Resets the sequence offsets, the SYN proxy's state and the delivery state,
 * which tracks whether the server has received the client's address (client_addr_state.h). Sets the LPORT_… flags in
 * fnat->addr_flags. If the server may still have the port's previous connection in TIME_WAIT, the new connection's
 * numbers are shifted above the old ones.
 */
static __always_inline void lport_begin_conn(struct local_port *lport, struct fnat_request *fnat)
{
	struct synproxy_port *proxy;
	struct synproxy_auth *auth;
	__u32 flags;

	lport_set_deltas(lport, 0, 0, 0);
	if (lport_in_time_wait(lport, fnat->flow.now) && fnat->event == EV_SYN &&
	    !real_is_synproxy_nat(fnat->real_idx))
		lport_continue_sequence(lport, fnat->seq, fnat->tsval);
	lport_clear_close_info(lport);
	/* `auth` is set only if the packet is an ACK that has just returned a valid cookie of the SYN proxy. */
	auth = synproxy_is_verified(&fnat->flow) ? synproxy_auth_scratch() : NULL;
	proxy = auth ? TABLE_AT(proxied_ports, fnat->lport_slot) : NULL;
	delivery_reset(lport, auth || client_addr_is_enabled(fnat->real_idx));
	if (auth && proxy) {
		synproxy_set_waiting(lport, proxy, auth, fnat->flow.now, fnat->tsval);
		auth->verified_key = 0;
		flags = LPORT_SLOW_PATH | LPORT_SYNPROXY;
	} else {
		synproxy_bypass(lport);
		flags = !delivery_is_finished(lport) || lport_has_deltas(lport) ? LPORT_SLOW_PATH
										: 0;
	}
	lport_set_slow_path(lport, flags & LPORT_SLOW_PATH);
	/* The low bits of addr_flags are the index of the local address. */
	fnat->addr_flags = (fnat->addr_flags & (MAX_LOCAL_ADDRS - 1)) | flags;
}

/*
 * Claims the flow's existing local port for a second port of its server, in the slot fnat->lport_slot. Returns true, or
 * false if that slot is in use.
 *
 * This is for a UDP client that sends from one source port to two ports of a multiport service. Both share one
 * connection entry, which can store only one local port.
 */
static __always_inline bool lport_claim_same_port(struct fnat_request *fnat,
						  const struct conn_lport *conn_lport)
{
	struct local_port *lport = TABLE_AT(local_ports, fnat->lport_slot);

	if (!lport)
		return false;
	fnat->port = conn_lport->port;
	fnat->addr_flags = conn_lport->addr_flags & (MAX_LOCAL_ADDRS - 1);
	fnat->previous_key = READ_ONCE(lport->key);
	return !(fnat->previous_key & KEY_LOCK) && lport_claim(fnat);
}

/*
 * Assigns a local port to the flow, initializes the port's record, and stores the port beside the flow's entry. The
 * caller holds the flow's lock. Returns true, or false with the reason in fnat->drop_verdict.
 */
static __always_inline bool lport_assign(struct fnat_request *fnat, struct conn_ref *ref,
					 const struct conn_lport *conn_lport)
{
	/* Equal tags mean that the entry already has a local port, which then leads to another port of the server. */
	bool same_port = conn_lport->owner_tag == ref->owner_tag && fnat->event != EV_SYN &&
			 svc_is_multiport(TABLE_AT(services, fnat->flow.service_idx));
	struct local_port *lport;

	/*
	 * The segment is for another server port than the entry's connection, so it belongs to a second connection
	 * (source_port_reuse.h).
	 */
	if (same_port && fnat->protocol == IPPROTO_TCP) {
		fnat->drop_verdict = VERDICT_COLLISION;
		return false;
	}
	same_port = same_port && lport_claim_same_port(fnat, conn_lport);
	if (!same_port && !lport_alloc(fnat)) /* the packet is dropped, and the client retransmits it */
		return false;
	lport = TABLE_AT(local_ports, fnat->lport_slot);
	if (!lport)
		return false;
	lport_bind(lport, fnat->real_idx, fnat->server_port, fnat->protocol, fnat->addr_flags,
		   fnat->port);
	lport_begin_conn(lport, fnat);
	lport_set_client(lport, &fnat->flow);
	if (!same_port)
		conn_lport_write(ref->conn_lport, fnat->port, fnat->addr_flags, ref->owner_tag);
	lport_publish(lport, fnat->flow.key);
	fnat->log.should_log = 1;
	return true;
}

/*
 * Returns whether the port in `conn_lport` is still assigned to this flow at this server and server port. Sets
 * fnat->lport_slot in either case. Two ports of a server can have the same slots, and only UDP can share the record.
 */
static __always_inline bool lport_matches_request(struct fnat_request *fnat,
						  const struct conn_lport *conn_lport)
{
	struct local_port *lport;

	fnat->lport_slot = lport_slot(fnat->real_idx, conn_lport->addr_flags, fnat->server_port,
				      fnat->protocol, conn_lport->port);
	lport = TABLE_AT(local_ports, fnat->lport_slot);
	return lport && READ_ONCE(lport->key) == fnat->flow.key &&
	       lport->real_idx == fnat->real_idx && lport->port == conn_lport->port &&
	       lport->addr_idx == (conn_lport->addr_flags & (MAX_LOCAL_ADDRS - 1)) &&
	       (lport->server_port == fnat->server_port || fnat->protocol != IPPROTO_TCP);
}

/*
 * Handles a SYN with a new sequence number on a connection that the SYN proxy has opened.
 *
 * The SYN may be a stray one, or the client may have reconnected after a close that this director has not seen. Only
 * the server's response shows which (synproxy_is_server_response()). The SYN may overwrite `first_seq`, so the
 * original number is saved for that comparison.
 */
static __always_inline void synproxy_on_other_syn(struct local_port *lport,
						  struct synproxy_port *proxy,
						  struct fnat_request *fnat)
{
	if (synproxy_get_state(proxy) == SYNPROXY_OPEN && fnat->seq + 1 != lport->first_seq)
		synproxy_save_original_seq(proxy, lport_server_first_seq(lport));
}

/*
 * Handles a SYN of a flow that already has a local port. A client that reconnects from the same port keeps its local
 * port, and continues above the sequence numbers of its previous connection.
 *
 * Anybody can forge a reset and a SYN, so the client's packets alone must not disturb a live connection. The port
 * starts over only if the server has closed the old connection, the client has returned a valid SYN cookie, or the SYN
 * proxy has not yet connected. Otherwise the offsets stay until the server accepts the new SYN (synproxy_reopen()).
 */
static __always_inline void lport_restart_on_syn(struct fnat_request *fnat, struct conn_ref *ref)
{
	struct local_port *lport = TABLE_AT(local_ports, fnat->lport_slot);
	struct synproxy_port *proxy = fnat->addr_flags & LPORT_SYNPROXY
					      ? TABLE_AT(proxied_ports, fnat->lport_slot)
					      : NULL;
	bool verified = fnat->event == EV_SYN && synproxy_is_verified(&fnat->flow);

	if (!lport || fnat->event != EV_SYN)
		return;
	synproxy_on_other_syn(lport, proxy, fnat);
	if (!(lport_either_closed(lport) || verified ||
	      lport_slow_path_flag(lport, fnat->real_idx) & ~fnat->addr_flags))
		return;
	if (verified || lport_server_closed(lport) ||
	    synproxy_get_state(proxy) == SYNPROXY_WAITING) {
		lport_begin_conn(lport, fnat);
	} else {
		fnat->addr_flags |= lport_slow_path_flag(lport, fnat->real_idx);
		/*
		 * Write only if the bit changes, because another CPU may be setting other bits of this word for the
		 * server's SYN-ACK.
		 */
		if (fnat->addr_flags & LPORT_SLOW_PATH && !lport->slow_path)
			lport_set_slow_path(lport, true);
	}
	conn_lport_write(ref->conn_lport, fnat->port, fnat->addr_flags, ref->owner_tag);
}

/*
 * Clears LPORT_SLOW_PATH once the server has received the client's address in the TCP option TOA, if the connection has
 * no offsets. The method stays in the flags, so that the fast path still leaves segments with unusual options to the
 * slow path, which erases a forged TOA.
 */
static __always_inline void lport_try_enter_fast_path(struct fnat_request *fnat,
						      struct conn_ref *ref)
{
	struct local_port *lport = TABLE_AT(local_ports, fnat->lport_slot);

	if (!lport || fnat->event == EV_SYN || !(fnat->addr_flags & LPORT_SLOW_PATH) ||
	    delivery_method(lport) != CLIENT_ADDR_TOA || delivery_state(lport) != DELIVERY_DONE ||
	    lport->proxied || lport_has_deltas(lport) || lport_either_closed(lport))
		return;
	lport_set_slow_path(lport, false);
	conn_lport_write(ref->conn_lport, fnat->port,
			 lport->addr_idx | CLIENT_ADDR_TOA << DELIVERY_METHOD_SHIFT,
			 ref->owner_tag);
}

/*
 * Sets LPORT_SLOW_PATH again after a FIN or reset. The server's socket may then be gone, and a segment without TOA
 * could open a new socket (server_syncookie_guard.h).
 */
static __always_inline void lport_try_leave_fast_path(struct fnat_request *fnat,
						      struct conn_ref *ref)
{
	struct local_port *lport = TABLE_AT(local_ports, fnat->lport_slot);

	if (!lport || fnat->addr_flags & LPORT_SLOW_PATH || !delivery_method(lport) ||
	    !lport_either_closed(lport))
		return;
	fnat->addr_flags |= LPORT_SLOW_PATH;
	lport_set_slow_path(lport, true);
	conn_lport_write(ref->conn_lport, fnat->port, fnat->addr_flags, ref->owner_tag);
}

/*
 * Finds the request's local address and port, or assigns new ones, under the flow's lock. Returns 1 with the result in
 * fnat->addr_flags, fnat->port and fnat->lport_slot. Returns 0 with the reason in fnat->drop_verdict.
 */
__noinline int lport_find_or_assign(struct fnat_request *fnat)
{
	struct conn_lport conn_lport;
	struct conn_ref ref;
	struct conn_lock *lock;
	bool found = false;

	if (!fnat)
		return 0;
	lock = conn_lock(&fnat->flow);
	if (!lock) {
		fnat->drop_verdict = VERDICT_CONTENDED;
		return 0;
	}
	if (conn_find_ref(&fnat->flow, &ref)) {
		conn_lport = conn_lport_read(ref.conn_lport);
		if (unlikely((READ_ONCE(ref.conn->meta) & REAL_MASK) != fnat->real_idx)) {
			/* Another CPU has moved the entry to another server (redispatch_reply.h). */
			fnat->drop_verdict = VERDICT_CONTENDED;
		} else if (conn_lport.owner_tag == ref.owner_tag &&
			   lport_matches_request(fnat, &conn_lport)) {
			fnat->port = conn_lport.port;
			fnat->addr_flags = conn_lport.addr_flags;
			lport_restart_on_syn(fnat, &ref);
			lport_try_enter_fast_path(fnat, &ref);
			lport_try_leave_fast_path(fnat, &ref);
			found = true;
		} else {
			found = lport_assign(fnat, &ref, &conn_lport);
		}
	}
	conn_unlock(lock);
	return found;
}

#endif

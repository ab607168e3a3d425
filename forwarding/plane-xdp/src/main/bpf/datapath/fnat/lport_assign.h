/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * lport_assign: the ports of full NAT. To its server a connection comes from a port of an address of ours.
 *
 * in:       a client's flow, its server
 * out:      its local address and port; or whose they are
 * maps:     given_ports, given_embryos, local_ports, sources (read, write), local_addresses; those of table; locks
 * verdicts: no_port, collision, contended
 *
 * A request's port lies beside its connection: at the same place of another table (conn_lport.h). A reply finds its
 * client by server, local address and port (local_ports). Which port a connection gets, lport_alloc.h says.
 */
#ifndef SLUICE_LPORT_ASSIGN_H
#define SLUICE_LPORT_ASSIGN_H

#include "lport_alloc.h"
#include "../client_addr/client_addr_state.h"
#include "../synproxy/synproxy_state.h"

/* Does the server learn who its clients are? */
static __always_inline bool client_addr_is_enabled(__u32 real_idx)
{
	struct fnat_source *source = TABLE_AT(sources, real_idx);

	return source && READ_ONCE(source->addr_method);
}

/* Do the connection's packets need more than other addresses and ports? */
static __always_inline __u32 lport_slow_path_flag(struct local_port *lport, __u32 real_idx)
{
	return lport_has_deltas(lport) || client_addr_is_enabled(real_idx) ? LPORT_SLOW_PATH : 0;
}

/* A connection begins on the port: its numbers, delivery and proxy start over. */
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
	fnat->addr_flags = (fnat->addr_flags & (MAX_LOCAL_ADDRS - 1)) | flags;
}

/* Does a client's flow stand for all its connections to several ports? */
static __always_inline bool svc_is_multiport(const struct service *service)
{
	return service && (service->mark || !service->port || service->ftp);
}

/*
 * The flow's local port is for another port of its server, and an entry has room for only one. So a datagram gets the
 * same local port at fnat->lport_slot, if that is free.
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

/* Gives the flow a port, and writes it beside its entry; 0: none is free. The flow is locked. */
static __always_inline bool lport_assign(struct fnat_request *fnat, struct conn_ref *ref,
					 const struct conn_lport *conn_lport)
{
	bool same_port = conn_lport->owner_tag == ref->owner_tag && fnat->event != EV_SYN &&
			 svc_is_multiport(TABLE_AT(services, fnat->flow.service_idx));
	struct local_port *lport;

	if (same_port && fnat->protocol == IPPROTO_TCP) { /* the segment is not of the entry's connection: second_connection.h */
		fnat->drop_verdict = VERDICT_COLLISION;
		return false;
	}
	same_port = same_port && lport_claim_same_port(fnat, conn_lport);
	if (!same_port && !lport_alloc(fnat)) /* the client sends again */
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

/* Is this port the flow's, at this server? Sets its place. */
static __always_inline bool lport_matches_request(struct fnat_request *fnat,
						  const struct conn_lport *conn_lport)
{
	struct local_port *lport;

	fnat->lport_slot = lport_slot(fnat->real_idx, conn_lport->addr_flags, fnat->server_port,
				      fnat->protocol, conn_lport->port);
	lport = TABLE_AT(local_ports, fnat->lport_slot);
	return lport && READ_ONCE(lport->key) == fnat->flow.key &&
	       lport->real_idx == fnat->real_idx && lport->port == conn_lport->port &&
	       lport->addr_idx == (conn_lport->addr_flags & (MAX_LOCAL_ADDRS - 1));
}

/*
 * A SYN that is no copy of the client's first one may be a stray one, or follow an end that has not passed here. Only
 * the server's answer tells which: synproxy_detect_missed_close(). The SYN may overwrite `first_seq`, so that number is saved.
 */
static __always_inline void synproxy_on_other_syn(struct local_port *lport,
						  struct synproxy_port *proxy,
						  struct fnat_request *fnat)
{
	if (synproxy_get_state(proxy) == SYNPROXY_OPEN && fnat->seq + 1 != lport->first_seq)
		synproxy_save_original_seq(proxy, lport_server_first_seq(lport));
}

/*
 * A client that opens a connection once more from the same port goes on above the numbers of the last one. Anybody can
 * forge a reset and a SYN, so the numbers stay until the server has ended the old connection, or accepts the new one
 * (synproxy_reopen).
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
		/* Only if it changes: the server's SYN-ACK may set other bits at this moment. */
		if (fnat->addr_flags & LPORT_SLOW_PATH && !lport->slow_path)
			lport_set_slow_path(lport, true);
	}
	conn_lport_write(ref->conn_lport, fnat->port, fnat->addr_flags, ref->owner_tag);
}

/* Once the server has heard of its client by TOA, only packets with unusual options need more than others. */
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

/* After a FIN or reset the server's socket may be gone, and a segment could open another one: server_cookie.h */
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

/* The local address and port of what goes out; 0: it has none. */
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
			fnat->drop_verdict = VERDICT_CONTENDED; /* another processor has moved it: redispatch_reply.h */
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

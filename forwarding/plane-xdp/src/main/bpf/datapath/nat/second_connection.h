/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * second_connection: protects a TCP connection from a second one that its client opens from the same port.
 *
 * in:       a client's SYN, FIN or reset to a service with many ports
 * out:      whether it belongs to another connection than its flow's entry does
 * maps:     askers (read); those of lport_assign and collision
 * verdicts: none; the caller's is collision
 *
 * An entry's key has the service, but not the address and port that the client has connected to. Two connections can
 * share an entry, unless it has a local port, or both lead to the same port of a NAT server. Then the first one stays.
 */
#ifndef SLUICE_SECOND_CONNECTION_H
#define SLUICE_SECOND_CONNECTION_H

#include "collision.h"
#include "../fnat/lport_assign.h"
#include "nat_vip.h"
#include "../service/persist.h"

/* May the entry's connection still carry data? A handshake is repeated after one second, and then after two. */
static __always_inline bool state_may_carry_data(__u32 state, __s32 idle)
{
	if (state_is_half_open(state))
		return idle <= (__s32)SECONDS(4);
	return state_is_active(state) || state == ST_FIN_WAIT || state == ST_CLOSE_WAIT;
}

/* A server that is gone has no connection to protect, and would answer no probe. */
static __always_inline bool real_is_gone(struct real *real)
{
	return real->flags & (REAL_REMOVED | REAL_DRAIN_EXPIRED) ||
	       (real->flags & (REAL_LOST | REAL_DRAINED)) == REAL_LOST;
}

/* Has the flow a local port, which was given for another port of its server than this one? */
static __always_inline bool collision_lport_differs(struct flow *flow, struct conn_ref *ref,
						    __u32 real_idx, __u16 server_port)
{
	struct conn_lport conn_lport = conn_lport_read(ref->conn_lport);
	struct local_port *lport;

	if (!(config.features & FEATURE_FNAT) || conn_lport.owner_tag != ref->owner_tag)
		return false;
	lport = TABLE_AT(local_ports, lport_slot(real_idx, conn_lport.addr_flags, server_port,
						 IPPROTO_TCP, conn_lport.port));
	return lport && (READ_ONCE(lport->key) != flow->key || lport->port != conn_lport.port);
}

/* Has a firewall mark's client reached this port of the server by another destination than in nat_lookup_scratch()? */
static __always_inline bool collision_vip_differs(__u32 real_idx, __u16 server_port)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct virtual_endpoint *found;

	if (!nat)
		return false;
	nat->key.real_idx = real_idx;
	nat->key.server_port = server_port;
	found = bpf_map_lookup_elem(&askers, &nat->key);
	return found &&
	       (found->port != nat->vip.port || !addr_equal(&found->address, &nat->vip.address));
}

/* The segment's ends are in nat_lookup_scratch(). keep_port: as in struct packet. */
__noinline int collision_is_second_conn(struct conn_request *req, __u32 keep_port)
{
	struct service *service = req ? TABLE_AT(services, req->flow.service_idx) : NULL;
	struct nat_lookup *nat = nat_lookup_scratch();
	struct conn_ref ref = {};
	struct real *real;
	__u32 meta, idle;
	__u16 port;

	if (!nat || !service || !svc_is_multiport(service) || !conn_find_ref(&req->flow, &ref))
		return 0;
	meta = READ_ONCE(ref.conn->meta);
	idle = req->flow.now - READ_ONCE(ref.conn->last_seen);
	real = TABLE_AT(reals, meta);
	if (!real || real->method != METHOD_NAT || real_is_gone(real) ||
	    conn_is_expired(meta, idle) ||
	    (req->event == EV_SYN && !state_may_carry_data(conn_state(meta), idle)))
		return 0;
	port = keep_port || !real->port ? nat->vip.port : real->port;
	if (collision_lport_differs(&req->flow, &ref, meta & REAL_MASK, port))
		port = 0;
	else if (req->event != EV_SYN || !service->mark ||
		 !collision_vip_differs(meta & REAL_MASK, port))
		return 0;
	else if (service->persistence || !real->port)
		port = 0; /* `askers` outlives connections: a reset from this port could close the entry of another one */
	if (req->event == EV_SYN)
		collision_request_probe(ref.conn, req->flow.now, port);
	return 1;
}

/* Other segments change no state, and lport_find_or_assign() drops them, so established connections pay nothing. */
static __always_inline bool collision_check_second_conn(struct packet *pkt,
							struct conn_request *req)
{
	struct nat_lookup *nat;

	if (!(config.features & WILDCARD_FEATURES) || !config.nat_servers ||
	    (pkt->event != EV_SYN && pkt->event != EV_FIN && pkt->event != EV_RST))
		return false;
	nat = nat_lookup_scratch();
	if (!nat)
		return false;
	nat_lookup_init(nat, pkt);
	return collision_is_second_conn(req, pkt->keep_port);
}

#endif

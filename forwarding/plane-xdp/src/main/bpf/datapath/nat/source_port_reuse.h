/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * source_port_reuse: protects a TCP connection to a multi-port NAT service from a second connection that the client
 * opens from the same source port.
 *
 * A connection entry is keyed by client address, client port and service. The key lacks the address and port that the
 * client connected to. An FTP, all-ports or firewall mark service has many destinations, so C:5000 -> VIP:80 and C:5000
 * -> VIP:443 map to the same entry. The two connections can usually share that entry. They cannot in two cases:
 *
 * - The entry has a local port (full NAT or the SYN proxy). That port is valid for only one port of the server.
 * - Both connections lead to the same port of a NAT server, which cannot distinguish them.
 *
 * In these cases the first connection keeps the entry. The second connection's SYN, FIN and reset are dropped, so that
 * they cannot change the entry's state. conn_select_real() (conn/conn_stage.h) calls collision_check_second_conn() on
 * the slow path of both hooks, before it updates the entry.
 *
 * in:       a client's SYN, FIN or reset to a multi-port service
 * out:      whether the segment belongs to a different connection than the entry with its key
 * maps:     askers (the VIP of each client of a firewall mark service; read); the maps that lport_assign.h and
 *           port_collision.h use
 * verdicts: none; the caller drops the segment as collision
 */
#ifndef SLUICE_SOURCE_PORT_REUSE_H
#define SLUICE_SOURCE_PORT_REUSE_H

#include "port_collision.h"
#include "../fnat/lport_assign.h"
#include "nat_vip.h"
#include "../service/persist.h"

/*
 * Returns whether a connection in this state, idle for `idle` jiffies, may still carry data. A half-open connection
 * counts for 4 s, because a handshake is retransmitted after one second and again after two more.
 */
static __always_inline bool state_may_carry_data(__u32 state, __s32 idle)
{
	if (state_is_half_open(state))
		return idle <= (__s32)SECONDS(4);
	return state_is_active(state) || state == ST_FIN_WAIT || state == ST_CLOSE_WAIT;
}

/*
 * Returns whether the server is removed, is past its drain deadline, or has failed without being drained. Such a server
 * has no connection to protect, and would not respond to the probe by which the daemon tests whether an entry is stale
 * (collision_request_probe()).
 */
static __always_inline bool real_is_gone(struct real *real)
{
	return real->flags & (REAL_REMOVED | REAL_DRAIN_EXPIRED) ||
	       (real->flags & (REAL_LOST | REAL_DRAINED)) == REAL_LOST;
}

/*
 * Returns whether the flow's entry has a local port that was allocated for a different server port than `server_port`.
 */
static __always_inline bool collision_lport_differs(struct flow *flow, struct conn_ref *ref,
						    __u32 real_idx, __u16 server_port)
{
	struct conn_lport conn_lport = conn_lport_read(ref->conn_lport);
	struct local_port *lport;

	if (!(config.features & FEATURE_FNAT) || conn_lport.owner_tag != ref->owner_tag)
		return false;
	lport = TABLE_AT(local_ports, lport_slot(real_idx, conn_lport.addr_flags, server_port,
						 IPPROTO_TCP, conn_lport.port));
	return lport && (READ_ONCE(lport->key) != flow->key || lport->port != conn_lport.port ||
			 lport->server_port != server_port);
}

/*
 * Returns whether the client of a firewall mark service has already reached this server port through a different VIP or
 * port than the one in nat_lookup_scratch().
 */
static __always_inline bool collision_vip_differs(__u32 real_idx, __u16 server_port)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct virtual_endpoint *found;

	if (!nat)
		return false;
	nat->key.real_idx = real_idx;
	nat->key.server_port = server_port;
	found = map_lookup(&askers, &nat->key);
	return found &&
	       (found->port != nat->vip.port || !addr_equal(&found->address, &nat->vip.address));
}

/*
 * Returns whether the segment belongs to a second connection that cannot share the flow's entry. The segment's source
 * and destination must be in nat_lookup_scratch(). `keep_port` is set if NAT leaves the destination port unchanged. The
 * entry may be stale, so for a SYN the daemon is asked to probe the entry's server.
 */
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
	/* The low bits of `meta` are the server's index, and TABLE_AT() masks off the others. */
	real = TABLE_AT(reals, meta);
	if (!real || real->method != METHOD_NAT || real_is_gone(real) ||
	    conn_is_expired(meta, idle) ||
	    (req->event == EV_SYN && !state_may_carry_data(conn_state(meta), idle)))
		return 0;
	port = keep_port || !real->port ? nat->vip.port : real->port;
	/* From here on, `port` is the server port of the first connection, for the probe, or 0 if it is unknown. */
	if (collision_lport_differs(&req->flow, &ref, meta & REAL_MASK, port))
		port = 0;
	else if (req->event != EV_SYN || !service->mark ||
		 !collision_vip_differs(meta & REAL_MASK, port))
		return 0;
	else if (service->persistence || !real->port)
		/*
		 * The first connection's server port is uncertain, because entries of `askers` outlive their
		 * connections. A probe to the wrong port would cause a reset that could close a live connection's
		 * entry.
		 */
		port = 0;
	if (req->event == EV_SYN)
		collision_request_probe(ref.conn, req->flow.now, port);
	return 1;
}

/*
 * Returns whether the packet must be dropped as part of a second connection. Only a SYN, FIN or reset is checked, so
 * that established connections pay nothing. Other segments change no state, and lport_find_or_assign() drops them.
 */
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

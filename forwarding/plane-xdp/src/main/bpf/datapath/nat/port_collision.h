/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * port_collision: keeps a client from reaching the same NAT server through two services from the same source port.
 *
 * With NAT, the director rewrites only the destination of a request. Suppose that the services VIP1:80 and VIP2:80
 * share the real server S:80, and that a client connects to both from C:5000. Both connections then arrive at the
 * server as C:5000 -> S:80. A reply does not name its service, so the director could not decide which VIP to restore as
 * the source. This conflict is a collision, and only one of the two connection entries may exist.
 *
 * The check runs just before an entry is created for a NAT server that belongs to several services: in conn_open()
 * (conn/conn_open.h) for a new connection at either hook, before redispatch moves a handshake, and in sync/migrate.h for a
 * connection that is copied from another data plane. The server has a separate index in `reals` for each of its
 * services; these indexes are its aliases. The check searches for an entry of the same client under each alias.
 *
 * in:       a flow (client address, client port and service) that is about to get an entry, and its real server
 * out:      whether another service's entry stays, so that the flow is refused; an entry that loses is deleted
 * maps:     conns, embryos, hints (a cache of the aliases that each client uses) (read, write), nat_table, reals,
 *           loads, services (read), signals (the ring buffer that wakes the daemon; write); the maps of sync_wait.h
 * verdicts: none; the caller drops a refused packet as collision
 *
 * Which side wins depends on the claimant, that is, on what asks for the new entry:
 *
 * - A packet replaces a UDP flow, an entry in TIME_WAIT, and any other entry that is not established and has been idle
 *   for more than half a second.
 * - A copy from another data plane replaces an older entry.
 * - An ICMP error replaces nothing.
 */
#ifndef SLUICE_PORT_COLLISION_H
#define SLUICE_PORT_COLLISION_H

#include "../fnat/conn_lport.h"
#include "nat_service_cache.h"
#include "../conn/states.h"
#include "../sync/sync_wait.h"

/*
 * Values of `claimant`, which says what asks for the new entry. A value below STATES means a copy, and is that copy's
 * state. A copy is a connection that is imported from a peer director, or from the previous data plane in an upgrade.
 */
#define CLAIMANT_PACKET STATES
#define CLAIMANT_ICMP_ERROR (STATES + 1) /* an ICMP error, with the IPVS setting schedule_icmp */

/*
 * Returns whether an entry in this state, idle for `idle` jiffies, may be deleted in favor of a new packet. Only
 * TIME_WAIT proves that a TCP connection has ended. Anybody can forge a client's FIN or reset, so an entry in another
 * closing state must also have been idle for half a second: a busy connection would have continued by then.
 */
static __always_inline bool collision_yields_to_packet(__u32 state, __s32 idle)
{
	if (state == ST_TIME_WAIT || state == ST_UDP || state == ST_UDP_NEW)
		return true;
	return !state_is_established(state) && idle > (__s32)config.half_second;
}

/*
 * Returns whether an entry may be deleted in favor of a copy from another data plane. `newer_by` is the number of
 * jiffies by which the copy's last packet is later than the entry's.
 *
 * Connection sync does not transmit deletions, so a backup may receive both colliding connections. The newer one is the
 * one that the sending director has kept. The timestamps have crossed a network and are imprecise, so within half a
 * second an active connection wins over an inactive one. A half-open copy never replaces an established entry, because
 * the datagram that reports a peer's handshake (sync/sync_record.h) may be a replay.
 */
static __always_inline bool collision_yields_to_copy(__u32 state, __u32 copy_state, __s32 newer_by)
{
	if (state_is_half_open(copy_state) && state_is_established(state))
		return false;
	return newer_by + (__s32)((state_is_active(copy_state) - state_is_active(state)) *
				  config.half_second) >=
	       0;
}

/*
 * Asks the daemon to probe the server of an entry that has just caused a SYN to be dropped, because the entry may be
 * stale. The daemon sends the server a TCP segment (PortCollisionProber.java). If the connection no longer exists, the
 * server's reset closes the entry before the client retransmits its SYN. Any other response refreshes the entry. Only
 * entries that have been idle for half a second are probed, so that refresh limits the rate of probes. `server_port` is
 * 0 if the caller does not know it.
 */
static __always_inline void collision_request_probe(struct conn *conn, __u32 now, __u16 server_port)
{
	void *first = TABLE_AT_MASKED(conns, 0);
	__u64 signal;

	if (DRY_RUN || !first || sync_awaits_order(conn, EV_SYN, now) ||
	    (__s32)(now - READ_ONCE(conn->last_seen)) <= (__s32)config.half_second)
		return;
	/* The daemon identifies the entry by its position in the table `conns`. */
	signal = ptr_distance(first, conn);
	signal /= sizeof(*conn);
	/* the entry is outside `conns`, so it is a half-open one in `embryos` */
	if (signal / WAYS > LOAD_TIME_CONST(conn_mask))
		return;
	signal |= (__u64)SIGNAL_COLLISION << 32 | (__u64)server_port << SIGNAL_PORT_SHIFT;
	bpf_ringbuf_output(&signals, &signal, sizeof(signal), 0);
}

/*
 * Returns 1 if the flow's client has an entry with the alias `real_idx` that wins against the claimant. Otherwise
 * returns 0, and deletes an entry that has lost. As a side effect, changes the flow's service to that of the alias.
 */
__noinline int collision_entry_wins(struct flow *flow, __u32 real_idx, __u32 claimant)
{
	struct conn *conn;
	__u32 meta, last_seen;

	/* With full NAT, the server sees the entry's connection come from a local address, so nothing collides. */
	if (!flow || !nat_alias_service(real_idx))
		return 0;
	flow_set_service(flow, real_service_idx(real_idx));
	conn = conn_find(TABLE_MAIN, flow, &meta);
	if (!conn)
		conn = conn_find(TABLE_EMBRYONIC, flow, &meta);
	if (!conn || (meta & REAL_MASK) != real_idx)
		return 0;
	last_seen = READ_ONCE(conn->last_seen);
	if (conn_is_expired(meta, flow->now - last_seen))
		return 0;
	if (claimant < STATES ? !collision_yields_to_copy(conn_state(meta), claimant,
							  flow->last_seen - last_seen)
			      : claimant == CLAIMANT_ICMP_ERROR)
		return 1;
	if (claimant == CLAIMANT_PACKET &&
	    !collision_yields_to_packet(conn_state(meta), flow->now - last_seen)) {
		collision_request_probe(conn, flow->now, 0);
		return 1;
	}
	if (!DRY_RUN)
		conn_delete(conn, flow->key);
	return 0;
}

/*
 * Returns the server's first alias if it is a NAT server that belongs to several services, and otherwise 0. Full NAT
 * has no collisions, because each connection gets its own local port. `ep` is working memory.
 */
static __always_inline __u32 nat_first_alias_if_shared(__u32 real_idx, __u8 protocol,
						       struct endpoint *ep)
{
	struct real *real = TABLE_AT(reals, real_idx);

	if (!real || real->method != METHOD_NAT || real_is_fnat(real_idx))
		return 0;
	real_idx = nat_first_alias(real, protocol, ep);
	return real_idx && nat_next_alias(real_idx) ? real_idx : 0;
}

/*
 * Returns whether the flow collides with an entry that stays. `chosen_idx` is the server that was chosen for the flow,
 * and `real_idx` is the result of nat_first_alias_if_shared(). The function changes `flow`, so the caller passes a
 * copy.
 *
 * If the server has more than MAX_INLINE_ALIASES aliases, only that many are checked, followed by those in the client's
 * hints (nat_service_cache.h). If there is no collision, the chosen server is stored as a hint.
 */
static __always_inline bool collision_exists(struct flow *flow, __u32 chosen_idx, __u32 real_idx,
					     __u32 claimant)
{
	__u32 hint_idx;

	for_each_alias(real_idx)
		if (real_idx != chosen_idx && collision_entry_wins(flow, real_idx, claimant))
			return true;
#pragma nounroll
	for (int i = 0; real_idx && i < HINTS; i++) {
		hint_idx = nat_hint_get(flow, chosen_idx, i);
		if (hint_idx && hint_idx != chosen_idx &&
		    collision_entry_wins(flow, hint_idx, claimant))
			return true;
	}
	nat_hint_store(flow, chosen_idx);
	return false;
}

/*
 * Returns whether a connection that is copied from another data plane must be ignored, because a colliding entry has
 * replaced it. `state` is the state of the copy. Persistence templates never collide.
 */
__noinline int collision_supersedes_copy(struct flow *flow, __u32 real_idx, __u32 state)
{
	/* A copy does not name its protocol, but each protocol has its own states. */
	__u8 protocol = state >= ST_SCTP_NONE			 ? IPPROTO_SCTP
			: state == ST_UDP || state == ST_UDP_NEW ? IPPROTO_UDP
								 : IPPROTO_TCP;
	/*
	 * Not in per-CPU scratch memory: the daemon runs this code, and a packet may interrupt it and overwrite that
	 * memory.
	 */
	struct endpoint ep = {};
	__u32 first_idx =
		state_is_template(state) ? 0 : nat_first_alias_if_shared(real_idx, protocol, &ep);
	struct flow other;

	if (!flow || !first_idx)
		return 0;
	other = *flow;
	return collision_exists(&other, real_idx, first_idx, state & STATE_MASK);
}

#endif

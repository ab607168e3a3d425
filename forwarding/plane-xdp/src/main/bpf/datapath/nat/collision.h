/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * collision: a client's address and port have one entry at a NAT server, however many services lead there.
 *
 * in:       a flow that is about to get an entry, and its server
 * out:      whether the entry of another service, its rival, stays; if not, that is deleted
 * maps:     conns, embryos, hints (read, write), nat_table, reals, loads, services (read), signals (write)
 * verdicts: none; the caller's is collision
 *
 * A reply does not name its service, so with two entries it could leave from the wrong virtual address.
 */
#ifndef SLUICE_COLLISION_H
#define SLUICE_COLLISION_H

#include "../fnat/conn_lport.h"
#include "nat_hints.h"
#include "../conn/states.h"

/* Who wants the entry. A lower number is the state of a copy from another plane. */
#define CLAIMANT_PACKET STATES
#define CLAIMANT_ICMP_ERROR (STATES + 1) /* schedule_icmp */

static __always_inline bool state_is_established(__u32 state)
{
	return state_is_active(state) && !state_is_half_open(state);
}

/* Only TIME_WAIT proves an end: anybody can forge a client's FIN or reset, after which a busy connection goes on. */
static __always_inline bool collision_yields_to_packet(__u32 state, __s32 idle)
{
	if (state == ST_TIME_WAIT || state == ST_UDP || state == ST_UDP_NEW)
		return true;
	return !state_is_established(state) && idle > (__s32)config.half_second;
}

/*
 * Deletions are not shared, so the newer of two copies is the one that their director has kept. Their times have gone
 * through a network: within half a second the open one wins. A handshake's record may be replayed.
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
 * An entry has kept a SYN out, but may be stale. Java probes its server, whose reset then closes the entry before the
 * client repeats the SYN (CollisionProbes.java). Any other answer renews the entry, which limits the rate of probes.
 */
static __always_inline void collision_request_probe(struct conn *conn, __u32 now, __u16 server_port)
{
	void *first = TABLE_AT_MASKED(conns, 0);
	__u64 signal;

	if (DRY_RUN || !first ||
	    (__s32)(now - READ_ONCE(conn->last_seen)) <= (__s32)config.half_second)
		return;
	signal = (void *)conn - first;
	OPTIMIZER_HIDE_VAR(signal); /* else clang subtracts pointers in 32 bits */
	signal /= sizeof(*conn);
	if (signal / WAYS > LOAD_TIME_CONST(conn_mask)) /* it is half open */
		return;
	signal |= (__u64)SIGNAL_COLLISION << 32 | (__u64)server_port << SIGNAL_PORT_SHIFT;
	bpf_ringbuf_output(&signals, &signal, sizeof(signal), 0);
}

/* Does the client keep an entry with this server? Sets the flow to the server's service. */
__noinline int collision_entry_wins(struct flow *flow, __u32 real_idx, __u32 claimant)
{
	struct conn *conn;
	__u32 meta, last_seen;

	if (!flow)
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

/* The server's first number, if it is a NAT server of several services; else 0. With full NAT the port tells them apart. */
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
 * Does a rival stay? If the server has very many services, the first ones are looked at, and those that the client's
 * place remembers. flow: a copy of the flow, which is changed. real_idx: from nat_first_alias_if_shared().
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

/* Has a rival replaced the connection that this copy is of? */
__noinline int collision_supersedes_copy(struct flow *flow, __u32 real_idx, __u32 state)
{
	__u8 protocol = state >= ST_SCTP_NONE			 ? IPPROTO_SCTP
			: state == ST_UDP || state == ST_UDP_NEW ? IPPROTO_UDP
								 : IPPROTO_TCP;
	struct endpoint ep = {}; /* on the stack, as in rehash_entry() */
	__u32 first_idx =
		state_is_template(state) ? 0 : nat_first_alias_if_shared(real_idx, protocol, &ep);
	struct flow other;

	if (!flow || !first_idx)
		return 0;
	other = *flow;
	return collision_exists(&other, real_idx, first_idx, state & STATE_MASK);
}

#endif

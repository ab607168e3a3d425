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

#include "given_port.h"
#include "sharing.h"
#include "states.h"

/* Who wants the entry. A lower number is the state of a copy from another plane. */
#define CLAIM_OF_PACKET STATES
#define CLAIM_OF_ERROR (STATES + 1) /* schedule_icmp */

static __always_inline int is_established(__u32 state)
{
	return is_active(state) && !is_half_open(state);
}

/* Only TIME_WAIT proves an end: anybody can forge a client's FIN or reset, after which a busy connection goes on. */
static __always_inline int yields_to_packet(__u32 state, __s32 silent)
{
	if (state == ST_TIME_WAIT || state == ST_UDP || state == ST_UDP_NEW)
		return 1;
	return !is_established(state) && silent > (__s32)config.settle;
}

/*
 * Deletions are not shared, so the newer of two copies is the one that their director has kept. Their times have gone
 * through a network: within half a second the open one wins. A handshake's record may be replayed.
 */
static __always_inline int yields_to_copy(__u32 state, __u32 copy, __s32 newer)
{
	if (is_half_open(copy) && is_established(state))
		return 0;
	return newer + (__s32)((is_active(copy) - is_active(state)) * config.settle) >= 0;
}

/*
 * An entry has kept a SYN out, but may be stale. Java probes its server, whose reset then closes the entry before the
 * client repeats the SYN (CollisionProbes.java). Any other answer renews the entry, which limits the rate of probes.
 */
static __always_inline void request_probe(struct conn *c, __u32 now, __u16 server_port)
{
	void *first = AT_CUT(conns, 0);
	__u64 signal;

	if (ASKS || !first || (__s32)(now - READ(c->seen)) <= (__s32)config.settle)
		return;
	signal = (void *)c - first;
	OPAQUE(signal); /* else clang subtracts pointers in 32 bits */
	signal /= sizeof(*c);
	if (signal / WAYS > BAKED(conn_mask)) /* it is half open */
		return;
	signal |= (__u64)SIGNAL_COLLISION << 32 | (__u64)server_port << SIGNAL_PORT_SHIFT;
	bpf_ringbuf_output(&signals, &signal, sizeof(signal), 0);
}

/* Does the client keep an entry with this server? Sets the flow to the server's service. */
__noinline int keeps_entry(struct flow *f, __u32 number, __u32 claim)
{
	struct conn *c;
	__u32 meta, seen;

	if (!f)
		return 0;
	set_service(f, service_of(number));
	c = find_conn(MAIN, f, &meta);
	if (!c)
		c = find_conn(EMBRYONIC, f, &meta);
	if (!c || (meta & REAL_MASK) != number)
		return 0;
	seen = READ(c->seen);
	if (is_expired(meta, f->now - seen))
		return 0;
	if (claim < STATES ? !yields_to_copy(state_of(meta), claim, f->since - seen) : claim == CLAIM_OF_ERROR)
		return 1;
	if (claim == CLAIM_OF_PACKET && !yields_to_packet(state_of(meta), f->now - seen)) {
		request_probe(c, f->now, 0);
		return 1;
	}
	if (!ASKS)
		delete_conn(c, f->key);
	return 0;
}

/* The server's first number, if it is a NAT server of several services; else 0. With full NAT the port tells them apart. */
static __always_inline __u32 first_of_several(__u32 number, __u8 protocol, struct endpoint *e)
{
	struct real *real = AT(reals, number);

	if (!real || real->method != METHOD_NAT || is_full_server(number))
		return 0;
	number = nat_first(real, protocol, e);
	return number && next_same(number) ? number : 0;
}

/*
 * Does a rival stay? If the server has very many services, the first ones are looked at, and those that the client's
 * place remembers. f: a copy of the flow, which is changed. number: from first_of_several().
 */
static __always_inline int has_rival(struct flow *f, __u32 chosen, __u32 number, __u32 claim)
{
	__u32 known;

	for_each_same(number) if (number != chosen && keeps_entry(f, number, claim)) return 1;
#pragma nounroll
	for (int i = 0; number && i < HINTS; i++) {
		known = remembered_server(f, chosen, i);
		if (known && known != chosen && keeps_entry(f, known, claim))
			return 1;
	}
	remember_server(f, chosen);
	return 0;
}

/* Has a rival replaced the connection that this copy is of? */
__noinline int is_replaced(struct flow *f, __u32 number, __u32 state)
{
	__u8 protocol = state >= ST_SCTP_NONE ? IPPROTO_SCTP :
			state == ST_UDP || state == ST_UDP_NEW ? IPPROTO_UDP : IPPROTO_TCP;
	struct endpoint e = {}; /* on the stack, as in move_entry() */
	__u32 first = is_template(state) ? 0 : first_of_several(number, protocol, &e);
	struct flow other;

	if (!f || !first)
		return 0;
	other = *f;
	return has_rival(&other, number, first, state & STATE_MASK);
}

#endif

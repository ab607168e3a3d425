/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_addr_state: how far the client's address has come on its way to the server, by the PROXY protocol or TOA.
 *
 * in:       what client_addr.h and server_cookie.h read in the segments of both sides
 * out:      the state by which client_addr_filter.h decides what a segment carries
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 *   any         -> NONE, NEW          delivery_reset(): a connection begins
 *   NEW         -> UNCONFIRMED, NONE  delivery_begin(): its first segment; without a PROXY header also any later SYN
 *   UNCONFIRMED -> DUE                delivery_confirm_first_seq(): a SYN-ACK; also from SENT and DONE
 *   DUE         -> SENT               delivery_mark_sent(): a segment has carried the address
 *   SENT        -> DUE                delivery_on_ack(): the server has nothing of the header
 *   DUE, SENT   -> DONE               delivery_on_ack(): it has all of it; TOA: it has a socket
 *
 * Only the server's segments lead to DUE and DONE: a client may send any numbers.
 */
#ifndef SLUICE_CLIENT_ADDR_STATE_H
#define SLUICE_CLIENT_ADDR_STATE_H

#include "../../include/maps.h"

enum delivery_state {
	DELIVERY_NONE,	      /* the server is not told */
	DELIVERY_NEW,	      /* the method is not chosen yet. UDP stays here: each datagram has a header */
	DELIVERY_UNCONFIRMED, /* only the client has said where its stream begins */
	DELIVERY_PENDING,
	DELIVERY_SENT,
	DELIVERY_DONE,
};

/* A state as planes exchange it: the bits DELIVERY_BITS of `addr_flags`, and one that versions without it ignore. */
#define DELIVERY_BIT_UNCONFIRMED 0x100
#define DELIVERY_BIT_SENT 0x1000
#define DELIVERY_BIT_UNACKED 0x2000

static __always_inline enum delivery_state delivery_state(const struct local_port *lport)
{
	if (lport->unconfirmed)
		return lport->addr_method ? DELIVERY_UNCONFIRMED : DELIVERY_NEW;
	if (lport->addr_unacked)
		return lport->addr_sent ? DELIVERY_SENT : DELIVERY_PENDING;
	return lport->addr_method ? DELIVERY_DONE : DELIVERY_NONE;
}

/* CLIENT_ADDR_…; nothing in NONE and NEW. */
static __always_inline __u32 delivery_method(const struct local_port *lport)
{
	return lport->addr_method;
}

/* UNCONFIRMED, DUE or SENT. */
static __always_inline bool delivery_is_unacked(const struct local_port *lport)
{
	return lport->addr_unacked;
}

/* NONE or DONE. */
static __always_inline int delivery_is_finished(const struct local_port *lport)
{
	return !lport->addr_unacked && !lport->unconfirmed;
}

/* SENT, or DONE after that. */
static __always_inline bool delivery_is_sent(const struct local_port *lport)
{
	return lport->addr_sent;
}

/* That of the server's last SYN-ACK: server_cookie.h */
static __always_inline __u32 delivery_server_cookie(const struct local_port *lport)
{
	return lport->addr_unacked ? lport->early_cookie : lport->cookie;
}

/* Changes these bits by one write, so that the other side's processor sees no mixture of two states. */
static __always_inline void delivery_write_bits(struct local_port *lport, __u32 mask, __u32 value)
{
	lport->addr_flags = (lport->addr_flags & ~mask) | (value & mask);
}

/* enabled: the server learns who its clients are, or the SYN proxy needs `first_seq`. */
static __always_inline void delivery_reset(struct local_port *lport, int enabled)
{
	lport->header_len = 0;
	lport->unconfirmed = !!enabled;
	lport->last_tsval = 0;
	delivery_write_bits(lport, DELIVERY_BITS, 0);
}

/* Makes room for a header of this length. first_seq: the client's first byte, which the SYN proxy needs in NONE, too. */
static __always_inline void delivery_begin(struct local_port *lport, __u32 method, __u32 length,
					   __u32 first_seq)
{
	lport->seq_delta += length - lport->header_len;
	lport->header_len = length;
	lport->first_seq = first_seq;
	delivery_write_bits(lport, DELIVERY_BITS,
			    method << DELIVERY_METHOD_SHIFT | (method ? DELIVERY_BIT_UNACKED : 0));
	lport->unconfirmed = !!method;
}

/* A SYN-ACK's cookie; delivery_confirm_first_seq() follows. */
static __always_inline void delivery_store_cookie(struct local_port *lport, __u32 cookie)
{
	lport->early_cookie = cookie;
}

/* Makes the cookies of earlier SYN-ACKs useless to the client. */
static __always_inline void delivery_randomize_reply_seq(struct local_port *lport)
{
	lport->reply_seq_delta = bpf_get_prandom_u32();
}

/* The server's SYN-ACK says which is the client's first byte, as the client counts. */
static __always_inline void delivery_confirm_first_seq(struct local_port *lport, __u32 first_seq)
{
	if (!delivery_method(lport))
		return;
	lport->first_seq = first_seq;
	delivery_write_bits(lport, DELIVERY_BIT_SENT | DELIVERY_BIT_UNACKED, DELIVERY_BIT_UNACKED);
	lport->unconfirmed = 0;
}

static __always_inline void delivery_mark_sent(struct local_port *lport)
{
	if (!lport->addr_sent)
		lport->addr_sent = 1;
}

static __always_inline void delivery_finish(struct local_port *lport)
{
	lport->addr_unacked = 0;
	lport->cookie = lport->early_cookie;
}

/*
 * The server expects this byte next, as the client counts. has_socket: the segment has data or a FIN; a half-open
 * connection sends empty ACKs, too.
 */
static __always_inline void delivery_on_ack(struct local_port *lport, __u32 ack_seq,
					    bool has_socket)
{
	__u32 missing = lport->first_seq - ack_seq;

	if (!lport->addr_unacked || lport->unconfirmed)
		return;
	if (delivery_method(lport) == CLIENT_ADDR_TOA) {
		if (missing || has_socket)
			delivery_finish(lport);
	} else if (!missing || missing > lport->header_len) {
		delivery_finish(lport);
	} else if (missing == lport->header_len) {
		lport->addr_sent = 0;
	}
}

/* Keeps the timestamp of the client's FIN or reset for lport_continue_sequence(), unless the cookie needs its place. */
static __always_inline void delivery_store_last_tsval(struct local_port *lport, __u32 tsval)
{
	if (!lport->addr_unacked)
		lport->last_tsval = tsval;
}

/* Another plane's state. The last two are the unions, whatever they hold in that state. */
static __always_inline void delivery_import(struct local_port *lport, __u32 delivery_bits,
					    __u32 header_len, __u32 first_seq, __u32 last_tsval)
{
	lport->header_len = header_len;
	lport->first_seq = first_seq;
	lport->last_tsval = last_tsval;
	delivery_write_bits(lport, DELIVERY_BITS, delivery_bits);
	lport->unconfirmed = !!(delivery_bits & DELIVERY_BIT_UNCONFIRMED);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_addr_state: the state machine that tracks whether a full-NAT server has received its client's address.
 *
 * The data plane inserts the address into the client's segments, as a PROXY protocol header or as the TCP option TOA
 * (client_addr.h). A segment can be lost, so the address must be sent again until the server confirms it. The state of
 * this "delivery" is stored in bits of the connection's struct local_port, and only this file writes those bits. The
 * slow path of full NAT makes the transitions, and the fast path only reads the state. Requests and replies may run on
 * different CPUs, and replies take no lock.
 *
 * in:       what client_addr.h and server_syncookie_guard.h read from the segments of both sides
 * out:      the state from which client_addr_filter.h decides what a segment carries
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 *   any           -> NONE, NEW          delivery_reset(): a connection starts
 *   NEW           -> UNCONFIRMED, NONE  delivery_begin(): the first segment, or a later SYN if there is no PROXY header
 *   UNCONFIRMED   -> PENDING            delivery_confirm_first_seq(): a SYN-ACK; also from SENT and DONE
 *   PENDING       -> SENT               delivery_mark_sent(): a segment has carried the address
 *   SENT          -> PENDING            delivery_on_ack(): the server has received none of the header
 *   PENDING, SENT -> DONE               delivery_on_ack(): the server has the whole header, or with TOA a socket
 *
 * Only the server's segments lead to PENDING and DONE, because a client can send any sequence numbers it likes. See
 * also docs/development/full-nat.md.
 */
#ifndef SLUICE_CLIENT_ADDR_STATE_H
#define SLUICE_CLIENT_ADDR_STATE_H

#include "../../include/maps.h"

enum delivery_state {
	DELIVERY_NONE,	      /* the server does not get the client's address */
	DELIVERY_NEW,	      /* no method is chosen yet; UDP stays here, as each datagram gets a header */
	DELIVERY_UNCONFIRMED, /* no SYN-ACK has confirmed where the client's stream starts */
	/* The start of the stream is confirmed, and the address has yet to be sent. */
	DELIVERY_PENDING,
	/* A segment has carried the address, but the server has not acknowledged it. */
	DELIVERY_SENT,
	/* The server has received the address. */
	DELIVERY_DONE,
};

/*
 * The state as data planes exchange it in sync and in upgrades. SENT and UNACKED are among the DELIVERY_BITS of
 * `addr_flags`. UNCONFIRMED is an additional bit, which versions that do not know it ignore.
 */
#define DELIVERY_BIT_UNCONFIRMED 0x100
#define DELIVERY_BIT_SENT 0x1000
#define DELIVERY_BIT_UNACKED 0x2000

/* Decodes the state from the bits of the local port. */
static __always_inline enum delivery_state delivery_state(const struct local_port *lport)
{
	if (lport->unconfirmed)
		return lport->addr_method ? DELIVERY_UNCONFIRMED : DELIVERY_NEW;
	if (lport->addr_unacked)
		return lport->addr_sent ? DELIVERY_SENT : DELIVERY_PENDING;
	return lport->addr_method ? DELIVERY_DONE : DELIVERY_NONE;
}

/* Returns the connection's CLIENT_ADDR_… method, which is CLIENT_ADDR_NONE in the states NONE and NEW. */
static __always_inline __u32 delivery_method(const struct local_port *lport)
{
	return lport->addr_method;
}

/* Returns whether the server has yet to acknowledge the address: the state is UNCONFIRMED, PENDING or SENT. */
static __always_inline bool delivery_is_unacked(const struct local_port *lport)
{
	return lport->addr_unacked;
}

/* Returns whether nothing is left to deliver: the state is NONE or DONE. */
static __always_inline int delivery_is_finished(const struct local_port *lport)
{
	return !lport->addr_unacked && !lport->unconfirmed;
}

/* Returns whether a segment has carried the address: the state is SENT, or DONE after SENT. */
static __always_inline bool delivery_is_sent(const struct local_port *lport)
{
	return lport->addr_sent;
}

/*
 * Returns the SYN cookie of the server's last SYN-ACK, which server_syncookie_guard.h stores to keep a client from
 * opening a second socket with it. The field that holds the cookie depends on the state.
 */
static __always_inline __u32 delivery_server_cookie(const struct local_port *lport)
{
	return lport->addr_unacked ? lport->early_cookie : lport->cookie;
}

/*
 * Changes the bits in `mask` with a single write, so that the CPU that handles the other direction never sees a mixture
 * of two states.
 */
static __always_inline void delivery_write_bits(struct local_port *lport, __u32 mask, __u32 value)
{
	lport->addr_flags = (lport->addr_flags & ~mask) | (value & mask);
}

/*
 * Resets the state for a new connection: to NEW if `enabled`, otherwise to NONE. `enabled` means that the server gets
 * the client's address, or that the SYN proxy needs `first_seq`.
 */
static __always_inline void delivery_reset(struct local_port *lport, int enabled)
{
	lport->header_len = 0;
	lport->unconfirmed = !!enabled;
	lport->last_tsval = 0;
	delivery_write_bits(lport, DELIVERY_BITS, 0);
}

/*
 * Enters UNCONFIRMED, or NONE if `method` is CLIENT_ADDR_NONE, and shifts the sequence numbers for a header of `length`
 * bytes. `first_seq` is the sequence number of the client's first byte, which the SYN proxy also needs in NONE.
 */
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

/* Stores the cookie of a SYN-ACK. The caller must call delivery_confirm_first_seq() afterward. */
static __always_inline void delivery_store_cookie(struct local_port *lport, __u32 cookie)
{
	lport->early_cookie = cookie;
}

/*
 * Adds a new random offset to the server's sequence numbers, so that the client cannot use the cookies of earlier
 * SYN-ACKs.
 */
static __always_inline void delivery_randomize_reply_seq(struct local_port *lport)
{
	lport->reply_seq_delta = bpf_get_prandom_u32();
}

/*
 * Enters PENDING on the server's SYN-ACK. `first_seq` is the number that the SYN-ACK acknowledges, which is that of the
 * client's first byte, in the client's sequence space.
 */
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

/*
 * Enters DONE. struct local_port has two unions: `first_seq` with `cookie`, and `early_cookie` with `last_tsval`.
 * `first_seq` is no longer needed, so the server's cookie moves there, which frees the second union for `last_tsval`.
 */
static __always_inline void delivery_finish(struct local_port *lport)
{
	lport->addr_unacked = 0;
	lport->cookie = lport->early_cookie;
}

/*
 * Updates the state from a server's acknowledgment. `ack_seq` is the next byte that the server expects, in the client's
 * sequence space, so `missing` is the number of header bytes that the server lacks. `missing` wraps around to a large
 * number once the server acknowledges the client's data.
 *
 * `has_socket` means that the segment has data or a FIN. An empty ACK that acknowledges no data does not prove that a
 * socket exists, because a half-open connection sends such ACKs too.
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

/*
 * Saves the TCP timestamp of the client's FIN or reset for lport_continue_sequence(). Does nothing while the address is
 * unacknowledged, because the cookie then occupies the same union.
 */
static __always_inline void delivery_store_last_tsval(struct local_port *lport, __u32 tsval)
{
	if (!lport->addr_unacked)
		lport->last_tsval = tsval;
}

/*
 * Restores the state that another data plane has exported. `first_seq` and `last_tsval` are the raw values of the two
 * unions, whatever these hold in that state.
 */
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

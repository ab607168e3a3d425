/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * port_delivery: how far the client's address has come on its way to the server, by the PROXY protocol or TOA.
 *
 * in:       what client_address.h and server_cookie.h read in the segments of both sides
 * out:      the state by which client_guard.h decides what a segment carries
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 *   any         -> NONE, NEW          reset_delivery(): a connection begins
 *   NEW         -> UNCONFIRMED, NONE  begin_delivery(): its first segment; without a PROXY header also any later SYN
 *   UNCONFIRMED -> DUE                confirm_first(): a SYN-ACK; also from SENT and DONE
 *   DUE         -> SENT               note_address_sent(): a segment has carried the address
 *   SENT        -> DUE                note_acknowledged(): the server has nothing of the header
 *   DUE, SENT   -> DONE               note_acknowledged(): it has all of it; TOA: it has a socket
 *
 * Only the server's segments lead to DUE and DONE: a client may send any numbers.
 */
#ifndef SLUICE_PORT_DELIVERY_H
#define SLUICE_PORT_DELIVERY_H

#include "../include/maps.h"

enum delivery {
	DELIVERY_NONE,	      /* the server is not told */
	DELIVERY_NEW,	      /* the method is not chosen yet. UDP stays here: each datagram has a header */
	DELIVERY_UNCONFIRMED, /* only the client has said where its stream begins */
	DELIVERY_DUE,
	DELIVERY_SENT,
	DELIVERY_DONE,
};

/* A state as planes exchange it: the bits TOLD_ALL of `local`, and one that versions without it ignore. */
#define TOLD_UNCONFIRMED 0x100
#define TOLD_SENT 0x1000
#define TOLD_AWAITED 0x2000

static __always_inline enum delivery delivery_of(const struct local_port *at)
{
	if (at->unconfirmed)
		return at->method ? DELIVERY_UNCONFIRMED : DELIVERY_NEW;
	if (at->awaited)
		return at->sent ? DELIVERY_SENT : DELIVERY_DUE;
	return at->method ? DELIVERY_DONE : DELIVERY_NONE;
}

/* TELLS_…; nothing in NONE and NEW. */
static __always_inline __u32 told_by(const struct local_port *at)
{
	return at->method;
}

/* UNCONFIRMED, DUE or SENT. */
static __always_inline int awaits_address(const struct local_port *at)
{
	return at->awaited;
}

/* NONE or DONE. */
static __always_inline int is_delivery_over(const struct local_port *at)
{
	return !at->awaited && !at->unconfirmed;
}

/* SENT, or DONE after that. */
static __always_inline int is_address_sent(const struct local_port *at)
{
	return at->sent;
}

/* That of the server's last SYN-ACK: server_cookie.h */
static __always_inline __u32 cookie_of(const struct local_port *at)
{
	return at->awaited ? at->early_cookie : at->cookie;
}

/* Changes these bits by one write, so that the other side's processor sees no mixture of two states. */
static __always_inline void write_told(struct local_port *at, __u32 bits, __u32 told)
{
	at->local = (at->local & ~bits) | (told & bits);
}

/* told: the server learns who its clients are, or the SYN proxy needs `first`. */
static __always_inline void reset_delivery(struct local_port *at, int told)
{
	at->header = 0;
	at->unconfirmed = !!told;
	at->last_stamp = 0;
	write_told(at, TOLD_ALL, 0);
}

/* Makes room for a header of this length. first: the client's first byte, which the SYN proxy needs in NONE, too. */
static __always_inline void begin_delivery(struct local_port *at, __u32 method, __u32 length, __u32 first)
{
	at->sequence += length - at->header;
	at->header = length;
	at->first = first;
	write_told(at, TOLD_ALL, method << TOLD_SHIFT | (method ? TOLD_AWAITED : 0));
	at->unconfirmed = !!method;
}

/* A SYN-ACK's cookie; confirm_first() follows. */
static __always_inline void store_cookie(struct local_port *at, __u32 cookie)
{
	at->early_cookie = cookie;
}

/* Makes the cookies of earlier SYN-ACKs useless to the client. */
static __always_inline void hide_server_numbers(struct local_port *at)
{
	at->answer = bpf_get_prandom_u32();
}

/* The server's SYN-ACK says which is the client's first byte, as the client counts. */
static __always_inline void confirm_first(struct local_port *at, __u32 first)
{
	if (!told_by(at))
		return;
	at->first = first;
	write_told(at, TOLD_SENT | TOLD_AWAITED, TOLD_AWAITED);
	at->unconfirmed = 0;
}

static __always_inline void note_address_sent(struct local_port *at)
{
	if (!at->sent)
		at->sent = 1;
}

static __always_inline void finish_delivery(struct local_port *at)
{
	at->awaited = 0;
	at->cookie = at->early_cookie;
}

/*
 * The server expects this byte next, as the client counts. has_socket: the segment has data or a FIN; a half-open
 * connection sends empty ACKs, too.
 */
static __always_inline void note_acknowledged(struct local_port *at, __u32 next, int has_socket)
{
	__u32 missing = at->first - next;

	if (!at->awaited || at->unconfirmed)
		return;
	if (told_by(at) == TELLS_TOA) {
		if (missing || has_socket)
			finish_delivery(at);
	} else if (!missing || missing > at->header) {
		finish_delivery(at);
	} else if (missing == at->header) {
		at->sent = 0;
	}
}

/* Keeps the timestamp of the client's FIN or reset for continue_numbers(), unless the cookie needs its place. */
static __always_inline void keep_last_stamp(struct local_port *at, __u32 stamp)
{
	if (!at->awaited)
		at->last_stamp = stamp;
}

/* Another plane's state. The last two are the unions, whatever they hold in that state. */
static __always_inline void import_delivery(struct local_port *at, __u32 told, __u32 header, __u32 first,
					    __u32 last_stamp)
{
	at->header = header;
	at->first = first;
	at->last_stamp = last_stamp;
	write_told(at, TOLD_ALL, told);
	at->unconfirmed = !!(told & TOLD_UNCONFIRMED);
}

#endif

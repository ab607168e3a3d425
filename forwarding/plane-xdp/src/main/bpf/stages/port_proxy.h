/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * port_proxy: how far the SYN proxy has come with a connection's server. syn_proxy.h makes the packets.
 *
 * in:       a client's proof; the server's SYN-ACK
 * out:      whether the server has answered; how the two sides' numbers and windows differ
 * maps:     local_ports, proxied_ports (read, write)
 * verdicts: none
 *
 *   any           -> NONE     bypass_proxy(): a connection begins with the client's own SYN
 *   any           -> WAITING  await_server(): it begins with the answer to our cookie
 *   WAITING       -> OPEN     connect_sides(): the server's SYN-ACK for our SYN
 *   WAITING, OPEN -> OPEN     begin_by_server(): a SYN-ACK after a FIN or reset, or for a new SYN; the client gets it as it is
 */
#ifndef SLUICE_PORT_PROXY_H
#define SLUICE_PORT_PROXY_H

#include "proof.h"
#include "segment.h"

/* The SYN proxy tells clients this window scale, before it knows their server's. */
#define PROXY_SCALE 7

/* `state` of a proxied_port. */
#define PROXIED_STATE 3
#define PROXIED_UNSCALED 4 /* the server has no window scale, and the one above is the client's */
#define PROXIED_OTHER_SYN 8 /* a SYN with another sequence number has passed, and original_first is valid */
#define PROXIED_SCALE 4	   /* the shift of the server's window scale */

/* What a client offers: the last bits of the timestamp that goes with the cookie, and the segment size. */
#define OFFER_SCALE 0x0f
#define OFFER_NO_SCALE 0x0f
#define OFFER_SACK 0x10
#define OFFER_STAMPS 0x20
#define OFFER_IN_STAMP 0x3f
#define OFFER_SIZE_SHIFT 6

/* proxied: as of proxied_of(), so 0 without the proxy. */
static __always_inline enum proxy_state proxy_state(const struct proxied_port *proxied)
{
	return proxied ? proxied->state & PROXIED_STATE : PROXY_NONE;
}

static __always_inline __u32 window_scale(const struct proxied_port *proxied)
{
	return proxied->state >> PROXIED_SCALE;
}

/* By so many bits a client's window is shifted for its server. */
static __always_inline __s32 widen_for_server(struct proxied_port *proxied)
{
	return proxied->state & PROXIED_UNSCALED ? window_scale(proxied) : 0;
}

/* And the server's for its client. */
static __always_inline __s32 widen_for_client(struct proxied_port *proxied)
{
	return (proxied->state & PROXIED_UNSCALED ? 0 : window_scale(proxied)) - PROXY_SCALE;
}

static __always_inline void bypass_proxy(struct local_port *at)
{
	at->proxied = 0;
}

/* The server is yet to hear of a client that has answered a cookie. stamp: the client's timestamp */
static __always_inline void await_server(struct local_port *at, struct proxied_port *proxied,
					 const struct proof *proof, __u32 now, __u32 stamp)
{
	at->answer = proof->cookie + 1; /* so a refusal, which counts from 0, is what the client expects */
	proxied->cookie_stamp = proof->stamp;
	proxied->window = proof->window;
	proxied->offer = proof->offer;
	proxied->since = now;
	proxied->stamp = stamp;
	proxied->state = PROXY_WAITING;
	at->proxied = 1;
}

/* From now on both sides are one connection. */
static __always_inline void connect_sides(struct local_port *at, struct proxied_port *proxied,
					  struct segment *s)
{
	__u32 offered = proxied->offer & OFFER_SCALE, scales = PROXY_SCALE << PROXIED_SCALE;

	if (offered != OFFER_NO_SCALE)
		scales = s->scale ? (s->scale - 1) << PROXIED_SCALE : offered << PROXIED_SCALE | PROXIED_UNSCALED;
	at->answer = at->answer - 1 - s->first;
	proxied->answer_stamp = s->stamped ? proxied->cookie_stamp - s->stamped : 0;
	proxied->state = PROXY_OPEN | scales;
}

/* Only the first of several other SYNs still finds the original number. */
static __always_inline void save_original_first(struct proxied_port *proxied, __u32 first)
{
	if (proxied->state & PROXIED_OTHER_SYN)
		return;
	proxied->original_first = first;
	proxied->state |= PROXIED_OTHER_SYN;
}

/* The server accepts a SYN that followed its client's reset: what was the old connection's begins anew. */
static __always_inline void begin_by_server(struct local_port *at, struct proxied_port *proxied)
{
	if (!at->header) /* else note_cookie() decides */
		at->answer = 0;
	if (proxied) {
		proxied->answer_stamp = 0;
		proxied->state = PROXY_OPEN | PROXY_SCALE << PROXIED_SCALE;
	}
}

/* Another plane's `state`, which is not WAITING. */
static __always_inline void import_proxy(struct local_port *at, struct proxied_port *proxied, __u8 state,
					 __u32 answer_stamp)
{
	at->proxied = state != PROXY_NONE;
	if (state == PROXY_NONE)
		return;
	proxied->answer_stamp = answer_stamp;
	proxied->state = state & ~PROXIED_OTHER_SYN; /* original_first is not copied */
}

#endif

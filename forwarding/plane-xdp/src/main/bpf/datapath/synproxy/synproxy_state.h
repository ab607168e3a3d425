/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * synproxy_state: the SYN proxy's state machine for one connection, which tracks the handshake with the server.
 *
 * The SYN proxy (synproxy.h) first completes a handshake with the client, and then a second one with the server. In
 * between, it must remember the client's options. Afterward, it must remember how the two handshakes differ: the client
 * has seen the cookie as the server's initial sequence number, and the proxy's timestamp and window scale instead of
 * the server's.
 *
 * That state is stored in the connection's struct local_port, and in the struct synproxy_port with the same index. Only
 * this file writes the proxy's fields (docs/development/full-nat.md). The full NAT and SYN proxy programs of both hooks
 * call it, and so does the import of connections.
 *
 * in:       a client's verified cookie; the server's SYN-ACK
 * out:      whether the server has responded; the offsets between the two sides' sequence numbers, timestamps and
 *           windows
 * maps:     local_ports, proxied_ports (read, write)
 * verdicts: none
 *
 * The states are NONE (not proxied), WAITING (for the server's SYN-ACK) and OPEN:
 *
 *   any           -> NONE     synproxy_bypass(): a connection begins with the client's own SYN
 *   any           -> WAITING  synproxy_set_waiting(): a connection begins with an ACK that has a valid cookie
 *   WAITING       -> OPEN     synproxy_set_open(): the server's SYN-ACK for the proxy's SYN arrives
 *   WAITING, OPEN -> OPEN     synproxy_reopen(): a SYN-ACK accepts a new SYN of the client; the client gets that
 *                             SYN-ACK without the proxy's offsets
 */
#ifndef SLUICE_SYNPROXY_STATE_H
#define SLUICE_SYNPROXY_STATE_H

#include "cookie_check_state.h"
#include "../packet/tcp_adjust.h"

/* The window scale that the SYN proxy advertises to clients, before it knows the server's. */
#define SYNPROXY_WSCALE 7

/* The bits of synproxy_port.state. The lowest two hold an enum synproxy_state. */
#define SYNPROXY_STATE_MASK 0x03
/*
 * Set if the client offered window scaling and the server declined it. The upper four bits then hold the client's scale
 * instead of the server's.
 */
#define SYNPROXY_UNSCALED 0x04
/* Set when a SYN with another sequence number has passed on an open connection. original_first_seq is then valid. */
#define SYNPROXY_OTHER_SYN 0x08
#define SYNPROXY_WSCALE_SHIFT 4	   /* the upper four bits hold the server's window scale */

/*
 * The options of the client's SYN, as bits of `syn_options`. The lower six bits travel in the timestamp that is sent
 * with the cookie. The upper two are the index of the MSS, which travels in the cookie itself.
 */
#define SYN_OPT_WSCALE_MASK 0x0f
#define SYN_OPT_NO_WSCALE 0x0f
#define SYN_OPT_SACK 0x10
#define SYN_OPT_TIMESTAMPS 0x20
#define SYN_OPT_TSVAL_MASK 0x3f
#define SYN_OPT_MSS_SHIFT 6

/*
 * Returns the connection's state. `proxy` is the result of synproxy_port_of(), which is NULL if the connection is not
 * proxied.
 */
static __always_inline enum synproxy_state synproxy_get_state(const struct synproxy_port *proxy)
{
	return proxy ? proxy->state & SYNPROXY_STATE_MASK : SYNPROXY_NONE;
}

static __always_inline __u32 synproxy_wscale(const struct synproxy_port *proxy)
{
	return proxy->state >> SYNPROXY_WSCALE_SHIFT;
}

/* Returns by how many bits the window in a client's segment is shifted left for the server. */
static __always_inline __s32 synproxy_request_window_shift(struct synproxy_port *proxy)
{
	return proxy->state & SYNPROXY_UNSCALED ? synproxy_wscale(proxy) : 0;
}

/*
 * Returns by how many bits the window in a server's segment is shifted left for the client. A negative result shifts
 * right.
 */
static __always_inline __s32 synproxy_reply_window_shift(struct synproxy_port *proxy)
{
	return (proxy->state & SYNPROXY_UNSCALED ? 0 : synproxy_wscale(proxy)) - SYNPROXY_WSCALE;
}

static __always_inline void synproxy_bypass(struct local_port *lport)
{
	lport->proxied = 0;
}

/*
 * Enters WAITING for a client that has returned a valid cookie, and saves what the SYN to the server needs. `tsval` is
 * the client's timestamp.
 */
static __always_inline void synproxy_set_waiting(struct local_port *lport,
						 struct synproxy_port *proxy,
						 const struct synproxy_auth *auth, __u32 now,
						 __u32 tsval)
{
	/*
	 * A server's refusal has the sequence number 0, which this offset turns into the number that the client
	 * expects.
	 */
	lport->reply_seq_delta = auth->cookie + 1;
	proxy->cookie_tsval = auth->cookie_tsval;
	proxy->window = auth->window;
	proxy->syn_options = auth->syn_options;
	proxy->syn_sent_at = now;
	proxy->client_tsval = tsval;
	proxy->state = SYNPROXY_WAITING;
	lport->proxied = 1;
}

/*
 * Enters OPEN, which joins the two handshakes into one connection. Computes the offsets for sequence numbers and
 * timestamps, and the window scale, from the server's SYN-ACK in `adj`.
 */
static __always_inline void synproxy_set_open(struct local_port *lport, struct synproxy_port *proxy,
					      struct tcp_adjust *adj)
{
	__u32 client_wscale = proxy->syn_options & SYN_OPT_WSCALE_MASK,
	      scales = SYNPROXY_WSCALE << SYNPROXY_WSCALE_SHIFT;

	if (client_wscale != SYN_OPT_NO_WSCALE)
		scales = adj->wscale ? (adj->wscale - 1) << SYNPROXY_WSCALE_SHIFT
				     : client_wscale << SYNPROXY_WSCALE_SHIFT | SYNPROXY_UNSCALED;
	/* In WAITING, the field held the cookie plus 1. The offset is the cookie minus the server's initial number. */
	lport->reply_seq_delta = lport->reply_seq_delta - 1 - adj->seq;
	proxy->reply_tsval_delta = adj->tsval ? proxy->cookie_tsval - adj->tsval : 0;
	proxy->state = SYNPROXY_OPEN | scales;
}

/*
 * Saves the connection's first sequence number before a SYN with another number overwrites it. Only the first of
 * several such SYNs still finds the original number, so later calls do nothing.
 */
static __always_inline void synproxy_save_original_seq(struct synproxy_port *proxy, __u32 first_seq)
{
	if (proxy->state & SYNPROXY_OTHER_SYN)
		return;
	proxy->original_first_seq = first_seq;
	proxy->state |= SYNPROXY_OTHER_SYN;
}

/*
 * Clears the proxy's offsets, because the server has accepted a SYN that the client sent after the old connection's
 * end. The new connection's handshake did not go through the proxy. `proxy` may be NULL.
 */
static __always_inline void synproxy_reopen(struct local_port *lport, struct synproxy_port *proxy)
{
	if (!lport->header_len) /* with a PROXY header, server_cookie_store() chooses the offset */
		lport->reply_seq_delta = 0;
	if (proxy) {
		proxy->reply_tsval_delta = 0;
		proxy->state = SYNPROXY_OPEN | SYNPROXY_WSCALE << SYNPROXY_WSCALE_SHIFT;
	}
}

/*
 * Restores the state of a connection that is copied from another data plane. `state` is that plane's
 * synproxy_port.state, and is never WAITING.
 */
static __always_inline void synproxy_import(struct local_port *lport, struct synproxy_port *proxy,
					    __u8 state, __u32 reply_tsval_delta)
{
	lport->proxied = state != SYNPROXY_NONE;
	if (state == SYNPROXY_NONE)
		return;
	proxy->reply_tsval_delta = reply_tsval_delta;
	proxy->state = state & ~SYNPROXY_OTHER_SYN; /* original_first_seq is not part of the copy */
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * synproxy_state: how far the SYN proxy has come with a connection's server. synproxy.h makes the packets.
 *
 * in:       a client's proof; the server's SYN-ACK
 * out:      whether the server has answered; how the two sides' numbers and windows differ
 * maps:     local_ports, proxied_ports (read, write)
 * verdicts: none
 *
 *   any           -> NONE     synproxy_bypass(): a connection begins with the client's own SYN
 *   any           -> WAITING  synproxy_set_waiting(): it begins with the answer to our cookie
 *   WAITING       -> OPEN     synproxy_set_open(): the server's SYN-ACK for our SYN
 *   WAITING, OPEN -> OPEN     synproxy_reopen(): a SYN-ACK after a FIN or reset, or for a new SYN; the client gets it as it is
 */
#ifndef SLUICE_SYNPROXY_STATE_H
#define SLUICE_SYNPROXY_STATE_H

#include "synproxy_auth.h"
#include "../packet/tcp_adjust.h"

/* The SYN proxy tells clients this window scale, before it knows their server's. */
#define SYNPROXY_WSCALE 7

/* `state` of a synproxy_port. */
#define SYNPROXY_STATE_MASK 0x03
#define SYNPROXY_UNSCALED 0x04 /* the server has no window scale, and the one above is the client's */
#define SYNPROXY_OTHER_SYN 0x08 /* a SYN with another sequence number has passed, and original_first_seq is valid */
#define SYNPROXY_WSCALE_SHIFT 4	   /* the shift of the server's window scale */

/* What a client offers: the last bits of the timestamp that goes with the cookie, and the segment size. */
#define SYN_OPT_WSCALE_MASK 0x0f
#define SYN_OPT_NO_WSCALE 0x0f
#define SYN_OPT_SACK 0x10
#define SYN_OPT_TIMESTAMPS 0x20
#define SYN_OPT_TSVAL_MASK 0x3f
#define SYN_OPT_MSS_SHIFT 6

/* proxy: as of synproxy_port_of(), so 0 without the proxy. */
static __always_inline enum synproxy_state synproxy_get_state(const struct synproxy_port *proxy)
{
	return proxy ? proxy->state & SYNPROXY_STATE_MASK : SYNPROXY_NONE;
}

static __always_inline __u32 synproxy_wscale(const struct synproxy_port *proxy)
{
	return proxy->state >> SYNPROXY_WSCALE_SHIFT;
}

/* By so many bits a client's window is shifted for its server. */
static __always_inline __s32 synproxy_request_window_shift(struct synproxy_port *proxy)
{
	return proxy->state & SYNPROXY_UNSCALED ? synproxy_wscale(proxy) : 0;
}

/* And the server's for its client. */
static __always_inline __s32 synproxy_reply_window_shift(struct synproxy_port *proxy)
{
	return (proxy->state & SYNPROXY_UNSCALED ? 0 : synproxy_wscale(proxy)) - SYNPROXY_WSCALE;
}

static __always_inline void synproxy_bypass(struct local_port *lport)
{
	lport->proxied = 0;
}

/* The server is yet to hear of a client that has answered a cookie. tsval: the client's timestamp */
static __always_inline void synproxy_set_waiting(struct local_port *lport,
						 struct synproxy_port *proxy,
						 const struct synproxy_auth *auth, __u32 now,
						 __u32 tsval)
{
	lport->reply_seq_delta = auth->cookie + 1; /* so a refusal, which counts from 0, is what the client expects */
	proxy->cookie_tsval = auth->cookie_tsval;
	proxy->window = auth->window;
	proxy->syn_options = auth->syn_options;
	proxy->syn_sent_at = now;
	proxy->client_tsval = tsval;
	proxy->state = SYNPROXY_WAITING;
	lport->proxied = 1;
}

/* From now on both sides are one connection. */
static __always_inline void synproxy_set_open(struct local_port *lport, struct synproxy_port *proxy,
					      struct tcp_adjust *adj)
{
	__u32 client_wscale = proxy->syn_options & SYN_OPT_WSCALE_MASK,
	      scales = SYNPROXY_WSCALE << SYNPROXY_WSCALE_SHIFT;

	if (client_wscale != SYN_OPT_NO_WSCALE)
		scales = adj->wscale ? (adj->wscale - 1) << SYNPROXY_WSCALE_SHIFT
				     : client_wscale << SYNPROXY_WSCALE_SHIFT | SYNPROXY_UNSCALED;
	lport->reply_seq_delta = lport->reply_seq_delta - 1 - adj->seq;
	proxy->reply_tsval_delta = adj->tsval ? proxy->cookie_tsval - adj->tsval : 0;
	proxy->state = SYNPROXY_OPEN | scales;
}

/* Only the first of several other SYNs still finds the original number. */
static __always_inline void synproxy_save_original_seq(struct synproxy_port *proxy, __u32 first_seq)
{
	if (proxy->state & SYNPROXY_OTHER_SYN)
		return;
	proxy->original_first_seq = first_seq;
	proxy->state |= SYNPROXY_OTHER_SYN;
}

/* The server accepts a SYN that followed its client's reset: what was the old connection's begins anew. */
static __always_inline void synproxy_reopen(struct local_port *lport, struct synproxy_port *proxy)
{
	if (!lport->header_len) /* else server_cookie_store() decides */
		lport->reply_seq_delta = 0;
	if (proxy) {
		proxy->reply_tsval_delta = 0;
		proxy->state = SYNPROXY_OPEN | SYNPROXY_WSCALE << SYNPROXY_WSCALE_SHIFT;
	}
}

/* Another plane's `state`, which is not WAITING. */
static __always_inline void synproxy_import(struct local_port *lport, struct synproxy_port *proxy,
					    __u8 state, __u32 reply_tsval_delta)
{
	lport->proxied = state != SYNPROXY_NONE;
	if (state == SYNPROXY_NONE)
		return;
	proxy->reply_tsval_delta = reply_tsval_delta;
	proxy->state = state & ~SYNPROXY_OTHER_SYN; /* original_first_seq is not copied */
}

#endif

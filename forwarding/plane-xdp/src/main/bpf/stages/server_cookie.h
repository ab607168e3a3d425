/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * server_cookie: keeps a client from opening a socket without its address at a server that uses SYN cookies.
 *
 * in:       the server's SYN-ACK; a client's segment whose numbers are the server's
 * out:      the segment with numbers that are no cookie
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 * Such a server keeps no state. For two minutes Linux opens a socket for any segment whose acknowledgement and sequence
 * number differ by as much as in the handshake (check_tcp_syn_cookie()), also after the first socket has closed. We
 * cannot know in time when that happens, so we look at each segment: only one with the client's address may have that
 * difference, which is called the cookie here.
 *
 * Only the cookie of the last SYN-ACK is stored. With the PROXY protocol the server's numbers get a random offset for
 * each new one, so a client cannot use the earlier ones. Connections with TOA take the fast path, which does not look,
 * so they are guarded only after a FIN or reset.
 */
#ifndef SLUICE_SERVER_COOKIE_H
#define SLUICE_SERVER_COOKIE_H

#include "local_port.h"
#include "segment.h"

/* The lowest bits of a cookie encode the MSS, so its neighbours are valid, too. */
#define COOKIE_MARGIN 3

/* Jiffies after a SYN-ACK for which its cookie is guarded: three minutes. */
#define COOKIE_LIFETIME (3 * PORT_RESTS)

/* One step of port_age(): about a second. */
#define REORDERED_WITHIN (1 << PORT_TIME_SHIFT)

static __always_inline __u32 cookie_in(const struct tcphdr *syn_ack)
{
	return bpf_ntohl(syn_ack->seq) + 1 - bpf_ntohl(syn_ack->ack_seq);
}

/*
 * Is the packet of head_space() a SYN-ACK for another SYN, which the right one has just overtaken? It would displace
 * the PROXY header and the server's numbers. If the client has really connected again, the server repeats it.
 */
__noinline int is_stale_syn_ack(HOOK_CTX *ctx, struct local_port *at)
{
	struct headers *h = at && at->header ? head_space() : 0;
	struct tcphdr *tcp = h && h->event == EV_SYN ? tcp_at(ctx, h->l4) : 0;

	if (!tcp || life_of(at) != LIFE_OPEN || delivery_of(at) == DELIVERY_UNCONFIRMED || either_has_ended(at) ||
	    port_age(at, clock_now()) > REORDERED_WITHIN)
		return 0;
	return awaits_address(at) ? bpf_ntohl(tcp->ack_seq) != first_for_server(at) : cookie_in(tcp) != cookie_of(at);
}

/* A SYN-ACK, with the server's numbers; confirm_first() follows. */
__noinline int note_cookie(HOOK_CTX *ctx, struct local_port *at, __u32 l4)
{
	struct tcphdr *tcp = tcp_at(ctx, l4);
	__u32 cookie;

	if (!at || !tcp || !told_by(at))
		return 0;
	cookie = cookie_in(tcp);
	/* The SYN proxy's own cookie is the offset of its first handshake. */
	if (at->header && (delivery_of(at) == DELIVERY_UNCONFIRMED || cookie != cookie_of(at)) &&
	    proxy_state(proxied_of(at)) != PROXY_WAITING)
		hide_server_numbers(at);
	store_cookie(at, cookie);
	touch_port(at, clock_now());
	return 0;
}

/* How far the segment is above the lowest valid cookie, plus 1; 0: it is no cookie. */
static __always_inline __u32 match_cookie(struct local_port *at, struct tcphdr *tcp)
{
	__u32 above = bpf_ntohl(tcp->ack_seq) - bpf_ntohl(tcp->seq) - cookie_of(at) + COOKIE_MARGIN;

	if (above > 2 * COOKIE_MARGIN || !tcp->ack || tcp->syn || tcp->rst)
		return 0;
	return port_age(at, clock_now()) < COOKIE_LIFETIME ? above + 1 : 0;
}

/*
 * An honest segment matches whenever both sides have sent equally much, so it must stay useful: one with data
 * acknowledges a few bytes less, and an empty one moves a few bytes into the window. Returns the change of its sum.
 */
static __always_inline __u32 spoil_cookie(struct local_port *at, struct tcphdr *tcp, __u32 bytes)
{
	__u32 by = match_cookie(at, tcp);

	/* Any earlier cookie may be valid. The server answers a wrong number all the same. */
	if (delivery_of(at) == DELIVERY_UNCONFIRMED && tcp->ack && !tcp->syn && !tcp->rst)
		return add_to(&tcp->seq, bpf_get_prandom_u32(), 0);
	if (!by)
		return 0;
	return bytes || tcp->fin ? add_to(&tcp->ack_seq, -by, 0) : add_to(&tcp->seq, by, 0);
}

#endif

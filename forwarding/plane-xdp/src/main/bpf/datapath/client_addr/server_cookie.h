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

#include "../fnat/lport_assign.h"
#include "../packet/tcp_adjust.h"

/* The lowest bits of a cookie encode the MSS, so its neighbours are valid, too. */
#define COOKIE_MARGIN 3

/* Jiffies after a SYN-ACK for which its cookie is guarded: three minutes. */
#define COOKIE_LIFETIME (3 * LPORT_TIME_WAIT)

/* One step of lport_age(): about a second. */
#define SYNACK_REORDER_WINDOW (1 << LPORT_TIME_SHIFT)

static __always_inline __u32 server_cookie_from_synack(const struct tcphdr *syn_ack)
{
	return bpf_ntohl(syn_ack->seq) + 1 - bpf_ntohl(syn_ack->ack_seq);
}

/*
 * Is the packet of parsed_headers_scratch() a SYN-ACK for another SYN, which the right one has just overtaken? It would displace
 * the PROXY header and the server's numbers. If the client has really connected again, the server repeats it.
 */
__noinline int server_cookie_is_stale_synack(CTX_TYPE *ctx, struct local_port *lport)
{
	struct parsed_headers *hdrs = lport && lport->header_len ? parsed_headers_scratch() : NULL;
	struct tcphdr *tcp = hdrs && hdrs->event == EV_SYN ? tcp_header_at(ctx, hdrs->l4) : NULL;

	if (!tcp || lport_get_state(lport) != LPORT_OPEN ||
	    delivery_state(lport) == DELIVERY_UNCONFIRMED || lport_either_closed(lport) ||
	    lport_age(lport, clock_now()) > SYNACK_REORDER_WINDOW)
		return 0;
	return delivery_is_unacked(lport)
		       ? bpf_ntohl(tcp->ack_seq) != lport_server_first_seq(lport)
		       : server_cookie_from_synack(tcp) != delivery_server_cookie(lport);
}

/* A SYN-ACK, with the server's numbers; delivery_confirm_first_seq() follows. */
__noinline int server_cookie_store(CTX_TYPE *ctx, struct local_port *lport, __u32 l4)
{
	struct tcphdr *tcp = tcp_header_at(ctx, l4);
	__u32 cookie;

	if (!lport || !tcp || !delivery_method(lport))
		return 0;
	cookie = server_cookie_from_synack(tcp);
	/* The SYN proxy's own cookie is the offset of its first handshake. */
	if (lport->header_len &&
	    (delivery_state(lport) == DELIVERY_UNCONFIRMED ||
	     cookie != delivery_server_cookie(lport)) &&
	    synproxy_get_state(synproxy_port_of(lport)) != SYNPROXY_WAITING)
		delivery_randomize_reply_seq(lport);
	delivery_store_cookie(lport, cookie);
	lport_touch(lport, clock_now());
	return 0;
}

/* How far the segment is above the lowest valid cookie, plus 1; 0: it is no cookie. */
static __always_inline __u32 server_cookie_match(struct local_port *lport, struct tcphdr *tcp)
{
	__u32 distance = bpf_ntohl(tcp->ack_seq) - bpf_ntohl(tcp->seq) -
			 delivery_server_cookie(lport) + COOKIE_MARGIN;

	if (distance > 2 * COOKIE_MARGIN || !tcp->ack || tcp->syn || tcp->rst)
		return 0;
	return lport_age(lport, clock_now()) < COOKIE_LIFETIME ? distance + 1 : 0;
}

/*
 * An honest segment matches whenever both sides have sent equally much, so it must stay useful: one with data
 * acknowledges a few bytes less, and an empty one moves a few bytes into the window. Returns the change of its sum.
 */
static __always_inline __u32 server_cookie_invalidate(struct local_port *lport, struct tcphdr *tcp,
						      __u32 bytes)
{
	__u32 delta = server_cookie_match(lport, tcp);

	/* Any earlier cookie may be valid. The server answers a wrong number all the same. */
	if (delivery_state(lport) == DELIVERY_UNCONFIRMED && tcp->ack && !tcp->syn && !tcp->rst)
		return tcp_add_to_field(&tcp->seq, bpf_get_prandom_u32(), 0);
	if (!delta)
		return 0;
	return bytes || tcp->fin ? tcp_add_to_field(&tcp->ack_seq, -delta, 0)
				 : tcp_add_to_field(&tcp->seq, delta, 0);
}

#endif

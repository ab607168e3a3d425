/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * server_syncookie_guard: keeps a client from forging its address by reusing the SYN cookie of a full-NAT server.
 *
 * A full-NAT server learns the client's address from a PROXY protocol header or from the TCP option TOA, which the data
 * plane inserts at the start of a connection. The progress of that is called the delivery (client_addr_state.h).
 *
 * A server that uses SYN cookies keeps no state for a handshake. For two minutes, Linux creates a socket for any
 * segment whose acknowledgment and sequence number differ by the same amount as in the handshake
 * (check_tcp_syn_cookie()), even after the first socket has closed. This file calls that difference the cookie. A
 * client could close its connection and then send such a segment with a forged PROXY header as its payload. The server
 * would take the segment for the start of a new connection.
 *
 * The data plane cannot know in time when the server would accept a cookie, so it checks every segment. On the slow
 * path of full NAT, server_cookie_store() saves the cookie from the server's SYN-ACK. client_addr_filter.h then passes
 * every segment that might reach the server without the real header to server_cookie_invalidate(), which shifts the
 * segment's numbers if they match the cookie. The fast path leaves matching segments of PROXY protocol connections to
 * the slow path (fast_tcp_adjust.h).
 *
 * in:       the server's SYN-ACK; a client's segment with the server's sequence numbers
 * out:      the segment with numbers that do not match the cookie
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 * The connection's state is in `lport`, the record of its local port. Its `header_len` is nonzero only if the
 * connection has a PROXY header.
 *
 * Only the cookie of the last SYN-ACK is stored. With the PROXY protocol, the server's sequence numbers get a new
 * random offset for each new cookie, so a client cannot use the earlier cookies. TOA connections take the fast path
 * without this check, so they are protected only after a FIN or reset.
 */
#ifndef SLUICE_SERVER_SYNCOOKIE_GUARD_H
#define SLUICE_SERVER_SYNCOOKIE_GUARD_H

#include "../fnat/lport_assign.h"
#include "../packet/tcp_adjust.h"

/* The lowest bits of a cookie encode the MSS, so the values up to this distance from a cookie are valid too. */
#define COOKIE_MARGIN 3

/* The time after a SYN-ACK during which segments are compared with its cookie, in jiffies: three minutes. */
#define COOKIE_LIFETIME (3 * LPORT_TIME_WAIT)

/*
 * The time after a SYN-ACK during which another one counts as reordered. It is 256 jiffies, or about a second, which is
 * the resolution of the time that a local port stores.
 */
#define SYNACK_REORDER_WINDOW (1 << LPORT_TIME_SHIFT)

/* Returns the acknowledgment number minus the sequence number of the ACK that would complete this handshake. */
static __always_inline __u32 server_cookie_from_synack(const struct tcphdr *syn_ack)
{
	return bpf_ntohl(syn_ack->seq) + 1 - bpf_ntohl(syn_ack->ack_seq);
}

/*
 * Returns whether the packet in parsed_headers_scratch() is an outdated SYN-ACK. Only connections with a PROXY header
 * are checked.
 *
 * Suppose that a client has sent SYN A and then SYN B, with different sequence numbers, and that the network delivers
 * the SYN-ACK for A just after the one for B. The caller drops the late SYN-ACK, because it would move the position of
 * the PROXY header and change the server's sequence offset. If the dropped SYN-ACK really belongs to a newer
 * connection, the server retransmits it.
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

/*
 * Stores the cookie of a SYN-ACK that still has the server's sequence numbers. With a PROXY header, a new cookie also
 * gives the server's numbers a new random offset. The caller must call delivery_confirm_first_seq() afterward. Always
 * returns 0.
 */
__noinline int server_cookie_store(CTX_TYPE *ctx, struct local_port *lport, __u32 l4)
{
	struct tcphdr *tcp = tcp_header_at(ctx, l4);
	__u32 cookie;

	if (!lport || !tcp || !delivery_method(lport))
		return 0;
	cookie = server_cookie_from_synack(tcp);
	/*
	 * If the director's SYN proxy (synproxy.h) is waiting for this SYN-ACK, the client already has an initial
	 * sequence number from the director. The offset must lead to that number, so it cannot be random.
	 */
	if (lport->header_len &&
	    (delivery_state(lport) == DELIVERY_UNCONFIRMED ||
	     cookie != delivery_server_cookie(lport)) &&
	    synproxy_get_state(synproxy_port_of(lport)) != SYNPROXY_WAITING)
		delivery_randomize_reply_seq(lport);
	delivery_store_cookie(lport, cookie);
	lport_touch(lport, clock_now());
	return 0;
}

/*
 * Returns 0 if the server would not accept the segment as a cookie. Otherwise returns 1 plus the distance from the
 * lowest valid cookie, which is the amount that moves the segment out of the valid range.
 */
static __always_inline __u32 server_cookie_match(struct local_port *lport, struct tcphdr *tcp)
{
	__u32 distance = bpf_ntohl(tcp->ack_seq) - bpf_ntohl(tcp->seq) -
			 delivery_server_cookie(lport) + COOKIE_MARGIN;

	if (distance > 2 * COOKIE_MARGIN || !tcp->ack || tcp->syn || tcp->rst)
		return 0;
	return lport_age(lport, clock_now()) < COOKIE_LIFETIME ? distance + 1 : 0;
}

/*
 * Changes the numbers of a segment that matches the cookie, so that it no longer does. `bytes` is the payload's length.
 * Returns the checksum difference.
 *
 * An honest segment also matches whenever both sides have sent the same number of bytes, so the changed segment must
 * remain useful. A segment with data or a FIN acknowledges a few bytes less. An empty segment gets a sequence number
 * that is a few bytes further into the window.
 */
static __always_inline __u32 server_cookie_invalidate(struct local_port *lport, struct tcphdr *tcp,
						      __u32 bytes)
{
	__u32 delta = server_cookie_match(lport, tcp);

	/*
	 * The server has sent no SYN-ACK for this connection yet, so a cookie that is not stored here may still be
	 * valid. A random sequence number matches none of them. The server responds to an unexpected segment with an
	 * ACK or a reset, whatever its sequence number is.
	 */
	if (delivery_state(lport) == DELIVERY_UNCONFIRMED && tcp->ack && !tcp->syn && !tcp->rst)
		return tcp_add_to_field(&tcp->seq, bpf_get_prandom_u32(), 0);
	if (!delta)
		return 0;
	return bytes || tcp->fin ? tcp_add_to_field(&tcp->ack_seq, -delta, 0)
				 : tcp_add_to_field(&tcp->seq, delta, 0);
}

#endif

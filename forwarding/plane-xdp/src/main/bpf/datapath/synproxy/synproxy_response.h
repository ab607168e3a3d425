/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * synproxy_response: decides whether a server's segment is for the SYN proxy (synproxy.h), or for the client.
 *
 * PROGRAM_FNAT_REPLY asks this file at both hooks, before it looks up the segment's connection entry.
 *
 * in:       a server's segment; its local port
 * out:      whether the proxy handles the segment; a close that this director has missed
 * maps:     local_ports (read, write), proxied_ports (read)
 * verdicts: none
 */
#ifndef SLUICE_SYNPROXY_RESPONSE_H
#define SLUICE_SYNPROXY_RESPONSE_H

#include "../client_addr/server_syncookie_guard.h"

/*
 * Returns whether a SYN-ACK accepts another SYN than the one that has opened the proxied connection. With connection
 * sync, that SYN may have passed through a peer.
 */
static __always_inline bool synproxy_accepts_other_syn(struct local_port *lport,
						       struct synproxy_port *proxy, struct tcphdr *tcp)
{
	if (proxy->state & SYNPROXY_OTHER_SYN)
		return bpf_ntohl(tcp->ack_seq) != proxy->original_first_seq;
	if (!sync_is_enabled())
		return false;
	return delivery_state(lport) == DELIVERY_DONE
		       ? server_cookie_from_synack(tcp) != delivery_server_cookie(lport)
		       : bpf_ntohl(tcp->ack_seq) != lport_server_first_seq(lport);
}

/*
 * Returns whether the server's packet, the one in parsed_headers_scratch(), responds to the SYN proxy's SYN and is not a
 * refusal: a SYN-ACK, or an ACK or FIN of an earlier connection while the proxy is still waiting. Such a packet goes to
 * PROGRAM_SYNPROXY_SYNACK. The SYN-ACK may be a retransmission, even after the client's FIN.
 *
 * If a SYN-ACK accepts another SYN, the client has reconnected. This director may have missed the old connection's end,
 * as in a takeover, and then records that SYN as the client's reset.
 */
__noinline int synproxy_is_server_response(CTX_TYPE *ctx, struct local_port *lport, __u32 event)
{
	struct synproxy_port *proxy = lport ? synproxy_port_of(lport) : NULL;
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct tcphdr *tcp;

	if (!proxy || !hdrs || (event != EV_SYN && event != EV_ACK && event != EV_FIN))
		return 0;
	if (synproxy_get_state(proxy) != SYNPROXY_OPEN)
		return !lport_either_closed(lport);
	if (event != EV_SYN || lport_server_closed(lport))
		return 0;
	if (server_cookie_is_stale_synack(ctx, lport))
		return 1;
	tcp = tcp_header_at(ctx, hdrs->l4);
	if (!tcp || !tcp->ack)
		return !lport_either_closed(lport);
	/* A connection that has reopened the port begins above the stream that the client has closed. */
	if (!synproxy_accepts_other_syn(lport, proxy, tcp))
		return !lport_either_closed(lport) || lport->close_info + 1 - bpf_ntohl(tcp->ack_seq) <= 0xffff;
	lport_on_server_reopen(lport, bpf_ntohl(tcp->ack_seq), clock_now());
	return 0;
}

/*
 * Records a FIN or reset in the server's packet, the one in parsed_headers_scratch(). A SYN-ACK after a close means
 * that the client has reconnected, and resets the old connection's offsets (synproxy_reopen()). Always returns 0.
 */
__noinline int fnat_track_server_close(CTX_TYPE *ctx, struct local_port *lport)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct tcphdr *tcp = hdrs ? tcp_header_at(ctx, hdrs->l4) : NULL;

	if (!lport || !tcp || hdrs->protocol != IPPROTO_TCP)
		return 0;
	if (hdrs->event == EV_FIN || hdrs->event == EV_RST)
		lport_on_server_close(lport);
	if (hdrs->event == EV_SYN && lport_either_closed(lport)) {
		synproxy_reopen(lport, synproxy_port_of(lport));
		lport_on_server_reopen(lport, bpf_ntohl(tcp->ack_seq), clock_now());
	}
	return 0;
}

#endif

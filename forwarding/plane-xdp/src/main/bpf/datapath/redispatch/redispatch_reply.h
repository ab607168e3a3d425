/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * redispatch_reply: decides whether a server's response to a SYN reaches the client, when redispatch may send that SYN
 * to several servers.
 *
 * Redispatch (redispatch.h) moves a failing TCP handshake to another real server. The client must not notice that, so
 * this file filters the servers' responses:
 *
 * - A refusal (a reset, or an ICMP "destination unreachable") is withheld, that is, dropped, as long as another server
 *   can be tried. Where possible, the reset is turned into the client's SYN and processed again at once
 *   (hooks/syn_replay.h). Otherwise the client's own retransmission moves the handshake.
 * - The first SYN-ACK wins. If server A was only slow, and responds after the entry has moved to server B, the entry
 *   moves back to A.
 * - The other servers' later responses are withheld. The client sees only one server's SYN-ACK, so it can send data to
 *   only that server.
 *
 * The reply paths of NAT (nat/nat_reply.h) and full NAT (fnat/fnat.h) call redispatch_read_reply(),
 * redispatch_match_reply() and redispatch_filter_reply(), in that order, at both hooks. The ICMP programs call
 * redispatch_filter_icmp(). The servers that have received the SYN are listed in the flow's handshake record
 * (handshake.h).
 *
 * in:       a SYN-ACK or a refusal; the client's flow, and the server that sent the packet
 * out:      whether the client gets the packet; the entry's server and local port; a SYN to send again
 * maps:     replays (each CPU's SYN to send again; write); the maps that handshake.h and handshake_stats.h use
 * verdicts: withheld
 */
#ifndef SLUICE_REDISPATCH_REPLY_H
#define SLUICE_REDISPATCH_REPLY_H

#include "../conn/connection_log.h"
#include "../nat/nat_vip.h"
#include "redispatch.h"

/*
 * Passes the SYN that is to be sent again to PROGRAM_SYN_REPLAY. One entry per CPU is enough, because a CPU processes
 * one packet at a time.
 */
PERCPU_MAP(replays, struct syn_replay, 1);

static __always_inline struct syn_replay *syn_replay_scratch(void)
{
	__u32 zero = 0;

	return map_lookup(&replays, &zero);
}

/* The values of conn_request.reply_state, which says whether the current packet responds to a tracked SYN. */
enum syn_reply_state {
	SYN_REPLY_NONE,
	SYN_REPLY_POSSIBLE, /* a SYN-ACK or reset that may respond to the SYN with req->syn_seq */
	SYN_REPLY_MATCHED,	 /* it matches a handshake record, and awaits redispatch_filter_reply() */
	SYN_REPLY_ICMP_ERROR,	 /* like SYN_REPLY_MATCHED, but the packet is an ICMP error */
};

/*
 * Checks whether the server's packet (parsed_headers_scratch()) may respond to a SYN. If so, sets req->reply_state, and
 * stores that SYN's sequence number, in the client's numbering, in req->syn_seq. `lport` is the local port to which the
 * packet is addressed, or NULL if there is none. Always returns 0.
 */
__noinline int redispatch_read_reply(CTX_TYPE *ctx, struct conn_request *req,
				     struct local_port *lport)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct tcphdr *tcp = hdrs ? tcp_header_at(ctx, hdrs->l4) : NULL;

	if (!req || !tcp || hdrs->protocol != IPPROTO_TCP || !tcp->ack || !(tcp->syn || tcp->rst))
		return 0;
	req->reply_state = SYN_REPLY_POSSIBLE;
	req->syn_seq = bpf_ntohl(tcp->ack_seq) - 1;
	if (lport) {
		/*
		 * Undo full NAT's sequence offset. The SYN comes before a PROXY header, whose length does not apply to
		 * it.
		 */
		req->syn_seq -= lport->seq_delta - lport->header_len;
		/* The slot is stored plus 1, so that 0 can mean "no local port". */
		req->lport_slot = MASK_INDEX_local_ports(lport_slot_of(lport)) + 1;
	}
	return 0;
}

/*
 * Returns whether the flow's handshake record shows that this server received the SYN to which the packet responds. If
 * so, sets req->reply_state to SYN_REPLY_MATCHED.
 */
__noinline int redispatch_match_reply(struct conn_request *req, __u32 real_idx)
{
	struct handshake *hs = req && svc_has_redispatch(req->flow.service_idx)
				       ? handshake_find_by_seq(req)
				       : NULL;

	if (!hs || !handshake_server_bit(hs, real_idx))
		return 0;
	req->reply_state = SYN_REPLY_MATCHED;
	return 1;
}

/*
 * Returns whether the handshake may still change its server, because no server can have received more than SYNs.
 * Normally the entry's state shows that. With the SYN proxy (HANDSHAKE_PROXIED), the director has already completed the
 * client's handshake, and the entry is established from the start. The record's state decides then.
 */
static __always_inline bool redispatch_is_undecided(struct handshake *hs, __u32 meta)
{
	if (hs->progress.kind == HANDSHAKE_PROXIED)
		return hs->progress.state != HANDSHAKE_ANSWERED &&
		       state_is_active(conn_state(meta));
	return conn_state(meta) == ST_SYN_RECV;
}

/* Returns the field in which the record of a proxied handshake keeps the local port that was used for this server. */
static __always_inline __u32 *handshake_lport_slot(struct handshake *hs, __u32 real_idx)
{
	return hs->real_idx[0] == real_idx   ? &hs->lport_slot[0]
	       : hs->real_idx[1] == real_idx ? &hs->lport_slot[1]
					     : &hs->lport_slot[2];
}

/*
 * Moves the entry back to a server that it has left, together with the local port that it had there. The caller holds
 * the flow's lock. Returns 0 if that is not allowed, or if the port now belongs to another flow.
 */
__noinline int redispatch_move_back(struct conn_request *req, struct handshake *hs, __u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct local_port *lport;
	struct conn_ref ref;

	/*
	 * If the current server uses direct routing, it may have sent the client a SYN-ACK that the director has not
	 * seen.
	 */
	if (!req || !hs || !real || real_is_paused_or_down(real) || persist_service(req) ||
	    !real_replies_pass_here(req->meta & REAL_MASK) || !conn_find_ref(&req->flow, &ref))
		return 0;
	if (!req->lport_slot && hs->progress.kind == HANDSHAKE_PROXIED)
		req->lport_slot = *handshake_lport_slot(hs, real_idx);
	/* No other flow can take the port meanwhile, because lport_claim() would need this flow's lock. */
	lport = req->lport_slot ? TABLE_AT(local_ports, req->lport_slot - 1) : NULL;
	if ((lport && (READ_ONCE(lport->key) != req->flow.key || lport->real_idx != real_idx)) ||
	    !conn_change_real(ref.conn, req->meta, real_idx, req->flow.now))
		return 0;
	if (lport)
		conn_lport_write(ref.conn_lport, lport->port, lport->addr_flags & ~DELIVERY_BITS,
				 ref.owner_tag);
	else
		conn_lport_write(ref.conn_lport, 0, 0, 0);
	if (hs->progress.kind != HANDSHAKE_PROXIED) {
		handshake_stats_count_abandoned(req->meta & REAL_MASK, 1, 0);
		handshake_stats_count_abandoned(real_idx, -1, 0);
	}
	if (connlog_is_enabled())
		connlog_on_move_back(req, real_idx);
	return 1;
}

/*
 * Returns whether the response comes from the entry's current server and, if it is addressed to a local port, goes to
 * the entry's current port. Sets req->meta to the entry's meta word, which stays 0 if the flow has no entry.
 */
__noinline int redispatch_is_current_server(struct conn_request *req, __u32 real_idx)
{
	struct conn_lport conn_lport;
	struct local_port *lport;
	struct conn_ref ref;

	if (!req || !conn_find_ref(&req->flow, &ref))
		return 0;
	req->meta = READ_ONCE(ref.conn->meta);
	lport = req->lport_slot ? TABLE_AT(local_ports, req->lport_slot - 1) : NULL;
	conn_lport = conn_lport_read(ref.conn_lport);
	return (req->meta & REAL_MASK) == real_idx &&
	       (!lport ||
		(conn_lport.owner_tag == ref.owner_tag && conn_lport_is(&conn_lport, lport)));
}

/*
 * Arranges for the SYN to be sent again immediately. Normally it saves the SYN for PROGRAM_SYN_REPLAY, which turns the
 * reset into that SYN; an ICMP error is not replayed. Behind the SYN proxy, it signals the daemon to run the
 * retransmission program.
 */
__noinline int redispatch_retry_now(struct conn_request *req, struct handshake *hs, __u32 real_idx)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct syn_replay *replay = syn_replay_scratch();
	struct conn_lport conn_lport;
	struct conn_ref ref;

	if (!req || !hs || !nat || !replay)
		return 0;
	if (hs->progress.kind != HANDSHAKE_PROXIED) {
		if (req->reply_state == SYN_REPLY_ICMP_ERROR)
			return 0;
		replay->syn = *hs;
		replay->client = nat->key.client;
		replay->vip = nat->vip;
	} else if (conn_find_ref(&req->flow, &ref)) {
		conn_lport = conn_lport_read(ref.conn_lport);
		signal_send(SIGNAL_REFUSED_SYNPROXY,
			    lport_slot(real_idx, conn_lport.addr_flags, nat->key.server_port,
				       IPPROTO_TCP, conn_lport.port));
	}
	return 0;
}

/*
 * Returns whether to withhold a refusal although no other server is available. That is done once, for the first
 * refusal, if another server of the service may be back when the client retransmits its SYN. Such a server is down, or
 * is paused because its health check is failing.
 */
static __always_inline bool redispatch_awaits_recovery(struct handshake *hs, struct real *real)
{
	struct service *service = TABLE_AT(services, real->service_idx);

	return service && service->flags & SERVICE_MAY_RECOVER && hs->progress.refusals == 1 &&
	       !real_is_paused_or_down(real);
}

/* 0.9 s, in jiffies: slightly less than the second after which a SYN is retransmitted. */
#define MIN_REFUSAL_INTERVAL (config.half_second * 9 / 5)

/*
 * Returns whether a repeated refusal by the same server comes too early to count. Behind the SYN proxy, each of a
 * client's window probes becomes a SYN, and Linux sends two probes within 0.75 s. If every refusal counted, the client
 * would be reset before a health check could pause the server. So the refusals of one server count only about once a
 * second.
 */
static __always_inline bool redispatch_refusal_too_soon(struct handshake *hs, __u32 real_idx,
							__u32 now)
{
	return hs->progress.kind == HANDSHAKE_PROXIED &&
	       hs->refused_mask & handshake_server_bit(hs, real_idx) &&
	       (__s32)(now - hs->progress.syn_sent_at) <
		       (__s32)(hs->progress.refusals * MIN_REFUSAL_INTERVAL);
}

/*
 * Handles a refusal by the entry's current server. Returns true if the refusal is withheld, and false if it goes to the
 * client. The client gets the third refusal, the refusal of the third server, and normally any refusal when no server
 * is left to try. A client that may not leave its server, as with persistence, tries the same server again until a
 * health check has paused it.
 */
static __always_inline bool redispatch_handle_refusal(struct conn_request *req,
						      struct handshake *hs, __u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	/*
	 * A late refusal always passes. That includes the reset that the SYN proxy itself generates after the whole
	 * timeout.
	 */
	if (!real || req->flow.now - hs->progress.syn_sent_at + MAX_CLOCK_SKEW >
			     config.timeout[ST_SYN_RECV] / 2)
		return false;
	req->retry_now = handshake_stats_on_refusal(real_idx, req->flow.now);
	/* The client may still receive the earlier SYN-ACK. Only its next SYN shows that it has not. */
	if (hs->progress.state == HANDSHAKE_ANSWERED)
		req->retry_now = 0;
	if (!real_is_paused_or_down(real) || persist_keeps_ftp_sessions(real_idx)) {
		if (redispatch_refusal_too_soon(hs, real_idx, req->flow.now)) {
			req->retry_now = 0;
			return true;
		}
		hs->progress.refusals++;
		req->retry_now &= redispatch_may_leave_server(real_idx);
	}
	hs->refused_mask |= handshake_server_bit(hs, real_idx);
	if (hs->progress.refusals >= MAX_SERVERS_TRIED ||
	    hs->progress.tried_count >= MAX_SERVERS_TRIED)
		return false;
	if (!redispatch_next_server(req, hs)) {
		if (!redispatch_awaits_recovery(hs, real))
			return false;
		req->retry_now = 0;
	}
	hs->progress.state = HANDSHAKE_REFUSED;
	if (req->retry_now)
		redispatch_retry_now(req, hs, real_idx);
	return true;
}

/* Returns true if the server's response is withheld. The caller holds the flow's lock. */
static __always_inline bool redispatch_filter_reply_locked(struct conn_request *req,
							   struct handshake *hs, __u32 real_idx)
{
	bool current = redispatch_is_current_server(req, real_idx);

	if (!req->meta)
		return false;
	if (!redispatch_is_undecided(hs, req->meta))
		return !current;
	if (req->event == EV_RST) {
		if (current)
			return redispatch_handle_refusal(req, hs, real_idx);
		hs->refused_mask |= handshake_server_bit(hs, real_idx);
		return true;
	}
	if (!current &&
	    (hs->progress.state == HANDSHAKE_ANSWERED || !redispatch_move_back(req, hs, real_idx)))
		return true;
	hs->progress.state = HANDSHAKE_ANSWERED;
	return false;
}

/*
 * Decides about a response that redispatch_match_reply() has matched. Returns 1 if the response is withheld, and 0 if
 * it goes to the client.
 */
__noinline int redispatch_filter_reply(struct conn_request *req, __u32 real_idx)
{
	struct conn_lock *lock = req ? conn_lock(&req->flow) : NULL;
	struct handshake *hs;
	bool withheld;

	if (!lock)
		return 1; /* the lock is contended; a retransmitted SYN will bring another response */
	hs = handshake_find_by_seq(req);
	withheld = hs && redispatch_filter_reply_locked(req, hs, real_idx);
	conn_unlock(lock);
	req->reply_state = SYN_REPLY_NONE;
	if (req->event == EV_SYN)
		handshake_stats_on_completion(real_idx, req->flow.now);
	return withheld;
}

/*
 * Returns whether the ICMP packet, whose IP header is at offset `l3`, is a "destination unreachable" that makes a
 * client give up. "Fragmentation needed" does not count.
 */
static __always_inline bool icmp_is_unreachable(CTX_TYPE *ctx, __u32 l3, __u32 family)
{
	__u8 *ip = CTX_DATA(ctx) + (l3 & 0x1f), *icmp;
	void *end = CTX_DATA_END(ctx);

	if ((void *)(ip + 1) > end)
		return false;
	icmp = ip + (family == FAMILY_IPV6 ? sizeof(struct ipv6hdr) : (*ip & 15) * 4);
	if ((void *)(icmp + 2) > end)
		return false;
	/*
	 * "Destination unreachable" is type 1 in ICMPv6 and type 3 in ICMPv4, whose code 4 is "fragmentation needed".
	 */
	return family == FAMILY_IPV6 ? icmp[0] == 1 : icmp[0] == 3 && icmp[1] != 4;
}

/*
 * Treats an ICMP "destination unreachable" as a refusal by the server `real_idx`, because firewalls and routers refuse
 * connections that way. Called after the error has been translated for the client in nat_lookup_scratch(). Returns 1 if
 * the error is withheld.
 */
__noinline int redispatch_filter_icmp(CTX_TYPE *ctx, __u32 l3, __u32 real_idx)
{
	struct service *service = TABLE_AT(services, real_service_idx(real_idx));
	struct nat_lookup *nat = nat_lookup_scratch();
	struct conn_request *req = conn_request_scratch();
	struct handshake *hs;

	if (!nat || !req || !service || !(service->flags & SERVICE_REDISPATCH) ||
	    nat->key.protocol != IPPROTO_TCP || !icmp_is_unreachable(ctx, l3, service->family))
		return 0;
	*req = (struct conn_request){ .event = EV_RST,
				      .protocol = IPPROTO_TCP,
				      .reply_state = SYN_REPLY_ICMP_ERROR };
	flow_init(&req->flow, service->family, &nat->key.client, nat->key.client_port,
		  real_service_idx(real_idx), clock_now());
	hs = handshake_find(&req->flow);
	/*
	 * Unlike a reset, an ICMP error does not show that a server that has sent its SYN-ACK has lost the connection.
	 * Such an error passes without changing the record.
	 */
	if (!hs || !handshake_server_bit(hs, real_idx) ||
	    (hs->progress.state == HANDSHAKE_ANSWERED &&
	     redispatch_is_current_server(req, real_idx)))
		return 0;
	req->syn_seq = hs->syn_seq;
	return redispatch_filter_reply(req, real_idx);
}

#endif

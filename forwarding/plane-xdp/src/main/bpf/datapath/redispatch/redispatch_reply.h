/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * redispatch_reply: what becomes of a server's answer to a SYN that may go to several servers.
 *
 * in:       a SYN-ACK or refusal; the client's flow and the server
 * out:      whether the client gets it; the entry's server and local port; a SYN to send again
 * maps:     replays (write); those of handshake and handshake_stats
 * verdicts: withheld
 *
 * The first SYN-ACK wins, also that of a server which the entry has left. The client sees no other, so it can send
 * data to one server only.
 */
#ifndef SLUICE_REDISPATCH_REPLY_H
#define SLUICE_REDISPATCH_REPLY_H

#include "../conn/connection_log.h"
#include "../nat/nat_vip.h"
#include "redispatch.h"

/* 0 -> for PROGRAM_SYN_REPLAY; a processor has one packet at a time. */
PERCPU_MAP(replays, struct syn_replay, 1);

static __always_inline struct syn_replay *syn_replay_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&replays, &zero);
}

/* req->reply_state */
enum syn_reply_state {
	SYN_REPLY_NONE,
	SYN_REPLY_POSSIBLE, /* the packet may answer a SYN with the number req->syn_seq */
	SYN_REPLY_MATCHED,	 /* it does, and redispatch_filter_reply() has yet to decide */
	SYN_REPLY_ICMP_ERROR,	 /* the same of an ICMP error */
};

/* Reads the server's packet, that of parsed_headers_scratch(). lport: the local port that it goes to, if any. */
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
		req->syn_seq -= lport->seq_delta - lport->header_len;
		req->lport_slot = MASK_INDEX_local_ports(lport_slot_of(lport)) + 1;
	}
	return 0;
}

/* Has this server got the SYN that the packet answers? */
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

/* Can the client have sent nothing but SYNs? Behind the SYN proxy its entry is established from the start. */
static __always_inline bool redispatch_is_undecided(struct handshake *hs, __u32 meta)
{
	if (hs->progress.kind == HANDSHAKE_PROXIED)
		return hs->progress.state != HANDSHAKE_ANSWERED &&
		       state_is_active(conn_state(meta));
	return conn_state(meta) == ST_SYN_RECV;
}

/* Where the record of a proxied handshake has this server's port. */
static __always_inline __u32 *handshake_lport_slot(struct handshake *hs, __u32 real_idx)
{
	return hs->real_idx[0] == real_idx   ? &hs->lport_slot[0]
	       : hs->real_idx[1] == real_idx ? &hs->lport_slot[1]
					     : &hs->lport_slot[2];
}

/* Gives the entry back to a server and port that it has left; 0: they cannot have it. */
__noinline int redispatch_move_back(struct conn_request *req, struct handshake *hs, __u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct local_port *lport;
	struct conn_ref ref;

	/* A server with direct routing may have answered unseen. */
	if (!req || !hs || !real || real_is_paused_or_down(real) || persist_service(req) ||
	    !real_replies_pass_here(req->meta & REAL_MASK) || !conn_find_ref(&req->flow, &ref))
		return 0;
	if (!req->lport_slot && hs->progress.kind == HANDSHAKE_PROXIED)
		req->lport_slot = *handshake_lport_slot(hs, real_idx);
	/* lport_claim() needs this flow's lock, so the port stays ours. */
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

/* Is the answer from the entry's server, and to its port? Sets req->meta to the entry's; 0: there is none. */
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
		(conn_lport.owner_tag == ref.owner_tag && conn_lport.port == lport->port &&
		 (conn_lport.addr_flags & (MAX_LOCAL_ADDRS - 1)) == lport->addr_idx));
}

/* Has the SYN sent again now: by PROGRAM_SYN_REPLAY, or behind the SYN proxy by Java. */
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

/* The last server has refused for the first time. May another one be back when the client repeats its SYN? */
static __always_inline bool redispatch_awaits_recovery(struct handshake *hs, struct real *real)
{
	struct service *service = TABLE_AT(services, real->service_idx);

	return service && service->flags & SERVICE_MAY_RECOVER && hs->progress.refusals == 1 &&
	       !real_is_paused_or_down(real);
}

/* A little less than the second after which a SYN is repeated. */
#define MIN_REFUSAL_INTERVAL (config.half_second * 9 / 5)

/*
 * Behind the SYN proxy, each of a client's window probes becomes a SYN, and Linux sends two of them within 0.75 s. If
 * each refusal counted, the client would be reset before a check can pause the server. So the refusals of one server
 * count only about once a second.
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
 * The entry's server refuses; 1: that is withheld. A client that may not leave it tries it again, until the check has
 * paused it.
 */
static __always_inline bool redispatch_handle_refusal(struct conn_request *req,
						      struct handshake *hs, __u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	/* The SYN proxy's own refusal comes after the whole timeout. */
	if (!real || req->flow.now - hs->progress.syn_sent_at + MAX_CLOCK_SKEW >
			     config.timeout[ST_SYN_RECV] / 2)
		return false;
	req->retry_now = handshake_stats_on_refusal(real_idx, req->flow.now);
	if (hs->progress.state == HANDSHAKE_ANSWERED) /* the client may yet get that SYN-ACK */
		return false;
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

/* The flow is locked. 1: the answer is withheld. */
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

/* Decides about an answer that redispatch_match_reply(); 1: it is withheld. */
__noinline int redispatch_filter_reply(struct conn_request *req, __u32 real_idx)
{
	struct conn_lock *lock = req ? conn_lock(&req->flow) : NULL;
	struct handshake *hs;
	bool withheld;

	if (!lock)
		return 1; /* the SYN is repeated */
	hs = handshake_find_by_seq(req);
	withheld = hs && redispatch_filter_reply_locked(req, hs, real_idx);
	conn_unlock(lock);
	req->reply_state = SYN_REPLY_NONE;
	if (req->event == EV_SYN)
		handshake_stats_on_completion(real_idx, req->flow.now);
	return withheld;
}

/* Is it a "destination unreachable" that makes a client give up? Not "fragmentation needed". */
static __always_inline bool icmp_is_unreachable(CTX_TYPE *ctx, __u32 l3, __u32 family)
{
	__u8 *ip = (__u8 *)CTX_FIELD(ctx, data) + (l3 & 0x1f), *icmp;
	void *end = (void *)CTX_FIELD(ctx, data_end);

	if ((void *)(ip + 1) > end)
		return false;
	icmp = ip + (family == FAMILY_IPV6 ? sizeof(struct ipv6hdr) : (*ip & 15) * 4);
	if ((void *)(icmp + 2) > end)
		return false;
	return family == FAMILY_IPV6 ? icmp[0] == 1 : icmp[0] == 3 && icmp[1] != 4;
}

/* Firewalls and routers refuse by ICMP. The error is ready for the client of nat_lookup_scratch(); 1: it is withheld. */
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
	/* Unlike a reset, it does not show that a server which has answered has no connection. */
	if (!hs || !handshake_server_bit(hs, real_idx) ||
	    (hs->progress.state == HANDSHAKE_ANSWERED &&
	     redispatch_is_current_server(req, real_idx)))
		return 0;
	req->syn_seq = hs->syn_seq;
	return redispatch_filter_reply(req, real_idx);
}

#endif

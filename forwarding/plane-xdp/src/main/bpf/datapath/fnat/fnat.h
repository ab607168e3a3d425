/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fnat: the slow path of full NAT, which rewrites both the source and the destination of a packet.
 *
 * With full NAT, the server sees a local address of the director instead of the client, so its replies return to the
 * director without any special routing:
 *
 *   request  client:port -> VIP:port            becomes  local address:port -> server:port
 *   reply    server:port -> local address:port  becomes  VIP:port -> client:port
 *
 * This file has the logic that both hooks share. hooks/xdp_fnat.h and hooks/tc_fnat.h build two tail-called programs
 * from it, so packets of other forwarding methods pay nothing for full NAT. Most data packets of established
 * connections take hooks/fast_fnat.h instead.
 *
 * in:       a request whose destination NAT has already rewritten; or a packet that matches no service
 * out:      the request from a local address and port; or the reply to the client, to be finished like a NAT reply
 * maps:     outgoings (each CPU's struct fnat_request); the maps that lport_assign.h and nat_reply.h use
 * verdicts: no_port, no_service (not a full-NAT reply), no_connection, unsolicited, contended, awaited
 *
 * Requests. The pipeline treats full NAT as plain NAT, and rewrites the destination. fnat_prepare_or_finish() saves
 * what is known about the packet in a struct fnat_request. PROGRAM_FNAT_REQUEST then finds or assigns the local port
 * (fnat_select_source()), shifts the TCP numbers (fnat_adjust_request_tcp()), and rewrites the source
 * (fnat_rewrite_source()).
 *
 * Replies. A packet that matches no service goes to PROGRAM_FNAT_REPLY. That program looks up the local port
 * (fnat_find_reply_lport()) and its connection (fnat_find_reply_conn()), shifts the TCP numbers back
 * (fnat_adjust_reply_tcp()), and restores the client and the VIP.
 *
 * The TCP numbers of the two sides differ if a PROXY header is inserted, a local port is reused, or the SYN proxy has
 * made the handshake. See docs/development/full-nat.md.
 */
#ifndef SLUICE_FNAT_H
#define SLUICE_FNAT_H

#include "../client_addr/client_addr_filter.h"
#include "../conn/connection_log.h"
#include "fnat_fragment.h"
#include "lport_assign.h"
#include "../nat/nat_reply.h"
#include "xlat.h"
#include "lport_lookup.h"
#include "../synproxy/synproxy_nat.h"
#include "../synproxy/synproxy_response.h"
#include "../packet/rewrite.h"
#include "../packet/tcp_adjust.h"
#include "../packet/trace.h"

/*
 * Saves the packet's flow, offsets and next hop in fnat_request_scratch() for PROGRAM_FNAT_REQUEST. Returns 1, or 0 if
 * the packet needs no local port.
 *
 * The function takes only scalars, and reads the rest from scratch memory, because the slow path has no stack space for
 * more.
 */
__noinline int fnat_prepare_request(__u32 real_idx, __u32 verdict, __u32 frag_mtu)
{
	struct fnat_request *fnat = fnat_request_scratch();
	struct conn_request *req = conn_request_scratch();
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct frag_scratch *frag = frag_scratch();
	struct real *real = TABLE_AT(reals, real_idx);

	if (!fnat || !req || !hdrs || !frag || !real || !(real->flags & REAL_FNAT) ||
	    verdict == VERDICT_LOCAL)
		return 0;
	/* With plain NAT, only a connection that the SYN proxy has opened has a local port (synproxy_nat.h). */
	if (real_is_synproxy_nat(real_idx) && (!hdrs->l4 || !(synproxy_is_verified(&req->flow) ||
							      synproxy_nat_flow_lport(&req->flow))))
		return 0;
	fnat->flow = req->flow;
	fnat->real_idx = real_idx;
	fnat->l3 = hdrs->l3;
	fnat->l4 = hdrs->l4;
	fnat->header_len = hdrs->header_len;
	fnat->ip_bytes = hdrs->ip_bytes;
	fnat->ifindex = real_hop(real)->ifindex;
	fnat->resolve_idx = verdict == VERDICT_NEIGHBOUR ? real_idx : 0;
	fnat->frag_mtu = frag_mtu;
	fnat->protocol = hdrs->protocol;
	fnat->event = hdrs->event;
	fnat->frag_key = frag->key;
	fnat->frag_id = hdrs->frag_id;
	return 1;
}

/*
 * Counts and traces a packet that the slow path is about to forward. A full-NAT request is only prepared instead,
 * because it may still be dropped, and fnat_finish_request() counts it later.
 */
__noinline int fnat_prepare_or_finish(__u32 real_idx, __u32 verdict, __u32 frag_mtu)
{
	struct fnat_request *fnat = config.features & FEATURE_FNAT ? fnat_request_scratch() : NULL;

	if (fnat)
		fnat->prepared = verdict != VERDICT_REPLY &&
				 fnat_prepare_request(real_idx, verdict, frag_mtu);
	if (!fnat || !fnat->prepared)
		pkt_finish(verdict);
	return 0;
}

/* Returns whether the packet has been prepared for PROGRAM_FNAT_REQUEST, and clears that flag for the next packet. */
__noinline int fnat_consume_prepared(void)
{
	struct fnat_request *fnat = fnat_request_scratch();

	if (!fnat || !fnat->prepared)
		return 0;
	fnat->prepared = 0;
	return 1;
}

/* Sets the packet's header pointers from known offsets. Returns false if the packet is too short for these headers. */
static __always_inline bool pkt_set_pointers(struct packet *pkt, __u32 l3, __u32 l4)
{
	pkt->eth = pkt->data;
	/* The masks only give the verifier a bound for the offsets. */
	pkt->ip = pkt->data + (l3 & 0x1f);
	pkt->ip6 = pkt->data + (l3 & 0x1f);
	pkt->l4 = pkt->data + (l4 & 0x1ff);
	return (void *)(pkt->eth + 1) <= pkt->data_end &&
	       (pkt_is_ipv6(pkt) ? (void *)(pkt->ip6 + 1) : (void *)(pkt->ip + 1)) <=
		       pkt->data_end &&
	       pkt->l4 + sizeof(struct udphdr) <= pkt->data_end;
}

/*
 * Reloads the packet's pointers after a BPF helper has invalidated them. Returns false if the packet has become too
 * short.
 */
static __always_inline bool pkt_reload_pointers(struct packet *pkt)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	CTX_TYPE *ctx = pkt->ctx;

	pkt->data = CTX_DATA(ctx);
	pkt->data_end = CTX_DATA_END(ctx);
	return hdrs && pkt_set_pointers(pkt, hdrs->l3, hdrs->l4);
}

static __always_inline __u32 pkt_l4_offset(void)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();

	return hdrs ? hdrs->l4 : 0;
}

/* Returns whether the server has the packet's address family, so that no translation (xlat.h) is needed. */
static __always_inline bool fnat_is_same_family(struct fnat_request *fnat, __u32 family)
{
	__u32 real_idx = fnat->real_idx;
	struct real *real = TABLE_AT(reals, real_idx);

	return !real || real->family == family;
}

/* Returns the service's address family, which is also that of its clients. */
static __always_inline __u32 svc_family(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);

	return service ? service->family : 0;
}

/*
 * Returns the packet's destination port, which NAT has already set to the server's port, or 0 if the packet is
 * truncated.
 */
static __always_inline __u16 fnat_read_server_port(CTX_TYPE *ctx, __u32 l4)
{
	__u16 *ports = CTX_DATA(ctx) + (l4 & 0x1ff);

	return (void *)(ports + 2) <= CTX_DATA_END(ctx) ? ports[1] : 0;
}

/* Rebuilds `pkt` from the saved request after a tail call. Returns false if the packet has become too short. */
static __always_inline bool fnat_restore_packet(struct packet *pkt, struct fnat_request *fnat)
{
	pkt->header_len = fnat->header_len;
	pkt->ip_bytes = fnat->ip_bytes;
	pkt->protocol = fnat->protocol;
	return pkt_set_pointers(pkt, fnat->l3, fnat->l4);
}

/*
 * Reads the sequence number and the timestamp of a SYN whose options start as Linux sends them: MSS, SACK permitted,
 * timestamps. Fixed offsets are faster than a loop over the options. Returns false if the SYN has another layout.
 */
static __always_inline bool fnat_read_common_syn(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct tcphdr *tcp = tcp_header_at(ctx, fnat->l4);
	__u8 *option = (__u8 *)(tcp + 1);

	/* The header must have 10 words. 0x0402080a is kind and length of "SACK permitted", then of the timestamps. */
	if (!tcp || tcp->doff != 10 || (void *)(option + 20) > CTX_DATA_END(ctx) ||
	    *(__u16 *)option != bpf_htons(TCP_OPTION_MSS << 8 | 4) ||
	    load_u32(option + 4) != bpf_htonl(0x0402080a))
		return false;
	fnat->seq = bpf_ntohl(tcp->seq);
	fnat->tsval = bpf_ntohl(load_u32(option + 8));
	return true;
}

/*
 * Sets fnat->seq and fnat->tsval for a SYN or a reset, and to 0 for other packets. A reused local port needs the SYN's
 * values to continue above the previous connection's numbers (lport_continue_sequence()).
 */
static __always_inline void fnat_read_seq_and_tsval(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct synproxy_auth *auth = synproxy_auth_scratch();
	struct tcp_adjust *adj;
	bool verified;

	fnat->seq = 0;
	fnat->tsval = 0;
	if (fnat->protocol != IPPROTO_TCP)
		return;
	verified = synproxy_is_verified(&fnat->flow);
	if (verified)
		fnat->event = EV_SYN; /* the ACK with a valid cookie becomes the SYN to the server */
	if (fnat->event != EV_SYN && fnat->event != EV_RST)
		return;
	adj = !verified && fnat_read_common_syn(ctx, fnat) ? NULL : tcp_read_header(ctx, fnat->l4);
	if (!adj)
		return;
	fnat->seq = verified && auth ? auth->first_seq - 1 : adj->seq;
	fnat->tsval = adj->tsval;
}

/*
 * Translates a request's sequence numbers, timestamps and window to those that the server expects, and records the
 * client's FIN or reset in the local port. Returns the checksum difference, or 0 if nothing has changed.
 */
static __always_inline __u32 fnat_adjust_request_tcp(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct tcp_adjust *adj = tcp_adjust_scratch();
	struct local_port *lport = TABLE_AT(local_ports, fnat->lport_slot);
	struct synproxy_port *proxy = fnat->addr_flags & LPORT_SYNPROXY
					      ? TABLE_AT(proxied_ports, fnat->lport_slot)
					      : NULL;
	bool closes = fnat->event == EV_FIN || fnat->event == EV_RST;

	if (!adj || !lport || !fnat->l4 || fnat->protocol != IPPROTO_TCP ||
	    !(fnat->addr_flags & LPORT_SLOW_PATH || closes))
		return 0;
	__builtin_memset(adj, 0, sizeof(*adj));
	adj->seq_delta = client_addr_seq_delta(lport, fnat);
	adj->tsval_delta = lport->tsval_delta;
	adj->ack_delta = -lport->reply_seq_delta;
	if (proxy) {
		adj->tsecr_delta = -proxy->reply_tsval_delta;
		adj->window_shift = synproxy_request_window_shift(proxy);
	}
	if (!tcp_adjust_header(ctx, fnat->l4))
		return 0;
	if (closes) {
		lport_on_client_close(lport, adj->seq + fnat->ip_bytes - fnat->header_len + 1,
				      fnat->flow.now);
		delivery_store_last_tsval(lport, adj->tsval);
	}
	return adj->csum_diff;
}

/*
 * Translates a reply's sequence numbers, timestamps and window to those that the client expects, and updates the
 * delivery of the client's address. Returns the checksum difference, or 0 if nothing has changed.
 *
 * With `undo`, restores the server's numbers instead, so that an ICMP error can quote the reply as the server sent it.
 */
static __always_inline __u32 fnat_adjust_reply_tcp(CTX_TYPE *ctx, struct local_port *lport,
						   bool undo)
{
	struct tcp_adjust *adj = tcp_adjust_scratch();
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct synproxy_port *proxy;
	__u32 seq_delta;

	if (!adj || !hdrs || hdrs->protocol != IPPROTO_TCP || !lport->slow_path)
		return 0;
	if (!undo && hdrs->is_syn_ack && hdrs->event == EV_SYN)
		server_cookie_store(ctx, lport, hdrs->l4);
	proxy = synproxy_port_of(lport);
	__builtin_memset(adj, 0, sizeof(*adj));
	adj->seq_delta = undo ? -lport->reply_seq_delta : lport->reply_seq_delta;
	seq_delta = hdrs->event == EV_SYN ? lport->seq_delta - lport->header_len : lport->seq_delta;
	adj->ack_delta = undo ? seq_delta : -seq_delta;
	adj->tsecr_delta = undo ? lport->tsval_delta : -lport->tsval_delta;
	if (!undo) {
		adj->ack_floor = lport->first_seq;
		adj->ack_floor_range =
			delivery_is_unacked(lport) && hdrs->event != EV_SYN ? lport->header_len : 0;
		adj->mss_reduction = hdrs->event == EV_SYN ? client_addr_reserve(lport) : 0;
	}
	if (synproxy_get_state(proxy) == SYNPROXY_OPEN) {
		adj->tsval_delta = undo ? -proxy->reply_tsval_delta : proxy->reply_tsval_delta;
		adj->window_shift = synproxy_reply_window_shift(proxy);
	}
	if (!tcp_adjust_header(ctx, hdrs->l4))
		return 0;
	if (!undo)
		client_addr_on_reply(lport, adj, hdrs);
	return adj->csum_diff;
}

/*
 * Returns whether the SYN proxy is still waiting for the server's SYN-ACK. Until then, each of the client's segments
 * except a reset is turned into the proxy's SYN.
 */
static __always_inline bool synproxy_is_connecting(struct fnat_request *fnat)
{
	struct synproxy_port *proxy = fnat->addr_flags & LPORT_SYNPROXY
					      ? TABLE_AT(proxied_ports, fnat->lport_slot)
					      : NULL;

	return fnat->l4 && synproxy_get_state(proxy) == SYNPROXY_WAITING && fnat->event != EV_RST;
}

/*
 * Finds or assigns the request's local port, and updates the port's state. Returns the new source address, and sets
 * fnat->port to the new source port. Returns NULL if there is none, and fnat->drop_verdict then has the reason. NAT
 * behind a SYN proxy keeps the client's address and port.
 *
 * ESP and AH get no source address, because they have no ports by which the replies could be matched. The IPsec key
 * exchange detects the changed address, and encapsulates these packets in UDP (RFC 7296, 2.23).
 */
static __always_inline struct address *fnat_select_source(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct local_port *lport;

	fnat->drop_verdict = VERDICT_NO_PORT;
	/* An `l4` of 0 marks a later fragment, which uses the local address of its first fragment. */
	if (!fnat->l4)
		return fnat_frag_local_addr(&fnat->frag_key);
	if (fnat->event == EV_IPSEC)
		return NULL;
	fnat->server_port = fnat_read_server_port(ctx, fnat->l4);
	fnat_read_seq_and_tsval(ctx, fnat);
	lport = lport_find_or_assign(fnat) ? TABLE_AT(local_ports, fnat->lport_slot) : NULL;
	if (lport && connlog_is_enabled())
		connlog_on_lport(fnat);
	if (lport && fnat->event == EV_SYN)
		lport_on_client_syn(lport, fnat->seq + lport->seq_delta);
	else if (lport && lport_has_server_fin(lport))
		lport_on_client_ack(ctx, lport, fnat->l4);
	if (!lport || !real_is_synproxy_nat(fnat->real_idx))
		return lport ? TABLE_AT(local_addresses, fnat->addr_flags) : NULL;
	/* Bits 32 to 47 of a flow's key are the client's port. */
	fnat->port = fnat->flow.key >> 32;
	return &lport->client;
}

/*
 * Counts and traces a full-NAT request with its final verdict. Must be called exactly once per request. The pipeline
 * leaves this to the full-NAT programs, because they may still drop the packet.
 */
__noinline int fnat_finish_request(struct fnat_request *fnat, __u32 verdict)
{
	if (!fnat)
		return 0;
	if (verdict == VERDICT_FORWARDED && fnat->resolve_idx)
		verdict = VERDICT_NEIGHBOUR;
	if (verdict != VERDICT_FORWARDED && verdict != VERDICT_NEIGHBOUR)
		stats_count_drop(verdict, real_service_idx(fnat->real_idx));
	pkt_finish(verdict);
	return 0;
}

/*
 * Rewrites the source address in the IP header, and stores the old and the new port in `pkt`. The hook then rewrites
 * the port and the TCP or UDP checksum. For a first fragment, the local address is saved for the later fragments.
 */
static __always_inline void fnat_rewrite_source(struct packet *pkt, struct fnat_request *fnat,
						struct address *local)
{
	pkt->frag_id = fnat->frag_id;
	if (fnat->l4 && frag_is_first(pkt))
		fnat_frag_store_local_addr(&fnat->frag_key, local);
	pkt->nat = fnat->l4 ? NAT_SOURCE : NAT_NONE;
	pkt->old_port = ((__u16 *)pkt->l4)[0];
	pkt->new_port = fnat->port;
	pkt->new_address6 = local;
	pkt->new_address = local->word[0];
	if (!pkt_is_ipv6(pkt))
		pkt->old_address = pkt->ip->saddr;
	rewrite_source(pkt);
}

/*
 * Returns the local port of a full-NAT reply, or of a reply of NAT behind a SYN proxy. Returns NULL for any other
 * packet.
 */
static __always_inline struct local_port *fnat_find_reply_lport(struct packet *pkt)
{
	return lport_lookup_reply(pkt) ?: synproxy_nat_saved_lport(pkt);
}

/*
 * Returns whether full NAT may assign this port, which is in host byte order. The range has a gap for the ports that
 * the host's own connections use.
 */
static __always_inline bool lport_is_in_range(__u32 port)
{
	return port >= config.lport_first && port - config.lport_gap_start >= config.lport_gap_size;
}

/*
 * Returns whether a server's segment to an unknown local port should be dropped for now, because a peer's sync record
 * may still arrive (sync_wait.h). A sync record is the datagram by which a director reports a new connection to its
 * peers. The segment is the one in parsed_headers_scratch().
 */
__noinline int fnat_reply_awaits_sync(void)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();

	if (!hdrs || hdrs->protocol != IPPROTO_TCP || hdrs->event == EV_SYN || !sync_is_enabled())
		return 0;
	return sync_reply_should_wait(hdrs->source_port | (__u32)hdrs->destination_port << 16,
				      clock_now(), hdrs->event);
}

/*
 * Returns the verdict for a packet that matches no local port. Usually that is VERDICT_NO_SERVICE, which passes the
 * packet to the kernel.
 *
 * A known server's reply, however, may belong to a connection that is still being copied to this director. The kernel's
 * stack, or with NAT the client, would respond with a reset and so end the connection at the server. Such a reply is
 * dropped instead.
 */
static __always_inline __u32 fnat_unknown_lport_verdict(struct packet *pkt)
{
	bool in_range = lport_is_in_range(bpf_ntohs(pkt->destination_port));

	if (!(migrate_in_progress() || (in_range && sync_is_enabled())) ||
	    (pkt->event == EV_SYN && !pkt->is_syn_ack) || !nat_source_endpoint(pkt) ||
	    !nat_is_known_server(pkt->family))
		return VERDICT_NO_SERVICE;
	if (!migrate_in_progress())
		return fnat_reply_awaits_sync() && !route_is_transit(pkt) ? VERDICT_AWAITED
									  : VERDICT_NO_SERVICE;
	return in_range || route_is_transit(pkt) ? VERDICT_CONTENDED : VERDICT_NO_SERVICE;
}

/*
 * Returns whether a full-NAT reply responds to a SYN that redispatch is tracking. Redispatch sends a SYN to another
 * server if the first one refuses or ignores it (redispatch_reply.h).
 */
__noinline int fnat_reply_matches_handshake(CTX_TYPE *ctx, struct conn_request *req,
					    struct local_port *lport)
{
	if (!req || !lport || real_is_synproxy_nat(lport->real_idx))
		return 0;
	redispatch_read_reply(ctx, req, lport);
	if (!req->reply_state)
		return 0;
	req->reply_state = SYN_REPLY_NONE;
	flow_set_service(&req->flow, real_service_idx(lport->real_idx));
	return redispatch_match_reply(req, lport->real_idx) && nat_find_vip(lport->real_idx);
}

/*
 * Returns whether redispatch withholds this reply from the client, as it does with a refusal or a late SYN-ACK. Replies
 * of NAT behind a SYN proxy are skipped, because nat_handle_reply() has already checked them.
 */
static __always_inline bool fnat_reply_is_withheld(CTX_TYPE *ctx, struct conn_request *req,
						   struct local_port *lport)
{
	return fnat_reply_matches_handshake(ctx, req, lport) &&
	       redispatch_filter_reply(req, lport->real_idx);
}

/*
 * Returns whether the TCP connection on this local port has no entry, or has been closed and idle for more than half a
 * second. A peer may have assigned the port again since then. If the server's segments went to the port's previous
 * client, that client would reset the new connection.
 */
__noinline int lport_is_outdated(struct local_port *lport)
{
	__u32 now = clock_now(), state;
	struct conn_ref ref = {};
	struct flow flow = {};

	if (!lport || lport->protocol != IPPROTO_TCP || real_is_synproxy_nat(lport->real_idx))
		return 0;
	lport_get_flow(&flow, lport, READ_ONCE(lport->key));
	if (!conn_find_ref(&flow, &ref))
		return 1;
	state = conn_state(READ_ONCE(ref.conn->meta));
	return (state == ST_TIME_WAIT || state == ST_CLOSE) &&
	       (__s32)(now - READ_ONCE(ref.conn->last_seen)) > (__s32)config.half_second;
}

/*
 * Returns VERDICT_CONTINUE, or drops a server's segment to an outdated local port while a peer may still send the
 * port's new connection.
 */
static __always_inline __u32 fnat_check_outdated_lport(struct local_port *lport)
{
	if (!sync_is_enabled() || !(migrate_in_progress() || sync_peers_are_opening(clock_now())) ||
	    !lport_is_outdated(lport))
		return VERDICT_CONTINUE;
	return migrate_in_progress()	  ? VERDICT_CONTENDED
	       : fnat_reply_awaits_sync() ? VERDICT_AWAITED
					  : VERDICT_CONTINUE;
}

/*
 * Returns whether the client of this TCP port has connected to the same server again, from another local port. The
 * server may still retransmit the FIN or SYN-ACK of the old connection. Both connections have the same key, so such a
 * segment would change the state of the new one, and the client could accept the wrong SYN-ACK.
 *
 * An entry without a port does not count, because another CPU may just be moving it. A connection to another server
 * counts if `any_server` is set.
 */
__noinline int lport_is_superseded(struct local_port *lport, __u32 any_server)
{
	struct conn_lport conn_lport;
	struct conn_ref ref = {};
	struct flow flow = {};

	if (!lport || lport->protocol != IPPROTO_TCP)
		return 0;
	lport_get_flow(&flow, lport, READ_ONCE(lport->key));
	if (!conn_find_ref(&flow, &ref))
		return 0;
	conn_lport = conn_lport_read(ref.conn_lport);
	return (READ_ONCE(ref.conn->meta) & REAL_MASK) != lport->real_idx ? any_server
	       : conn_lport.owner_tag == ref.owner_tag && !conn_lport_is(&conn_lport, lport);
}

/*
 * Finds the connection of a reply to this local port, and updates the states of the entry and the port. Returns
 * VERDICT_CONTINUE, or the reply's verdict. On success, `pkt` has the server and the service, and nat_lookup_scratch()
 * has the client and the VIP.
 *
 * Replies take no lock, so the port's key is checked again after the client has been read.
 */
static __always_inline __u32 fnat_find_reply_conn(struct packet *pkt, struct local_port *lport)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct conn_request *req = conn_request_scratch();
	__u64 key = READ_ONCE(lport->key);
	__u32 real_idx = lport->real_idx, service_idx, verdict;
	struct real *real;

	if (!nat || !req)
		return VERDICT_BROKEN;
	__builtin_memset(nat, 0, sizeof(*nat));
	nat->key.client = lport->client;
	nat->key.client_port = key >> 32;
	nat->key.server_port = pkt->source_port;
	nat->key.protocol = pkt->protocol;
	if (!lport_recheck_key(lport, key))
		return VERDICT_CONTENDED; /* another CPU has just assigned the port to another flow */
	verdict = fnat_check_outdated_lport(lport);
	if (verdict != VERDICT_CONTINUE)
		return verdict;
	if (server_cookie_is_stale_synack(pkt->ctx, lport) || !lport_admit_reply(pkt->ctx, lport))
		return VERDICT_UNSOLICITED;
	*req = (struct conn_request){
		.event = pkt->event,
		.protocol = pkt->protocol,
		.side = SIDE_SERVER,
	};
	service_idx = real_service_idx(real_idx);
	flow_init(&req->flow, svc_family(service_idx), &nat->key.client, nat->key.client_port, 0,
		  clock_now());
	if (config.features & FEATURE_REDISPATCH && fnat_reply_is_withheld(pkt->ctx, req, lport))
		return nat_withhold_reply(pkt, req, real_idx);
	/* This comes after redispatch, which may have moved the entry back to this port. */
	if (lport_is_superseded(lport, false))
		return VERDICT_UNSOLICITED;
	if (!nat_match_reply(req, real_idx, service_idx))
		return migrate_in_progress() ? VERDICT_CONTENDED : VERDICT_NO_CONNECTION;
	if (req->should_promote)
		conn_promote(req);
	real = TABLE_AT(reals, real_idx);
	if (!real)
		return VERDICT_BROKEN;
	pkt->real_idx = real_idx;
	pkt->real = real;
	pkt->service_idx = service_idx;
	fnat_track_server_close(pkt->ctx, lport);
	return VERDICT_CONTINUE;
}

/*
 * Stores in xlat_scratch() the new addresses and ports of a request to a server of the other address family. Returns
 * true on success.
 */
static __always_inline bool xlat_init_request(struct fnat_request *fnat,
					      const struct address *local)
{
	struct xlat *xlat = xlat_scratch();
	__u32 real_idx = fnat->real_idx;
	struct real *real = TABLE_AT(reals, real_idx);

	if (!xlat || !real)
		return false;
	xlat->source = *local;
	xlat->destination = real->address;
	xlat->source_port = fnat->port;
	xlat->destination_port = fnat->server_port;
	xlat->family = real->family;
	return true;
}

/*
 * Updates the request's offsets and lengths after its IP header has been translated. `family` is the packet's original
 * family.
 */
static __always_inline void xlat_update_offsets(struct fnat_request *fnat, __u32 family)
{
	__u32 growth = family == FAMILY_IPV6 ? -XLAT_HEADER_GROWTH : XLAT_HEADER_GROWTH;

	fnat->l4 += growth;
	fnat->header_len += growth;
	fnat->ip_bytes += growth;
	if (fnat->frag_mtu)
		fnat->frag_mtu += growth;
}

/*
 * Stores in `xlat` the new addresses and ports of a reply to a client of the other address family: from the VIP to the
 * client.
 */
static __always_inline void xlat_init_reply(struct xlat *xlat, struct nat_lookup *nat, __u32 family)
{
	xlat->source = nat->vip.address;
	xlat->destination = nat->key.client;
	xlat->source_port = nat->vip.port;
	xlat->destination_port = nat->key.client_port;
	xlat->family = family;
}

/*
 * Prepares the translation of a reply, and looks up its route to the client. Returns the verdict of
 * xlat_route_to_client().
 */
static __always_inline __u32 xlat_route_reply(struct packet *pkt, struct nat_lookup *nat)
{
	struct xlat *xlat = xlat_scratch();

	if (!xlat)
		return VERDICT_BROKEN;
	xlat_init_reply(xlat, nat, pkt_is_ipv6(pkt) ? FAMILY_IPV4 : FAMILY_IPV6);
	xlat->protocol = pkt->protocol;
	return xlat_route_to_client(pkt->ctx, pkt->ingress,
				    pkt->gso_size ? pkt->gso_size + pkt->header_len
						  : pkt->ip_bytes);
}

/*
 * Rewrites a reply's destination address in the IP header: to the client, or back to the local address to undo that.
 * The hook then rewrites the port and the TCP or UDP checksum.
 */
static __always_inline void fnat_rewrite_destination(struct packet *pkt, struct address *address,
						     __u16 port)
{
	pkt->nat = NAT_DESTINATION;
	pkt->old_port = pkt->destination_port;
	pkt->new_port = port;
	pkt->destination_port = port;
	if (pkt_is_ipv6(pkt)) {
		pkt->new_address6 = address;
		rewrite_address6(pkt, &pkt->ip6->daddr);
		return;
	}
	pkt->old_address = pkt->ip->daddr;
	pkt->new_address = address->word[0];
	rewrite_address4(pkt, &pkt->ip->daddr);
}

/*
 * Stores the VIP and its port in `pkt` as the reply's new source. From here on, the packet is handled like a reply of
 * plain NAT.
 */
static __always_inline void fnat_set_vip_source(struct packet *pkt, struct nat_lookup *nat)
{
	pkt->new_address6 = &nat->vip.address;
	pkt->new_address = nat->vip.address.word[0];
	pkt->new_port = nat->vip.port;
	if (frag_is_first(pkt))
		frag_track_first(pkt, NAT_SOURCE);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fnat: requests get a source of ours, replies their client back.
 *
 * in:       a request that NAT has made ready for its server; a packet that is for nobody else here
 * out:      the packet from a local address and port; or to the client, as a reply of NAT
 * maps:     outgoings; those of lport_assign and nat_reply
 * verdicts: no_port, no_service (no reply of ours), no_connection, unsolicited, contended, awaited
 *
 * To the stages before, full NAT is NAT. What they send goes through PROGRAM_FNAT_REQUEST at last, which changes its
 * source; what nobody wants comes to PROGRAM_FNAT_REPLY, which looks whose port it is for. So packets of others pay
 * nothing for it.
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
#include "../packet/rewrite.h"
#include "../packet/tcp_adjust.h"
#include "../packet/trace.h"

/*
 * The SYN proxy takes a server's SYN-ACK for a repetition until a side has ended the connection. That end may never
 * have passed here, as in a takeover. So if the packet of parsed_headers_scratch() accepts another SYN than the original one, that
 * SYN counts as the client's reset.
 */
__noinline int synproxy_detect_missed_close(CTX_TYPE *ctx, struct local_port *lport)
{
	struct synproxy_port *proxy =
		lport && !lport_either_closed(lport) ? synproxy_port_of(lport) : NULL;
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct tcphdr *tcp;

	if (!hdrs || !proxy || !(proxy->state & SYNPROXY_OTHER_SYN) ||
	    server_cookie_is_stale_synack(ctx, lport))
		return 0;
	tcp = tcp_header_at(ctx, hdrs->l4);
	/* The end lies below the new SYN, so that no acknowledgement of the new connection matches it. */
	if (tcp && tcp->ack && bpf_ntohl(tcp->ack_seq) != proxy->original_first_seq)
		lport_on_client_close(lport, bpf_ntohl(tcp->ack_seq) - 3, clock_now());
	return 0;
}

/* Is the server's packet its answer to a SYN of the SYN proxy, and no refusal? */
static __always_inline bool synproxy_is_server_response(struct local_port *lport, __u32 event)
{
	struct synproxy_port *proxy =
		lport && (event == EV_SYN || event == EV_ACK) ? synproxy_port_of(lport) : NULL;

	return proxy && !lport_either_closed(lport) &&
	       (event == EV_SYN || synproxy_get_state(proxy) != SYNPROXY_OPEN);
}

/* Notes what the server's packet, that of parsed_headers_scratch(), says of the connection's end. */
__noinline int fnat_track_server_close(struct local_port *lport)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();

	if (!lport || !hdrs || hdrs->protocol != IPPROTO_TCP)
		return 0;
	if (hdrs->event == EV_FIN || hdrs->event == EV_RST)
		lport_on_server_close(lport);
	if (hdrs->event == EV_SYN && lport_either_closed(lport))
		synproxy_reopen(lport, synproxy_port_of(lport));
	return 0;
}

/*
 * Writes down where the packet goes, for the program that changes its source. 0: its server has no full NAT. Numbers
 * only: the stack of the stages has no room for more.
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

/* Counts and traces a packet that is sent on, unless full NAT has yet to decide about it: fnat_finish_request(). */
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

/* Is PROGRAM_FNAT_REQUEST next? */
__noinline int fnat_consume_prepared(void)
{
	struct fnat_request *fnat = fnat_request_scratch();

	if (!fnat || !fnat->prepared)
		return 0;
	fnat->prepared = 0;
	return 1;
}

/* Sets the pointers to headers whose places are known; 0: the packet has become shorter. */
static __always_inline bool pkt_set_pointers(struct packet *pkt, __u32 l3, __u32 l4)
{
	pkt->eth = pkt->data;
	pkt->ip = pkt->data + (l3 & 0x1f);
	pkt->ip6 = pkt->data + (l3 & 0x1f);
	pkt->l4 = pkt->data + (l4 & 0x1ff);
	return (void *)(pkt->eth + 1) <= pkt->data_end &&
	       (pkt_is_ipv6(pkt) ? (void *)(pkt->ip6 + 1) : (void *)(pkt->ip + 1)) <=
		       pkt->data_end &&
	       pkt->l4 + sizeof(struct udphdr) <= pkt->data_end;
}

/* The same packet again, whose pointers a helper has voided; 0: it has become shorter. */
static __always_inline bool pkt_reload_pointers(struct packet *pkt)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	CTX_TYPE *ctx = pkt->ctx;

	pkt->data = (void *)(long)ctx->data;
	pkt->data_end = (void *)(long)ctx->data_end;
	OPTIMIZER_HIDE_VAR(pkt->data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(pkt->data_end);
	return hdrs && pkt_set_pointers(pkt, hdrs->l3, hdrs->l4);
}

static __always_inline __u32 pkt_l4_offset(void)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();

	return hdrs ? hdrs->l4 : 0;
}

/* Is the server of the packet's family? */
static __always_inline bool fnat_is_same_family(struct fnat_request *fnat, __u32 family)
{
	__u32 real_idx = fnat->real_idx;
	struct real *real = TABLE_AT(reals, real_idx);

	return !real || real->family == family;
}

/* The clients' family. */
static __always_inline __u32 svc_family(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);

	return service ? service->family : 0;
}

/* The port that the stages have sent the packet to. */
static __always_inline __u16 fnat_read_server_port(CTX_TYPE *ctx, __u32 l4)
{
	__u16 *ports = (void *)(long)ctx->data + (l4 & 0x1ff);

	return (void *)(ports + 2) <= (void *)(long)ctx->data_end ? ports[1] : 0;
}

/* The packet again, in another program; 0: it has become shorter. */
static __always_inline bool fnat_restore_packet(struct packet *pkt, struct fnat_request *fnat)
{
	pkt->header_len = fnat->header_len;
	pkt->ip_bytes = fnat->ip_bytes;
	pkt->protocol = fnat->protocol;
	return pkt_set_pointers(pkt, fnat->l3, fnat->l4);
}

/* Linux begins the options of a SYN with MSS, SACK and timestamps. Reading these is faster than walking them. */
static __always_inline bool fnat_read_common_syn(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct tcphdr *tcp = tcp_header_at(ctx, fnat->l4);
	__u8 *option = (__u8 *)(tcp + 1);

	if (!tcp || tcp->doff != 10 || (void *)(option + 20) > (void *)(long)ctx->data_end ||
	    *(__u16 *)option != bpf_htons(TCP_OPTION_MSS << 8 | 4) ||
	    load_u32(option + 4) != bpf_htonl(0x0402080a))
		return false;
	fnat->seq = bpf_ntohl(tcp->seq);
	fnat->tsval = bpf_ntohl(load_u32(option + 8));
	return true;
}

/* Reads the numbers of a SYN, by which its port may go on, and of a reset. */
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
		fnat->event = EV_SYN; /* to its server */
	if (fnat->event != EV_SYN && fnat->event != EV_RST)
		return;
	adj = !verified && fnat_read_common_syn(ctx, fnat) ? NULL : tcp_read_header(ctx, fnat->l4);
	if (!adj)
		return;
	fnat->seq = verified && auth ? auth->first_seq - 1 : adj->seq;
	fnat->tsval = adj->tsval;
}

/* Makes the numbers those that the server counts by. What the checksum changes by; 0: nothing. */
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

/* Makes the numbers those that the client counts by, or again those of the server; likewise. */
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

/* Has the server still to answer the SYN that is sent in place of the client's? */
static __always_inline bool synproxy_is_connecting(struct fnat_request *fnat)
{
	struct synproxy_port *proxy = fnat->addr_flags & LPORT_SYNPROXY
					      ? TABLE_AT(proxied_ports, fnat->lport_slot)
					      : NULL;

	return fnat->l4 && synproxy_get_state(proxy) == SYNPROXY_WAITING && fnat->event != EV_RST;
}

/*
 * The address that the packet leaves with; 0: there is none, also for ESP and AH, whose answers nobody could tell
 * apart. Key exchange notices the other address, and puts them into UDP (RFC 7296, 2.23).
 */
static __always_inline struct address *fnat_select_source(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct local_port *lport;

	fnat->drop_verdict = VERDICT_NO_PORT;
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
	fnat->port = fnat->flow.key >> 32;
	return &lport->client;
}

/* Counts and traces a request, once: the stages leave that to the programs of full NAT, which may still drop it. */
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

/* Changes the address; the hook does the rest. */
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

/* The port of any reply that these programs are for. */
static __always_inline struct local_port *fnat_find_reply_lport(struct packet *pkt)
{
	return lport_lookup_reply(pkt) ?: synproxy_nat_saved_lport(pkt);
}

/* Is the endpoint of endpoint_scratch() that of a server whose replies come through here? */
__noinline int fnat_is_known_server(__u32 family)
{
	struct endpoint *ep = endpoint_scratch();

#pragma nounroll
	for (__u32 kind = SERVERS_EXACT; kind < SERVERS_KINDS; kind++)
		if (nat_first_real_of_kind(ep, family, kind))
			return 1;
	return 0;
}

/* Is it one of the ports that full NAT gives out? This machine's own connections have those of the gap. */
static __always_inline bool lport_is_in_range(__u32 port)
{
	return port >= config.lport_first && port - config.lport_gap_start >= config.lport_gap_size;
}

/* Does the segment of parsed_headers_scratch(), a server's to a local port without a connection, wait for a record? */
__noinline int fnat_reply_awaits_sync(void)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();

	if (!hdrs || hdrs->protocol != IPPROTO_TCP || hdrs->event == EV_SYN || !sync_is_enabled())
		return 0;
	return sync_reply_should_wait(hdrs->source_port | (__u32)hdrs->destination_port << 16,
				      clock_now(), hdrs->event);
}

/*
 * The verdict for a packet to a port that nobody has. A server's reply may belong to a connection that is on its way
 * here, and the stack, or the client of NAT, would reset the server.
 */
static __always_inline __u32 fnat_unknown_lport_verdict(struct packet *pkt)
{
	bool in_range = lport_is_in_range(bpf_ntohs(pkt->destination_port));

	if (!(migrate_in_progress() || (in_range && sync_is_enabled())) ||
	    (pkt->event == EV_SYN && !pkt->is_syn_ack) || !nat_source_endpoint(pkt) ||
	    !fnat_is_known_server(pkt->family))
		return VERDICT_NO_SERVICE;
	if (!migrate_in_progress())
		return fnat_reply_awaits_sync() && !route_is_transit(pkt) ? VERDICT_AWAITED
									  : VERDICT_NO_SERVICE;
	return in_range || route_is_transit(pkt) ? VERDICT_CONTENDED : VERDICT_NO_SERVICE;
}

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

/* Is the packet to this port an answer that redispatch withholds? NAT's was screened by nat_handle_reply(). */
static __always_inline bool fnat_reply_is_withheld(CTX_TYPE *ctx, struct conn_request *req,
						   struct local_port *lport)
{
	return fnat_reply_matches_handshake(ctx, req, lport) &&
	       redispatch_filter_reply(req, lport->real_idx);
}

/*
 * Has the port's connection been over for a while? A peer may have given the port out again, and its last client would
 * reset the new one's server.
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

/* VERDICT_CONTINUE, or the verdict for a server's segment that may belong to a connection on its way here. */
static __always_inline __u32 fnat_check_outdated_lport(struct local_port *lport)
{
	if (!sync_is_enabled() || !(migrate_in_progress() || sync_peers_are_opening(clock_now())) ||
	    !lport_is_outdated(lport))
		return VERDICT_CONTINUE;
	return migrate_in_progress()	  ? VERDICT_CONTENDED
	       : fnat_reply_awaits_sync() ? VERDICT_AWAITED
					  : VERDICT_CONTINUE;
}

/* Finds the client's connection: VERDICT_CONTINUE or the verdict. The client is in nat_lookup_scratch(). */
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
		return VERDICT_CONTENDED; /* the port has just got another flow */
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
	fnat_track_server_close(lport);
	return VERDICT_CONTINUE;
}

/* Both ends of a request to a server of the other family. */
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

/* The packet has had the other family's header since. */
static __always_inline void xlat_update_offsets(struct fnat_request *fnat, __u32 family)
{
	__u32 growth = family == FAMILY_IPV6 ? -XLAT_HEADER_GROWTH : XLAT_HEADER_GROWTH;

	fnat->l4 += growth;
	fnat->header_len += growth;
	fnat->ip_bytes += growth;
	if (fnat->frag_mtu)
		fnat->frag_mtu += growth;
}

/* The same of its reply. */
static __always_inline void xlat_init_reply(struct xlat *xlat, struct nat_lookup *nat, __u32 family)
{
	xlat->source = nat->vip.address;
	xlat->destination = nat->key.client;
	xlat->source_port = nat->vip.port;
	xlat->destination_port = nat->key.client_port;
	xlat->family = family;
}

/* And the way to the client: the verdict as of xlat_route_to_client(). */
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

/* Changes where the packet goes: to the client, or back to the local address. The hook does the rest. */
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

/* From here on it is a reply of NAT. */
static __always_inline void fnat_set_vip_source(struct packet *pkt, struct nat_lookup *nat)
{
	pkt->new_address6 = &nat->vip.address;
	pkt->new_address = nat->vip.address.word[0];
	pkt->new_port = nat->vip.port;
	if (frag_is_first(pkt))
		frag_track_first(pkt, NAT_SOURCE);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The SYN proxy's programs that both hooks have. The hook defines what differs: ctx_replace_packet, ctx_tail_call (a tail
 * call), ctx_finish, ctx_send_to_server, and ctx_synproxy_csum_is_complete.
 */
#ifndef SLUICE_SYNPROXY_PROGRAMS_H
#define SLUICE_SYNPROXY_PROGRAMS_H

#include "../datapath/synproxy/stale_entry.h"
#include "../datapath/synproxy/synproxy.h"
#include "../datapath/packet/trace.h"

/* Sends the frame back to who sent it; 0: it is cut off. */
static __always_inline bool eth_swap_macs(CTX_TYPE *ctx)
{
	__u16 *mac = (void *)(long)ctx->data, word;

	if ((void *)(mac + 7) > (void *)(long)ctx->data_end)
		return false;
#pragma unroll
	for (int i = 0; i < 3; i++) {
		word = mac[i];
		mac[i] = mac[i + 3];
		mac[i + 3] = word;
	}
	return true;
}

/* Does the client that has brought no cookie wait for a record? */
static __always_inline bool synproxy_client_awaits_sync(__u32 event)
{
	struct synproxy_auth *auth = synproxy_auth_scratch();

	return auth && sync_request_should_wait(auth->challenged_key, auth->now, event);
}

/* A client's SYN gets a cookie; its first ACK goes through the stages again if it brings one. */
static __always_inline int synproxy_handle_client(CTX_TYPE *ctx, __u32 family)
{
	struct parsed_headers *hdrs = parse_in_new_program(ctx, family);
	struct tcp_adjust *adj = hdrs ? tcp_read_header(ctx, hdrs->l4) : NULL;
	struct synproxy_packet *spkt = adj ? synproxy_packet_init(ctx, family, hdrs->l3) : NULL;
	__u32 verdict;
	int csum_complete;

	if (!spkt)
		return CTX_ACT_DROP;
	spkt->tcp.source = hdrs->source_port;
	spkt->tcp.dest = hdrs->destination_port;
	if (hdrs->event == EV_SYN && !hdrs->is_syn_ack) {
		csum_complete = ctx_synproxy_csum_is_complete(ctx, spkt, family, hdrs);
		if (!synproxy_build_client_synack(spkt, adj, family, clock_now()) ||
		    !ctx_replace_packet(ctx, spkt, family, hdrs->l3, csum_complete) ||
		    !eth_swap_macs(ctx))
			return CTX_ACT_DROP;
		stats_count(VERDICT_PROXIED);
		trace_end(VERDICT_PROXIED);
		return ctx_send_back(ctx);
	}
	verdict = synproxy_finish_cookie_check(
		spkt, family, hdrs->event == EV_ACK && synproxy_verify_ack(spkt, adj, family));
	if (verdict == VERDICT_CONTINUE) {
		ctx_tail_call(ctx, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
		return CTX_ACT_DROP;
	}
	/* Its connection may be on its way here, and the stack would reset it. */
	if (verdict == VERDICT_NO_CONNECTION && migrate_in_progress())
		verdict = VERDICT_CONTENDED;
	if (verdict == VERDICT_NO_CONNECTION && sync_is_enabled() &&
	    synproxy_client_awaits_sync(hdrs->event))
		verdict = VERDICT_AWAITED;
	trace_end(verdict);
	return ctx_finish(ctx, verdict);
}

/*
 * What a client sends to a server that has not answered yet becomes another SYN. When a connection has been half open
 * for too long, the client is refused, as if by its server.
 */
static __always_inline int synproxy_connect_server(CTX_TYPE *ctx, __u32 family)
{
	struct fnat_request *fnat = fnat_request_scratch();
	struct parsed_headers *hdrs = parse_in_new_program(ctx, family);
	struct local_port *lport = fnat ? TABLE_AT(local_ports, fnat->lport_slot) : NULL;
	struct synproxy_port *proxy = fnat ? TABLE_AT(proxied_ports, fnat->lport_slot) : NULL;
	struct address *local = lport ? lport_source_address(lport) : NULL;
	struct tcp_adjust *adj = fnat ? tcp_read_header(ctx, fnat->l4) : NULL;
	struct synproxy_packet *spkt = adj ? synproxy_packet_init(ctx, family, fnat->l3) : NULL;
	int csum_complete;
	bool timed_out;

	if (!hdrs || !lport || !proxy || !local || !spkt || hdrs->event == EV_SYN)
		return CTX_ACT_DROP;
	csum_complete = ctx_synproxy_csum_is_complete(ctx, spkt, family, hdrs);
	if (family == FAMILY_IPV6)
		*addr_from_in6(&spkt->ip6.saddr) = *local;
	else
		spkt->ip.saddr = local->word[0];
	spkt->tcp.source = fnat->port;
	spkt->tcp.dest = fnat->server_port;
	timed_out = fnat->flow.now - proxy->syn_sent_at > config.timeout[ST_SYN_RECV];
	if (timed_out)
		synproxy_build_refusal(spkt, family, lport);
	else
		synproxy_build_server_syn(spkt, adj->tsval, family, lport, proxy);
	if (!ctx_replace_packet(ctx, spkt, family, fnat->l3, csum_complete))
		return CTX_ACT_DROP;
	if (!timed_out)
		return ctx_send_to_server(ctx, fnat);
	ctx_tail_call(ctx, PROGRAM_FNAT_REPLY + (family == FAMILY_IPV6));
	return CTX_ACT_DROP;
}

#endif

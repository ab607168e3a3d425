/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The SYN proxy's programs that both hooks have. The hook defines what differs: hook_put, hook_call (a tail
 * call), hook_end, hook_send_on, and is_complete.
 */
#ifndef SLUICE_HOOK_SYN_PROXY_H
#define SLUICE_HOOK_SYN_PROXY_H

#include "../stages/stale_entry.h"
#include "../stages/syn_proxy.h"
#include "../stages/trace.h"

/* Sends the frame back to who sent it; 0: it is cut off. */
static __always_inline int swap_macs(HOOK_CTX *ctx)
{
	__u16 *mac = (void *)(long)ctx->data, word;

	if ((void *)(mac + 7) > (void *)(long)ctx->data_end)
		return 0;
#pragma unroll
	for (int i = 0; i < 3; i++) {
		word = mac[i];
		mac[i] = mac[i + 3];
		mac[i + 3] = word;
	}
	return 1;
}

/* Does the client that has brought no cookie wait for a record? */
static __always_inline int is_asked_client_early(__u32 event)
{
	struct proof *proof = proof_space();

	return proof && is_request_early(proof->asked, proof->now, event);
}

/* A client's SYN gets a cookie; its first ACK goes through the stages again if it brings one. */
static __always_inline int hook_cookie(HOOK_CTX *ctx, __u32 family)
{
	struct headers *h = parse_again(ctx, family);
	struct segment *s = h ? read_segment(ctx, h->l4) : 0;
	struct draft *d = s ? begin_draft(ctx, family, h->l3) : 0;
	__u32 verdict;
	int complete;

	if (!d)
		return HOOK_DROP;
	d->tcp.source = h->source_port;
	d->tcp.dest = h->destination_port;
	if (h->event == EV_SYN && !h->answers) {
		complete = is_complete(ctx, d, family, h);
		if (!answer_syn(d, s, family, clock_now()) || !hook_put(ctx, d, family, h->l3, complete) ||
		    !swap_macs(ctx))
			return HOOK_DROP;
		count(VERDICT_PROXIED);
		trace_end(VERDICT_PROXIED);
		return hook_back(ctx);
	}
	verdict = finish_cookie_check(d, family, h->event == EV_ACK && accept_cookie(d, s, family));
	if (verdict == STAGE_OK) {
		hook_call(ctx, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
		return HOOK_DROP;
	}
	/* Its connection may be on its way here, and the stack would reset it. */
	if (verdict == VERDICT_NO_CONNECTION && is_migrating())
		verdict = VERDICT_CONTENDED;
	if (verdict == VERDICT_NO_CONNECTION && is_synced() && is_asked_client_early(h->event))
		verdict = VERDICT_AWAITED;
	trace_end(verdict);
	return hook_end(ctx, verdict);
}

/*
 * What a client sends to a server that has not answered yet becomes another SYN. When a connection has been half open
 * for too long, the client is refused, as if by its server.
 */
static __always_inline int hook_call_server(HOOK_CTX *ctx, __u32 family)
{
	struct outgoing *g = outgoing_space();
	struct headers *h = parse_again(ctx, family);
	struct local_port *at = g ? AT(local_ports, g->place) : 0;
	struct proxied_port *proxied = g ? AT(proxied_ports, g->place) : 0;
	struct address *local = at ? seen_address(at) : 0;
	struct segment *s = g ? read_segment(ctx, g->l4) : 0;
	struct draft *d = s ? begin_draft(ctx, family, g->l3) : 0;
	int complete, late;

	if (!h || !at || !proxied || !local || !d || h->event == EV_SYN)
		return HOOK_DROP;
	complete = is_complete(ctx, d, family, h);
	if (family == FAMILY_IPV6)
		*address_of(&d->ip6.saddr) = *local;
	else
		d->ip.saddr = local->word[0];
	d->tcp.source = g->port;
	d->tcp.dest = g->server_port;
	late = g->flow.now - proxied->since > config.timeout[ST_SYN_RECV];
	if (late)
		refuse(d, family, at);
	else
		call_server(d, s->stamped, family, at, proxied);
	if (!hook_put(ctx, d, family, g->l3, complete))
		return HOOK_DROP;
	if (!late)
		return hook_send_on(ctx, g);
	hook_call(ctx, PROGRAM_RETURN + (family == FAMILY_IPV6));
	return HOOK_DROP;
}

#endif

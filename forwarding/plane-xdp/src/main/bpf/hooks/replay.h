/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Turns a withheld reset into the client's SYN, which goes through the stages as if the client had repeated it. Where
 * that cannot be done the reset is dropped, and the client does. The hook defines the same as for syn_proxy.h.
 */
#ifndef SLUICE_HOOK_REPLAY_H
#define SLUICE_HOOK_REPLAY_H

#include "../stages/syn_proxy.h"

/* Would the stages take the SYN for its service here? A mark's rules may name the clients' device. */
static __always_inline int can_replay(HOOK_CTX *ctx, struct replay *r, __u32 family)
{
	struct service *service = AT(services, r->syn.key >> SERVICE_SHIFT);

	return r->syn.flags && service && service->family == family && !service->mark && !hook_leaves(ctx);
}

static __always_inline void write_syn(struct draft *d, struct replay *r, __u32 family)
{
	if (family == FAMILY_IPV6) {
		*address_of(&d->ip6.saddr) = r->client;
		*address_of(&d->ip6.daddr) = r->vip.address;
	} else {
		d->ip.saddr = r->client.word[0];
		d->ip.daddr = r->vip.address.word[0];
	}
	d->tcp.source = r->syn.key >> 32;
	d->tcp.dest = r->vip.port;
	d->tcp.seq = bpf_htonl(r->syn.first);
	tcp_flag_word(&d->tcp) = r->syn.flags;
#pragma unroll
	for (int i = 0; i < OPTION_WORDS; i++)
		if (sizeof(d->tcp) / 4 + i < d->tcp.doff)
			d->option[i] = r->syn.option[i];
}

static __always_inline int hook_replay(HOOK_CTX *ctx, __u32 family)
{
	struct replay *r = replay_space();
	struct headers *h;
	struct draft *d;
	int complete = 0;

	conclude(VERDICT_WITHHELD);
	if (!r)
		return HOOK_DROP;
	h = can_replay(ctx, r, family) ? parse_again(ctx, family) : 0;
	d = h ? begin_draft(ctx, family, h->l3) : 0;
	if (d) {
		complete = is_complete(ctx, d, family, h);
		write_syn(d, r, family);
	}
	r->syn.flags = 0;
	if (d && hook_put(ctx, d, family, h->l3, complete))
		hook_call(ctx, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	return HOOK_DROP;
}

#endif

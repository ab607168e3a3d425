/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * syn_replay: retries a refused connection on another server at once, without waiting for the client to retransmit its
 * SYN. It is part of redispatch, which moves a failing handshake to another server (docs/development/redispatch.md).
 *
 * Example: a NAT server responds to a SYN with a reset, because its process has died. The slow path withholds the reset
 * from the client (VERDICT_WITHHELD), copies the saved header of the client's SYN into the per-CPU struct syn_replay,
 * and tail-calls PROGRAM_SYN_REPLAY. A BPF program cannot create a packet, so syn_replay_run() overwrites the reset
 * with that SYN and tail-calls the slow path. The slow path treats the SYN as a retransmission, and sends it to another
 * server.
 *
 * If the SYN cannot be rebuilt, the reset is only dropped, and the client's own retransmission moves the connection.
 *
 * Both hooks (XDP and tc) include this file, and define the same ctx_ functions as for synproxy_programs.h. The SYN is
 * assembled in `spkt`, the SYN proxy's buffer for building a TCP packet.
 */
#ifndef SLUICE_SYN_REPLAY_H
#define SLUICE_SYN_REPLAY_H

#include "../datapath/synproxy/synproxy.h"

/*
 * Returns whether a SYN was saved, and whether the slow path would match it to its service at this device and hook. A
 * firewall mark's service is excluded, because its rules may name the clients' device, and the reset has arrived on the
 * server's device.
 */
static __always_inline bool syn_replay_is_possible(CTX_TYPE *ctx, struct syn_replay *replay,
						   __u32 family)
{
	struct service *service = TABLE_AT(services, replay->syn.key >> SERVICE_SHIFT);

	return replay->syn.tcp_flag_word && service && service->family == family &&
	       !service->mark && !ctx_is_egress(ctx);
}

/* Writes the addresses, ports, sequence number, flags and options of the saved SYN into spkt. */
static __always_inline void syn_replay_build(struct synproxy_packet *spkt,
					     struct syn_replay *replay, __u32 family)
{
	if (family == FAMILY_IPV6) {
		*addr_from_in6(&spkt->ip6.saddr) = replay->client;
		*addr_from_in6(&spkt->ip6.daddr) = replay->vip.address;
	} else {
		spkt->ip.saddr = replay->client.word[0];
		spkt->ip.daddr = replay->vip.address.word[0];
	}
	spkt->tcp.source = replay->syn.key >> 32;
	spkt->tcp.dest = replay->vip.port;
	spkt->tcp.seq = bpf_htonl(replay->syn.syn_seq);
	tcp_flag_word(&spkt->tcp) = replay->syn.tcp_flag_word;
#pragma unroll
	for (int i = 0; i < OPTION_WORDS; i++)
		if (sizeof(spkt->tcp) / 4 + i < spkt->tcp.doff)
			spkt->option[i] = replay->syn.option[i];
}

/*
 * The body of PROGRAM_SYN_REPLAY. Counts the withheld packet, replaces it with the client's SYN, and tail-calls the
 * slow path. Returns CTX_ACT_DROP if that is not possible.
 */
static __always_inline int syn_replay_run(CTX_TYPE *ctx, __u32 family)
{
	struct syn_replay *replay = syn_replay_scratch();
	struct parsed_headers *hdrs;
	struct synproxy_packet *spkt;
	int csum_complete = 0;

	pkt_finish(VERDICT_WITHHELD);
	if (!replay)
		return CTX_ACT_DROP;
	hdrs = syn_replay_is_possible(ctx, replay, family) ? parse_in_new_program(ctx, family)
							   : NULL;
	spkt = hdrs ? synproxy_packet_init(ctx, family, hdrs->l3) : NULL;
	if (spkt) {
		csum_complete = ctx_synproxy_csum_is_complete(ctx, spkt, family, hdrs);
		syn_replay_build(spkt, replay, family);
	}
	/* A flag word of 0 means that no SYN is saved, so this SYN is replayed only once. */
	replay->syn.tcp_flag_word = 0;
	if (spkt && ctx_replace_packet(ctx, spkt, family, hdrs->l3, csum_complete))
		ctx_tail_call(ctx, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	return CTX_ACT_DROP;
}

#endif

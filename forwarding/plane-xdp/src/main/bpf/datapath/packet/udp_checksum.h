/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * udp_checksum: a checksum for a datagram that has none, as IPVS gives it one when it translates it.
 *
 * in:       the hook's context; where UDP begins, its length, its addresses
 * out:      the checksum; 0: it stays without, as it is longer than what is read, or in fragments
 * maps:     none but sip.h's space
 * verdicts: none
 */
#ifndef SLUICE_UDP_CHECKSUM_H
#define SLUICE_UDP_CHECKSUM_H

#include "../service/sip.h"
#include "encap.h"

__noinline int udp_compute_checksum(CTX_TYPE *ctx, __u32 offset, __u32 bytes, __u32 from, __u32 to)
{
	struct sip_message *msg = sip_scratch();
	__u64 sum = (__u64)from + to + bpf_htons(bytes) + bpf_htons(IPPROTO_UDP);
	__u16 check;

	if (!msg || bytes > MAX_SIP_BYTES ||
	    ctx_load_bytes(ctx, offset, msg->text, MAX_SIP_BYTES) < bytes)
		return 0;
	for (__u32 i = 0; i < 3; i++)
		msg->text[(bytes + i) & (SIP_BUFFER_SIZE - 1)] = 0;
#pragma nounroll
	for (__u32 i = 0; i < MAX_SIP_BYTES; i += 4) {
		if (i >= bytes)
			break;
		sum += *(__u32 *)(msg->text + i);
	}
	check = ~csum_fold(sum);
	return check ?: 0xffff;
}

/*
 * How long the packet's datagram is, whose addresses are as they shall be, when it has no checksum
 * and gets one; else 0. IPv6 has always one.
 */
static __always_inline __u32 udp_len_without_checksum(struct packet *pkt)
{
	__u16 *check = pkt->l4 + 6;

	if (pkt_is_ipv6(pkt) || pkt->protocol != IPPROTO_UDP || pkt->gso_size)
		return 0;
	if ((void *)(check + 1) > pkt->data_end || *check ||
	    pkt->ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS))
		return 0;
	return pkt->ip_bytes - pkt->header_len + sizeof(struct udphdr);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * udp_checksum: computes a checksum for an IPv4 UDP datagram that arrived without one.
 *
 * Over IPv4, a sender may leave the UDP checksum 0. IPVS gives such a datagram a checksum when it applies NAT, and this
 * file does the same. An incremental update is impossible, so the whole datagram is copied to a per-CPU buffer and
 * summed. Both hooks do that while they rewrite the ports (hooks/tc_write.h, hooks/xdp_write.h). A datagram stays
 * without a checksum if it is fragmented, or longer than MAX_SIP_BYTES.
 *
 * in:       the hook's context; the offset, the length and the translated addresses of the datagram
 * out:      the checksum, or 0 if the datagram stays without one
 * maps:     sips (the buffer of sip.h, borrowed as working memory)
 * verdicts: none
 */
#ifndef SLUICE_UDP_CHECKSUM_H
#define SLUICE_UDP_CHECKSUM_H

#include "../service/sip.h"
#include "encap.h"

/*
 * Returns the checksum of the UDP datagram of `bytes` bytes at `offset`, with the source address `from` and the
 * destination address `to`. Returns 0 if the datagram is too long or cannot be read.
 */
__noinline int udp_compute_checksum(CTX_TYPE *ctx, __u32 offset, __u32 bytes, __u32 from, __u32 to)
{
	struct sip_message *msg = sip_scratch();
	__u64 sum = (__u64)from + to + bpf_htons(bytes) + bpf_htons(IPPROTO_UDP);
	__u16 check;

	if (!msg || bytes > MAX_SIP_BYTES ||
	    ctx_load_bytes(ctx, offset, msg->text, MAX_SIP_BYTES) < bytes)
		return 0;
	/* The sum is taken over 32-bit words, so the last word is padded with zeros. */
	for (__u32 i = 0; i < 3; i++)
		msg->text[(bytes + i) & (SIP_BUFFER_SIZE - 1)] = 0;
#pragma nounroll
	for (__u32 i = 0; i < MAX_SIP_BYTES; i += 4) {
		if (i >= bytes)
			break;
		sum += *(__u32 *)(msg->text + i);
	}
	check = ~csum_fold(sum);
	/* 0 means "no checksum" in UDP, so a checksum of 0 is sent as 0xffff (RFC 768). */
	return check ?: 0xffff;
}

/*
 * Returns the length of the UDP datagram, including its header, if the datagram has no checksum and should get one.
 * Otherwise returns 0. IPv6 datagrams always have a checksum. The caller must already have rewritten the addresses.
 */
static __always_inline __u32 udp_len_without_checksum(struct packet *pkt)
{
	/* The checksum is at byte 6 of the UDP header. */
	__u16 *check = pkt->l4 + 6;

	if (pkt_is_ipv6(pkt) || pkt->protocol != IPPROTO_UDP || pkt->gso_size)
		return 0;
	if ((void *)(check + 1) > pkt->data_end || *check ||
	    pkt->ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS))
		return 0;
	return pkt->ip_bytes - pkt->header_len + sizeof(struct udphdr);
}

#endif

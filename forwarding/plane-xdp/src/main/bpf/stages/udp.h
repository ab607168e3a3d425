/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * udp: a checksum for a datagram that has none, as IPVS gives it one when it translates it.
 *
 * in:       the hook's context; where UDP begins, its length, its addresses
 * out:      the checksum; 0: it stays without, as it is longer than what is read, or in fragments
 * maps:     none but sip.h's space
 * verdicts: none
 */
#ifndef SLUICE_UDP_H
#define SLUICE_UDP_H

#include "sip.h"
#include "tunnel.h"

__noinline int udp_checksum(HOOK_CTX *ctx, __u32 at, __u32 bytes, __u32 from, __u32 to)
{
	struct sip_message *s = sip_space();
	__u64 sum = (__u64)from + to + bpf_htons(bytes) + bpf_htons(IPPROTO_UDP);
	__u16 check;

	if (!s || bytes > SIP_BYTES || hook_read(ctx, at, s->text, SIP_BYTES) < bytes)
		return 0;
	for (__u32 i = 0; i < 3; i++)
		s->text[(bytes + i) & (SIP_SPACE - 1)] = 0;
#pragma nounroll
	for (__u32 i = 0; i < SIP_BYTES; i += 4) {
		if (i >= bytes)
			break;
		sum += *(__u32 *)(s->text + i);
	}
	check = ~carry(sum);
	return check ?: 0xffff;
}

/*
 * How long the packet's datagram is, whose addresses are as they shall be, when it has no checksum
 * and gets one; else 0. IPv6 has always one.
 */
static __always_inline __u32 unsummed_bytes(struct packet *p)
{
	__u16 *check = p->l4 + 6;

	if (is_ipv6(p) || p->protocol != IPPROTO_UDP || p->segment)
		return 0;
	if ((void *)(check + 1) > p->data_end || *check ||
	    p->ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS))
		return 0;
	return p->ip_bytes - p->headers + sizeof(struct udphdr);
}

#endif

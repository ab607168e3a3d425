/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * xlat_icmp: ICMP errors for an end of the other family (RFC 7915, 4.2 and 5.2).
 *
 * in:       an error; in xlat_scratch() both ends of the packet that it is about, as its receiver knows them
 * out:      another error, which quotes as much as ICMP asks for: the IP header and 8 bytes
 * maps:     scratch
 * verdicts: none
 *
 * The sender has no address in the other family. So the error comes from the end that the receiver speaks to.
 */
#ifndef SLUICE_XLAT_ICMP_H
#define SLUICE_XLAT_ICMP_H

#include "../icmp/icmp6.h"
#include "xlat.h"
#include "../packet/tcp_adjust.h"

/* Type and code, as they lie in the packet; 0: there is none for it. */
static __always_inline __u32 xlat_icmp_type_to_v6(struct icmp_header *icmp)
{
	__u32 code = icmp->code;

	if (icmp->type == ICMP_TIME_EXCEEDED)
		return 3 | code << 8;
	if (icmp->type != ICMP_DEST_UNREACH)
		return 0;
	if (code == 4)
		return 2;
	if (code == 3)
		return 1 | 4 << 8;
	return code == 9 || code == 10 || code == 13 ? 1 | 1 << 8 : 1;
}

static __always_inline __u32 xlat_icmp_type_to_v4(struct icmp_header *icmp)
{
	__u32 code = icmp->code;

	if (icmp->type == 3)
		return ICMP_TIME_EXCEEDED | code << 8;
	if (icmp->type == 2)
		return ICMP_DEST_UNREACH | 4 << 8;
	if (icmp->type != 1)
		return 0;
	return ICMP_DEST_UNREACH | (code == 4 ? 3 : code == 1 ? 10 : 1) << 8;
}

/* What follows type and code: the longest packet, where the error is about that. */
static __always_inline __u32 xlat_icmp_mtu(struct icmp_header *icmp, __u32 type, __u32 ipv6,
					   __u32 header_reserve)
{
	__u32 mtu = bpf_ntohl(icmp->rest);

	if (type != (ipv6 ? 2 : (ICMP_DEST_UNREACH | 4 << 8)))
		return 0;
	if (!ipv6)
		return bpf_htonl(mtu - XLAT_HEADER_GROWTH - header_reserve);
	mtu = (mtu & 0xffff) + XLAT_HEADER_GROWTH - header_reserve;
	return bpf_htonl(mtu < IPV6_MIN_MTU ? IPV6_MIN_MTU : mtu);
}

static __always_inline void xlat_write_ipv4_header(__u32 *to, __u32 bytes, __u32 protocol,
						   __u32 source, __u32 destination)
{
	__u64 sum = 0;

	to[0] = bpf_htonl(0x45000000 | bytes);
	to[1] = 0;
	to[2] = bpf_htonl(64 << 24 | protocol << 16);
	to[3] = source;
	to[4] = destination;
#pragma unroll
	for (int i = 0; i < 5; i++)
		sum += to[i];
	((struct iphdr *)to)->check = csum_apply_diff(0xffff, sum);
}

static __always_inline void xlat_write_ipv6_header(__u32 *to, __u32 bytes, __u32 protocol,
						   const struct address *source,
						   const struct address *destination)
{
	to[0] = bpf_htonl(6U << 28);
	to[1] = bpf_htonl(bytes << 16 | protocol << 8 | 64);
	*(struct address *)(to + 2) = *source;
	*(struct address *)(to + 6) = *destination;
}

/* Makes the error. seq_word: what follows the ports. 0: there is none in the other family. */
static __always_inline bool xlat_icmp_build(struct xlat *xlat, struct icmp_header *icmp,
					    __u32 protocol, __u32 seq_word)
{
	__u32 ipv6 = xlat->family == FAMILY_IPV6,
	      type = ipv6 ? xlat_icmp_type_to_v6(icmp) : xlat_icmp_type_to_v4(icmp);
	__u32 *message = xlat->error + (ipv6 ? 10 : 5), *ports = xlat->error + (ipv6 ? 22 : 12);
	__u64 sum = 0;

	if (!type)
		return false;
	message[1] = xlat_icmp_mtu(icmp, type, ipv6, xlat->header_reserve);
	if (ipv6) {
		xlat_write_ipv6_header(xlat->error, 56, IPPROTO_ICMPV6, &xlat->source,
				       &xlat->destination);
		xlat_write_ipv6_header(xlat->error + 12, 20, protocol, &xlat->destination,
				       &xlat->source);
		sum = csum_address(&xlat->source) + csum_address(&xlat->destination) +
		      bpf_htonl(56) + bpf_htonl(IPPROTO_ICMPV6);
	} else {
		xlat_write_ipv4_header(xlat->error, 56, IPPROTO_ICMP, xlat->source.word[0],
				       xlat->destination.word[0]);
		xlat_write_ipv4_header(xlat->error + 7, 40, protocol, xlat->destination.word[0],
				       xlat->source.word[0]);
	}
	ports[0] = xlat->destination_port | (__u32)xlat->source_port << 16;
	ports[1] = seq_word;
	message[0] = type;
	for (int i = 0; i < 14; i++)
		if (ipv6 || i < 9)
			sum += message[i];
	message[0] |= (__u32)csum_apply_diff(0xffff, sum) << 16;
	return true;
}

/* The error in xlat_scratch(). seq_delta: as in fnat_icmp_adjust_quoted_seq(). 0: it is none for the other family. */
__noinline int xlat_icmp_from_v4(CTX_TYPE *ctx, __u32 l3, __u32 seq_delta)
{
	struct xlat *xlat = xlat_scratch();
	struct icmp_flow *iflow = icmp_flow_scratch();
	struct icmp4_error err = {};
	__u32 seq_word;

	if (!xlat || !iflow || l3 != sizeof(struct ethhdr) ||
	    icmp4_load_error(ctx, &err, l3) != VERDICT_CONTINUE)
		return 0;
	seq_word = *(__u32 *)(err.ports + 2);
	if (iflow->endpoint.protocol == IPPROTO_TCP)
		seq_word = bpf_htonl(bpf_ntohl(seq_word) - seq_delta);
	return xlat_icmp_build(xlat, err.icmp, iflow->endpoint.protocol, seq_word);
}

__noinline int xlat_icmp_from_v6(CTX_TYPE *ctx, __u32 l3, __u32 seq_delta)
{
	struct xlat *xlat = xlat_scratch();
	struct icmp_flow *iflow = icmp_flow_scratch();
	struct icmp6_error err;
	__u32 seq_word;

	if (!xlat || !iflow || l3 != sizeof(struct ethhdr) ||
	    icmp6_load_error(ctx, &err, l3, iflow->ports_offset) != VERDICT_CONTINUE)
		return 0;
	seq_word = *(__u32 *)(err.ports + 2);
	if (iflow->endpoint.protocol == IPPROTO_TCP)
		seq_word = bpf_htonl(bpf_ntohl(seq_word) - seq_delta);
	return xlat_icmp_build(xlat, err.icmp, iflow->endpoint.protocol, seq_word);
}

/* Replaces the packet by that error, behind these MACs, or behind its own; 0: it could not be. */
int ctx_replace_with_xlat_error(CTX_TYPE *ctx, __u32 new_macs);

#endif

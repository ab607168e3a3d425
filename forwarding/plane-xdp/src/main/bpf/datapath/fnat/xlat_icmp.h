/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * xlat_icmp: translates ICMP errors between IPv4 and IPv6 (RFC 7915, 4.2 and 5.2).
 *
 * If the client and the server of a full-NAT connection have different address families, an error from one side is
 * useless to the other. For example, an IPv4 router's "fragmentation needed" must reach an IPv6 client as "packet too
 * big", with an MTU that is 20 bytes larger. This file builds a completely new error in xlat_scratch(), and the hook
 * replaces the packet with it. fnat_icmp.h calls it from the ICMP programs of both hooks.
 *
 * in:       an ICMP error; in xlat_scratch(), the addresses and ports of its connection as the receiver knows them
 * out:      an error of the other family, which quotes the minimum that ICMP requires: the IP header and 8 bytes
 * maps:     scratch
 * verdicts: none
 *
 * The router that sent the error has no address in the other family. The new error therefore comes from the address
 * that the receiver is connected to: the VIP for a client, and the local address for a server.
 */
#ifndef SLUICE_XLAT_ICMP_H
#define SLUICE_XLAT_ICMP_H

#include "../icmp/icmp6.h"
#include "xlat.h"
#include "../packet/tcp_adjust.h"

/*
 * Returns the ICMPv6 type | code << 8 for an ICMPv4 error, or 0 if the error has no equivalent. The errors map as
 * follows:
 *   time exceeded                                   -> time exceeded (3), with the same code
 *   fragmentation needed (code 4)                   -> packet too big (2)
 *   port unreachable (code 3)                       -> destination unreachable (1), code 4
 *   administratively prohibited (codes 9, 10, 13)   -> destination unreachable (1), code 1
 *   any other destination unreachable               -> destination unreachable (1), code 0
 */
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

/*
 * Returns the ICMPv4 type | code << 8 for an ICMPv6 error, or 0 if the error has no equivalent. The errors map as
 * follows:
 *   time exceeded (3)                      -> time exceeded, with the same code
 *   packet too big (2)                     -> fragmentation needed (code 4)
 *   destination unreachable (1), code 4    -> port unreachable (code 3)
 *   destination unreachable (1), code 1    -> administratively prohibited (code 10)
 *   any other destination unreachable      -> host unreachable (code 1)
 */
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

/*
 * Returns the second word of the new ICMP header, in network byte order. For "packet too big" and "fragmentation
 * needed", that is the MTU, adjusted for the other IP header and reduced by `header_reserve`. For all other errors it
 * is 0.
 */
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

/* Writes an IPv4 header without options, with a TTL of 64, for a packet whose total length is `bytes`. */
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

/* Writes an IPv6 header with a hop limit of 64, for a payload of `bytes` bytes. */
static __always_inline void xlat_write_ipv6_header(__u32 *to, __u32 bytes, __u32 protocol,
						   const struct address *source,
						   const struct address *destination)
{
	to[0] = bpf_htonl(6U << 28);
	to[1] = bpf_htonl(bytes << 16 | protocol << 8 | 64);
	*(struct address *)(to + 2) = *source;
	*(struct address *)(to + 6) = *destination;
}

/*
 * Builds the new error in xlat->error: the IP header, the ICMP header, and a reconstructed quote. `seq_word` is the
 * four bytes that follow the quoted ports, which for TCP are the sequence number. Returns true, or false if the error
 * has no equivalent in the other family.
 */
static __always_inline bool xlat_icmp_build(struct xlat *xlat, struct icmp_header *icmp,
					    __u32 protocol, __u32 seq_word)
{
	__u32 ipv6 = xlat->family == FAMILY_IPV6,
	      type = ipv6 ? xlat_icmp_type_to_v6(icmp) : xlat_icmp_type_to_v4(icmp);
	/*
	 * Offsets are in 32-bit words: an IP header has 10 for IPv6 and 5 for IPv4, and the ICMP header has 2. The
	 * ICMPv6 message and the whole IPv4 packet both happen to be 56 bytes long.
	 */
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

/*
 * Builds the ICMPv6 error for the ICMPv4 error in the packet. `seq_delta` is subtracted from a quoted TCP sequence
 * number, as in fnat_icmp_adjust_quoted_seq(). Returns 1, or 0 if the error cannot be translated.
 */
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

/* Like xlat_icmp_from_v4(), but builds an ICMPv4 error from an ICMPv6 error. */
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

/*
 * Replaces the packet with the error in xlat->error. Each hook defines this function. With `new_macs`, the frame gets
 * the MAC addresses in xlat->macs, and otherwise it keeps its own. Returns 1 on success.
 */
int ctx_replace_with_xlat_error(CTX_TYPE *ctx, __u32 new_macs);

#endif

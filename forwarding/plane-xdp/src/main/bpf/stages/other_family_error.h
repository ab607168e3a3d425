/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * other_family_error: ICMP errors for an end of the other family (RFC 7915, 4.2 and 5.2).
 *
 * in:       an error; in crossing_space() both ends of the packet that it is about, as its receiver knows them
 * out:      another error, which quotes as much as ICMP asks for: the IP header and 8 bytes
 * maps:     scratch
 * verdicts: none
 *
 * The sender has no address in the other family. So the error comes from the end that the receiver speaks to.
 */
#ifndef SLUICE_OTHER_FAMILY_ERROR_H
#define SLUICE_OTHER_FAMILY_ERROR_H

#include "icmp6.h"
#include "other_family.h"
#include "segment.h"

/* Type and code, as they lie in the packet; 0: there is none for it. */
static __always_inline __u32 type_in_ipv6(struct icmp_header *icmp)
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

static __always_inline __u32 type_in_ipv4(struct icmp_header *icmp)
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
static __always_inline __u32 limit_across(struct icmp_header *icmp, __u32 type, __u32 ipv6, __u32 room)
{
	__u32 mtu = bpf_ntohl(icmp->rest);

	if (type != (ipv6 ? 2 : (ICMP_DEST_UNREACH | 4 << 8)))
		return 0;
	if (!ipv6)
		return bpf_htonl(mtu - HEADERS_DIFFER - room);
	mtu = (mtu & 0xffff) + HEADERS_DIFFER - room;
	return bpf_htonl(mtu < IPV6_AT_LEAST ? IPV6_AT_LEAST : mtu);
}

static __always_inline void write_ipv4(__u32 *to, __u32 bytes, __u32 protocol, __u32 source, __u32 destination)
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
	((struct iphdr *)to)->check = csum_change(0xffff, sum);
}

static __always_inline void write_ipv6(__u32 *to, __u32 bytes, __u32 protocol, const struct address *source,
				       const struct address *destination)
{
	to[0] = bpf_htonl(6U << 28);
	to[1] = bpf_htonl(bytes << 16 | protocol << 8 | 64);
	*(struct address *)(to + 2) = *source;
	*(struct address *)(to + 6) = *destination;
}

/* Makes the error. second: what follows the ports. 0: there is none in the other family. */
static __always_inline int make_error(struct crossing *c, struct icmp_header *icmp, __u32 protocol, __u32 second)
{
	__u32 ipv6 = c->family == FAMILY_IPV6, type = ipv6 ? type_in_ipv6(icmp) : type_in_ipv4(icmp);
	__u32 *at = c->error + (ipv6 ? 10 : 5), *ports = c->error + (ipv6 ? 22 : 12);
	__u64 sum = 0;

	if (!type)
		return 0;
	at[1] = limit_across(icmp, type, ipv6, c->room);
	if (ipv6) {
		write_ipv6(c->error, 56, IPPROTO_ICMPV6, &c->source, &c->destination);
		write_ipv6(c->error + 12, 20, protocol, &c->destination, &c->source);
		sum = sum_of(&c->source) + sum_of(&c->destination) + bpf_htonl(56) + bpf_htonl(IPPROTO_ICMPV6);
	} else {
		write_ipv4(c->error, 56, IPPROTO_ICMP, c->source.word[0], c->destination.word[0]);
		write_ipv4(c->error + 7, 40, protocol, c->destination.word[0], c->source.word[0]);
	}
	ports[0] = c->destination_port | (__u32)c->source_port << 16;
	ports[1] = second;
	at[0] = type;
	for (int i = 0; i < 14; i++)
		if (ipv6 || i < 9)
			sum += at[i];
	at[0] |= (__u32)csum_change(0xffff, sum) << 16;
	return 1;
}

/* The error in crossing_space(). less: as in shift_quoted(). 0: it is none for the other family. */
__noinline int plan_error_across(HOOK_CTX *ctx, __u32 l3, __u32 less)
{
	struct crossing *c = crossing_space();
	struct icmp_flow *q = icmp_flow_space();
	struct error e = {};
	__u32 second;

	if (!c || !q || l3 != sizeof(struct ethhdr) || open_error(ctx, &e, l3) != STAGE_OK)
		return 0;
	second = *(__u32 *)(e.ports + 2);
	if (q->other.protocol == IPPROTO_TCP)
		second = bpf_htonl(bpf_ntohl(second) - less);
	return make_error(c, e.icmp, q->other.protocol, second);
}

__noinline int plan_error_across6(HOOK_CTX *ctx, __u32 l3, __u32 less)
{
	struct crossing *c = crossing_space();
	struct icmp_flow *q = icmp_flow_space();
	struct error6 e;
	__u32 second;

	if (!c || !q || l3 != sizeof(struct ethhdr) || open_error6(ctx, &e, l3, q->above) != STAGE_OK)
		return 0;
	second = *(__u32 *)(e.ports + 2);
	if (q->other.protocol == IPPROTO_TCP)
		second = bpf_htonl(bpf_ntohl(second) - less);
	return make_error(c, e.icmp, q->other.protocol, second);
}

/* Replaces the packet by that error, behind these MACs, or behind its own; 0: it could not be. */
int hook_replace(HOOK_CTX *ctx, __u32 new_macs);

#endif

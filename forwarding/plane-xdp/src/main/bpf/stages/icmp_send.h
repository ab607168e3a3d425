/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * icmp_send: ICMP errors that the plane sends from the virtual address, where IPVS sends them: time
 * exceeded, fragmentation needed or packet too big, port unreachable.
 *
 * in:       a verdict, the packet as it came (of too_big and unsolicited: with the TTL decremented),
 * and a
 *           detail: the MTU; for unsolicited the server's number; for icmp the error, type | code << 8
 * out:      the error in the packet's place
 * maps:     none but the budget below
 * verdicts: none; the packet's own verdict is counted
 *
 * The kernel's stack cannot send them, as to it the packet is addressed to this machine. The error leaves
 * by the device that the packet came in by. At most ERRORS_PER_SECOND are sent, as by the kernel.
 */
#ifndef SLUICE_ICMP_SEND_H
#define SLUICE_ICMP_SEND_H

#include "../include/cursor.h"
#include "../include/maps.h"
#include "ipsec.h"
#include "parse.h"
#include "tunnel.h"

#define ERRORS_PER_SECOND 1000

/* RFC 1812, 4.3.2.3; RFC 4443, 2.4 (c): the error is no longer than this. */
#define ERROR4_AT_MOST 576
#define ERROR6_AT_MOST 1280
#define ERROR4_HEADERS (20 + 8)
#define ERROR6_HEADERS (40 + 8)

/* Programs that are loaded together share one. Two processors may both send the last one. */
struct budget {
	__u64 second;
	__u64 made;
};
volatile struct budget budget SEC(".data.budget");

struct icmp_error {
	__u8 mac[12]; /* as the frame goes back */
	struct address from;
	struct address to;
	__u32 type;   /* and code << 8, as in the packet */
	__u32 value;  /* the second word */
	__u32 quoted; /* bytes */
	__u32 headers; /* bytes */
	__u8 tos;
	__u8 ipv6;
};

/* Does the sender get an ICMP error? */
static __always_inline int sends_icmp_error(__u32 verdict, __u32 detail)
{
	if (verdict == VERDICT_TOO_BIG)
		return detail;
	return verdict == VERDICT_TTL_EXPIRED || verdict == VERDICT_NO_SERVER ||
	       (verdict == VERDICT_UNSOLICITED && config.knobs & KNOB_NAT_ICMP_SEND);
}

static __always_inline int within_rate_limit(void)
{
	__u64 second = bpf_ktime_get_ns() >> 30;

	if (READ(budget.second) != second) {
		WRITE(budget.second, second);
		WRITE(budget.made, 0);
	}
	if (READ(budget.made) >= ERRORS_PER_SECOND)
		return 0;
	WRITE(budget.made, READ(budget.made) + 1);
	return 1;
}

static __always_inline void set_error_type(struct icmp_error *e, __u32 verdict, __u32 detail)
{
	e->value = 0;
	if (verdict == VERDICT_TTL_EXPIRED) {
		e->type = e->ipv6 ? 3 : 11;
	} else if (verdict == VERDICT_TOO_BIG) {
		e->type = e->ipv6 ? 2 : 3 | 4 << 8;
		e->value = bpf_htonl(detail);
	} else if (verdict == VERDICT_ICMP) {
		e->type = detail;
	} else {
		e->type = e->ipv6 ? 1 | 4 << 8 : 3 | 3 << 8;
	}
}

/* Errors go to unicast addresses only, and in clear. */
static __always_inline int may_have_error(struct icmp_error *e)
{
	__u32 first = bpf_ntohl(e->to.word[0]) >> 24;

	if (may_need_ipsec(&e->to, e->ipv6 ? FAMILY_IPV6 : FAMILY_IPV4, IPSEC_TO))
		return 0;
	if (e->ipv6)
		return first != 0xff && (e->to.word[0] | e->to.word[1] | e->to.word[2] | e->to.word[3]);
	return first != 0 && first != 127 && first < 224;
}

/* Sends the error from the director's own address, as this server sees it. */
static __always_inline void use_own_address(struct icmp_error *e, __u32 real)
{
	struct tunnel *t = AT(tunnels, real);

	if (t)
		e->from = t->source;
}

/* Reads from the packet what the error needs; 0: no error is sent about it. */
static __always_inline int plan_error(struct icmp_error *e, void *data, void *end, __u32 verdict,
				      __u32 detail)
{
	struct iphdr *ip = data + 14;
	struct ipv6hdr *ip6 = data + 14;
	__u32 bytes, most;

	if (data + 14 + 20 > end)
		return 0;
	__builtin_memcpy(e->mac, data + 6, 6);
	__builtin_memcpy(e->mac + 6, data, 6);
	e->ipv6 = ip->version == 6;
	set_error_type(e, verdict, detail);
	if (e->ipv6) {
		if (data + 14 + 40 > end)
			return 0;
		__builtin_memcpy(&e->from, &ip6->daddr, 16);
		__builtin_memcpy(&e->to, &ip6->saddr, 16);
		e->headers = ERROR6_HEADERS;
		bytes = 40 + bpf_ntohs(ip6->payload_len);
		most = ERROR6_AT_MOST - ERROR6_HEADERS;
	} else {
		/* RFC 1812, 4.3.2.7 */
		if (ip->frag_off & bpf_htons(IP_OFFSET_BITS))
			return 0;
		e->from.word[0] = ip->daddr;
		e->to.word[0] = ip->saddr;
		e->tos = (ip->tos & 0x1e) | 0xc0;
		e->headers = ERROR4_HEADERS;
		bytes = bpf_ntohs(ip->tot_len);
		most = ERROR4_AT_MOST - ERROR4_HEADERS;
	}
	if (verdict == VERDICT_UNSOLICITED) {
		use_own_address(e, detail);
		if (e->ipv6)
			ip6->hop_limit--;
		else
			decrement_ttl(ip);
	}
	e->quoted = bytes < most ? bytes : most;
	return may_have_error(e);
}

/* Words of the ICMP message; the longest has 1240 bytes. */
#define WORDS_AT_MOST ((ERROR6_AT_MOST - 40) / 4)

static __always_inline __u64 sum_to(void *from, void *end)
{
	__u32 *word = from;
	__u8 *rest;
	__u64 sum = 0;

	for (int i = 0; i < WORDS_AT_MOST; i++) {
		if ((void *)(word + 1) > end)
			break;
		sum += *word++;
	}
	rest = (__u8 *)word;
	if ((void *)(rest + 1) > end)
		return sum;
	sum += rest[0];
	if ((void *)(rest + 2) > end)
		return sum;
	sum += (__u32)rest[1] << 8;
	if ((void *)(rest + 3) > end)
		return sum;
	return sum + ((__u32)rest[2] << 16);
}

static __always_inline void write_error4(struct icmp_error *e, struct iphdr *ip)
{
	__u32 *word = (__u32 *)ip;
	__u64 sum = 0;

	ip->version = 4;
	ip->ihl = 5;
	ip->tos = e->tos;
	ip->tot_len = bpf_htons(e->headers + e->quoted);
	ip->id = bpf_get_prandom_u32();
	ip->frag_off = 0;
	ip->ttl = 64;
	ip->protocol = IPPROTO_ICMP;
	ip->check = 0;
	ip->saddr = e->from.word[0];
	ip->daddr = e->to.word[0];
#pragma unroll
	for (int i = 0; i < 5; i++)
		sum += word[i];
	ip->check = ~carry(sum);
}

static __always_inline void write_error6(struct icmp_error *e, struct ipv6hdr *ip)
{
	*(__u32 *)ip = bpf_htonl(6U << 28);
	ip->payload_len = bpf_htons(8 + e->quoted);
	ip->nexthdr = IPPROTO_ICMPV6;
	ip->hop_limit = 64;
	__builtin_memcpy(&ip->saddr, &e->from, 16);
	__builtin_memcpy(&ip->daddr, &e->to, 16);
}

/*
 * Writes the headers in front of the quoted packet; 0: the frame is too short, which only the
 * verifier expects.
 */
static __always_inline int write_error(struct icmp_error *e, void *data, void *end)
{
	__u16 *type = data + 12;
	__u32 *icmp = data + 14 + (e->ipv6 ? 40 : 20);
	__u64 sum;

	if (data + 14 + ERROR4_HEADERS > end || (void *)(icmp + 2) > end)
		return 0;
	__builtin_memcpy(data, e->mac, 12);
	if (e->ipv6) {
		if (data + 14 + ERROR6_HEADERS > end)
			return 0;
		*type = bpf_htons(ETH_P_IPV6);
		write_error6(e, data + 14);
		sum = sum_of(&e->from) + sum_of(&e->to) + bpf_htonl(8 + e->quoted) +
		      bpf_htonl(IPPROTO_ICMPV6);
	} else {
		*type = bpf_htons(ETH_P_IP);
		write_error4(e, data + 14);
		sum = 0;
	}
	icmp[0] = e->type;
	icmp[1] = e->value;
	sum += sum_to(icmp, end);
	icmp[0] = e->type | (__u32)(__u16)~carry(sum) << 16;
	return 1;
}

#endif

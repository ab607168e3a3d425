/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* RFC 1624: a checksum after a small change, without reading the rest. */
#ifndef SLUICE_CSUM_H
#define SLUICE_CSUM_H

#include <linux/ip.h>
#include <bpf/bpf_endian.h>

#include "types.h"

/*
 * One hop less; the caller knows that the time to live is above 1. It is the first byte of a word
 * whose last two are the checksum, which grows by as much: one addition does both, unless the
 * checksum overflows.
 */
static __always_inline void ipv4_decrement_ttl(struct iphdr *ip)
{
	__u32 word = load_u32(&ip->ttl);

	if (unlikely(word >= 0xfffe0000)) {
		word += 0x10000;
		asm("" : "+r"(word)); /* else the compiler chooses between two sums, each time */
	}
	*(__u32 *)&ip->ttl = word + 0xffff;
}

/* A checksum after a change of the sum by less than 2^48 (RFC 1624, equation 3). */
static __always_inline __u16 csum_apply_diff(__u16 check, __u64 csum_diff)
{
	__u64 sum = (__u16)~check + csum_diff;

	sum = (sum & 0xffff) + (sum >> 16 & 0xffff) + (sum >> 32);
	sum = (sum & 0xffff) + (sum >> 16);
	return ~(sum + (sum >> 16));
}

/* A checksum after one word of 16 bits was replaced. */
static __always_inline __u16 csum_replace2(__u16 check, __u16 from, __u16 to)
{
	return csum_apply_diff(check, (__u64)(__u16)~from + to);
}

/* A checksum after an IPv4 address was replaced. */
static __always_inline __u16 csum_replace4(__u16 check, __u32 from, __u32 to)
{
	return csum_apply_diff(check, (__u64)(__u32)~from + to);
}

static __always_inline __u64 csum_address(const struct address *a)
{
	return (__u64)a->word[0] + a->word[1] + a->word[2] + a->word[3];
}

/* By how much a sum grows when an IPv6 address is replaced: to minus from, not yet folded. */
static __always_inline __u64 csum_address_diff(const struct address *from, const struct address *to)
{
	__u64 sum = 0;

#pragma unroll
	for (int i = 0; i < 4; i++)
		sum += (__u64)to->word[i] + (__u32)~from->word[i];
	return sum;
}

/* A sum in 32 bits. */
static __always_inline __u32 csum_fold32(__u64 sum)
{
	sum = (sum & 0xffffffff) + (sum >> 32);
	return (__u32)((sum & 0xffffffff) + (sum >> 32));
}

#endif

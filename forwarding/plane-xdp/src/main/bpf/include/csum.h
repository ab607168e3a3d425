/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * csum: incremental updates of the Internet checksum of IPv4, TCP, UDP and ICMP (RFC 1624). Both the fast path and the
 * slow path use them.
 *
 * When NAT replaces an address or a port, the new checksum follows from the old checksum and the old and new values, so
 * the rest of the packet need not be read. A "csum_diff" is the one's complement difference of such a change, ~old +
 * new. Several differences can be added up in 64 bits, and applied once with csum_apply_diff().
 */
#ifndef SLUICE_CSUM_H
#define SLUICE_CSUM_H

#include <linux/ip.h>
#include <bpf/bpf_endian.h>

#include "types.h"

/*
 * Decrements the TTL and updates the header checksum. The caller has checked that the TTL is above 1.
 *
 * The TTL is the first byte of a 32-bit word whose last two bytes are the checksum, and the checksum rises by as much
 * as the TTL falls. On a little-endian CPU, adding 0xffff, which is 0x10000 - 1, therefore does both, unless the
 * checksum overflows and needs a carry.
 */
static __always_inline void ipv4_decrement_ttl(struct iphdr *ip)
{
	__u32 word = load_u32(&ip->ttl);

	if (unlikely(word >= 0xfffe0000)) {
		word += 0x10000;
		asm("" : "+r"(word)); /* Keeps the branch. Otherwise clang selects between two sums for every packet. */
	}
	*(__u32 *)&ip->ttl = word + 0xffff;
}

/*
 * Returns the checksum after the data that it covers has changed by csum_diff, which must be below 2^48 (RFC 1624,
 * equation 3).
 */
static __always_inline __u16 csum_apply_diff(__u16 check, __u64 csum_diff)
{
	__u64 sum = (__u16)~check + csum_diff;

	sum = (sum & 0xffff) + (sum >> 16 & 0xffff) + (sum >> 32);
	sum = (sum & 0xffff) + (sum >> 16);
	return ~(sum + (sum >> 16));
}

/* Returns the checksum after the 16-bit word `from` was replaced with `to`. */
static __always_inline __u16 csum_replace2(__u16 check, __u16 from, __u16 to)
{
	return csum_apply_diff(check, (__u64)(__u16)~from + to);
}

/* Returns the checksum after the 32-bit word `from`, such as an IPv4 address, was replaced with `to`. */
static __always_inline __u16 csum_replace4(__u16 check, __u32 from, __u32 to)
{
	return csum_apply_diff(check, (__u64)(__u32)~from + to);
}

/* Returns the sum of the four words of an address, not yet folded. */
static __always_inline __u64 csum_address(const struct address *a)
{
	return (__u64)a->word[0] + a->word[1] + a->word[2] + a->word[3];
}

/* Returns the csum_diff for replacing the IPv6 address `from` with `to`, not yet folded. */
static __always_inline __u64 csum_address_diff(const struct address *from, const struct address *to)
{
	__u64 sum = 0;

#pragma unroll
	for (int i = 0; i < 4; i++)
		sum += (__u64)to->word[i] + (__u32)~from->word[i];
	return sum;
}

/* Folds a 64-bit one's complement sum into 32 bits. */
static __always_inline __u32 csum_fold32(__u64 sum)
{
	sum = (sum & 0xffffffff) + (sum >> 32);
	return (__u32)((sum & 0xffffffff) + (sum >> 32));
}

#endif

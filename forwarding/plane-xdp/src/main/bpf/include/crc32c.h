/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * CRC32c after a small change, without reading the rest. SCTP has it over the whole packet
 * (RFC 9260, 6.8), but the sum is linear: what a change of one word does to it depends on that word
 * and on how many bytes come after it, not on what is in them. So a wrong sum stays wrong.
 */
#ifndef SLUICE_CRC32C_H
#define SLUICE_CRC32C_H

#include <linux/types.h>

#define CRC32C_POLYNOMIAL 0x82f63b78U /* its bits in reverse, as everywhere here */

/* x to the power of 8, 16, 32, …: what 1, 2, 4, … further bytes multiply a remainder by. */
const __u32 crc32c_bytes[16] = {
	0x00800000, 0x00008000, 0x82f63b78, 0x6ea2d55c, 0x18b8ea18, 0x510ac59a,
	0xb82be955, 0xb8fdb1e7, 0x88e56f72, 0x74c360a4, 0xe4172b16, 0x0d65762a,
	0x35d73a62, 0x28461564, 0xbf455269, 0xe2ea32dc,
};

/* Product of two polynomials, modulo CRC32c's. */
__noinline __u32 crc32c_multiply(__u32 a, __u32 b)
{
	__u32 product = 0;

	for (int i = 0; i < 32; i++) {
		product ^= b & -(a >> 31);
		a <<= 1;
		b = b >> 1 ^ (CRC32C_POLYNOMIAL & -(b & 1));
	}
	return product;
}

/*
 * The change of the checksum, in exclusive or, when the first word of so many bytes changes by `diff`; both
 * as they lie in memory of a little-endian machine.
 */
__noinline __u32 crc32c_diff(__u32 diff, __u32 bytes)
{
#pragma nounroll
	for (__u32 i = 0; i < 16; i++)
		if (bytes >> i & 1)
			diff = crc32c_multiply(diff, crc32c_bytes[i & 15]);
	return diff;
}

#endif

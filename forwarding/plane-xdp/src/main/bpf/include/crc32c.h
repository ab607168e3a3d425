/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * crc32c: updates an SCTP checksum after NAT has changed a port, without reading the rest of the packet.
 * sctp_update_checksum() calls it on the slow path.
 *
 * SCTP's checksum is a CRC32c over the whole packet (RFC 9260, 6.8). A CRC is linear: the effect of changing one word
 * depends only on the change and on the number of bytes that follow, not on their contents. So the new checksum is the
 * old one XOR a difference, and a packet that arrives with a wrong checksum also leaves with a wrong one.
 */
#ifndef SLUICE_CRC32C_H
#define SLUICE_CRC32C_H

#include <linux/types.h>

/* The generator polynomial. Like all polynomials in this file, it is stored in reversed bit order. */
#define CRC32C_POLYNOMIAL 0x82f63b78U

/*
 * A table of powers, indexed by the logarithm of a number of bytes. Entry i is x to the power of 8 * 2^i, modulo the
 * polynomial. Appending 2^i bytes multiplies a remainder by that factor.
 */
const __u32 crc32c_bytes[16] = {
	0x00800000, 0x00008000, 0x82f63b78, 0x6ea2d55c, 0x18b8ea18, 0x510ac59a,
	0xb82be955, 0xb8fdb1e7, 0x88e56f72, 0x74c360a4, 0xe4172b16, 0x0d65762a,
	0x35d73a62, 0x28461564, 0xbf455269, 0xe2ea32dc,
};

/* Returns the product of two polynomials, modulo the CRC32c polynomial. */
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
 * Returns the value to XOR into the checksum when the first word of a message of `bytes` bytes is XORed with `diff`.
 * Both `diff` and the result are words as a little-endian CPU loads them from the packet.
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

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * ipsec: packets that the kernel may have to encrypt.
 *
 * in:       an address
 * out:      whether a policy of the kernel's (ip xfrm policy, direction out) may be for it
 * maps:     access (read)
 * verdicts: ipsec, of those who ask
 *
 * The lists are Java's (Ipsec.java) and name too many rather than too few: such packets are
 * given to the kernel, which knows its policies exactly and has the keys. Nothing is asked on a machine
 * without policies.
 */
#ifndef SLUICE_IPSEC_H
#define SLUICE_IPSEC_H

#include "../../include/maps.h"

/* The lists, as services of `access` that cannot be; IPv6 has the next number. */
#define IPSEC_TO (MAX_SERVICES + 2)   /* who gets packets from virtual addresses, and such servers */
#define IPSEC_FROM (MAX_SERVICES + 4) /* whose packets to a server with HOP_IPSEC */

/*
 * By so much encryption makes a packet longer, at most: a header of IPv6, UDP, ESP with its vector, padding
 * and checksum.
 */
#define IPSEC_BYTES 128

__noinline int ipsec_is_listed(const struct address *address, __u32 family, __u32 list)
{
	struct access_key key = {};
	__u32 *listed;

	if (!address)
		return 0;
	key.service_idx = list + (family == FAMILY_IPV6);
	key.bits = 32 + (family == FAMILY_IPV6 ? 128 : 32);
	key.address[0] = address->word[0];
	if (family == FAMILY_IPV6)
		__builtin_memcpy(key.address, address, sizeof(key.address));
	listed = bpf_map_lookup_elem(&access, &key);
	return listed && *listed;
}

/* packet_address: the address in a packet; the family is a constant. */
static __always_inline int ipsec_may_apply(const void *packet_address, __u32 family, __u32 list)
{
	struct address address = {};

	if (!(config.features & FEATURE_IPSEC))
		return 0;
	if (family == FAMILY_IPV6)
		address = *(const struct address *)packet_address;
	else
		address.word[0] = *(const __u32 *)packet_address;
	return ipsec_is_listed(&address, family, list);
}

/* May the kernel have to encrypt a packet from this sender to a server with HOP_IPSEC? */
static __always_inline bool ipsec_may_apply_to_request(struct real *real, __u32 family,
						       const void *sender)
{
	/* A tunnel's sender is this machine, and Java knows. */
	return real->method == METHOD_TUN || ipsec_may_apply(sender, family, IPSEC_FROM);
}

#endif

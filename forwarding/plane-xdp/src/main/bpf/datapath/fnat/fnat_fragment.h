/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fnat_fragment: later fragments with full NAT, whose addresses both change although they have no ports.
 *
 * in:       a fragment; what its datagram's first one left in `fragments`
 * out:      the local address that a request leaves with; a reply with its client's address
 * maps:     fragments (read, write)
 * verdicts: none
 *
 * Of a request's datagram the trail (fragment.h) also gets the local address. A reply's has two: one from the
 * server to the local address, which has the client's, and the one that NAT makes from the server to the client.
 */
#ifndef SLUICE_FNAT_FRAGMENT_H
#define SLUICE_FNAT_FRAGMENT_H

#include "../packet/fragment.h"
#include "../packet/rewrite.h"

/* Beside the protocol: the datagram goes to a local address. No other stage looks for such a trail. */
#define FRAG_KEY_TO_LOCAL 0x100

/* The first fragment of a request leaves with this address. */
static __always_inline void fnat_frag_store_local_addr(struct frag_key *key,
						       const struct address *local)
{
	struct frag_entry *entry = bpf_map_lookup_elem(&fragments, key);

	if (entry)
		entry->address = *local;
}

/* The address that the datagram's first fragment left with; 0: nobody knows. */
static __always_inline struct address *fnat_frag_local_addr(struct frag_key *key)
{
	struct frag_entry *entry = bpf_map_lookup_elem(&fragments, key);
	struct frag_scratch *frag = frag_scratch();

	if (!entry || !frag)
		return NULL;
	frag->entry.address = entry->address;
	/* The first one has not left. */
	return csum_address(&frag->entry.address) ? &frag->entry.address : NULL;
}

/* The first fragment of a reply to a local address is for this client. */
static __always_inline void fnat_frag_store_client(struct packet *pkt, const struct address *client)
{
	struct frag_scratch *frag = frag_scratch();

	if (!frag)
		return;
	frag_key_init(pkt, &frag->key);
	frag->key.protocol |= FRAG_KEY_TO_LOCAL;
	frag->entry.real_idx = pkt->real_idx;
	frag->entry.service_idx = pkt->service_idx;
	frag->entry.last_seen = clock_now();
	frag->entry.nat = NAT_DESTINATION;
	frag->entry.address = *client;
	frag_store_entry();
}

/* Gives a later fragment of a reply its client's address; 0: it is none. From then on it is one of NAT. */
static __always_inline bool fnat_frag_restore_client(struct packet *pkt)
{
	struct frag_scratch *frag = frag_scratch();
	struct frag_entry *entry;

	if (!frag)
		return false;
	frag_key_init(pkt, &frag->key);
	frag->key.protocol |= FRAG_KEY_TO_LOCAL;
	entry = bpf_map_lookup_elem(&fragments, &frag->key);
	if (!entry ||
	    clock_now() - entry->last_seen > config.half_second * FRAG_TIMEOUT_HALF_SECONDS)
		return false;
	frag->entry.address = entry->address;
	if (pkt_is_ipv6(pkt)) {
		pkt->new_address6 = &frag->entry.address;
		rewrite_address6(pkt, &pkt->ip6->daddr);
	} else {
		pkt->old_address = pkt->ip->daddr;
		pkt->new_address = frag->entry.address.word[0];
		rewrite_address4(pkt, &pkt->ip->daddr);
	}
	return true;
}

#endif

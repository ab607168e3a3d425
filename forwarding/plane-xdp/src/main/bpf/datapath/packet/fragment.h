/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fragment: sends later fragments to the server that got the datagram's first one.
 *
 * in:       eth, ip; for a first fragment also the results of the other stages
 * out:      real, real_idx, service; new_address of a reply
 * maps:     fragments (read, write), reals, services (read)
 * verdicts: fragment (its first one was not seen), removed, broken
 *
 * Only the first fragment has ports. It is processed like any packet and stores the datagram's server,
 * which the others follow, so a datagram is never split between servers. Nothing is reassembled:
 * fragments are forwarded as they came.
 *
 * A later fragment that overtakes its first one finds nothing and passes to the host's stack, like
 * one of a datagram that is not ours: without a port nobody can tell. The stack keeps it until its
 * reassembly times out, and the sender repeats the datagram. Senders emit fragments in order, and
 * networks and receive queues hash them alike, as they have no ports; so this is rare. IPVS would
 * wait.
 *
 * The map forgets the oldest first. Only a first fragment that was forwarded makes an entry, and an
 * entry counts for 30 s, the time that hosts wait for fragments (RFC 791's identification comes again).
 */
#ifndef SLUICE_FRAGMENT_H
#define SLUICE_FRAGMENT_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "../conn/connection.h"

/* config.half_second is half a second. */
#define FRAG_TIMEOUT_HALF_SECONDS 60

static __always_inline void frag_key_init(struct packet *pkt, struct frag_key *key)
{
	__builtin_memset(key, 0, sizeof(*key));
	if (pkt_is_ipv6(pkt)) {
		key->source = *addr_from_in6(&pkt->ip6->saddr);
		key->destination = *addr_from_in6(&pkt->ip6->daddr);
		key->id = pkt->frag_id;
		key->protocol = pkt->next_header;
		return;
	}
	key->source.word[0] = pkt->ip->saddr;
	key->destination.word[0] = pkt->ip->daddr;
	key->id = pkt->ip->id;
	key->protocol = pkt->ip->protocol;
}

static __always_inline bool frag_is_first(struct packet *pkt)
{
	return pkt_is_ipv6(pkt) ? pkt->frag_id : pkt->ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS);
}

struct frag_scratch {
	struct frag_key key;
	struct frag_entry entry;
};

static __always_inline struct frag_scratch *frag_scratch(void)
{
	return SCRATCH(SCRATCH_FRAG, struct frag_scratch);
}

__noinline int frag_store_entry(void)
{
	struct frag_scratch *frag = frag_scratch();

	if (frag)
		bpf_map_update_elem(&fragments, &frag->key, &frag->entry, BPF_ANY);
	return 0;
}

/* Stores the server of this first fragment for the others. */
static __always_inline void frag_track_first(struct packet *pkt, __u32 nat)
{
	struct frag_scratch *frag = frag_scratch();

	if (!frag)
		return;
	frag_key_init(pkt, &frag->key);
	frag->entry.real_idx = pkt->real_idx;
	frag->entry.service_idx = pkt->real->service_idx;
	frag->entry.last_seen = clock_now();
	frag->entry.nat = nat;
	frag->entry.address = (struct address){};
	if (nat == NAT_SOURCE && pkt_is_ipv6(pkt))
		frag->entry.address = *pkt->new_address6;
	else if (nat == NAT_SOURCE)
		frag->entry.address.word[0] = pkt->new_address;
	frag_store_entry();
}

/* VERDICT_CONTINUE for one to a server, or VERDICT_REPLY for one from a server. */
static __always_inline __u32 frag_lookup(struct packet *pkt)
{
	struct frag_scratch *frag = frag_scratch();
	struct frag_entry *entry;
	__u32 real_idx;

	if (!frag)
		return VERDICT_BROKEN;
	pkt->source_port = 0;
	pkt->destination_port = 0;
	pkt->protocol = pkt_is_ipv6(pkt) ? pkt->next_header : pkt->ip->protocol;
	frag_key_init(pkt, &frag->key);
	entry = bpf_map_lookup_elem(&fragments, &frag->key);
	if (!entry ||
	    clock_now() - entry->last_seen > config.half_second * FRAG_TIMEOUT_HALF_SECONDS)
		/* It may go to a local port: hooks/…_full_nat.h looks, and has the last word. */
		return config.features & FEATURE_FNAT ? VERDICT_NO_SERVICE : VERDICT_FRAGMENT;
	real_idx = entry->real_idx;
	pkt->real_idx = real_idx;
	pkt->service_idx = entry->service_idx;
	pkt->real = TABLE_AT(reals, real_idx);
	/* The number may have gone to another service's server meanwhile. */
	if (!pkt->real || pkt->real->service_idx != pkt->service_idx)
		return VERDICT_REMOVED;
	if (pkt->real->flags & REAL_REMOVED)
		return VERDICT_REMOVED;
	if (entry->nat != NAT_SOURCE)
		return VERDICT_CONTINUE;
	frag->entry.address = entry->address;
	pkt->new_address = frag->entry.address.word[0];
	pkt->new_address6 = &frag->entry.address;
	return VERDICT_REPLY;
}

#endif

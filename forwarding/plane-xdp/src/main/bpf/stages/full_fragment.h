/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * full_fragment: later fragments with full NAT, whose addresses both change although they have no ports.
 *
 * in:       a fragment; what its datagram's first one left in `fragments`
 * out:      the local address that a request leaves with; a reply with its client's address
 * maps:     fragments (read, write)
 * verdicts: none
 *
 * Of a request's datagram the trail (fragment.h) also gets the local address. A reply's has two: one from the
 * server to the local address, which has the client's, and the one that NAT makes from the server to the client.
 */
#ifndef SLUICE_FULL_FRAGMENT_H
#define SLUICE_FULL_FRAGMENT_H

#include "fragment.h"
#include "rewrite.h"

/* Beside the protocol: the datagram goes to a local address. No other stage looks for such a trail. */
#define TO_LOCAL 0x100

/* The first fragment of a request leaves with this address. */
static __always_inline void remember_local(struct datagram *datagram, const struct address *local)
{
	struct trail *trail = bpf_map_lookup_elem(&fragments, datagram);

	if (trail)
		trail->source = *local;
}

/* The address that the datagram's first fragment left with; 0: nobody knows. */
static __always_inline struct address *local_of_datagram(struct datagram *datagram)
{
	struct trail *trail = bpf_map_lookup_elem(&fragments, datagram);
	struct first *f = first_space();

	if (!trail || !f)
		return 0;
	f->trail.source = trail->source;
	/* The first one has not left. */
	return sum_of(&f->trail.source) ? &f->trail.source : 0;
}

/* The first fragment of a reply to a local address is for this client. */
static __always_inline void remember_receiver(struct packet *p, const struct address *client)
{
	struct first *f = first_space();

	if (!f)
		return;
	datagram_of(p, &f->datagram);
	f->datagram.protocol |= TO_LOCAL;
	f->trail.real = p->real_number;
	f->trail.service = p->service;
	f->trail.seen = clock_now();
	f->trail.nat = NAT_DESTINATION;
	f->trail.source = *client;
	remember_first();
}

/* Gives a later fragment of a reply its client's address; 0: it is none. From then on it is one of NAT. */
static __always_inline int find_client_of_datagram(struct packet *p)
{
	struct first *f = first_space();
	struct trail *trail;

	if (!f)
		return 0;
	datagram_of(p, &f->datagram);
	f->datagram.protocol |= TO_LOCAL;
	trail = bpf_map_lookup_elem(&fragments, &f->datagram);
	if (!trail || clock_now() - trail->seen > config.settle * FRAGMENT_SETTLES)
		return 0;
	f->trail.source = trail->source;
	if (is_ipv6(p)) {
		p->translated = &f->trail.source;
		set_address6(p, &p->ip6->daddr);
	} else {
		p->old_address = p->ip->daddr;
		p->new_address = f->trail.source.word[0];
		set_address4(p, &p->ip->daddr);
	}
	return 1;
}

#endif

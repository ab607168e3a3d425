/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * port_owner: recognises a server's reply to a local port of full NAT.
 *
 * in:       source and destination of a packet
 * out:      the port's record
 * maps:     local_ports, local_addresses, reals (read)
 * verdicts: none
 */
#ifndef SLUICE_PORT_OWNER_H
#define SLUICE_PORT_OWNER_H

#include "free_port.h"
#include "headers.h"

/* Whose port is the packet's destination? */
static __always_inline struct local_port *find_owner_of_port(struct packet *p)
{
	struct address *local;
	struct local_port *at;
	struct real *real;
	__u32 from, to, number;
	__u64 key;

	if (is_ipv6(p)) {
		from = address_hash(address_of(&p->ip6->saddr));
		to = address_hash(address_of(&p->ip6->daddr));
	} else {
		from = p->ip->saddr;
		to = p->ip->daddr;
	}
	at = AT(local_ports, ports_of(endpoint_key(from, p->source_port, p->protocol), to) +
				     bpf_ntohs(p->destination_port));
	key = at ? READ(at->key) : 0;
	if (!key || key & KEY_LOCK)
		return 0;
	at = BEHIND(at, key);
	if (at->port != p->destination_port)
		return 0;
	number = at->real;
	real = AT(reals, number);
	local = AT(local_addresses, at->address);
	if (!real || !local || !(real->flags & REAL_FULL))
		return 0;
	if (is_ipv6(p))
		return same_address(&real->address, address_of(&p->ip6->saddr)) &&
				       same_address(local, address_of(&p->ip6->daddr)) ?
			       at :
			       0;
	return real->address.word[0] == from && local->word[0] == to ? at : 0;
}

/* Is the packet of head_space() such a reply? Ports stay with their last owner, so a SYN is always a request. */
static __always_inline int is_return(HOOK_CTX *ctx, __u32 family)
{
	void *data = (void *)CONTEXT_FIELD(ctx, data), *end = (void *)CONTEXT_FIELD(ctx, data_end);
	struct headers *h = head_space();
	struct packet p;

	if (!h || (h->event == EV_SYN && !h->answers))
		return 0;
	p.family = family;
	p.ip = data + (h->l3 & 0x1f);
	p.ip6 = (void *)p.ip;
	if ((is_ipv6(&p) ? (void *)(p.ip6 + 1) : (void *)(p.ip + 1)) > end)
		return 0;
	p.protocol = h->protocol;
	p.source_port = h->source_port;
	p.destination_port = h->destination_port;
	return !!find_owner_of_port(&p);
}

/* Functions of their own: the stack of the stages has no room for more. */
__noinline int is_return4(HOOK_CTX *ctx)
{
	return is_return(ctx, FAMILY_IPV4);
}

__noinline int is_return6(HOOK_CTX *ctx)
{
	return is_return(ctx, FAMILY_IPV6);
}

#endif

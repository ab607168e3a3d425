/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The fast path of full NAT, for both hooks: data of established connections. Other packets
 * take the stages and hooks/…_full_nat.h.
 */
#ifndef SLUICE_FAST_FULL_NAT_H
#define SLUICE_FAST_FULL_NAT_H

#include "../stages/fast_reply.h"
#include "../stages/fast_shift.h"

/* A constant: in a plane without these tables the verifier takes out what depends on it. */
static __always_inline int has_local_ports(void)
{
	return BAKED(given_mask) >= 16;
}

/* Has this service servers with full NAT? Only a hint: without it their packets take a call more. */
static __always_inline int is_full_service(__u64 endpoint)
{
	struct service_bucket *bucket;

	if (!has_local_ports())
		return 0;
	bucket = AT(service_table, endpoint * SERVICE_HASH >> 48);
	return bucket && READ(bucket->way[0].full_nat) && READ(bucket->way[0].key) == endpoint;
}

/* Reads where the flow's port mostly is, so that the memory sends it together with the entry, and not after it. */
static __always_inline void fetch_given(const struct flow *f)
{
	struct given_port *given = given_at(MAIN, set_of(MAIN, f->hash, 0), 0);

	if (given)
		(void)READ(given->owner);
}

/* The port at the same place as this entry of the main table. */
static __always_inline struct given_port *given_beside(struct conn *c)
{
	struct conn_set *first = AT_CUT(conns, 0);
	__u64 offset;

	if (!first)
		return 0;
	offset = (void *)c - (void *)first;
	OPAQUE(offset); /* else clang subtracts pointers in 32 bits */
	return given_at(MAIN, offset / sizeof(struct conn_set), offset / sizeof(struct conn));
}

/* New addresses and ports on both ends; hops, MACs and the rest are done. shifted: by shift_numbers(). */
static __always_inline void change_ends(struct packet *p, const struct address *source,
					const struct address *destination, __u16 source_port,
					__u16 destination_port, __u32 shifted, int complete)
{
	__u16 *ports = p->l4;
	__u64 addresses, of_ports = (__u64)(__u16)~ports[0] + (__u16)~ports[1] + source_port + destination_port;

	if (is_ipv6(p)) {
		/* Else clang adds later, and keeps all words on the stack, of which Linux 6.1 has too little. */
		addresses = sum_change(address_of(&p->ip6->saddr), source);
		OPAQUE(addresses);
		addresses += sum_change(address_of(&p->ip6->daddr), destination);
		OPAQUE(addresses);
		*address_of(&p->ip6->saddr) = *source;
		*address_of(&p->ip6->daddr) = *destination;
	} else {
		addresses = (__u64)(__u32)~p->ip->saddr + (__u32)~p->ip->daddr + source->word[0] +
			    destination->word[0];
		p->ip->check = csum_change(p->ip->check, addresses);
		p->ip->saddr = source->word[0];
		p->ip->daddr = destination->word[0];
	}
	ports[0] = source_port;
	ports[1] = destination_port;
	hook_correct_ends(p, addresses, of_ports + shifted, complete);
}

/* The port of a request with GIVEN_SLOW, if its numbers only have to be shifted; else 0. */
static __always_inline struct local_port *port_to_shift(struct packet *p, struct real *real, struct address *local,
							__u16 port, __u64 key)
{
	__u64 server = endpoint_key(short_address(&real->address, p->family), real->port, IPPROTO_TCP);
	struct local_port *at = AT(local_ports, ports_of(server, short_address(local, p->family)) + bpf_ntohs(port));

	if (!at || (READ(at->key) ^ key) & (CLIENT_MASK | KEY_LOCK))
		return 0;
	at = BEHIND(at, READ(at->key));
	return at->port == port && needs_only_shift(p, at) && is_plain_request(p, at) ? at : 0;
}

/* A client's packet to its server, or TO_STAGES. c and meta: the entry that was found for this flow. */
static __always_inline int hook_fast_source(HOOK_CTX *ctx, void *data, __u32 family, const struct flow *f,
					    struct conn *c, __u32 meta)
{
	struct given_port *beside = given_beside(c), given;
	__u64 number = CUT_TO_reals(meta);
	struct packet p = { .ctx = ctx, .segment = hook_segment(ctx) };
	struct real *real = AT(reals, number);
	struct local_port *at = 0;
	struct address *local;
	struct hop *hop;
	__u32 shifted;
	int complete;

	if (!beside || !real)
		return TO_STAGES;
	given = read_given(beside);
	if (config.features & NO_FAST_PATH || real->flags & (REAL_REMOVED | REAL_BY_ROUTE | REAL_LOST))
		return TO_STAGES;
	locate_headers(&p, family, data);
	hop = hop_of(real);
	if (given.owner != owner_of(f->hash, meta) || !given.owner || !real->port ||
	    real->family != family || has_no_checksum(&p) ||
	    (READ(c->key) ^ f->key) & (CLIENT_MASK | KEY_LOCK))
		return TO_STAGES;
	/* The client may send a TOA of its own at any time: stages/client_options.h */
	if (given.local & TOLD_ALL && !has_usual_options(p.l4, (void *)(long)ctx->data_end))
		return TO_STAGES;
	local = AT(local_addresses, given.local);
	if (!local)
		return TO_STAGES;
	if (unlikely(given.local & GIVEN_SLOW)) {
		at = port_to_shift(&p, real, local, given.port, f->key);
		if (!at || at->real != number)
			return TO_STAGES;
	}
	if ((hop->flags & HOOK_HOP_FLAGS) != HOP_RESOLVED ||
	    !fits_mtu(&p, hop->flags >> HOP_MTU_SHIFT) || !keep_alive(c, meta, clock_now()) ||
	    !count_fast_packet(number, p.ip_bytes))
		return TO_STAGES;
	complete = hook_is_checksum_complete(&p);
	shifted = at ? shift_numbers(&p, at, 1) : 0;
	decrement_hops(&p);
	hook_sum_hops(ctx, family);
	write_macs(data, hop);
	change_ends(&p, local, &real->address, given.port, real->port, shifted, complete);
	return hook_send(ctx, hop->ifindex);
}

/* The same for a caller that has the flow no more. */
static __always_inline int hook_fast_source_of(HOOK_CTX *ctx, void *data, __u32 family, struct conn *c,
					       __u32 meta)
{
	struct packet p;
	struct flow f;

	locate_headers(&p, family, data);
	f.key = client_key(&p, sender_of(&p), p.source_port);
	f.hash = flow_hash(f.key, destination_key(&p));
	return hook_fast_source(ctx, data, family, &f, c, meta);
}

static __noinline int hook_fast_source4(HOOK_CTX *ctx, void *data, struct conn *c, __u32 meta)
{
	return hook_fast_source_of(ctx, data, FAMILY_IPV4, c, meta);
}

static __noinline int hook_fast_source6(HOOK_CTX *ctx, void *data, struct conn *c, __u32 meta)
{
	return hook_fast_source_of(ctx, data, FAMILY_IPV6, c, meta);
}

/* The client that this port stands for, if its connection is one for the fast path: its service; else 0. */
static __always_inline struct service *find_fast_client(struct packet *p, struct local_port *at)
{
	__u64 key = READ(at->key);
	__u32 number = key >> SERVICE_SHIFT, meta, now = clock_now();
	struct service *service = AT(services, number);
	struct real *real;
	struct conn *c;
	struct flow f;

	at = BEHIND(at, key);
	real = AT(reals, at->real);
	/* Another port than the service's is one of FTP's data. */
	if (!service || !service->port || service->mark || service->family != p->family || !real ||
	    at->server_port != real->port || (unlikely(at->slow) && !needs_only_shift(p, at)))
		return 0;
	f.key = key & CLIENT_MASK;
	set_endpoint(&f, number, service->key);
	c = find_fast_conn(p, &f, &at->client, &meta);
	if (!c || (meta & REAL_MASK) != at->real || !keep_alive(c, meta, now) || !admit_fast_reply(at) ||
	    !is_still_port(at, key))
		return 0;
	p->real_number = at->real;
	p->destination_port = key >> 32;
	return service;
}

/* A server's reply to a local port, or TO_STAGES. The caller's pointer may be void, as far as the verifier knows. */
static __always_inline int hook_fast_return(HOOK_CTX *ctx, __u32 family)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct packet p = {
		.ctx = ctx,
		.ingress = hook_ingress(ctx),
		.segment = hook_segment(ctx),
	};
	struct local_port *at;
	struct service *service;
	struct route *route;
	__u32 shifted;
	int complete;

	if (data + (family == FAMILY_IPV6 ? FAST6_BYTES : FAST_BYTES) > end)
		return TO_STAGES;
	locate_headers(&p, family, data);
	at = has_no_checksum(&p) ? 0 : find_owner_of_port(&p);
	service = at ? find_fast_client(&p, at) : 0;
	if (!service)
		return TO_STAGES;
	p.translated = &service->address;
	p.new_address = service->address.word[0];
	route = find_fast_route(&p, &at->client);
	if (!route)
		return TO_STAGES;
	count(rewrite_reply(&p));
	complete = hook_is_checksum_complete(&p);
	shifted = unlikely(at->slow) && p.protocol == IPPROTO_TCP ? shift_numbers(&p, at, 0) : 0;
	decrement_hops(&p);
	hook_sum_hops(ctx, family);
	write_macs(data, route->dmac);
	change_ends(&p, &service->address, &at->client, service->port, p.destination_port, shifted, complete);
	return bpf_redirect(route->ifindex, 0);
}

static __noinline int hook_fast_return4(HOOK_CTX *ctx)
{
	return hook_fast_return(ctx, FAMILY_IPV4);
}

static __noinline int hook_fast_return6(HOOK_CTX *ctx)
{
	return hook_fast_return(ctx, FAMILY_IPV6);
}

#endif

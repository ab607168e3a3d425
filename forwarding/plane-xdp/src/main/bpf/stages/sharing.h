/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sharing: through which of its services a client talks to a NAT server that belongs to many.
 *
 * in:       the client's address and port, any of the server's numbers
 * out:      the server's numbers in services that the client may have a connection with
 * maps:     hints (read, write), reals, services (read)
 * verdicts: none
 *
 * A reply names server and client, and not the service. Going through all services of a server takes as long
 * as there are many, so each client's place remembers the servers that it talks to. Clients share places: who
 * reads a hint has to see whether there is such a connection.
 */
#ifndef SLUICE_SHARING_H
#define SLUICE_SHARING_H

#include "conn_sets.h"
#include "endpoint.h"
#include "flow.h"

#define HINTS 4

struct hint_set {
	__u32 server[HINTS];
};

/* A client's address and port -> numbers of servers; programs. One set for two of the main table. */
TABLE(hints, struct hint_set);
#define CUT_TO_hints(n) (CUT(n, CONN_MASK) >> 1)

static __always_inline struct hint_set *hints_of(const struct flow *f)
{
	return AT(hints, mixed((f->key & CLIENT_MASK) * config.factor[0]) >> SET_SHIFT);
}

__noinline int remember_server(struct flow *f, __u32 number)
{
	struct hint_set *set = f ? hints_of(f) : 0;
	__u32 at;

	if (!set)
		return 0;
	at = f->now & (HINTS - 1);
#pragma nounroll
	for (int i = 0; i < HINTS; i++) {
		__u32 known = READ(set->server[i]);

		if (known == number)
			return 0;
		if (!known)
			at = i + opaque_zero(known);
	}
	WRITE(set->server[at & (HINTS - 1)], number);
	return 0;
}

/* By what nat_table finds a server, as ServiceIndex.Endpoint has it: port and protocol. */
static __always_inline __u32 answering_port(const struct real *real, const struct service *of)
{
	if (of->mark)
		return 0;
	return (__u32)of->protocol << 16 | (of->port && real->port ? real->port : of->port);
}

/* Are these one server in two services? */
__noinline int is_same_server(__u32 number, __u32 other)
{
	struct real *a = AT(reals, number), *b = AT(reals, other);
	struct service *of_a, *of_b;

	/* Also a removed one, which still answers its connections. */
	if (!a || !b || a->family != b->family || b->method != METHOD_NAT ||
	    !same_address(&a->address, &b->address))
		return 0;
	number = a->service;
	other = b->service;
	of_a = AT(services, number);
	of_b = AT(services, other);
	return of_a && of_b && answering_port(a, of_a) == answering_port(b, of_b);
}

/* The server's number that the client's place has there; 0: none, or another server's. */
static __always_inline __u32 remembered_server(const struct flow *f, __u32 number, __u32 at)
{
	struct hint_set *set = hints_of(f);
	__u32 known = set ? READ(set->server[at & (HINTS - 1)]) : 0;

	return known && is_same_server(number, known) ? known : 0;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * given_port: the local port that a connection has with full NAT.
 *
 * in:       a flow whose entry lies in one of the connection tables
 * out:      its port, at the same place of another table
 * maps:     given_ports, given_embryos (read, write); those of table
 * verdicts: none
 *
 * Another connection may have been at this place before, so the port says whose it is. Who moves an entry takes its
 * port along while the key is locked; until then the fast path leaves the packet to programs that wait for the lock.
 */
#ifndef SLUICE_GIVEN_PORT_H
#define SLUICE_GIVEN_PORT_H

#include "table.h"

/* Is it a NAT server behind a SYN proxy? Its ports are in no packet: proxied_nat.h. */
static __always_inline int sees_client(__u32 number)
{
	struct real *real = AT(reals, number);
	struct source *source = real && real->flags & REAL_FULL ? AT(sources, number) : 0;

	return source && READ(source->tells) == TELLS_SOURCE;
}

/* Does the server see an address of ours? */
static __always_inline int is_full_server(__u32 number)
{
	struct real *real = AT(reals, number);

	return real && real->flags & REAL_FULL && !sees_client(number);
}

static __always_inline __u32 owner_of(__u64 hash, __u32 meta)
{
	return (meta & GENERATION_MASK) | (hash >> 8 & ~GENERATION_MASK);
}

static __always_inline struct given_port *given_at(enum table table, __u32 number, __u32 way)
{
	struct given_set *set = table == MAIN ? AT(given_ports, number) : AT(given_embryos, number);

	return set ? &set->way[way & (WAYS - 1)] : 0;
}

/* Reads where a half-open connection's port mostly is, so that the memory sends it together with the entry. */
static __always_inline void fetch_embryo_port(__u64 hash)
{
	struct given_port *given = given_at(EMBRYONIC, set_of(EMBRYONIC, hash, 0), 0);

	if (given)
		(void)READ(given->owner);
}

/* All of it at once, so that nobody sees half of a change. */
static __always_inline struct given_port read_given(const struct given_port *at)
{
	__u64 whole = READ(*(const __u64 *)at);

	return (struct given_port){ .port = whole, .local = whole >> 16, .owner = whole >> 32 };
}

/* owner 0: nobody has it. */
static __always_inline void write_given(struct given_port *at, __u16 port, __u16 local, __u32 owner)
{
	__u64 *whole = (__u64 *)at;

	WRITE(*whole, port | (__u64)local << 16 | (__u64)owner << 32);
}

/* Where the flow's entry lies: set * WAYS + way + 1; 0: it has none. */
__noinline int place_of_conn(struct flow *f, int table)
{
	__u32 places;

	if (!f)
		return 0;
	places = places_of(table, f->hash);
#pragma nounroll
	for (int i = 0; i < PLACES; i++) {
		struct conn_set *set;
		__u32 number;
		int way;

		if (!(places >> i))
			break;
		if (!(places >> i & 1))
			continue;
		number = place_of(table, f->hash, i);
		set = conn_set_at(table, number);
		if (!set || way_in_set(set, f->key) >= WAYS)
			continue; /* spares the call */
		way = way_of(f, table, number);
		if (way)
			return number * WAYS + way;
	}
	return 0;
}

static __always_inline __u32 meta_at(enum table table, __u32 place)
{
	struct conn_set *set = conn_set_at(table, place / WAYS);

	return set ? READ(set->way[place & (WAYS - 1)].meta) : 0;
}

/*
 * The flow's entry has been copied to the main table: its port comes along. from: the place that it leaves there, as
 * place_of_conn() says; 0: it was half open.
 */
__noinline int take_port_along(struct flow *f, __u32 from)
{
	enum table table = from ? MAIN : EMBRYONIC;
	__u32 old = (from ?: place_of_conn(f, EMBRYONIC)) - 1, new = place_of_conn(f, MAIN) - 1;
	struct given_port *given = given_at(table, old / WAYS, old);
	struct given_port *to = given_at(MAIN, new / WAYS, new);
	__u32 meta = meta_at(table, old);
	struct given_port had;

	if (!f || !given || !to || given == to)
		return 0;
	had = read_given(given);
	if (had.owner != owner_of(f->hash, meta)) {
		write_given(to, 0, 0, 0); /* the same client may have been here before */
		return 0;
	}
	write_given(to, had.port, had.local, owner_of(f->hash, meta_at(MAIN, new)));
	return 1;
}

#endif

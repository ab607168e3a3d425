/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * conn_lport: stores the local address and port of each full-NAT connection, for the lookup from a client's packet.
 *
 * With full NAT, a connection reaches its server from a local address and port of the director. A connection entry has
 * no space for these, so they are kept in a parallel table, at the same position as the entry. A position is a set,
 * which the flow's hash selects, and one of that set's four slots, called a way. The parallel table is `given_ports`
 * for the main connection table, and `given_embryos` for the embryonic table, which holds the half-open connections.
 *
 * Every full-NAT request reads this struct conn_lport, on the fast and the slow path, and lport_assign.h writes it.
 * Replies use the reverse mapping in `local_ports` (lport_lookup.h).
 *
 * in:       a flow that has an entry in one of the connection tables
 * out:      the flow's local port, from the same position in the parallel table
 * maps:     given_ports, given_embryos (read, write); the maps that table.h uses
 * verdicts: none
 *
 * The value is not cleared when its entry is deleted, so it may belong to an earlier connection at the same position.
 * Each value therefore has an owner tag, and is valid only if that tag matches the current entry.
 *
 * Code that moves an entry also moves its port, under the flow's lock (conn_lport_move()). In between, the fast path
 * finds no matching tag, and leaves the packet to the slow path, which waits for the lock.
 */
#ifndef SLUICE_CONN_LPORT_H
#define SLUICE_CONN_LPORT_H

#include "../conn/table.h"

/*
 * Returns whether the server uses plain NAT behind a SYN proxy. Its connections get local ports only to store their
 * sequence offsets, and those ports appear in no packet (synproxy_nat.h).
 */
static __always_inline bool real_is_synproxy_nat(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct fnat_source *source =
		real && real->flags & REAL_FNAT ? TABLE_AT(sources, real_idx) : NULL;

	return source && READ_ONCE(source->addr_method) == CLIENT_ADDR_AS_SOURCE;
}

/* Returns whether the server really uses full NAT, so that it sees a local address instead of the client's address. */
static __always_inline bool real_is_fnat(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return real && real->flags & REAL_FNAT && !real_is_synproxy_nat(real_idx);
}

/*
 * Returns the tag that ties a port to one connection entry: 25 bits of the flow's hash, and the generation from the
 * entry's `meta` word. The generation changes each time a new connection takes the entry's position.
 */
static __always_inline __u32 conn_lport_owner_tag(__u64 hash, __u32 meta)
{
	return (meta & GENERATION_MASK) | (hash >> 8 & ~GENERATION_MASK);
}

static __always_inline struct conn_lport *conn_lport_at(enum conn_table table, __u32 set_idx,
							__u32 way)
{
	struct conn_lport_set *set = table == TABLE_MAIN ? TABLE_AT(given_ports, set_idx)
							 : TABLE_AT(given_embryos, set_idx);

	return set ? &set->way[way & (WAYS - 1)] : NULL;
}

/*
 * Prefetches the usual position of a half-open connection's port, so that its cache miss overlaps with that of the
 * entry.
 */
static __always_inline void conn_lport_prefetch_embryo(__u64 hash)
{
	struct conn_lport *conn_lport =
		conn_lport_at(TABLE_EMBRYONIC, conn_primary_set(TABLE_EMBRYONIC, hash, 0), 0);

	if (conn_lport)
		(void)READ_ONCE(conn_lport->owner_tag);
}

/* Reads all fields with one 64-bit load, so that the result is never half of a concurrent update. */
static __always_inline struct conn_lport conn_lport_read(const struct conn_lport *conn_lport)
{
	__u64 whole = READ_ONCE(*(const __u64 *)conn_lport);

	return (struct conn_lport){ .port = whole,
				    .addr_flags = whole >> 16,
				    .owner_tag = whole >> 32 };
}

static __always_inline bool conn_lport_is(const struct conn_lport *conn_lport,
					  const struct local_port *lport)
{
	return conn_lport->port == lport->port &&
	       (conn_lport->addr_flags & (MAX_LOCAL_ADDRS - 1)) == lport->addr_idx;
}

/* Writes all fields with one 64-bit store. An `owner_tag` of 0 means that the entry has no port. */
static __always_inline void conn_lport_write(struct conn_lport *conn_lport, __u16 port,
					     __u16 addr_flags, __u32 owner_tag)
{
	__u64 *whole = (__u64 *)conn_lport;

	WRITE_ONCE(*whole, port | (__u64)addr_flags << 16 | (__u64)owner_tag << 32);
}

/* Returns the position of the flow's entry as set * WAYS + way + 1, or 0 if the table has no such entry. */
__noinline int conn_find_slot(struct flow *flow, int table)
{
	__u32 choices;

	if (!flow)
		return 0;
	/* A flow can be in one of several sets. Bit i of `choices` is set if its set number i must be searched. */
	choices = conn_possible_choices(table, flow->hash);
#pragma nounroll
	for (int i = 0; i < CHOICE_COUNT; i++) {
		struct conn_set *set;
		__u32 set_idx;
		int way;

		if (!(choices >> i))
			break;
		if (!(choices >> i & 1))
			continue;
		set_idx = conn_set_index(table, flow->hash, i);
		set = conn_set_at(table, set_idx);
		if (!set || conn_way_in_set(set, flow->key) >= WAYS)
			continue; /* no key in the set matches, so the call is not needed */
		way = conn_find_way(flow, table, set_idx);
		if (way)
			return set_idx * WAYS + way;
	}
	return 0;
}

static __always_inline __u32 conn_meta_at(enum conn_table table, __u32 slot)
{
	struct conn_set *set = conn_set_at(table, slot / WAYS);

	return set ? READ_ONCE(set->way[slot & (WAYS - 1)].meta) : 0;
}

/*
 * Copies the flow's port to the position of its new entry, after the entry has been copied into the main table. The
 * caller holds the flow's lock. `from_slot` is the old position in the main table, in the format of conn_find_slot(),
 * or 0 if the entry comes from the embryonic table. Returns 1 if a port was copied.
 */
__noinline int conn_lport_move(struct flow *flow, __u32 from_slot)
{
	enum conn_table table = from_slot ? TABLE_MAIN : TABLE_EMBRYONIC;
	__u32 old_slot = (from_slot ?: conn_find_slot(flow, TABLE_EMBRYONIC)) - 1,
	      new_slot = conn_find_slot(flow, TABLE_MAIN) - 1;
	struct conn_lport *conn_lport = conn_lport_at(table, old_slot / WAYS, old_slot);
	struct conn_lport *to = conn_lport_at(TABLE_MAIN, new_slot / WAYS, new_slot);
	__u32 meta = conn_meta_at(table, old_slot);
	struct conn_lport old_lport;

	if (!flow || !conn_lport || !to || conn_lport == to)
		return 0;
	old_lport = conn_lport_read(conn_lport);
	if (old_lport.owner_tag != conn_lport_owner_tag(flow->hash, meta)) {
		conn_lport_write(to, 0, 0, 0); /* the same client may have left an old port at this position */
		return 0;
	}
	conn_lport_write(to, old_lport.port, old_lport.addr_flags,
			 conn_lport_owner_tag(flow->hash, conn_meta_at(TABLE_MAIN, new_slot)));
	return 1;
}

#endif

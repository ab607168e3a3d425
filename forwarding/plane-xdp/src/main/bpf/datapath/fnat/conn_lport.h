/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * conn_lport: the local port that a connection has with full NAT.
 *
 * in:       a flow whose entry lies in one of the connection tables
 * out:      its port, at the same place of another table
 * maps:     given_ports, given_embryos (read, write); those of table
 * verdicts: none
 *
 * Another connection may have been at this place before, so the port says whose it is. Who moves an entry takes its
 * port along while the key is locked; until then the fast path leaves the packet to programs that wait for the lock.
 */
#ifndef SLUICE_CONN_LPORT_H
#define SLUICE_CONN_LPORT_H

#include "../conn/table.h"

/* Is it a NAT server behind a SYN proxy? Its ports are in no packet: synproxy_nat.h. */
static __always_inline bool real_is_synproxy_nat(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct fnat_source *source =
		real && real->flags & REAL_FNAT ? TABLE_AT(sources, real_idx) : NULL;

	return source && READ_ONCE(source->addr_method) == CLIENT_ADDR_AS_SOURCE;
}

/* Does the server see an address of ours? */
static __always_inline bool real_is_fnat(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);

	return real && real->flags & REAL_FNAT && !real_is_synproxy_nat(real_idx);
}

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

/* Reads where a half-open connection's port mostly is, so that the memory sends it together with the entry. */
static __always_inline void conn_lport_prefetch_embryo(__u64 hash)
{
	struct conn_lport *conn_lport =
		conn_lport_at(TABLE_EMBRYONIC, conn_primary_set(TABLE_EMBRYONIC, hash, 0), 0);

	if (conn_lport)
		(void)READ_ONCE(conn_lport->owner_tag);
}

/* All of it at once, so that nobody sees half of a change. */
static __always_inline struct conn_lport conn_lport_read(const struct conn_lport *conn_lport)
{
	__u64 whole = READ_ONCE(*(const __u64 *)conn_lport);

	return (struct conn_lport){ .port = whole,
				    .addr_flags = whole >> 16,
				    .owner_tag = whole >> 32 };
}

/* owner 0: nobody has it. */
static __always_inline void conn_lport_write(struct conn_lport *conn_lport, __u16 port,
					     __u16 addr_flags, __u32 owner_tag)
{
	__u64 *whole = (__u64 *)conn_lport;

	WRITE_ONCE(*whole, port | (__u64)addr_flags << 16 | (__u64)owner_tag << 32);
}

/* Where the flow's entry lies: set * WAYS + way + 1; 0: it has none. */
__noinline int conn_find_slot(struct flow *flow, int table)
{
	__u32 choices;

	if (!flow)
		return 0;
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
			continue; /* spares the call */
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
 * The flow's entry has been copied to the main table: its port comes along. from_slot: the place that it leaves there, as
 * conn_find_slot() says; 0: it was half open.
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
		conn_lport_write(to, 0, 0, 0); /* the same client may have been here before */
		return 0;
	}
	conn_lport_write(to, old_lport.port, old_lport.addr_flags,
			 conn_lport_owner_tag(flow->hash, conn_meta_at(TABLE_MAIN, new_slot)));
	return 1;
}

#endif

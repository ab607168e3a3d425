/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * entry: decodes a connection entry, and keeps the connection counts of its real server.
 *
 * An entry (struct conn) packs its real server, its state and a generation number, which changes whenever the entry's
 * slot is reused, into the word `meta`. It also stores the time of its last packet. This file extracts the state, and
 * decides whether the entry has expired. The daemon deletes expired entries only later, in a periodic pass over the
 * table, so lookups have to check the expiry themselves.
 *
 * As in IPVS, each connection counts as either active or inactive for its server. Schedulers such as lc and the
 * servers' thresholds use these counts. table.h and insert.h update them whenever they create, change or delete an
 * entry, on the fast and the slow path.
 *
 * in:       an entry's meta and time
 * out:      the entry's state, and whether it has expired; the connection counts of its real server
 * maps:     reals, services, config (read), loads (atomics)
 * verdicts: none
 */
#ifndef SLUICE_ENTRY_H
#define SLUICE_ENTRY_H

#include "../../include/real_load.h"

/* The bit mask of the states that count as active (docs/development/ipvs.md#states-and-times). */
#define ACTIVE_STATES                                                                     \
	(1U << ST_ESTABLISHED | 1U << ST_SYN_SENT | 1U << ST_SYN_RECV | 1U << ST_SYNACK | \
	 1U << ST_ESTABLISHED_NEW | 1U << ST_SCTP_ESTABLISHED | 1U << ST_SCTP_ESTABLISHED_NEW)

static __always_inline __u32 conn_state(__u32 meta)
{
	return meta >> STATE_SHIFT & STATE_MASK;
}

static __always_inline __u32 state_is_active(__u32 state)
{
	return ACTIVE_STATES >> (state & STATE_MASK) & 1;
}

/*
 * Returns the timeout of a state in jiffies, for an entry of the real server `index`. That is the service's own timeout
 * if it has one, and otherwise the global timeout.
 */
__noinline int conn_custom_timeout(__u32 index, __u32 state)
{
	struct real *real = TABLE_AT(reals, index);
	__u32 default_timeout = config.timeout[state & STATE_MASK], custom = 0;
	struct service *service;

	if (!real)
		return default_timeout;
	index = real->service_idx;
	service = TABLE_AT(services, index);
	if (!service || !(service->flags & SERVICE_CUSTOM_TIMEOUTS))
		return default_timeout;
	if (state == ST_ESTABLISHED || state == ST_ESTABLISHED_NEW)
		custom = service->timeout[0];
	else if (state == ST_FIN_WAIT)
		custom = service->timeout[1];
	else if (state == ST_UDP || state == ST_UDP_NEW)
		custom = service->timeout[2];
	return custom ?: default_timeout;
}

/*
 * Returns whether an entry has expired after `age` jiffies without a packet. The age is negative if another CPU has
 * refreshed the entry since this CPU read the clock.
 */
static __always_inline int conn_is_expired(__u32 meta, __u32 age)
{
	if ((__s32)age <= 0)
		return 0;
	if (config.features & FEATURE_CUSTOM_TIMEOUTS)
		return age > (__u32)conn_custom_timeout(meta & REAL_MASK, conn_state(meta));
	return age > config.timeout[conn_state(meta)];
}

/*
 * Returns whether the entry is a template, which keeps a persistent client on its server, instead of a connection.
 * ST_TEMPLATE and ST_TEMPLATE_ASSURED differ only in the lowest bit.
 */
static __always_inline bool state_is_template(__u32 state)
{
	return (state & STATE_MASK & ~1U) == ST_TEMPLATE;
}

/* Adds a connection to its server's active or inactive count. Templates are not counted. */
static __always_inline void load_add_conn(__u32 real_idx, __u32 state)
{
	if (!DRY_RUN && !state_is_template(state))
		load_update(real_idx, state_is_active(state), 1 - state_is_active(state));
}

/*
 * Removes a connection from its server's active or inactive count. A dry run, in which `sluice which` simulates a
 * packet, only notes the removal.
 */
static __always_inline void load_remove_conn(__u32 real_idx, __u32 state)
{
	if (state_is_template(state))
		return;
	dry_run_set_deleted(real_idx, state_is_active(state));
	if (!DRY_RUN)
		load_update(real_idx, -state_is_active(state), state_is_active(state) - 1);
}

/* Moves a connection between its server's active and inactive counts. `state` is the connection's new state. */
static __always_inline void load_change_activity(__u32 real_idx, __u32 state)
{
	int sign = 2 * state_is_active(state) - 1;

	if (!DRY_RUN)
		load_update(real_idx, sign, -sign);
}

#endif

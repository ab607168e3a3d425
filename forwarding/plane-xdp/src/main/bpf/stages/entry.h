/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * entry: what an entry of the connection tables says, and what it counts for.
 *
 * in:       an entry's meta and time
 * out:      its state, whether it has expired; the connections of its real server
 * maps:     reals, services, config (read), loads (atomics)
 * verdicts: none
 */
#ifndef SLUICE_ENTRY_H
#define SLUICE_ENTRY_H

#include "../include/load.h"

/* States that count as active (docs/development/ipvs.md#states-and-times), as bits. */
#define ACTIVE_STATES                                                                             \
	(1U << ST_ESTABLISHED | 1U << ST_SYN_SENT | 1U << ST_SYN_RECV | 1U << ST_SYNACK |           \
	 1U << ST_ESTABLISHED_NEW | 1U << ST_SCTP_ESTABLISHED | 1U << ST_SCTP_ESTABLISHED_NEW)

static __always_inline __u32 state_of(__u32 meta)
{
	return meta >> STATE_SHIFT & STATE_MASK;
}

static __always_inline __u32 is_active(__u32 state)
{
	return ACTIVE_STATES >> (state & STATE_MASK) & 1;
}

/* The timeout of a state: the service's own if it has one, else the plane's. */
__noinline int own_time(__u32 number, __u32 state)
{
	struct real *real = AT(reals, number);
	__u32 plane = config.timeout[state & STATE_MASK], own = 0;
	struct service *service;

	if (!real)
		return plane;
	number = real->service;
	service = AT(services, number);
	if (!service || !(service->flags & SERVICE_OWN_TIMES))
		return plane;
	if (state == ST_ESTABLISHED || state == ST_ESTABLISHED_NEW)
		own = service->own_time[0];
	else if (state == ST_FIN_WAIT)
		own = service->own_time[1];
	else if (state == ST_UDP || state == ST_UDP_NEW)
		own = service->own_time[2];
	return own ?: plane;
}

/* The age is below zero when another processor has seen a packet since this one read the clock. */
static __always_inline int is_expired(__u32 meta, __u32 age)
{
	if ((__s32)age <= 0)
		return 0;
	if (config.features & FEATURE_TIMES)
		return age > (__u32)own_time(meta & REAL_MASK, state_of(meta));
	return age > config.timeout[state_of(meta)];
}

static __always_inline int is_template(__u32 state)
{
	return (state & STATE_MASK & ~1U) == ST_TEMPLATE;
}

/* One connection more. Templates are none. */
static __always_inline void enter_load(__u32 real, __u32 state)
{
	if (!ASKS && !is_template(state))
		change_load(real, is_active(state), 1 - is_active(state));
}

/* One connection less. */
static __always_inline void leave_load(__u32 real, __u32 state)
{
	if (is_template(state))
		return;
	set_ended(real, is_active(state));
	if (!ASKS)
		change_load(real, -is_active(state), is_active(state) - 1);
}

/* A connection that is active now, or no longer. */
static __always_inline void move_load(__u32 real, __u32 state)
{
	int sign = 2 * is_active(state) - 1;

	if (!ASKS)
		change_load(real, sign, -sign);
}

#endif

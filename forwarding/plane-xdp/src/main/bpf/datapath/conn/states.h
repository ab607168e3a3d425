/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * states: the state machine of connections, and whether an entry is still valid.
 *
 * in:       an entry, the packet's event and side
 * out:      the entry's state and time
 * maps:     conns, embryos (write), reals, config (read)
 * verdicts: none
 *
 * The states are IPVS's (docs/development/ipvs.md#states-and-times); with direct routing only the
 * client's side is seen. An entry is NEW until a packet comes `half_second` after its creation, and is not
 * refreshed until then. sctp.h has the states of SCTP.
 */
#ifndef SLUICE_STATES_H
#define SLUICE_STATES_H

#include "../../include/maps.h"
#include "../packet/sctp.h"
#include "table.h"

#define NO ST_NONE
#define ES ST_ESTABLISHED
#define EN ST_ESTABLISHED_NEW
#define SS ST_SYN_SENT
#define SR ST_SYN_RECV
#define FW ST_FIN_WAIT
#define TW ST_TIME_WAIT
#define CL ST_CLOSE
#define CW ST_CLOSE_WAIT
#define LA ST_LAST_ACK
#define LI ST_LISTEN
#define SA ST_SYNACK

/* The side that a packet comes from, and whether the other one is seen. */
enum conn_side {
	SIDE_CLIENT_ONLY = 0,	 /* the client's, and the server's is not seen: DR */
	SIDE_CLIENT = 1, /* the client's, NAT */
	SIDE_SERVER = 2,
};

#define SECURE_TCP_OFFSET 3 /* with secure_tcp: the second half of the table */
#define TCP_STATES 16

/*
 * The kernel's tcp_states, by side, state and event: rst, syn, fin, ack, none of them. But what a client
 * sends may be forged, as nobody here knows its sequence numbers: a closed connection that goes on lives, and
 * no packets of a client alone lead to TIME_WAIT, from where a SYN gets another server. A server's SYN-ACK
 * makes an established entry NEW: the entry was stale, and sync has to send the new connection's numbers.
 */
const __u8 next_state[2 * SECURE_TCP_OFFSET][TCP_STATES][8] = {
	[SIDE_CLIENT_ONLY] = {
		[NO] = { CL, SR, CL, EN, CL }, [ES] = { CL, ES, FW, ES, CL },
		[SS] = { CL, EN, SS, SS, CL }, [SR] = { SR, SR, FW, EN, CL },
		[FW] = { CL, SR, FW, FW, CL }, [TW] = { CL, SR, TW, TW, CL },
		[CL] = { CL, SR, FW, EN, CL }, [CW] = { CL, SR, CW, CW, CL },
		[LA] = { LA, SR, LA, CL, CL }, [LI] = { LI, SR, LI, LI, CL },
		[SA] = { SR, SR, FW, EN, CL }, [EN] = { CL, EN, FW, EN, CL },
	},
	[SIDE_CLIENT] = {
		[NO] = { CL, SR, CL, EN, CL }, [ES] = { CL, ES, CW, ES, CL },
		[SS] = { CL, EN, SS, SS, CL }, [SR] = { SR, SR, CW, EN, CL },
		[FW] = { CL, SR, TW, FW, CL }, [TW] = { CL, SR, TW, TW, CL },
		[CL] = { CL, SR, CW, EN, CL }, [CW] = { CL, SR, CW, CW, CL },
		[LA] = { LA, SR, LA, CL, CL }, [LI] = { LI, SR, LI, LI, CL },
		[SA] = { SR, SR, CW, EN, CL }, [EN] = { CL, EN, CW, EN, CL },
	},
	[SIDE_SERVER] = {
		[NO] = { CL, SS, TW, EN, CL }, [ES] = { CL, EN, FW, ES, CL },
		[SS] = { SS, SS, SS, SS, CL }, [SR] = { CL, SR, TW, EN, CL },
		[FW] = { CL, SS, FW, FW, CL }, [TW] = { TW, SS, TW, TW, CL },
		[CL] = { CL, SS, CL, CL, CL }, [CW] = { CL, SS, TW, CW, CL },
		[LA] = { CL, SS, LA, LA, CL }, [LI] = { CL, LI, LI, EN, CL },
		[SA] = { CL, SR, TW, EN, CL }, [EN] = { CL, EN, FW, EN, CL },
	},
	[SECURE_TCP_OFFSET + SIDE_CLIENT_ONLY] = {
		[NO] = { CL, SA, CL, EN, CL }, [ES] = { CL, ES, FW, ES, CL },
		[SS] = { CL, EN, SS, SS, CL }, [SR] = { SR, SR, FW, EN, CL },
		[FW] = { CL, SA, FW, FW, CL }, [TW] = { CL, SA, TW, TW, CL },
		[CL] = { CL, SA, FW, EN, CL }, [CW] = { CL, SA, CW, CW, CL },
		[LA] = { LA, SA, LA, CL, CL }, [LI] = { LI, SA, LI, LI, CL },
		[SA] = { CL, SA, FW, EN, CL }, [EN] = { CL, EN, FW, EN, CL },
	},
	[SECURE_TCP_OFFSET + SIDE_CLIENT] = {
		[NO] = { CL, SR, CL, EN, CL }, [ES] = { CL, ES, CW, ES, CL },
		[SS] = { CL, EN, SS, SS, CL }, [SR] = { SR, SR, CW, SR, CL },
		[FW] = { CL, SR, TW, FW, CL }, [TW] = { CL, SR, TW, TW, CL },
		[CL] = { CL, SR, CW, EN, CL }, [CW] = { CL, SR, CW, CW, CL },
		[LA] = { LA, SR, LA, CL, CL }, [LI] = { LI, SR, LI, LI, CL },
		[SA] = { CL, SA, SA, SA, CL }, [EN] = { CL, EN, CW, EN, CL },
	},
	[SECURE_TCP_OFFSET + SIDE_SERVER] = {
		[NO] = { CL, SS, TW, EN, CL }, [ES] = { CL, EN, FW, ES, CL },
		[SS] = { SS, SS, SS, SS, CL }, [SR] = { CL, SA, TW, EN, CL },
		[FW] = { CL, SS, FW, FW, CL }, [TW] = { TW, SS, TW, TW, CL },
		[CL] = { CL, SS, CL, CL, CL }, [CW] = { CL, SS, TW, CW, CL },
		[LA] = { CL, SS, LA, LA, CL }, [LI] = { CL, LI, LI, EN, CL },
		[SA] = { CL, SA, TW, EN, CL }, [EN] = { CL, EN, FW, EN, CL },
	},
};

static __always_inline __u32 state_next(__u32 side, __u32 state, __u32 event)
{
	__u32 table = config.knobs & KNOB_SECURE_TCP ? side + SECURE_TCP_OFFSET : side;

	if (event >= EV_SCTP)
		return sctp_next_state(side, state, event);
	if (table >= 2 * SECURE_TCP_OFFSET)
		return ST_CLOSE;
	return next_state[table][state & (TCP_STATES - 1)][event & 7];
}

/* Established, but without a packet since `half_second`. */
static __always_inline bool state_is_new_established(__u32 state)
{
	return state == ST_ESTABLISHED_NEW || state == ST_SCTP_ESTABLISHED_NEW;
}

static __always_inline __u32 clock_now(void)
{
	if (LOAD_TIME_CONST(test_clock))
		return (__u32)config.clock;
	return (__u32)bpf_jiffies64();
}

static __always_inline __u32 real_client_side(struct real *real)
{
	return real->method == METHOD_NAT ? SIDE_CLIENT : SIDE_CLIENT_ONLY;
}

/* An FTP login must follow its client's persistence entry, as its data connections do. A drain may have moved that. */
static __always_inline bool svc_is_ftp(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);

	return service && service->ftp;
}

/* Is a SYN, or an INIT, on this entry a new connection? docs/development/ipvs.md#reused-ports */
static __always_inline bool conn_is_reusable(__u32 meta, __u32 event)
{
	__u32 state = conn_state(meta), real_idx = meta & REAL_MASK, mode;
	struct real *real;

	if ((event != EV_SYN && event != EV_INIT) || state_is_active(state))
		return false;
	mode = config.conn_reuse_mode;
	if (mode & 3 && state == ST_TIME_WAIT)
		return true;
	real = TABLE_AT(reals, real_idx);
	if (!real)
		return false;
	if (state == ST_FIN_WAIT && real_client_side(real) == SIDE_CLIENT_ONLY &&
	    (mode & 2 || (mode && svc_is_ftp(real->service_idx))))
		return true;
	/* Closed perhaps by a stranger: its server keeps it, but one that is to get no new connections. */
	if (mode & 3 && (state == ST_CLOSE || state == ST_SCTP_CLOSED))
		return !real->weight;
	return config.knobs & KNOB_EXPIRE_NODEST && !real->weight;
}

static __always_inline bool conn_is_usable(struct conn *conn, __u32 meta, __u32 event, __u32 now)
{
	return !conn_is_reusable(meta, event) &&
	       !conn_is_expired(meta, now - READ_ONCE(conn->last_seen));
}

static __always_inline __u32 state_confirmed(__u32 state)
{
	if (state == ST_SCTP_ESTABLISHED_NEW)
		return ST_SCTP_ESTABLISHED;
	return state == ST_UDP_NEW ? ST_UDP : ST_ESTABLISHED;
}

static __always_inline bool state_is_half_open(__u32 state)
{
	return state == ST_SYN_RECV || state == ST_SYNACK;
}

static __always_inline bool svc_has_redispatch(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);

	return service && service->flags & SERVICE_REDISPATCH;
}

/*
 * state_next() of an entry. With redispatch, SYNACK says that a SYN had data. The server's packets may get lost, so
 * only the client shows that it will not repeat that SYN. That overrides secure_tcp, which waits for the server.
 */
static __always_inline __u32 conn_next_state(struct conn *conn, __u32 side, __u32 state,
					     __u32 event)
{
	__u32 next;

	if (likely(state != ST_SYNACK) ||
	    !svc_has_redispatch(READ_ONCE(conn->key) >> SERVICE_SHIFT))
		return state_next(side, state, event);
	next = next_state[side & SIDE_CLIENT][ST_SYNACK][event & 7];
	return side == SIDE_SERVER || next == ST_SYN_RECV ? state : next;
}

/* A packet of an existing connection: updates its state and time. */
static __always_inline void conn_update_state(struct conn *conn, __u32 meta, __u32 event, __u32 now,
					      bool has_states, __u32 side)
{
	__u32 state = conn_state(meta);
	__u32 next = has_states ? conn_next_state(conn, side, state, event) : state;
	__u32 last_seen = READ_ONCE(conn->last_seen);

	/* A server's SYN-ACK begins a new connection on the entry, whose time is then that of this handshake. */
	if (next == ST_UDP_NEW ||
	    (state_is_new_established(next) && !(event == EV_SYN && side == SIDE_SERVER))) {
		if (state == next && now - last_seen < config.half_second)
			return;
		if (state == next)
			next = state_confirmed(next);
	}
	if (next != state)
		conn_set_state(conn, meta, next);
	if (last_seen != now)
		WRITE_ONCE(conn->last_seen, now);
	if (next != state || sync_was_idle(now - last_seen))
		sync_flag_change(conn, false);
}

#undef NO
#undef ES
#undef EN
#undef SS
#undef SR
#undef FW
#undef TW
#undef CL
#undef CW
#undef LA
#undef LI
#undef SA

#endif

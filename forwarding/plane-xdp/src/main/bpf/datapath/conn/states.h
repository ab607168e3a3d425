/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * states: the TCP state machine of a connection entry, and the rules for whether an entry is still usable.
 *
 * An entry's state selects its timeout, decides whether it counts as an active connection of its server, and whether a
 * new SYN from the same client port may get another server. Requests and NAT replies that find an entry call
 * conn_is_usable() and conn_update_state(). The fast path skips them for packets that cannot change the state
 * (fast_refresh_conn()). `meta` is the word of an entry that packs its server's index, its state and a generation.
 *
 * in:       an entry; the packet's event, and the side that it comes from
 * out:      the entry's new state and time
 * maps:     conns, embryos (the half-open connections), stamps, traffic (write), reals, services, config (read)
 * verdicts: none
 *
 * The states are those of IPVS (docs/development/ipvs.md#states-and-times), and the table next_state has all
 * transitions. They depend only on the TCP flags, not on sequence numbers. With direct routing and tunnels, replies
 * bypass the director, so only the client's packets are seen. A connection that the client closes typically goes
 * through these states:
 *
 *   direct routing  NONE -SYN-> SYN_RECV -ACK-> ESTABLISHED -FIN-> FIN_WAIT
 *   NAT             NONE -SYN-> SYN_RECV -ACK-> ESTABLISHED -FIN-> CLOSE_WAIT -server's FIN-> TIME_WAIT
 *
 * Unlike in IPVS, a connection is first ESTABLISHED_NEW, and a UDP flow is first UDP_NEW. The entry leaves that state
 * with the first packet that arrives at least half a second later, and its time is not refreshed until then. Such
 * entries are evicted before those that have proved to be in use (insert.h). sctp.h has the states of SCTP.
 */
#ifndef SLUICE_STATES_H
#define SLUICE_STATES_H

#include "../../include/maps.h"
#include "../packet/sctp.h"
#include "table.h"

/* Abbreviations for the table next_state. They are undefined again at the end of this file. */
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

/* The side that a packet comes from, and whether the director also sees the other side. */
enum conn_side {
	SIDE_CLIENT_ONLY = 0,	 /* from the client, and replies bypass the director: direct routing and tunnels */
	SIDE_CLIENT = 1, /* from the client, and replies pass through the director: NAT */
	/* From a NAT server. */
	SIDE_SERVER = 2,
};

#define SECURE_TCP_OFFSET 3 /* added to the side with secure_tcp, to select the second half of next_state */
#define TCP_STATES 16

/*
 * The TCP transitions, indexed by side, current state and event. The five columns are RST, SYN, FIN, ACK, and a segment
 * with none of these flags.
 *
 * The table follows the kernel's tcp_states, with three differences. The first two exist because the director does not
 * know the sequence numbers, so any packet from a client may be forged:
 *   - A closed connection that continues to send becomes established again.
 *   - Packets from the client alone never lead to TIME_WAIT, in which a SYN gets another server.
 *   - A server's SYN-ACK makes an established entry ESTABLISHED_NEW. The entry was stale, and connection sync has to
 *     send the sequence offsets of the new connection.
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

/*
 * Returns the state that follows a TCP or SCTP event from the given side. config.knobs holds the on/off settings, such
 * as IPVS's secure_tcp, a defense against SYN floods that selects stricter transitions for the handshake.
 */
static __always_inline __u32 state_next(__u32 side, __u32 state, __u32 event)
{
	__u32 table = config.knobs & KNOB_SECURE_TCP ? side + SECURE_TCP_OFFSET : side;

	if (event >= EV_SCTP)
		return sctp_next_state(side, state, event);
	state &= TCP_STATES - 1;
	return next_state[BOUND_INDEX(table, 2 * SECURE_TCP_OFFSET)][state][BOUND_INDEX(event & 7, 8)];
}

/*
 * Returns whether the connection is established, but has yet to be confirmed by a packet at least half a second later.
 */
static __always_inline bool state_is_new_established(__u32 state)
{
	return state == ST_ESTABLISHED_NEW || state == ST_SCTP_ESTABLISHED_NEW;
}

/* How far a connection has come. Within one stamp, a connection only advances (sync/merge.h). */
enum conn_progress {
	PROGRESS_HANDSHAKE,
	PROGRESS_ANSWERED,
	PROGRESS_OPEN,
	PROGRESS_CONFIRMED,
	PROGRESS_CLOSING, /* one side has closed */
	PROGRESS_CLOSED,
	PROGRESS_RESET,
};

const __u8 progress_of_state[STATES] = {
	[ST_SYNACK] = PROGRESS_ANSWERED,
	[ST_ESTABLISHED_NEW] = PROGRESS_OPEN,
	[ST_SCTP_ESTABLISHED_NEW] = PROGRESS_OPEN,
	[ST_UDP_NEW] = PROGRESS_OPEN,
	[ST_TEMPLATE] = PROGRESS_OPEN,
	[ST_ESTABLISHED] = PROGRESS_CONFIRMED,
	[ST_SCTP_ESTABLISHED] = PROGRESS_CONFIRMED,
	[ST_UDP] = PROGRESS_CONFIRMED,
	[ST_TEMPLATE_ASSURED] = PROGRESS_CONFIRMED,
	[ST_FIN_WAIT] = PROGRESS_CLOSING,
	[ST_CLOSE_WAIT] = PROGRESS_CLOSING,
	[ST_SCTP_SHUTDOWN_SENT] = PROGRESS_CLOSING,
	[ST_SCTP_SHUTDOWN_RECEIVED] = PROGRESS_CLOSING,
	[ST_TIME_WAIT] = PROGRESS_CLOSED,
	[ST_LAST_ACK] = PROGRESS_CLOSED,
	[ST_SCTP_SHUTDOWN_ACK_SENT] = PROGRESS_CLOSED,
	[ST_CLOSE] = PROGRESS_RESET,
	[ST_SCTP_REJECTED] = PROGRESS_RESET,
	[ST_SCTP_CLOSED] = PROGRESS_RESET,
};

static __always_inline __u32 state_progress(__u32 state)
{
	return progress_of_state[state & STATE_MASK];
}

/* Returns the state that has the facts of both states. The order of the two does not matter. */
__noinline int state_join(__u32 a, __u32 b)
{
	a &= STATE_MASK;
	b &= STATE_MASK;
	if ((1U << a | 1U << b) == (1U << ST_FIN_WAIT | 1U << ST_CLOSE_WAIT))
		return ST_TIME_WAIT;
	return state_progress(a) * STATES + a > state_progress(b) * STATES + b ? a : b;
}

static __always_inline bool state_is_tcp(__u32 state)
{
	return state <= ST_SYNACK || state == ST_ESTABLISHED_NEW;
}

/* Returns whether the state is of TCP or SCTP, whose connections begin and end. UDP flows and templates only expire. */
static __always_inline bool state_has_ends(__u32 state)
{
	return state_is_tcp(state) || state >= ST_SCTP_NONE;
}

/* Returns the current time in jiffies. Tests replace the kernel's clock with config.clock. */
static __always_inline __u32 clock_now(void)
{
	if (LOAD_TIME_CONST(test_clock))
		return (__u32)config.clock;
	return (__u32)bpf_jiffies64();
}

/* Returns the enum conn_side of a client's packets to this server. */
static __always_inline __u32 real_client_side(struct real *real)
{
	return real->method == METHOD_NAT ? SIDE_CLIENT : SIDE_CLIENT_ONLY;
}

/*
 * Returns whether the service covers several ports: a firewall mark, all ports, or FTP. A flow's key has no destination
 * port, so one entry then stands for all connections from one client port.
 */
static __always_inline bool svc_is_multiport(const struct service *service)
{
	return service && (service->mark || !service->port || service->ftp);
}

/*
 * 2.5 s, in jiffies. For this long after a connection's last packet, a delayed duplicate of its SYN may still arrive.
 */
#define SYN_DUPLICATE_WINDOW (config.half_second * 5)

static __always_inline bool conn_may_get_duplicate_syn(struct conn *conn, __u32 now)
{
	return (__s32)(now - READ_ONCE(conn->last_seen)) < (__s32)SYN_DUPLICATE_WINDOW;
}

/*
 * Returns whether an entry or a copy is an orphan: a handshake that a peer reported before it failed, and that is kept
 * because its connection may be alive. The daemon gives it the state CLOSE and a time in the future
 * (XdpConnectionStore.keepOrphans()). It ranks between a handshake and an established connection.
 */
static __always_inline bool conn_is_orphan(__u32 state, __u32 last_seen, __u32 now)
{
	return state == ST_CLOSE && (__s32)(last_seen - now) > (__s32)(2 * config.half_second);
}

/*
 * Returns whether a SYN replaces an entry in FIN_WAIT whose replies bypass the director, and which has been idle for so
 * many jiffies. Its connection may be half closed, and the FIN may be forged.
 *
 * A new FTP login must go to the server in the client's persistence template, as its data connections do. In other
 * services with several ports, another connection may still use the entry.
 */
__noinline int conn_is_reusable_after_fin(__u32 service_idx, __s32 idle)
{
	struct service *service = TABLE_AT(services, service_idx);
	__u32 mode = config.conn_reuse_mode;

	if (!service || !mode)
		return 0;
	return mode & 2 || service->ftp ||
	       (mode & REUSE_AFTER_SILENCE && !svc_is_multiport(service) &&
		idle >= (__s32)SYN_DUPLICATE_WINDOW);
}

/*
 * Returns whether a SYN or INIT replaces this entry, so that the scheduler picks a server again. The rules depend on
 * IPVS's sysctl conn_reuse_mode (docs/development/ipvs.md#reused-ports):
 *
 *   - With mode 1, 2 or 3 (`mode & 3`), an entry in TIME_WAIT is replaced.
 *   - With mode 2 or 3, so is an entry in FIN_WAIT whose replies bypass the director. For FTP, mode 1 is enough.
 *     With REUSE_AFTER_SILENCE, such an entry is replaced once it has been silent for a while.
 *   - With expire_nodest_conn, any entry that is not active is replaced if its server has weight 0.
 */
static __always_inline bool conn_is_reusable(__u32 meta, __u32 event, __u32 idle)
{
	__u32 state = conn_state(meta), real_idx = meta & REAL_MASK, mode;
	struct real *real;

	if ((event != EV_SYN && event != EV_INIT) || state_is_active(state) ||
	    conn_is_orphan(state, 0, idle))
		return false;
	mode = config.conn_reuse_mode;
	if (mode & 3 && state == ST_TIME_WAIT)
		return true;
	real = TABLE_AT(reals, real_idx);
	if (!real)
		return false;
	if (state == ST_FIN_WAIT && real_client_side(real) == SIDE_CLIENT_ONLY &&
	    conn_is_reusable_after_fin(real->service_idx, idle))
		return true;
	/*
	 * A forged reset may have closed the entry, so it keeps its server, unless that server has weight 0 and must
	 * get no new connections.
	 */
	if (mode & 3 && (state == ST_CLOSE || state == ST_SCTP_CLOSED))
		return !real->weight;
	return config.knobs & KNOB_EXPIRE_NODEST && !real->weight;
}

/* Returns whether the packet belongs to this entry: the entry has not expired, and the packet does not replace it. */
static __always_inline bool conn_is_usable(struct conn *conn, __u32 meta, __u32 event, __u32 now)
{
	__u32 idle = now - READ_ONCE(conn->last_seen);

	return !conn_is_reusable(meta, event, idle) && !conn_is_expired(meta, idle);
}

/* Returns the state that follows one of the …_NEW states once the connection has proved to be in use. */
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

static __always_inline bool state_is_established(__u32 state)
{
	return state_is_active(state) && !state_is_half_open(state);
}

static __always_inline bool svc_has_redispatch(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);

	return service && service->flags & SERVICE_REDISPATCH;
}

/*
 * Returns the entry's next state. This is state_next(), except for ST_SYNACK in a service with redispatch, which moves
 * a failing handshake to another server.
 *
 * With redispatch, ST_SYNACK marks a handshake whose SYN carried data. The server's packets may be lost on their way to
 * the client, so only a packet from the client shows that it will not retransmit that SYN. The entry therefore leaves
 * ST_SYNACK only on a client's packet. This overrides secure_tcp, which would wait for the server.
 *
 * With connection sync, a SYN-ACK on an ended entry answers a SYN that has passed through a peer. The entry enters
 * ST_SYNACK, because it would never leave ST_SYN_SENT.
 */
static __always_inline __u32 conn_next_state(struct conn *conn, __u32 side, __u32 state,
					     __u32 event)
{
	__u32 next;

	if (likely(state != ST_SYNACK) ||
	    !svc_has_redispatch(READ_ONCE(conn->key) >> SERVICE_SHIFT)) {
		next = state_next(side, state, event);
		return next == ST_SYN_SENT && sync_is_enabled() ? ST_SYNACK : next;
	}
	next = next_state[side & SIDE_CLIENT][ST_SYNACK][event & 7];
	return side == SIDE_SERVER || next == ST_SYN_RECV ? state : next;
}

/* Returns whether the service currently responds with a SYN cookie to every SYN that has no entry. */
static __always_inline bool synproxy_is_active(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);

	return service &&
	       (service->flags & (SERVICE_SYNPROXY | SERVICE_SYNPROXY_IDLE)) == SERVICE_SYNPROXY;
}

/* Added to `side` if the entry was an orphan. That was no end, so a peer's end with the old stamp must still count. */
#define SIDE_WAS_ORPHAN 0x100

/*
 * Counts a connection that reuses the entry, keeps the stamp ahead of the peers' copies, and flags the entry for
 * connection sync. The entry had `meta`, and now has the state `next`.
 */
__noinline int conn_note_transition(struct conn *conn, __u32 meta, __u32 next, __u32 event,
				    __u32 side)
{
	__u32 from = state_progress(conn_state(meta)), to = state_progress(next);
	__u32 service_idx;
	__u64 stamp;

	if (!conn || DRY_RUN)
		return 0;
	service_idx = READ_ONCE(conn->key) >> SERVICE_SHIFT & (MAX_SERVICES - 1);
	if (event == EV_SYN || event == EV_INIT) {
		/* Behind the SYN proxy, an open entry awaits its end, after which the client's SYN gets a cookie. */
		if (side == SIDE_SERVER || from >= PROGRESS_CLOSING || !synproxy_is_active(service_idx))
			conn_renew_stamp(conn, (from < PROGRESS_OPEN ? RENEW_IN_HANDSHAKE : 0) |
						       (event == EV_SYN && side != SIDE_SERVER ? RENEW_FOR_SYN : 0));
		if (from >= PROGRESS_CLOSING && to < PROGRESS_OPEN && side != SIDE_SERVER)
			stats_count_connection(meta & REAL_MASK);
	} else if (from < PROGRESS_OPEN && to >= PROGRESS_OPEN && to != PROGRESS_RESET) {
		/* As stats_count_handshake(), for whose call the stack has no room here. */
		stats_add_for_service_inline(service_idx, VERDICT_FORWARDED, 1);
	} else if (from >= PROGRESS_CLOSING && to < from && stamps_are_kept()) {
		stamp = conn_stamp(conn);
		conn_set_stamp(conn, (stamp & ~STAMP_UNPROVEN) +
					     (stamp && !(side & SIDE_WAS_ORPHAN) ? STAMP_REVISION : 0));
	}
	sync_flag_change(conn, false);
	return 0;
}

/* Gives an entry the state `next` for a packet that changes its state or opens a connection. */
static __always_inline void conn_transition(struct conn *conn, __u32 meta, __u32 next, __u32 event,
					    __u32 side)
{
	if (next != conn_state(meta))
		conn_set_state(conn, meta, next);
	conn_note_transition(conn, meta, next, event, side);
}

/*
 * Updates an entry's state and time for one packet. Flags the entry for connection sync if the state has changed, or if
 * the connection has been idle for long. `has_states` is false for UDP.
 */
static __always_inline void conn_update_state(struct conn *conn, __u32 meta, __u32 event, __u32 now,
					      bool has_states, __u32 side)
{
	__u32 state = conn_state(meta);
	__u32 last_seen = READ_ONCE(conn->last_seen);
	bool opens = has_states && (event == EV_SYN || event == EV_INIT);
	bool orphan = !opens && conn_is_orphan(state, last_seen, now);
	/* The server's segment, too, shows that an orphan is alive. */
	bool revives = orphan && side == SIDE_SERVER;
	__u32 next = has_states ? conn_next_state(conn, side, revives ? ST_ESTABLISHED_NEW : state, event)
				: state;

	/*
	 * An entry in a …_NEW state is left unchanged for half a second, and is confirmed after that. A SYN or SYN-ACK
	 * is the exception: it may start a new connection on the entry, which then gets the time of this handshake.
	 */
	if (state == next && (next == ST_UDP_NEW || state_is_new_established(next)) && !opens) {
		if (now - last_seen < config.half_second)
			return;
		next = state_confirmed(next);
	}
	if (last_seen != now)
		WRITE_ONCE(conn->last_seen, now);
	/* A repeated FIN may end the port's next connection, which a peer without stamps (0.4.0) still has as open. */
	if (next != state || opens || sync_was_idle(now - last_seen) ||
	    (event == EV_FIN && sync_is_in_handover()))
		conn_transition(conn, meta, next, event, orphan ? side | SIDE_WAS_ORPHAN : side);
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

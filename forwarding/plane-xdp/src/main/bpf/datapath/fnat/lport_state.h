/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * lport_state: the state machine that tracks a connection on a local port of full NAT, so that the port can be reused
 * safely.
 *
 * Many clients use the same local port one after the other. The state decides when the next client may take the port
 * (lport_alloc.h), and keeps that client from receiving its predecessor's data. The full-NAT programs (fnat.h) pass in
 * the segments of both sides on the slow path. The fast path calls only lport_admit_fast_reply() and the getters. The
 * state is stored in struct local_port, and only this file writes those fields.
 *
 * in:       the segments of both sides that open and close a connection
 * out:      whether a server's segment is meant for the port's current client; whether both sides have finished
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 *   any               -> UNANSWERED  lport_set_client(): a flow gets the port
 *   any               -> OPEN        lport_import(): the port is copied from another data plane
 *   UNANSWERED        -> OPEN        the server's SYN-ACK for this client's SYN; with UDP, the first reply
 *   OPEN              -> CLOSING     the server sends a FIN, or acknowledges the client's FIN
 *   OPEN, CLOSING     -> FINISHED    each side has acknowledged the other's FIN, or the server has sent a reset
 *   CLOSING, FINISHED -> OPEN        a SYN-ACK, because the same client has reconnected
 *
 * A server can keep a connection for longer than the director does, and send data on it after the port has gone to
 * another client. The server has only one connection per port, so its SYN-ACK proves that the old connection is gone.
 * In UNANSWERED, the server's data is therefore dropped.
 *
 * Anybody can forge a client's FIN or reset, so these do not change the state. They are only recorded in `close_info`.
 * That is a separate word from `phase`, which encodes the state, so that the CPU that handles requests can write one
 * while the CPU that handles replies writes the other.
 *
 * Two CPUs may still update `phase` at the same time. A lost update only delays the reuse of the port.
 */
#ifndef SLUICE_LPORT_STATE_H
#define SLUICE_LPORT_STATE_H

#include "../conn/flow.h"
#include "../packet/parse_to_scratch.h"

enum lport_state {
	LPORT_UNANSWERED,
	LPORT_OPEN,
	LPORT_CLOSING,
	LPORT_FINISHED,
};

/*
 * The bits of `phase`, which is 0 in LPORT_OPEN. This bit is set until the server responds to the port's current
 * client.
 */
#define PHASE_UNANSWERED 0x8000
/* Set when the server has sent a FIN. */
#define PHASE_SERVER_FIN 0x4000
#define PHASE_SERVER_DONE 0x2000 /* set when the client has acknowledged the server's FIN */
#define PHASE_CLIENT_DONE 0x1000 /* set when the server has acknowledged the client's FIN */
#define PHASE_FINISHED (PHASE_SERVER_DONE | PHASE_CLIENT_DONE)
/*
 * Twelve bits of a sequence number, as the server sees it. With PHASE_UNANSWERED, they are the highest bits of the
 * client's SYN. With PHASE_SERVER_FIN, they are the lowest bits of the number that acknowledges the server's FIN.
 */
#define PHASE_SEQ_MASK 0x0fff
#define PHASE_SYN_SHIFT 20

/*
 * The lowest bit of `close_info`, set when the server has sent a FIN or reset. The other 31 bits are the sequence
 * number that follows the client's FIN or reset, as the server sees it, or 0 if the client has sent neither.
 */
#define CLOSED_BY_SERVER 0x01U

/*
 * The time for which a server keeps a closed connection in TIME_WAIT: one minute, in jiffies. config.half_second is the
 * number of jiffies in half a second.
 */
#define LPORT_TIME_WAIT (120 * config.half_second)

/* `last_event` has only 16 bits, so it counts in steps of 256 jiffies. */
#define LPORT_TIME_SHIFT 8

static __always_inline __u16 lport_time(__u32 now)
{
	return now >> LPORT_TIME_SHIFT;
}

/*
 * Returns the jiffies since the port was assigned, the server's SYN cookie was stored, or the client closed, whichever
 * came last.
 */
static __always_inline __u32 lport_age(const struct local_port *lport, __u32 now)
{
	return (__u32)(__u16)(lport_time(now) - lport->last_event) << LPORT_TIME_SHIFT;
}

static __always_inline enum lport_state lport_get_state(const struct local_port *lport)
{
	__u32 phase = READ_ONCE(lport->phase);

	if (!phase)
		return LPORT_OPEN;
	if (phase & PHASE_UNANSWERED)
		return LPORT_UNANSWERED;
	return (phase & PHASE_FINISHED) == PHASE_FINISHED ? LPORT_FINISHED : LPORT_CLOSING;
}

static __always_inline bool lport_has_server_fin(const struct local_port *lport)
{
	return lport->phase & PHASE_SERVER_FIN;
}

/* Returns whether either side has sent a FIN or reset. */
static __always_inline bool lport_either_closed(const struct local_port *lport)
{
	return lport->close_info != 0;
}

static __always_inline bool lport_client_closed(const struct local_port *lport)
{
	return lport->close_info > CLOSED_BY_SERVER;
}

static __always_inline bool lport_server_closed(const struct local_port *lport)
{
	return lport->close_info & CLOSED_BY_SERVER;
}

/*
 * Locks the port for the flow `key`, if it still belongs to the flow `previous_key`. Returns true, or false if another
 * CPU has taken it. Replies ignore the port until lport_publish().
 */
static __always_inline bool lport_lock(struct local_port *lport, __u64 previous_key, __u64 key)
{
	return __sync_val_compare_and_swap(&lport->key, previous_key, key | KEY_LOCK) ==
	       previous_key;
}

/* Records which server, server port, local address and local port a locked slot stands for. */
static __always_inline void lport_bind(struct local_port *lport, __u32 real_idx, __u16 server_port,
				       __u8 protocol, __u16 addr_idx, __u16 port)
{
	lport->real_idx = real_idx;
	lport->server_port = server_port;
	lport->protocol = protocol;
	lport->addr_idx = addr_idx;
	lport->port = port;
}

static __always_inline void lport_touch(struct local_port *lport, __u32 now)
{
	lport->last_event = lport_time(now);
}

/*
 * Gives a locked port its new client, and enters UNANSWERED. This resets the port's age, so the caller must call
 * lport_in_time_wait() first.
 */
static __always_inline void lport_set_client(struct local_port *lport, const struct flow *flow)
{
	lport->client = flow->client;
	if (flow->family != FAMILY_IPV6)
		/* For IPv4, the low 32 bits of the flow's key are the client's address. */
		lport->client.word[0] = (__u32)flow->key;
	lport_touch(lport, flow->now);
	lport->phase = PHASE_UNANSWERED;
}

/*
 * Like lport_set_client(), for a connection that is imported from a peer director, or from the previous data plane in
 * an upgrade. The port enters OPEN, because the SYN-ACK may already have passed there.
 */
static __always_inline void lport_import(struct local_port *lport, const struct address *client,
					 __u32 last_seen, __u32 close_info)
{
	lport->client = *client;
	lport_touch(lport, last_seen);
	lport->phase = 0;
	lport->close_info = close_info;
}

/* Adds what another data plane has seen of the port's connection. `answered` is set if that includes a reply. */
static __always_inline void lport_join(struct local_port *lport, bool answered, __u32 close_info,
				       __u32 last_seen)
{
	if (answered && READ_ONCE(lport->phase) & PHASE_UNANSWERED)
		WRITE_ONCE(lport->phase, 0);
	if (close_info > CLOSED_BY_SERVER && !lport_client_closed(lport)) {
		lport->close_info |= close_info;
		lport_touch(lport, last_seen);
	} else if (close_info & CLOSED_BY_SERVER) {
		lport->close_info |= CLOSED_BY_SERVER;
	}
}

/*
 * Unlocks the port, which makes all earlier writes to it visible to replies. The hint tells connection sync which record
 * is current, if the client's earlier connection had the same number at another server port (LocalPortFinder.java).
 */
static __always_inline void lport_publish(struct local_port *lport, __u64 key)
{
	struct sync_state *sync = sync_state_get();
	__u32 hint_idx = ((key ^ key >> 29) * SECOND_HASH >> 48 ^ lport->port) & (SERVER_PORT_HINTS - 1);

	if (sync)
		WRITE_ONCE(sync->server_port_hint[hint_idx], lport->server_port);
	STORE_RELEASE(lport->key, key);
}

static __always_inline void lport_set_slow_path(struct local_port *lport, bool slow)
{
	lport->slow_path = slow;
}

/*
 * Sets the offsets that are added to the client's sequence numbers, to its timestamps, and to the server's sequence
 * numbers.
 */
static __always_inline void lport_set_deltas(struct local_port *lport, __u32 seq_delta,
					     __u32 tsval_delta, __u32 reply_seq_delta)
{
	lport->seq_delta = seq_delta;
	lport->tsval_delta = tsval_delta;
	lport->reply_seq_delta = reply_seq_delta;
}

static __always_inline bool lport_has_deltas(const struct local_port *lport)
{
	return (lport->seq_delta | lport->tsval_delta | lport->reply_seq_delta) != 0;
}

/* Returns the offset that makes `value` greater than `last` in wraparound arithmetic, or 0 if it is greater already. */
static __always_inline __u32 seq_delta_to_exceed(__u32 value, __u32 last)
{
	return (__s32)(value - last) > 0 ? 0 : last - value + 1;
}

/* Returns whether the server may still have the port's previous connection in TIME_WAIT. */
static __always_inline bool lport_in_time_wait(const struct local_port *lport, __u32 now)
{
	return lport_age(lport, now) < LPORT_TIME_WAIT && lport_client_closed(lport);
}

/*
 * Chooses the offsets for a new connection whose SYN has this sequence number and timestamp. A server that has the
 * previous connection in TIME_WAIT accepts the SYN only if its numbers are above those of that connection (RFC 6191).
 */
static __always_inline void lport_continue_sequence(struct local_port *lport, __u32 syn_seq,
						    __u32 tsval)
{
	/* close_info is the end of the previous client's stream. The new SYN stays more than 64 KB above it. */
	lport->seq_delta = seq_delta_to_exceed(syn_seq, lport->close_info + 0x10000);
	if (tsval && lport->last_tsval)
		lport->tsval_delta = seq_delta_to_exceed(tsval, lport->last_tsval);
}

static __always_inline void lport_clear_close_info(struct local_port *lport)
{
	lport->close_info = 0;
}

/*
 * Records the client's FIN or reset. `next_seq` is the sequence number that follows it, as the server sees it. The
 * stored number is never 0, because 0 means that the client has not closed.
 */
static __always_inline void lport_on_client_close(struct local_port *lport, __u32 next_seq,
						  __u32 now)
{
	lport->close_info =
		(next_seq & ~CLOSED_BY_SERVER ?: 2) | (lport->close_info & CLOSED_BY_SERVER);
	lport_touch(lport, now);
}

static __always_inline void lport_on_server_close(struct local_port *lport)
{
	lport->close_info |= CLOSED_BY_SERVER;
}

/*
 * Records that the server has accepted a new SYN with the acknowledgment `ack`. That SYN may have passed another
 * director, and its retransmission must not start the port over, so the server's close is forgotten.
 *
 * The client's close shows that the SYN proxy has not opened the new connection. If it was missed, the old stream's
 * end is set just below the new SYN, so that no acknowledgment of the new connection matches it.
 */
static __always_inline void lport_on_server_reopen(struct local_port *lport, __u32 ack, __u32 now)
{
	if (!lport_client_closed(lport))
		lport_on_client_close(lport, ack - 3, now);
	lport->close_info &= ~CLOSED_BY_SERVER;
}

/*
 * Enters OPEN when the server has accepted the SYN proxy's SYN. That SYN-ACK does not pass through lport_admit_reply().
 */
static __always_inline void lport_on_synproxy_accepted(struct local_port *lport)
{
	lport->phase = 0;
}

/* Returns the TCP header at the frame offset `l4`, or NULL if the frame is too short. */
static __always_inline struct tcphdr *tcp_header_at(CTX_TYPE *ctx, __u32 l4)
{
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
	struct tcphdr *tcp;

	/* The mask only gives the verifier a bound for the offset. */
	tcp = data + (l4 & 0x1ff);
	return PTR_IF((void *)(tcp + 1) <= end, tcp);
}

/*
 * Records the top 12 bits of the sequence number with which the client's SYN reaches the server, for
 * lport_synack_matches().
 */
static __always_inline void lport_on_client_syn(struct local_port *lport, __u32 seq)
{
	__u32 phase = READ_ONCE(lport->phase), next = PHASE_UNANSWERED | seq >> PHASE_SYN_SHIFT;

	/*
	 * A retransmitted SYN must not write. Its write could race with the SYN-ACK and restore UNANSWERED, after which
	 * no data would pass.
	 */
	if (phase & PHASE_UNANSWERED && phase != next)
		WRITE_ONCE(lport->phase, next);
}

/*
 * Sets PHASE_SERVER_DONE if a client's segment acknowledges the server's FIN. The segment still has the client's
 * numbers. Always returns 0.
 */
__noinline int lport_on_client_ack(CTX_TYPE *ctx, struct local_port *lport, __u32 l4)
{
	struct tcphdr *tcp = tcp_header_at(ctx, l4);
	__u32 phase = lport ? READ_ONCE(lport->phase) : 0;

	if (lport && tcp && tcp->ack && phase & PHASE_SERVER_FIN &&
	    !((bpf_ntohl(tcp->ack_seq) - lport->reply_seq_delta - phase) & PHASE_SEQ_MASK))
		WRITE_ONCE(lport->phase, phase | PHASE_SERVER_DONE);
	return 0;
}

/*
 * Returns whether the segment is the SYN-ACK for this client's SYN, and not a late one for the previous client. The top
 * 12 bits of the numbers may differ by one, because the SYN-ACK also acknowledges any data in the SYN.
 */
static __always_inline bool lport_synack_matches(const struct tcphdr *tcp, __u32 phase)
{
	return tcp->syn && tcp->ack &&
	       (((bpf_ntohl(tcp->ack_seq) >> PHASE_SYN_SHIFT) - phase + 1) & PHASE_SEQ_MASK) <= 2;
}

/*
 * Returns the sequence number at which the stream starts for the server: that of the PROXY header if there is one, or
 * else that of the client's first byte.
 */
static __always_inline __u32 lport_server_first_seq(struct local_port *lport)
{
	return lport->first_seq + lport->seq_delta - lport->header_len;
}

/*
 * Returns whether a reset refuses a SYN other than the SYN proxy's current one. Such a reset must be dropped, because
 * the proxy's client is already connected and would accept it.
 */
static __always_inline bool lport_is_stale_reset(struct local_port *lport, const struct tcphdr *tcp)
{
	return lport->proxied && tcp->rst &&
	       (!tcp->ack || bpf_ntohl(tcp->ack_seq) != lport_server_first_seq(lport));
}

/*
 * Returns the new `phase` after a server's segment with `bytes` bytes of payload. The segment must belong to the
 * current client's connection.
 */
static __always_inline __u32 lport_next_phase(const struct local_port *lport, __u32 phase,
					      const struct tcphdr *tcp, __u32 bytes)
{
	if (tcp->rst)
		return PHASE_FINISHED;
	/* A `phase` of 0 is LPORT_OPEN. */
	if (tcp->syn)
		return 0;
	if (tcp->fin && !(phase & PHASE_SERVER_FIN))
		phase |= PHASE_SERVER_FIN | ((bpf_ntohl(tcp->seq) + bytes + 1) & PHASE_SEQ_MASK);
	/*
	 * The server acknowledges the client's FIN if the two numbers are equal except for the flag in the lowest bit.
	 */
	if (lport_client_closed(lport) &&
	    (bpf_ntohl(tcp->ack_seq) ^ lport->close_info) <= CLOSED_BY_SERVER)
		phase |= PHASE_CLIENT_DONE;
	return phase;
}

/*
 * Updates the state from the server's packet in parsed_headers_scratch(). Returns 1 if the packet may be forwarded, or
 * 0 if it may carry data of an earlier connection.
 *
 * In UNANSWERED, segments without data pass. The client responds to them with a reset, which ends the old connection at
 * the server (RFC 9293, 3.5.1).
 */
__noinline int lport_admit_reply(CTX_TYPE *ctx, struct local_port *lport)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct tcphdr *tcp = hdrs ? tcp_header_at(ctx, hdrs->l4) : NULL;
	__u32 phase, next = 0;

	if (!lport || !hdrs)
		return 0;
	phase = READ_ONCE(lport->phase);
	if (hdrs->protocol == IPPROTO_TCP) {
		if (!tcp)
			return 0;
		if (phase & PHASE_UNANSWERED && !lport_synack_matches(tcp, phase))
			return hdrs->ip_bytes == hdrs->header_len &&
			       !lport_is_stale_reset(lport, tcp);
		next = lport_next_phase(lport, phase, tcp, hdrs->ip_bytes - hdrs->header_len);
	}
	if (next != phase)
		WRITE_ONCE(lport->phase, next);
	return 1;
}

/*
 * The fast path's version of lport_admit_reply(), for packets without SYN, FIN or RST. The first UDP reply enters OPEN.
 * Returns 0 to leave a TCP segment in UNANSWERED to the slow path, and otherwise 1.
 */
static __always_inline int lport_admit_fast_reply(struct local_port *lport)
{
	if (likely(!(READ_ONCE(lport->phase) & PHASE_UNANSWERED)))
		return 1;
	if (lport->protocol == IPPROTO_TCP)
		return 0;
	WRITE_ONCE(lport->phase, 0);
	return 1;
}

#endif

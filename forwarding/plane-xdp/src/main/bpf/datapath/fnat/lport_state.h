/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * lport_state: how far the connection on a local port has come, as far as that decides who may have the port.
 *
 * in:       the segments of both sides that open and close a connection
 * out:      whether a server's segment is for the port's present client; whether both sides have finished
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 *   any           -> UNANSWERED  lport_set_client(): a flow gets the port
 *   any           -> OPEN        lport_import(): it comes from another plane
 *   UNANSWERED    -> OPEN        the server's SYN-ACK for this client's SYN; UDP: its first datagram
 *   OPEN          -> CLOSING     the server sends a FIN, or acknowledges the client's
 *   OPEN, CLOSING -> FINISHED    each side has acknowledged the other's FIN, or the server has sent a reset
 *   CLOSING, FINISHED -> OPEN    a SYN-ACK: the same client has connected again
 *
 * Anybody can forge a client's FIN or reset, so these change no state. Who has sent one is in `close_info`, a word of its
 * own, which the client's processor can write while the server's writes the phase.
 *
 * A server can keep a connection longer than we do, and send on it after its port has gone to another client. It has
 * only one connection per port, so its SYN-ACK proves that the old one is gone. No data passes before that.
 *
 * Two processors may update the phase at once. A lost update only delays the reuse of the port.
 */
#ifndef SLUICE_LPORT_STATE_H
#define SLUICE_LPORT_STATE_H

#include "../conn/flow.h"
#include "../packet/headers.h"

enum lport_state {
	LPORT_UNANSWERED,
	LPORT_OPEN,
	LPORT_CLOSING,
	LPORT_FINISHED,
};

#define PHASE_UNANSWERED 0x8000
#define PHASE_SERVER_FIN 0x4000
#define PHASE_SERVER_DONE 0x2000 /* the client has acknowledged the server's FIN */
#define PHASE_CLIENT_DONE 0x1000 /* and the server the client's */
#define PHASE_FINISHED (PHASE_SERVER_DONE | PHASE_CLIENT_DONE)
/*
 * Twelve bits of a sequence number, as the server counts. With PHASE_UNANSWERED the highest ones of the client's SYN;
 * with PHASE_SERVER_FIN the lowest ones of what acknowledges that FIN.
 */
#define PHASE_SEQ_MASK 0x0fff
#define PHASE_SYN_SHIFT 20

/* The lowest bit of `close_info`. The others: about what the server expects after the client's FIN or reset; 0: none came. */
#define CLOSED_BY_SERVER 0x01U

/* Jiffies for which servers remember a closed connection: a minute. */
#define LPORT_TIME_WAIT (120 * config.half_second)

/* Jiffies in the 16 bits that a local_port has for them. */
#define LPORT_TIME_SHIFT 8

static __always_inline __u16 lport_time(__u32 now)
{
	return now >> LPORT_TIME_SHIFT;
}

/* Jiffies since the port was given, or its client closed. */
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

/* Has either side sent a FIN or reset? */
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

/* Takes the port from the flow `previous_key` for the flow `key`. Replies ignore it until lport_publish(). 0: it has changed. */
static __always_inline bool lport_lock(struct local_port *lport, __u64 previous_key, __u64 key)
{
	return __sync_val_compare_and_swap(&lport->key, previous_key, key | KEY_LOCK) ==
	       previous_key;
}

/* Which port of which server a locked slot stands for. */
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

/* A locked port gets its client. lport_in_time_wait() comes first, as it needs the last connection's age. */
static __always_inline void lport_set_client(struct local_port *lport, const struct flow *flow)
{
	lport->client = flow->client;
	if (flow->family != FAMILY_IPV6)
		lport->client.word[0] = (__u32)flow->key;
	lport_touch(lport, flow->now);
	lport->phase = PHASE_UNANSWERED;
}

/* The same with a connection of another plane, which may have seen the SYN-ACK. */
static __always_inline void lport_import(struct local_port *lport, const struct address *client,
					 __u32 last_seen, __u32 close_info)
{
	lport->client = *client;
	lport_touch(lport, last_seen);
	lport->phase = 0;
	lport->close_info = close_info;
}

static __always_inline void lport_publish(struct local_port *lport, __u64 key)
{
	STORE_RELEASE(lport->key, key);
}

static __always_inline void lport_set_slow_path(struct local_port *lport, bool slow)
{
	lport->slow_path = slow;
}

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

/* What has to be added to a number that counts upwards and begins again at 0, to be above another one. */
static __always_inline __u32 seq_delta_to_exceed(__u32 value, __u32 last)
{
	return (__s32)(value - last) > 0 ? 0 : last - value + 1;
}

/* May the server still remember the last connection on this port? */
static __always_inline bool lport_in_time_wait(const struct local_port *lport, __u32 now)
{
	return lport_age(lport, now) < LPORT_TIME_WAIT && lport_client_closed(lport);
}

/*
 * A connection begins with this sequence number and timestamp. A server that remembers the last one takes it only if
 * it goes on above that one's numbers (RFC 6191).
 */
static __always_inline void lport_continue_sequence(struct local_port *lport, __u32 syn_seq,
						    __u32 tsval)
{
	lport->seq_delta = seq_delta_to_exceed(syn_seq, lport->close_info + 0x10000);
	if (tsval && lport->last_tsval)
		lport->tsval_delta = seq_delta_to_exceed(tsval, lport->last_tsval);
}

static __always_inline void lport_clear_close_info(struct local_port *lport)
{
	lport->close_info = 0;
}

/* The client's FIN or reset. next_seq: the number after it, as the server counts. */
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

/* The server has accepted the SYN proxy's SYN. That SYN-ACK does not come to lport_admit_reply(). */
static __always_inline void lport_on_synproxy_accepted(struct local_port *lport)
{
	lport->phase = 0;
}

static __always_inline struct tcphdr *tcp_header_at(CTX_TYPE *ctx, __u32 l4)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct tcphdr *tcp;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	tcp = data + (l4 & 0x1ff);
	return (void *)(tcp + 1) <= end ? tcp : NULL;
}

/* A client's SYN goes to the server with about this sequence number. */
static __always_inline void lport_on_client_syn(struct local_port *lport, __u32 seq)
{
	__u32 phase = READ_ONCE(lport->phase), next = PHASE_UNANSWERED | seq >> PHASE_SYN_SHIFT;

	/* A retransmission writes nothing: it could undo the server's answer, after which no data would pass. */
	if (phase & PHASE_UNANSWERED && phase != next)
		WRITE_ONCE(lport->phase, next);
}

/* Any other segment of the client, with its own numbers. */
__noinline int lport_on_client_ack(CTX_TYPE *ctx, struct local_port *lport, __u32 l4)
{
	struct tcphdr *tcp = tcp_header_at(ctx, l4);
	__u32 phase = lport ? READ_ONCE(lport->phase) : 0;

	if (lport && tcp && tcp->ack && phase & PHASE_SERVER_FIN &&
	    !((bpf_ntohl(tcp->ack_seq) - lport->reply_seq_delta - phase) & PHASE_SEQ_MASK))
		WRITE_ONCE(lport->phase, phase | PHASE_SERVER_DONE);
	return 0;
}

/* Is it the answer to this client's SYN, and no late one to the client before? A SYN may have data. */
static __always_inline bool lport_synack_matches(const struct tcphdr *tcp, __u32 phase)
{
	return tcp->syn && tcp->ack &&
	       (((bpf_ntohl(tcp->ack_seq) >> PHASE_SYN_SHIFT) - phase + 1) & PHASE_SEQ_MASK) <= 2;
}

/* The server's number for the client's first byte, or the PROXY protocol's before it. */
static __always_inline __u32 lport_server_first_seq(struct local_port *lport)
{
	return lport->first_seq + lport->seq_delta - lport->header_len;
}

/* The SYN proxy's client is connected, and would accept a reset that refuses another SYN. */
static __always_inline bool lport_is_stale_reset(struct local_port *lport, const struct tcphdr *tcp)
{
	return lport->proxied && tcp->rst &&
	       (!tcp->ack || bpf_ntohl(tcp->ack_seq) != lport_server_first_seq(lport));
}

/* The phase after a segment of the server's connection with this client. */
static __always_inline __u32 lport_next_phase(const struct local_port *lport, __u32 phase,
					      const struct tcphdr *tcp, __u32 bytes)
{
	if (tcp->rst)
		return PHASE_FINISHED;
	if (tcp->syn)
		return 0;
	if (tcp->fin && !(phase & PHASE_SERVER_FIN))
		phase |= PHASE_SERVER_FIN | ((bpf_ntohl(tcp->seq) + bytes + 1) & PHASE_SEQ_MASK);
	if (lport_client_closed(lport) &&
	    (bpf_ntohl(tcp->ack_seq) ^ lport->close_info) <= CLOSED_BY_SERVER)
		phase |= PHASE_CLIENT_DONE;
	return phase;
}

/*
 * Follows the server's packet, that of parsed_headers_scratch(). 0: it may have data of an earlier connection. Segments without
 * data pass, as the client's reset to them ends that connection (RFC 9293, 3.5.1).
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

/* The same for the fast path, which has no segments that open or close; 0: leave it to the stages. */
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

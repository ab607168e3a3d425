/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * port_life: how far the connection on a local port has come, as far as that decides who may have the port.
 *
 * in:       the segments of both sides that open and close a connection
 * out:      whether a server's segment is for the port's present client; whether both sides have finished
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 *   any           -> UNANSWERED  assign_port(): a flow gets the port
 *   any           -> OPEN        import_life(): it comes from another plane
 *   UNANSWERED    -> OPEN        the server's SYN-ACK for this client's SYN; UDP: its first datagram
 *   OPEN          -> CLOSING     the server sends a FIN, or acknowledges the client's
 *   OPEN, CLOSING -> FINISHED    each side has acknowledged the other's FIN, or the server has sent a reset
 *   CLOSING, FINISHED -> OPEN    a SYN-ACK: the same client has connected again
 *
 * Anybody can forge a client's FIN or reset, so these change no state. Who has sent one is in `ends`, a word of its
 * own, which the client's processor can write while the server's writes the phase.
 *
 * A server can keep a connection longer than we do, and send on it after its port has gone to another client. It has
 * only one connection per port, so its SYN-ACK proves that the old one is gone. No data passes before that.
 *
 * Two processors may update the phase at once. A lost update only delays the reuse of the port.
 */
#ifndef SLUICE_PORT_LIFE_H
#define SLUICE_PORT_LIFE_H

#include "flow.h"
#include "headers.h"

enum life {
	LIFE_UNANSWERED,
	LIFE_OPEN,
	LIFE_CLOSING,
	LIFE_FINISHED,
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
#define PHASE_NUMBER 0x0fff
#define PHASE_SYN_SHIFT 20

/* The lowest bit of `ends`. The others: about what the server expects after the client's FIN or reset; 0: none came. */
#define SERVER_ENDED 1U

/* Jiffies for which servers remember a closed connection: a minute. */
#define PORT_RESTS (120 * config.settle)

/* Jiffies in the 16 bits that a local_port has for them. */
#define PORT_TIME_SHIFT 8

static __always_inline __u16 port_time(__u32 now)
{
	return now >> PORT_TIME_SHIFT;
}

/* Jiffies since the port was given, or its client closed. */
static __always_inline __u32 port_age(const struct local_port *at, __u32 now)
{
	return (__u32)(__u16)(port_time(now) - at->seen) << PORT_TIME_SHIFT;
}

static __always_inline enum life life_of(const struct local_port *at)
{
	__u32 phase = READ(at->phase);

	if (!phase)
		return LIFE_OPEN;
	if (phase & PHASE_UNANSWERED)
		return LIFE_UNANSWERED;
	return (phase & PHASE_FINISHED) == PHASE_FINISHED ? LIFE_FINISHED : LIFE_CLOSING;
}

static __always_inline int has_server_fin(const struct local_port *at)
{
	return at->phase & PHASE_SERVER_FIN;
}

/* Has either side sent a FIN or reset? */
static __always_inline int either_has_ended(const struct local_port *at)
{
	return at->ends != 0;
}

static __always_inline int client_has_ended(const struct local_port *at)
{
	return at->ends > SERVER_ENDED;
}

static __always_inline int server_has_ended(const struct local_port *at)
{
	return at->ends & SERVER_ENDED;
}

/* Takes the port from the flow `held` for the flow `key`. Replies ignore it until publish_port(). 0: it has changed. */
static __always_inline int lock_port(struct local_port *at, __u64 held, __u64 key)
{
	return __sync_val_compare_and_swap(&at->key, held, key | KEY_LOCK) == held;
}

/* Which port of which server a locked slot stands for. */
static __always_inline void bind_port(struct local_port *at, __u32 real, __u16 server_port, __u8 protocol,
				      __u16 address, __u16 port)
{
	at->real = real;
	at->server_port = server_port;
	at->protocol = protocol;
	at->address = address;
	at->port = port;
}

static __always_inline void touch_port(struct local_port *at, __u32 now)
{
	at->seen = port_time(now);
}

/* A locked port gets its client. is_resting() comes first, as it needs the last connection's age. */
static __always_inline void assign_port(struct local_port *at, const struct flow *f)
{
	at->client = f->client;
	if (f->family != FAMILY_IPV6)
		at->client.word[0] = (__u32)f->key;
	touch_port(at, f->now);
	at->phase = PHASE_UNANSWERED;
}

/* The same with a connection of another plane, which may have seen the SYN-ACK. */
static __always_inline void import_life(struct local_port *at, const struct address *client, __u32 seen, __u32 ends)
{
	at->client = *client;
	touch_port(at, seen);
	at->phase = 0;
	at->ends = ends;
}

static __always_inline void publish_port(struct local_port *at, __u64 key)
{
	PUBLISH(at->key, key);
}

static __always_inline void set_slow(struct local_port *at, int slow)
{
	at->slow = !!slow;
}

static __always_inline void set_offsets(struct local_port *at, __u32 sequence, __u32 stamp, __u32 answer)
{
	at->sequence = sequence;
	at->stamp = stamp;
	at->answer = answer;
}

static __always_inline int has_offsets(const struct local_port *at)
{
	return (at->sequence | at->stamp | at->answer) != 0;
}

/* What has to be added to a number that counts upwards and begins again at 0, to be above another one. */
static __always_inline __u32 above(__u32 number, __u32 last)
{
	return (__s32)(number - last) > 0 ? 0 : last - number + 1;
}

/* May the server still remember the last connection on this port? */
static __always_inline int is_resting(const struct local_port *at, __u32 now)
{
	return port_age(at, now) < PORT_RESTS && client_has_ended(at);
}

/*
 * A connection begins with this sequence number and timestamp. A server that remembers the last one takes it only if
 * it goes on above that one's numbers (RFC 6191).
 */
static __always_inline void continue_numbers(struct local_port *at, __u32 first, __u32 stamp)
{
	at->sequence = above(first, at->ends + 0x10000);
	if (stamp && at->last_stamp)
		at->stamp = above(stamp, at->last_stamp);
}

static __always_inline void forget_ends(struct local_port *at)
{
	at->ends = 0;
}

/* The client's FIN or reset. next: the number after it, as the server counts. */
static __always_inline void note_client_end(struct local_port *at, __u32 next, __u32 now)
{
	at->ends = (next & ~SERVER_ENDED ?: 2) | (at->ends & SERVER_ENDED);
	touch_port(at, now);
}

static __always_inline void note_server_end(struct local_port *at)
{
	at->ends |= SERVER_ENDED;
}

/* The server has accepted the SYN proxy's SYN. That SYN-ACK does not come to admit_reply(). */
static __always_inline void note_accepted(struct local_port *at)
{
	at->phase = 0;
}

static __always_inline struct tcphdr *tcp_at(HOOK_CTX *ctx, __u32 l4)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct tcphdr *tcp;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	tcp = data + (l4 & 0x1ff);
	return (void *)(tcp + 1) <= end ? tcp : 0;
}

/* A client's SYN goes to the server with about this sequence number. */
static __always_inline void note_client_syn(struct local_port *at, __u32 number)
{
	__u32 phase = READ(at->phase), next = PHASE_UNANSWERED | number >> PHASE_SYN_SHIFT;

	/* A retransmission writes nothing: it could undo the server's answer, after which no data would pass. */
	if (phase & PHASE_UNANSWERED && phase != next)
		WRITE(at->phase, next);
}

/* Any other segment of the client, with its own numbers. */
__noinline int note_client_ack(HOOK_CTX *ctx, struct local_port *at, __u32 l4)
{
	struct tcphdr *tcp = tcp_at(ctx, l4);
	__u32 phase = at ? READ(at->phase) : 0;

	if (at && tcp && tcp->ack && phase & PHASE_SERVER_FIN &&
	    !((bpf_ntohl(tcp->ack_seq) - at->answer - phase) & PHASE_NUMBER))
		WRITE(at->phase, phase | PHASE_SERVER_DONE);
	return 0;
}

/* Is it the answer to this client's SYN, and no late one to the client before? A SYN may have data. */
static __always_inline int answers_syn(const struct tcphdr *tcp, __u32 phase)
{
	return tcp->syn && tcp->ack &&
	       (((bpf_ntohl(tcp->ack_seq) >> PHASE_SYN_SHIFT) - phase + 1) & PHASE_NUMBER) <= 2;
}

/* The server's number for the client's first byte, or the PROXY protocol's before it. */
static __always_inline __u32 first_for_server(struct local_port *at)
{
	return at->first + at->sequence - at->header;
}

/* The SYN proxy's client is connected, and would accept a reset that refuses another SYN. */
static __always_inline int is_stale_refusal(struct local_port *at, const struct tcphdr *tcp)
{
	return at->proxied && tcp->rst && (!tcp->ack || bpf_ntohl(tcp->ack_seq) != first_for_server(at));
}

/* The phase after a segment of the server's connection with this client. */
static __always_inline __u32 phase_after(const struct local_port *at, __u32 phase, const struct tcphdr *tcp,
					 __u32 bytes)
{
	if (tcp->rst)
		return PHASE_FINISHED;
	if (tcp->syn)
		return 0;
	if (tcp->fin && !(phase & PHASE_SERVER_FIN))
		phase |= PHASE_SERVER_FIN | ((bpf_ntohl(tcp->seq) + bytes + 1) & PHASE_NUMBER);
	if (client_has_ended(at) && (bpf_ntohl(tcp->ack_seq) ^ at->ends) <= SERVER_ENDED)
		phase |= PHASE_CLIENT_DONE;
	return phase;
}

/*
 * Follows the server's packet, that of head_space(). 0: it may have data of an earlier connection. Segments without
 * data pass, as the client's reset to them ends that connection (RFC 9293, 3.5.1).
 */
__noinline int admit_reply(HOOK_CTX *ctx, struct local_port *at)
{
	struct headers *h = head_space();
	struct tcphdr *tcp = h ? tcp_at(ctx, h->l4) : 0;
	__u32 phase, next = 0;

	if (!at || !h)
		return 0;
	phase = READ(at->phase);
	if (h->protocol == IPPROTO_TCP) {
		if (!tcp)
			return 0;
		if (phase & PHASE_UNANSWERED && !answers_syn(tcp, phase))
			return h->ip_bytes == h->above && !is_stale_refusal(at, tcp);
		next = phase_after(at, phase, tcp, h->ip_bytes - h->above);
	}
	if (next != phase)
		WRITE(at->phase, next);
	return 1;
}

/* The same for the fast path, which has no segments that open or close; 0: leave it to the stages. */
static __always_inline int admit_fast_reply(struct local_port *at)
{
	if (likely(!(READ(at->phase) & PHASE_UNANSWERED)))
		return 1;
	if (at->protocol == IPPROTO_TCP)
		return 0;
	WRITE(at->phase, 0);
	return 1;
}

#endif

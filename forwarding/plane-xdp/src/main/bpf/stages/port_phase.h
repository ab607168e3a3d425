/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * port_phase: how far the connection on a local port has come, as far as that decides who may have the port.
 *
 * in:       the segments of both sides that open and close a connection
 * out:      whether a server's segment is for the port's present client; whether both sides have finished
 * maps:     local_ports (read, write)
 * verdicts: none
 *
 *   unanswered -> open       the server's SYN-ACK for this client's SYN; UDP: its first datagram
 *   open       -> finished   each side has acknowledged the other's FIN, or the server has sent a reset
 *
 * A server can keep a connection longer than we do, and send on it after its port has gone to another client. It has
 * only one connection per port, so its SYN-ACK proves that the old one is gone. No data passes before that.
 *
 * Two processors may update the phase at once. A lost update only delays the reuse of the port.
 */
#ifndef SLUICE_PORT_PHASE_H
#define SLUICE_PORT_PHASE_H

#include "headers.h"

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

static __always_inline int is_finished(const struct local_port *at)
{
	return (READ(at->phase) & PHASE_FINISHED) == PHASE_FINISHED;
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
	if (at->next_sequence > SERVER_ENDED && (bpf_ntohl(tcp->ack_seq) ^ at->next_sequence) <= SERVER_ENDED)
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
			return h->ip_bytes == h->above;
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

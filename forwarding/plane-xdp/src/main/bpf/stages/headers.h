/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * headers: parses a packet's headers in a function that is verified once.
 *
 * in:       the hook's context, family, frame_bytes
 * out:      what parse.h gives
 * maps:     none but its own space
 * verdicts: those of parse
 *
 * After parsing, the verifier would know a packet's protocol, options and extension headers, and
 * would check all other stages once for each combination. This function stores plain numbers instead,
 * so the other stages are checked once.
 */
#ifndef SLUICE_HEADERS_H
#define SLUICE_HEADERS_H

#include "../include/maps.h"
#include "parse.h"

/* The headers as the stages need them, without pointers. */
struct headers {
	__u32 frame_bytes; /* in */
	__u32 l3;	   /* bytes before the IP header */
	__u32 l4;	   /* before the one above */
	__u32 above;	   /* bytes from IP's header to what is above TCP or UDP */
	__u32 ip_bytes;
	__u32 datagram;
	__u16 source_port;
	__u16 destination_port;
	__u8 protocol;
	__u8 event;
	__u8 next_header;
	__u8 answers;
};

/* The headers of the packet that is looked at. */
static __always_inline struct headers *head_space(void)
{
	return SCRATCH(SCRATCH_HEADERS, struct headers);
}

/* The verdict, or STAGE_OK; the rest lies in the map. */
__noinline int parse_headers(HOOK_CTX *ctx, __u32 family)
{
	struct headers *h = head_space();
	struct packet p = {};
	__s64 l3, l4;
	__u32 verdict;

	if (!h)
		return VERDICT_BROKEN;
	p.data = (void *)(long)ctx->data;
	p.data_end = (void *)(long)ctx->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	p.frame_bytes = h->frame_bytes;
	if (family == FAMILY_IPV6) {
		verdict = parse6(&p);
		l3 = (void *)p.ip6 - p.data;
	} else {
		verdict = parse(&p);
		l3 = (void *)p.ip - p.data;
	}
	if (verdict == VERDICT_NOT_IP || verdict == VERDICT_TRUNCATED || verdict == VERDICT_MALFORMED)
		return verdict;
	OPAQUE(l3); /* else clang subtracts pointers in 32 bits */
	l4 = p.l4 ? p.l4 - p.data : 0;
	OPAQUE(l4);
	h->l3 = l3;
	h->l4 = l4;
	h->above = p.headers;
	h->ip_bytes = p.ip_bytes;
	h->datagram = p.datagram;
	h->source_port = p.source_port;
	h->destination_port = p.destination_port;
	h->protocol = p.protocol;
	h->event = p.event;
	h->answers = p.answers;
	h->next_header = p.next_header;
	return verdict;
}

/*
 * Parses the headers and sets the packet's pointers: STAGE_OK when its IP header, and the ports above it, are
 * there.
 */
static __always_inline __u32 read_headers(struct packet *p)
{
	struct headers *h = head_space();
	__u32 verdict;

	if (!h)
		return VERDICT_BROKEN;
	h->frame_bytes = p->frame_bytes;
	verdict = parse_headers(p->ctx, p->family);
	/*
	 * For the verifier, which does not look into called functions: no other verdict comes from
	 * there.
	 */
	if (verdict != STAGE_OK && verdict > VERDICT_OTHER_PROTOCOL)
		return VERDICT_BROKEN;
	p->eth = p->data;
	p->ip = p->data + (h->l3 & 0x1f);
	p->ip6 = p->data + (h->l3 & 0x1f);
	/* Whatever the verdict, there is an IP header from here on, or what could be one. */
	if ((void *)(p->eth + 1) > p->data_end ||
	    (is_ipv6(p) ? (void *)(p->ip6 + 1) : (void *)(p->ip + 1)) > p->data_end)
		return verdict == VERDICT_NOT_IP ? VERDICT_NOT_IP : VERDICT_TRUNCATED;
	p->l4 = p->data + (h->l4 & 0x1ff);
	p->headers = h->above;
	p->ip_bytes = h->ip_bytes;
	p->datagram = h->datagram;
	p->source_port = h->source_port;
	p->destination_port = h->destination_port;
	p->protocol = h->protocol;
	p->event = h->event;
	p->answers = h->answers;
	p->next_header = h->next_header;
	return verdict;
}

#endif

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

#include "../../include/maps.h"
#include "parse.h"

/* The headers as the stages need them, without pointers. */
struct parsed_headers {
	__u32 frame_bytes; /* in */
	__u32 l3;	   /* bytes before the IP header */
	__u32 l4;	   /* before the one above */
	__u32 header_len;	   /* bytes from IP's header to what is above TCP or UDP */
	__u32 ip_bytes;
	__u32 frag_id;
	__u16 source_port;
	__u16 destination_port;
	__u8 protocol;
	__u8 event;
	__u8 next_header;
	__u8 is_syn_ack;
};

/* The headers of the packet that is looked at. */
static __always_inline struct parsed_headers *parsed_headers_scratch(void)
{
	return SCRATCH(SCRATCH_HEADERS, struct parsed_headers);
}

/* The verdict, or VERDICT_CONTINUE; the rest lies in the map. */
__noinline int parse_to_scratch(CTX_TYPE *ctx, __u32 family)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct packet pkt = {};
	__s64 l3, l4;
	__u32 verdict;

	if (!hdrs)
		return VERDICT_BROKEN;
	pkt.data = (void *)(long)ctx->data;
	pkt.data_end = (void *)(long)ctx->data_end;
	OPTIMIZER_HIDE_VAR(pkt.data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(pkt.data_end);
	pkt.frame_bytes = hdrs->frame_bytes;
	if (family == FAMILY_IPV6) {
		verdict = parse_frame6(&pkt);
		l3 = (void *)pkt.ip6 - pkt.data;
	} else {
		verdict = parse_frame4(&pkt);
		l3 = (void *)pkt.ip - pkt.data;
	}
	if (verdict == VERDICT_NOT_IP || verdict == VERDICT_TRUNCATED ||
	    verdict == VERDICT_MALFORMED)
		return verdict;
	OPTIMIZER_HIDE_VAR(l3); /* else clang subtracts pointers in 32 bits */
	l4 = pkt.l4 ? pkt.l4 - pkt.data : 0;
	OPTIMIZER_HIDE_VAR(l4);
	hdrs->l3 = l3;
	hdrs->l4 = l4;
	hdrs->header_len = pkt.header_len;
	hdrs->ip_bytes = pkt.ip_bytes;
	hdrs->frag_id = pkt.frag_id;
	hdrs->source_port = pkt.source_port;
	hdrs->destination_port = pkt.destination_port;
	hdrs->protocol = pkt.protocol;
	hdrs->event = pkt.event;
	hdrs->is_syn_ack = pkt.is_syn_ack;
	hdrs->next_header = pkt.next_header;
	return verdict;
}

/*
 * Parses the headers and sets the packet's pointers: VERDICT_CONTINUE when its IP header, and the ports above it, are
 * there.
 */
static __always_inline __u32 parse_packet(struct packet *pkt)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	__u32 verdict;

	if (!hdrs)
		return VERDICT_BROKEN;
	hdrs->frame_bytes = pkt->frame_bytes;
	verdict = parse_to_scratch(pkt->ctx, pkt->family);
	/*
	 * For the verifier, which does not look into called functions: no other verdict comes from
	 * there.
	 */
	if (verdict != VERDICT_CONTINUE && verdict > VERDICT_OTHER_PROTOCOL)
		return VERDICT_BROKEN;
	pkt->eth = pkt->data;
	pkt->ip = pkt->data + (hdrs->l3 & 0x1f);
	pkt->ip6 = pkt->data + (hdrs->l3 & 0x1f);
	/* Whatever the verdict, there is an IP header from here on, or what could be one. */
	if ((void *)(pkt->eth + 1) > pkt->data_end ||
	    (pkt_is_ipv6(pkt) ? (void *)(pkt->ip6 + 1) : (void *)(pkt->ip + 1)) > pkt->data_end)
		return verdict == VERDICT_NOT_IP ? VERDICT_NOT_IP : VERDICT_TRUNCATED;
	pkt->l4 = pkt->data + (hdrs->l4 & 0x1ff);
	pkt->header_len = hdrs->header_len;
	pkt->ip_bytes = hdrs->ip_bytes;
	pkt->frag_id = hdrs->frag_id;
	pkt->source_port = hdrs->source_port;
	pkt->destination_port = hdrs->destination_port;
	pkt->protocol = hdrs->protocol;
	pkt->event = hdrs->event;
	pkt->is_syn_ack = hdrs->is_syn_ack;
	pkt->next_header = hdrs->next_header;
	return verdict;
}

#endif

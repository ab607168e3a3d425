/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* The PROXY protocol at XDP: the last program of what gets a header. */
#ifndef SLUICE_XDP_TELL_H
#define SLUICE_XDP_TELL_H

#include "xdp_full_nat.h"

/* Frame, IP and TCP headers, in steps of two bytes. */
#define STEPS_TO_DATA 256

/* Moves the beginning of the frame, up to `to`, forward by so many bytes. */
__noinline int xdp_move_headers(struct xdp_md *ctx, __u32 bytes, __u32 to)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	__u16 *at, *from;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	at = data;
	from = data + (bytes & (HEADER_SPACE - 1));
#pragma nounroll
	for (__u32 i = 0; i < STEPS_TO_DATA; i++) {
		if (i * 2 >= to)
			return 1;
		if ((void *)(from + 1) > end || (void *)(at + 1) > end)
			return 0;
		*at++ = *from++;
	}
	return 0;
}

/* Writes the header there. */
__noinline int xdp_write_header(struct xdp_md *ctx, __u32 to)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct client_header *h = header_space();
	__u8 *at;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	if (!h)
		return 0;
	at = data + (to & 0x1ff);
#pragma nounroll
	for (__u32 i = 0; i < HEADER_SPACE; i++) {
		if (i >= h->length)
			return 1;
		if ((void *)(at + 1) > end)
			return 0;
		*at++ = h->bytes[i];
	}
	return 1;
}

/* Shortens the frame to so many bytes; 0: it could not be. */
static __always_inline int xdp_cut_frame(struct xdp_md *ctx, __u32 to)
{
	__s64 bytes = (void *)(long)ctx->data_end - (void *)(long)ctx->data;

	OPAQUE(bytes); /* else clang subtracts pointers in 32 bits */
	return !bpf_xdp_adjust_tail(ctx, to - bytes);
}

/* 0: there is no room. */
static __always_inline int xdp_put_header(struct xdp_md *ctx, struct outgoing *o, struct client_header *h)
{
	__u16 *check, sum;

	if (!change_headers(ctx, o, o->tells == TELLS_BARE))
		return 0;
	check = (void *)(long)ctx->data + place_of_checksum(o);
	if ((void *)(check + 1) > (void *)(long)ctx->data_end)
		return 0;
	sum = csum_change(*check, (__u64)h->change + h->longer);
	if (o->protocol != IPPROTO_UDP)
		*check = sum;
	else if (*check)
		*check = sum ?: 0xffff;
	if (o->tells == TELLS_BARE)
		return xdp_cut_frame(ctx, h->at);
	return !bpf_xdp_adjust_head(ctx, -(int)h->length) &&
	       xdp_move_headers(ctx, h->length, h->at) && xdp_write_header(ctx, h->at);
}

static __always_inline int xdp_drop_untold(struct outgoing *o)
{
	count_event(EVENT_UNTOLD);
	return xdp_drop_request(o, VERDICT_TOO_BIG);
}

SEC("xdp")
int sluice_xdp_tell(struct xdp_md *ctx)
{
	struct client_header *h = header_space();
	struct outgoing *o = outgoing_space();

	if (!o || !h)
		return XDP_DROP;
	if (!prepare_header(o, h))
		return xdp_drop_request(o, VERDICT_BROKEN);
	if (is_in_fragments(ctx, o))
		return xdp_drop_untold(o);
	xdp_correct(ctx, o->l4, make_room_for_toa(ctx, o));
	if (!xdp_put_header(ctx, o, h))
		return xdp_drop_untold(o);
	note_sent(o);
	count_outgoing(o, VERDICT_FORWARDED);
	return xdp_send_request(ctx, o, o->tells == TELLS_BARE ? 0 : fragment_size(o, o->ip_bytes));
}

#endif

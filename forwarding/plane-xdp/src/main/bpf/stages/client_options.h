/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_options: the TCP options of a client whose server is told its address.
 *
 * in:       a segment on its way to the server
 * out:      the segment without options that could falsify the address, and with room for TOA; the change of its sum
 * maps:     segments, client_headers
 * verdicts: none
 *
 * Three options become NOPs. The client's own TOA would name another address. With Fast Open (RFC 7413) the server
 * makes its socket from the SYN, which has no TOA. With Multipath TCP (RFC 8684) the client decides where each byte
 * of the stream goes, so it could put its own in front of the PROXY header.
 */
#ifndef SLUICE_CLIENT_OPTIONS_H
#define SLUICE_CLIENT_OPTIONS_H

#include "client_header.h"

#define TCP_OPTION_MULTIPATH 30
#define TCP_OPTION_FAST_OPEN 34

#define OPTION_BYTES 40
#define TCP_HEADER_AT_MOST 60

/* Two NOPs, and the kind and length of timestamps: how nearly all stacks begin their options (RFC 7323, A). */
#define ALIGNED_STAMPS 0x0101080a
#define FOUR_NOPS 0x01010101

/* Does the segment have no options, or only timestamps? */
static __always_inline int has_usual_options(struct tcphdr *tcp, void *end)
{
	__u32 *option = (__u32 *)(tcp + 1);

	if ((void *)option > end)
		return 0;
	return tcp->doff == 5 || (tcp->doff == 8 && (void *)(option + 1) <= end && *option == bpf_htonl(ALIGNED_STAMPS));
}

/*
 * Skips one option, or erases one byte of it; `blocks` counts the bytes left to erase. 0: there are no more. A function
 * of its own for the verifier, like shift_option().
 */
__noinline int erase_option_byte(HOOK_CTX *ctx, __u32 l4)
{
	struct segment *s = segment_space();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	__u32 shift;
	__u8 *byte;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	if (!s || s->at >= s->most)
		return 0;
	byte = data + (l4 & 0x1ff) + (s->at & 63);
	if ((void *)(byte + 1) > end)
		return 0;
	if (!s->blocks) {
		__u32 kind = byte[0], length = 1;

		if (kind == TCP_OPTION_END)
			return 0;
		if (kind != TCP_OPTION_NOTHING)
			length = (void *)(byte + 2) <= end ? byte[1] : 0;
		/* Servers may read on differently behind an impossible length, so the rest goes. */
		if (kind != TCP_OPTION_NOTHING && (length < 2 || s->at + length > s->most)) {
			length = s->most - s->at;
		} else if (kind != TCP_OPTION_TOA && kind != TCP_OPTION_FAST_OPEN && kind != TCP_OPTION_MULTIPATH) {
			s->at += length;
			return 1;
		}
		s->blocks = length;
	}
	shift = s->at & 1 ? 8 : 0;
	s->sum += (__u16) ~(*byte << shift) + (TCP_OPTION_NOTHING << shift);
	*byte = TCP_OPTION_NOTHING;
	s->at++;
	s->blocks--;
	return 1;
}

/* Erases those options from a header of so many bytes. Returns the change of its sum. */
__noinline int erase_options(HOOK_CTX *ctx, __u32 l4, __u32 bytes)
{
	struct segment *s = segment_space();

	if (!s)
		return 0;
	s->sum = 0;
	s->blocks = 0;
	s->at = sizeof(struct tcphdr);
	s->most = bytes;
#pragma nounroll
	for (int i = 0; i < OPTION_BYTES; i++)
		if (!erase_option_byte(ctx, l4))
			break;
	return folded(s->sum);
}

/*
 * Where TOA does not fit beside the client's options, all but the timestamps give way. The header then gets its
 * greatest length: the first bytes of the new options remain in header_space() to be inserted, and the others
 * overwrite the old ones here. Returns the change of the sum.
 */
__noinline int make_room_for_toa(HOOK_CTX *ctx, struct outgoing *o)
{
	struct client_header *h = header_space();
	struct segment *s = segment_space();
	__u32 *word, *option, own;
	void *data, *end;
	__u64 change = 0;

	if (!o || !h || !s || o->tells != TELLS_TOA)
		return 0;
	own = o->headers - (o->l4 - o->l3);
	if (own + h->length <= TCP_HEADER_AT_MOST)
		return 0;
	count_event(EVENT_UNTOLD);
	word = (__u32 *)h->bytes;
	if (h->length < 20)
		word[2] = word[3] = word[4] = FOUR_NOPS;
	word[5] = s->stamped ? bpf_htonl(ALIGNED_STAMPS) : FOUR_NOPS;
	word[6] = s->stamped ? bpf_htonl(s->stamped) : FOUR_NOPS;
	word[7] = s->stamped ? bpf_htonl(s->echoed) : FOUR_NOPS;
	word[8] = word[9] = FOUR_NOPS;
	h->length = TCP_HEADER_AT_MOST - own;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	option = data + (o->l4 & 0x1ff) + sizeof(struct tcphdr);
	word += h->length / 4 & 7;
#pragma nounroll
	for (__u32 i = sizeof(struct tcphdr); i < TCP_HEADER_AT_MOST; i += 4) {
		if (i >= own || (void *)(option + 1) > end)
			break;
		change += (__u64)(__u32) ~*option + *word;
		*option++ = *word;
		*word++ = 0;
	}
	return folded(change);
}

#endif

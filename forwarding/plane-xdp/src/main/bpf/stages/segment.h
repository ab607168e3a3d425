/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * segment: the numbers in a TCP header, where the two ends of a connection count differently.
 *
 * in:       where TCP begins in the frame; what is to be added to each kind of number
 * out:      the header with other numbers, its checksum corrected; what it said before
 * maps:     segments
 * verdicts: none
 *
 * Sequence numbers stand in the header and, of the other direction, in its acknowledgement and the blocks of SACK
 * (RFC 2018); timestamps and their echo in an option (RFC 7323), as is the scale of what the window says.
 */
#ifndef SLUICE_SEGMENT_H
#define SLUICE_SEGMENT_H

#include "../include/csum.h"
#include "../include/cursor.h"
#include "../include/maps.h"

struct segment {
	/* What is added. */
	__u32 sequence;
	__u32 acknowledged; /* also to the blocks of SACK */
	__u32 stamp;
	__u32 echo;
	__u32 least; /* what is acknowledged of so many bytes below it becomes it: `bounded` */
	__u32 bounded;
	__u32 shorter; /* by how much the most that a segment may have (MSS) shrinks */
	__s32 widen; /* the window is shifted to the left by so many bits */
	/* What the header says afterwards. */
	__u32 first; /* the sequence number */
	__u32 acknowledges; /* even if it is less than `least` */
	__u32 stamped; /* 0: there is no timestamp */
	__u32 echoed;
	__u16 window;
	__u16 mss;   /* of a SYN; 0: it names none */
	__u8 scale; /* likewise, plus 1 */
	__u8 sack;
	__u32 change; /* of the sum over the header */
	/* While it is read. */
	__u64 sum;
	__u32 at;     /* the next option's place */
	__u32 most;   /* the header's length */
	__u32 blocks; /* words of SACK that are left */
};

static __always_inline struct segment *segment_space(void)
{
	return SCRATCH(SCRATCH_SEGMENT, struct segment);
}

#define TCP_OPTION_END 0
#define TCP_OPTION_NOTHING 1
#define TCP_OPTION_MSS 2
#define TCP_OPTION_SCALE 3
#define TCP_OPTION_SACK_OK 4
#define TCP_OPTION_SACK 5
#define TCP_OPTION_STAMPS 8
#define TCP_OPTION_TOA 254

/* Single bytes, pairs that are passed over, and the words of SACK. */
#define OPTION_STEPS 40

/* Adds to a number in the packet; what the sum over the header changes by. odd: it begins at an odd byte. */
static __always_inline __u32 add_to(__u32 *number, __u32 more, __u32 odd)
{
	__u32 before = *number, after = bpf_htonl(bpf_ntohl(before) + more), change;

	*number = after;
	change = folded((__u64)(__u32)~before + after);
	return odd ? change << 8 | change >> 24 : change;
}

/* What the other end has received, as the one counts that gets this. */
static __always_inline __u32 acknowledge(struct segment *s, __u32 *number, __u32 odd)
{
	__u32 more = s->acknowledged;
	__s32 beyond = bpf_ntohl(*number) + more - s->least;

	return add_to(number, beyond < 0 && beyond >= -(__s32)s->bounded ? more - beyond : more, odd);
}

/* Adds to a number in the option that is looked at. */
static __always_inline void add_at(struct segment *s, void *word, __u32 more)
{
	s->sum += add_to(word, more, s->at & 1);
}

/* What a SYN says of its sender, in an option that begins with so many bytes of the packet. */
static __always_inline void read_offer(struct segment *s, __u8 *option, void *end)
{
	if (option[0] == TCP_OPTION_SACK_OK)
		s->sack = 1;
	else if (option[0] == TCP_OPTION_SCALE && (void *)(option + 3) <= end)
		s->scale = (option[2] > 14 ? 14 : option[2]) + 1;
	else if (option[0] == TCP_OPTION_MSS && (void *)(option + 4) <= end)
		s->mss = option[2] << 8 | option[3];
}

/*
 * Changes one option, or one word of SACK. 0: there are no more. A function of its own, so that it is verified once
 * and not for each place where an option may begin.
 */
__noinline int shift_option(HOOK_CTX *ctx, __u32 l4)
{
	struct segment *s = segment_space();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	__u8 *option;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	if (!s || s->at + 2 > s->most)
		return 0;
	option = data + (l4 & 0x1ff) + (s->at & 63);
	if ((void *)(option + 2) > end)
		return 0;
	if (s->blocks) {
		if ((void *)(option + 4) > end)
			return 0;
		s->sum += acknowledge(s, (__u32 *)option, s->at & 1);
		s->at += 4;
		s->blocks--;
		return 1;
	}
	if (option[0] == TCP_OPTION_NOTHING) {
		s->at++;
		return 1;
	}
	if (option[0] == TCP_OPTION_END || option[1] < 2)
		return 0;
	if (option[0] == TCP_OPTION_SACK) {
		s->blocks = (option[1] - 2U) / 4;
		s->at += 2;
		return 1;
	}
	/* The word of the option ends with its number. */
	if (option[0] == TCP_OPTION_MSS && (void *)(option + 4) <= end)
		s->sum += add_to((__u32 *)option, -s->shorter, s->at & 1);
	if (option[0] == TCP_OPTION_STAMPS && (void *)(option + 10) <= end) {
		add_at(s, option + 2, s->stamp);
		s->stamped = bpf_ntohl(*(__u32 *)(option + 2));
		if (*(__u32 *)(option + 6))
			add_at(s, option + 6, s->echo);
		s->echoed = bpf_ntohl(*(__u32 *)(option + 6));
	}
	read_offer(s, option, end);
	s->at += option[1];
	return 1;
}

/* The window in other units, or as near to it as they allow; what the sum over the header changes by. */
static __always_inline __u32 widen_window(struct tcphdr *tcp, __s32 bits)
{
	__u32 before = tcp->window, after = bpf_ntohs(before);

	if (!bits || tcp->syn)
		return 0;
	after = bits < 0 ? after >> (-bits & 15) : after << (bits & 15);
	if (after > 0xffff)
		after = 0xffff;
	tcp->window = bpf_htons(after);
	return (__u16)~before + (__u32)tcp->window;
}

/*
 * Changes the numbers of a header by what segment_space() says. 0: it is cut off. Whoever calls corrects the
 * checksum by `change`.
 */
__noinline int shift_segment(HOOK_CTX *ctx, __u32 l4)
{
	struct segment *s = segment_space();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct tcphdr *tcp;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	if (!s)
		return 0;
	tcp = data + (l4 & 0x1ff);
	if ((void *)(tcp + 1) > end)
		return 0;
	s->sum = add_to(&tcp->seq, s->sequence, 0);
	s->acknowledges = bpf_ntohl(tcp->ack_seq) + s->acknowledged;
	if (tcp->ack)
		s->sum += acknowledge(s, &tcp->ack_seq, 0);
	s->sum += widen_window(tcp, s->widen);
	s->window = bpf_ntohs(tcp->window);
	s->first = bpf_ntohl(tcp->seq);
	s->stamped = 0;
	s->echoed = 0;
	s->mss = 0;
	s->scale = 0;
	s->sack = 0;
	s->blocks = 0;
	s->at = sizeof(*tcp);
	s->most = tcp->doff * 4;
#pragma nounroll
	for (int i = 0; i < OPTION_STEPS; i++)
		if (!shift_option(ctx, l4))
			break;
	s->change = folded(s->sum);
	return 1;
}

/* Only reads a header; 0: it is cut off. */
static __always_inline struct segment *read_segment(HOOK_CTX *ctx, __u32 l4)
{
	struct segment *s = segment_space();

	if (!s)
		return 0;
	__builtin_memset(s, 0, sizeof(*s));
	return shift_segment(ctx, l4) ? s : 0;
}

#endif

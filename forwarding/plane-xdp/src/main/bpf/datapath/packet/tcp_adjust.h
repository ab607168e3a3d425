/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tcp_adjust: the numbers in a TCP header, where the two ends of a connection count differently.
 *
 * in:       where TCP begins in the frame; what is to be added to each kind of number
 * out:      the header with other numbers, its checksum corrected; what it said before
 * maps:     segments
 * verdicts: none
 *
 * Sequence numbers stand in the header and, of the other direction, in its acknowledgement and the blocks of SACK
 * (RFC 2018); timestamps and their echo in an option (RFC 7323), as is the scale of what the window says.
 */
#ifndef SLUICE_TCP_ADJUST_H
#define SLUICE_TCP_ADJUST_H

#include "../../include/csum.h"
#include "../../include/packet.h"
#include "../../include/maps.h"

struct tcp_adjust {
	/* What is added. */
	__u32 seq_delta;
	__u32 ack_delta; /* also to the blocks of SACK */
	__u32 tsval_delta;
	__u32 tsecr_delta;
	__u32 ack_floor; /* what is acknowledged of so many bytes below it becomes it: `ack_floor_range` */
	__u32 ack_floor_range;
	__u32 mss_reduction; /* by how much the most that a segment may have (MSS) shrinks */
	__s32 window_shift; /* the window is shifted to the left by so many bits */
	/* What the header says afterwards. */
	__u32 seq; /* the sequence number */
	__u32 ack_seq; /* even if it is less than `ack_floor` */
	__u32 tsval; /* 0: there is no timestamp */
	__u32 tsecr;
	__u16 window;
	__u16 mss;   /* of a SYN; 0: it names none */
	__u8 wscale; /* likewise, plus 1 */
	__u8 sack;
	__u32 csum_diff; /* of the sum over the header */
	/* While it is read. */
	__u64 sum;
	__u32 option_offset;     /* the next option's place */
	__u32 header_len;   /* the header's length */
	__u32 remaining; /* words of SACK that are left */
};

static __always_inline struct tcp_adjust *tcp_adjust_scratch(void)
{
	return SCRATCH(SCRATCH_TCP_ADJUST, struct tcp_adjust);
}

#define TCP_OPTION_END 0
#define TCP_OPTION_NOP 1
#define TCP_OPTION_MSS 2
#define TCP_OPTION_WSCALE 3
#define TCP_OPTION_SACK_OK 4
#define TCP_OPTION_SACK 5
#define TCP_OPTION_TIMESTAMPS 8
#define TCP_OPTION_TOA 254

/* Single bytes, pairs that are passed over, and the words of SACK. */
#define MAX_TCP_OPTION_STEPS 40

/* Adds to a number in the packet; what the sum over the header changes by. odd_offset: it begins at an odd byte. */
static __always_inline __u32 tcp_add_to_field(__u32 *field, __u32 delta, __u32 odd_offset)
{
	__u32 before = *field, after = bpf_htonl(bpf_ntohl(before) + delta), csum_diff;

	*field = after;
	csum_diff = csum_fold32((__u64)(__u32)~before + after);
	return odd_offset ? csum_diff << 8 | csum_diff >> 24 : csum_diff;
}

/* What the other end has received, as the one counts that gets this. */
static __always_inline __u32 tcp_adjust_ack(struct tcp_adjust *adj, __u32 *field, __u32 odd_offset)
{
	__u32 delta = adj->ack_delta;
	__s32 beyond = bpf_ntohl(*field) + delta - adj->ack_floor;

	return tcp_add_to_field(
		field,
		beyond < 0 && beyond >= -(__s32)adj->ack_floor_range ? delta - beyond : delta,
		odd_offset);
}

/* Adds to a number in the option that is looked at. */
static __always_inline void tcp_adjust_option_field(struct tcp_adjust *adj, void *word, __u32 delta)
{
	adj->sum += tcp_add_to_field(word, delta, adj->option_offset & 1);
}

/* What a SYN says of its sender, in an option that begins with so many bytes of the packet. */
static __always_inline void tcp_read_syn_option(struct tcp_adjust *adj, __u8 *option, void *end)
{
	if (option[0] == TCP_OPTION_SACK_OK)
		adj->sack = 1;
	else if (option[0] == TCP_OPTION_WSCALE && (void *)(option + 3) <= end)
		adj->wscale = (option[2] > 14 ? 14 : option[2]) + 1;
	else if (option[0] == TCP_OPTION_MSS && (void *)(option + 4) <= end)
		adj->mss = option[2] << 8 | option[3];
}

/*
 * Changes one option, or one word of SACK. 0: there are no more. A function of its own, so that it is verified once
 * and not for each place where an option may begin.
 */
__noinline int tcp_adjust_next_option(CTX_TYPE *ctx, __u32 l4)
{
	struct tcp_adjust *adj = tcp_adjust_scratch();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	__u8 *option;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	if (!adj || adj->option_offset + 2 > adj->header_len)
		return 0;
	option = data + (l4 & 0x1ff) + (adj->option_offset & 63);
	if ((void *)(option + 2) > end)
		return 0;
	if (adj->remaining) {
		if ((void *)(option + 4) > end)
			return 0;
		adj->sum += tcp_adjust_ack(adj, (__u32 *)option, adj->option_offset & 1);
		adj->option_offset += 4;
		adj->remaining--;
		return 1;
	}
	if (option[0] == TCP_OPTION_NOP) {
		adj->option_offset++;
		return 1;
	}
	if (option[0] == TCP_OPTION_END || option[1] < 2)
		return 0;
	if (option[0] == TCP_OPTION_SACK) {
		adj->remaining = (option[1] - 2U) / 4;
		adj->option_offset += 2;
		return 1;
	}
	/* The word of the option ends with its number. */
	if (option[0] == TCP_OPTION_MSS && (void *)(option + 4) <= end)
		adj->sum += tcp_add_to_field((__u32 *)option, -adj->mss_reduction,
					     adj->option_offset & 1);
	if (option[0] == TCP_OPTION_TIMESTAMPS && (void *)(option + 10) <= end) {
		tcp_adjust_option_field(adj, option + 2, adj->tsval_delta);
		adj->tsval = bpf_ntohl(*(__u32 *)(option + 2));
		if (*(__u32 *)(option + 6))
			tcp_adjust_option_field(adj, option + 6, adj->tsecr_delta);
		adj->tsecr = bpf_ntohl(*(__u32 *)(option + 6));
	}
	tcp_read_syn_option(adj, option, end);
	adj->option_offset += option[1];
	return 1;
}

/* The window in other units, or as near to it as they allow; what the sum over the header changes by. */
static __always_inline __u32 tcp_rescale_window(struct tcphdr *tcp, __s32 bits)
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
 * Changes the numbers of a header by what tcp_adjust_scratch() says. 0: it is cut off. Whoever calls corrects the
 * checksum by `csum_diff`.
 */
__noinline int tcp_adjust_header(CTX_TYPE *ctx, __u32 l4)
{
	struct tcp_adjust *adj = tcp_adjust_scratch();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct tcphdr *tcp;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	if (!adj)
		return 0;
	tcp = data + (l4 & 0x1ff);
	if ((void *)(tcp + 1) > end)
		return 0;
	adj->sum = tcp_add_to_field(&tcp->seq, adj->seq_delta, 0);
	adj->ack_seq = bpf_ntohl(tcp->ack_seq) + adj->ack_delta;
	if (tcp->ack)
		adj->sum += tcp_adjust_ack(adj, &tcp->ack_seq, 0);
	adj->sum += tcp_rescale_window(tcp, adj->window_shift);
	adj->window = bpf_ntohs(tcp->window);
	adj->seq = bpf_ntohl(tcp->seq);
	adj->tsval = 0;
	adj->tsecr = 0;
	adj->mss = 0;
	adj->wscale = 0;
	adj->sack = 0;
	adj->remaining = 0;
	adj->option_offset = sizeof(*tcp);
	adj->header_len = tcp->doff * 4;
#pragma nounroll
	for (int i = 0; i < MAX_TCP_OPTION_STEPS; i++)
		if (!tcp_adjust_next_option(ctx, l4))
			break;
	adj->csum_diff = csum_fold32(adj->sum);
	return 1;
}

/* Only reads a header; 0: it is cut off. */
static __always_inline struct tcp_adjust *tcp_read_header(CTX_TYPE *ctx, __u32 l4)
{
	struct tcp_adjust *adj = tcp_adjust_scratch();

	if (!adj)
		return NULL;
	__builtin_memset(adj, 0, sizeof(*adj));
	return tcp_adjust_header(ctx, l4) ? adj : NULL;
}

#endif

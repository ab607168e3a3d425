/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_addr_options: the TCP options of a client whose server is told its address.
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
#ifndef SLUICE_CLIENT_ADDR_OPTIONS_H
#define SLUICE_CLIENT_ADDR_OPTIONS_H

#include "client_addr_header.h"

#define TCP_OPTION_MULTIPATH 30
#define TCP_OPTION_FAST_OPEN 34

#define MAX_TCP_OPTION_BYTES 40
#define MAX_TCP_HEADER_LEN 60

/* Two NOPs, and the kind and length of timestamps: how nearly all stacks begin their options (RFC 7323, A). */
#define TCP_ALIGNED_TIMESTAMPS 0x0101080a
#define FOUR_NOPS 0x01010101

/* Does the segment have no options, or only timestamps? */
static __always_inline bool tcp_has_common_options(struct tcphdr *tcp, void *end)
{
	__u32 *option = (__u32 *)(tcp + 1);

	if ((void *)option > end)
		return false;
	return tcp->doff == 5 || (tcp->doff == 8 && (void *)(option + 1) <= end &&
				  *option == bpf_htonl(TCP_ALIGNED_TIMESTAMPS));
}

/*
 * Skips one option, or erases one byte of it; `remaining` counts the bytes left to erase. 0: there are no more. A function
 * of its own for the verifier, like tcp_adjust_next_option().
 */
__noinline int client_addr_erase_option_byte(CTX_TYPE *ctx, __u32 l4)
{
	struct tcp_adjust *adj = tcp_adjust_scratch();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	__u32 shift;
	__u8 *byte;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	if (!adj || adj->option_offset >= adj->header_len)
		return 0;
	byte = data + (l4 & 0x1ff) + (adj->option_offset & 63);
	if ((void *)(byte + 1) > end)
		return 0;
	if (!adj->remaining) {
		__u32 kind = byte[0], length = 1;

		if (kind == TCP_OPTION_END)
			return 0;
		if (kind != TCP_OPTION_NOP)
			length = (void *)(byte + 2) <= end ? byte[1] : 0;
		/* Servers may read on differently behind an impossible length, so the rest goes. */
		if (kind != TCP_OPTION_NOP &&
		    (length < 2 || adj->option_offset + length > adj->header_len)) {
			length = adj->header_len - adj->option_offset;
		} else if (kind != TCP_OPTION_TOA && kind != TCP_OPTION_FAST_OPEN &&
			   kind != TCP_OPTION_MULTIPATH) {
			adj->option_offset += length;
			return 1;
		}
		adj->remaining = length;
	}
	shift = adj->option_offset & 1 ? 8 : 0;
	adj->sum += (__u16) ~(*byte << shift) + (TCP_OPTION_NOP << shift);
	*byte = TCP_OPTION_NOP;
	adj->option_offset++;
	adj->remaining--;
	return 1;
}

/* Erases those options from a header of so many bytes. Returns the change of its sum. */
__noinline int client_addr_erase_options(CTX_TYPE *ctx, __u32 l4, __u32 bytes)
{
	struct tcp_adjust *adj = tcp_adjust_scratch();

	if (!adj)
		return 0;
	adj->sum = 0;
	adj->remaining = 0;
	adj->option_offset = sizeof(struct tcphdr);
	adj->header_len = bytes;
#pragma nounroll
	for (int i = 0; i < MAX_TCP_OPTION_BYTES; i++)
		if (!client_addr_erase_option_byte(ctx, l4))
			break;
	return csum_fold32(adj->sum);
}

/*
 * Where TOA does not fit beside the client's options, all but the timestamps give way. The header then gets its
 * greatest length: the first bytes of the new options remain in client_addr_header_scratch() to be inserted, and the others
 * overwrite the old ones here. Returns the change of the sum.
 */
__noinline int client_addr_fit_toa(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	struct client_addr_header *header = client_addr_header_scratch();
	struct tcp_adjust *adj = tcp_adjust_scratch();
	__u32 *word, *option, l4_header_len;
	void *data, *end;
	__u64 csum_diff = 0;

	if (!fnat || !header || !adj || fnat->addr_method != CLIENT_ADDR_TOA)
		return 0;
	l4_header_len = fnat->header_len - (fnat->l4 - fnat->l3);
	if (l4_header_len + header->length <= MAX_TCP_HEADER_LEN)
		return 0;
	stats_count_event(EVENT_UNTOLD);
	word = (__u32 *)header->bytes;
	if (header->length < 20)
		word[2] = word[3] = word[4] = FOUR_NOPS;
	word[5] = adj->tsval ? bpf_htonl(TCP_ALIGNED_TIMESTAMPS) : FOUR_NOPS;
	word[6] = adj->tsval ? bpf_htonl(adj->tsval) : FOUR_NOPS;
	word[7] = adj->tsval ? bpf_htonl(adj->tsecr) : FOUR_NOPS;
	word[8] = word[9] = FOUR_NOPS;
	header->length = MAX_TCP_HEADER_LEN - l4_header_len;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	option = data + (fnat->l4 & 0x1ff) + sizeof(struct tcphdr);
	word += header->length / 4 & 7;
#pragma nounroll
	for (__u32 i = sizeof(struct tcphdr); i < MAX_TCP_HEADER_LEN; i += 4) {
		if (i >= l4_header_len || (void *)(option + 1) > end)
			break;
		csum_diff += (__u64)(__u32) ~*option + *word;
		*option++ = *word;
		*word++ = 0;
	}
	return csum_fold32(csum_diff);
}

#endif

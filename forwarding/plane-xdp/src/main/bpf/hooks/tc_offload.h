/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Checksums that the device is to complete: those of merged segments (GRO), and of senders on this machine or a
 * virtual one beside it. A packet that becomes fragments or an ICMP error must no longer ask for that.
 */
#ifndef SLUICE_TC_OFFLOAD_H
#define SLUICE_TC_OFFLOAD_H

#include "../stages/tunnel.h"

/* A checksum is computed in pieces of this size, for at most a jumbo frame. */
#define SUM_BYTES 512
#define SUM_STEPS 20

struct packet_piece {
	__u64 word[SUM_BYTES / 8];
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(packet_pieces, struct packet_piece, 1);

static __always_inline struct packet_piece *piece_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&packet_pieces, &first);
}

/* Is the device to complete a checksum? Then the kernel's helper ignores a change of the data, at any place. */
__noinline int tc_is_offloaded(struct __sk_buff *skb)
{
	const __u32 check = __builtin_offsetof(struct ethhdr, h_proto);
	__u16 before = 0, after = 0;

	if (bpf_skb_load_bytes(skb, check, &before, sizeof(before)) || bpf_l4_csum_replace(skb, check, 0, 0x1234, 0) ||
	    bpf_skb_load_bytes(skb, check, &after, sizeof(after)))
		return 0;
	bpf_skb_store_bytes(skb, check, &before, sizeof(before), 0);
	return before == after;
}

/* The sum over one piece of the packet, which ends at `end`. */
__noinline int tc_sum_piece(struct __sk_buff *skb, __u32 at, __u32 end)
{
	struct packet_piece *piece = piece_space();
	__u64 bytes = length_within(end - at > SUM_BYTES ? SUM_BYTES : end - at, SUM_BYTES);

	if (!piece || !bytes)
		return 0;
	__builtin_memset(piece, 0, sizeof(*piece));
	if (bpf_skb_load_bytes(skb, at, piece, bytes))
		return 0;
	return carry((__u32)bpf_csum_diff(0, 0, (__be32 *)piece, sizeof(*piece), 0));
}

/* Completes a checksum that has only the sum of the pseudo header, as a device would. 0: it could not be written. */
__noinline int tc_complete_checksum(struct __sk_buff *skb, __u32 l4, __u32 check)
{
	__u32 sum = 0, end = skb->len;
	__u16 value;

#pragma nounroll
	for (int i = 0; i < SUM_STEPS && l4 < end; i++, l4 += SUM_BYTES)
		sum += tc_sum_piece(skb, l4, end);
	value = (__u16)~carry(sum) ?: 0xffff;
	return l4 >= end && !bpf_skb_store_bytes(skb, check, &value, sizeof(value), 0);
}

/*
 * No helper ends an offload, but the kernel forgets it when the place where the sum begins is cut out
 * (skb_postpull_rcsum); those bytes are put back at once. Not for bursts. 0: that failed.
 */
__noinline int tc_end_offload(struct __sk_buff *skb)
{
	/* The helper insists that an IP header is left. */
	const __u32 least = sizeof(struct ethhdr) + SUM_BYTES + sizeof(struct ipv6hdr);
	struct packet_piece *piece = piece_space();
	__u32 length = skb->len;

	if (!piece || (length < least && bpf_skb_change_tail(skb, least, 0)))
		return 0;
	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), piece, SUM_BYTES) ||
	    bpf_skb_adjust_room(skb, -SUM_BYTES, BPF_ADJ_ROOM_MAC, 0) ||
	    bpf_skb_adjust_room(skb, SUM_BYTES, BPF_ADJ_ROOM_MAC, 0) ||
	    bpf_skb_store_bytes(skb, sizeof(struct ethhdr), piece, SUM_BYTES, 0))
		return 0;
	return length >= least || !bpf_skb_change_tail(skb, length, 0);
}

#endif

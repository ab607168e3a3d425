/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Checksums that the device is to complete: those of merged segments (GRO), and of senders on this machine or a
 * virtual one beside it. A packet that becomes fragments or an ICMP error must no longer ask for that.
 */
#ifndef SLUICE_TC_OFFLOAD_H
#define SLUICE_TC_OFFLOAD_H

#include "../datapath/packet/encap.h"

/* A checksum is computed in pieces of this size, for at most a jumbo frame. */
#define CSUM_CHUNK_BYTES 512
#define MAX_CSUM_CHUNKS 20

struct csum_chunk {
	__u64 word[CSUM_CHUNK_BYTES / 8];
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(packet_pieces, struct csum_chunk, 1);

static __always_inline struct csum_chunk *csum_chunk_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&packet_pieces, &zero);
}

/* Is the device to complete a checksum? Then the kernel's helper ignores a change of the data, at any place. */
__noinline int tc_is_offloaded(struct __sk_buff *skb)
{
	const __u32 check = __builtin_offsetof(struct ethhdr, h_proto);
	__u16 before = 0, after = 0;

	if (bpf_skb_load_bytes(skb, check, &before, sizeof(before)) ||
	    bpf_l4_csum_replace(skb, check, 0, 0x1234, 0) ||
	    bpf_skb_load_bytes(skb, check, &after, sizeof(after)))
		return 0;
	bpf_skb_store_bytes(skb, check, &before, sizeof(before), 0);
	return before == after;
}

/* The sum over one piece of the packet, which ends at `end`. */
__noinline int tc_csum_chunk(struct __sk_buff *skb, __u32 offset, __u32 end)
{
	struct csum_chunk *chunk = csum_chunk_scratch();
	__u64 bytes = verifier_bound_length(end - offset > CSUM_CHUNK_BYTES ? CSUM_CHUNK_BYTES
									    : end - offset,
					    CSUM_CHUNK_BYTES);

	if (!chunk || !bytes)
		return 0;
	__builtin_memset(chunk, 0, sizeof(*chunk));
	if (bpf_skb_load_bytes(skb, offset, chunk, bytes))
		return 0;
	return csum_fold((__u32)bpf_csum_diff(NULL, 0, (__be32 *)chunk, sizeof(*chunk), 0));
}

/* Completes a checksum that has only the sum of the pseudo header, as a device would. 0: it could not be written. */
__noinline int tc_complete_checksum(struct __sk_buff *skb, __u32 l4, __u32 check)
{
	__u32 sum = 0, end = skb->len;
	__u16 value;

#pragma nounroll
	for (int i = 0; i < MAX_CSUM_CHUNKS && l4 < end; i++, l4 += CSUM_CHUNK_BYTES)
		sum += tc_csum_chunk(skb, l4, end);
	value = (__u16)~csum_fold(sum) ?: 0xffff;
	return l4 >= end && !bpf_skb_store_bytes(skb, check, &value, sizeof(value), 0);
}

/*
 * No helper ends an offload, but the kernel forgets it when the place where the sum begins is cut out
 * (skb_postpull_rcsum); those bytes are put back at once. Not for bursts. 0: that failed.
 */
__noinline int tc_end_offload(struct __sk_buff *skb)
{
	/* The helper insists that an IP header is left. */
	const __u32 min_len = sizeof(struct ethhdr) + CSUM_CHUNK_BYTES + sizeof(struct ipv6hdr);
	struct csum_chunk *chunk = csum_chunk_scratch();
	__u32 length = skb->len;

	if (!chunk || (length < min_len && bpf_skb_change_tail(skb, min_len, 0)))
		return 0;
	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), chunk, CSUM_CHUNK_BYTES) ||
	    bpf_skb_adjust_room(skb, -CSUM_CHUNK_BYTES, BPF_ADJ_ROOM_MAC, 0) ||
	    bpf_skb_adjust_room(skb, CSUM_CHUNK_BYTES, BPF_ADJ_ROOM_MAC, 0) ||
	    bpf_skb_store_bytes(skb, sizeof(struct ethhdr), chunk, CSUM_CHUNK_BYTES, 0))
		return 0;
	return length >= min_len || !bpf_skb_change_tail(skb, length, 0);
}

#endif

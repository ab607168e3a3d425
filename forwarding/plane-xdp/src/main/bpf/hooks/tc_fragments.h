/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Fragments of packets that full NAT has made too long: by a header of IPv6 (RFC 7915, 4.1), or by the client's
 * address. The director is their source, so it may fragment IPv6, too (RFC 8200, 4.5).
 */
#ifndef SLUICE_TC_FRAGMENTS_H
#define SLUICE_TC_FRAGMENTS_H

#include "../stages/client_address.h"
#include "../stages/fragment_send.h"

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

/* Is the device to complete the checksum at this place? Then the kernel's helper ignores changes of the data. */
__noinline int tc_is_offloaded(struct __sk_buff *skb, __u32 check)
{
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
	return in_16_bits((__u32)bpf_csum_diff(0, 0, (__be32 *)piece, sizeof(*piece), 0));
}

/* Completes a checksum that has only the sum of the pseudo header, as a device would. 0: it could not be written. */
__noinline int tc_complete_checksum(struct __sk_buff *skb, __u32 l4, __u32 check)
{
	__u32 sum = 0, end = skb->len;
	__u16 value;

#pragma nounroll
	for (int i = 0; i < SUM_STEPS && l4 < end; i++, l4 += SUM_BYTES)
		sum += tc_sum_piece(skb, l4, end);
	value = (__u16)~in_16_bits(sum) ?: 0xffff;
	return l4 >= end && !bpf_skb_store_bytes(skb, check, &value, sizeof(value), 0);
}

/*
 * A device cannot complete a checksum over several fragments, so this does. No helper ends an offload, but the kernel
 * forgets it when the place where the sum begins is cut out (skb_postpull_rcsum); those bytes are put back at once.
 */
__noinline int tc_end_offload(struct __sk_buff *skb, __u32 l4, __u32 check)
{
	struct packet_piece *piece = piece_space();
	__u64 bytes = length_within(l4 + 2, SUM_BYTES);

	if (!tc_is_offloaded(skb, check))
		return 1;
	if (!piece || !bytes || bpf_skb_load_bytes(skb, sizeof(struct ethhdr), piece, bytes) ||
	    bpf_skb_adjust_room(skb, -(int)bytes, BPF_ADJ_ROOM_MAC, 0) ||
	    bpf_skb_adjust_room(skb, bytes, BPF_ADJ_ROOM_MAC, 0) ||
	    bpf_skb_store_bytes(skb, sizeof(struct ethhdr), piece, bytes, 0))
		return 0;
	return tc_complete_checksum(skb, l4, check);
}

struct fragment6_headers {
	struct ipv6hdr ip;
	__u8 next;
	__u8 reserved;
	__u16 offset;
	__u32 id;
};

/* As send_fragments(), for IPv6. A packet with extension headers leaves whole. */
__noinline int send_fragments6(struct __sk_buff *skb, __u32 mtu, __u32 ifindex)
{
	__u32 zero = 0, done = 0, share = (mtu - sizeof(struct fragment6_headers)) & ~7U;
	struct fragment_tail *tail = bpf_map_lookup_elem(&fragment_tails, &zero);
	struct fragment6_headers h = {};
	__u64 payload;

	if (!tail || bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &h.ip, sizeof(h.ip)))
		return TC_ACT_SHOT;
	if (h.ip.nexthdr != IPPROTO_TCP && h.ip.nexthdr != IPPROTO_UDP)
		return bpf_redirect(ifindex, 0);
	payload = length_within(bpf_ntohs(h.ip.payload_len), sizeof(tail->bytes));
	if (!payload || bpf_skb_load_bytes(skb, sizeof(struct ethhdr) + sizeof(h.ip), tail->bytes, payload))
		return TC_ACT_SHOT;
	if (share > TAIL_BYTES - 8)
		share = TAIL_BYTES - 8;
	h.next = h.ip.nexthdr;
	h.ip.nexthdr = IP6_FRAGMENT;
	h.id = bpf_get_prandom_u32();
#pragma nounroll
	for (int i = 0; i < FRAGMENTS_AT_MOST && done < TAIL_BYTES; i++, done += share) {
		__u32 more = payload - done > share, bytes = more ? share : payload - done;

		h.ip.payload_len = bpf_htons(bytes + sizeof(h) - sizeof(h.ip));
		h.offset = bpf_htons(done | more);
		if (!fill_fragment(skb, sizeof(struct ethhdr) + sizeof(h), bytes, done) ||
		    bpf_skb_store_bytes(skb, sizeof(struct ethhdr), &h, sizeof(h), 0))
			return TC_ACT_SHOT;
		if (!more)
			return bpf_redirect(ifindex, 0);
		bpf_clone_redirect(skb, ifindex, 0);
	}
	return TC_ACT_SHOT;
}

/* Sends a packet of either family in fragments. Its checksum is complete. */
static __always_inline int tc_send_fragments(struct __sk_buff *skb, __u32 mtu, __u32 ifindex)
{
	__u8 version = 0;

	bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &version, sizeof(version));
	return version >> 4 == 6 ? send_fragments6(skb, mtu, ifindex) : send_fragments(skb, mtu, ifindex);
}

/* Sends a finished request to its server: whole, or in fragments of at most `mtu` bytes. */
__noinline int tc_send_request(struct __sk_buff *skb, struct outgoing *o, __u32 mtu)
{
	if (!o)
		return TC_ACT_SHOT;
	if (o->next)
		return tc_neighbour(o->next);
	if (!mtu)
		return bpf_redirect(o->ifindex, 0);
	if (!tc_end_offload(skb, o->l4, place_of_checksum(o)))
		return TC_ACT_SHOT;
	return tc_send_fragments(skb, mtu, o->ifindex);
}

#endif

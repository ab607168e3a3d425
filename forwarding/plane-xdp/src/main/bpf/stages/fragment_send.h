/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fragment_send: sends a packet as IPv4 fragments (RFC 791), if it exceeds the MTU and has no DF.
 *
 * in:       the final frame; the MTU; the device
 * out:      its fragments, sent; the action for the last one
 * maps:     fragment_tails
 * verdicts: none; the packet's own verdict is counted
 *
 * Only tc can clone a packet, so XDP hands such packets to it (handover.h). All that follows the first
 * fragment is copied to a map; then the packet itself becomes one fragment after the other. Offloads
 * must have been ended (hooks/tc_burst.h).
 * Writes with helpers only: the kernel copies every packet of a program that writes directly while a
 * socket listens on the device.
 */
#ifndef SLUICE_FRAGMENT_SEND_H
#define SLUICE_FRAGMENT_SEND_H

#include "../include/csum.h"
#include "../include/cursor.h"
#include "../include/maps.h"
#include "parse.h"

/* A jumbo frame has at most so many bytes behind the first fragment. A power of two. */
#define TAIL_BYTES 8192
#define FRAGMENTS_AT_MOST 16

/*
 * No frame can be cut short of the kernel's transport header. That may lie behind a tunnel's header and the one
 * inside, so a last fragment that is shorter gets padding up to this length.
 */
#define PADDED_BYTES 128

struct fragment_tail {
	__u8 bytes[2 * TAIL_BYTES];
};
PERCPU_MAP(fragment_tails, struct fragment_tail, 1);

struct fragmentation {
	__u32 header;  /* bytes */
	__u32 payload; /* bytes of all fragments */
	__u32 share;   /* bytes of each but the last */
	__u32 offset;  /* of the packet, which may be a fragment itself */
	__u32 more;    /* likewise */
};

/* 0: the packet cannot be fragmented. */
static __always_inline int plan_fragments(struct fragmentation *c, struct __sk_buff *skb, __u32 mtu)
{
	struct iphdr ip;
	__u32 bytes;

	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &ip, sizeof(ip)))
		return 0;
	c->header = ip.ihl * 4;
	bytes = bpf_ntohs(ip.tot_len);
	c->offset = bpf_ntohs(ip.frag_off) & IP_OFFSET_BITS;
	c->more = ip.frag_off & bpf_htons(IP_MORE_FRAGMENTS);
	if (mtu < c->header + 8 || bytes <= c->header)
		return 0;
	c->payload = bytes - c->header;
	c->share = (mtu - c->header) & ~7U;
	return c->share < c->payload && c->payload - c->share <= TAIL_BYTES;
}

/* Writes the IP header of the fragment at this place. */
__noinline int write_fragment(struct __sk_buff *skb, __u32 bytes, __u32 place)
{
	__u16 length = bpf_htons(bytes), offset = bpf_htons(place);
	struct iphdr ip;

	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &ip, sizeof(ip)))
		return 0;
	ip.check = csum_replace2(ip.check, ip.tot_len, length);
	ip.check = csum_replace2(ip.check, ip.frag_off, offset);
	ip.tot_len = length;
	ip.frag_off = offset;
	return !bpf_skb_store_bytes(skb, sizeof(struct ethhdr), &ip, sizeof(ip), 0);
}

/*
 * Turns the packet into a fragment: so many bytes of headers and of payload, from this place of the tail on.
 * Not static, so that it is verified once, and not for each fragment.
 */
__noinline int fill_fragment(struct __sk_buff *skb, __u32 headers, __u32 bytes, __u32 place)
{
	__u32 zero = 0;
	struct fragment_tail *tail = bpf_map_lookup_elem(&fragment_tails, &zero);
	__u64 length;

	length = length_within(bytes, TAIL_BYTES);
	if (!tail || !length)
		return 0;
	if (bpf_skb_change_tail(skb, headers + length, 0) &&
	    (headers + length >= PADDED_BYTES || bpf_skb_change_tail(skb, PADDED_BYTES, 0)))
		return 0;
	return !bpf_skb_store_bytes(skb, headers, tail->bytes + (place & (TAIL_BYTES - 1)), length, 0);
}

__noinline int send_fragments(struct __sk_buff *skb, __u32 mtu, __u32 ifindex)
{
	__u32 zero = 0, done = 0, share, headers;
	__u64 tail_bytes;
	struct fragment_tail *tail = bpf_map_lookup_elem(&fragment_tails, &zero);
	struct fragmentation c = {};

	if (!tail || !plan_fragments(&c, skb, mtu))
		return TC_ACT_SHOT;
	headers = sizeof(struct ethhdr) + c.header;
	tail_bytes = length_within(c.payload - c.share, TAIL_BYTES);
	if (!tail_bytes)
		return TC_ACT_SHOT;
	if (bpf_skb_load_bytes(skb, headers + c.share, tail->bytes, tail_bytes))
		return TC_ACT_SHOT;
#pragma nounroll
	for (int i = 0; i < FRAGMENTS_AT_MOST; i++) {
		__u32 last = c.payload - done <= c.share;

		share = last ? c.payload - done : c.share;
		/* The first fragment is there: only the rest has to go. */
		if (done ? !fill_fragment(skb, headers, share, done - c.share) :
			   bpf_skb_change_tail(skb, headers + share, 0))
			return TC_ACT_SHOT;
		if (!write_fragment(skb, c.header + share,
				    (c.offset + done / 8) |
					    (last && !c.more ? 0 : IP_MORE_FRAGMENTS)))
			return TC_ACT_SHOT;
		if (last)
			return bpf_redirect(ifindex, 0);
		bpf_clone_redirect(skb, ifindex, 0);
		done += share;
	}
	return TC_ACT_SHOT;
}

#endif

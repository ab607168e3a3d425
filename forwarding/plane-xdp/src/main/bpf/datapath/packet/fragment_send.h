/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fragment_send: sends a packet as IPv4 fragments (RFC 791), if it exceeds the MTU and has no DF.
 *
 * in:       the final frame; the MTU; the device
 * out:      its fragments, sent; the action for the last one
 * maps:     fragment_tails
 * verdicts: none; the packet's own verdict is counted
 *
 * Only tc can clone a packet, so XDP hands such packets to it (xdp_to_tc.h). All that follows the first
 * fragment is copied to a map; then the packet itself becomes one fragment after the other. Offloads
 * must have been ended (hooks/tc_gso.h).
 * Writes with helpers only: the kernel copies every packet of a program that writes directly while a
 * socket listens on the device.
 */
#ifndef SLUICE_FRAGMENT_SEND_H
#define SLUICE_FRAGMENT_SEND_H

#include "../../include/csum.h"
#include "../../include/packet.h"
#include "../../include/maps.h"
#include "parse.h"

/* A jumbo frame has at most so many bytes behind the first fragment. A power of two. */
#define FRAG_TAIL_BYTES 8192
#define MAX_FRAGMENTS 16

/*
 * No frame can be cut short of the kernel's transport header. That may lie behind a tunnel's header and the one
 * inside, so a last fragment that is shorter gets padding up to this length.
 */
#define FRAG_PADDED_BYTES 128

struct fragment_tail {
	__u8 bytes[2 * FRAG_TAIL_BYTES];
};
PERCPU_MAP(fragment_tails, struct fragment_tail, 1);

struct frag_plan {
	__u32 header_len;  /* bytes */
	__u32 payload_len; /* bytes of all fragments */
	__u32 frag_payload_len;   /* bytes of each but the last */
	__u32 offset;  /* of the packet, which may be a fragment itself */
	__u32 more;    /* likewise */
};

/* 0: the packet cannot be fragmented. */
static __always_inline bool frag_plan_init(struct frag_plan *layout, struct __sk_buff *skb,
					   __u32 mtu)
{
	struct iphdr ip;
	__u32 bytes;

	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &ip, sizeof(ip)))
		return false;
	layout->header_len = ip.ihl * 4;
	bytes = bpf_ntohs(ip.tot_len);
	layout->offset = bpf_ntohs(ip.frag_off) & IP_OFFSET_BITS;
	layout->more = ip.frag_off & bpf_htons(IP_MORE_FRAGMENTS);
	if (mtu < layout->header_len + 8 || bytes <= layout->header_len)
		return false;
	layout->payload_len = bytes - layout->header_len;
	layout->frag_payload_len = (mtu - layout->header_len) & ~7U;
	return layout->frag_payload_len < layout->payload_len &&
	       layout->payload_len - layout->frag_payload_len <= FRAG_TAIL_BYTES;
}

/* Writes the IP header of the fragment at this place. */
__noinline int frag_write_header(struct __sk_buff *skb, __u32 bytes, __u32 frag_off)
{
	__u16 length = bpf_htons(bytes), offset = bpf_htons(frag_off);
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
__noinline int frag_fill_payload(struct __sk_buff *skb, __u32 header_len, __u32 bytes,
				 __u32 tail_offset)
{
	__u32 zero = 0;
	struct fragment_tail *tail = bpf_map_lookup_elem(&fragment_tails, &zero);
	__u64 length;

	length = verifier_bound_length(bytes, FRAG_TAIL_BYTES);
	if (!tail || !length)
		return 0;
	if (bpf_skb_change_tail(skb, header_len + length, 0) &&
	    (header_len + length >= FRAG_PADDED_BYTES ||
	     bpf_skb_change_tail(skb, FRAG_PADDED_BYTES, 0)))
		return 0;
	return !bpf_skb_store_bytes(skb, header_len,
				    tail->bytes + (tail_offset & (FRAG_TAIL_BYTES - 1)), length, 0);
}

__noinline int frag_send4(struct __sk_buff *skb, __u32 mtu, __u32 ifindex)
{
	__u32 zero = 0, done = 0, frag_payload_len, header_len;
	__u64 tail_bytes;
	struct fragment_tail *tail = bpf_map_lookup_elem(&fragment_tails, &zero);
	struct frag_plan layout = {};

	if (!tail || !frag_plan_init(&layout, skb, mtu))
		return TC_ACT_SHOT;
	header_len = sizeof(struct ethhdr) + layout.header_len;
	tail_bytes = verifier_bound_length(layout.payload_len - layout.frag_payload_len,
					   FRAG_TAIL_BYTES);
	if (!tail_bytes)
		return TC_ACT_SHOT;
	if (bpf_skb_load_bytes(skb, header_len + layout.frag_payload_len, tail->bytes, tail_bytes))
		return TC_ACT_SHOT;
#pragma nounroll
	for (int i = 0; i < MAX_FRAGMENTS; i++) {
		__u32 last = layout.payload_len - done <= layout.frag_payload_len;

		frag_payload_len = last ? layout.payload_len - done : layout.frag_payload_len;
		/* The first fragment is there: only the rest has to go. */
		if (done ? !frag_fill_payload(skb, header_len, frag_payload_len,
					      done - layout.frag_payload_len)
			 : bpf_skb_change_tail(skb, header_len + frag_payload_len, 0))
			return TC_ACT_SHOT;
		if (!frag_write_header(skb, layout.header_len + frag_payload_len,
				       (layout.offset + done / 8) |
					       (last && !layout.more ? 0 : IP_MORE_FRAGMENTS)))
			return TC_ACT_SHOT;
		if (last)
			return bpf_redirect(ifindex, 0);
		bpf_clone_redirect(skb, ifindex, 0);
		done += frag_payload_len;
	}
	return TC_ACT_SHOT;
}

#endif

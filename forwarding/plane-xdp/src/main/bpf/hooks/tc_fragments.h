/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Fragments of IPv4 packets without DF, and of packets that full NAT has made too long: by a header of IPv6
 * (RFC 7915, 4.1), or by the client's address. The director is their source, so it may fragment IPv6, too (RFC 8200, 4.5).
 */
#ifndef SLUICE_TC_FRAGMENTS_H
#define SLUICE_TC_FRAGMENTS_H

#include "../stages/fragment_send.h"
#include "tc_write.h"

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

/* How the packets of a finished frame leave. */
struct departure {
	__u32 ifindex;
	__u32 next;   /* the server whose next hop is to be resolved; 0: the frame has its MAC */
	__u32 mtu;    /* longer ones leave in fragments; 0: none does */
	__u32 tunnel; /* the server whose header they have yet to get, which the MTU leaves room for; 0: none */
	__u32 l4;
	__u32 protocol;
	__u32 bytes;   /* out: of the last packet's frame */
	__u32 wrapped; /* out: and of the tunnel's header that it has got in addition */
};

static __always_inline __u32 checksum_at(struct departure *d)
{
	return d->l4 + (d->protocol == IPPROTO_UDP ? 6 : 16);
}

static __always_inline int leaves_whole(struct departure *d, __u32 frame_bytes)
{
	return !d->mtu || frame_bytes - sizeof(struct ethhdr) <= d->mtu;
}

/* Completes the checksum where the device cannot: over several fragments, or behind our header. 0: that failed. */
__noinline int tc_finish_packet(struct __sk_buff *skb, struct departure *d)
{
	if (!d)
		return 0;
	d->bytes = skb->len;
	if ((leaves_whole(d, d->bytes) && !d->tunnel) || !tc_is_offloaded(skb))
		return 1;
	return d->protocol != IPPROTO_SCTP && tc_end_offload(skb) && tc_complete_checksum(skb, d->l4, checksum_at(d));
}

__noinline int tc_send_finished(struct __sk_buff *skb, struct departure *d)
{
	if (!d)
		return TC_ACT_SHOT;
	if (d->next)
		return tc_neighbour(d->next);
	d->wrapped = skb->len - d->bytes;
	return leaves_whole(d, d->bytes) ? bpf_redirect(d->ifindex, 0) : tc_send_fragments(skb, d->mtu + d->wrapped, d->ifindex);
}

/* Sends one packet: whole, or in fragments. Three calls, as the stack has no room for a function above tc_wrap(). */
static __always_inline int tc_send_packet(struct __sk_buff *skb, struct departure *d)
{
	if (!tc_finish_packet(skb, d) || (d->tunnel && !tc_wrap(skb, d->tunnel, 1)))
		return TC_ACT_SHOT;
	return tc_send_finished(skb, d);
}

#endif

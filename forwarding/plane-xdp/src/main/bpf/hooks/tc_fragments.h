/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Fragments of IPv4 packets without DF, and of packets that full NAT has made too long: by a header of IPv6
 * (RFC 7915, 4.1), or by the client's address. The director is their source, so it may fragment IPv6, too (RFC 8200, 4.5).
 */
#ifndef SLUICE_TC_FRAGMENTS_H
#define SLUICE_TC_FRAGMENTS_H

#include "../datapath/packet/fragment_send.h"
#include "tc_write.h"

struct fragment6_headers {
	struct ipv6hdr ip;
	__u8 next;
	__u8 reserved;
	__u16 offset;
	__u32 id;
};

/* As frag_send4(), for IPv6. A packet with extension headers leaves whole. */
__noinline int frag_send6(struct __sk_buff *skb, __u32 mtu, __u32 ifindex)
{
	__u32 zero = 0, done = 0, frag_payload_len = (mtu - sizeof(struct fragment6_headers)) & ~7U;
	struct fragment_tail *tail = bpf_map_lookup_elem(&fragment_tails, &zero);
	struct fragment6_headers h = {};
	__u64 payload;

	if (!tail || bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &h.ip, sizeof(h.ip)))
		return TC_ACT_SHOT;
	if (h.ip.nexthdr != IPPROTO_TCP && h.ip.nexthdr != IPPROTO_UDP)
		return bpf_redirect(ifindex, 0);
	payload = verifier_bound_length(bpf_ntohs(h.ip.payload_len), sizeof(tail->bytes));
	if (!payload ||
	    bpf_skb_load_bytes(skb, sizeof(struct ethhdr) + sizeof(h.ip), tail->bytes, payload))
		return TC_ACT_SHOT;
	if (frag_payload_len > FRAG_TAIL_BYTES - 8)
		frag_payload_len = FRAG_TAIL_BYTES - 8;
	h.next = h.ip.nexthdr;
	h.ip.nexthdr = IP6_FRAGMENT;
	h.id = bpf_get_prandom_u32();
#pragma nounroll
	for (int i = 0; i < MAX_FRAGMENTS && done < FRAG_TAIL_BYTES;
	     i++, done += frag_payload_len) {
		__u32 more = payload - done > frag_payload_len,
		      bytes = more ? frag_payload_len : payload - done;

		h.ip.payload_len = bpf_htons(bytes + sizeof(h) - sizeof(h.ip));
		h.offset = bpf_htons(done | more);
		if (!frag_fill_payload(skb, sizeof(struct ethhdr) + sizeof(h), bytes, done) ||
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
	return version >> 4 == 6 ? frag_send6(skb, mtu, ifindex) : frag_send4(skb, mtu, ifindex);
}

/* How the packets of a finished frame leave. */
struct tx_params {
	__u32 ifindex;
	__u32 resolve_idx;   /* the server whose next hop is to be resolved; 0: the frame has its MAC */
	__u32 mtu;    /* longer ones leave in fragments; 0: none does */
	__u32 tunnel_idx; /* the server whose header they have yet to get, which the MTU leaves room for; 0: none */
	__u32 l4;
	__u32 protocol;
	__u32 bytes;   /* out: of the last packet's frame */
	__u32 encap_len; /* out: and of the tunnel's header that it has got in addition */
};

static __always_inline __u32 tc_tx_csum_offset(struct tx_params *tx)
{
	return tx->l4 + (tx->protocol == IPPROTO_UDP ? 6 : 16);
}

static __always_inline bool tc_tx_fits_mtu(struct tx_params *tx, __u32 frame_bytes)
{
	return !tx->mtu || frame_bytes - sizeof(struct ethhdr) <= tx->mtu;
}

/* Completes the checksum where the device cannot: over several fragments, or behind our header. 0: that failed. */
__noinline int tc_finish_packet(struct __sk_buff *skb, struct tx_params *tx)
{
	if (!tx)
		return 0;
	tx->bytes = skb->len;
	if ((tc_tx_fits_mtu(tx, tx->bytes) && !tx->tunnel_idx) || !tc_is_offloaded(skb))
		return 1;
	return tx->protocol != IPPROTO_SCTP && tc_end_offload(skb) &&
	       tc_complete_checksum(skb, tx->l4, tc_tx_csum_offset(tx));
}

__noinline int tc_send_finished(struct __sk_buff *skb, struct tx_params *tx)
{
	if (!tx)
		return TC_ACT_SHOT;
	if (tx->resolve_idx)
		return tc_send_via_neighbour(tx->resolve_idx);
	tx->encap_len = skb->len - tx->bytes;
	return tc_tx_fits_mtu(tx, tx->bytes)
		       ? bpf_redirect(tx->ifindex, 0)
		       : tc_send_fragments(skb, tx->mtu + tx->encap_len, tx->ifindex);
}

/* Sends one packet: whole, or in fragments. Three calls, as the stack has no room for a function above tc_encap(). */
static __always_inline int tc_send_packet(struct __sk_buff *skb, struct tx_params *tx)
{
	if (!tc_finish_packet(skb, tx) || (tx->tunnel_idx && !tc_encap(skb, tx->tunnel_idx, 1)))
		return TC_ACT_SHOT;
	return tc_send_finished(skb, tx);
}

#endif

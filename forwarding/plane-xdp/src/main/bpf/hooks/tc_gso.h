/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * A burst is a frame that the device is to divide (UDP_SEGMENT, TSO, GRO). Where its packets have to be fragmented,
 * or each needs a PROXY header or TOA, it is divided here: its data are saved, and the frame becomes one packet after
 * the other.
 */
#ifndef SLUICE_TC_GSO_H
#define SLUICE_TC_GSO_H

#include "../datapath/client_addr/client_addr.h"
#include "tc_fragments.h"

/* The data of one packet: those of a jumbo frame. */
#define MAX_GSO_SEGMENT_BYTES 9216

/*
 * A value of a per-CPU map is smaller than a burst. So part n has the bytes from n * GSO_PART_BYTES on, and reaches into
 * the next part as far as a packet can.
 */
#define GSO_PART_BYTES 16384
#define GSO_PARTS 4

/* UDP_MAX_SEGMENTS. A client of TCP sends what is beyond it again. */
#define MAX_GSO_SEGMENTS 128

struct gso_payload {
	__u8 bytes[GSO_PART_BYTES + MAX_GSO_SEGMENT_BYTES];
};

/* part -> a processor has one frame at a time. */
PERCPU_MAP(moved, struct gso_payload, GSO_PARTS);

struct gso_state {
	__u8 headers[512]; /* what all its packets begin with, the client's address included */
	__u32 header_len;	   /* so many bytes */
	__u32 gso_size;	   /* of each packet's data but the last one's */
	__u32 payload_len;	   /* of all data */
	__u32 template_payload_len;	   /* of them by the length in `headers` */
	__u32 fin;
	struct tx_params tx; /* of tc_send_oversized(), whose callers have no stack left */
	__u8 move_buffer[MAX_GSO_SEGMENT_BYTES]; /* what makes room for the address: apart from `moved`, which has the data by then */
};

/* 0 -> likewise. */
PERCPU_MAP(bursts, struct gso_state, 1);

static __always_inline struct gso_state *gso_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&bursts, &zero);
}

/* Saves the data of a burst; 0: it could not be. */
__noinline int tc_gso_save(struct __sk_buff *skb, struct tx_params *tx)
{
	struct gso_state *gso = gso_scratch();
	struct tcphdr tcp = {};
	__u32 header_len;

	if (!tx || !gso)
		return 0;
	if (tx->protocol != IPPROTO_UDP &&
	    (tx->protocol != IPPROTO_TCP || bpf_skb_load_bytes(skb, tx->l4, &tcp, sizeof(tcp))))
		return 0;
	header_len = tx->l4 + (tx->protocol == IPPROTO_UDP ? sizeof(struct udphdr) : tcp.doff * 4);
	gso->header_len = header_len;
	gso->gso_size = skb->gso_size;
	gso->payload_len = skb->len - header_len;
	gso->fin = tcp.fin;
#pragma nounroll
	for (__u32 i = 0; i < GSO_PARTS && i * GSO_PART_BYTES < gso->payload_len; i++) {
		__u32 part = i, remaining = gso->payload_len - i * GSO_PART_BYTES;
		struct gso_payload *payload = bpf_map_lookup_elem(&moved, &part);
		__u64 length = verifier_bound_length(
			remaining < sizeof(*payload) ? remaining : sizeof(*payload),
			sizeof(*payload));

		if (!payload || !length ||
		    bpf_skb_load_bytes(skb, header_len + i * GSO_PART_BYTES, payload->bytes,
				       length))
			return 0;
	}
	return gso->gso_size <= MAX_GSO_SEGMENT_BYTES;
}

/* Writes lengths and numbers of the packet with these data, and the sum of its pseudo header. 0: it is cut off. */
__noinline int tc_gso_patch_headers(struct __sk_buff *skb, struct tx_params *tx, __u32 done,
				    __u32 bytes)
{
	struct gso_state *gso = gso_scratch();
	void *data = (void *)(long)skb->data, *end = (void *)(long)skb->data_end;
	struct tcphdr *tcp;
	struct udphdr *udp;
	struct iphdr *ip;
	__u16 length, sum, id;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	if (!tx || !gso)
		return 0;
	ip = data + sizeof(struct ethhdr);
	udp = data + (tx->l4 & 0x1ff);
	tcp = (void *)udp;
	if ((void *)(ip + 1) > end || (void *)(udp + 1) > end)
		return 0;
	if (ip->version == 4) {
		id = bpf_htons(bpf_ntohs(ip->id) + done / gso->gso_size);
		ip->check = csum_replace2(ip->check, ip->id, id);
		ip->id = id;
	}
	length = bpf_htons(gso->header_len - tx->l4 + bytes);
	sum = csum_fold16(ip_set_payload_length(ip, end, gso->template_payload_len, bytes) +
			  length + bpf_htons(tx->protocol));
	if (tx->protocol == IPPROTO_UDP) {
		udp->len = length;
		udp->check = sum;
		return 1;
	}
	if ((void *)(tcp + 1) > end)
		return 0;
	tcp_add_to_field(&tcp->seq, done, 0);
	/* As tcp_gso_segment(). */
	tcp->cwr &= !done;
	tcp->psh &= done + bytes == gso->payload_len;
	tcp->fin = gso->fin && done + bytes == gso->payload_len;
	tcp->check = sum;
	return 1;
}

/* Turns the frame into the packet whose data begin at `done`; 0: it could not be. */
__noinline int tc_gso_build_segment(struct __sk_buff *skb, struct tx_params *tx, __u32 done)
{
	struct gso_state *gso = gso_scratch();
	__u32 part = done / GSO_PART_BYTES;
	struct gso_payload *payload = bpf_map_lookup_elem(&moved, &part);
	__u64 header_len, bytes;

	if (!tx || !gso || !payload)
		return 0;
	header_len = verifier_bound_length(gso->header_len, sizeof(gso->headers));
	bytes = verifier_bound_length(
		gso->payload_len - done < gso->gso_size ? gso->payload_len - done : gso->gso_size,
		MAX_GSO_SEGMENT_BYTES);
	if (!header_len || !bytes ||
	    bpf_skb_change_tail(skb, tx->encap_len + header_len + bytes, 0))
		return 0;
	/* The last packet's tunnel header has to go: the kernel doubles the buffer whenever it needs room in front. */
	if (tx->encap_len && bpf_skb_adjust_room(skb, -(int)tx->encap_len, BPF_ADJ_ROOM_MAC, 0))
		return 0;
	if (bpf_skb_store_bytes(skb, 0, gso->headers, header_len, 0) ||
	    bpf_skb_store_bytes(skb, header_len, payload->bytes + (done & (GSO_PART_BYTES - 1)),
				bytes, 0) ||
	    !tc_gso_patch_headers(skb, tx, done, bytes))
		return 0;
	return tc_is_offloaded(skb) || tc_complete_checksum(skb, tx->l4, tc_tx_csum_offset(tx));
}

/* Sends the saved data, each packet behind the first `headers` bytes that the frame has now. */
static __always_inline int tc_gso_send(struct __sk_buff *skb, struct tx_params *tx, __u32 headers)
{
	struct gso_state *gso = gso_scratch();
	__u64 header_len = verifier_bound_length(headers, sizeof(gso->headers));
	__u32 done = 0;

	if (!gso || !header_len || bpf_skb_load_bytes(skb, 0, gso->headers, header_len))
		return TC_ACT_SHOT;
	gso->header_len = header_len;
	gso->template_payload_len = skb->len - header_len;
#pragma nounroll
	for (int i = 0; i < MAX_GSO_SEGMENTS; i++) {
		int action =
			tc_gso_build_segment(skb, tx, done) ? tc_send_packet(skb, tx) : TC_ACT_SHOT;

		done += gso->gso_size;
		/* A copy cannot wait for a next hop that is not resolved yet. */
		if (action != TC_ACT_REDIRECT || done >= gso->payload_len || tx->resolve_idx)
			return action;
		bpf_clone_redirect(skb, tx->ifindex, 0);
	}
	return TC_ACT_SHOT;
}

/* Sends a frame that exceeds the MTU as ip_finish_output_gso() does: divided first, then in fragments. */
static __always_inline int tc_send_frame(struct __sk_buff *skb, struct tx_params *tx)
{
	struct gso_state *gso = gso_scratch();

	if (!skb->gso_size)
		return tc_send_packet(skb, tx);
	return gso && tc_gso_save(skb, tx) ? tc_gso_send(skb, tx, gso->header_len) : TC_ACT_SHOT;
}

/* The same for IPv4, whose header says the rest. */
__noinline int tc_send_oversized(struct __sk_buff *skb, __u32 mtu, __u32 ifindex, __u32 tunnel_idx)
{
	struct gso_state *gso = gso_scratch();
	struct iphdr *ip = (void *)(long)skb->data + sizeof(struct ethhdr);

	if (!gso || (void *)(ip + 1) > (void *)(long)skb->data_end)
		return TC_ACT_SHOT;
	gso->tx = (struct tx_params){
		.ifindex = ifindex,
		.mtu = mtu,
		.tunnel_idx = tunnel_idx,
		.l4 = sizeof(struct ethhdr) + ip->ihl * 4,
		.protocol = ip->protocol,
	};
	return tc_send_frame(skb, &gso->tx);
}

static __always_inline struct tx_params tc_fnat_tx_params(struct fnat_request *fnat, __u32 mtu)
{
	return (struct tx_params){ .ifindex = fnat->ifindex,
				   .resolve_idx = fnat->resolve_idx,
				   .mtu = mtu,
				   .l4 = fnat->l4,
				   .protocol = fnat->protocol };
}

/* Sends a finished request of full NAT to its server: whole, or in fragments of at most `mtu` bytes. */
__noinline int tc_fnat_send(struct __sk_buff *skb, struct fnat_request *fnat, __u32 mtu)
{
	struct tx_params tx;

	if (!fnat)
		return TC_ACT_SHOT;
	if (!mtu)
		return fnat->resolve_idx ? tc_send_via_neighbour(fnat->resolve_idx)
					 : bpf_redirect(fnat->ifindex, 0);
	tx = tc_fnat_tx_params(fnat, mtu);
	return tc_send_frame(skb, &tx);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * A burst is a frame that the device is to divide (UDP_SEGMENT, TSO, GRO). Where each datagram needs a PROXY header,
 * or each segment TOA, it is divided here: its data are saved, and the frame becomes one packet after the other.
 */
#ifndef SLUICE_TC_BURST_H
#define SLUICE_TC_BURST_H

#include "tc_fragments.h"

/* The data of one packet: those of a jumbo frame. */
#define DATA_SPACE 9216

/*
 * A value of a per-CPU map is smaller than a burst. So part n has the bytes from n * PART_STEP on, and reaches into
 * the next part as far as a packet can.
 */
#define PART_STEP 16384
#define PARTS 4

/* UDP_MAX_SEGMENTS. A client of TCP sends what is beyond it again. */
#define BURST_AT_MOST 128

struct moved_data {
	__u8 bytes[PART_STEP + DATA_SPACE];
};

/* part -> a processor has one frame at a time. */
PERCPU_MAP(moved, struct moved_data, PARTS);

struct burst {
	__u8 headers[512]; /* what all its packets begin with, the client's address included */
	__u32 front;	   /* so many bytes */
	__u32 size;	   /* of each packet's data but the last one's */
	__u32 bytes;	   /* of all data */
	__u32 fin;
	__u8 shifted[DATA_SPACE]; /* what makes room for the address: apart from `moved`, which has the data by then */
};

/* 0 -> likewise. */
PERCPU_MAP(bursts, struct burst, 1);

static __always_inline struct burst *burst_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&bursts, &first);
}

/* Saves the data of a burst; 0: it could not be. */
__noinline int tc_save_burst(struct __sk_buff *skb, struct outgoing *o)
{
	struct burst *b = burst_space();

	if (!o || !b)
		return 0;
	b->size = skb->gso_size;
	b->bytes = o->ip_bytes - o->headers;
	b->fin = o->event == EV_FIN;
#pragma nounroll
	for (__u32 i = 0; i < PARTS && i * PART_STEP < b->bytes; i++) {
		__u32 part = i, left = b->bytes - i * PART_STEP;
		struct moved_data *m = bpf_map_lookup_elem(&moved, &part);
		__u64 length = length_within(left < sizeof(*m) ? left : sizeof(*m), sizeof(*m));

		if (!m || !length || bpf_skb_load_bytes(skb, o->l3 + o->headers + i * PART_STEP, m->bytes, length))
			return 0;
	}
	return b->size <= DATA_SPACE;
}

/* Writes lengths and numbers of the packet with these data, and the sum of its pseudo header. 0: it is cut off. */
__noinline int tc_number_packet(struct __sk_buff *skb, struct outgoing *o, __u32 done, __u32 bytes)
{
	struct burst *b = burst_space();
	void *data = (void *)(long)skb->data, *end = (void *)(long)skb->data_end;
	struct tcphdr *tcp;
	struct udphdr *udp;
	struct iphdr *ip;
	__u16 length, sum, id;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	if (!o || !b)
		return 0;
	ip = data + (o->l3 & 0x1f);
	udp = data + (o->l4 & 0x1ff);
	tcp = (void *)udp;
	if ((void *)(ip + 1) > end || (void *)(udp + 1) > end)
		return 0;
	if (ip->version == 4) {
		id = bpf_htons(bpf_ntohs(ip->id) + done / b->size);
		ip->check = csum_replace2(ip->check, ip->id, id);
		ip->id = id;
	}
	length = bpf_htons(b->front - o->l4 + bytes);
	sum = in_16_bits(change_length(ip, end, 0, bytes) + length + bpf_htons(o->protocol));
	if (o->protocol == IPPROTO_UDP) {
		udp->len = length;
		udp->check = sum;
		return 1;
	}
	if ((void *)(tcp + 1) > end)
		return 0;
	add_to(&tcp->seq, done, 0);
	tcp->fin = b->fin && done + bytes == b->bytes;
	tcp->check = sum;
	return 1;
}

/* Turns the frame into the packet whose data begin at `done`, and returns the action that sends it. */
__noinline int tc_send_packet_of_burst(struct __sk_buff *skb, struct outgoing *o, __u32 done)
{
	struct burst *b = burst_space();
	__u32 part = done / PART_STEP;
	struct moved_data *m = bpf_map_lookup_elem(&moved, &part);
	__u64 front, bytes;

	if (!o || !b || !m)
		return TC_ACT_SHOT;
	front = length_within(b->front, sizeof(b->headers));
	bytes = length_within(b->bytes - done < b->size ? b->bytes - done : b->size, DATA_SPACE);
	if (!front || !bytes || bpf_skb_change_tail(skb, front + bytes, 0) ||
	    bpf_skb_store_bytes(skb, 0, b->headers, front, 0) ||
	    bpf_skb_store_bytes(skb, front, m->bytes + (done & (PART_STEP - 1)), bytes, 0) ||
	    !tc_number_packet(skb, o, done, bytes))
		return TC_ACT_SHOT;
	if (!tc_is_offloaded(skb, place_of_checksum(o)) && !tc_complete_checksum(skb, o->l4, place_of_checksum(o)))
		return TC_ACT_SHOT;
	return tc_send_request(skb, o, fragment_size(o, o->headers + bytes));
}

/* Sends the saved data, behind the headers that are all that the frame has now. */
static __always_inline int tc_send_burst(struct __sk_buff *skb, struct outgoing *o)
{
	struct burst *b = burst_space();
	__u64 front = length_within(skb->len, sizeof(b->headers));
	__u32 done = 0;

	if (!b || !front || bpf_skb_load_bytes(skb, 0, b->headers, front))
		return TC_ACT_SHOT;
	b->front = front;
#pragma nounroll
	for (int i = 0; i < BURST_AT_MOST; i++) {
		int action = tc_send_packet_of_burst(skb, o, done);

		done += b->size;
		/* A copy cannot wait for a next hop that is not resolved yet. */
		if (action != TC_ACT_REDIRECT || done >= b->bytes || o->next)
			return action;
		bpf_clone_redirect(skb, o->ifindex, 0);
	}
	return TC_ACT_SHOT;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * A burst is a frame that the device is to divide (UDP_SEGMENT, TSO, GRO). Where its packets have to be fragmented,
 * or each needs a PROXY header or TOA, it is divided here: its data are saved, and the frame becomes one packet after
 * the other.
 */
#ifndef SLUICE_TC_BURST_H
#define SLUICE_TC_BURST_H

#include "../stages/client_address.h"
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
	__u32 counted;	   /* of them by the length in `headers` */
	__u32 fin;
	struct departure departure; /* of tc_send_too_long(), whose callers have no stack left */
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
__noinline int tc_save_burst(struct __sk_buff *skb, struct departure *d)
{
	struct burst *b = burst_space();
	struct tcphdr tcp = {};
	__u32 front;

	if (!d || !b)
		return 0;
	if (d->protocol != IPPROTO_UDP && (d->protocol != IPPROTO_TCP || bpf_skb_load_bytes(skb, d->l4, &tcp, sizeof(tcp))))
		return 0;
	front = d->l4 + (d->protocol == IPPROTO_UDP ? sizeof(struct udphdr) : tcp.doff * 4);
	b->front = front;
	b->size = skb->gso_size;
	b->bytes = skb->len - front;
	b->fin = tcp.fin;
#pragma nounroll
	for (__u32 i = 0; i < PARTS && i * PART_STEP < b->bytes; i++) {
		__u32 part = i, left = b->bytes - i * PART_STEP;
		struct moved_data *m = bpf_map_lookup_elem(&moved, &part);
		__u64 length = length_within(left < sizeof(*m) ? left : sizeof(*m), sizeof(*m));

		if (!m || !length || bpf_skb_load_bytes(skb, front + i * PART_STEP, m->bytes, length))
			return 0;
	}
	return b->size <= DATA_SPACE;
}

/* Writes lengths and numbers of the packet with these data, and the sum of its pseudo header. 0: it is cut off. */
__noinline int tc_number_packet(struct __sk_buff *skb, struct departure *d, __u32 done, __u32 bytes)
{
	struct burst *b = burst_space();
	void *data = (void *)(long)skb->data, *end = (void *)(long)skb->data_end;
	struct tcphdr *tcp;
	struct udphdr *udp;
	struct iphdr *ip;
	__u16 length, sum, id;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	if (!d || !b)
		return 0;
	ip = data + sizeof(struct ethhdr);
	udp = data + (d->l4 & 0x1ff);
	tcp = (void *)udp;
	if ((void *)(ip + 1) > end || (void *)(udp + 1) > end)
		return 0;
	if (ip->version == 4) {
		id = bpf_htons(bpf_ntohs(ip->id) + done / b->size);
		ip->check = csum_replace2(ip->check, ip->id, id);
		ip->id = id;
	}
	length = bpf_htons(b->front - d->l4 + bytes);
	sum = in_16_bits(change_length(ip, end, b->counted, bytes) + length + bpf_htons(d->protocol));
	if (d->protocol == IPPROTO_UDP) {
		udp->len = length;
		udp->check = sum;
		return 1;
	}
	if ((void *)(tcp + 1) > end)
		return 0;
	add_to(&tcp->seq, done, 0);
	/* As tcp_gso_segment(). */
	tcp->cwr &= !done;
	tcp->psh &= done + bytes == b->bytes;
	tcp->fin = b->fin && done + bytes == b->bytes;
	tcp->check = sum;
	return 1;
}

/* Turns the frame into the packet whose data begin at `done`; 0: it could not be. */
__noinline int tc_make_packet_of_burst(struct __sk_buff *skb, struct departure *d, __u32 done)
{
	struct burst *b = burst_space();
	__u32 part = done / PART_STEP;
	struct moved_data *m = bpf_map_lookup_elem(&moved, &part);
	__u64 front, bytes;

	if (!d || !b || !m)
		return 0;
	front = length_within(b->front, sizeof(b->headers));
	bytes = length_within(b->bytes - done < b->size ? b->bytes - done : b->size, DATA_SPACE);
	if (!front || !bytes || bpf_skb_change_tail(skb, d->wrapped + front + bytes, 0))
		return 0;
	/* The last packet's tunnel header has to go: the kernel doubles the buffer whenever it needs room in front. */
	if (d->wrapped && bpf_skb_adjust_room(skb, -(int)d->wrapped, BPF_ADJ_ROOM_MAC, 0))
		return 0;
	if (bpf_skb_store_bytes(skb, 0, b->headers, front, 0) ||
	    bpf_skb_store_bytes(skb, front, m->bytes + (done & (PART_STEP - 1)), bytes, 0) ||
	    !tc_number_packet(skb, d, done, bytes))
		return 0;
	return tc_is_offloaded(skb) || tc_complete_checksum(skb, d->l4, checksum_at(d));
}

/* Sends the saved data, each packet behind the first `headers` bytes that the frame has now. */
static __always_inline int tc_send_burst(struct __sk_buff *skb, struct departure *d, __u32 headers)
{
	struct burst *b = burst_space();
	__u64 front = length_within(headers, sizeof(b->headers));
	__u32 done = 0;

	if (!b || !front || bpf_skb_load_bytes(skb, 0, b->headers, front))
		return TC_ACT_SHOT;
	b->front = front;
	b->counted = skb->len - front;
#pragma nounroll
	for (int i = 0; i < BURST_AT_MOST; i++) {
		int action = tc_make_packet_of_burst(skb, d, done) ? tc_send_packet(skb, d) : TC_ACT_SHOT;

		done += b->size;
		/* A copy cannot wait for a next hop that is not resolved yet. */
		if (action != TC_ACT_REDIRECT || done >= b->bytes || d->next)
			return action;
		bpf_clone_redirect(skb, d->ifindex, 0);
	}
	return TC_ACT_SHOT;
}

/* Sends a frame that exceeds the MTU as ip_finish_output_gso() does: divided first, then in fragments. */
static __always_inline int tc_send_frame(struct __sk_buff *skb, struct departure *d)
{
	struct burst *b = burst_space();

	if (!skb->gso_size)
		return tc_send_packet(skb, d);
	return b && tc_save_burst(skb, d) ? tc_send_burst(skb, d, b->front) : TC_ACT_SHOT;
}

/* The same for IPv4, whose header says the rest. */
__noinline int tc_send_too_long(struct __sk_buff *skb, __u32 mtu, __u32 ifindex, __u32 tunnel)
{
	struct burst *b = burst_space();
	struct iphdr *ip = (void *)(long)skb->data + sizeof(struct ethhdr);

	if (!b || (void *)(ip + 1) > (void *)(long)skb->data_end)
		return TC_ACT_SHOT;
	b->departure = (struct departure){
		.ifindex = ifindex,
		.mtu = mtu,
		.tunnel = tunnel,
		.l4 = sizeof(struct ethhdr) + ip->ihl * 4,
		.protocol = ip->protocol,
	};
	return tc_send_frame(skb, &b->departure);
}

static __always_inline struct departure departure_of(struct outgoing *o, __u32 mtu)
{
	return (struct departure){ .ifindex = o->ifindex, .next = o->next, .mtu = mtu, .l4 = o->l4, .protocol = o->protocol };
}

/* Sends a finished request of full NAT to its server: whole, or in fragments of at most `mtu` bytes. */
__noinline int tc_send_request(struct __sk_buff *skb, struct outgoing *o, __u32 mtu)
{
	struct departure d;

	if (!o)
		return TC_ACT_SHOT;
	if (!mtu)
		return o->next ? tc_neighbour(o->next) : bpf_redirect(o->ifindex, 0);
	d = departure_of(o, mtu);
	return tc_send_frame(skb, &d);
}

#endif

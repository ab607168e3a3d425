/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * packet_generator: the packet generator of the benchmarks.
 *
 * A benchmark measures a BPF program, the "candidate", with the kernel's test run (BPF_PROG_TEST_RUN), which runs a
 * program many times on one buffer. The kernel does not restore the buffer between two repetitions, and a single
 * unchanged packet would only ever touch one connection entry. Therefore the program `sender` (reference.bpf.c,
 * reference_tc.bpf.c) first calls plan_write_frame() and then tail-calls the candidate. plan_write_frame() copies a
 * template frame into the buffer and gives it the address and port of the next simulated client.
 *
 * struct plan describes the traffic to generate. A "flow" is the number of a simulated client, from which its address
 * and port are computed.
 */
#ifndef SLUICE_PACKET_GENERATOR_H
#define SLUICE_PACKET_GENERATOR_H

#include <linux/if_ether.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

/* Frame sizes in 8-byte words: the minimum for IPv4, the minimum for IPv6, and the maximum. */
#define FRAME4_WORDS 8
#define FRAME6_WORDS 10
#define FRAME_WORDS 12

/*
 * Byte offsets in the frame of the source address, the destination address and the ports. For IPv6 they point at the
 * last four bytes of an address, which are the only ones that the generator varies.
 */
#define SOURCE4_OFFSET 26
#define DESTINATION4_OFFSET 30
#define PORTS4_OFFSET 34
#define SOURCE6_OFFSET 34
#define DESTINATION6_OFFSET 50
#define PORTS6_OFFSET 54

/* PacketSender.java writes struct plan. It gets all constants and offsets of this file from ./dev layout. */
/* A value of plan.tunnel: the candidate replaces the packet with a response of another length, such as a SYN-ACK. */
#define PLAN_REPLACED 2
/*
 * Values of plan.replies for IPv4 with full NAT, where only the candidate knows the source port that the server sees.
 * PLAN_RECORDS sends requests and records their addresses and ports after the candidate has rewritten them.
 * PLAN_REPLIES sends the server's replies to the recorded requests.
 */
#define PLAN_RECORDS 2
#define PLAN_REPLIES 3
/*
 * A value of plan.sequential: generates complete short TCP connections of SHORT_PACKETS packets each. plan.next then
 * counts packets instead of clients.
 */
#define PLAN_SHORT 2

#define SHORT_PACKETS 6
/*
 * The number of other clients that start between two packets of one short connection. This keeps 2,050 connections
 * open.
 */
#define SHORT_LAG 410

/* The traffic to generate, and the generator's state. */
struct plan {
	/* The number of clients minus 1. The number is a power of two. */
	__u32 mask;
	/* 0 picks clients at random, 1 picks them in order, and PLAN_SHORT generates short connections. */
	__u32 sequential;
	/*
	 * With `sequential`, the next flow, which the generator increments. Otherwise the first flow of the random
	 * range.
	 */
	__u32 next;
	/* The state of the xorshift random number generator. */
	__u32 random;
	/* The last four bytes of the first client's address, in host byte order. */
	__u32 client;
	/* The last four bytes of the first VIP, in host byte order. */
	__u32 service;
	/* The number of consecutive VIPs minus 1. The number is a power of two. */
	__u32 services;
	/* Nonzero if the template frame is IPv6. */
	__u32 ipv6;
	/* 0 generates requests, and 1 generates replies to the clients. See also PLAN_RECORDS and PLAN_REPLIES. */
	__u32 replies;
	/* 1 if the candidate adds a tunnel header, which the sender then removes again. See also PLAN_REPLACED. */
	__u32 tunnel;
	/* The length of the template frame, in bytes. */
	__u32 bytes;
	/* The target of the atomic addition in plan_write_frame(). Its value has no meaning. */
	__u32 pause;
	/* The ifindex to which the programs r1_swap, r1_room and again redirect. */
	__u32 device;
	/* How the clients' addresses and ports are chosen: an enum client_distribution. */
	__u32 distribution;
	/* The template frame. */
	__u64 frame[FRAME_WORDS];
	/* If nonzero, the remaining repetitions of the test run send nothing. */
	__u32 stopped;
	/*
	 * With PLAN_RECORDS: 1 + the flow of the rewritten request that is still in the buffer, or 0 if there is none.
	 */
	__u32 unrecorded;
	/* The number of packets generated so far. */
	__u64 sent;
};
volatile struct plan plan SEC(".data.plan");

/* Bytes 26 to 41 of an IPv4 TCP frame. All fields are in network byte order. */
struct frame_tuple {
	/* The source address. */
	__u32 source;
	/* The destination address. */
	__u32 destination;
	/* The TCP source port. */
	__u16 source_port;
	/* The TCP destination port. */
	__u16 destination_port;
	/* The TCP sequence number. */
	__u32 sequence;
};

/* Maps a flow to its last recorded request (PLAN_RECORDS). */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__uint(map_flags, BPF_F_MMAPABLE);
	__type(key, __u32);
	__type(value, struct frame_tuple);
} recorded SEC(".maps");

/*
 * Patterns of client addresses and ports. The regular patterns imitate clients behind a gateway, in a load test or in
 * an office.
 */
enum client_distribution {
	/* Each client has its own address, and a pseudorandom port. */
	CLIENTS_SCATTERED = 0,
	/* There are few addresses, and each uses 16,384 consecutive ports. */
	CLIENTS_PORTS = 1,
	/* Each client has its own address, and all use the same port. */
	CLIENTS_ADDRESSES = 2,
	/* All clients are in one /24, and each address uses consecutive ports. */
	CLIENTS_NETWORK = 3,
	/* Both address and port are pseudorandom. */
	CLIENTS_RANDOM = 4,
};

/* Returns the flow of the next packet, and advances the counter or the random number generator. */
static __always_inline __u32 plan_next_flow(void)
{
	__u32 r = plan.random;

	if (plan.sequential) {
		r = plan.next;
		plan.next = r + 1;
		if (plan.sequential == PLAN_SHORT)
			r = r / SHORT_PACKETS - r % SHORT_PACKETS * SHORT_LAG;
		return r & plan.mask;
	}
	r ^= r << 13;
	r ^= r >> 17;
	r ^= r << 5;
	plan.random = r;
	return (r & plan.mask) + plan.next;
}

/* With PLAN_SHORT, writes the TCP flags of the packet that plan_next_flow() has just counted. */
static __always_inline void plan_write_short_flags(__u8 *tcp)
{
	/* One byte per packet, lowest first: SYN, ACK, request (PSH and ACK), ACK, FIN, ACK. */
	__u64 flags = 0x101110181002;

	if (plan.sequential == PLAN_SHORT)
		tcp[13] = flags >> (plan.next - 1) % SHORT_PACKETS * 8;
}

/*
 * Returns the flow's client port, in network byte order. By default the port is a hash of the flow, one of 32,768
 * values. Consecutive ports would put the connections into the table in a regular order.
 */
static __always_inline __u16 plan_client_port(__u32 flow)
{
	switch (plan.distribution) {
	case CLIENTS_PORTS:
		return bpf_htons(1024 + (flow & 16383));
	case CLIENTS_ADDRESSES:
		return bpf_htons(40000);
	case CLIENTS_NETWORK:
		return bpf_htons(1024 + (flow >> 8));
	default:
		return bpf_htons(32768 | flow * 0x9e3779b1U >> 17);
	}
}

/* Returns the last four bytes of the flow's client address, in network byte order. */
static __always_inline __u32 plan_client_address(__u32 flow)
{
	if (plan.distribution == CLIENTS_PORTS)
		flow >>= 14;
	else if (plan.distribution == CLIENTS_NETWORK)
		flow &= 255;
	else if (plan.distribution == CLIENTS_RANDOM)
		flow *= 0x85ebca6bU;
	return bpf_htonl(plan.client + flow);
}

/*
 * Stores the addresses, ports and sequence number of the request that the candidate has rewritten and left in the
 * buffer.
 */
static __always_inline void plan_record_request(struct frame_tuple *in_frame)
{
	__u32 flow = plan.unrecorded - 1;
	struct frame_tuple *request = bpf_map_lookup_elem(&recorded, &flow);

	if (request)
		*request = *in_frame;
	plan.unrecorded = 0;
}

/*
 * Turns the frame into the server's reply to the flow's recorded request. The acknowledgment number in the template
 * frame is relative to the request's sequence number.
 */
static __always_inline void plan_write_reply(struct frame_tuple *in_frame, __u32 flow)
{
	struct frame_tuple *request = bpf_map_lookup_elem(&recorded, &flow);
	__u32 *acknowledged = (__u32 *)(in_frame + 1);

	if (!request)
		return;
	in_frame->source = request->destination;
	in_frame->destination = request->source;
	in_frame->source_port = request->destination_port;
	in_frame->destination_port = request->source_port;
	*acknowledged = bpf_htonl(bpf_ntohl(*acknowledged) + bpf_ntohl(request->sequence));
}

/*
 * Overwrites the buffer with the next packet. Returns true if the candidate should run. Returns false if the buffer is
 * too short, the plan is stopped, or this repetition only recorded the previous request.
 *
 * The final atomic addition drains the CPU's store buffer. A packet from a real driver is not in the store buffer
 * either, and a candidate that loads a word of which one half has just been written would stall.
 */
static __always_inline bool plan_write_frame(void *data, void *end)
{
	__u32 flow, client, vip;
	__u64 *to = data;

	if (plan.stopped || (void *)(to + FRAME4_WORDS) > end)
		return false;
	if (plan.unrecorded) {
		plan_record_request(data + SOURCE4_OFFSET);
		return false;
	}
	flow = plan_next_flow();
	client = plan_client_address(flow);
	vip = bpf_htonl(plan.service + (flow & plan.services));
#pragma unroll
	for (int i = 0; i < FRAME_WORDS; i++)
		if (i < FRAME4_WORDS || (void *)(to + i + 1) <= end)
			to[i] = plan.frame[i];
	if (plan.ipv6) {
		if ((void *)(to + FRAME6_WORDS) > end)
			return false;
		if (plan.replies) {
			*(__u32 *)(data + DESTINATION6_OFFSET) = client;
			*(__u16 *)(data + PORTS6_OFFSET + 2) = plan_client_port(flow);
		} else {
			*(__u32 *)(data + SOURCE6_OFFSET) = client;
			*(__u32 *)(data + DESTINATION6_OFFSET) = vip;
			*(__u16 *)(data + PORTS6_OFFSET) = plan_client_port(flow);
			plan_write_short_flags(data + PORTS6_OFFSET);
		}
	} else if (plan.replies == PLAN_REPLIES) {
		plan_write_reply(data + SOURCE4_OFFSET, flow);
	} else if (plan.replies == 1) {
		*(__u32 *)(data + DESTINATION4_OFFSET) = client;
		*(__u16 *)(data + PORTS4_OFFSET + 2) = plan_client_port(flow);
	} else {
		*(__u32 *)(data + SOURCE4_OFFSET) = client;
		*(__u32 *)(data + DESTINATION4_OFFSET) = vip;
		*(__u16 *)(data + PORTS4_OFFSET) = plan_client_port(flow);
		plan_write_short_flags(data + PORTS4_OFFSET);
		if (plan.replies == PLAN_RECORDS)
			plan.unrecorded = flow + 1;
	}
	plan.sent++;
	__sync_fetch_and_add(&plan.pause, 1);
	return true;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The senders of the benchmarks write this into the packet before they call a candidate. A repeated test-run
 * does not reset the packet, and one packet alone would visit one connection.
 */
#ifndef SLUICE_PLAN_H
#define SLUICE_PLAN_H

#include <linux/if_ether.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#define FRAME4_WORDS 8
#define FRAME6_WORDS 10
#define FRAME_WORDS 12

/*
 * Offsets in the frame: the last four bytes of the client's and of the virtual address, and the ports.
 */
#define SOURCE4_OFFSET 26
#define DESTINATION4_OFFSET 30
#define PORTS4_OFFSET 34
#define SOURCE6_OFFSET 34
#define DESTINATION6_OFFSET 50
#define PORTS6_OFFSET 54

/* Written by PacketSender.java, which gets all numbers of this file from ./dev layout. */
/* In `tunnel`: the candidate puts an answer of another length in the packet's place. */
#define PLAN_REPLACED 2
/* In `replies`, for IPv4 with full NAT: requests whose ends are recorded as their server sees them; its replies. */
#define PLAN_RECORDS 2
#define PLAN_REPLIES 3
/* In `sequential`: whole short connections, whose packets `next` counts. */
#define PLAN_SHORT 2

#define SHORT_PACKETS 6
/* So many other clients begin between two packets of one: 2,050 connections are open. */
#define SHORT_LAG 410

struct plan {
	__u32 mask; /* clients - 1 */
	__u32 sequential; /* else at random */
	__u32 next;
	__u32 random;
	__u32 client; /* the first one's last four bytes, in host order */
	__u32 service; /* the same of the first virtual address */
	__u32 services; /* how many of them, less one */
	__u32 ipv6;
	__u32 replies; /* packets go to the client */
	__u32 tunnel; /* the candidate puts a header in front */
	__u32 bytes; /* of the frame */
	__u32 pause;
	__u32 device; /* where r1_swap sends */
	__u32 distribution; /* who the clients are: enum client_distribution */
	__u64 frame[FRAME_WORDS];
	__u32 stopped; /* the rest of the run sends nothing */
	__u32 unrecorded; /* the flow of the request that the frame still holds, plus 1 */
	__u64 sent;
};
volatile struct plan plan SEC(".data.plan");

/* Bytes 26 to 41 of a frame with IPv4 and TCP. */
struct frame_tuple {
	__u32 source;
	__u32 destination;
	__u16 source_port;
	__u16 destination_port;
	__u32 sequence;
};

/* flow -> its last recorded request. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__uint(map_flags, BPF_F_MMAPABLE);
	__type(key, __u32);
	__type(value, struct frame_tuple);
} recorded SEC(".maps");

/* Clients that are not strewn, as they come from a gateway, a load test, or an office. */
enum client_distribution {
	CLIENTS_SCATTERED = 0, /* each address once, with any port */
	CLIENTS_PORTS = 1, /* few addresses, 16,384 ports of each, one after the other */
	CLIENTS_ADDRESSES = 2, /* each address once, all with the same port */
	CLIENTS_NETWORK = 3, /* one /24, with one port after the other */
	CLIENTS_RANDOM = 4, /* any address, any port */
};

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

/* The flags of the packet that plan_next_flow() has counted. */
static __always_inline void plan_write_short_flags(__u8 *tcp)
{
	__u64 flags = 0x101110181002; /* from the lowest byte: SYN, ACK, request, ACK, FIN, ACK */

	if (plan.sequential == PLAN_SHORT)
		tcp[13] = flags >> (plan.next - 1) % SHORT_PACKETS * 8;
}

/* Clients use any of 32,768 ports. Not in turn: that would place their connections in an order. */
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

/* Records the request that the candidate has left in the frame. */
static __always_inline void plan_record_request(struct frame_tuple *in_frame)
{
	__u32 flow = plan.unrecorded - 1;
	struct frame_tuple *request = bpf_map_lookup_elem(&recorded, &flow);

	if (request)
		*request = *in_frame;
	plan.unrecorded = 0;
}

/* The acknowledgement of the plan's frame counts from the request's sequence number. */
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
 * Writes the whole frame again; 0: there is no room, or nothing to send. The atomic addition empties the processor's store
 * buffer: a driver's packet does not lie there either, and a program that reads a word of which half was just
 * written would have to wait for it.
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

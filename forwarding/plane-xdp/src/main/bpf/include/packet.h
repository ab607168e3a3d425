/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The packet as the stages pass it on: each fills in what the next ones read.
 */
#ifndef SLUICE_PACKET_H
#define SLUICE_PACKET_H

#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/tcp.h>
#include <linux/udp.h>
#include <bpf/bpf_endian.h>

#include "types.h"

/* TCP events of the connection table, in order of precedence. */
enum tcp_event {
	EV_RST = 0,
	EV_SYN = 1,
	EV_FIN = 2,
	EV_ACK = 3,
	EV_NONE = 4,
	EV_IPSEC = 5, /* AH, ESP: belongs to the key exchange's connection, and opens none */
};

/* SCTP events: the first chunk. All are above TCP's. */
enum sctp_event {
	EV_SCTP = 16,
	EV_DATA = EV_SCTP, /* and chunks treated alike */
	EV_INIT,
	EV_INIT_ACK,
	EV_ABORT,
	EV_SHUTDOWN,
	EV_SHUTDOWN_ACK,
	EV_ERROR,
	EV_COOKIE_ECHO,
	EV_COOKIE_ACK,
	EV_SHUTDOWN_COMPLETE,
};

/* Does the protocol have connection states? UDP has not. */
static __always_inline bool proto_has_states(__u8 protocol)
{
	return protocol != IPPROTO_UDP;
}

struct packet {
	void *ctx; /* the hook's */
	void *data;
	void *data_end;
	__u32 frame_bytes; /* the whole frame, including what is not between data and data_end */
	__u32 ingress;	   /* the device's index */
	__u32 gso_size; /* segmentation offload: payload bytes of each packet; 0: this is one packet */
	__u32 header_len;	   /* bytes from IP's header to there */

	/* parse */
	struct ethhdr *eth;
	__u32 family; /* known where a program is compiled: each family has its own */
	struct iphdr *ip;    /* where family is FAMILY_IPV4 */
	struct ipv6hdr *ip6; /* where it is FAMILY_IPV6 */
	void *l4;
	__u16 source_port;
	__u16 destination_port;
	__u8 protocol;
	__u8 event;
	__u8 is_syn_ack; /* a SYN with an ACK */
	__u32 ip_bytes; /* of the datagram with its header */
	__u32 frag_id;	  /* IPv6: what its fragments have in common; 0: it is whole */
	__u8 next_header; /* IPv6: behind the fragment header */

	/* service */
	__u32 service_idx;
	__u8 keep_port; /* the service has many ports: keep the packet's */

	/* connection */
	struct real *real;
	__u32 real_idx;
	struct next_hop *hop;
	union {
		__u32 mtu;	  /* of the next hop; 0: send no ICMP error */
		__u32 nat_real_idx; /* of VERDICT_UNSOLICITED: who sent the packet */
	};
	__u32 frag_mtu; /* send as fragments of at most so many bytes; 0: whole */

	/* rewrite: what the hook has to do to the ports and the checksum above them */
	__u32 old_address; /* IPv4 */
	__u32 new_address;
	struct address *new_address6; /* IPv6: the new address; not changed by the hook */
	__u64 csum_diff; /* by how much the new address changes a sum; not folded */
	__u16 old_port;
	__u16 new_port;
	__u64 nat;   /* NAT_NONE, …; 64 bits, as the verifier remembers no shorter ones */
};

enum nat_kind {
	NAT_NONE = 0,
	NAT_DESTINATION = 1,
	NAT_SOURCE = 2,
	NAT_TUNNEL = 3, /* a header in front instead */
};

static __always_inline bool pkt_is_ipv6(struct packet *pkt)
{
	return pkt->family == FAMILY_IPV6;
}

static __always_inline __u8 *pkt_ttl(struct packet *pkt)
{
	return pkt_is_ipv6(pkt) ? &pkt->ip6->hop_limit : &pkt->ip->ttl;
}

/* Sets fields that the verifier might otherwise see as read before written. */
static __always_inline void pkt_init(struct packet *pkt)
{
	pkt->l4 = NULL;
	pkt->hop = NULL;
	pkt->new_address6 = NULL;
	pkt->csum_diff = 0;
	pkt->source_port = 0;
	pkt->destination_port = 0;
	pkt->old_port = 0;
	pkt->new_port = 0;
	pkt->protocol = 0;
	pkt->event = 0;
	pkt->is_syn_ack = 0;
	pkt->keep_port = 0;
	pkt->next_header = 0;
	pkt->real_idx = 0;
	pkt->service_idx = 0;
	pkt->ip_bytes = 0;
	pkt->new_address = 0;
	pkt->old_address = 0;
	pkt->header_len = 0;
}

/*
 * Keeps the compiler from turning arithmetic back into branches, which the verifier would follow
 * one by one.
 */
#define OPTIMIZER_HIDE_VAR(x) asm volatile("" : "+r"(x))

/*
 * The length, or 0 where it is more than that. One less is compared: before Linux 6.8 the verifier does not see
 * that what is not 0 is at least 1, as the length of a copy has to be.
 */
static __always_inline __u64 verifier_bound_length(__u64 length, __u64 max_len)
{
	length--;
	OPTIMIZER_HIDE_VAR(length);
	if (length >= max_len)
		return 0;
	OPTIMIZER_HIDE_VAR(length);
	return length + 1;
}

/* 0, but unknown to the verifier, which would otherwise check the following code once for each value. */
static __always_inline __u64 verifier_opaque_zero(__u64 any)
{
	__u64 same = any;

	asm volatile("%0 -= %1" : "+r"(any) : "r"(same));
	return any;
}

/* Moves the cursor over a header of this many bytes; 0 when the frame ends before. */
static __always_inline void *pkt_pull_header(void **cursor, void *end, __u32 bytes)
{
	void *header = *cursor;

	if (header + bytes > end)
		return NULL;
	*cursor = header + bytes;
	return header;
}

#endif

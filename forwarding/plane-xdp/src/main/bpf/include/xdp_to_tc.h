/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * xdp_to_tc: how the XDP program tells the tc program of the same device to send a packet that only tc
 * can send: in fragments, as XDP cannot clone packets; by a device that takes no frames from XDP; to a
 * neighbour that the kernel has yet to resolve; as two in its place; together with a record. It is written between the frame header
 * and the packet.
 * XDP metadata would be made for this, but not every driver and kernel supports it.
 */
#ifndef SLUICE_XDP_TO_TC_H
#define SLUICE_XDP_TO_TC_H

#include <linux/types.h>
#include <bpf/bpf_endian.h>

/* In place of a server's number: the next hop is that of the packet's destination. */
#define RESOLVE_BY_ROUTE 0xffffffffU

/* And here: it is the answer to a SYN of ours, for PROGRAM_SYNPROXY_SYNACK. */
#define RESOLVE_SYNPROXY_SYNACK 0xfffffffeU

/*
 * The first two words look like an IP packet of version 0, or IPv6 without a next header, so nothing else
 * reads on or merges it with other packets.
 */
#define FAKE_HEADER0 0
#define FAKE_HEADER1 bpf_htonl(59 << 8)

struct xdp_to_tc_header {
	__u32 fake_header0;
	__u32 fake_header1;
	__u32 seed[2]; /* the plane's, which no sender knows */
	__u32 mtu;     /* send in fragments of this size; 0: whole */
	__u32 ifindex; /* where it leaves */
	__u32 resolve_idx;    /* the server whose next hop is to be resolved; 0: the frame has its MAC */
	__u32 has_record;  /* 1: a struct pending_record follows */
};

#endif

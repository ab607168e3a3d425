/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * xdp_to_tc: the header with which the XDP program hands a packet to the tc program of the same device.
 *
 * XDP cannot clone a packet, queue it, or send it through every kind of device. So the XDP programs rewrite the
 * packet as usual, but leave the sending to tc if the packet:
 *
 * - must be fragmented;
 * - leaves through a device that accepts no frames from XDP;
 * - goes to a neighbor whose MAC address the kernel has yet to resolve;
 * - must become two packets, as a server's SYN-ACK does in the SYN proxy;
 * - needs a sync record to be sent with it, a datagram that reports the new connection to the peer directors.
 *
 * xdp_pass_to_tc() inserts a struct xdp_to_tc_header between the Ethernet header and the IP packet, and returns
 * XDP_PASS. sluice_send() at tc ingress recognizes the header, removes it and sends the packet. XDP metadata would be
 * the natural place for this information, but not every driver and kernel supports it.
 */
#ifndef SLUICE_XDP_TO_TC_H
#define SLUICE_XDP_TO_TC_H

#include <linux/types.h>
#include <bpf/bpf_endian.h>

/* A special value of resolve_idx: the kernel must resolve the next hop toward the packet's destination address. */
#define RESOLVE_BY_ROUTE 0xffffffffU

/*
 * A special value of resolve_idx: the packet is a server's response to the SYN proxy, and goes to
 * PROGRAM_SYNPROXY_SYNACK.
 */
#define RESOLVE_SYNPROXY_SYNACK 0xfffffffeU

/*
 * The first two words of the header. They resemble an IP header of version 0, or an IPv6 header with "no next header"
 * (59). The kernel therefore parses no further, and GRO does not merge the frame with others.
 */
#define FAKE_HEADER0 0
#define FAKE_HEADER1 bpf_htonl(59 << 8)

struct xdp_to_tc_header {
	/* Always FAKE_HEADER0. */
	__u32 fake_header0;
	/* Always FAKE_HEADER1. */
	__u32 fake_header1;
	/* config.seed, lower half first. No outside sender knows it, so it proves that XDP wrote the header. */
	__u32 seed[2];
	/* If not 0, the packet is sent in fragments of at most this many bytes. */
	__u32 mtu;
	/* The egress device. */
	__u32 ifindex;
	/*
	 * The index of the real server whose next hop the kernel must resolve, or a RESOLVE_ value. 0 if the frame
	 * already has its MAC addresses.
	 */
	__u32 resolve_idx;
	/* 1 if a struct pending_record follows this header. */
	__u32 has_record;
};

#endif

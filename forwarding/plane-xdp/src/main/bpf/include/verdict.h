/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * verdict: the counters for what the data plane did with a packet. Every packet gets one verdict,
 * and events are counted in addition. VERDICTS_PASS and VERDICTS_DROP have one bit per verdict.
 *
 * Generated from verdicts.def; do not edit.
 */
#ifndef SLUICE_VERDICT_H
#define SLUICE_VERDICT_H

enum verdict {
	/* The frame is neither IPv4 nor IPv6, for example ARP. */
	VERDICT_NOT_IP = 0,
	/* The frame is not addressed to this device. */
	VERDICT_OTHER_HOST = 1,
	/* The frame ends before its headers do, or is shorter than they announce. */
	VERDICT_TRUNCATED = 2,
	/* A header has an invalid IP version, header length or UDP length. */
	VERDICT_MALFORMED = 3,
	/* The packet is a later fragment of a datagram whose first fragment was not seen. */
	VERDICT_FRAGMENT = 4,
	/* The packet is ICMP, but not an error about a known connection. For example, the host answers a ping of a VIP. */
	VERDICT_ICMP = 5,
	/* The protocol is not TCP, UDP or SCTP. */
	VERDICT_OTHER_PROTOCOL = 6,
	/* No virtual service has this address, port and protocol. */
	VERDICT_NO_SERVICE = 7,
	/* A TCP segment is not a SYN and has no connection entry. It gets a reset, unless a program here has its connection. */
	VERDICT_NO_CONNECTION = 8,
	/* The frame has a VLAN tag. The program on the VLAN device will forward it. */
	VERDICT_TAGGED = 9,
	/* The real server is this host, or the kernel must send the packet because an IPsec policy may apply. */
	VERDICT_LOCAL = 10,
	/* The packet was sent to a real server. */
	VERDICT_FORWARDED = 11,
	/* During a flood, a SYN was sent to the server that its hash selects, without a connection entry. */
	VERDICT_HASHED = 12,
	/* The packet was passed to the kernel's neighbor code, because the next hop's MAC address is unknown. */
	VERDICT_NEIGHBOUR = 13,
	/* A real server's reply was sent to the client, with the VIP as its source. */
	VERDICT_REPLY = 14,
	/* The service has no usable real server. */
	VERDICT_NO_SERVER = 15,
	/* The connection's real server was removed. */
	VERDICT_REMOVED = 16,
	/* The packet's TTL or hop limit has run out. */
	VERDICT_TTL_EXPIRED = 17,
	/* The packet exceeds the MTU towards the real server. The client gets an ICMP error if it forbids fragments. */
	VERDICT_TOO_BIG = 18,
	/* No route leads to the real server. */
	VERDICT_UNRESOLVED = 19,
	/* Another CPU is opening the same connection, or its entry has not arrived yet. The client will retransmit. */
	VERDICT_CONTENDED = 20,
	/* Another service has a connection with the same client, port and server, so replies would be ambiguous. */
	VERDICT_COLLISION = 21,
	/* The service's allow and deny rules refuse this client. */
	VERDICT_DENIED = 22,
	/* The IPVS defense strategy drop_packet discarded this new connection, as it does with a share of them. */
	VERDICT_DEFENDED = 23,
	/* The routing table has no route to the client or the server, or IP forwarding is off. */
	VERDICT_NO_ROUTE = 24,
	/* A table refers to an entry that does not exist. This indicates a bug. */
	VERDICT_BROKEN = 25,
	/* The service has reached its limit of new connections per second. */
	VERDICT_GUARDED = 26,
	/* A datagram has no SIP Call-ID, although its service's persistence needs one. */
	VERDICT_NO_CALL = 27,
	/* A NAT server's packet belongs to no connection. With nat_icmp_send, the server gets an ICMP error. */
	VERDICT_UNSOLICITED = 28,
	/* The fwmark service has no usable server, so cache_bypass routes the packet to its original destination. */
	VERDICT_BYPASSED = 29,
	/* An IPsec policy may require encryption, but the packet cannot be passed to the kernel. */
	VERDICT_IPSEC = 30,
	/* Conntrack translates the packet's connection, or knows it as one from the VIP, so the kernel delivers it. */
	VERDICT_TRACKED = 31,
	/* Full NAT has no free local port for this server. */
	VERDICT_NO_PORT = 32,
	/* The SYN proxy answered a SYN with a cookie. It connects to the server when the client's ACK arrives. */
	VERDICT_PROXIED = 33,
	/* Redispatch dropped a server's refusal or late reply, or a SYN that may be a duplicate. */
	VERDICT_WITHHELD = 34,
	/* A segment of an unknown connection was dropped in its first second, as a peer's sync record may yet arrive. */
	VERDICT_AWAITED = 35,
	/* An operator has blocked the client's network. */
	VERDICT_BLOCKED = 36,
	/* The client has reached its limit of new connections. */
	VERDICT_LIMITED = 37,
	VERDICT_COUNT = 38,
};

enum event {
	/* A connection's first ACK moved its entry from the embryonic table to the main table. */
	EVENT_PROMOTED = 0,
	/* A live connection entry was replaced by a newer connection. */
	EVENT_EVICTED = 1,
	/* A SYN matched a closed connection's entry, and was scheduled as a new connection. */
	EVENT_REUSED = 2,
	/* A CPU waited for another CPU that was opening the same connection. */
	EVENT_WAITED = 3,
	/* A packet lost data or options, or was dropped, so that the server cannot receive a false client address. */
	EVENT_UNTOLD = 4,
	EVENT_COUNT = 5,
};

#define VERDICTS_PASS 0xa00007ffULL
#define VERDICT_PASSES(v) ((VERDICTS_PASS >> (v)) & 1)
#define VERDICTS_DROP 0x3d5fff8000ULL
#define VERDICT_DROPS(v) ((VERDICTS_DROP >> (v)) & 1)

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * log_types: the structs of the connection log, which records which server each new connection of a logged service got.
 * The programs write a struct log_record into a ring buffer (datapath/conn/connection_log.h), and the daemon turns it
 * into a line of the log file (ConnectionLogRing.java).
 *
 * types.h includes this file, and its conventions apply: addresses and ports are in network byte order.
 */
#ifndef SLUICE_LOG_TYPES_H
#define SLUICE_LOG_TYPES_H

/* The size of the ring buffer. */
#define LOG_RING_BYTES (8 << 20)
/* The number of struct log_loss counters. */
#define LOG_LOSS_ROWS 64

/*
 * One line of the log: a new connection, or a failing handshake that redispatch has moved to another server. The
 * programs write all fields.
 *
 * It holds addresses instead of table indexes, because the ring stays in use when an upgrade or a resize replaces the
 * other maps. For the same reason, a change of this format needs a new name for the ring's pin
 * (ConnectionLogRing.java). Together with the ring's own header a record takes 128 bytes, so none wraps around the end
 * of the ring.
 */
struct log_record {
	/* The time of the event, in nanoseconds of CLOCK_MONOTONIC. */
	__u64 nanos;
	/* The client's address. */
	struct address client;
	/* The address to which the client has connected, or all zeros if it is unknown. */
	struct address vip;
	/* With full NAT, the local address that the server sees. */
	struct address local;
	/* The real server's address. */
	struct address server;
	/* The address of the server from which redispatch has moved the handshake. */
	struct address previous;
	/* The service's firewall mark, or 0. */
	__u32 mark;
	/* The service's configured port. */
	__u16 service_port;
	/* The client's port. */
	__u16 client_port;
	/* The port to which the client has connected. */
	__u16 vip_port;
	/* With full NAT, the local port. 0 if the server sees the client's own address and port. */
	__u16 local_port;
	/* The port at which the server gets the connection. */
	__u16 server_port;
	/* The same port at the previous server. */
	__u16 previous_port;
	/* The IP protocol, such as IPPROTO_TCP. */
	__u8 protocol;
	/* The FAMILY_ of `client` and `vip`. */
	__u8 family;
	/* The FAMILY_ of `server` and `local`. */
	__u8 server_family;
	/* The FAMILY_ of `previous`, or 0 if the handshake has not moved. */
	__u8 previous_family;
	__u8 spare[12];
};

/*
 * The facts that a log record needs from the original packet. With full NAT they wait here, in per-CPU memory, until a
 * later program has allocated the local port.
 */
struct log_pending {
	/* The connection's key (conn.key), or 0 if no record is waiting. */
	__u64 key;
	/* The packet's destination address. */
	struct address vip;
	/* The index of the real server from which the handshake has moved, or 0. */
	__u32 previous_idx;
	/* The packet's destination port. */
	__u16 vip_port;
	/* The IP protocol. */
	__u8 protocol;
	/* 1 if the packet opens or moves a connection, so that a record is to be written. */
	__u8 should_log;
};

/* A counter of lost records. Each CPU has its own cache line, because all CPUs lose records during a flood. */
struct log_loss {
	/* The number of records that did not fit into the ring. The programs add to it, and the daemon collects it. */
	__u64 records;
	__u64 spare[7];
};

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* The structs of the connection log (datapath/conn/connection_log.h); a part of types.h. */
#ifndef SLUICE_LOG_TYPES_H
#define SLUICE_LOG_TYPES_H

#define LOG_RING_BYTES (8 << 20)
#define LOG_LOSS_ROWS 64

/*
 * One line. It has addresses instead of numbers, as its ring is passed on to the next plane. Another format needs
 * another pin (LogRing.java). With the ring's header it has 128 bytes, so none wraps around.
 */
struct log_record {
	__u64 nanos; /* CLOCK_MONOTONIC */
	struct address client;
	struct address vip; /* all zeros: not known */
	struct address local;
	struct address server;
	struct address previous; /* the server that the handshake has left */
	__u32 mark;	     /* of the service */
	__u16 service_port;
	__u16 client_port;
	__u16 vip_port;
	__u16 local_port; /* 0: the server sees the client */
	__u16 server_port;
	__u16 previous_port;
	__u8 protocol;
	__u8 family;
	__u8 server_family;
	__u8 previous_family; /* 0: it has left none */
	__u8 spare[12];
};

/* What a line needs of the packet, until full NAT has given it a port. */
struct log_pending {
	__u64 key; /* of the flow; 0: there is no draft */
	struct address vip;
	__u32 previous_idx; /* the number of the server that it has left; 0: none */
	__u16 vip_port;
	__u8 protocol;
	__u8 should_log;
};

/* A cache line for each processor, as all of them count in a flood. */
struct log_loss {
	__u64 records;
	__u64 spare[7];
};

#endif

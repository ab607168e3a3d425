/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* The part of types.h that serves records (docs/development/records.md). */
#ifndef SLUICE_RECORD_TYPES_H
#define SLUICE_RECORD_TYPES_H

/* A key of SipHash. */
struct siphash_key {
	__u64 word[2];
};

#define MAX_RECIPIENTS 16

/* A director that has asked for records. */
struct sync_recipient {
	struct siphash_key key;
	__u64 channel;
	__u64 clock; /* added to CLOCK_MONOTONIC, it gives the channel's */
	struct address address;
	struct address source; /* ours */
	__u32 ifindex;	       /* of the route there */
	__u16 port;
	__u16 family;
};

/* Times are jiffies; 0: never. Programs write the first cache line, Java the rest. */
struct sync_state {
	__u32 period_start;	  /* the period that is counted */
	__u32 handshakes; /* in it */
	__u32 paused_at;  /* when there were last too many */
	__u32 spare[13];
	__u32 peer_handshake_at; /* when a peer's handshake was last entered */
	__u32 ended_at;	  /* when Java last ended connections */
	__u32 recipients;
	__u16 cookie_keys;   /* a bit for each that is valid */
	__u16 cookie_signer; /* which of them new cookies get */
	__u64 cookie_clock;  /* added to CLOCK_MONOTONIC, it gives the wall clock */
	struct siphash_key cookie_key[2];
	struct sync_recipient recipient[MAX_RECIPIENTS];
};

/* A connection whose record is due. Words, as it also travels in a frame: xdp_to_tc.h */
struct pending_record {
	__u32 key[2];
	struct address client;	     /* IPv6 only */
	struct virtual_endpoint vip; /* if answered */
	__u32 server_accepted;
};

/* Per CPU. */
struct pending_record_state {
	struct pending_record pending;
	__u64 handshakes;
};

/* The first segment of a connection without an entry. */
struct first_seen {
	__u32 tag;
	__u32 seen_at; /* jiffies; 0: the slot is free */
};

struct first_seen_set {
	struct first_seen way[WAYS];
};

#define FIRST_SEEN_SETS 4096

enum record_kind {
	RECORD_PROBE = 0,
	RECORD_CONNECTION = 1,
	RECORD_PAUSED = 2, /* a probe of a plane that has too many handshakes to record */
};

/* Beside METHOD_…. */
#define RECORD_FULL_NAT 3

/*
 * What a UDP datagram to a peer carries; ConnectionRecord.java reads it. Other versions read it too, so it never changes.
 * Addresses and ports are in network order, other numbers little-endian.
 */
struct record {
	__u64 signature; /* of all from `channel` on */
	__u16 offloaded; /* at the place of TCP's checksum: record_write_headers() */
	__u16 unused[3];
	__u64 channel;
	__u64 nanos;
	__u8 kind;
	__u8 state;
	__u8 method;
	__u8 family;
	__u8 server_family;
	__u8 proxied; /* the state in struct synproxy_port */
	__u16 told;   /* DELIVERY_BIT_…, and the header's length */
	struct address client;
	struct address vip;
	struct address server;
	struct address local;
	__u16 client_port;
	__u16 vip_port;
	__u16 server_port; /* as configured */
	__u16 local_port;  /* 0: there is none */
	__u16 port_at_server;
	__u16 processor; /* that has sent it */
	__u32 mark;
	/* As in struct local_port and struct synproxy_port. */
	__u32 sequence;
	__u32 stamp;
	__u32 answer;
	__u32 answer_stamp;
	__u32 ends;
	__u32 cookie;
	__u32 first;
	__u32 number; /* counts the processor's records on this channel from 1; earlier releases send 0 */
};

/*
 * A record of kind RECORD_CONNECTION with IPv4 addresses whose other fields are all 0. The signature is that of the
 * whole record. Only a recipient with an even channel number gets these: earlier releases choose odd ones.
 */
struct short_record {
	__u64 signature;
	__u16 offloaded;
	__u16 processor;
	__u32 number;
	__u64 channel;
	__u64 nanos;
	__u32 client;
	__u32 vip;
	__u32 server;
	__u16 client_port;
	__u16 vip_port;
	__u16 server_port;
	__u8 state;
	__u8 method;
} __attribute__((packed, aligned(4)));

#define RECORD_SIGNED_WORDS ((sizeof(struct record) - __builtin_offsetof(struct record, channel)) / 8)

#endif

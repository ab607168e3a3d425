/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * record_types: the structs for sync records, and for the other parts of connection sync that run in the data plane
 * (docs/development/records.md).
 *
 * A sync record is a signed UDP datagram that reports one new TCP connection to a peer director, so that the connection
 * survives an immediate failover. The daemon lists the recipients in struct sync_state, and hooks/tc_sync_record.h
 * sends each of them a struct record. A "channel" is one recipient's subscription, with a random number, a signing key
 * and a clock.
 *
 * types.h includes this file, and its conventions apply: addresses and ports are in network byte order.
 */
#ifndef SLUICE_RECORD_TYPES_H
#define SLUICE_RECORD_TYPES_H

/*
 * The change flags of 64 consecutive ways of the main table, one bit per way. They show connection sync which entries
 * to read (datapath/sync/change_flags.h). The programs set bits, and the daemon clears them.
 */
struct way_flags {
	/* A bit is set when a packet has changed the entry. */
	__u64 changed;
	/* A bit is set when the entry was copied from another director. */
	__u64 from_peer;
};

/* The number of ways for which one bit of `block_flags` stands. */
#define BLOCK_WAYS 4096
/* The number of 64-bit words in `block_flags`, which is enough for 2^24 sets. */
#define BLOCK_WORDS 256

/* The stamps of the entries in one conn_set (datapath/sync/stamp.h). */
struct stamp_set {
	/* The stamp for each way. */
	__u64 way[WAYS];
};

/* A FIN or reset that may have overtaken the report of its connection (datapath/sync/early_close.h). */
struct early_close {
	/* The flow's key. */
	__u64 key;
	/* The time of the segment, by the clock of stamps. */
	__u64 stamp;
	/* The same in jiffies. */
	__u32 seen_at;
	/* The server that has sent the segment, or 0 for the client. */
	__u32 real_idx;
	/* EV_FIN or EV_RST. */
	__u32 event;
	__u32 spare;
};

#define EARLY_CLOSES 2048
#define SERVER_PORT_HINTS 16384

/* A SipHash key. */
struct siphash_key {
	/* The 128 bits of the key. */
	__u64 word[2];
};

#define MAX_RECIPIENTS 16

/* A peer director that has requested sync records. The daemon writes all fields. */
struct sync_recipient {
	/* The key with which the records are signed. */
	struct siphash_key key;
	/* The channel's number, which the recipient has chosen. See struct short_record and CHANNEL_WITHOUT_STAMPS. */
	__u64 channel;
	/* The offset from CLOCK_MONOTONIC to the channel's clock, in nanoseconds. */
	__u64 clock;
	/* The peer's address. */
	struct address address;
	/* The source address of the records, an address of this director. */
	struct address source;
	/* The egress device of the route to the peer. */
	__u32 ifindex;
	/* The UDP port, used as both source and destination. */
	__u16 port;
	/* The FAMILY_ of both addresses. */
	__u16 family;
};

/*
 * The state of connection sync that the programs and the daemon share. The programs write the fields before `spare`
 * and the last two, and the daemon writes the rest. A time of 0 means "never".
 */
struct sync_state {
	/* The start of the half second in which handshakes are being counted, in jiffies. */
	__u32 period_start;
	/* The number of handshakes in that period. */
	__u32 handshakes;
	/* When a period last had too many handshakes, in jiffies. Records pause for a second after it. */
	__u32 paused_at;
	__u32 spare[11];
	/* The number of directors that share full NAT's slots, rounded up to a power of two, minus 1. */
	__u16 slot_mask;
	/* The value of those bits in the slots that this director prefers (lport_is_foreign_slot()). */
	__u16 slot_rank;
	/* Bit i is set if recipient[i] is reached without a router. */
	__u32 on_link;
	/* When the daemon last entered a peer's handshake, or a connection that had just opened, in jiffies. */
	__u32 peer_handshake_at;
	/* When the daemon last ended connections itself, at the deadline of a drain, in jiffies. */
	__u32 ended_at;
	/* The number of valid entries in `recipient`. */
	__u32 recipients;
	/* Bit i is set if cookie_key[i] is valid. */
	__u16 cookie_keys;
	/* The index in cookie_key of the key that signs new SYN cookies. */
	__u16 cookie_signer;
	/* The offset from CLOCK_MONOTONIC to the wall clock, in nanoseconds. */
	__u64 cookie_clock;
	/* The keys for SYN cookies that all directors accept (datapath/synproxy/shared_cookie.h). */
	struct siphash_key cookie_key[2];
	/* The peers that get sync records. */
	struct sync_recipient recipient[MAX_RECIPIENTS];
	/* The noted segments, by a hash of their flow. */
	struct early_close early_close[EARLY_CLOSES];
	/* The server ports of recent local ports, which no connection entry has (lport_publish()). */
	__u16 server_port_hint[SERVER_PORT_HINTS];
};

/*
 * A connection for which a sync record is about to be sent. sync_prepare_record() writes it. It consists of 32-bit
 * words, because it also travels from XDP to tc inside a frame (xdp_to_tc.h).
 */
struct pending_record {
	/* The connection's key (conn.key), lower half first. */
	__u32 key[2];
	/* The client's address. Valid only for IPv6, where the key holds just a hash of it. */
	struct address client;
	/* The address and port to which the client has connected. Valid only with server_accepted. */
	struct virtual_endpoint vip;
	/* 1 if the record goes with the server's SYN-ACK, 0 if with the client's SYN. */
	__u32 server_accepted;
};

/* The per-CPU state for sync records. */
struct pending_record_state {
	/* The connection of the current packet. */
	struct pending_record pending;
	/* The number of handshakes on this CPU. They are added to sync_state.handshakes in batches. */
	__u64 handshakes;
};

/*
 * Remembers when the first segment of an unknown connection arrived. Its segments are dropped for a second instead of
 * being reset, because a peer's sync record may still arrive (datapath/sync/sync_wait.h). Written by the programs.
 */
struct first_seen {
	/* 32 bits of the flow's hash. */
	__u32 tag;
	/* The time of the first segment, in jiffies, or 0 if the slot is free. */
	__u32 seen_at;
};

struct first_seen_set {
	/* The slots of one set. */
	struct first_seen way[WAYS];
};

#define FIRST_SEEN_SETS 4096

enum record_kind {
	/* Sent once a second, to show that records arrive. */
	RECORD_PROBE = 0,
	/* Reports a new connection. */
	RECORD_CONNECTION = 1,
	/* A probe from a plane that has paused its records, because it has too many handshakes. */
	RECORD_PAUSED = 2,
};

/* The value of record.method for full NAT, in addition to the METHOD_ constants. */
#define RECORD_FULL_NAT 3

/*
 * A sync record: the payload of the UDP datagram to a peer. hooks/tc_sync_record.h writes it, and the peer's daemon
 * reads it (SyncRecord.java). Other versions of sluice read it too, so the format can only be extended.
 *
 * Addresses and ports are in network byte order, and all other numbers are little-endian. Fields that do not apply are
 * 0.
 */
struct record {
	/* The SipHash of all bytes from `channel` on. */
	__u64 signature;
	/*
	 * A filler at the offset of TCP's checksum field, which the device may overwrite. See record_write_headers().
	 */
	__u16 offloaded;
	__u16 unused[3];
	/* The number of the recipient's channel. */
	__u64 channel;
	/* The time of sending, in nanoseconds of the channel's clock. */
	__u64 nanos;
	/* An enum record_kind. */
	__u8 kind;
	/* The connection's enum conn_state. */
	__u8 state;
	/* A METHOD_ constant, or RECORD_FULL_NAT. */
	__u8 method;
	/* The FAMILY_ of `client` and `vip`. */
	__u8 family;
	/* The FAMILY_ of `server` and `local`. */
	__u8 server_family;
	/* synproxy_port.state, or 0 if the SYN proxy did not open the connection. */
	__u8 proxied;
	/*
	 * The state of the client address header, which carries the client's address to the server (PROXY protocol or
	 * TOA): the DELIVERY_BITS, DELIVERY_BIT_UNCONFIRMED, and in the low 7 bits local_port.header_len.
	 */
	__u16 told;
	/* The client's address. */
	struct address client;
	/* The address to which the client has connected. */
	struct address vip;
	/* The real server's address. */
	struct address server;
	/* With full NAT, the local address. */
	struct address local;
	/* The client's port. */
	__u16 client_port;
	/* The port to which the client has connected. */
	__u16 vip_port;
	/* The real server's port, as configured. */
	__u16 server_port;
	/* With full NAT, the local port. */
	__u16 local_port;
	/* With full NAT, the server's port that this connection really uses. */
	__u16 port_at_server;
	/* The CPU that has sent the record. */
	__u16 processor;
	/* The service's firewall mark. */
	__u32 mark;
	/* The offset that is added to the client's sequence numbers (local_port.seq_delta). */
	__u32 sequence;
	/* The offset that is added to the client's TCP timestamps (local_port.tsval_delta). */
	__u32 stamp;
	/* The offset that is added to the server's sequence numbers (local_port.reply_seq_delta). */
	__u32 answer;
	/* The offset that is added to the server's TCP timestamps (synproxy_port.reply_tsval_delta). */
	__u32 answer_stamp;
	/* Which sides have closed the connection (local_port.close_info). */
	__u32 ends;
	/* The server's own SYN cookie (local_port.early_cookie), or the other member of that union. */
	__u32 cookie;
	/*
	 * The sequence number of the client's first data byte (local_port.first_seq), or the other member of that
	 * union.
	 */
	__u32 first;
	/* The sequence number among this CPU's records on this channel, starting at 1.  */
	__u32 number;
	/* The connection's stamp (datapath/sync/stamp.h). */
	__u64 conn_stamp;
};

/* 0.4.0 sets this bit in its channel numbers. Its records, and those that it gets, end before `conn_stamp`. */
#define CHANNEL_WITHOUT_STAMPS 2

/*
 * The short form of a RECORD_CONNECTION record with IPv4 addresses whose remaining fields are all 0. The fields mean
 * the same as in struct record. The signature covers the bytes from `offloaded` on, which counts as 0, padded with
 * zeros to whole words. With CHANNEL_WITHOUT_STAMPS it is that of the full record, which the recipient restores first.
 *
 * Only a recipient with an even channel number gets this form, and 0.4.0 sends it only to such a recipient.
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
	__u64 conn_stamp;
} __attribute__((packed, aligned(4)));

/* The number of 64-bit words that the signature covers. */
#define RECORD_SIGNED_WORDS ((sizeof(struct record) - __builtin_offsetof(struct record, channel)) / 8)
#define SHORT_RECORD_SIGNED_WORDS (sizeof(struct short_record) / 8)

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The structs in the maps. After a change, ./dev layout writes Java's constants for them (Layout.java). A
 * change of anything here, or of a hash, needs a new SLUICE_LAYOUT: a starting daemon replaces a plane of
 * another layout instead of adopting it, and migrates its connections with the help of the plane's
 * description of its tables (TableDescription.java). Addresses and ports are in network order, unless
 * stated otherwise.
 */
#ifndef SLUICE_TYPES_H
#define SLUICE_TYPES_H

#include <stdbool.h>
#include <linux/types.h>

#include "memory_order.h"

/* --- Basic types and the version of the layout --- */

/* For conditions that hold for nearly all packets: the compiler keeps their values in registers. */
#define likely(x) __builtin_expect(!!(x), 1)
#define unlikely(x) __builtin_expect(!!(x), 0)

/* Bytes as they lie there; a cast in place would make the compiler read them in smaller pieces. */
static __always_inline __u32 load_u32(const void *ptr)
{
	return *(const __u32 *)ptr;
}

static __always_inline __u64 load_u64(const void *ptr)
{
	return *(const __u64 *)ptr;
}

#define SLUICE_MAGIC 0x736c7563
#define SLUICE_LAYOUT 30

#define WAYS 4
#define STATES 32

/* An address, whose family is in a field next to it; IPv4: the first word, the others 0. */
struct address {
	__u32 word[4];
};

#define FAMILY_IPV4 2 /* AF_INET */
#define FAMILY_IPV6 10 /* AF_INET6 */

/* --- Connection tables --- */

/* IPVS's states, and ours behind them: a fresh entry that has not yet proved to live. */
enum conn_state {
	ST_NONE = 0,
	ST_ESTABLISHED = 1,
	ST_SYN_SENT = 2,
	ST_SYN_RECV = 3,
	ST_FIN_WAIT = 4,
	ST_TIME_WAIT = 5,
	ST_CLOSE = 6,
	ST_CLOSE_WAIT = 7,
	ST_LAST_ACK = 8,
	ST_LISTEN = 9,
	ST_SYNACK = 10,
	ST_UDP = 11,
	ST_UDP_NEW = 12,
	ST_ESTABLISHED_NEW = 13,
	/* Not connections: where a client of a persistent service belongs. */
	ST_TEMPLATE = 14,
	ST_TEMPLATE_ASSURED = 15,
	/* SCTP's, in the kernel's order; the lower four bits are its numbers. */
	ST_SCTP_NONE = 16,
	ST_SCTP_INIT1 = 17,
	ST_SCTP_INIT = 18,
	ST_SCTP_COOKIE_SENT = 19,
	ST_SCTP_COOKIE_REPLIED = 20,
	ST_SCTP_COOKIE_WAIT = 21,
	ST_SCTP_COOKIE = 22,
	ST_SCTP_COOKIE_ECHOED = 23,
	ST_SCTP_ESTABLISHED = 24,
	ST_SCTP_SHUTDOWN_SENT = 25,
	ST_SCTP_SHUTDOWN_RECEIVED = 26,
	ST_SCTP_SHUTDOWN_ACK_SENT = 27,
	ST_SCTP_REJECTED = 28,
	ST_SCTP_CLOSED = 29,
	ST_SCTP_ESTABLISHED_NEW = 30,
};

/* Of the keys with one hash. */
struct conn_lock {
	__u64 locked;
};

/*
 * key:  client address 32 (IPv6: a hash) | client port << 32 | service << 48 | KEY_LOCK;
 *       0 is a free way.
 * meta: real 20 | state << 20 | generation << 25. A new generation each time a way is claimed, so
 *       that a compare-and-swap by somebody who looked before can only fail.
 * seen: jiffies of the last packet.
 */
struct conn {
	__u64 key;
	__u32 meta;
	__u32 last_seen;
};

struct conn_set {
	struct conn way[WAYS];
};

/*
 * The clients of an IPv6 service's connections, which are in the set of the same number. The entry's key has
 * a hash of it. Written while the key is locked.
 */
struct client_set {
	struct address way[WAYS];
};

/* Of 64 ways of the main table, a bit each: datapath/sync/change_flags.h */
struct way_flags {
	__u64 changed;
	__u64 from_peer; /* from another director */
};

#define BLOCK_WAYS 4096
#define BLOCK_WORDS 256 /* enough for 2^24 sets */

#define KEY_LOCK (1ULL << 63)
#define SERVICE_SHIFT 48
#define MAX_SERVICES 32768
#define REAL_MASK 0xfffffU
#define STATE_SHIFT 20
#define STATE_MASK 0x1fU
#define GENERATION_SHIFT 25
#define GENERATION_MASK 0xfe000000U

/* --- Schedulers --- */

/* How a service chooses; schedulers/ has a file for each kind. */
enum sched_policy {
	POLICY_SEQUENCE = 0, /* rr, wrr: Java computed the order */
	POLICY_RR = 1,	     /* the same, looking at thresholds */
	POLICY_WRR = 2,
	POLICY_LC = 3,
	POLICY_WLC = 4,
	POLICY_SED = 5,
	POLICY_NQ = 6,
	POLICY_FO = 7,
	POLICY_OVF = 8,
	POLICY_TWOS = 9,
	POLICY_SH = 10,
	POLICY_DH = 11,
	POLICY_MH = 12,
	POLICY_LBLC = 13,
	POLICY_LBLCR = 14,
};

#define POLICY_MASK 0xff
#define POLICY_FALLBACK 0x100 /* sh, mh: another server instead of a refusal */
#define POLICY_PORT 0x200     /* sh, mh: the client's port counts */
#define POLICY_ALL_LOAD 0x400 /* connections without a state of their own (UDP) count as active */
#define POLICY_DETERMINISTIC 0x800  /* a client's server follows from client and servers alone; none is NAT's */

/*
 * The candidates of a scheduler: pool[base .. base + preamble + period). sequence:  first `preamble` picks
 * once, then `period` picks for ever; next: how many were taken. rr, wrr:   `period` servers in list order,
 * preamble: how far a level falls;
 *            next: 1 + the place of the last choice << 32 | level; 0: the head.
 * others:    `period` servers in list order, or slots of a hash table.
 * period 0: there is no server.
 */
struct sched_ring {
	__u32 base;
	__u32 preamble;
	__u32 period;
	__u32 policy;
	__u64 cursor;
};

#define POOL_LINE 16

struct pool_line {
	__u32 real_idx[POOL_LINE];
};

/* A destination whose requests lblc and lblcr keep together. */
struct lblc_key {
	__u32 service_idx;
	__u32 epoch;
	__u32 address[4];
};

#define LBLC_MAX_MEMBERS 16

/* Newest member first; jiffies. */
struct lblc_entry {
	__u32 count;
	__u32 used_at;
	__u32 changed_at;
	__u32 spare;
	__u32 member[LBLC_MAX_MEMBERS];
};

/* --- Services --- */

/*
 * key: address 32 | port << 32 | protocol << 48 | WAY_IPV6; 0 is an empty way. In the table of
 * services it leads to a service, in the table of NAT's servers to a real. Of an IPv6 address the
 * key has a hash: two ways may have the same key, and what it leads to has the whole address.
 */
#define WAY_IPV6 (1ULL << 56)

struct service_way {
	__u64 key;
	__u32 index;
	__u32 fnat_hint; /* a hint, which may be wrong: the service's connections have local ports */
};

struct service_bucket {
	struct service_way way[WAYS];
};

#define SERVICE_USED 0x01
#define SERVICE_REMOVED 0x02
#define SERVICE_ONE_PACKET 0x04  /* each datagram is scheduled, nothing is remembered */
#define SERVICE_LOST_DROP 0x08   /* what becomes of a removed server's connections; none of these: */
#define SERVICE_LOST_RESET 0x10 /* as expire_nodest_conn says */
#define SERVICE_LOST_RESCHEDULE 0x20
#define SERVICE_ACCESS_LIST 0x40    /* prefixes in `access` say who may come */
#define SERVICE_DEFAULT_ALLOW 0x80 /* those whom no prefix names may come */
#define SERVICE_CUSTOM_TIMEOUTS 0x100
#define SERVICE_SIP 0x200 /* clients are distinguished by their calls */
/* In force while the kernel's routing calls the packet's destination local. */
#define SERVICE_BY_ROUTE 0x400
#define SERVICE_SYNPROXY 0x800 /* its clients first answer a cookie: datapath/synproxy/synproxy.h */
#define SERVICE_SYNPROXY_IDLE 0x1000    /* with it: for now they need not; cookies that are under way still count */
#define SERVICE_REDISPATCH 0x2000 /* a handshake that fails goes to another server: datapath/redispatch/redispatch.h */
#define SERVICE_MAY_RECOVER 0x10000 /* with it: a server is down or paused, and is checked when the others fail */
#define SERVICE_PROBES_IDLE 0x20000 /* for Java: IdleClients.java */
#define SERVICE_LOGGED 0x40000 /* datapath/conn/connection_log.h */
#define SERVICE_LOCAL_SERVER 0x4000 /* frames from other directors are for this machine's own server: datapath/packet/pipeline.h */

/*
 * First line: what a new connection needs. Second line: for Java. Third line: who it is, and what
 * few services need. Writer: Java, but sched_ring.cursor.
 */
struct service {
	__u32 flags;
	__u32 active_ring;
	struct sched_ring ring[2];
	__u32 persistence; /* jiffies that a client stays with its server; 0: no persistence */
	__u32 client_mask; /* IPv4 clients that agree in these bits are one */
	__u64 key;
	__u64 retired_connections;
	__u64 retired_packets;
	__u64 retired_bytes;
	__u32 wrr_top_level[2]; /* wrr: the level a round of that ring starts at */
	__u64 retired_out_packets;
	__u64 retired_out_bytes;
	__u32 epoch; /* another one when the scheduler starts again; lblc, lblcr */
	__u32 epoch_start; /* jiffies: when it did */
	struct address address;
	__u8 family;
	__u8 protocol;
	__u16 port;
	__u8 client_prefix; /* IPv6 clients that agree in so many bits are one */
	__u8 no_sync;	    /* its new connections get no record, as sync skips them */
	__u8 ftp;	    /* a drained server keeps the clients that are logged in: datapath/service/persist.h */
	__u8 served_by_peer;	    /* another director serves it, as of the last copy: datapath/sync/migrate_port.h */
	__u32 mark; /* a service by firewall mark; 0: by address */
	__u32 half_open; /* programs, with SERVICE_SYNPROXY: SYNs less completed handshakes; begins again at 0 */
	__u32 timeout[3]; /* jiffies: established, after a FIN, UDP; SERVICE_CUSTOM_TIMEOUTS */
	__u32 client_rate_limit; /* new connections of one client in a second; 0: no limit */
	__u32 rate_limit;	   /* the most new connections in a second; 0: no limit */
	__u32 rate_window_start; /* jiffies, programs: the second that is counted */
	__u32 rate_count; /* programs: new connections in it */
	__u32 last_stateless_syn;	   /* jiffies, programs: when a SYN was last not remembered; 0: never */
};

/* The service's first or second ring, as its `active_ring` says. A macro, as clang makes longer code of a function. */
#define SERVICE_RING(service, ring_idx)                                  \
	ADDR_DEP((ring_idx) ? &(service)->ring[1] : &(service)->ring[0], \
		 READ_ONCE((service)->active_ring))

/*
 * Which packets carry a firewall mark. Marks do not exist yet when a packet comes here, so rules of
 * the configuration stand for them: all of what is set must fit. Ports in host order.
 */
struct mark_rule {
	__u32 service_idx;
	__u32 ifindex; /* 0: any */
	__u32 source[4];
	__u32 source_mask[4];
	__u32 destination[4];
	__u32 destination_mask[4];
	__u16 source_ports[2]; /* first, last */
	__u16 destination_ports[2];
	__u8 protocol; /* 0: any */
	__u8 family;   /* 4, 6 */
	__u16 spare;
	__u32 spare2[3];
};

#define MAX_MARK_RULES 64

/* --- Real servers and their next hops --- */

#define HOP_RESOLVED 0x01
#define HOP_LOCAL 0x02
#define HOP_GATEWAY6 0x04 /* the gateway's address is IPv6 */
#define HOP_BY_TC 0x08    /* its device takes no frames from XDP */
#define HOP_IPSEC 0x10   /* the kernel may have to encrypt what goes there: ipsec.h */

#define HOP_MTU_SHIFT 16 /* above the flags: the MTU; 0: not known */

struct next_hop {
	__u8 dst[6];
	__u8 src[6];
	__u32 ifindex;
	__u32 flags;
};

/* From where a packet leaves: the index of what differs between them. */
#define FROM_XDP 0
#define FROM_TC 1

/*
 * A copy of the hop for packets that need nothing but new MACs. mtu: for packets from XDP and from tc;
 * 0: take the slower path, which reads the rest of the server's line. Java changes the MACs only after
 * mtu has been 0 for longer than a program needs between reading both.
 */
struct dr_hop {
	__u8 dst[6];
	__u8 src[6];
	__u32 ifindex;
	__u16 mtu[2];
	__u32 spare;
};

#define METHOD_DR 0
#define METHOD_NAT 1
#define METHOD_TUN 2

#define TUNNEL_IPIP 0
#define TUNNEL_GUE 1
#define TUNNEL_GRE 2

#define TUNNEL_CHECKSUM 0x01
#define TUNNEL_REMOTE_CHECKSUM 0x02

/* How a real server with METHOD_TUN is reached: the outer header's addresses and what follows it. */
struct tunnel {
	struct address source; /* ours on the way there */
	struct address address;
	__u16 port; /* of GUE */
	__u8 kind;
	__u8 flags;
	__u8 ipv6; /* the outer header */
	__u8 spare[3];
};

#define REAL_USED 0x01
#define REAL_REMOVED 0x02
#define REAL_BY_ROUTE 0x08 /* of a service with SERVICE_BY_ROUTE or SERVICE_LOCAL_SERVER: no fast path */
#define REAL_LOST 0x10 /* of weight 0 as it does not serve, or as one of the next two */
#define REAL_DRAINED 0x20 /* by an operator: its established connections stay, whatever the service says; without REAL_LOST, UDP flows too */
#define REAL_DRAIN_EXPIRED 0x40 /* an operator's deadline is over: its connections end, whatever the service says */
#define REAL_SECOND_HOP 0x04 /* which of the two hops counts: the other one can be written */
/* With METHOD_NAT: it answers to an address of ours, and not to the client's: datapath/fnat/lport_assign.h */
#define REAL_FNAT 0x80

/*
 * First cache line: all that the fast path needs for direct routing. Second: what else it takes. The
 * family may differ from the service's with METHOD_TUN.
 */
struct real {
	struct dr_hop dr_hop;
	struct next_hop hop[2];
	struct address address;
	struct address gateway[2]; /* of the hop with the same number */
	__u16 port;
	__u8 method;
	__u8 flags;
	__u32 service_idx;
	__u32 weight;
	__u8 family;
	__u8 paused; /* with REAL_DRAINED: not by an operator, but because its check is failing */
	__u8 spare[2];
};

/* The hop that counts, by the server's flags. */
static __always_inline struct next_hop *real_hop_by_flags(struct real *real, __u8 flags)
{
	struct next_hop *hop = flags & REAL_SECOND_HOP ? &real->hop[1] : &real->hop[0];

	return ADDR_DEP(hop, flags);
}

static __always_inline struct next_hop *real_hop(struct real *real)
{
	return real_hop_by_flags(real, real->flags);
}

/*
 * Connections of a real server by activity, but for what busy processors hold back (struct percpu_slot), so a count may be
 * below zero for a moment; atomics from both sides. Overloaded is set when their
 * sum reaches upper and cleared when it falls below lower; upper 0: never.
 */
struct real_load {
	__u64 active;
	__u64 inactive;
	__u32 upper_threshold;
	__u32 lower_threshold;
	__u32 overloaded;
	__u32 next_alias_idx; /* the next real with the same address and port: replies look there, too; 0: none */
};

/* Per CPU. */
struct traffic {
	__u64 connections;
	__u64 packets;
	__u64 fast_packets; /* more of them: those of the fast path */
	__u64 bytes;
	__u64 out_packets;
	__u64 out_bytes;
};

/* --- Per-CPU slots for shared counters and cursors --- */

/*
 * What one processor knows of a counter or cursor that all of them share: include/percpu.h. Only that processor
 * writes it, but Java collects the amount, by compare-and-swap.
 */
struct percpu_slot {
	__u64 pending;  /* the number of what it is for | what has yet to be added to that << PERCPU_DELTA_SHIFT */
	__u64 cursor; /* its own cursor */
	__u32 tick;  /* jiffies */
	__u32 uses;  /* in that tick */
	__u16 contention;   /* how often it has found another processor's mark */
	__u16 reserved;  /* of what was taken in advance */
	__u16 accepted_usage;	/* in this tick a search for a local port ends with one of this use: LPORT_USAGE_… */
	__u16 shortage_count; /* so many searches in a row found no port but that of a handshake */
};

/* Who has last used the value of a slot a lot, and when. Only a hint. */
struct busy_mark {
	__u32 cpu;
	__u32 tick;
};

#define PERCPU_DELTA_SHIFT 24
/* Of a server the amount is: active + (inactive << PERCPU_INACTIVE_SHIFT). */
#define PERCPU_INACTIVE_SHIFT 20
/* Of a service's counter the number is: service << PERCPU_COUNTER_BITS | a verdict, or PERCPU_COUNTER_HALF_OPEN. */
#define PERCPU_COUNTER_BITS 6
#define PERCPU_COUNTER_HALF_OPEN 63

/* A processor's slots: where those of each kind begin. */
#define PERCPU_SLOT_LOADS 0	  /* 1,024, by server */
#define PERCPU_SLOT_COUNTERS 1024 /* 256, four for a service */
#define PERCPU_SLOT_CURSORS 1280	  /* 256, by service */
#define PERCPU_SLOT_LPORTS 1536	  /* 256, by server */
#define PERCPU_SLOT_SCANS 1792	  /* 128, by service */
#define PERCPU_SLOT_RATE_LIMITS 1920	  /* 64, by service */
#define PERCPU_SLOT_DROP_PACKET 1984
#define PERCPU_SLOT_OVERFLOWS 1985
#define PERCPU_SLOT_PENDING_CPUS 1986 /* load_count_pending_cpu() of include/load.h */
#define PERCPU_SLOT_NEW_CONNS 1987 /* percpu_detect_multi_cpu() of include/percpu.h; only its mark */
#define PERCPU_SLOTS 2048

/* --- NAT and fragments --- */

/* Which datagram a fragment belongs to; an IPv4 address in the first word, the others 0. */
struct frag_key {
	struct address source;
	struct address destination;
	__u32 id;
	__u32 protocol;
};

/* The way of a datagram's first fragment. */
struct frag_entry {
	__u32 real_idx;
	__u32 service_idx;
	__u32 last_seen; /* jiffies */
	__u32 nat;  /* NAT_SOURCE: an answer */
	struct address address; /* of an answer: the virtual address */
};

/* A client of a NAT server that serves a firewall mark; ports in network order. */
struct nat_client {
	struct address client;
	__u32 real_idx;
	__u16 client_port;
	__u16 server_port;
	__u32 protocol;
};

/* The virtual address and port that the client connected to. */
struct virtual_endpoint {
	struct address address;
	__u32 port;
};

/* --- Full NAT and the SYN proxy --- */

/*
 * Full NAT: the addresses of ours that a server sees, as numbers of local_addresses, and how it learns who its
 * client is.
 */
struct fnat_source {
	__u32 port_cursor;  /* programs: the turn of the next port */
	__u32 addr_range; /* the first of the addresses | how many << 16 */
	__u32 addr_method; /* CLIENT_ADDR_… */
	__u16 header_reserve;  /* the most bytes that it takes */
	__u8 low_mtu; /* also programs: the path has no room for them in a packet of 1280 bytes */
	__u8 no_timestamps; /* programs: it has declined timestamps that the SYN proxy had agreed with the client */
};

/* How a server learns who its client is: datapath/client_addr/client_addr.h */
#define CLIENT_ADDR_NONE 0
#define CLIENT_ADDR_TOA 1
#define CLIENT_ADDR_PROXY_V1 2
#define CLIENT_ADDR_PROXY_V2 3
#define CLIENT_ADDR_AS_SOURCE 4 /* the client stays the source: NAT behind a SYN proxy, datapath/synproxy/synproxy_nat.h */
#define CLIENT_ADDR_STRIP_PAYLOAD 5 /* of one segment only: it goes without its data, datapath/client_addr/client_addr_filter.h */

#define MAX_LOCAL_ADDRS 1024

/*
 * The port that a connection has at its server. local: number of the address | LPORT_….
 * owner: generation of the connection's entry | 25 bits of its hash; 0: none
 */
struct conn_lport {
	__u16 port;
	__u16 addr_flags;
	__u32 owner_tag;
} __attribute__((aligned(8))); /* read and written as a whole */

#define LPORT_SLOW_PATH 0x8000 /* its packets need more than other addresses and ports */
#define LPORT_SYNPROXY 0x4000 /* its client has answered a cookie: struct synproxy_port */
#define DELIVERY_METHOD_SHIFT 10 /* two bits: CLIENT_ADDR_TOA, once such a connection takes the fast path */
#define DELIVERY_BITS 0x3c00 /* in `addr_flags` of a local_port: method, sent and awaited */

struct conn_lport_set {
	struct conn_lport way[WAYS];
};

/*
 * The other direction: whose a port is, at one server. One cache line. What is here of a connection that has
 * ended serves the next one on this port.
 *
 * Three state machines share it, and only their headers write it: datapath/fnat/lport_state.h, client_addr_state.h and
 * synproxy_state.h (docs/development/full-nat.md). Other versions read these bits, in an upgrade and by sync.
 */
struct local_port {
	__u64 key; /* the flow that had it last; 0: never given */
	struct address client;
	__u32 real_idx;
	__u16 last_event;  /* when it was given, got a cookie, or its client closed: lport_time() */
	__u16 phase; /* lport_get_state() */
	__u16 port;
	union {
		__u16 addr_flags; /* all of them, at the same bits as in conn_lport */
		struct {
			__u16 addr_idx : 10; /* its number in local_addresses */
			__u16 addr_method : 2;   /* delivery: CLIENT_ADDR_… */
			__u16 addr_sent : 1;	    /* delivery: the client's address is on its way */
			__u16 addr_unacked : 1;  /* delivery: the server has not acknowledged it */
			__u16 proxied : 1;  /* proxy: the synproxy_port at the same place is valid */
			__u16 slow_path : 1;	    /* life: as LPORT_SLOW_PATH */
		};
	};
	/* Offsets, to which each machine contributes. What is added to the client's numbers: datapath/packet/tcp_adjust.h */
	__u32 seq_delta;
	__u32 tsval_delta;
	__u32 reply_seq_delta; /* and to the server's sequence numbers for the client */
	__u32 close_info;   /* life: who has sent a FIN or reset, and where the client's stream ends */
	union {
		__u32 early_cookie; /* DELIVERY_PENDING, DELIVERY_SENT: the server's, datapath/client_addr/server_cookie.h */
		__u32 last_tsval;   /* DELIVERY_NONE, DELIVERY_DONE: the timestamp of the client's FIN or reset */
	};
	__u16 server_port;
	__u8 protocol;
	__u8 header_len : 7;      /* delivery: so many bytes are in front of the client's; part of `seq_delta` */
	__u8 unconfirmed : 1; /* delivery: no SYN-ACK has confirmed `first_seq` */
	union {
		__u32 first_seq;  /* before DELIVERY_DONE: the client's first byte, as the client counts */
		__u32 cookie; /* DELIVERY_DONE: what was early_cookie */
	};
};

/* What the SYN proxy needs of a port, too, as long as that is `proxied`. */
struct synproxy_port {
	union {
		__u32 cookie_tsval; /* SYNPROXY_WAITING: the timestamp that the client got with our cookie */
		__u32 reply_tsval_delta; /* SYNPROXY_OPEN: what is added to the server's timestamps for the client */
	};
	__u16 window;	    /* the client's, when it answered the cookie */
	__u8 syn_options;	    /* of the client's SYN: SYN_OPT_… */
	__u8 state;	    /* enum synproxy_state; SYNPROXY_OPEN has the window scale above it */
	__u32 syn_sent_at;	    /* jiffies: when the first SYN went to the server */
	union {
		__u32 client_tsval;	      /* SYNPROXY_WAITING: the client's timestamp for that SYN */
		__u32 original_first_seq; /* SYNPROXY_OTHER_SYN: what the server's first SYN-ACK has acknowledged */
	};
};

enum synproxy_state {
	SYNPROXY_NONE = 0,
	SYNPROXY_WAITING = 1,
	SYNPROXY_OPEN = 2,
};

/* --- SIP persistence --- */

/* A call that a client of a service with SERVICE_SIP has: behind the key of its template. */
#define MAX_CALL_ID_BYTES 256
struct sip_call_id {
	struct address client; /* masked */
	__u32 bytes;
	__u8 id[MAX_CALL_ID_BYTES];
};

/* --- Redispatch, and signals to Java --- */

#define HANDSHAKES 16384
#define MAX_SERVERS_TRIED 3
#define OPTION_WORDS 6 /* enough for the SYNs of Linux, Windows and macOS */

enum handshake_state {
	HANDSHAKE_UNANSWERED,
	HANDSHAKE_REFUSED,
	HANDSHAKE_ANSWERED,
};

enum handshake_kind {
	HANDSHAKE_NEW,
	HANDSHAKE_REUSED, /* its entry is older, and may be a live connection's: anybody can forge a reset and a SYN */
	HANDSHAKE_PROXIED,
};

/* One word, so that a compare-and-swap takes a slot. */
union handshake_progress {
	__u64 all;
	struct {
		__u32 syn_sent_at; /* jiffies: when the SYN first went to its present server */
		__u8 state;
		__u8 kind;
		__u8 tried_count; /* servers; 0: the slot was never used */
		__u8 refusals;
	};
};

/* A SYN and the servers that got it, in one cache line: datapath/redispatch/handshake.h */
struct handshake {
	__u64 key; /* of its flow */
	union handshake_progress progress;
	__u32 syn_seq; /* the sequence number, in host order */
	__u32 real_idx[MAX_SERVERS_TRIED];
	__u32 refused_mask; /* a bit for each of them */
	__u32 tcp_flag_word;	/* the header's fourth word; 0: the options did not fit */
	union {
		__u32 option[OPTION_WORDS];
		__u32 lport_slot[MAX_SERVERS_TRIED]; /* HANDSHAKE_PROXIED: of the ports that it has left, plus 1 */
	};
};

/* A refused SYN that is to be sent again, unless its flags are 0: hooks/syn_replay.h */
struct syn_replay {
	struct handshake syn;
	struct address client;
	struct virtual_endpoint vip;
};

/* How the handshakes of a server go; times in jiffies: datapath/redispatch/handshake_stats.h */
struct handshake_stats {
	__u32 redispatched;   /* connections that have left it; Java takes them */
	__u32 pending_syns; /* sampled SYNs since the last completed handshake */
	__u32 tolerance;   /* so many more of them are usual */
	__u32 retries; /* since the last signal */
	__u32 sampled_at;
	__u32 completed_at;
	__u32 adjusted_at; /* the slack */
	__u32 signalled_at;
	__s32 abandoned; /* half-open entries that have left it, less those that came back; the sweep takes them */
	__u32 refused;	 /* of those */
};

/* The upper half of a word in `signals`. */
enum signal {
	SIGNAL_FAILURES = 0,	  /* below it the server */
	SIGNAL_REFUSED_SYNPROXY = 1, /* below it the place of a port whose SYN is due now */
	SIGNAL_REFUSED_DATAGRAM = 2, /* below it the server */
	SIGNAL_COLLISION = 3, /* below it the way of an entry that has kept a SYN out: datapath/nat/collision.h */
};

/* Above SIGNAL_COLLISION: the port of the entry's server, in network order; 0: not known. */
#define SIGNAL_PORT_SHIFT 48

/* --- Routes and network devices --- */

/* Slots of `used_hops`. Neighbours with the same address on different devices get different ones. */
#define USED_HOPS 4096
#define USED_HOP_STRIDE 1021

#define PREFIX_WORDS 1024

/* The clients of one family whose replies have the same route: datapath/packet/default_route.h */
struct default_route {
	__u32 renewed_at; /* jiffies: when Java last knew all of this to be true; 0: it is not */
	__u32 spare;
	struct address lookup_address;
	/* Bits of the clients that may have another route: by the first 16 bits; IPv6 also by those ^ the next 16. */
	__u64 prefix16_bits[PREFIX_WORDS];
	__u64 prefix32_bits[PREFIX_WORDS];
};

#define DEVICE_TX 0x01   /* send out of the same device with XDP_TX */
#define DEVICE_XMIT 0x02 /* it takes frames that XDP redirects */
#define DEVICE_XDP 0x04  /* it has the XDP program, and sluice_send beneath it */
#define DEVICE_VLAN0 0x08 /* a VLAN device with ID 0 gets its priority-tagged frames */
#define DEVICE_SENDER 0x10 /* sluice_send is attached to it */
#define DEVICES 4096

struct device {
	__u32 ifindex;
	__u16 flags;
	__u8 mac[6];
	union {
		__u32 needs_slow_path; /* of the loopback, by programs: a local client needs the full program */
		__u32 displaced;    /* of a virtual MAC, by programs: hooks/tc_virtual_mac.h */
	};
	__u32 xdp_passed_at; /* by programs: the last jiffy in which XDP may have passed a frame on */
	__u32 xdp_missed; /* by programs: frames arrive that XDP has not seen */
	__u32 unused[2];
};

/* --- Access lists and rate limits --- */

/* The clients that may come to a service: the longest prefix that fits decides. */
struct access_key {
	__u32 bits; /* 32 for the service, and the prefix's */
	__u32 service_idx;
	__u32 address[4];
};

/* Before a service's number: the clients that have a PROXY header of their own. */
#define TRUSTED_LISTS 0x10000

/* In `access`, in place of a service's number: the MAC addresses of the other directors, as prefixes of 48 bits. */
#define DIRECTOR_MACS (MAX_SERVICES + 6)

/* In `blocks`, in place of a service's number: the blocks of all services. IPv6 has the next number. */
#define GLOBAL_BLOCK_LIST MAX_SERVICES

/* The token buckets of four clients: datapath/service/admission.h */
#define TOKEN_BUCKET_SETS 8192
struct token_bucket_set {
	__u64 way[WAYS];
};

/* --- Packet tracing --- */

/* Which packets are traced: one end has this address, and one end this port. */
struct trace_filter {
	struct address address;
	struct address mask;
	__u32 match_count; /* programs: how many matched */
	__u16 port; /* 0: any */
	__u8 family; /* 0: any */
	__u8 capture_frames; /* 1: records have the frame, too */
};

#define TRACE_RECORDS 1024
#define TRACE_FRAME 1520 /* a whole frame at an MTU of 1500, with a VLAN tag */

/* One of them and its verdict. */
struct trace_record {
	struct address source;
	struct address destination;
	__u32 sequence; /* the first is 1 */
	__u32 service_idx;
	__u32 real_idx;
	__u32 ifindex;
	__u32 bytes;
	__u16 source_port;
	__u16 destination_port;
	__u8 protocol;
	__u8 verdict;
	__u8 family;
	__u8 spare;
	__u32 redispatched; /* 1: a SYN that goes to another server than before */
	__u64 nanos; /* CLOCK_MONOTONIC */
	__u32 frame_bytes;
	__u32 captured; /* bytes in frame */
	__u8 frame[TRACE_FRAME]; /* as it arrived */
};

/* A record while it is written. ctx_load_bytes() at XDP needs a buffer of CTX_MAX_LOAD_BYTES bytes. */
struct trace_buffer {
	struct trace_record record;
	__u8 padding[2048 - TRACE_FRAME];
};

/* --- Global configuration --- */

/* Features in use (config.features); each costs packets time only while its bit is set. */
#define FEATURE_MARK_RULES 0x01
#define FEATURE_FTP 0x02
#define FEATURE_ALL_PORTS 0x04
#define FEATURE_CUSTOM_TIMEOUTS 0x08	 /* a service has times of its own */
#define FEATURE_SIP 0x20 /* a service tells its clients apart by calls */
#define FEATURE_TRACE 0x10 /* packets are traced: no fast path */
#define FEATURE_IPSEC 0x40 /* the kernel has IPsec policies */
#define FEATURE_KERNEL_CT 0x80 /* answers to the servers' own calls come to virtual addresses */
#define FEATURE_PUBLISHED 0x100 /* the firewall may send packets for a server here on to another */
#define FEATURE_LOG 0x1000 /* there are services with SERVICE_LOGGED */
#define FEATURE_FNAT 0x200 /* there are servers with REAL_FNAT */
#define FEATURE_REDISPATCH 0x400 /* there are services with SERVICE_REDISPATCH */
#define FEATURE_BLOCK_LIST 0x800 /* there are blocked clients */

/* These have to be checked before a packet's exact service, so there is no fast path. */
#define NO_FAST_PATH (FEATURE_MARK_RULES | FEATURE_TRACE)

/* The kernel's net.ipv4.vs.* that decide here. */
#define KNOB_SLOPPY_TCP 0x01
#define KNOB_SECURE_TCP 0x02
#define KNOB_EXPIRE_NODEST 0x04
#define KNOB_EXPIRE_QUIESCENT 0x08
#define KNOB_SLOPPY_SCTP 0x10
#define KNOB_CACHE_BYPASS 0x20
#define KNOB_NAT_ICMP_SEND 0x40
#define KNOB_SCHEDULE_ICMP 0x80
#define KNOB_NO_PMTU_DISC 0x100 /* outer headers without DF */
/* Not the kernel's: connections of an old plane are being migrated. */
#define KNOB_MIGRATING 0x200
/* Nor this: connections of another director are on their way here. */
#define KNOB_AWAITING_SYNC 0x400
/* Nor these: connection sync runs (datapath/sync/sync_wait.h), and there are recipients of records (datapath/sync/sync_record.h). */
#define KNOB_SYNC_ENABLED 0x800
#define KNOB_SYNC_RECORDS 0x1000

/* Added to await_sync_from, it leaves only the deadline of hooks/tc_virtual_mac.h: no clock gets that far. */
#define AWAIT_SYNC_NO_HOLD (1ULL << 62)

/* Written by Java; timeouts in jiffies. */
struct config {
	__u32 magic;
	__u32 layout;
	__u64 seed;
	__u64 hash_factor[3]; /* odd, and as secret */
	__u64 sets_in_use; /* of the main table, less one | former ones << 32: conn_sets.h */
	__u32 min_established_timeout;	   /* jiffies; the shortest timeout of established connections and UDP */
	__u32 half_second;
	__u32 features; /* FEATURE_… */
	__u32 nat_servers; /* servers whose replies come through here; 0: replies are not looked for */
	__u32 timeout[STATES];
	__u64 clock;
	__u32 knobs;
	__u32 conn_reuse_mode;
	__u32 rule_count; /* how many */
	__u32 lblc_expiration;
	__u32 lblcr_expiration;
	__u32 drop_rate; /* every so many-th new connection is dropped; 0: none */
	__s32 drop_counter; /* programs */
	__u32 active_filter;	    /* which of the two connection filters programs read */
	__u32 filter_bytes[2]; /* their sizes, less one */
	__u64 overflow; /* programs: how often an entry found both sets full | places for overflow << 48; 0: none lies there */
	__u32 key_collisions; /* programs: how often two IPv6 clients had the same key; 0: no two have now */
	__u32 table_full_at; /* programs: when an entry found no free way at all */
	/* The ports of local addresses: so many from the first one on, except for a gap. */
	__u32 lport_count;
	__u16 lport_first; /* in host order, as the next two */
	__u16 lport_gap_start;
	__u16 lport_gap_size;
	__u16 multi_cpu; /* programs set it, Java clears it each second: several processors open many connections */
	__u32 lports_crowded; /* programs set it, Java clears it: free ports had no free slot in local_ports */
	__u64 await_sync_from; /* CLOCK_MONOTONIC, ns: from then on as with KNOB_AWAITING_SYNC; 0: never */
	__u32 sync_idle_threshold; /* jiffies: datapath/sync/change_flags.h; 0: nobody reads changes */
	__u32 evicted_at; /* programs: when a live entry of the main table was last evicted */
};

#include "log_types.h"
#include "record_types.h"

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Every map: key, value, who writes it. All arrays, so that a lookup is an addition; tables and those
 * with MMAPABLE are read and written by Java without system calls. Sizes here are the smallest; Java
 * sets the real ones before loading.
 */
#ifndef SLUICE_MAPS_H
#define SLUICE_MAPS_H

#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#include "types.h"
#include "verdict.h"

/*
 * 1 in sluice_which.bpf.c, whose stages only say what they would do: there nothing changes that others read. The
 * means for it are in include/asks.h; what writes without them looks at ASKS.
 */
#ifndef ASKS
#define ASKS 0
#define set_ended(real, active)
#define has_ended() 0
#define LEAVE_OUT_ENDED(server, connections, others)
#endif

#define ARRAY_MAP(name, value_type, entries, flags)                                               \
	struct {                                                                                   \
		__uint(type, BPF_MAP_TYPE_ARRAY);                                                  \
		__uint(max_entries, entries);                                                      \
		__uint(map_flags, flags);                                                          \
		__type(key, __u32);                                                                \
		__type(value, value_type);                                                         \
	} name SEC(".maps")

/*
 * A table has a power of two of entries, and AT() leads to one of them. All of it is one value of a map:
 * its address is known when the program is loaded, and no index goes through memory, which each lookup in
 * an array of many values waits for. Before Linux 6.0 a value has 4 MB at most: there (SMALL_VALUES) a
 * table is such an array.
 */
#ifdef SMALL_VALUES
#define TABLE_OF(name, value_type, entries) ARRAY_MAP(name, value_type, entries, BPF_F_MMAPABLE)
/* A function, so that all numbers have one place on the stack. */
static __always_inline void *value_at(void *map, __u32 number)
{
	return bpf_map_lookup_elem(map, &number);
}
#define AT_CUT(table, number) ((__typeof__(table.value))value_at(&table, number))
#else
#define TABLE_OF(name, value_type, entries)                                                        \
	struct {                                                                                   \
		value_type entry[entries];                                                            \
	} name SEC(".bss." #name)
/* There is an entry behind each number, so that nobody has to look whether there is. */
#define AT_CUT(table, number)                                                                      \
	({                                                                                         \
		__typeof__(&table.entry[0]) entry_ =                                               \
			(void *)&table + (__u64)(number) * sizeof(table.entry[0]);                 \
		if (!entry_)                                                                       \
			__builtin_unreachable();                                                   \
		entry_;                                                                            \
	})
#endif

/* AT_CUT is for numbers that have been cut to the table's size. */
#define AT(table, number) AT_CUT(table, CUT_TO_##table(number))

#define TABLE(name, value_type) TABLE_OF(name, value_type, 16)

/*
 * Constants that Java sets before loading, in the instructions themselves, where reading a variable would
 * take two more each time: Java knows the places by these values (BpfSpec.withConstant).
 */
#define SERVICE_MASK 0x5eed0001
#define NAT_MASK 0x5eed0002
#define SERVICES_MASK 0x5eed0003
#define POOL_MASK 0x5eed0004
#define REALS_MASK 0x5eed0005
#define CONN_MASK 0x5eed0006
#define EMBRYO_MASK 0x5eed0007
#define TEST_CLOCK 0x5eed0008
#define PROCESSOR_MASK 0x5eed0009
#define TRAFFIC_ROW 0x5eed000a
#define PRESENCE_MASK 0x5eed000b
#define SOURCE_MASK 0x5eed000c
#define GIVEN_MASK 0x5eed000d
#define LOCAL_MASK 0x5eed000e
#define GIVEN_EMBRYO_MASK 0x5eed000f
#define LOCK_MASK 0x5eed0010
#define OWN_MASK 0x5eed0011
#define WAY_FLAGS_MASK 0x5eed0012
#define CLIENT6_MASK 0x5eed0020
#define EMBRYO6_MASK 0x5eed0021

const __u32 service_mask = SERVICE_MASK;
const __u32 nat_mask = NAT_MASK;
const __u32 services_mask = SERVICES_MASK;
const __u32 pool_mask = POOL_MASK;
const __u32 real_mask = REALS_MASK;
const __u32 conn_mask = CONN_MASK;
const __u32 embryo_mask = EMBRYO_MASK;
const __u32 client6_mask = CLIENT6_MASK;
const __u32 embryo6_mask = EMBRYO6_MASK;
const __u32 test_clock = TEST_CLOCK;
const __u32 processor_mask = PROCESSOR_MASK;
const __u32 traffic_row = TRAFFIC_ROW; /* bytes of the totals that a processor has */
const __u32 presence_mask = PRESENCE_MASK;
const __u32 source_mask = SOURCE_MASK;
const __u32 given_mask = GIVEN_MASK;
const __u32 local_mask = LOCAL_MASK;
const __u32 given_embryo_mask = GIVEN_EMBRYO_MASK;
const __u32 lock_mask = LOCK_MASK;
const __u32 own_mask = OWN_MASK;
const __u32 way_flags_mask = WAY_FLAGS_MASK;

#define BAKED(constant)                                                                            \
	({                                                                                         \
		__u32 baked_ = constant;                                                           \
		asm("" : "+r"(baked_));                                                            \
		baked_;                                                                            \
	})

/* The operation is one instruction with the constant in it. */
#define CUT(number, mask)                                                                          \
	({                                                                                         \
		__u64 cut_ = (number);                                                             \
		asm("%0 &= %1" : "+r"(cut_) : "i"(mask));                                          \
		cut_;                                                                              \
	})
#define TIMES(number, constant)                                                                    \
	({                                                                                         \
		__u64 times_ = (number);                                                           \
		asm("%0 *= %1" : "+r"(times_) : "i"(constant));                                    \
		times_;                                                                            \
	})

#define CUT_TO_service_table(n) CUT(n, SERVICE_MASK)
#define CUT_TO_nat_table(n) CUT(n, NAT_MASK)
#define CUT_TO_services(n) CUT(n, SERVICES_MASK)
#define CUT_TO_drops(n) CUT(n, SERVICES_MASK)
#define CUT_TO_pool(n) CUT(n, POOL_MASK)
#define CUT_TO_reals(n) CUT(n, REALS_MASK)
#define CUT_TO_tunnels(n) CUT(n, REALS_MASK)
#define CUT_TO_loads(n) CUT(n, REALS_MASK)
#define CUT_TO_streaks(n) CUT(n, REALS_MASK)
#define CUT_TO_handshakes(n) CUT(n, HANDSHAKES - 1)
#define CUT_TO_conns(n) CUT(n, CONN_MASK)
#define CUT_TO_clients6(n) CUT(n, CLIENT6_MASK)
#define CUT_TO_presence(n) CUT(n, PRESENCE_MASK)
#define CUT_TO_way_flags(n) CUT(n, WAY_FLAGS_MASK)
#define CUT_TO_block_flags(n) CUT(n, BLOCK_WORDS - 1)
#define CUT_TO_embryos(n) CUT(n, EMBRYO_MASK)
#define CUT_TO_embryos6(n) CUT(n, EMBRYO6_MASK)
#define CUT_TO_owns(n) CUT(n, OWN_MASK)
#define CUT_TO_locks(n) CUT(n, LOCK_MASK)
#define CUT_TO_sources(n) CUT(n, SOURCE_MASK)
#define CUT_TO_given_ports(n) CUT(n, GIVEN_MASK)
#define CUT_TO_given_embryos(n) CUT(n, GIVEN_EMBRYO_MASK)
#define CUT_TO_local_ports(n) CUT(n, LOCAL_MASK)
#define CUT_TO_proxied_ports(n) CUT(n, LOCAL_MASK)
#define CUT_TO_local_addresses(n) ((__u64)(n) & (LOCALS - 1))
#define CUT_TO_busy_marks(n) CUT(n, OWN_SLOTS - 1)
#define CUT_TO_used_hops(n) CUT(n, USED_HOPS - 1)
#define CUT_TO_devices(n) ((__u64)(n) & (DEVICES - 1))

#define PERCPU_MAP(name, value_type, entries)                                                     \
	struct {                                                                                   \
		__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);                                           \
		__uint(max_entries, entries);                                                      \
		__type(key, __u32);                                                                \
		__type(value, value_type);                                                         \
	} name SEC(".maps")

/*
 * Working memory for what the stack has no room for; a processor has one packet at a time. All users share one map,
 * as a program may refer to 64 at most (StackTest). Each load has its own, so it holds nothing for another program.
 */
enum scratch_slot {
	SCRATCH_OPENING,
	SCRATCH_PICK,
	SCRATCH_LEAST,
	SCRATCH_HEADERS,
	SCRATCH_NAT_LOOKUP,
	SCRATCH_ENDPOINT,
	SCRATCH_FIB,
	SCRATCH_RULE_INPUT,
	SCRATCH_FIRST,
	SCRATCH_SEGMENT,
	SCRATCH_ICMP_FLOW,
	SCRATCH_CROSSING,
	SCRATCH_SLOTS,
};

struct scratch {
	__u64 word[32];
};
PERCPU_MAP(scratch, struct scratch, SCRATCH_SLOTS);

#define SCRATCH(slot, type)                                                                        \
	({                                                                                         \
		_Static_assert(sizeof(type) <= sizeof(struct scratch), "it needs a map of its own"); \
		__u32 slot_ = slot;                                                                \
		(type *)bpf_map_lookup_elem(&scratch, &slot_);                                     \
	})

/* bucket number -> four services; Java. Two buckets by two hashes; a power of two of them. */
TABLE(service_table, struct service_bucket);

/* bucket number -> four NAT servers, by which replies are recognised; Java. */
TABLE(nat_table, struct service_bucket);

/* service number -> its rings; Java, but ring.next which the picking programs count up. */
TABLE(services, struct service);

/* service number -> its packets that were dropped, by verdict, and see count_completed(); programs, by atomics. */
struct drops {
	__u64 packets[VERDICT_COUNT];
};
TABLE(drops, struct drops);

/* line number -> 16 picks, that is numbers of reals; Java. */
TABLE(pool, struct pool_line);

/* real number -> address and next hop; Java. */
TABLE(reals, struct real);

/* real number -> how its packets are wrapped; Java. */
TABLE(tunnels, struct tunnel);

/* real number -> connections now; programs and Java's sweep, by atomics. */
TABLE(loads, struct load);

/* real number -> how its handshakes go; programs, and Java takes the counts. */
TABLE(streaks, struct streak);

/* hash of a flow -> its handshake; programs. */
TABLE_OF(handshakes, struct handshake, HANDSHAKES);

/* Words that wake Java: enum signal. One page of the largest size. */
struct {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, 65536);
} signals SEC(".maps");

/*
 * processor * (real_mask + 1) + real number -> totals; programs, each on its own processor. No
 * server has the number 0: there Java keeps the fast path's packets of servers that are gone.
 */
TABLE_OF(traffic, struct traffic, 32);

/* Which packets carry a firewall mark; Java. */
ARRAY_MAP(rules, struct rule, RULES, BPF_F_MMAPABLE);

/* lblc, lblcr: a destination's servers; programs. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 16384);
	__type(key, struct place_key);
	__type(value, struct place);
} places SEC(".maps");

/* key of a template -> the call it is of; programs. Only for those who list templates. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 4096);
	__type(key, __u64);
	__type(value, struct call);
} calls SEC(".maps");

/* 0 -> which packets are traced; Java, except the count. The newest TRACE_RECORDS of them; programs. */
ARRAY_MAP(watches, struct trace_filter, 1, BPF_F_MMAPABLE);
ARRAY_MAP(sights, struct trace_record, TRACE_RECORDS, BPF_F_MMAPABLE);

/* 0 -> who gets records, and how many there have been; Java and programs. */
ARRAY_MAP(recording, struct recording, 1, BPF_F_MMAPABLE);

static __always_inline struct recording *recording_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&recording, &first);
}

/* hash of a flow without an entry -> when it was first seen; programs. */
ARRAY_MAP(sightings, struct sighting_set, SIGHTING_SETS, BPF_F_MMAPABLE);

/* 0: IPv4, 1: IPv6 -> who is behind the default route; Java. */
ARRAY_MAP(default_routes, struct default_route, 2, BPF_F_MMAPABLE);

/* A client's prefix of a service -> 1: it may come, 0: it may not; Java. */
struct {
	__uint(type, BPF_MAP_TYPE_LPM_TRIE);
	__uint(max_entries, 65536);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, struct access_key);
	__type(value, __u32);
} access SEC(".maps");

/* The same for blocked networks; Java. A trie of their own, so that they never take the room of an allow list. */
struct {
	__uint(type, BPF_MAP_TYPE_LPM_TRIE);
	__uint(max_entries, 65536);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, struct access_key);
	__type(value, __u32);
} blocks SEC(".maps");

/* hash of a service and a client -> its token bucket; programs. */
ARRAY_MAP(client_buckets, struct bucket_set, BUCKET_SETS, BPF_F_MMAPABLE);

/* verdict, or VERDICT_COUNT + event -> packets; programs. */
PERCPU_MAP(counters, __u64, VERDICT_COUNT + EVENT_COUNT);

/* set number -> four connections; programs, and Java's sweep. A power of two of them. */
TABLE(conns, struct conn_set);

/* way / 64, and way / BLOCK_WAYS / 64 -> what has changed in conns; programs set bits, Java clears them. */
TABLE(way_flags, struct way_flags);
TABLE_OF(block_flags, __u64, BLOCK_WORDS);

/* set number -> four connections that have only shown a SYN; programs, and Java's sweep. */
TABLE(embryos, struct conn_set);

/* datagram -> where its first fragment went; programs. */
#define DATAGRAMS 16384
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, DATAGRAMS);
	__type(key, struct datagram);
	__type(value, struct trail);
} fragments SEC(".maps");

/* set number -> the IPv6 clients of its connections; who has locked the key. Small until a service needs them. */
TABLE(clients6, struct client_set);
TABLE(embryos6, struct client_set);

/* hash of a connection's key -> 1 while somebody opens it; programs. */
TABLE(locks, struct lock);

/* processor * OWN_SLOTS + slot -> include/busy.h; programs, each on its own processor, and Java. */
TABLE(owns, struct own);

/* slot -> the same; programs. */
TABLE_OF(busy_marks, struct busy_mark, OWN_SLOTS);

/* Full NAT; these are small until a server needs it. Real number -> what it sees of its clients; Java, but next. */
TABLE(sources, struct source);

/* Set number -> the ports of its connections; who has locked their keys. */
TABLE(given_ports, struct given_set);
TABLE(given_embryos, struct given_set);

/* Hash of server and local address, plus the port -> whose it is; programs. */
TABLE(local_ports, struct local_port);

/* The same number -> what the SYN proxy needs of it; programs. */
TABLE(proxied_ports, struct proxied_port);

/* Number -> an address of ours that servers see; Java. */
TABLE_OF(local_addresses, struct address, LOCALS);

/* hash of a next hop -> 1: something was sent to it; programs (include/hook.h), and Java clears it. */
TABLE_OF(used_hops, __u64, USED_HOPS);

/* ifindex % DEVICES -> the device's MAC; Java. */
TABLE_OF(devices, struct device, DEVICES);

/*
 * 0 -> lines of text that say how to read connections from the other maps; Java (TableDescription.java).
 * Every later version reads it, so the map's name, shape and pin never change.
 */
struct table_description {
	char text[4096];
};
ARRAY_MAP(portrait, struct table_description, 1, BPF_F_MMAPABLE);

/* One global instead of a map with one entry: reading it costs a load. Java. */
volatile struct config config SEC(".data.config");

#define READ(x) (*(volatile __typeof__(x) *)&(x))

/* So many processors have rows of their own: at least those that were online when the tables were made. */
static __always_inline __u32 processors(void)
{
	return BAKED(processor_mask) + 1;
}

static __always_inline __u64 my_processor(void)
{
	/* The helper as it is, without the conversion to 32 bits. */
	__u64 (*processor)(void) = (void *)BPF_FUNC_get_smp_processor_id;

	return processor();
}

/* Processors that were added later share one more row of the totals, by atomics, and have no slots in `owns`. */
static __always_inline int is_hot_plugged(__u32 processor)
{
	return __builtin_expect(processor > BAKED(processor_mask), 0);
}

/* The beginning of a row of the totals: in bytes, or in entries of an array. */
static __always_inline __u64 row_at(__u64 row)
{
#ifdef SMALL_VALUES
	return row * (BAKED(real_mask) + 1);
#else
	return TIMES(row, TRAFFIC_ROW);
#endif
}

#ifdef SMALL_VALUES
#define TRAFFIC_AT(row, number) AT_CUT(traffic, (row) + (number))
#else
static __always_inline struct traffic *TRAFFIC_AT(__u64 row, __u64 number)
{
	struct traffic *at = (struct traffic *)((void *)&traffic + row) + number;

	if (!at)
		__builtin_unreachable();
	return at;
}
#endif

/* In these two, number is cut to the table's size. */
#define OWN_TRAFFIC(processor, number) TRAFFIC_AT(row_at(CUT(processor, PROCESSOR_MASK)), number)
#define SHARED_TRAFFIC(number) TRAFFIC_AT(row_at(processors()), number)

/* Adds a packet to two fields of a server's totals; 0: there are none. */
#define ADD_PACKET(number, packets, bytes, length)                                                 \
	({                                                                                         \
		__u64 processor_ = my_processor();                                                 \
		struct traffic *total_;                                                            \
		if (is_hot_plugged(processor_)) {                                                  \
			total_ = SHARED_TRAFFIC(number);                                           \
			if (total_) {                                                              \
				(void)__sync_fetch_and_add(&total_->packets, 1);                   \
				(void)__sync_fetch_and_add(&total_->bytes, length);                \
			}                                                                          \
		} else {                                                                           \
			total_ = OWN_TRAFFIC(processor_, number);                                  \
			if (total_) {                                                              \
				total_->packets += 1;                                              \
				total_->bytes += length;                                           \
			}                                                                          \
		}                                                                                  \
		total_ != 0;                                                                       \
	})

/* Counts a packet on the fast path. number: cut to the table's size. */
static __always_inline int count_fast_packet(__u64 number, __u64 length)
{
	return ADD_PACKET(number, fast_packets, bytes, length);
}

/* Counts any other packet to a server. */
static __always_inline int count_in(__u32 real, __u64 length)
{
	return ADD_PACKET(CUT_TO_reals(real), packets, bytes, length);
}

/* Counts a packet from a server. */
static __always_inline int count_out(__u32 real, __u64 length)
{
	return ADD_PACKET(CUT_TO_reals(real), out_packets, out_bytes, length);
}

/* Counts a connection to a server; returns how many this processor's row has. */
static __always_inline __u64 count_connection(__u32 real)
{
	__u64 processor = my_processor();
	struct traffic *total;

	if (is_hot_plugged(processor)) {
		total = SHARED_TRAFFIC(CUT_TO_reals(real));
		return total ? __sync_fetch_and_add(&total->connections, 1) + 1 : 0;
	}
	total = OWN_TRAFFIC(processor, CUT_TO_reals(real));
	return total ? ++total->connections : 0;
}

static __always_inline void count(__u32 index)
{
	__u64 *n = bpf_map_lookup_elem(&counters, &index);

	if (n && !ASKS)
		*n += 1;
}

static __always_inline void count_event(enum event event)
{
	count(VERDICT_COUNT + event);
}

#if !ASKS
#define WRITE(x, v) (*(volatile __typeof__(x) *)&(x) = (v))
#endif

/* A write takes the cache line from all other processors, even if it changes nothing. */
#define WRITE_IF_OTHER(x, v)                                                                       \
	({                                                                                         \
		if (READ(x) != (v))                                                                \
			WRITE(x, v);                                                               \
	})

#endif

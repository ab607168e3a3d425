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
 * means for it are in include/dry_run.h; what writes without them looks at DRY_RUN.
 */
#ifndef DRY_RUN
#define DRY_RUN 0
#define dry_run_set_deleted(real_idx, active)
#define dry_run_has_deleted() false
#define DRY_RUN_EXCLUDE_DELETED(server, connections, others)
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
 * A table has a power of two of entries, and TABLE_AT() leads to one of them. All of it is one value of a map:
 * its address is known when the program is loaded, and no index goes through memory, which each lookup in
 * an array of many values waits for. Before Linux 6.0 a value has 4 MB at most: there (SMALL_VALUES) a
 * table is such an array.
 */
#ifdef SMALL_VALUES
#define DEFINE_SIZED_TABLE(name, value_type, entries) ARRAY_MAP(name, value_type, entries, BPF_F_MMAPABLE)
/* A function, so that all numbers have one place on the stack. */
static __always_inline void *table_lookup(void *map, __u32 index)
{
	return bpf_map_lookup_elem(map, &index);
}
#define TABLE_AT_MASKED(table, index) ((__typeof__(table.value))table_lookup(&table, index))
#else
#define DEFINE_SIZED_TABLE(name, value_type, entries) \
	struct {                                      \
		value_type entry[entries];            \
	} name SEC(".bss." #name)
/* There is an entry behind each number, so that nobody has to look whether there is. */
#define TABLE_AT_MASKED(table, index)                                             \
	({                                                                        \
		__typeof__(&table.entry[0]) entry_ =                              \
			(void *)&table + (__u64)(index) * sizeof(table.entry[0]); \
		if (!entry_)                                                      \
			__builtin_unreachable();                                  \
		entry_;                                                           \
	})
#endif

/* TABLE_AT_MASKED is for numbers that have been cut to the table's size. */
#define TABLE_AT(table, index) TABLE_AT_MASKED(table, MASK_INDEX_##table(index))

#define DEFINE_TABLE(name, value_type) DEFINE_SIZED_TABLE(name, value_type, 16)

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

#define LOAD_TIME_CONST(constant)        \
	({                               \
		__u32 value_ = constant; \
		asm("" : "+r"(value_));  \
		value_;                  \
	})

/* The operation is one instruction with the constant in it. */
#define MASK_INDEX(index, mask)                              \
	({                                                   \
		__u64 masked_ = (index);                     \
		asm("%0 &= %1" : "+r"(masked_) : "i"(mask)); \
		masked_;                                     \
	})
#define MULTIPLY_CONST(index, constant)                           \
	({                                                        \
		__u64 product_ = (index);                         \
		asm("%0 *= %1" : "+r"(product_) : "i"(constant)); \
		product_;                                         \
	})

#define MASK_INDEX_service_table(n) MASK_INDEX(n, SERVICE_MASK)
#define MASK_INDEX_nat_table(n) MASK_INDEX(n, NAT_MASK)
#define MASK_INDEX_services(n) MASK_INDEX(n, SERVICES_MASK)
#define MASK_INDEX_drops(n) MASK_INDEX(n, SERVICES_MASK)
#define MASK_INDEX_pool(n) MASK_INDEX(n, POOL_MASK)
#define MASK_INDEX_reals(n) MASK_INDEX(n, REALS_MASK)
#define MASK_INDEX_tunnels(n) MASK_INDEX(n, REALS_MASK)
#define MASK_INDEX_loads(n) MASK_INDEX(n, REALS_MASK)
#define MASK_INDEX_streaks(n) MASK_INDEX(n, REALS_MASK)
#define MASK_INDEX_handshakes(n) MASK_INDEX(n, HANDSHAKES - 1)
#define MASK_INDEX_conns(n) MASK_INDEX(n, CONN_MASK)
#define MASK_INDEX_clients6(n) MASK_INDEX(n, CLIENT6_MASK)
#define MASK_INDEX_presence(n) MASK_INDEX(n, PRESENCE_MASK)
#define MASK_INDEX_way_flags(n) MASK_INDEX(n, WAY_FLAGS_MASK)
#define MASK_INDEX_block_flags(n) MASK_INDEX(n, BLOCK_WORDS - 1)
#define MASK_INDEX_embryos(n) MASK_INDEX(n, EMBRYO_MASK)
#define MASK_INDEX_embryos6(n) MASK_INDEX(n, EMBRYO6_MASK)
#define MASK_INDEX_owns(n) MASK_INDEX(n, OWN_MASK)
#define MASK_INDEX_locks(n) MASK_INDEX(n, LOCK_MASK)
#define MASK_INDEX_sources(n) MASK_INDEX(n, SOURCE_MASK)
#define MASK_INDEX_given_ports(n) MASK_INDEX(n, GIVEN_MASK)
#define MASK_INDEX_given_embryos(n) MASK_INDEX(n, GIVEN_EMBRYO_MASK)
#define MASK_INDEX_local_ports(n) MASK_INDEX(n, LOCAL_MASK)
#define MASK_INDEX_proxied_ports(n) MASK_INDEX(n, LOCAL_MASK)
#define MASK_INDEX_local_addresses(n) ((__u64)(n) & (MAX_LOCAL_ADDRS - 1))
#define MASK_INDEX_busy_marks(n) MASK_INDEX(n, PERCPU_SLOTS - 1)
#define MASK_INDEX_used_hops(n) MASK_INDEX(n, USED_HOPS - 1)
#define MASK_INDEX_devices(n) ((__u64)(n) & (DEVICES - 1))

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
	SCRATCH_CONN_REQUEST,
	SCRATCH_SCHED_REQUEST,
	SCRATCH_LEAST_SEARCH,
	SCRATCH_HEADERS,
	SCRATCH_NAT_LOOKUP,
	SCRATCH_ENDPOINT,
	SCRATCH_FIB,
	SCRATCH_RULE_INPUT,
	SCRATCH_FRAG,
	SCRATCH_TCP_ADJUST,
	SCRATCH_ICMP_FLOW,
	SCRATCH_XLAT,
	SCRATCH_SLOTS,
};

struct scratch {
	__u64 word[32];
};
PERCPU_MAP(scratch, struct scratch, SCRATCH_SLOTS);

#define SCRATCH(slot, type)                                            \
	({                                                             \
		_Static_assert(sizeof(type) <= sizeof(struct scratch), \
			       "it needs a map of its own");           \
		__u32 slot_ = slot;                                    \
		(type *)bpf_map_lookup_elem(&scratch, &slot_);         \
	})

/* bucket number -> four services; Java. Two buckets by two hashes; a power of two of them. */
DEFINE_TABLE(service_table, struct service_bucket);

/* bucket number -> four NAT servers, by which replies are recognised; Java. */
DEFINE_TABLE(nat_table, struct service_bucket);

/* service number -> its rings; Java, but sched_ring.cursor which the picking programs count up. */
DEFINE_TABLE(services, struct service);

/* service number -> its packets that were dropped, by verdict, and see stats_count_handshake(); programs, by atomics. */
struct drops {
	__u64 packets[VERDICT_COUNT];
};
DEFINE_TABLE(drops, struct drops);

/* line number -> 16 picks, that is numbers of reals; Java. */
DEFINE_TABLE(pool, struct pool_line);

/* real number -> address and next hop; Java. */
DEFINE_TABLE(reals, struct real);

/* real number -> how its packets are wrapped; Java. */
DEFINE_TABLE(tunnels, struct tunnel);

/* real number -> connections now; programs and Java's sweep, by atomics. */
DEFINE_TABLE(loads, struct real_load);

/* real number -> how its handshakes go; programs, and Java takes the counts. */
DEFINE_TABLE(streaks, struct handshake_stats);

/* hash of a flow -> its handshake; programs. */
DEFINE_SIZED_TABLE(handshakes, struct handshake, HANDSHAKES);

/* Words that wake Java: enum signal. One page of the largest size. */
struct {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, 65536);
} signals SEC(".maps");

/*
 * processor * (real_mask + 1) + real number -> totals; programs, each on its own processor. No
 * server has the number 0: there Java keeps the fast path's packets of servers that are gone.
 */
DEFINE_SIZED_TABLE(traffic, struct traffic, 32);

/* Which packets carry a firewall mark; Java. */
ARRAY_MAP(rules, struct mark_rule, MAX_MARK_RULES, BPF_F_MMAPABLE);

/* lblc, lblcr: a destination's servers; programs. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 16384);
	__type(key, struct lblc_key);
	__type(value, struct lblc_entry);
} places SEC(".maps");

/* key of a template -> the call it is of; programs. Only for those who list templates. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 4096);
	__type(key, __u64);
	__type(value, struct sip_call_id);
} calls SEC(".maps");

/* 0 -> which packets are traced; Java, except the count. The newest TRACE_RECORDS of them; programs. */
ARRAY_MAP(watches, struct trace_filter, 1, BPF_F_MMAPABLE);
ARRAY_MAP(sights, struct trace_record, TRACE_RECORDS, BPF_F_MMAPABLE);

/* 0 -> who gets records, and how many there have been; Java and programs. */
ARRAY_MAP(recording, struct sync_state, 1, BPF_F_MMAPABLE);

static __always_inline struct sync_state *sync_state_get(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&recording, &zero);
}

/* hash of a flow without an entry -> when it was first seen; programs. */
ARRAY_MAP(sightings, struct first_seen_set, FIRST_SEEN_SETS, BPF_F_MMAPABLE);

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
ARRAY_MAP(client_buckets, struct token_bucket_set, TOKEN_BUCKET_SETS, BPF_F_MMAPABLE);

/* verdict, or VERDICT_COUNT + event -> packets; programs. */
PERCPU_MAP(counters, __u64, VERDICT_COUNT + EVENT_COUNT);

/* set number -> four connections; programs, and Java's sweep. A power of two of them. */
DEFINE_TABLE(conns, struct conn_set);

/* way / 64, and way / BLOCK_WAYS / 64 -> what has changed in conns; programs set bits, Java clears them. */
DEFINE_TABLE(way_flags, struct way_flags);
DEFINE_SIZED_TABLE(block_flags, __u64, BLOCK_WORDS);

/* set number -> four connections that have only shown a SYN; programs, and Java's sweep. */
DEFINE_TABLE(embryos, struct conn_set);

/* datagram -> where its first fragment went; programs. */
#define MAX_FRAG_ENTRIES 16384
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, MAX_FRAG_ENTRIES);
	__type(key, struct frag_key);
	__type(value, struct frag_entry);
} fragments SEC(".maps");

/* set number -> the IPv6 clients of its connections; who has locked the key. Small until a service needs them. */
DEFINE_TABLE(clients6, struct client_set);
DEFINE_TABLE(embryos6, struct client_set);

/* hash of a connection's key -> 1 while somebody opens it; programs. */
DEFINE_TABLE(locks, struct conn_lock);

/* processor * PERCPU_SLOTS + slot -> include/percpu.h; programs, each on its own processor, and Java. */
DEFINE_TABLE(owns, struct percpu_slot);

/* slot -> the same; programs. */
DEFINE_SIZED_TABLE(busy_marks, struct busy_mark, PERCPU_SLOTS);

/* Full NAT; these are small until a server needs it. Real number -> what it sees of its clients; Java, but next. */
DEFINE_TABLE(sources, struct fnat_source);

/* Set number -> the ports of its connections; who has locked their keys. */
DEFINE_TABLE(given_ports, struct conn_lport_set);
DEFINE_TABLE(given_embryos, struct conn_lport_set);

/* Hash of server and local address, plus the port -> whose it is; programs. */
DEFINE_TABLE(local_ports, struct local_port);

/* The same number -> what the SYN proxy needs of it; programs. */
DEFINE_TABLE(proxied_ports, struct synproxy_port);

/* Number -> an address of ours that servers see; Java. */
DEFINE_SIZED_TABLE(local_addresses, struct address, MAX_LOCAL_ADDRS);

/* hash of a next hop -> 1: something was sent to it; programs (include/hook.h), and Java clears it. */
DEFINE_SIZED_TABLE(used_hops, __u64, USED_HOPS);

/* ifindex % DEVICES -> the device's MAC; Java. */
DEFINE_SIZED_TABLE(devices, struct device, DEVICES);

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

#define READ_ONCE(x) (*(volatile __typeof__(x) *)&(x))

/* So many processors have rows of their own: at least those that were online when the tables were made. */
static __always_inline __u32 cpu_count(void)
{
	return LOAD_TIME_CONST(processor_mask) + 1;
}

static __always_inline __u64 cpu_current(void)
{
	/* The helper as it is, without the conversion to 32 bits. */
	__u64 (*get_cpu)(void) = (void *)BPF_FUNC_get_smp_processor_id;

	return get_cpu();
}

/* Processors that were added later share one more row of the totals, by atomics, and have no slots in `owns`. */
static __always_inline bool cpu_is_hot_plugged(__u32 cpu)
{
	return __builtin_expect(cpu > LOAD_TIME_CONST(processor_mask), 0);
}

/* The beginning of a row of the totals: in bytes, or in entries of an array. */
static __always_inline __u64 stats_row_offset(__u64 row)
{
#ifdef SMALL_VALUES
	return row * (LOAD_TIME_CONST(real_mask) + 1);
#else
	return MULTIPLY_CONST(row, TRAFFIC_ROW);
#endif
}

#ifdef SMALL_VALUES
#define stats_traffic_at(row, index) TABLE_AT_MASKED(traffic, (row) + (index))
#else
static __always_inline struct traffic *stats_traffic_at(__u64 row, __u64 index)
{
	struct traffic *at = (struct traffic *)((void *)&traffic + row) + index;

	if (!at)
		__builtin_unreachable();
	return at;
}
#endif

/* In these two, number is cut to the table's size. */
#define PERCPU_TRAFFIC(cpu, index) stats_traffic_at(stats_row_offset(MASK_INDEX(cpu, PROCESSOR_MASK)), index)
#define SHARED_TRAFFIC(index) stats_traffic_at(stats_row_offset(cpu_count()), index)

/* Adds a packet to two fields of a server's totals; 0: there are none. */
#define STATS_ADD_PACKET(index, packets, bytes, length)                             \
	({                                                                          \
		__u64 cpu_ = cpu_current();                                         \
		struct traffic *total_;                                             \
		if (cpu_is_hot_plugged(cpu_)) {                                     \
			total_ = SHARED_TRAFFIC(index);                             \
			if (total_) {                                               \
				(void)__sync_fetch_and_add(&total_->packets, 1);    \
				(void)__sync_fetch_and_add(&total_->bytes, length); \
			}                                                           \
		} else {                                                            \
			total_ = PERCPU_TRAFFIC(cpu_, index);                       \
			if (total_) {                                               \
				total_->packets += 1;                               \
				total_->bytes += length;                            \
			}                                                           \
		}                                                                   \
		total_ != NULL;                                                     \
	})

/* Counts a packet on the fast path. real_idx: cut to the table's size. */
static __always_inline bool stats_count_fast_packet(__u64 real_idx, __u64 length)
{
	return STATS_ADD_PACKET(real_idx, fast_packets, bytes, length);
}

/* Counts any other packet to a server. */
static __always_inline bool stats_count_in(__u32 real_idx, __u64 length)
{
	return STATS_ADD_PACKET(MASK_INDEX_reals(real_idx), packets, bytes, length);
}

/* Counts a packet from a server. */
static __always_inline bool stats_count_out(__u32 real_idx, __u64 length)
{
	return STATS_ADD_PACKET(MASK_INDEX_reals(real_idx), out_packets, out_bytes, length);
}

/* Counts a connection to a server; returns how many this processor's row has. */
static __always_inline __u64 stats_count_connection(__u32 real_idx)
{
	__u64 cpu = cpu_current();
	struct traffic *total;

	if (cpu_is_hot_plugged(cpu)) {
		total = SHARED_TRAFFIC(MASK_INDEX_reals(real_idx));
		return total ? __sync_fetch_and_add(&total->connections, 1) + 1 : 0;
	}
	total = PERCPU_TRAFFIC(cpu, MASK_INDEX_reals(real_idx));
	return total ? ++total->connections : 0;
}

static __always_inline void stats_count(__u32 index)
{
	__u64 *n = bpf_map_lookup_elem(&counters, &index);

	if (n && !DRY_RUN)
		*n += 1;
}

static __always_inline void stats_count_event(enum event event)
{
	stats_count(VERDICT_COUNT + event);
}

#if !DRY_RUN
#define WRITE_ONCE(x, v) (*(volatile __typeof__(x) *)&(x) = (v))
#endif

/* A write takes the cache line from all other processors, even if it changes nothing. */
#define WRITE_IF_CHANGED(x, v)            \
	({                                \
		if (READ_ONCE(x) != (v))  \
			WRITE_ONCE(x, v); \
	})

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * baselines: the baseline implementations against which the benchmarks compare the data plane. They work at both hooks (XDP
 * and tc) and for IPv4 and IPv6. reference.bpf.c and reference_tc.bpf.c wrap them in programs. No production packet
 * runs through this file.
 *
 * Baseline R1, ref_swap_macs(), only parses the packet and swaps its MAC addresses. It shows the minimum cost of
 * forwarding.
 *
 * Baseline R2, lru_forward(), is a direct routing load balancer written in the usual way, with the kernel's LRU hash
 * map as its connection table. It has the same services, TCP states and timeouts as the data plane, counts new
 * connections and state changes exactly, and uses resolved next hops. It shares the data plane's tables for everything
 * except connections. It handles none of the rare cases: VLAN tags, tunnels, fragments and NAT.
 */
#ifndef SLUICE_BASELINES_H
#define SLUICE_BASELINES_H

#include "../schedulers/round_robin_sequence.h"
/*
 * The datapath headers below expect these definitions from a hook. The baselines read no payload (such as a SIP
 * Call-ID), so a stub is enough.
 */
#define CTX_TYPE void
static __always_inline __u32 ctx_load_bytes(void *ctx, __u32 offset, __u8 *to, __u32 max_len)
{
	return 0;
}

#include "../datapath/conn/conn_open.h"
#include "../datapath/service/service.h"
#include "../datapath/conn/table.h"

/* The parsed headers of one packet. ref_parse() fills in the fields. */
struct ref_packet {
	/* The Ethernet header. */
	struct ethhdr *eth;
	/* The IPv4 header, or NULL for an IPv6 packet. */
	struct iphdr *ip;
	/* The IPv6 header, or NULL for an IPv4 packet. */
	struct ipv6hdr *ip6;
	/* The length of the IP packet including its header, in bytes. */
	__u32 bytes;
	/* The source port, in network byte order. */
	__u16 source;
	/* The destination port, in network byte order. */
	__u16 destination;
	/* IPPROTO_TCP or IPPROTO_UDP. */
	__u8 protocol;
	/* The enum tcp_event that the TCP flags stand for, or EV_NONE for UDP. */
	__u8 event;
};

static __always_inline bool ref_parse_l4(struct ref_packet *pkt, void *l4, void *end)
{
	struct tcphdr *tcp = l4;
	struct udphdr *udp = l4;

	if (pkt->protocol == IPPROTO_UDP) {
		if ((void *)(udp + 1) > end)
			return false;
		pkt->event = EV_NONE;
	} else {
		__u8 flags;

		if (pkt->protocol != IPPROTO_TCP || (void *)(tcp + 1) > end)
			return false;
		/* Byte 13 of the TCP header holds the flags: 1 is FIN, 2 is SYN, and 4 is RST. */
		flags = ((__u8 *)tcp)[13];
		pkt->event = flags & 4 ? EV_RST : flags & 2 ? EV_SYN : flags & 1 ? EV_FIN : EV_ACK;
	}
	pkt->source = udp->source;
	pkt->destination = udp->dest;
	return true;
}

static __always_inline bool ref_parse4(struct ref_packet *pkt, void *data, void *end)
{
	struct ethhdr *eth = data;
	struct iphdr *ip = data + sizeof(*eth);
	__u32 header;

	if ((void *)(ip + 1) > end || *((__u16 *)data + 6) != bpf_htons(ETH_P_IP))
		return false;
	header = ip->ihl * 4;
	pkt->eth = eth;
	pkt->ip = ip;
	pkt->bytes = bpf_ntohs(ip->tot_len);
	pkt->protocol = ip->protocol;
	if (ip->version != 4 || header < sizeof(*ip) || pkt->bytes < header ||
	    (void *)ip + pkt->bytes > end)
		return false;
	/* A fragment has the "more fragments" flag or a nonzero offset. */
	if (ip->frag_off & bpf_htons(0x3fff))
		return false;
	return ref_parse_l4(pkt, (void *)ip + header, end);
}

static __always_inline bool ref_parse6(struct ref_packet *pkt, void *data, void *end)
{
	struct ethhdr *eth = data;
	struct ipv6hdr *ip = data + sizeof(*eth);

	if ((void *)(ip + 1) > end || *((__u16 *)data + 6) != bpf_htons(ETH_P_IPV6))
		return false;
	pkt->eth = eth;
	pkt->ip6 = ip;
	pkt->bytes = sizeof(*ip) + bpf_ntohs(ip->payload_len);
	pkt->protocol = ip->nexthdr;
	if (ip->version != 6 || (void *)ip + pkt->bytes > end)
		return false;
	return ref_parse_l4(pkt, ip + 1, end);
}

/* Parses an untagged, unfragmented TCP or UDP packet of either family into pkt. Returns false for any other frame. */
static __always_inline bool ref_parse(struct ref_packet *pkt, void *data, void *end)
{
	return ref_parse4(pkt, data, end) || ref_parse6(pkt, data, end);
}

/*
 * Baseline R1: parses the frame and swaps its MAC addresses. Returns false, without changing the frame, if ref_parse()
 * does not accept it.
 */
static __always_inline bool ref_swap_macs(void *data, void *end)
{
	struct ref_packet pkt = {};
	__u8 mac[ETH_ALEN];

	if (!ref_parse(&pkt, data, end))
		return false;
	__builtin_memcpy(mac, pkt.eth->h_dest, ETH_ALEN);
	__builtin_memcpy(pkt.eth->h_dest, pkt.eth->h_source, ETH_ALEN);
	__builtin_memcpy(pkt.eth->h_source, mac, ETH_ALEN);
	return true;
}

/* A connection in the LRU map of baseline R2. */
struct lru_value {
	/* The connection's real server, as an index into `reals`. */
	__u32 real_idx;
	/* An enum conn_state. */
	__u32 state;
	/* The time of the last packet, in jiffies. */
	__u32 last_seen;
	__u32 spare;
};

/* The key of an IPv6 connection. */
struct lru6_key {
	/* The client's address. */
	struct address client;
	/* The client's port, in network byte order. */
	__u16 port;
	/* The index into `services`. */
	__u16 service_idx;
};

#define LRU_MAP(name, key_type)                                                                   \
	struct {                                                                                   \
		__uint(type, BPF_MAP_TYPE_LRU_HASH);                                               \
		__uint(max_entries, 1024);                                                         \
		__type(key, key_type);                                                             \
		__type(value, struct lru_value);                                                   \
	} name SEC(".maps")

/* The connection tables of baseline R2. An IPv4 key is: client address | client port << 32 | service index << 48. */
LRU_MAP(lru, __u64);
LRU_MAP(lru6, struct lru6_key);

/*
 * Returns the service's next real server in its precomputed weighted round-robin order, or 0 if the service has no
 * server.
 */
static __always_inline __u32 lru_schedule(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);
	struct sched_ring *ring;

	if (!service)
		return 0;
	ring = READ_ONCE(service->active_ring) & 1 ? &service->ring[1] : &service->ring[0];
	return ring->period ? sched_sequence_at(ring, __sync_fetch_and_add(&ring->cursor, 1)) : 0;
}

/*
 * Schedules a new connection, stores it under `key` and counts it. Returns the index of its real server, or 0 on
 * failure.
 */
static __always_inline __u32 lru_open(void *table, void *key, struct ref_packet *pkt,
				      __u32 service_idx, __u32 now)
{
	struct lru_value created = { .real_idx = lru_schedule(service_idx), .last_seen = now };

	created.state = pkt->protocol == IPPROTO_TCP
				? next_state[SIDE_CLIENT_ONLY][ST_NONE][pkt->event & 7]
				: ST_UDP;
	if (!created.real_idx || bpf_map_update_elem(table, key, &created, BPF_ANY))
		return 0;
	load_add_conn(created.real_idx, created.state);
	stats_count_connection(created.real_idx);
	return created.real_idx;
}

/*
 * Looks up the packet's connection and updates its state and time. Opens a new connection if the entry is missing or
 * has expired. Returns the index of the real server, or 0 if there is none.
 */
static __always_inline __u32 lru_find(void *table, void *key, struct ref_packet *pkt,
				      __u32 service_idx)
{
	__u32 now = bpf_jiffies64(), state, next;
	struct lru_value *found = bpf_map_lookup_elem(table, key);

	if (!found)
		return lru_open(table, key, pkt, service_idx, now);
	state = found->state & STATE_MASK;
	if (now - found->last_seen > config.timeout[state])
		return lru_open(table, key, pkt, service_idx, now);
	if (pkt->protocol == IPPROTO_TCP) {
		next = next_state[SIDE_CLIENT_ONLY][state][pkt->event & 7];
		if (next != state) {
			found->state = next;
			if (state_is_active(next) != state_is_active(state))
				load_change_activity(found->real_idx, next);
		}
	}
	if (found->last_seen != now)
		found->last_seen = now;
	return found->real_idx;
}

/*
 * Looks up the packet's service and then its connection. Returns the index of the real server, or 0 if there is none.
 */
static __always_inline __u32 lru_server(struct ref_packet *pkt)
{
	__u32 service_idx;

	if (pkt->ip6) {
		const struct address *address = addr_from_in6(&pkt->ip6->daddr);
		struct lru6_key key = { .client = *addr_from_in6(&pkt->ip6->saddr),
					.port = pkt->source };
		struct service *entry;

		service_idx = svc_lookup(endpoint_key6(address, pkt->destination, pkt->protocol));
		entry = TABLE_AT(services, service_idx);
		if (!service_idx || !entry || !addr_equal(&entry->address, address))
			return 0;
		key.service_idx = service_idx;
		return lru_find(&lru6, &key, pkt, service_idx);
	} else {
		__u64 key;

		service_idx =
			svc_lookup(endpoint_key4(pkt->ip->daddr, pkt->destination, pkt->protocol));
		key = pkt->ip->saddr | (__u64)pkt->source << 32 | (__u64)service_idx << 48;
		return service_idx ? lru_find(&lru, &key, pkt, service_idx) : 0;
	}
}

/*
 * Baseline R2: finds the packet's real server, counts the packet, and rewrites its TTL and MAC addresses. Returns the
 * ifindex of the egress device, or 0 if the packet is not forwarded.
 */
static __always_inline __u32 lru_forward(void *data, void *end)
{
	struct ref_packet pkt = {};
	struct real *real;
	struct next_hop *hop;
	__u32 real_idx;

	if (!ref_parse(&pkt, data, end))
		return 0;
	real_idx = lru_server(&pkt);
	real = real_idx ? TABLE_AT(reals, real_idx) : NULL;
	if (!real || real->flags & REAL_REMOVED)
		return 0;
	hop = real_hop(real);
	if (!(hop->flags & HOP_RESOLVED) || pkt.bytes > hop->flags >> HOP_MTU_SHIFT)
		return 0;
	if ((pkt.ip6 ? pkt.ip6->hop_limit : pkt.ip->ttl) <= 1)
		return 0;
	if (!stats_count_fast_packet(MASK_INDEX_reals(real_idx), pkt.bytes))
		return 0;
	if (pkt.ip6)
		pkt.ip6->hop_limit--;
	else
		ipv4_decrement_ttl(pkt.ip);
	eth_write_macs(pkt.eth, hop);
	return hop->ifindex;
}

#endif

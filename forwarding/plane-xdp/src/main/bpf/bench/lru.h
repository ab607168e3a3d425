/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * The references, for both hooks and families.
 *
 * R1: parse, exchange the MAC addresses. R2: a director of direct routing as one would write it with
 * the kernel's LRU hash for its connections: services, states and times as the plane has them, exact
 * counts of what opens and changes, resolved next hops. It has the plane's own tables for everything
 * but connections, and none of its rare ways: no tags, tunnels, fragments, NAT.
 */
#ifndef SLUICE_LRU_H
#define SLUICE_LRU_H

#include "../schedulers/sequence.h"
/* The stages need these definitions of a hook; the reference follows no calls. */
#define CTX_TYPE void
static __always_inline __u32 ctx_load_bytes(void *ctx, __u32 offset, __u8 *to, __u32 max_len)
{
	return 0;
}

#include "../datapath/conn/open.h"
#include "../datapath/service/service.h"
#include "../datapath/conn/table.h"

struct ref_packet {
	struct ethhdr *eth;
	struct iphdr *ip;
	struct ipv6hdr *ip6;
	__u32 bytes; /* of the datagram */
	__u16 source;
	__u16 destination;
	__u8 protocol;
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

static __always_inline bool ref_parse(struct ref_packet *pkt, void *data, void *end)
{
	return ref_parse4(pkt, data, end) || ref_parse6(pkt, data, end);
}

/* R1; 0: not for us. */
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

struct lru_value {
	__u32 real_idx;
	__u32 state;
	__u32 last_seen;
	__u32 spare;
};

struct lru6_key {
	struct address client;
	__u16 port;
	__u16 service_idx;
};

#define LRU_MAP(name, key_type)                                                                   \
	struct {                                                                                   \
		__uint(type, BPF_MAP_TYPE_LRU_HASH);                                               \
		__uint(max_entries, 1024);                                                         \
		__type(key, key_type);                                                             \
		__type(value, struct lru_value);                                                   \
	} name SEC(".maps")

/* client's address | port << 32 | service << 48 -> its connection. */
LRU_MAP(lru, __u64);
LRU_MAP(lru6, struct lru6_key);

/* The service's next server by weight; 0: there is none. */
static __always_inline __u32 lru_schedule(__u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);
	struct sched_ring *ring;

	if (!service)
		return 0;
	ring = READ_ONCE(service->active_ring) & 1 ? &service->ring[1] : &service->ring[0];
	return ring->period ? sched_sequence_at(ring, __sync_fetch_and_add(&ring->cursor, 1)) : 0;
}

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

/* The packet's server; 0: none. */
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

/* R2: the device that the packet leaves by; 0: it does not. */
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

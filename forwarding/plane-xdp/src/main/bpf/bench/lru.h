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

#include "schedulers/sequence.h"
/* The stages need these definitions of a hook; the reference follows no calls. */
#define HOOK_CTX void
static __always_inline __u32 hook_read(void *ctx, __u32 at, __u8 *to, __u32 most)
{
	return 0;
}

#include "stages/open.h"
#include "stages/service.h"
#include "stages/table.h"

struct facts {
	struct ethhdr *eth;
	struct iphdr *ip;
	struct ipv6hdr *ip6;
	__u32 bytes; /* of the datagram */
	__u16 source;
	__u16 destination;
	__u8 protocol;
	__u8 event;
};

static __always_inline int look_above(struct facts *f, void *l4, void *end)
{
	struct tcphdr *tcp = l4;
	struct udphdr *udp = l4;

	if (f->protocol == IPPROTO_UDP) {
		if ((void *)(udp + 1) > end)
			return 0;
		f->event = EV_NONE;
	} else {
		__u8 flags;

		if (f->protocol != IPPROTO_TCP || (void *)(tcp + 1) > end)
			return 0;
		flags = ((__u8 *)tcp)[13];
		f->event = flags & 4 ? EV_RST : flags & 2 ? EV_SYN : flags & 1 ? EV_FIN : EV_ACK;
	}
	f->source = udp->source;
	f->destination = udp->dest;
	return 1;
}

static __always_inline int look4(struct facts *f, void *data, void *end)
{
	struct ethhdr *eth = data;
	struct iphdr *ip = data + sizeof(*eth);
	__u32 header;

	if ((void *)(ip + 1) > end || *((__u16 *)data + 6) != bpf_htons(ETH_P_IP))
		return 0;
	header = ip->ihl * 4;
	f->eth = eth;
	f->ip = ip;
	f->bytes = bpf_ntohs(ip->tot_len);
	f->protocol = ip->protocol;
	if (ip->version != 4 || header < sizeof(*ip) || f->bytes < header || (void *)ip + f->bytes > end)
		return 0;
	if (ip->frag_off & bpf_htons(0x3fff))
		return 0;
	return look_above(f, (void *)ip + header, end);
}

static __always_inline int look6(struct facts *f, void *data, void *end)
{
	struct ethhdr *eth = data;
	struct ipv6hdr *ip = data + sizeof(*eth);

	if ((void *)(ip + 1) > end || *((__u16 *)data + 6) != bpf_htons(ETH_P_IPV6))
		return 0;
	f->eth = eth;
	f->ip6 = ip;
	f->bytes = sizeof(*ip) + bpf_ntohs(ip->payload_len);
	f->protocol = ip->nexthdr;
	if (ip->version != 6 || (void *)ip + f->bytes > end)
		return 0;
	return look_above(f, ip + 1, end);
}

static __always_inline int look(struct facts *f, void *data, void *end)
{
	return look4(f, data, end) || look6(f, data, end);
}

/* R1; 0: not for us. */
static __always_inline int swap(void *data, void *end)
{
	struct facts f = {};
	__u8 mac[ETH_ALEN];

	if (!look(&f, data, end))
		return 0;
	__builtin_memcpy(mac, f.eth->h_dest, ETH_ALEN);
	__builtin_memcpy(f.eth->h_dest, f.eth->h_source, ETH_ALEN);
	__builtin_memcpy(f.eth->h_source, mac, ETH_ALEN);
	return 1;
}

struct lru_value {
	__u32 real;
	__u32 state;
	__u32 seen;
	__u32 spare;
};

struct lru6_key {
	struct address client;
	__u16 port;
	__u16 service;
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
static __always_inline __u32 lru_schedule(__u32 number)
{
	struct service *service = AT(services, number);
	struct ring *ring;

	if (!service)
		return 0;
	ring = READ(service->active) & 1 ? &service->ring[1] : &service->ring[0];
	return ring->period ? pick_of_turn(ring, __sync_fetch_and_add(&ring->next, 1)) : 0;
}

static __always_inline __u32 lru_open(void *table, void *key, struct facts *f, __u32 service, __u32 now)
{
	struct lru_value made = { .real = lru_schedule(service), .seen = now };

	made.state = f->protocol == IPPROTO_TCP ? next_state[SIDE_ONLY][ST_NONE][f->event & 7] : ST_UDP;
	if (!made.real || bpf_map_update_elem(table, key, &made, BPF_ANY))
		return 0;
	enter_load(made.real, made.state);
	count_connection(made.real);
	return made.real;
}

/* The packet's server; 0: none. */
static __always_inline __u32 lru_find(void *table, void *key, struct facts *f, __u32 service)
{
	__u32 now = bpf_jiffies64(), state, next;
	struct lru_value *found = bpf_map_lookup_elem(table, key);

	if (!found)
		return lru_open(table, key, f, service, now);
	state = found->state & STATE_MASK;
	if (now - found->seen > config.timeout[state])
		return lru_open(table, key, f, service, now);
	if (f->protocol == IPPROTO_TCP) {
		next = next_state[SIDE_ONLY][state][f->event & 7];
		if (next != state) {
			found->state = next;
			if (is_active(next) != is_active(state))
				move_load(found->real, next);
		}
	}
	if (found->seen != now)
		found->seen = now;
	return found->real;
}

static __always_inline __u32 lru_server(struct facts *f)
{
	__u32 service;

	if (f->ip6) {
		const struct address *address = address_of(&f->ip6->daddr);
		struct lru6_key key = {.client = *address_of(&f->ip6->saddr), .port = f->source};
		struct service *at;

		service = service_find(endpoint_key6(address, f->destination, f->protocol));
		at = AT(services, service);
		if (!service || !at || !same_address(&at->address, address))
			return 0;
		key.service = service;
		return lru_find(&lru6, &key, f, service);
	} else {
		__u64 key;

		service = service_find(endpoint_key(f->ip->daddr, f->destination, f->protocol));
		key = f->ip->saddr | (__u64)f->source << 32 | (__u64)service << 48;
		return service ? lru_find(&lru, &key, f, service) : 0;
	}
}

/* R2: the device that the packet leaves by; 0: it does not. */
static __always_inline __u32 lru_forward(void *data, void *end)
{
	struct facts f = {};
	struct real *real;
	struct hop *hop;
	__u32 number;

	if (!look(&f, data, end))
		return 0;
	number = lru_server(&f);
	real = number ? AT(reals, number) : 0;
	if (!real || real->flags & REAL_REMOVED)
		return 0;
	hop = hop_of(real);
	if (!(hop->flags & HOP_RESOLVED) || f.bytes > hop->flags >> HOP_MTU_SHIFT)
		return 0;
	if ((f.ip6 ? f.ip6->hop_limit : f.ip->ttl) <= 1)
		return 0;
	if (!count_fast_packet(CUT_TO_reals(number), f.bytes))
		return 0;
	if (f.ip6)
		f.ip6->hop_limit--;
	else
		decrement_ttl(f.ip);
	write_macs(f.eth, hop);
	return hop->ifindex;
}

#endif

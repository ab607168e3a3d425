/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast: recognises packets for the fast path, and finds their connection. IPv4 without options or IPv6
 * without extension headers, TCP or UDP, to a server whose next hop is resolved. fast_syn.h has ordinary
 * SYNs, fast_step.h segments that change their entry, fast_reply.h replies of NAT servers, hooks/fast_path.h what
 * is done with all of them.
 *
 * in:       the frame
 * out:      headers; the entry, its time
 * maps:     service_table, services, reals, clients6 (read), conns (read, time)
 * verdicts: none; 0: not a fast-path packet: process it from the start in the full program
 *
 * The packet is not changed before everything has been checked, so the full program finds it as it came.
 * Rare cases (firewall marks, a service's own timeouts, fragments) cost one comparison
 * each here, which leaves them to the full program.
 */
#ifndef SLUICE_FAST_H
#define SLUICE_FAST_H

#include "../include/cursor.h"
#include "../include/maps.h"
#include "connection.h"
#include "rewrite.h"

/* Ethernet, IP and TCP without options. A shorter UDP packet goes to the full program. */
#define FAST_BYTES 54
#define FAST6_BYTES 74

/* Returned in place of a hook's action: not a fast-path packet, process it in the full program. */
#define TO_STAGES -2
/* Likewise: it is ready for PROGRAM_SOURCE, which gives it a local port. */
#define TO_SOURCE -3

/* The kind of packet, by its headers. */
enum fast_kind {
	NOT_FAST = 0,
	FAST_DATA, /* a data segment, an acknowledgement, or a datagram */
	FAST_SYN,
	FAST_END, /* a FIN or a reset */
};

/* Type, version and header length: the four bytes before the total length, without TOS. */
#define PLAIN_IPV4 bpf_htonl(0x08004500)
#define PLAIN_IPV4_MASK bpf_htonl(0xffffff00)

/* IPv6: type and version, without the traffic class. */
#define PLAIN_IPV6 bpf_htonl(0x86dd6000)
#define PLAIN_IPV6_MASK bpf_htonl(0xfffff000)

static __always_inline int is_plain_ipv4(void *frame)
{
	return (word32(frame + 12) & PLAIN_IPV4_MASK) == PLAIN_IPV4;
}

static __always_inline int is_plain_ipv6(void *frame)
{
	return (word32(frame + 12) & PLAIN_IPV6_MASK) == PLAIN_IPV6;
}

/* Bytes of such an IP header: a constant, as the family is one. */
static __always_inline __u32 plain_ip_bytes(struct packet *p)
{
	return is_ipv6(p) ? sizeof(struct ipv6hdr) : sizeof(struct iphdr);
}

/*
 * Fills in the headers, which are at fixed places in such a frame. All fields are constants or single loads,
 * and clang drops those that nobody reads.
 */
static __always_inline void locate_headers(struct packet *p, __u32 family, void *data)
{
	__u32 header;

	p->data = data;
	p->family = family;
	header = plain_ip_bytes(p);
	p->ip = data + sizeof(struct ethhdr);
	p->ip6 = data + sizeof(struct ethhdr);
	p->l4 = data + sizeof(struct ethhdr) + header;
	if (family == FAMILY_IPV6) {
		p->protocol = p->ip6->nexthdr;
		p->ip_bytes = header + bpf_ntohs(p->ip6->payload_len);
	} else {
		p->protocol = p->ip->protocol;
		p->ip_bytes = bpf_ntohs(p->ip->tot_len);
	}
	p->headers = header + (p->protocol == IPPROTO_TCP ? (((__u8 *)p->l4)[12] >> 4) * 4
							  : sizeof(struct udphdr));
	p->source_port = ((__u16 *)p->l4)[0];
	p->destination_port = ((__u16 *)p->l4)[1];
	p->own_port = 0;
}

/* FIN, SYN, RST and ACK in the byte of TCP's flags. */
#define FLAGS_MASK 0x17

static __always_inline enum fast_kind classify_segment(struct packet *p)
{
	__u32 flags = ((__u8 *)p->l4)[13] & FLAGS_MASK;

	if (unlikely(p->ip_bytes < plain_ip_bytes(p) + sizeof(struct tcphdr)))
		return NOT_FAST;
	/* Like IPVS, leave an impossible header length to the server. */
	if (likely(flags == 0x10))
		return FAST_DATA;
	if (!(flags & 0x02))
		return flags ? FAST_END : NOT_FAST;
	return flags == 0x02 && ((struct tcphdr *)p->l4)->doff >= 5 ? FAST_SYN : NOT_FAST;
}

/* A datagram without a checksum: NAT adds one, and IPv6 forbids it. */
static __always_inline int has_no_checksum(struct packet *p)
{
	return p->protocol == IPPROTO_UDP && !((struct udphdr *)p->l4)->check;
}

static __always_inline int is_datagram(struct packet *p)
{
	return p->protocol == IPPROTO_UDP && p->ip_bytes >= plain_ip_bytes(p) + sizeof(struct udphdr) &&
	       bpf_ntohs(((struct udphdr *)p->l4)->len) >= sizeof(struct udphdr) &&
	       !(is_ipv6(p) && has_no_checksum(p));
}

static __always_inline enum fast_kind classify(struct packet *p)
{
	if (unlikely(*hops_left(p) <= 1))
		return NOT_FAST;
	if (!is_ipv6(p) && unlikely(p->ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS_OR_OFFSET)))
		return NOT_FAST;
	if (unlikely(p->ip_bytes > p->frame_bytes - sizeof(struct ethhdr)))
		return NOT_FAST;
	if (likely(p->protocol == IPPROTO_TCP))
		return classify_segment(p);
	return is_datagram(p) ? FAST_DATA : NOT_FAST;
}

/* A function, as it is rare. */
__noinline int note_end_of_silence(struct conn *c)
{
	if (c)
		note_change(c, 0);
	return 0;
}

/*
 * Refreshes an entry whose state this packet does not change; 0: it needs follow(). The _NEW
 * states are established only after half a second (config.settle). The time is written eight times a second at
 * most: other processors read the entries beside it.
 */
static __always_inline int keep_alive(struct conn *c, __u32 meta, __u32 now)
{
	__u32 seen = READ(c->seen), state;

	if (likely((meta & STATE_MASK << STATE_SHIFT) == ST_ESTABLISHED << STATE_SHIFT &&
		   now - seen <= config.settle / 4))
		return 1;
	state = state_of(meta);
	if (state == ST_ESTABLISHED || state == ST_UDP) {
		if (now - seen > config.common)
			return 0;
		if (now - seen > config.settle / 4)
			WRITE(c->seen, now);
		if (unlikely(ends_silence(now - seen)))
			note_end_of_silence(c);
		return 1;
	}
	return (state == ST_ESTABLISHED_NEW || state == ST_UDP_NEW) && now - seen < config.settle;
}

/* Source or destination address and port, as they are in a connection's key. */
static __always_inline __u64 client_key(struct packet *p, void *client, __u16 port)
{
	__u32 address = is_ipv6(p) ? client_hash(client) : *(__u32 *)client;

	return address | (__u64)port << 32;
}

/* The flow of a client's packet, for the functions of the stages. */
static __always_inline void describe_flow(struct flow *f, struct packet *p, __u32 service, __u64 endpoint)
{
	f->key = client_key(p, sender_of(p), p->source_port);
	set_endpoint(f, service, endpoint);
	f->now = clock_now();
	f->since = f->now;
	f->family = p->family;
	if (is_ipv6(p))
		f->client = *address_of(&p->ip6->saddr);
}

/* Can the fast path forward to this server, by this method? Its next hop must be resolved. */
static __always_inline int is_reachable(struct packet *p, struct real *real, struct hop *hop,
					__u32 method)
{
	if (config.features & NO_FAST_PATH ||
	    real->flags & (REAL_REMOVED | REAL_BY_ROUTE | REAL_LOST | REAL_FULL) ||
	    (method == METHOD_NAT && has_no_checksum(p)))
		return 0;
	return (hop->flags & HOOK_HOP_FLAGS) == HOP_RESOLVED &&
	       fits_mtu(p, hop->flags >> HOP_MTU_SHIFT);
}

/*
 * The entry of an IPv6 flow in one of its sets. Where two clients have the same hash, only the first is
 * found here; packets of the other go through the full program.
 */
static __always_inline struct conn *find_fast_conn6(struct flow *f, __u32 number,
						    const struct address *client, __u32 *meta)
{
	struct conn_set *set = AT(conns, number);
	struct client_set *clients = AT(clients6, number);
	struct address *beside;
	struct conn *c;
	__u64 way;

	if (!set || !clients)
		return 0;
	way = way_in_set(set, f->key);
	if (way >= WAYS)
		return 0;
	way += opaque_zero(way);
	way &= WAYS - 1;
	c = BEHIND(&set->way[way], READ(set->way[way].key));
	*meta = READ(c->meta);
	beside = BEHIND(&clients->way[way], *meta);
	if (!same_address(beside, client))
		return 0;
	return is_still(BEHIND(c, all_of(beside)), f->key, *meta) ? c : 0;
}

static __always_inline struct conn *find_exact_conn6(struct flow *f, const struct address *client, __u32 *meta)
{
	struct conn *c = find_fast_conn6(f, set_of(MAIN, f->hash, 0), client, meta);

	return c ?: find_fast_conn6(f, set_of(MAIN, f->hash, 1), client, meta);
}

/*
 * The entry of the client's flow; 0: leave it to the full program. Of an IPv6 client the key has only a
 * hash, so the address is compared, too, for UDP and while two clients have the same key.
 */
static __always_inline struct conn *find_fast_conn(struct packet *p, struct flow *f, void *client,
						   __u32 *meta)
{
	struct conn *c;

	if (!is_ipv6(p))
		return find_conn4(MAIN, f, meta);
	if (likely(p->protocol == IPPROTO_TCP)) {
		c = find_conn4(MAIN, f, meta);
		/* In this order: a client with the same key sets it before it makes its entry. */
		if (!c || !READ(BEHIND(&config, *meta)->key_collisions))
			return c;
	}
	return find_exact_conn6(f, client, meta);
}

/* The packet's destination as a service's key. */
static __always_inline __u64 destination_key(struct packet *p)
{
	return is_ipv6(p) ? endpoint_key6(address_of(&p->ip6->daddr), p->destination_port, p->protocol)
			  : endpoint_key(p->ip->daddr, p->destination_port, p->protocol);
}

/* The service that was found by this key, if it has the packet's whole destination address; else 0. */
static __always_inline __u32 confirm_service(struct packet *p, __u32 number)
{
	struct service *service;

	if (!is_ipv6(p))
		return number;
	service = number ? AT(services, number) : 0;
	return service && same_address(&service->address, address_of(&p->ip6->daddr)) ? number : 0;
}

/* The entry of a client's packet to this service; 0: leave it to the full program. */
static __always_inline struct conn *find_request_conn(struct packet *p, __u32 service, __u64 endpoint,
						      __u32 *meta)
{
	struct flow f;

	f.key = client_key(p, sender_of(p), p->source_port);
	set_endpoint(&f, service, endpoint);
	return find_fast_conn(p, &f, sender_of(p), meta);
}

#endif

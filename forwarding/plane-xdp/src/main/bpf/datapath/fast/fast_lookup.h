/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_lookup: recognises packets for the fast path, and finds their connection. IPv4 without options or IPv6
 * without extension headers, TCP or UDP, to a server whose next hop is resolved. fast_syn.h has ordinary
 * SYNs, fast_transition.h segments that change their entry, fast_reply.h replies of NAT servers, hooks/fast_path.h what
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
#ifndef SLUICE_FAST_LOOKUP_H
#define SLUICE_FAST_LOOKUP_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "../conn/connection.h"
#include "../packet/rewrite.h"

/* Ethernet, IP and TCP without options. A shorter UDP packet goes to the full program. */
#define FAST_MIN_FRAME4 54
#define FAST_MIN_FRAME6 74

/* Returned in place of a hook's action: not a fast-path packet, process it in the full program. */
#define TO_SLOW_PATH -2
/* Likewise: it is ready for PROGRAM_FNAT_REQUEST, which gives it a local port. */
#define TO_FNAT_REQUEST -3

/* The kind of packet, by its headers. */
enum fast_kind {
	NOT_FAST = 0,
	FAST_DATA, /* a data segment, an acknowledgement, or a datagram */
	FAST_SYN,
	FAST_FIN_OR_RST, /* a FIN or a reset */
};

/* Type, version and header length: the four bytes before the total length, without TOS. */
#define PLAIN_IPV4 bpf_htonl(0x08004500)
#define PLAIN_IPV4_MASK bpf_htonl(0xffffff00)

/* IPv6: type and version, without the traffic class. */
#define PLAIN_IPV6 bpf_htonl(0x86dd6000)
#define PLAIN_IPV6_MASK bpf_htonl(0xfffff000)

static __always_inline bool fast_is_plain_ipv4(void *frame)
{
	return (load_u32(frame + 12) & PLAIN_IPV4_MASK) == PLAIN_IPV4;
}

static __always_inline bool fast_is_plain_ipv6(void *frame)
{
	return (load_u32(frame + 12) & PLAIN_IPV6_MASK) == PLAIN_IPV6;
}

/* Bytes of such an IP header: a constant, as the family is one. */
static __always_inline __u32 fast_ip_header_len(struct packet *pkt)
{
	return pkt_is_ipv6(pkt) ? sizeof(struct ipv6hdr) : sizeof(struct iphdr);
}

/*
 * Fills in the headers, which are at fixed places in such a frame. All fields are constants or single loads,
 * and clang drops those that nobody reads.
 */
static __always_inline void fast_parse(struct packet *pkt, __u32 family, void *data)
{
	__u32 header;

	pkt->data = data;
	pkt->family = family;
	header = fast_ip_header_len(pkt);
	pkt->ip = data + sizeof(struct ethhdr);
	pkt->ip6 = data + sizeof(struct ethhdr);
	pkt->l4 = data + sizeof(struct ethhdr) + header;
	if (family == FAMILY_IPV6) {
		pkt->protocol = pkt->ip6->nexthdr;
		pkt->ip_bytes = header + bpf_ntohs(pkt->ip6->payload_len);
	} else {
		pkt->protocol = pkt->ip->protocol;
		pkt->ip_bytes = bpf_ntohs(pkt->ip->tot_len);
	}
	pkt->header_len = header + (pkt->protocol == IPPROTO_TCP ? (((__u8 *)pkt->l4)[12] >> 4) * 4
								 : sizeof(struct udphdr));
	pkt->source_port = ((__u16 *)pkt->l4)[0];
	pkt->destination_port = ((__u16 *)pkt->l4)[1];
	pkt->keep_port = 0;
}

/* FIN, SYN, RST and ACK in the byte of TCP's flags. */
#define TCP_STATE_FLAGS 0x17

static __always_inline enum fast_kind fast_classify_tcp(struct packet *pkt)
{
	__u32 flags = ((__u8 *)pkt->l4)[13] & TCP_STATE_FLAGS;

	if (unlikely(pkt->ip_bytes < fast_ip_header_len(pkt) + sizeof(struct tcphdr)))
		return NOT_FAST;
	/* Like IPVS, leave an impossible header length to the server. */
	if (likely(flags == 0x10))
		return FAST_DATA;
	if (!(flags & 0x02))
		return flags ? FAST_FIN_OR_RST : NOT_FAST;
	return flags == 0x02 && ((struct tcphdr *)pkt->l4)->doff >= 5 ? FAST_SYN : NOT_FAST;
}

/* A datagram without a checksum: NAT adds one, and IPv6 forbids it. */
static __always_inline bool udp_has_no_checksum(struct packet *pkt)
{
	return pkt->protocol == IPPROTO_UDP && !((struct udphdr *)pkt->l4)->check;
}

static __always_inline bool fast_is_valid_udp(struct packet *pkt)
{
	return pkt->protocol == IPPROTO_UDP &&
	       pkt->ip_bytes >= fast_ip_header_len(pkt) + sizeof(struct udphdr) &&
	       bpf_ntohs(((struct udphdr *)pkt->l4)->len) >= sizeof(struct udphdr) &&
	       !(pkt_is_ipv6(pkt) && udp_has_no_checksum(pkt));
}

static __always_inline enum fast_kind fast_classify(struct packet *pkt)
{
	if (unlikely(*pkt_ttl(pkt) <= 1))
		return NOT_FAST;
	if (!pkt_is_ipv6(pkt) &&
	    unlikely(pkt->ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS_OR_OFFSET)))
		return NOT_FAST;
	if (unlikely(pkt->ip_bytes > pkt->frame_bytes - sizeof(struct ethhdr)))
		return NOT_FAST;
	if (likely(pkt->protocol == IPPROTO_TCP))
		return fast_classify_tcp(pkt);
	return fast_is_valid_udp(pkt) ? FAST_DATA : NOT_FAST;
}

/* A function, as it is rare. */
__noinline int fast_flag_change(struct conn *conn)
{
	if (conn)
		sync_flag_change(conn, false);
	return 0;
}

/*
 * Refreshes an entry whose state this packet does not change; 0: it needs conn_update_state(). The _NEW
 * states are established only after half a second (config.half_second). The time is written eight times a second at
 * most: other processors read the entries beside it.
 */
static __always_inline bool fast_refresh_conn(struct conn *conn, __u32 meta, __u32 now)
{
	__u32 last_seen = READ_ONCE(conn->last_seen), state;

	if (likely((meta & STATE_MASK << STATE_SHIFT) == ST_ESTABLISHED << STATE_SHIFT &&
		   now - last_seen <= config.half_second / 4))
		return true;
	state = conn_state(meta);
	if (state == ST_ESTABLISHED || state == ST_UDP) {
		if (now - last_seen > config.min_established_timeout)
			return false;
		if (now - last_seen > config.half_second / 4)
			WRITE_ONCE(conn->last_seen, now);
		if (unlikely(sync_was_idle(now - last_seen)))
			fast_flag_change(conn);
		return true;
	}
	return (state == ST_ESTABLISHED_NEW || state == ST_UDP_NEW) &&
	       now - last_seen < config.half_second;
}

/* Source or destination address and port, as they are in a connection's key. */
static __always_inline __u64 fast_client_key(struct packet *pkt, void *client, __u16 port)
{
	__u32 address = pkt_is_ipv6(pkt) ? flow_client_hash6(client) : *(__u32 *)client;

	return address | (__u64)port << 32;
}

/* The flow of a client's packet, for the functions of the stages. */
static __always_inline void fast_flow_init(struct flow *flow, struct packet *pkt, __u32 service_idx,
					   __u64 endpoint)
{
	flow->key = fast_client_key(pkt, pkt_saddr(pkt), pkt->source_port);
	flow_set_endpoint(flow, service_idx, endpoint);
	flow->now = clock_now();
	flow->last_seen = flow->now;
	flow->family = pkt->family;
	if (pkt_is_ipv6(pkt))
		flow->client = *addr_from_in6(&pkt->ip6->saddr);
}

/* Can the fast path forward to this server, by this method? Its next hop must be resolved. */
static __always_inline bool fast_can_forward(struct packet *pkt, struct real *real,
					     struct next_hop *hop, __u32 method)
{
	if (config.features & NO_FAST_PATH ||
	    real->flags & (REAL_REMOVED | REAL_BY_ROUTE | REAL_LOST | REAL_FNAT) ||
	    (method == METHOD_NAT && udp_has_no_checksum(pkt)))
		return false;
	return (hop->flags & CTX_HOP_FLAGS) == HOP_RESOLVED &&
	       pkt_fits_mtu(pkt, hop->flags >> HOP_MTU_SHIFT);
}

/*
 * The entry of an IPv6 flow in one of its sets. Where two clients have the same hash, only the first is
 * found here; packets of the other go through the full program.
 */
static __always_inline struct conn *
fast_find_conn6_in_set(struct flow *flow, __u32 set_idx, const struct address *client, __u32 *meta)
{
	struct conn_set *set = TABLE_AT(conns, set_idx);
	struct client_set *clients = TABLE_AT(clients6, set_idx);
	struct address *stored;
	struct conn *conn;
	__u64 way;

	if (!set || !clients)
		return NULL;
	way = conn_way_in_set(set, flow->key);
	if (way >= WAYS)
		return NULL;
	way += verifier_opaque_zero(way);
	way &= WAYS - 1;
	conn = ADDR_DEP(&set->way[way], READ_ONCE(set->way[way].key));
	*meta = READ_ONCE(conn->meta);
	stored = ADDR_DEP(&clients->way[way], *meta);
	if (!addr_equal(stored, client))
		return NULL;
	return conn_recheck(ADDR_DEP(conn, addr_dep_value(stored)), flow->key, *meta) ? conn : NULL;
}

static __always_inline struct conn *fast_find_conn6(struct flow *flow, const struct address *client,
						    __u32 *meta)
{
	struct conn *conn = fast_find_conn6_in_set(
		flow, conn_primary_set(TABLE_MAIN, flow->hash, 0), client, meta);

	return conn
		       ?: fast_find_conn6_in_set(flow, conn_primary_set(TABLE_MAIN, flow->hash, 1),
						 client, meta);
}

/*
 * The entry of the client's flow; 0: leave it to the full program. Of an IPv6 client the key has only a
 * hash, so the address is compared, too, for UDP and while two clients have the same key.
 */
static __always_inline struct conn *fast_find_conn(struct packet *pkt, struct flow *flow,
						   void *client, __u32 *meta)
{
	struct conn *conn;

	if (!pkt_is_ipv6(pkt))
		return conn_find_primary4(TABLE_MAIN, flow, meta);
	if (likely(pkt->protocol == IPPROTO_TCP)) {
		conn = conn_find_primary4(TABLE_MAIN, flow, meta);
		/* In this order: a client with the same key sets it before it makes its entry. */
		if (!conn || !READ_ONCE(ADDR_DEP(&config, *meta)->key_collisions))
			return conn;
	}
	return fast_find_conn6(flow, client, meta);
}

/* The packet's destination as a service's key. */
static __always_inline __u64 fast_destination_key(struct packet *pkt)
{
	return pkt_is_ipv6(pkt)
		       ? endpoint_key6(addr_from_in6(&pkt->ip6->daddr), pkt->destination_port,
				       pkt->protocol)
		       : endpoint_key4(pkt->ip->daddr, pkt->destination_port, pkt->protocol);
}

/* The service that was found by this key, if it has the packet's whole destination address; else 0. */
static __always_inline __u32 fast_confirm_service(struct packet *pkt, __u32 service_idx)
{
	struct service *service;

	if (!pkt_is_ipv6(pkt))
		return service_idx;
	service = service_idx ? TABLE_AT(services, service_idx) : NULL;
	return service && addr_equal(&service->address, addr_from_in6(&pkt->ip6->daddr))
		       ? service_idx
		       : 0;
}

/* The entry of a client's packet to this service; 0: leave it to the full program. */
static __always_inline struct conn *fast_find_request_conn(struct packet *pkt, __u32 service_idx,
							   __u64 endpoint, __u32 *meta)
{
	struct flow flow;

	flow.key = fast_client_key(pkt, pkt_saddr(pkt), pkt->source_port);
	flow_set_endpoint(&flow, service_idx, endpoint);
	return fast_find_conn(pkt, &flow, pkt_saddr(pkt), meta);
}

#endif

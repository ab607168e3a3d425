/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * fast_fnat: the fast path for data packets of established full NAT connections, at both hooks (XDP and tc).
 * fast_path.h calls it.
 *
 * Full NAT rewrites both ends of a packet. The server sees the connection come from a "local address" of the director
 * and a "local port" that was allocated for the connection:
 *
 *   request  client:40000 -> VIP:80      becomes  local:2000 -> server:8080   fast_fnat_request()
 *   reply    server:8080 -> local:2000   becomes  VIP:80 -> client:40000      fast_fnat_reply()
 *
 * The allocation is stored twice, once for each direction:
 *
 *   - struct conn_lport (variables `conn_lport`) leads from a connection to its local port, for requests. It is in the
 *     map `given_ports`, at the same position as the connection's entry in the connection table. A position is a "set",
 *     which the flow's hash selects, and one of its four "ways". The value may be left over from an earlier connection,
 *     so it has an "owner tag", which must match the current entry.
 *   - struct local_port (variables `lport`) leads from a local port back to the client, for replies. It is in the map
 *     `local_ports`, and also holds the connection's sequence number offsets.
 *
 * This file allocates no port and changes no connection state. For handshakes, FINs, resets, translation between IPv4
 * and IPv6 and other rare cases, the functions return TO_SLOW_PATH before they change the packet. The slow path and
 * xdp_fnat.h or tc_fnat.h then handle it.
 */
#ifndef SLUICE_FAST_FNAT_H
#define SLUICE_FAST_FNAT_H

#include "../datapath/fast/fast_reply.h"
#include "../datapath/fast/fast_tcp_adjust.h"

/*
 * Returns whether this data plane was created with full-sized tables for full NAT. given_mask is the size of the map
 * `given_ports` minus 1, and without full NAT that map has only its minimum of 16 entries. The result is a load-time
 * constant, so with the small tables the verifier removes the code that depends on it.
 */
static __always_inline bool fnat_has_tables(void)
{
	return LOAD_TIME_CONST(given_mask) >= 16;
}

/*
 * Returns whether the service with the key `endpoint` probably has full NAT servers. The hash table of services has
 * eight possible slots for a key, and only the first is checked. The result is only a hint: after a false "no", a
 * packet is still forwarded, at the cost of one more function call.
 */
static __always_inline int fast_is_fnat_service(__u64 endpoint)
{
	struct service_bucket *bucket;

	if (!fnat_has_tables())
		return 0;
	bucket = TABLE_AT(service_table, endpoint * SERVICE_HASH >> 48);
	return bucket && READ_ONCE(bucket->way[0].fnat_hint) &&
	       READ_ONCE(bucket->way[0].key) == endpoint;
}

/*
 * Prefetches the cache line that usually holds the flow's local port, so that this cache miss overlaps with that of the
 * connection entry.
 */
static __always_inline void conn_lport_prefetch(const struct flow *flow)
{
	struct conn_lport *conn_lport =
		conn_lport_at(TABLE_MAIN, conn_primary_set(TABLE_MAIN, flow->hash, 0), 0);

	if (conn_lport)
		(void)READ_ONCE(conn_lport->owner_tag);
}

/* Returns the struct conn_lport that has the same set and way as `conn`, which must be an entry of the main table. */
static __always_inline struct conn_lport *conn_lport_of(struct conn *conn)
{
	struct conn_set *first = TABLE_AT_MASKED(conns, 0);
	__u64 offset;

	if (!first)
		return NULL;
	offset = ptr_distance(first, conn);
	return conn_lport_at(TABLE_MAIN, offset / sizeof(struct conn_set),
			     offset / sizeof(struct conn));
}

/*
 * Replaces both addresses and both ports, and updates the checksums. The caller has already updated the TTL, the MAC
 * addresses and the TCP sequence numbers. tcp_csum_diff is the checksum difference that fast_adjust_tcp() returned, or
 * 0. csum_complete is 0 if the checksum may be unfinished, because a device is going to complete it (offload).
 */
static __always_inline void fast_fnat_rewrite(struct packet *pkt, const struct address *source,
					      const struct address *destination, __u16 source_port,
					      __u16 destination_port, __u32 tcp_csum_diff,
					      int csum_complete)
{
	__u16 *ports = pkt->l4;
	__u64 addr_csum_diff, port_csum_diff = (__u64)(__u16)~ports[0] + (__u16)~ports[1] +
					       source_port + destination_port;

	if (pkt_is_ipv6(pkt)) {
		/*
		 * The barriers make clang add each address at once. Otherwise it would keep all their words on the
		 * stack, which is too small for that on Linux 6.1.
		 */
		addr_csum_diff = csum_address_diff(addr_from_in6(&pkt->ip6->saddr), source);
		OPTIMIZER_HIDE_VAR(addr_csum_diff);
		addr_csum_diff += csum_address_diff(addr_from_in6(&pkt->ip6->daddr), destination);
		OPTIMIZER_HIDE_VAR(addr_csum_diff);
		*addr_from_in6(&pkt->ip6->saddr) = *source;
		*addr_from_in6(&pkt->ip6->daddr) = *destination;
	} else {
		addr_csum_diff = (__u64)(__u32)~pkt->ip->saddr + (__u32)~pkt->ip->daddr +
				 source->word[0] + destination->word[0];
		pkt->ip->check = csum_apply_diff(pkt->ip->check, addr_csum_diff);
		pkt->ip->saddr = source->word[0];
		pkt->ip->daddr = destination->word[0];
	}
	ports[0] = source_port;
	ports[1] = destination_port;
	ctx_fnat_update_csum(pkt, addr_csum_diff, port_csum_diff + tcp_csum_diff, csum_complete);
}

/*
 * Checks a request whose connection has the flag LPORT_SLOW_PATH. Despite its name, the flag only says that the packets
 * need more than new addresses and ports. Returns the struct local_port if the segment only needs offsets added to its
 * sequence numbers and timestamps, which the fast path can do. Returns NULL if the segment needs the slow path, or if
 * another client has taken the port.
 */
static __always_inline struct local_port *fast_fnat_lport_to_adjust(struct packet *pkt,
								    struct real *real,
								    struct address *local,
								    __u16 port, __u64 key)
{
	__u64 server =
		endpoint_key4(addr_key32(&real->address, pkt->family), real->port, IPPROTO_TCP);
	struct local_port *lport =
		TABLE_AT(local_ports,
			 lport_base_slot(server, addr_key32(local, pkt->family)) + bpf_ntohs(port));

	/* The port must belong to this client, and no CPU may be rewriting it (KEY_LOCK). */
	if (!lport || (READ_ONCE(lport->key) ^ key) & (CLIENT_MASK | KEY_LOCK))
		return NULL;
	/* ADDR_DEP() makes the CPU read the other fields only after the key (include/order.h). */
	lport = ADDR_DEP(lport, READ_ONCE(lport->key));
	return lport->port == port && fast_can_adjust_tcp(pkt, lport) &&
			       fast_can_adjust_request(pkt, lport)
		       ? lport
		       : NULL;
}

/*
 * Forwards a client's packet to its full NAT server. `conn` is the flow's connection entry, and `meta` is the value of
 * conn->meta that the lookup read. Returns the hook's action, or TO_SLOW_PATH with the packet unchanged.
 *
 * No lock is taken, so another CPU may reuse the entry at any time. The local port is therefore read first, and used
 * only if its owner tag and the entry's key still match the flow.
 */
static __always_inline int fast_fnat_request(CTX_TYPE *ctx, void *data, __u32 family,
					     const struct flow *flow, struct conn *conn, __u32 meta)
{
	struct conn_lport *stored = conn_lport_of(conn), conn_lport;
	__u64 real_idx = MASK_INDEX_reals(meta);
	struct packet pkt = { .ctx = ctx, .gso_size = ctx_gso_size(ctx) };
	struct real *real = TABLE_AT(reals, real_idx);
	struct local_port *lport = NULL;
	struct address *local;
	struct next_hop *hop;
	__u32 tcp_csum_diff;
	int csum_complete;

	if (!stored || !real)
		return TO_SLOW_PATH;
	conn_lport = conn_lport_read(stored);
	/*
	 * The slow path handles a server that was removed or is out of service (REAL_LOST), and one whose service needs
	 * an extra test for each packet, such as a route lookup or a match rule (REAL_BY_ROUTE).
	 */
	if (config.features & NO_FAST_PATH ||
	    real->flags & (REAL_REMOVED | REAL_BY_ROUTE | REAL_LOST))
		return TO_SLOW_PATH;
	fast_parse(&pkt, family, data);
	hop = real_hop(real);
	if (conn_lport.owner_tag != conn_lport_owner_tag(flow->hash, meta) ||
	    !conn_lport.owner_tag || !real->port || real->family != family ||
	    udp_has_no_checksum(&pkt) ||
	    (READ_ONCE(conn->key) ^ flow->key) & (CLIENT_MASK | KEY_LOCK))
		return TO_SLOW_PATH;
	/*
	 * DELIVERY_BITS are set if the server learns the client's address from a TCP option (TOA). The client could
	 * then forge that option in any segment. The slow path removes such options
	 * (datapath/client_addr/client_addr_options.h).
	 */
	if (conn_lport.addr_flags & DELIVERY_BITS &&
	    !tcp_has_common_options(pkt.l4, CTX_DATA_END(ctx)))
		return TO_SLOW_PATH;
	/* The low bits of addr_flags are the index of the local address, and TABLE_AT() masks off the rest. */
	local = TABLE_AT(local_addresses, conn_lport.addr_flags);
	if (!local)
		return TO_SLOW_PATH;
	if (unlikely(conn_lport.addr_flags & LPORT_SLOW_PATH)) {
		lport = fast_fnat_lport_to_adjust(&pkt, real, local, conn_lport.port, flow->key);
		if (!lport || lport->real_idx != real_idx)
			return TO_SLOW_PATH;
	}
	if ((hop->flags & CTX_HOP_FLAGS) != HOP_RESOLVED ||
	    !pkt_fits_mtu(&pkt, hop->flags >> HOP_MTU_SHIFT) ||
	    !fast_refresh_conn(conn, meta, clock_now()) ||
	    !stats_count_fast_packet(real_idx, pkt.ip_bytes))
		return TO_SLOW_PATH;
	csum_complete = ctx_csum_is_complete(&pkt);
	tcp_csum_diff = lport ? fast_adjust_tcp(&pkt, lport, true) : 0;
	pkt_decrement_ttl(&pkt);
	ctx_csum_hop_limit(ctx, family);
	eth_write_macs(data, hop);
	fast_fnat_rewrite(&pkt, local, &real->address, conn_lport.port, real->port, tcp_csum_diff,
			  csum_complete);
	return ctx_redirect(ctx, hop->ifindex);
}

/*
 * Like fast_fnat_request(), for a caller that no longer has the struct flow. Computes the flow again from the headers.
 */
static __always_inline int fast_fnat_request_reparse(CTX_TYPE *ctx, void *data, __u32 family,
						     struct conn *conn, __u32 meta)
{
	struct packet pkt;
	struct flow flow;

	fast_parse(&pkt, family, data);
	flow.key = fast_client_key(&pkt, pkt_saddr(&pkt), pkt.source_port);
	flow.hash = flow_hash(flow.key, fast_destination_key(&pkt));
	return fast_fnat_request(ctx, data, family, &flow, conn, meta);
}

static __noinline int fast_fnat_request4(CTX_TYPE *ctx, void *data, struct conn *conn, __u32 meta)
{
	return fast_fnat_request_reparse(ctx, data, FAMILY_IPV4, conn, meta);
}

static __noinline int fast_fnat_request6(CTX_TYPE *ctx, void *data, struct conn *conn, __u32 meta)
{
	return fast_fnat_request_reparse(ctx, data, FAMILY_IPV6, conn, meta);
}

/*
 * Finds and refreshes the connection that owns the local port to which a reply is addressed. Sets pkt->real_idx, and
 * sets pkt->destination_port to the client's port. Returns the connection's service, or NULL if the reply needs the
 * slow path.
 *
 * Replies take no lock, so the port's key is checked again at the end: another CPU may have given the port to a new
 * client.
 */
static __always_inline struct service *fast_fnat_find_client(struct packet *pkt,
							     struct local_port *lport)
{
	__u64 key = READ_ONCE(lport->key);
	__u32 service_idx = key >> SERVICE_SHIFT, meta, now = clock_now();
	struct service *service = TABLE_AT(services, service_idx);
	struct real *real;
	struct conn *conn;
	struct flow flow;

	lport = ADDR_DEP(lport, key);
	real = TABLE_AT(reals, lport->real_idx);
	/*
	 * A reply from another port than the server's configured one belongs to an FTP data connection, and takes the
	 * slow path.
	 */
	if (!service || !service->port || service->mark || service->family != pkt->family ||
	    !real || lport->server_port != real->port ||
	    (unlikely(lport->slow_path) && !fast_can_adjust_tcp(pkt, lport)))
		return NULL;
	flow.key = key & CLIENT_MASK;
	flow_set_endpoint(&flow, service_idx, service->key);
	conn = fast_find_conn(pkt, &flow, &lport->client, &meta);
	if (!conn || (meta & REAL_MASK) != lport->real_idx || !fast_refresh_conn(conn, meta, now) ||
	    !lport_admit_fast_reply(lport) || !lport_recheck_key(lport, key))
		return NULL;
	pkt->real_idx = lport->real_idx;
	pkt->destination_port = key >> 32;
	return service;
}

/*
 * Forwards a server's reply, which is addressed to a local port, to the client. Returns the hook's action, or
 * TO_SLOW_PATH with the packet unchanged. Reads the packet pointers from the context again, because the verifier may
 * consider the caller's pointers invalid.
 */
static __always_inline int fast_fnat_reply(CTX_TYPE *ctx, __u32 family)
{
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
	struct packet pkt = {
		.ctx = ctx,
		.ingress = ctx_ingress_ifindex(ctx),
		.gso_size = ctx_gso_size(ctx),
	};
	struct local_port *lport;
	struct service *service;
	struct route *route;
	__u32 tcp_csum_diff;
	int csum_complete;

	if (data + (family == FAMILY_IPV6 ? FAST_MIN_FRAME6 : FAST_MIN_FRAME4) > end)
		return TO_SLOW_PATH;
	fast_parse(&pkt, family, data);
	lport = udp_has_no_checksum(&pkt) ? NULL : lport_lookup_reply(&pkt);
	service = lport ? fast_fnat_find_client(&pkt, lport) : NULL;
	if (!service)
		return TO_SLOW_PATH;
	pkt.new_address6 = &service->address;
	pkt.new_address = service->address.word[0];
	route = route_lookup_fast(&pkt, &lport->client);
	if (!route)
		return TO_SLOW_PATH;
	stats_count(rewrite_prepare_reply(&pkt));
	csum_complete = ctx_csum_is_complete(&pkt);
	tcp_csum_diff = unlikely(lport->slow_path) && pkt.protocol == IPPROTO_TCP
				? fast_adjust_tcp(&pkt, lport, false)
				: 0;
	pkt_decrement_ttl(&pkt);
	ctx_csum_hop_limit(ctx, family);
	eth_write_macs(data, route->dmac);
	fast_fnat_rewrite(&pkt, &service->address, &lport->client, service->port,
			  pkt.destination_port, tcp_csum_diff, csum_complete);
	return bpf_redirect(route->ifindex, 0);
}

static __noinline int fast_fnat_reply4(CTX_TYPE *ctx)
{
	return fast_fnat_reply(ctx, FAMILY_IPV4);
}

static __noinline int fast_fnat_reply6(CTX_TYPE *ctx)
{
	return fast_fnat_reply(ctx, FAMILY_IPV6);
}

#endif

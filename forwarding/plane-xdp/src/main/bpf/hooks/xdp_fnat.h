/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * xdp_fnat: the slow-path programs of full NAT at the XDP hook. tc_fnat.h is the tc counterpart, and
 * datapath/fnat/fnat.h has the logic that both share.
 *
 * Full NAT rewrites both ends of a packet. The server sees the connection come from a "local address" of the director
 * and a "local port" that is allocated for the connection:
 *
 *   request  client:40000 -> VIP:80      becomes  local:2000 -> server:8080
 *   reply    server:8080 -> local:2000   becomes  VIP:80 -> client:40000
 *
 * A request first takes the ordinary NAT path, which rewrites its destination. xdp_slow_path(), or the fast path for a
 * SYN, then tail-calls PROGRAM_FNAT_REQUEST, xdp_fnat_request(), which rewrites the source and sends the packet.
 *
 * A reply matches no service, so xdp_slow_path() tail-calls PROGRAM_FNAT_REPLY, xdp_fnat_reply(), which finds the
 * client by the local port and rewrites both ends.
 *
 * If client and server have different IP versions, the IP header is translated, too (NAT46 and NAT64, "xlat"). Data
 * packets of established connections usually stay in fast_fnat.h and do not come here.
 */
#ifndef SLUICE_XDP_FNAT_H
#define SLUICE_XDP_FNAT_H

#include "../datapath/fnat/fnat.h"

/*
 * Updates the TCP checksum after the header or payload has changed by csum_diff. l4 is the offset of the TCP header,
 * which is masked only to give the verifier a bound.
 */
static __always_inline void xdp_update_tcp_csum(struct xdp_md *ctx, __u32 l4, __u32 csum_diff)
{
	struct tcphdr *tcp = CTX_DATA(ctx) + (l4 & 0x1ff);

	if (csum_diff && (void *)(tcp + 1) <= CTX_DATA_END(ctx))
		tcp->check = csum_apply_diff(tcp->check, csum_diff);
}

/*
 * Translates the packet between IPv4 and IPv6, with the addresses and ports in xlat_scratch(). Replaces the IP header,
 * and updates the Ethernet header and the TCP or UDP checksum. Returns 0 on failure.
 */
__noinline int xdp_xlat(struct xdp_md *ctx)
{
	struct xlat *xlat = xlat_scratch();
	void *data, *end;
	__u16 *check;
	__u32 ipv6, udp;

	if (!xlat || !xlat_prepare(ctx))
		return 0;
	ipv6 = xlat->family == FAMILY_IPV6;
	udp = xlat->protocol == IPPROTO_UDP;
	data = CTX_DATA(ctx);
	end = CTX_DATA_END(ctx);
	/*
	 * `ipv6` is the new version, so the packet still has the other version's header: 20 bytes for IPv4, and 40 for
	 * IPv6. The checksum is at offset 6 of a UDP header, and at offset 16 of a TCP header.
	 */
	check = data + sizeof(struct ethhdr) + (ipv6 ? 20 : 40) + (udp ? 6 : 16);
	if ((void *)(check + 1) > end || (udp && !*check))
		return 0;
	*check = csum_apply_diff(*check,
				 (__u64)csum_fold32(xlat->addr_csum_diff) + xlat->port_csum_diff);
	if (udp && !*check)
		*check = 0xffff;
	if (bpf_xdp_adjust_head(ctx, ipv6 ? -XLAT_HEADER_GROWTH : XLAT_HEADER_GROWTH))
		return 0;
	data = CTX_DATA(ctx);
	end = CTX_DATA_END(ctx);
	if (data + sizeof(struct ethhdr) + sizeof(struct iphdr) > end)
		return 0;
	__builtin_memcpy(data, xlat->macs, sizeof(xlat->macs));
	*((__u16 *)data + 6) = bpf_htons(ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	data += sizeof(struct ethhdr);
	if (!ipv6)
		__builtin_memcpy(data, &xlat->ip, sizeof(xlat->ip));
	else if (data + sizeof(struct ipv6hdr) <= end)
		__builtin_memcpy(data, &xlat->ip6, sizeof(xlat->ip6));
	return 1;
}

/*
 * Replaces an ICMP error with its translation into the other IP version, which is in xlat_scratch(). With new_macs the
 * frame also gets the MAC addresses stored there. Returns 0 on failure.
 */
int ctx_replace_with_xlat_error(struct xdp_md *ctx, __u32 new_macs)
{
	struct xlat *xlat = xlat_scratch();
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
	__s64 excess = ptr_distance(data, end);
	__u32 ipv6, macs[3];

	if (!xlat || data + sizeof(macs) > end)
		return 0;
	__builtin_memcpy(macs, new_macs ? (void *)xlat->macs : data, sizeof(macs));
	ipv6 = xlat->family == FAMILY_IPV6;
	/* An ICMPv4 error has 56 bytes: its IP header (20), the ICMP header (8), and a quote of 20 + 8 bytes. */
	excess -= sizeof(struct ethhdr) + (ipv6 ? sizeof(xlat->error) : 56);
	if (excess > 0 ? bpf_xdp_adjust_tail(ctx, -excess) : bpf_xdp_adjust_head(ctx, excess))
		return 0;
	data = CTX_DATA(ctx);
	end = CTX_DATA_END(ctx);
	if (data + sizeof(struct ethhdr) + 56 > end)
		return 0;
	__builtin_memcpy(data, macs, sizeof(macs));
	*((__u16 *)data + 6) = bpf_htons(ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	data += sizeof(struct ethhdr);
	if (!ipv6)
		__builtin_memcpy(data, xlat->error, 56);
	else if (data + sizeof(xlat->error) <= end)
		__builtin_memcpy(data, xlat->error, sizeof(xlat->error));
	return 1;
}

/* Counts and traces a request with this verdict, and drops it. */
static __always_inline int xdp_fnat_drop(struct fnat_request *fnat, __u32 verdict)
{
	fnat_finish_request(fnat, verdict);
	return XDP_DROP;
}

/*
 * Sends a rewritten request to its server. If `mtu` is not 0, the request is handed to tc, which sends it in fragments
 * of at most `mtu` bytes. Returns the XDP action.
 */
static __always_inline int xdp_fnat_send(struct xdp_md *ctx, struct fnat_request *fnat, __u32 mtu)
{
	struct device *device = TABLE_AT(devices, ctx->ingress_ifindex % DEVICES);
	__s64 bytes = CTX_LINEAR_LEN(ctx);

	/* xdp_send() takes the amount by which the frame's length exceeds `mtu`, or 0 for no fragments. */
	return device ? xdp_send(ctx, device, mtu ? bytes - mtu : 0, fnat->ifindex,
				 fnat->resolve_idx)
		      : XDP_DROP;
}

/*
 * The body of PROGRAM_FNAT_REQUEST. Finds or allocates the connection's local address and port, adjusts the TCP
 * sequence numbers, rewrites the source and sends the request. Returns the XDP action.
 *
 * Two cases continue in another program: PROGRAM_SYNPROXY_CONNECT if the server has not yet accepted the SYN proxy's
 * SYN, and PROGRAM_CLIENT_ADDR if the packet must carry the client's address.
 */
static __always_inline int xdp_fnat_request(struct xdp_md *ctx, __u32 family)
{
	__u32 device_idx = ctx->ingress_ifindex % DEVICES;
	struct device *device = TABLE_AT(devices, device_idx);
	struct fnat_request *fnat = fnat_request_scratch();
	struct address *local;
	struct packet pkt;
	__u32 verdict;

	if (!fnat || !device)
		return XDP_DROP;
	local = fnat_select_source(ctx, fnat);
	if (!local)
		return xdp_fnat_drop(fnat, fnat->drop_verdict);
	client_addr_begin(fnat);
	/* families_xdp is the array of the XDP programs that tail calls can reach. */
	if (synproxy_is_connecting(fnat)) {
		fnat_finish_request(fnat, VERDICT_FORWARDED);
		bpf_tail_call(ctx, &families_xdp,
			      PROGRAM_SYNPROXY_CONNECT + (family == FAMILY_IPV6));
		return XDP_DROP;
	}
	xdp_update_tcp_csum(ctx, fnat->l4, fnat_adjust_request_tcp(ctx, fnat));
	verdict = client_addr_filter_segment(ctx, fnat);
	if (verdict != VERDICT_CONTINUE)
		return xdp_fnat_drop(fnat, verdict);
	xdp_update_tcp_csum(ctx, fnat->l4, fnat->csum_diff);
	if (!fnat_is_same_family(fnat, family)) {
		if (!fnat->l4 || !xlat_init_request(fnat, local) || !xdp_xlat(ctx))
			return xdp_fnat_drop(fnat, fnat_is_fragmented(ctx, fnat) || !fnat->l4
							   ? VERDICT_TOO_BIG
							   : VERDICT_NO_ROUTE);
		xlat_update_offsets(fnat, family);
		if (!fnat->addr_method) {
			fnat_finish_request(fnat, VERDICT_FORWARDED);
			return xdp_fnat_send(ctx, fnat, fnat->frag_mtu);
		}
		bpf_tail_call(ctx, &families_xdp, PROGRAM_CLIENT_ADDR);
		return XDP_DROP;
	}
	pkt.ctx = ctx;
	pkt.data = CTX_DATA(ctx);
	pkt.data_end = CTX_DATA_END(ctx);
	pkt.family = family;
	pkt.frame_bytes = ptr_distance(pkt.data, pkt.data_end);
	pkt.frag_mtu = fnat->frag_mtu;
	pkt.gso_size = 0;
	if (!fnat_restore_packet(&pkt, fnat))
		return XDP_DROP;
	fnat_rewrite_source(&pkt, fnat, local);
	if (pkt.nat)
		xdp_nat_l4(&pkt);
	/* addr_method is not 0 if this packet must carry the client's address, in a PROXY header or TOA. */
	if (fnat->addr_method) {
		bpf_tail_call(ctx, &families_xdp, PROGRAM_CLIENT_ADDR);
		return XDP_DROP;
	}
	fnat_finish_request(fnat, VERDICT_FORWARDED);
	return xdp_send(ctx, device, xdp_excess_bytes(&pkt), fnat->ifindex, fnat->resolve_idx);
}

SEC("xdp")
int sluice_xdp_source4(struct xdp_md *ctx)
{
	return xdp_fnat_request(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp_source6(struct xdp_md *ctx)
{
	return xdp_fnat_request(ctx, FAMILY_IPV6);
}

/*
 * Restores the destination and the TCP sequence numbers of a reply that cannot be forwarded. An ICMP error must quote
 * the packet as the server sent it.
 */
static __always_inline void xdp_fnat_undo_reply(struct packet *pkt, struct local_port *lport)
{
	struct address *local = TABLE_AT(local_addresses, lport->addr_idx);

	if (!local)
		return;
	if (!real_is_synproxy_nat(lport->real_idx)) {
		fnat_rewrite_destination(pkt, local, lport->port);
		xdp_nat_l4(pkt);
	}
	xdp_update_tcp_csum(pkt->ctx, pkt_l4_offset(),
			    fnat_adjust_reply_tcp(pkt->ctx, lport, true));
}

/*
 * Translates a reply to the IP version of its client, and sends it. Returns VERDICT_REPLY and sets *action, or returns
 * the verdict that says why the reply cannot be sent.
 */
static __always_inline __u32 xdp_fnat_xlat_reply(struct xdp_md *ctx, struct device *device,
						 struct packet *pkt, struct local_port *lport,
						 int *action)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct xlat *xlat = xlat_scratch();
	__u32 verdict = rewrite_prepare_reply(pkt);

	if (!nat || !xlat || verdict != VERDICT_REPLY)
		return verdict;
	verdict = xlat_route_reply(pkt, nat);
	if (verdict == VERDICT_TOO_BIG)
		pkt->mtu = xlat->mtu;
	if (verdict != VERDICT_REPLY && verdict != VERDICT_NEIGHBOUR)
		return verdict;
	pkt_decrement_ttl(pkt);
	eth_write_macs(pkt->eth, xlat->macs);
	xdp_update_tcp_csum(ctx, pkt_l4_offset(), fnat_adjust_reply_tcp(ctx, lport, false));
	if (xdp_xlat(ctx))
		*action = xdp_send_with_record(ctx, device, 0, xlat->ifindex,
					       verdict == VERDICT_REPLY ? 0 : RESOLVE_BY_ROUTE,
					       SIDE_SERVER);
	return VERDICT_REPLY;
}

/*
 * The body of PROGRAM_FNAT_REPLY, which gets every packet that matched no service while full NAT is in use. If the
 * packet is a server's reply to an allocated local port, it is rewritten to go from the VIP to the client, and sent.
 * Other packets normally pass to the kernel. Returns the XDP action.
 *
 * Three cases continue in another program. A later fragment returns to the slow path once it has its client's address.
 * A server's response to the SYN proxy is handed to tc. A server's refusal that redispatch withholds from the client
 * goes to PROGRAM_SYN_REPLAY, which tries the SYN on another server.
 */
static __always_inline int xdp_fnat_reply(struct xdp_md *ctx, __u32 family)
{
	struct nat_lookup *nat;
	struct local_port *lport;
	struct device *device;
	struct packet pkt;
	__u32 verdict;
	int action = XDP_DROP;

	pkt.ctx = ctx;
	pkt.data = CTX_DATA(ctx);
	pkt.data_end = CTX_DATA_END(ctx);
	pkt.family = family;
	pkt.ingress = ctx->ingress_ifindex;
	pkt.mtu = 0;
	pkt.frag_mtu = 0;
	pkt.gso_size = 0;
	pkt.frame_bytes = ptr_distance(pkt.data, pkt.data_end);
	pkt_init(&pkt);
	verdict = parse_packet(&pkt);
	if (verdict == VERDICT_FRAGMENT && fnat_frag_restore_client(&pkt))
		bpf_tail_call(ctx, &families_xdp,
			      family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	if (verdict != VERDICT_CONTINUE)
		return xdp_finish(ctx, verdict, 0);
	lport = fnat_find_reply_lport(&pkt);
	if (lport && lport->proxied && synproxy_is_server_response(ctx, lport, pkt.event))
		return xdp_pass_to_tc(ctx, 0, 0, RESOLVE_SYNPROXY_SYNACK, 0);
	verdict = lport ? fnat_find_reply_conn(&pkt, lport) : fnat_unknown_lport_verdict(&pkt);
	if (verdict != VERDICT_CONTINUE) {
		trace_packet(&pkt);
		trace_end(verdict);
		if (verdict == VERDICT_WITHHELD)
			bpf_tail_call(ctx, &families_xdp,
				      PROGRAM_SYN_REPLAY + (family == FAMILY_IPV6));
		return xdp_finish(ctx, verdict, 0);
	}
	/*
	 * These lookups come late, so that the pointers take no stack slots during the calls above. StackTest checks
	 * the stack size.
	 */
	nat = nat_lookup_scratch();
	device = TABLE_AT(devices, ctx->ingress_ifindex % DEVICES);
	if (!nat || !device)
		return XDP_DROP;
	if (svc_family(pkt.service_idx) != family) {
		trace_packet(&pkt);
		verdict = xdp_fnat_xlat_reply(ctx, device, &pkt, lport, &action);
		trace_end(verdict);
		if (verdict != VERDICT_REPLY)
			return xdp_finish(ctx, verdict, pkt.mtu);
		stats_count(verdict);
		return action;
	}
	xdp_update_tcp_csum(ctx, pkt_l4_offset(), fnat_adjust_reply_tcp(ctx, lport, false));
	if (!pkt_reload_pointers(&pkt))
		return XDP_DROP;
	if (frag_is_first(&pkt))
		fnat_frag_store_client(&pkt, &nat->key.client);
	fnat_rewrite_destination(&pkt, &nat->key.client, nat->key.client_port);
	xdp_nat_l4(&pkt);
	fnat_set_vip_source(&pkt, nat);
	verdict = rewrite_prepare_reply(&pkt);
	trace_packet(&pkt);
	if (verdict == VERDICT_REPLY)
		verdict = xdp_send_reply(ctx, device, &pkt, &action);
	trace_end(verdict);
	if (verdict != VERDICT_REPLY) {
		xdp_fnat_undo_reply(&pkt, lport);
		return xdp_finish(ctx, verdict, pkt.mtu);
	}
	stats_count(verdict);
	return action;
}

SEC("xdp")
int sluice_xdp_return4(struct xdp_md *ctx)
{
	return xdp_fnat_reply(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp_return6(struct xdp_md *ctx)
{
	return xdp_fnat_reply(ctx, FAMILY_IPV6);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc_fnat: the slow-path programs of full NAT at the tc hook. xdp_fnat.h is the XDP counterpart, and
 * datapath/fnat/fnat.h has the logic that both share.
 *
 * Full NAT rewrites both ends of a packet. The server sees the connection come from a "local address" of the director
 * and a "local port" that is allocated for the connection:
 *
 *   request  client:40000 -> VIP:80      becomes  local:2000 -> server:8080
 *   reply    server:8080 -> local:2000   becomes  VIP:80 -> client:40000
 *
 * A request first takes the ordinary NAT path, which rewrites its destination. tc_slow_path(), or the fast path for a
 * SYN, then tail-calls PROGRAM_FNAT_REQUEST, tc_fnat_request(), which rewrites the source and sends the packet.
 *
 * A reply matches no service, so tc_slow_path() tail-calls PROGRAM_FNAT_REPLY, tc_fnat_reply(), which finds the client
 * by the local port and rewrites both ends.
 *
 * If client and server have different IP versions, the IP header is translated, too (NAT46 and NAT64, "xlat"). Data
 * packets of established connections usually stay in fast_fnat.h and do not come here.
 */
#ifndef SLUICE_TC_FNAT_H
#define SLUICE_TC_FNAT_H

#include "../datapath/fnat/fnat.h"
#include "tc_gso.h"

/*
 * Updates the TCP checksum after the header or payload has changed by csum_diff. l4 is the offset of the TCP header, in
 * which the checksum is at byte 16. The helper leaves the field alone if the device is going to compute the checksum.
 */
static __always_inline void tc_update_tcp_csum(struct __sk_buff *skb, __u32 l4, __u32 csum_diff)
{
	if (csum_diff)
		bpf_l4_csum_replace(skb, (l4 & 0x1ff) + 16, 0, csum_diff, 0);
}

/*
 * Translates the packet between IPv4 and IPv6, with the addresses and ports in xlat_scratch(). Replaces the IP header,
 * and updates the Ethernet header and the TCP or UDP checksum. Returns 0 on failure.
 */
__noinline int tc_xlat(struct __sk_buff *skb)
{
	struct xlat *xlat = xlat_scratch();
	__u32 ipv6, check;
	__u64 udp;
	__u16 type;

	if (!xlat || !xlat_prepare(skb))
		return 0;
	ipv6 = xlat->family == FAMILY_IPV6;
	udp = xlat->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0;
	/*
	 * `ipv6` is the new version, so the packet still has the other version's header: 20 bytes for IPv4, and 40 for
	 * IPv6. The checksum is at offset 6 of a UDP header, and at offset 16 of a TCP header.
	 */
	check = sizeof(struct ethhdr) + (ipv6 ? 20 : 40) + (udp ? 6 : 16);
	type = bpf_htons(ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	if (bpf_l4_csum_replace(skb, check, 0, csum_fold32(xlat->addr_csum_diff),
				BPF_F_PSEUDO_HDR | udp) ||
	    bpf_l4_csum_replace(skb, check, 0, csum_fold32(xlat->port_csum_diff), udp) ||
	    bpf_skb_change_proto(skb, type, 0) ||
	    bpf_skb_store_bytes(skb, 0, xlat->macs, sizeof(xlat->macs), 0) ||
	    bpf_skb_store_bytes(skb, sizeof(xlat->macs), &type, sizeof(type), 0))
		return 0;
	return !(ipv6 ? bpf_skb_store_bytes(skb, sizeof(struct ethhdr), &xlat->ip6,
					    sizeof(xlat->ip6), BPF_F_RECOMPUTE_CSUM)
		      : bpf_skb_store_bytes(skb, sizeof(struct ethhdr), &xlat->ip, sizeof(xlat->ip),
					    BPF_F_RECOMPUTE_CSUM));
}

/*
 * Replaces an ICMP error with its translation into the other IP version, which is in xlat_scratch(). With new_macs the
 * frame also gets the MAC addresses stored there. Returns 0 on failure.
 */
int ctx_replace_with_xlat_error(struct __sk_buff *skb, __u32 new_macs)
{
	struct xlat *xlat = xlat_scratch();
	__u32 ipv6, bytes;
	__u16 type;

	if (!xlat)
		return 0;
	ipv6 = xlat->family == FAMILY_IPV6;
	/* An ICMPv4 error has 56 bytes: its IP header (20), the ICMP header (8), and a quote of 20 + 8 bytes. */
	bytes = sizeof(struct ethhdr) + (ipv6 ? sizeof(xlat->error) : 56);
	type = bpf_htons(ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	if (bpf_skb_change_proto(skb, type, 0) || bpf_skb_change_tail(skb, bytes, 0) ||
	    bpf_skb_store_bytes(skb, sizeof(xlat->macs), &type, sizeof(type), 0) ||
	    (new_macs && bpf_skb_store_bytes(skb, 0, xlat->macs, sizeof(xlat->macs), 0)))
		return 0;
	return !(ipv6 ? bpf_skb_store_bytes(skb, sizeof(struct ethhdr), xlat->error,
					    sizeof(xlat->error), BPF_F_RECOMPUTE_CSUM)
		      : bpf_skb_store_bytes(skb, sizeof(struct ethhdr), xlat->error, 56,
					    BPF_F_RECOMPUTE_CSUM));
}

/* Counts and traces a request with this verdict, and drops it. */
static __always_inline int tc_fnat_drop(struct fnat_request *fnat, __u32 verdict)
{
	fnat_finish_request(fnat, verdict);
	return TC_ACT_SHOT;
}

/*
 * The body of PROGRAM_FNAT_REQUEST. Finds or allocates the connection's local address and port, adjusts the TCP
 * sequence numbers, rewrites the source and sends the request. Returns the tc action.
 *
 * Two cases continue in another program: PROGRAM_SYNPROXY_CONNECT if the server has not yet accepted the SYN proxy's
 * SYN, and PROGRAM_CLIENT_ADDR if the packet must carry the client's address.
 */
static __always_inline int tc_fnat_request(struct __sk_buff *skb, __u32 family)
{
	struct fnat_request *fnat = fnat_request_scratch();
	struct address *local;
	struct packet pkt;
	__u32 verdict;

	if (!fnat)
		return TC_ACT_SHOT;
	local = fnat_select_source(skb, fnat);
	if (!local)
		return tc_fnat_drop(fnat, fnat->drop_verdict);
	client_addr_begin(fnat);
	/* families_tc is the array of the tc programs that tail calls can reach. */
	if (synproxy_is_connecting(fnat)) {
		fnat_finish_request(fnat, VERDICT_FORWARDED);
		bpf_tail_call(skb, &families_tc,
			      PROGRAM_SYNPROXY_CONNECT + (family == FAMILY_IPV6));
		return TC_ACT_SHOT;
	}
	tc_update_tcp_csum(skb, fnat->l4, fnat_adjust_request_tcp(skb, fnat));
	verdict = client_addr_filter_segment(skb, fnat);
	if (verdict != VERDICT_CONTINUE)
		return tc_fnat_drop(fnat, verdict);
	tc_update_tcp_csum(skb, fnat->l4, fnat->csum_diff);
	if (!fnat_is_same_family(fnat, family)) {
		if (!fnat->l4 || !xlat_init_request(fnat, local) || !tc_xlat(skb))
			return tc_fnat_drop(fnat, fnat_is_fragmented(skb, fnat) || !fnat->l4
							  ? VERDICT_TOO_BIG
							  : VERDICT_NO_ROUTE);
		xlat_update_offsets(fnat, family);
		if (!fnat->addr_method) {
			fnat_finish_request(fnat, VERDICT_FORWARDED);
			return tc_fnat_send(skb, fnat, fnat->frag_mtu);
		}
		bpf_tail_call(skb, &families_tc, PROGRAM_CLIENT_ADDR);
		return TC_ACT_SHOT;
	}
	pkt.ctx = skb;
	pkt.data = CTX_DATA(skb);
	pkt.data_end = CTX_DATA_END(skb);
	pkt.family = family;
	pkt.frame_bytes = skb->len;
	pkt.gso_size = skb->gso_size;
	if (!fnat_restore_packet(&pkt, fnat))
		return TC_ACT_SHOT;
	fnat_rewrite_source(&pkt, fnat, local);
	if (pkt.nat)
		tc_nat_l4(skb, &pkt);
	/* addr_method is not 0 if this packet must carry the client's address, in a PROXY header or TOA. */
	if (fnat->addr_method) {
		bpf_tail_call(skb, &families_tc, PROGRAM_CLIENT_ADDR);
		return TC_ACT_SHOT;
	}
	fnat_finish_request(fnat, VERDICT_FORWARDED);
	return tc_fnat_send(skb, fnat, fnat->frag_mtu);
}

SEC("tc")
int sluice_tc_source4(struct __sk_buff *skb)
{
	return tc_fnat_request(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_source6(struct __sk_buff *skb)
{
	return tc_fnat_request(skb, FAMILY_IPV6);
}

/*
 * Restores the destination and the TCP sequence numbers of a reply that cannot be forwarded. An ICMP error must quote
 * the packet as the server sent it.
 */
static __always_inline void tc_fnat_undo_reply(struct packet *pkt, struct local_port *lport)
{
	struct address *local = TABLE_AT(local_addresses, lport->addr_idx);

	if (!local)
		return;
	if (!real_is_synproxy_nat(lport->real_idx)) {
		fnat_rewrite_destination(pkt, local, lport->port);
		tc_nat_l4(pkt->ctx, pkt);
	}
	tc_update_tcp_csum(pkt->ctx, pkt_l4_offset(), fnat_adjust_reply_tcp(pkt->ctx, lport, true));
}

/*
 * Translates a reply to the IP version of its client, and sends it. Returns VERDICT_REPLY and sets *action, or returns
 * the verdict that says why the reply cannot be sent.
 */
static __always_inline __u32 tc_fnat_xlat_reply(struct __sk_buff *skb, struct packet *pkt,
						struct local_port *lport, int *action)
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
	if (pkt_is_ipv6(pkt))
		tc_csum_hop_limit(skb);
	eth_write_macs(pkt->eth, xlat->macs);
	tc_update_tcp_csum(skb, pkt_l4_offset(), fnat_adjust_reply_tcp(skb, lport, false));
	tc_record_if_needed(skb, true);
	if (tc_xlat(skb))
		*action = verdict == VERDICT_REPLY ? bpf_redirect(xlat->ifindex, 0)
						   : tc_send_by_route(skb, xlat->ifindex);
	return VERDICT_REPLY;
}

/*
 * The body of PROGRAM_FNAT_REPLY, which gets every packet that matched no service while full NAT is in use. If the
 * packet is a server's reply to an allocated local port, it is rewritten to go from the VIP to the client, and sent.
 * Other packets normally pass to the kernel. Returns the tc action.
 *
 * Three cases continue in another program. A later fragment returns to the slow path once it has its client's address.
 * A server's response to the SYN proxy goes to PROGRAM_SYNPROXY_SYNACK. A server's refusal that redispatch withholds
 * from the client goes to PROGRAM_SYN_REPLAY, which tries the SYN on another server.
 */
static __always_inline int tc_fnat_reply(struct __sk_buff *skb, __u32 family)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct local_port *lport;
	struct packet pkt;
	__u32 verdict;
	int action = TC_ACT_SHOT;

	pkt.ctx = skb;
	pkt.data = CTX_DATA(skb);
	pkt.data_end = CTX_DATA_END(skb);
	pkt.family = family;
	pkt.ingress = skb->ifindex;
	pkt.mtu = 0;
	pkt.frag_mtu = 0;
	pkt.gso_size = skb->gso_size;
	pkt.frame_bytes = skb->len;
	pkt_init(&pkt);
	if (!nat)
		return TC_ACT_SHOT;
	verdict = parse_packet(&pkt);
	if (verdict == VERDICT_FRAGMENT && fnat_frag_restore_client(&pkt))
		bpf_tail_call(skb, &families_tc,
			      family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	if (verdict != VERDICT_CONTINUE)
		return tc_finish(skb, verdict, 0);
	lport = fnat_find_reply_lport(&pkt);
	if (lport && lport->proxied && synproxy_is_server_response(skb, lport, pkt.event)) {
		bpf_tail_call(skb, &families_tc, PROGRAM_SYNPROXY_SYNACK + (family == FAMILY_IPV6));
		return TC_ACT_SHOT;
	}
	verdict = lport ? fnat_find_reply_conn(&pkt, lport) : fnat_unknown_lport_verdict(&pkt);
	if (verdict != VERDICT_CONTINUE) {
		trace_packet(&pkt);
		trace_end(verdict);
		if (verdict == VERDICT_WITHHELD)
			bpf_tail_call(skb, &families_tc,
				      PROGRAM_SYN_REPLAY + (family == FAMILY_IPV6));
		return tc_finish(skb, verdict, 0);
	}
	if (svc_family(pkt.service_idx) != family) {
		trace_packet(&pkt);
		verdict = tc_fnat_xlat_reply(skb, &pkt, lport, &action);
		trace_end(verdict);
		if (verdict != VERDICT_REPLY)
			return tc_finish(skb, verdict, pkt.mtu);
		stats_count(verdict);
		return action;
	}
	tc_update_tcp_csum(skb, pkt_l4_offset(), fnat_adjust_reply_tcp(skb, lport, false));
	if (!pkt_reload_pointers(&pkt))
		return TC_ACT_SHOT;
	if (frag_is_first(&pkt))
		fnat_frag_store_client(&pkt, &nat->key.client);
	fnat_rewrite_destination(&pkt, &nat->key.client, nat->key.client_port);
	tc_nat_l4(skb, &pkt);
	if (!pkt_reload_pointers(&pkt))
		return TC_ACT_SHOT;
	fnat_set_vip_source(&pkt, nat);
	verdict = rewrite_prepare_reply(&pkt);
	trace_packet(&pkt);
	if (verdict == VERDICT_REPLY)
		verdict = tc_send_reply(skb, &pkt, &action);
	trace_end(verdict);
	if (verdict != VERDICT_REPLY) {
		tc_fnat_undo_reply(&pkt, lport);
		return tc_finish(skb, verdict, pkt.mtu);
	}
	stats_count(verdict);
	return action;
}

SEC("tc")
int sluice_tc_return4(struct __sk_buff *skb)
{
	return tc_fnat_reply(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_return6(struct __sk_buff *skb)
{
	return tc_fnat_reply(skb, FAMILY_IPV6);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* Full NAT at tc: the last program of a request, and the only one of a reply. */
#ifndef SLUICE_TC_FNAT_H
#define SLUICE_TC_FNAT_H

#include "../datapath/fnat/fnat.h"
#include "tc_gso.h"

/* Corrects TCP's checksum by a change of what it covers, unless the device is to compute it. */
static __always_inline void tc_update_tcp_csum(struct __sk_buff *skb, __u32 l4, __u32 csum_diff)
{
	if (csum_diff)
		bpf_l4_csum_replace(skb, (l4 & 0x1ff) + 16, 0, csum_diff, 0);
}

/* Gives the packet the other family's header; 0: it could not be. */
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

int ctx_replace_with_xlat_error(struct __sk_buff *skb, __u32 new_macs)
{
	struct xlat *xlat = xlat_scratch();
	__u32 ipv6, bytes;
	__u16 type;

	if (!xlat)
		return 0;
	ipv6 = xlat->family == FAMILY_IPV6;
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

static __always_inline int tc_fnat_drop(struct fnat_request *fnat, __u32 verdict)
{
	fnat_finish_request(fnat, verdict);
	return TC_ACT_SHOT;
}

/* The request gets its source, and leaves. */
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
	pkt.data = (void *)(long)skb->data;
	pkt.data_end = (void *)(long)skb->data_end;
	OPTIMIZER_HIDE_VAR(pkt.data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(pkt.data_end);
	pkt.family = family;
	pkt.frame_bytes = skb->len;
	pkt.gso_size = skb->gso_size;
	if (!fnat_restore_packet(&pkt, fnat))
		return TC_ACT_SHOT;
	fnat_rewrite_source(&pkt, fnat, local);
	if (pkt.nat)
		tc_nat_l4(skb, &pkt);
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

/* The reply as the server sent it: ICMP errors quote it so. */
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

/* A reply to a client of the other family, or why it cannot be sent. */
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

/* Whatever was for nobody else: a server's reply to a local port, or the stack's. */
static __always_inline int tc_fnat_reply(struct __sk_buff *skb, __u32 family)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct local_port *lport;
	struct packet pkt;
	__u32 verdict;
	int action = TC_ACT_SHOT;

	pkt.ctx = skb;
	pkt.data = (void *)(long)skb->data;
	pkt.data_end = (void *)(long)skb->data_end;
	OPTIMIZER_HIDE_VAR(pkt.data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(pkt.data_end);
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
	if (lport && pkt.event == EV_SYN)
		synproxy_detect_missed_close(skb, lport);
	if (synproxy_is_server_response(lport, pkt.event)) {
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

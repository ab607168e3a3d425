/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc_synproxy: the SYN proxy's programs at the tc hook, and the handling of the server's SYN-ACK for both hooks.
 *
 * The SYN proxy protects servers from SYN floods. It completes the handshake with the client by a SYN cookie, and only
 * then connects to a server. datapath/synproxy/synproxy.h shows the exchange. The slow path and the full NAT programs
 * tail-call three programs, each of which exists for IPv4 and IPv6:
 *
 *   sluice_tc_cookie  PROGRAM_SYNPROXY_COOKIE   sends the client a cookie, and checks it in the client's ACK
 *   sluice_tc_call    PROGRAM_SYNPROXY_CONNECT  turns the client's ACK into a SYN to the server
 *   sluice_tc_answer  PROGRAM_SYNPROXY_SYNACK   handles the server's SYN-ACK
 *
 * The bodies of the first two are in synproxy_programs.h, for which this file defines the ctx_ functions.
 *
 * The third turns one packet into two: an ACK for the server, and a window update that lets the client send. Only tc
 * can clone a packet, so XDP hands the SYN-ACK to this program, too (include/xdp_to_tc.h).
 */
#ifndef SLUICE_TC_SYNPROXY_H
#define SLUICE_TC_SYNPROXY_H

#include "../datapath/redispatch/redispatch_synproxy.h"
#include "../datapath/synproxy/synproxy.h"
#include "tc_client_addr.h"

/*
 * Completes the lengths and checksums of spkt, and replaces the frame's contents from the offset l3 on with it. If
 * csum_complete is 0, the TCP checksum is left to the device. Returns false on failure.
 */
static __always_inline bool ctx_replace_packet(struct __sk_buff *skb, struct synproxy_packet *spkt,
					       __u32 family, __u32 l3, int csum_complete)
{
	__u32 max_len =
		family == FAMILY_IPV6 ? sizeof(*spkt) : sizeof(*spkt) - sizeof(spkt->padding);
	__u64 bytes =
		verifier_bound_length(synproxy_packet_finish(spkt, family, csum_complete), max_len);

	if (!bytes || bpf_skb_change_tail(skb, l3 + bytes, 0))
		return false;
	return !bpf_skb_store_bytes(skb, l3, family == FAMILY_IPV6 ? (void *)&spkt->ip6 : &spkt->ip,
				    bytes, BPF_F_RECOMPUTE_CSUM);
}

/*
 * Returns whether the device is going to compute the checksum at this offset, whose current value is `check`. Only in
 * that case does bpf_l4_csum_replace() ignore a change of the payload, so the function tries such an update and then
 * restores the field.
 */
static __always_inline bool tc_csum_is_offloaded_at(struct __sk_buff *skb, __u32 offset,
						    __u16 check)
{
	__u16 changed = check;

	bpf_l4_csum_replace(skb, offset, 0, 1, 0);
	bpf_skb_load_bytes(skb, offset, &changed, sizeof(changed));
	bpf_skb_store_bytes(skb, offset, &check, sizeof(check), 0);
	return changed == check;
}

/*
 * Returns whether the received packet has a complete TCP checksum, as opposed to one that is left to the device. spkt
 * must still hold the packet's own IP header.
 *
 * Unlike ctx_csum_is_complete(), this test is exact. The packet that replaces this one inherits its offload state, and
 * no device would complete a checksum that only appeared to be offloaded.
 */
static __always_inline bool ctx_synproxy_csum_is_complete(struct __sk_buff *skb,
							  struct synproxy_packet *spkt,
							  __u32 family, struct parsed_headers *hdrs)
{
	__u64 sum = bpf_htons(hdrs->ip_bytes - (hdrs->l4 - hdrs->l3)) + bpf_htons(IPPROTO_TCP);
	__u16 check = 0;

	if (skb->gso_size || bpf_skb_load_bytes(skb, hdrs->l4 + 16, &check, sizeof(check)))
		return false;
	if (family == FAMILY_IPV6)
		sum += csum_address(addr_from_in6(&spkt->ip6.saddr)) +
		       csum_address(addr_from_in6(&spkt->ip6.daddr));
	else
		sum += (__u64)spkt->ip.saddr + spkt->ip.daddr;
	/* An offloaded checksum holds the sum of the pseudo header, so any other value is complete. */
	return check != (__u16)~csum_apply_diff(0xffff, sum) ||
	       !tc_csum_is_offloaded_at(skb, hdrs->l4 + 16, check);
}

static __always_inline void ctx_tail_call(struct __sk_buff *skb, __u32 program)
{
	bpf_tail_call(skb, &families_tc, program);
}

/* Counts a packet that is not forwarded, and passes or drops it as its verdict demands. */
static __always_inline int ctx_finish(struct __sk_buff *skb, __u32 verdict)
{
	return tc_finish(skb, verdict, 0);
}

/* Sends the frame out through the device on which it arrived. */
static __always_inline int ctx_send_back(struct __sk_buff *skb)
{
	return bpf_redirect(skb->ingress_ifindex, 0);
}

/* Sends the frame to the next hop of the request's server. */
static __always_inline int ctx_send_to_server(struct __sk_buff *skb, struct fnat_request *fnat)
{
	return fnat->resolve_idx ? tc_send_via_neighbour(fnat->resolve_idx)
				 : bpf_redirect(fnat->ifindex, 0);
}

#include "synproxy_programs.h"

SEC("tc")
int sluice_tc_cookie4(struct __sk_buff *skb)
{
	return synproxy_handle_client(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_cookie6(struct __sk_buff *skb)
{
	return synproxy_handle_client(skb, FAMILY_IPV6);
}

SEC("tc")
int sluice_tc_call4(struct __sk_buff *skb)
{
	return synproxy_connect_server(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_call6(struct __sk_buff *skb)
{
	return synproxy_connect_server(skb, FAMILY_IPV6);
}

/*
 * Parses a server's packet, and returns the local port to which it responds: the source port that the director has
 * allocated for the proxied connection. Returns NULL if the packet is not a response to one of the SYN proxy's SYNs.
 */
static __always_inline struct local_port *tc_synproxy_find_lport(struct __sk_buff *skb,
								 __u32 family)
{
	struct local_port *lport;
	struct packet pkt;

	pkt.ctx = skb;
	pkt.data = CTX_DATA(skb);
	pkt.data_end = CTX_DATA_END(skb);
	pkt.family = family;
	pkt.gso_size = skb->gso_size;
	pkt.frame_bytes = skb->len;
	pkt_init(&pkt);
	if (parse_packet(&pkt) != VERDICT_CONTINUE)
		return NULL;
	/*
	 * For NAT behind the SYN proxy, look up the port again. XDP has saved it in per-CPU memory, but another packet
	 * may have overwritten that since.
	 */
	if (nat_handle_reply(&pkt) == VERDICT_CONTINUE)
		synproxy_nat_save_reply_lport(pkt.real_idx, pkt.source_port);
	lport = fnat_find_reply_lport(&pkt);
	return synproxy_is_server_response(skb, lport, pkt.event) &&
			       (pkt.is_syn_ack || pkt.event != EV_SYN)
		       ? lport
		       : NULL;
}

/*
 * Adds the client address header (PROXY protocol or TOA) to the ACK that completes the server's handshake. Returns 0 on
 * failure.
 *
 * The header cannot wait for the client's first data. The client may send nothing until the server speaks, or its first
 * segment may be too large to take a header.
 */
__noinline int tc_synproxy_add_client_addr(struct __sk_buff *skb, struct local_port *lport,
					   __u32 l3)
{
	struct client_addr_header *header = client_addr_header_scratch();
	struct fnat_request *fnat = fnat_request_scratch();
	struct synproxy_packet *spkt = synproxy_packet_scratch();

	if (!lport || !header || !fnat || !spkt)
		return 0;
	lport_get_flow(&fnat->flow, lport, READ_ONCE(lport->key));
	fnat->lport_slot = lport_slot_of(lport);
	fnat->real_idx = lport->real_idx;
	fnat->server_port = lport->server_port;
	fnat->protocol = IPPROTO_TCP;
	fnat->l3 = l3;
	fnat->l4 = l3 +
		   (skb->protocol == bpf_htons(ETH_P_IPV6) ? sizeof(spkt->ip6) : sizeof(spkt->ip));
	fnat->header_len = fnat->l4 - l3 + spkt->tcp.doff * 4;
	fnat->ip_bytes = fnat->header_len;
	fnat->addr_method = delivery_method(lport);
	if (!client_addr_build_header(fnat, fnat->addr_method) ||
	    !tc_insert_client_addr(skb, fnat, header, 0))
		return 0;
	client_addr_on_sent(fnat);
	return 1;
}

/*
 * Calls sync_prepare_record() for a connection whose server has accepted the SYN proxy's SYN. Returns whether a sync
 * record, the datagram that reports a new connection to the peer directors, should be sent. A record normally goes with
 * the SYN-ACK to the client, but this SYN-ACK is not forwarded.
 */
__noinline int synproxy_prepare_record(struct local_port *lport)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct flow flow = {};

	if (!lport || !nat)
		return 0;
	lport_get_flow(&flow, lport, READ_ONCE(lport->key));
	flow.now = clock_now();
	nat->key = (struct nat_client){
		.client = lport->client,
		.client_port = flow.key >> 32,
		.server_port = lport->server_port,
		.protocol = IPPROTO_TCP,
	};
	return nat_find_vip(lport->real_idx) && sync_prepare_record(&flow, 1);
}

/*
 * Gives a connection a new stamp when its server accepts. In a move, the other director may have got the same cookie
 * later, and its entry, which waits in vain, must not win.
 */
__noinline int synproxy_renew_stamp(struct local_port *lport)
{
	struct conn_ref ref = {};
	struct flow flow = {};

	if (!lport)
		return 0;
	lport_get_flow(&flow, lport, READ_ONCE(lport->key));
	return conn_find_ref(&flow, &ref) ? conn_renew_stamp(ref.conn, 0) : 0;
}

/*
 * Records for the daemon whether the server has declined TCP timestamps, to which the SYN proxy has already agreed with
 * the client (RFC 7323, 3.2).
 */
static __always_inline void synproxy_report_timestamps(struct local_port *lport,
						       struct synproxy_port *proxy,
						       struct tcp_adjust *adj)
{
	struct fnat_source *source = TABLE_AT(sources, lport->real_idx);

	if (source && proxy->syn_options & SYN_OPT_TIMESTAMPS)
		WRITE_IF_CHANGED(source->no_timestamps, !adj->tsval);
}

/*
 * The body of PROGRAM_SYNPROXY_SYNACK. Handles a server's SYN-ACK in three steps, and returns the tc action:
 *
 * 1. Stores the offsets between the server's sequence numbers and those that the client got with the cookie.
 * 2. Rewrites the packet into the ACK that completes the server's handshake, and sends a clone of it.
 * 3. Rewrites the packet into a window update from the server, which PROGRAM_FNAT_REPLY forwards to the client. The
 *    client's send window has been 0 until now.
 *
 * A server that acknowledges anything other than the proxy's SYN still has an earlier connection on this port, and gets
 * a reset.
 */
static __always_inline int tc_synproxy_handle_synack(struct __sk_buff *skb, __u32 family)
{
	struct local_port *lport = tc_synproxy_find_lport(skb, family);
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct tcp_adjust *adj = hdrs && lport ? tcp_read_header(skb, hdrs->l4) : NULL;
	struct synproxy_packet *spkt = adj ? synproxy_packet_init(skb, family, hdrs->l3) : NULL;
	struct synproxy_port *proxy = spkt ? synproxy_port_of(lport) : NULL;
	int csum_complete;

	if (!proxy || server_cookie_is_stale_synack(skb, lport))
		return TC_ACT_SHOT;
	csum_complete = ctx_synproxy_csum_is_complete(skb, spkt, family, hdrs);
	spkt->tcp.source = hdrs->source_port;
	spkt->tcp.dest = hdrs->destination_port;
	if (hdrs->event != EV_SYN || (synproxy_get_state(proxy) == SYNPROXY_WAITING &&
				      adj->ack_seq != lport_server_first_seq(lport))) {
		synproxy_build_server_reset(spkt, adj, family);
		return ctx_replace_packet(skb, spkt, family, hdrs->l3, csum_complete) &&
				       eth_swap_macs(skb)
			       ? bpf_redirect(skb->ifindex, 0)
			       : TC_ACT_SHOT;
	}
	if (redispatch_synproxy_filter_synack(skb, lport)) {
		pkt_finish(VERDICT_WITHHELD);
		return TC_ACT_SHOT;
	}
	/* The stamp and the record below would pass for those of the client's later connection. */
	if (lport_is_superseded(lport, true))
		return TC_ACT_SHOT;
	server_cookie_store(skb, lport, hdrs->l4);
	if (synproxy_get_state(proxy) == SYNPROXY_WAITING) {
		synproxy_report_timestamps(lport, proxy, adj);
		synproxy_set_open(lport, proxy, adj);
		stats_count_handshake(real_service_idx(lport->real_idx));
		lport_on_synproxy_accepted(lport);
		if (stamps_are_kept())
			synproxy_renew_stamp(lport);
	}
	delivery_confirm_first_seq(lport, adj->ack_seq - lport->seq_delta + lport->header_len);
	if (sync_records_enabled() && synproxy_prepare_record(lport))
		tc_send_records(skb, RECORD_CONNECTION);
	synproxy_build_server_ack(spkt, adj, family, lport, proxy);
	if (!ctx_replace_packet(skb, spkt, family, hdrs->l3, csum_complete) ||
	    (delivery_method(lport) && !tc_synproxy_add_client_addr(skb, lport, hdrs->l3)) ||
	    !eth_swap_macs(skb) || bpf_clone_redirect(skb, skb->ifindex, 0))
		return TC_ACT_SHOT;
	__builtin_memset(&spkt->tcp, 0, sizeof(spkt->tcp) + sizeof(spkt->option));
	synproxy_packet_reverse(spkt, family);
	spkt->tcp.source = hdrs->source_port;
	spkt->tcp.dest = hdrs->destination_port;
	synproxy_build_window_update(spkt, adj, proxy, !!lport->header_len);
	if (ctx_replace_packet(skb, spkt, family, hdrs->l3, csum_complete) && eth_swap_macs(skb))
		ctx_tail_call(skb, PROGRAM_FNAT_REPLY + (family == FAMILY_IPV6));
	return TC_ACT_SHOT;
}

SEC("tc")
int sluice_tc_answer4(struct __sk_buff *skb)
{
	return tc_synproxy_handle_synack(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_answer6(struct __sk_buff *skb)
{
	return tc_synproxy_handle_synack(skb, FAMILY_IPV6);
}

/*
 * Tail-calls PROGRAM_SYNPROXY_SYNACK for a server's response that XDP has handed to tc. First restores the bit of the
 * destination MAC address that xdp_pass_to_tc() has flipped.
 */
static __always_inline int tc_synproxy_synack_from_xdp(struct __sk_buff *skb)
{
	__u32 *mac = CTX_DATA(skb);
	__u32 family = skb->protocol == bpf_htons(ETH_P_IPV6) ? FAMILY_IPV6 : FAMILY_IPV4;

	if ((void *)(mac + 1) > CTX_DATA_END(skb))
		return TC_ACT_SHOT;
	*mac ^= bpf_htonl(1);
	ctx_tail_call(skb, PROGRAM_SYNPROXY_SYNACK + (family == FAMILY_IPV6));
	return TC_ACT_SHOT;
}

#endif

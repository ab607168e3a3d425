// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/*
 * sluice_tc: the programs of the load balancer's data plane at the tc hook (tcx or clsact). sluice_xdp.bpf.c has the
 * same for XDP. At tc a frame may hold many packets (GRO, GSO), and its segmentation and checksum offloads are
 * preserved.
 *
 * A frame that arrives on a device takes this path:
 *
 * 1. sluice_tc(), the entry program, runs the fast path (hooks/fast_path.h), which forwards most packets.
 * 2. For any other packet it tail-calls the slow path, sluice_tc4() or sluice_tc6(). Their body, tc_slow_path(), runs
 *    the shared pipeline (datapath/packet/pipeline.h) and acts on its verdict: it sends the packet, passes it to the
 *    kernel, or drops it.
 * 3. For ICMP, full NAT, the SYN proxy and a few other cases, the slow path tail-calls a further program
 *    (include/hook.h).
 *
 * The end of the file has more entry programs. sluice_send() runs on devices that use XDP, and sends the packets that
 * XDP cannot. The others handle devices without Ethernet, and clients and servers on this host (hooks/tc_local.h).
 *
 * The shared code reaches the hook through the CTX_ macros and ctx_ functions, so this file defines those before it
 * includes the headers that use them. TC_ACT_UNSPEC passes a packet on to other tc programs and to the kernel.
 */
#include <linux/bpf.h>
#include <linux/pkt_cls.h>
#include <bpf/bpf_helpers.h>

#include "include/hook.h"
#include "include/xdp_to_tc.h"

#define CTX_TYPE struct __sk_buff

#define CTX_HOOK FROM_TC
#define CTX_ACT_DROP TC_ACT_SHOT
#define CTX_FRAME_LEN(skb) ((skb)->len)
/* The fast path can send to a next hop only if, of these flags, exactly HOP_RESOLVED is set. */
#define CTX_HOP_FLAGS (HOP_RESOLVED | HOP_LOCAL | HOP_IPSEC)

/* Returns true, because tc can redirect to any device. */
static __always_inline bool ctx_can_redirect_to(__u32 ifindex)
{
	return true;
}

/*
 * The marks in skb->cb[0] with which the egress programs flag a packet before they tail-call the slow path. They depend
 * on the secret seed, because the mark may still be there when the packet enters another director's data plane, as in
 * network namespaces on one kernel.
 */
#define CB_EGRESS ((__u32)config.seed ^ 1)
/* Like CB_EGRESS, for a packet to which a dummy Ethernet header was added. */
#define CB_EGRESS_NO_ETH ((__u32)config.seed ^ 2)

/* Returns whether the packet is leaving this host and came from one of the egress programs. */
static __always_inline bool ctx_is_egress(struct __sk_buff *skb)
{
	__u32 mark = skb->cb[0];

	return skb->ingress_ifindex != skb->ifindex &&
	       (mark == CB_EGRESS || mark == CB_EGRESS_NO_ETH);
}

/*
 * Makes the first `bytes` bytes of the frame, or all of a shorter frame, accessible between data and data_end.
 * Invalidates packet pointers.
 */
static __always_inline void ctx_pull(struct __sk_buff *skb, __u32 bytes)
{
	__u32 linear = CTX_LINEAR_LEN(skb);

	if (linear < bytes && linear < skb->len)
		bpf_skb_pull_data(skb, skb->len < bytes ? skb->len : bytes);
}

/* Copies up to max_len bytes of the frame, starting at `offset`, to `to`. Returns the number of bytes copied. */
static __always_inline __u32 ctx_load_bytes(struct __sk_buff *skb, __u32 offset, __u8 *to,
					    __u32 max_len)
{
	__u64 bytes = skb->len - offset;

	if (offset >= skb->len)
		return 0;
	/* The verifier loses track of the bounds here, so they are established again. */
	bytes = verifier_bound_length(bytes > max_len ? max_len : bytes, max_len);
	if (!bytes || bpf_skb_load_bytes(skb, offset, to, bytes))
		return 0;
	return bytes;
}

#include "datapath/packet/pipeline.h"
#include "datapath/packet/fragment_send.h"
#include "datapath/fnat/fnat.h"
#include "datapath/icmp/icmp6.h"
#include "datapath/fnat/fnat_icmp.h"
#include "datapath/packet/route.h"

#include "hooks/tc_process_once.h"
#include "hooks/tc_local.h"
#include "hooks/tc_sync_record.h"
#include "hooks/tc_virtual_mac.h"
#include "hooks/tc_write.h"
#include "hooks/tc_gso.h"

#define PACKET_HOST 0
#define PACKET_OTHERHOST 3

/*
 * Looks up the route from the VIP to the client, and writes the MAC addresses if they are known. Stores the lookup's
 * result in *ret, and the egress ifindex in *device. Returns VERDICT_REPLY, or the verdict that says why the reply
 * cannot be sent. VERDICT_BROKEN stands for a map lookup that should never fail.
 */
static __always_inline __u32 tc_route_reply(struct __sk_buff *skb, struct packet *pkt, int *ret,
					    __u32 *device)
{
	struct route *route = route_lookup_reply(skb, pkt, ret);

	if (!route)
		return VERDICT_BROKEN;
	if (*ret == BPF_FIB_LKUP_RET_FRAG_NEEDED)
		return rewrite_reply_too_big(pkt, route->mtu);
	if (*ret != BPF_FIB_LKUP_RET_SUCCESS && *ret != BPF_FIB_LKUP_RET_NO_NEIGH &&
	    *ret != ROUTE_LOCAL)
		return VERDICT_NO_ROUTE;
	if (*ret != BPF_FIB_LKUP_RET_NO_NEIGH)
		eth_write_macs(pkt->eth, route->dmac);
	*device = route->ifindex;
	return VERDICT_REPLY;
}

/*
 * Returns whether the reply can keep the route that the kernel has already chosen, as the reply of a server on this
 * host normally can. It cannot if an IPsec policy may apply: the kernel routed the packet with the server's source
 * address, and the policy may be for the VIP.
 */
static __always_inline bool tc_reply_keeps_route(struct __sk_buff *skb, struct packet *pkt)
{
	if (!ctx_is_egress(skb))
		return false;
	return pkt_is_ipv6(pkt) ? !ipsec_may_apply(&pkt->ip6->daddr, FAMILY_IPV6, IPSEC_TO)
				: !ipsec_may_apply(&pkt->ip->daddr, FAMILY_IPV4, IPSEC_TO);
}

/*
 * Rewrites a NAT server's reply so that it comes from the VIP, and sends it to the client. Returns VERDICT_REPLY and
 * sets *action, or returns the verdict that says why the reply cannot be sent.
 */
static __always_inline __u32 tc_send_reply(struct __sk_buff *skb, struct packet *pkt, int *action)
{
	int ret = BPF_FIB_LKUP_RET_SUCCESS;
	bool keeps_route = tc_reply_keeps_route(skb, pkt);
	__u32 device = 0, verdict;

	/* A packet at egress has already been routed by the kernel. */
	verdict = keeps_route ? VERDICT_REPLY : tc_route_reply(skb, pkt, &ret, &device);
	if (verdict != VERDICT_REPLY)
		return verdict;
	rewrite_source(pkt);
	/* Where the kernel routes the packet, it also takes care of the TTL. */
	if (!keeps_route && ret != ROUTE_LOCAL) {
		pkt_decrement_ttl(pkt);
		if (pkt_is_ipv6(pkt))
			tc_csum_hop_limit(skb);
	}
	if (pkt->nat)
		tc_nat_l4(skb, pkt);
	/* If this is a SYN-ACK, report the new connection to the peer directors in a sync record. */
	tc_record_if_needed(skb, true);
	/* tc_pass_unchanged() lets the rewritten reply continue on the route that it already has. */
	if (keeps_route)
		*action = tc_pass_unchanged(skb);
	else if (!pkt_is_ipv6(pkt) && pkt->frag_mtu && ret == BPF_FIB_LKUP_RET_SUCCESS)
		*action = tc_send_oversized(skb, pkt->frag_mtu, device, 0);
	else if (ret == BPF_FIB_LKUP_RET_NO_NEIGH)
		*action = tc_send_by_route(skb, device);
	else
		*action = bpf_redirect(device, ret == ROUTE_LOCAL ? BPF_F_INGRESS : 0);
	return VERDICT_REPLY;
}

/*
 * Handles an ICMP packet. An error about a load-balanced connection is forwarded to that connection's server or client.
 * Other ICMP passes to the kernel. Returns the tc action.
 */
static __always_inline int tc_icmp(struct __sk_buff *skb, struct packet *pkt)
{
	struct icmp_route out = {
		.l3 = ptr_distance(pkt->data,
				   pkt_is_ipv6(pkt) ? (void *)pkt->ip6 : (void *)pkt->ip),
		.ingress = pkt->ingress,
	};
	__u32 verdict = pkt_is_ipv6(pkt) ? icmp6_handle(skb, &out) : icmp4_handle(skb, &out);
	int action;

	if (config.features & FEATURE_FNAT)
		verdict = fnat_icmp_handle(skb, &out, verdict, pkt->family);
	if (config.features & FEATURE_REDISPATCH && out.to_client &&
	    (verdict == VERDICT_REPLY || verdict == VERDICT_NEIGHBOUR) &&
	    redispatch_filter_icmp(skb, out.l3, out.real_idx))
		verdict = VERDICT_WITHHELD;
	if (verdict == VERDICT_ICMP && !pkt_is_ipv6(pkt)) {
		action = tc_tunnel_error(skb);
		if (action != TC_ACT_UNSPEC) {
			stats_count(VERDICT_REPLY);
			return action;
		}
	}
	stats_count(verdict);
	if (pkt_is_ipv6(pkt) && (verdict == VERDICT_FORWARDED || verdict == VERDICT_NEIGHBOUR ||
				 verdict == VERDICT_REPLY))
		tc_csum_hop_limit(skb);
	if (out.tunnel && (verdict == VERDICT_FORWARDED || verdict == VERDICT_NEIGHBOUR) &&
	    !tc_encap(skb, out.real_idx, 0))
		return TC_ACT_SHOT;
	if (verdict == VERDICT_FORWARDED || verdict == VERDICT_REPLY)
		return bpf_redirect(out.ifindex, 0);
	if (verdict != VERDICT_NEIGHBOUR)
		return VERDICT_PASSES(verdict) ? TC_ACT_UNSPEC : TC_ACT_SHOT;
	if (out.to_client)
		return tc_send_by_route(skb, out.ifindex);
	return tc_send_via_neighbour(out.real_idx);
}

/*
 * Counts and traces a packet that is not forwarded. Depending on its verdict, the packet is passed to the kernel,
 * dropped, or answered with a reset or an ICMP error. `detail` is the MTU for VERDICT_TOO_BIG. Returns the tc action.
 *
 * It is a global function, so that the verifier checks it once for all verdicts.
 */
__noinline int tc_finish(struct __sk_buff *skb, __u32 verdict, __u32 detail)
{
	pkt_finish(verdict);
	if (verdict == VERDICT_LOCAL)
		tc_record_if_needed(skb, false);
	if (reset_may_be_due(skb, verdict))
		return tc_send_reset(skb);
	if (icmp_verdict_needs_error(verdict, detail) && tc_build_icmp_error(skb, verdict, detail))
		return bpf_redirect(skb->ingress_ifindex, 0);
	return VERDICT_PASSES(verdict) ? tc_pass_unchanged(skb) : TC_ACT_SHOT;
}

#include "hooks/tc_fnat.h"
#include "hooks/tc_client_addr.h"
#include "hooks/tc_synproxy.h"
#include "hooks/tc_syn_resend.h"
#include "hooks/syn_replay.h"

SEC("tc")
int sluice_tc_replay4(struct __sk_buff *skb)
{
	return syn_replay_run(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_replay6(struct __sk_buff *skb)
{
	return syn_replay_run(skb, FAMILY_IPV6);
}

/*
 * The slow path. slow_process() finds the packet's service and connection, rewrites its IP header, and returns a
 * verdict. This function then tail-calls a further program if the verdict needs one, or completes the rewrite and sends
 * the packet. Returns the tc action.
 *
 * `family` is a compile-time constant. A tail call returns only if its program is not loaded.
 */
static __always_inline int tc_slow_path(struct __sk_buff *skb, __u32 family)
{
	struct packet pkt;
	__u32 verdict;
	int action = TC_ACT_SHOT;

	trace_frame(skb);
	tc_pull_headers(skb);
	pkt.ctx = skb;
	pkt.data = CTX_DATA(skb);
	pkt.data_end = CTX_DATA_END(skb);
	pkt.family = family;
	pkt.frame_bytes = skb->len;
	pkt.hop = NULL;
	pkt.nat = NAT_NONE;
	pkt.ingress = skb->ifindex;
	pkt.mtu = 0;
	pkt.frag_mtu = 0;
	pkt.gso_size = skb->gso_size;
	pkt_init(&pkt);
	verdict = slow_process(&pkt);
	if (verdict == VERDICT_NOT_IP && family == FAMILY_IPV4)
		bpf_tail_call(skb, &families_tc, PROGRAM_IPV6);
	if (slow_needs_kernel_ct(&pkt, verdict))
		bpf_tail_call(skb, &families_tc, PROGRAM_KERNEL_CT);
	/*
	 * A packet without a service may be a full NAT reply, unless it is leaving this host. The reply of a server on
	 * this host to a local address is meant for the director that owns the address. It must leave unchanged, even
	 * though connection sync has copied its local port to this director, too.
	 */
	if (config.features & FEATURE_FNAT &&
	    (verdict == VERDICT_NO_SERVICE || NEEDS_SYNPROXY(verdict)) && !ctx_is_egress(skb))
		bpf_tail_call(
			skb, &families_tc,
			(NEEDS_SYNPROXY(verdict) ? PROGRAM_SYNPROXY_COOKIE : PROGRAM_FNAT_REPLY) +
				(family == FAMILY_IPV6));
	/* Redispatch has withheld a server's packet. If that was a refusal, the client's SYN goes to another server. */
	if (verdict == VERDICT_WITHHELD)
		bpf_tail_call(skb, &families_tc, PROGRAM_SYN_REPLAY + (family == FAMILY_IPV6));
	if (verdict == VERDICT_ICMP) {
		bpf_tail_call(skb, &families_tc,
			      family == FAMILY_IPV6 ? PROGRAM_ICMP6 : PROGRAM_ICMP);
		return TC_ACT_UNSPEC;
	}
	if (verdict == VERDICT_REPLY) {
		/* The pointer is never NULL here, but the verifier needs the check. */
		if (family == FAMILY_IPV6 && !pkt.new_address6)
			return TC_ACT_UNSPEC;
		verdict = tc_send_reply(skb, &pkt, &action);
	}
	if (verdict != VERDICT_REPLY && verdict != VERDICT_FORWARDED &&
	    verdict != VERDICT_NEIGHBOUR && !(verdict == VERDICT_LOCAL && pkt.nat))
		return tc_finish(skb, verdict, pkt.mtu);
	if (verdict == VERDICT_REPLY) {
		pkt_finish(verdict);
		return action;
	}
	fnat_prepare_or_finish(pkt.real_idx, verdict, pkt.frag_mtu);
	if (pkt_is_ipv6(&pkt) && verdict != VERDICT_LOCAL)
		tc_csum_hop_limit(skb);
	if (pkt.nat && pkt.nat != NAT_TUNNEL) {
		tc_nat_l4(skb, &pkt);
	} else {
		tc_record_if_needed(skb, false);
		if (family == FAMILY_IPV4 && pkt.nat && pkt.frag_mtu &&
		    verdict == VERDICT_FORWARDED && pkt.hop)
			return tc_send_oversized(skb, pkt.frag_mtu, pkt.hop->ifindex, pkt.real_idx);
		if (pkt.nat && !tc_encap(skb, pkt.real_idx, 0))
			return TC_ACT_SHOT;
	}
	if (verdict == VERDICT_LOCAL)
		return TC_ACT_UNSPEC;
	if (config.features & FEATURE_FNAT && fnat_consume_prepared()) {
		bpf_tail_call(skb, &families_tc, PROGRAM_FNAT_REQUEST + (family == FAMILY_IPV6));
		return TC_ACT_SHOT;
	}
	if (verdict == VERDICT_NEIGHBOUR || !pkt.hop)
		return tc_send_via_neighbour(pkt.real_idx);
	if (family == FAMILY_IPV4 && pkt.frag_mtu)
		return tc_send_oversized(skb, pkt.frag_mtu, pkt.hop->ifindex, 0);
	return bpf_redirect(pkt.hop->ifindex, 0);
}

SEC("tc")
int sluice_tc4(struct __sk_buff *skb)
{
	return tc_slow_path(skb, FAMILY_IPV4);
}

/* Tail-calls the slow path. If that is not loaded, the packet passes to the kernel. */
static __always_inline int tc_call_slow_path(struct __sk_buff *skb, __u32 family)
{
	bpf_tail_call(skb, &families_tc, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	return TC_ACT_UNSPEC;
}

/* Like tc_call_slow_path(), but passes a frame that the XDP program has already examined. */
static __always_inline int ctx_call_slow_path(struct __sk_buff *skb, __u32 family)
{
	return tc_was_passed_by_xdp(skb) ? TC_ACT_UNSPEC : tc_call_slow_path(skb, family);
}

/* Passes the packet to the kernel, and counts its verdict unless XDP has already done so. */
static __always_inline int ctx_pass(struct __sk_buff *skb, __u32 verdict)
{
	if (!tc_was_passed_by_xdp(skb))
		stats_count(verdict);
	return TC_ACT_UNSPEC;
}

static __always_inline int ctx_call_fnat_request(struct __sk_buff *skb, __u32 family)
{
	bpf_tail_call(skb, &families_tc, PROGRAM_FNAT_REQUEST + (family == FAMILY_IPV6));
	return TC_ACT_SHOT;
}

#include "hooks/fast_path.h"

/*
 * Makes the first `bytes` bytes of the frame accessible, and updates *data and *end. Returns false if the frame is
 * shorter. Many drivers copy only the headers into the linear part of the skb, and the headers of a UDP packet are
 * shorter than what the fast path reads.
 */
static __always_inline bool tc_ensure_linear(struct __sk_buff *skb, void **data, void **end,
					     __u32 bytes)
{
	if (likely(*data + bytes <= *end))
		return true;
	if (skb->len < bytes || bpf_skb_pull_data(skb, bytes))
		return false;
	*data = CTX_DATA(skb);
	*end = CTX_DATA_END(skb);
	return *data + bytes <= *end;
}

/*
 * The entry program at a device's ingress. Sorts out frames for other hosts and for VLAN devices, and runs the fast
 * path on IPv4 without options and on IPv6. Everything else goes to the slow path.
 */
SEC("tc")
int sluice_tc(struct __sk_buff *skb)
{
	void *data, *end;

	if (unlikely(skb->pkt_type != PACKET_HOST)) {
		stats_count(VERDICT_OTHER_HOST);
		return vmac_filter(skb);
	}
	if (unlikely(skb->vlan_present)) {
		if (!tc_pop_priority_tags(skb))
			return ctx_pass(skb, VERDICT_TAGGED);
		/*
		 * XDP has passed this frame unprocessed because of its tag, so tc_was_passed_by_xdp() does not apply.
		 */
		if (tc_device_with_flag(skb, DEVICE_XDP))
			return tc_call_slow_path(skb, tc_family(skb));
	}
	data = CTX_DATA(skb);
	end = CTX_DATA_END(skb);
	if (unlikely(!tc_ensure_linear(skb, &data, &end, FAST_MIN_FRAME4)))
		return ctx_call_slow_path(skb, tc_family(skb));
	if (likely(fast_is_plain_ipv4(data)))
		return fast_process(skb, data, FAMILY_IPV4);
	if (!fast_is_plain_ipv6(data))
		return eth_is_vlan(*(__u16 *)(data + 12)) ? ctx_pass(skb, VERDICT_TAGGED)
							  : ctx_call_slow_path(skb, FAMILY_IPV4);
	if (unlikely(!tc_ensure_linear(skb, &data, &end, FAST_MIN_FRAME6)))
		return ctx_call_slow_path(skb, FAMILY_IPV6);
	return fast_process(skb, data, FAMILY_IPV6);
}

SEC("tc")
int sluice_tc6(struct __sk_buff *skb)
{
	return tc_slow_path(skb, FAMILY_IPV6);
}

/*
 * The body of PROGRAM_ICMP and PROGRAM_ICMP6. ICMP has its own programs because the slow path's stack has no room for
 * it, so the packet is parsed again.
 */
static __always_inline int tc_icmp_program(struct __sk_buff *skb, __u32 family)
{
	struct packet pkt;

	pkt.data = CTX_DATA(skb);
	pkt.data_end = CTX_DATA_END(skb);
	pkt.family = family;
	pkt.frame_bytes = skb->len;
	pkt.ingress = skb->ifindex;
	pkt.gso_size = 0;
	if ((family == FAMILY_IPV6 ? parse_frame6(&pkt) : parse_frame4(&pkt)) != VERDICT_ICMP)
		return TC_ACT_UNSPEC;
	return tc_icmp(skb, &pkt);
}

SEC("tc")
int sluice_tc_icmp(struct __sk_buff *skb)
{
	return tc_icmp_program(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_icmp6(struct __sk_buff *skb)
{
	return tc_icmp_program(skb, FAMILY_IPV6);
}

/*
 * The tc program of a device that uses XDP. It has two jobs:
 *
 * - It sends the packets that XDP has rewritten but cannot send itself. These are addressed to another host, and begin
 *   with a struct xdp_to_tc_header (include/xdp_to_tc.h).
 * - It runs the tc data plane on the frames that XDP has not processed: priority-tagged frames, and all frames if the
 *   driver has lost the XDP program.
 */
SEC("tc")
int sluice_send(struct __sk_buff *skb)
{
	struct xdp_to_tc_header header;
	int length = sizeof(header);

	if (skb->pkt_type == PACKET_HOST) {
		tc_report_missed_xdp(skb);
		bpf_tail_call(skb, &families_tc, PROGRAM_FAST_PATH);
	}
	if (skb->pkt_type != PACKET_OTHERHOST)
		return vmac_filter(skb);
	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &header, sizeof(header)) ||
	    header.fake_header0 || header.seed[0] != (__u32)config.seed ||
	    header.seed[1] != config.seed >> 32)
		return TC_ACT_UNSPEC;
	/* Remove a priority tag that the network card has hidden from XDP. */
	if (skb->vlan_present && bpf_skb_vlan_pop(skb))
		return TC_ACT_SHOT;
	if (header.has_record) {
		struct pending_record_state *state = sync_pending_scratch();

		if (!state || bpf_skb_load_bytes(skb, sizeof(struct ethhdr) + sizeof(header),
						 &state->pending, sizeof(state->pending)))
			return TC_ACT_SHOT;
		length += sizeof(state->pending);
	}
	if (bpf_skb_adjust_room(skb, -length, BPF_ADJ_ROOM_MAC, 0))
		return TC_ACT_SHOT;
	if (header.has_record)
		tc_send_records(skb, RECORD_CONNECTION);
	if (header.resolve_idx == RESOLVE_SYNPROXY_SYNACK)
		return tc_synproxy_synack_from_xdp(skb);
	if (header.resolve_idx == RESOLVE_BY_ROUTE)
		return tc_send_by_route(skb, header.ifindex);
	if (header.resolve_idx)
		return tc_send_via_neighbour(header.resolve_idx);
	if (header.ifindex == LOOPBACK_IFINDEX)
		return bpf_redirect(LOOPBACK_IFINDEX, BPF_F_INGRESS);
	return header.mtu ? tc_send_fragments(skb, header.mtu, header.ifindex)
			  : bpf_redirect(header.ifindex, 0);
}

/*
 * The entry program at the ingress of a device without Ethernet, such as tun or WireGuard. Gives a packet that may
 * concern the data plane a dummy Ethernet header, and tail-calls the slow path.
 */
SEC("tc")
int sluice_bare(struct __sk_buff *skb)
{
	__u32 family = tc_family(skb);
	struct endpoint_keys keys = {};

	if (!family || skb->pkt_type != PACKET_HOST)
		return TC_ACT_UNSPEC;
	/* An optional feature may match a packet in other ways, so only without any is the exact lookup enough. */
	if (!config.features && tc_read_endpoints(skb, 0, family, &keys) == ENDPOINTS_FOUND &&
	    !svc_lookup(keys.to) && !tc_is_nat_reply(&keys)) {
		stats_count(VERDICT_NO_SERVICE);
		return TC_ACT_UNSPEC;
	}
	return tc_add_eth_header(skb) ? tc_call_slow_path(skb, family) : TC_ACT_UNSPEC;
}

/*
 * The entry program on the loopback. Sends two kinds of packets to the slow path: requests from processes on this host
 * to NAT services, and replies of NAT servers on this host.
 */
SEC("tc")
int sluice_own(struct __sk_buff *skb)
{
	__u32 family = tc_family(skb);
	struct device *device;
	struct endpoint_keys keys = {};
	int result;

	if (!config.nat_servers || !family || tc_is_looped_back_reply(skb))
		return TC_ACT_UNSPEC;
	result = tc_read_endpoints(skb, sizeof(struct ethhdr), family, &keys);
	if (result == ENDPOINTS_IN_FIRST_FRAGMENT)
		return tc_call_slow_path(skb, family);
	if (result != ENDPOINTS_FOUND || !tc_is_local_nat_traffic(&keys))
		return TC_ACT_UNSPEC;
	bpf_tail_call(skb, &families_tc, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	/*
	 * The tail call failed, because the slow path is not loaded yet. Ask the daemon to load it, and drop the
	 * packet, which the client will retransmit.
	 */
	device = TABLE_AT(devices, LOOPBACK_IFINDEX);
	if (device)
		WRITE_ONCE(device->needs_slow_path, 1);
	return TC_ACT_SHOT;
}

/*
 * Returns whether a packet at egress is, or may be, the reply of a NAT server on this host. `offset` is that of its IP
 * header.
 *
 * A packet that the host only forwards has an ingress device, and is normally ignored. With FEATURE_PUBLISHED it may be
 * such a reply, too, because the firewall passes the server's packets on to another address, as Docker does for a
 * published port.
 */
static __always_inline bool tc_is_local_server_reply(struct __sk_buff *skb, __u32 offset,
						     __u32 family)
{
	struct endpoint_keys keys = {};
	int result;

	if (skb->ingress_ifindex && !(config.features & FEATURE_PUBLISHED))
		return false;
	if (ctx_is_egress(skb) || !config.nat_servers || !family)
		return false;
	result = tc_read_endpoints(skb, offset, family, &keys);
	if (result != ENDPOINTS_FOUND)
		return result == ENDPOINTS_IN_FIRST_FRAGMENT;
	return tc_is_nat_reply(&keys) ||
	       (config.features & FEATURE_MARK_RULES && nat_lookup_real(keys.server));
}

/*
 * The entry program at a device's egress. Sends the replies of NAT servers on this host to the slow path, which gives
 * them the VIP as their source.
 */
SEC("tc")
int sluice_out(struct __sk_buff *skb)
{
	__u32 family = tc_family(skb);

	if (!tc_is_local_server_reply(skb, sizeof(struct ethhdr), family))
		return TC_ACT_UNSPEC;
	skb->cb[0] = CB_EGRESS;
	return tc_call_slow_path(skb, family);
}

/* Like sluice_out(), for the egress of a device without Ethernet. */
SEC("tc")
int sluice_bare_out(struct __sk_buff *skb)
{
	__u32 family = tc_family(skb);

	if (!tc_is_local_server_reply(skb, 0, family))
		return TC_ACT_UNSPEC;
	skb->cb[0] = CB_EGRESS_NO_ETH;
	if (!tc_add_eth_header(skb))
		return TC_ACT_SHOT;
	tc_call_slow_path(skb, family);
	/* The tail call failed, because the IPv6 slow path is not loaded. */
	return tc_pass_unchanged(skb);
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/* The plane at tc (tcx or clsact ingress), where frames may be large and offloads are kept. */
#include <linux/bpf.h>
#include <linux/pkt_cls.h>
#include <bpf/bpf_helpers.h>

#include "include/hook.h"
#include "include/xdp_to_tc.h"

#define CTX_TYPE struct __sk_buff

#define CTX_HOOK FROM_TC
#define CTX_ACT_DROP TC_ACT_SHOT
#define CTX_FRAME_LEN(skb) ((skb)->len)
/* Among these flags of a next hop only HOP_RESOLVED may be set, or the packet cannot leave here. */
#define CTX_HOP_FLAGS (HOP_RESOLVED | HOP_LOCAL | HOP_IPSEC)

static __always_inline bool ctx_can_redirect_to(__u32 ifindex)
{
	return true;
}

/*
 * Marks in skb->cb of packets that leave this machine and go to the full program. With the seed, as a mark
 * may still be there where the packet comes in again by another machine's plane.
 */
#define CB_EGRESS ((__u32)config.seed ^ 1)
#define CB_EGRESS_NO_ETH ((__u32)config.seed ^ 2) /* we added its frame header */

/* Does the packet leave this machine, with such a mark? */
static __always_inline bool ctx_is_egress(struct __sk_buff *skb)
{
	__u32 mark = skb->cb[0];

	return skb->ingress_ifindex != skb->ifindex &&
	       (mark == CB_EGRESS || mark == CB_EGRESS_NO_ETH);
}

static __always_inline void ctx_pull(struct __sk_buff *skb, __u32 bytes)
{
	__u32 linear = skb->data_end - skb->data;

	if (linear < bytes && linear < skb->len)
		bpf_skb_pull_data(skb, skb->len < bytes ? skb->len : bytes);
}

/* Copies at most so many bytes of the packet from there on; returns how many. */
static __always_inline __u32 ctx_load_bytes(struct __sk_buff *skb, __u32 offset, __u8 *to,
					    __u32 max_len)
{
	__u64 bytes = skb->len - offset;

	if (offset >= skb->len)
		return 0;
	/* The verifier loses its limits. */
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

#include "hooks/tc_ingress.h"
#include "hooks/tc_local.h"
#include "hooks/tc_sync_record.h"
#include "hooks/tc_virtual_mac.h"
#include "hooks/tc_write.h"
#include "hooks/tc_gso.h"

#define PACKET_HOST 0
#define PACKET_OTHERHOST 3

/* Finds a reply's route. VERDICT_REPLY, or why it cannot be sent. */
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
 * Does the reply leave this machine by the way that the kernel chose? Not where that was chosen for a packet
 * from another address, and an IPsec policy may be for the virtual one.
 */
static __always_inline bool tc_reply_keeps_route(struct __sk_buff *skb, struct packet *pkt)
{
	if (!ctx_is_egress(skb))
		return false;
	return pkt_is_ipv6(pkt) ? !ipsec_may_apply(&pkt->ip6->daddr, FAMILY_IPV6, IPSEC_TO)
				: !ipsec_may_apply(&pkt->ip->daddr, FAMILY_IPV4, IPSEC_TO);
}

static __always_inline __u32 tc_send_reply(struct __sk_buff *skb, struct packet *pkt, int *action)
{
	int ret = BPF_FIB_LKUP_RET_SUCCESS;
	bool keeps_route = tc_reply_keeps_route(skb, pkt);
	__u32 device = 0, verdict;

	/* The kernel has already routed what leaves this machine. */
	verdict = keeps_route ? VERDICT_REPLY : tc_route_reply(skb, pkt, &ret, &device);
	if (verdict != VERDICT_REPLY)
		return verdict;
	rewrite_source(pkt);
	/* The kernel counts the hop of what it routes. */
	if (!keeps_route && ret != ROUTE_LOCAL) {
		pkt_decrement_ttl(pkt);
		if (pkt_is_ipv6(pkt))
			tc_csum_hop_limit(skb);
	}
	if (pkt->nat)
		tc_nat_l4(skb, pkt);
	tc_record_if_needed(skb, true);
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

static __always_inline int tc_icmp(struct __sk_buff *skb, struct packet *pkt)
{
	struct icmp_route out = {
		.l3 = (pkt_is_ipv6(pkt) ? (void *)pkt->ip6 : (void *)pkt->ip) - pkt->data,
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
 * Counts a packet that is not forwarded, and passes it, drops it, or replaces it by an ICMP error. A
 * function of its own, so that it is verified once for all verdicts.
 */
__noinline int tc_finish(struct __sk_buff *skb, __u32 verdict, __u32 detail)
{
	pkt_finish(verdict);
	if (verdict == VERDICT_LOCAL)
		tc_record_if_needed(skb, false);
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

/* Processes a packet in the full program; the family is a constant. */
static __always_inline int tc_slow_path(struct __sk_buff *skb, __u32 family)
{
	struct packet pkt;
	__u32 verdict;
	int action = TC_ACT_SHOT;

	trace_frame(skb);
	tc_pull_headers(skb);
	pkt.ctx = skb;
	pkt.data = (void *)(long)skb->data;
	pkt.data_end = (void *)(long)skb->data_end;
	OPTIMIZER_HIDE_VAR(pkt.data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(pkt.data_end);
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
	 * A local server's reply to a local address of full NAT leaves unchanged. It is for the director that holds that
	 * address, although connection sync has brought the port here, too.
	 */
	if (config.features & FEATURE_FNAT &&
	    (verdict == VERDICT_NO_SERVICE || NEEDS_SYNPROXY(verdict)) && !ctx_is_egress(skb))
		bpf_tail_call(
			skb, &families_tc,
			(NEEDS_SYNPROXY(verdict) ? PROGRAM_SYNPROXY_COOKIE : PROGRAM_FNAT_REPLY) +
				(family == FAMILY_IPV6));
	if (verdict == VERDICT_WITHHELD)
		bpf_tail_call(skb, &families_tc, PROGRAM_SYN_REPLAY + (family == FAMILY_IPV6));
	if (verdict == VERDICT_ICMP) {
		bpf_tail_call(skb, &families_tc,
			      family == FAMILY_IPV6 ? PROGRAM_ICMP6 : PROGRAM_ICMP);
		return TC_ACT_UNSPEC;
	}
	if (verdict == VERDICT_REPLY) {
		/* Never null here; the verifier needs the check. */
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

/* Continues in the full program. */
static __always_inline int tc_call_slow_path(struct __sk_buff *skb, __u32 family)
{
	bpf_tail_call(skb, &families_tc, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	return TC_ACT_UNSPEC;
}

static __always_inline int ctx_call_slow_path(struct __sk_buff *skb, __u32 family)
{
	return tc_was_passed_by_xdp(skb) ? TC_ACT_UNSPEC : tc_call_slow_path(skb, family);
}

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
 * Makes so many bytes readable; 0: there are fewer. Many drivers copy only the headers out of their pages,
 * and UDP's are shorter than what the fast path reads.
 */
static __always_inline bool tc_ensure_linear(struct __sk_buff *skb, void **data, void **end,
					     __u32 bytes)
{
	if (likely(*data + bytes <= *end))
		return true;
	if (skb->len < bytes || bpf_skb_pull_data(skb, bytes))
		return false;
	*data = (void *)CTX_FIELD(skb, data);
	*end = (void *)CTX_FIELD(skb, data_end);
	return *data + bytes <= *end;
}

/* The first program: the fast path. */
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
		if (tc_device_with_flag(skb, DEVICE_XDP))
			return tc_call_slow_path(skb, tc_family(skb));
	}
	data = (void *)(long)skb->data;
	end = (void *)(long)skb->data_end;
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

/* ICMP: parsed again, as the full program's stack is too small for it. */
static __always_inline int tc_icmp_program(struct __sk_buff *skb, __u32 family)
{
	struct packet pkt;

	pkt.data = (void *)(long)skb->data;
	pkt.data_end = (void *)(long)skb->data_end;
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
 * Runs after the XDP program on the same device and sends what that one cannot (xdp_to_tc.h). It also
 * forwards what XDP has not processed: priority-tagged frames, and everything if the driver drops the program.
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
	/* A priority tag that the card has hidden from XDP. */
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

/* Packets that come in by a device without Ethernet. */
SEC("tc")
int sluice_bare(struct __sk_buff *skb)
{
	__u32 family = tc_family(skb);
	struct endpoint_keys keys = {};

	if (!family || skb->pkt_type != PACKET_HOST)
		return TC_ACT_UNSPEC;
	if (!config.features && tc_read_endpoints(skb, 0, family, &keys) == ENDPOINTS_FOUND &&
	    !svc_lookup(keys.to) && !tc_is_nat_reply(&keys)) {
		stats_count(VERDICT_NO_SERVICE);
		return TC_ACT_UNSPEC;
	}
	return tc_add_eth_header(skb) ? tc_call_slow_path(skb, family) : TC_ACT_UNSPEC;
}

/*
 * At the loopback: requests of this machine's programs to services with NAT, and replies of NAT servers
 * on this machine.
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
	/* The full program is not loaded yet. Java loads it, and the client repeats its packet. */
	device = TABLE_AT(devices, LOOPBACK_IFINDEX);
	if (device)
		WRITE_ONCE(device->needs_slow_path, 1);
	return TC_ACT_SHOT;
}

/*
 * Is it a reply of a NAT server on this machine? Forwarded packets have come in by a device, and may be one
 * where the firewall sends such a server's packets on, as Docker does with a published port.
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

/* At a device's egress: replies of NAT servers on this machine to clients elsewhere. */
SEC("tc")
int sluice_out(struct __sk_buff *skb)
{
	__u32 family = tc_family(skb);

	if (!tc_is_local_server_reply(skb, sizeof(struct ethhdr), family))
		return TC_ACT_UNSPEC;
	skb->cb[0] = CB_EGRESS;
	return tc_call_slow_path(skb, family);
}

/* At the egress of a device without Ethernet: replies of NAT servers on this machine. */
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
	/* IPv6's stages are not loaded. */
	return tc_pass_unchanged(skb);
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

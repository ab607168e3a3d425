// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/* The plane at tc (tcx or clsact ingress), where frames may be large and offloads are kept. */
#include <linux/bpf.h>
#include <linux/pkt_cls.h>
#include <bpf/bpf_helpers.h>

#include "include/hook.h"
#include "include/handover.h"

#define HOOK_CTX struct __sk_buff

#define HOOK FROM_TC
#define HOOK_DROP TC_ACT_SHOT
#define HOOK_FRAME_BYTES(skb) ((skb)->len)
/* Among these flags of a next hop only HOP_RESOLVED may be set, or the packet cannot leave here. */
#define HOOK_HOP_FLAGS (HOP_RESOLVED | HOP_LOCAL | HOP_IPSEC)

static __always_inline int hook_sends(__u32 ifindex)
{
	return 1;
}

/*
 * Marks in skb->cb of packets that leave this machine and go to the full program. With the seed, as a mark
 * may still be there where the packet comes in again by another machine's plane.
 */
#define LEAVES ((__u32)config.seed ^ 1)
#define LEAVES_BARE ((__u32)config.seed ^ 2) /* we added its frame header */

/* Does the packet leave this machine, with such a mark? */
static __always_inline int hook_leaves(struct __sk_buff *skb)
{
	__u32 mark = skb->cb[0];

	return skb->ingress_ifindex != skb->ifindex && (mark == LEAVES || mark == LEAVES_BARE);
}

static __always_inline void hook_pull(struct __sk_buff *skb, __u32 bytes)
{
	__u32 linear = skb->data_end - skb->data;

	if (linear < bytes && linear < skb->len)
		bpf_skb_pull_data(skb, skb->len < bytes ? skb->len : bytes);
}

/* Copies at most so many bytes of the packet from there on; returns how many. */
static __always_inline __u32 hook_read(struct __sk_buff *skb, __u32 at, __u8 *to, __u32 most)
{
	__u64 bytes = skb->len - at;

	if (at >= skb->len)
		return 0;
	/* The verifier loses its limits. */
	bytes = length_within(bytes > most ? most : bytes, most);
	if (!bytes || bpf_skb_load_bytes(skb, at, to, bytes))
		return 0;
	return bytes;
}

#include "stages/pipeline.h"
#include "stages/fragment_send.h"
#include "stages/full_nat.h"
#include "stages/icmp6.h"
#include "stages/full_error.h"
#include "stages/route.h"

#include "hooks/tc_arrival.h"
#include "hooks/tc_ends.h"
#include "hooks/tc_record.h"
#include "hooks/tc_virtual_mac.h"
#include "hooks/tc_write.h"
#include "hooks/tc_burst.h"

#define PACKET_HOST 0
#define PACKET_OTHERHOST 3

/* Finds a reply's route. VERDICT_REPLY, or why it cannot be sent. */
static __always_inline __u32 tc_route(struct __sk_buff *skb, struct packet *p, int *found,
				      __u32 *device)
{
	struct route *route = find_route_or_fragment(skb, p, found);

	if (!route)
		return VERDICT_BROKEN;
	if (*found == BPF_FIB_LKUP_RET_FRAG_NEEDED)
		return too_big_reply(p, route->mtu);
	if (*found != BPF_FIB_LKUP_RET_SUCCESS && *found != BPF_FIB_LKUP_RET_NO_NEIGH &&
	    *found != ROUTE_LOCAL)
		return VERDICT_NO_ROUTE;
	if (*found != BPF_FIB_LKUP_RET_NO_NEIGH)
		write_macs(p->eth, route->dmac);
	*device = route->ifindex;
	return VERDICT_REPLY;
}

/*
 * Does the reply leave this machine by the way that the kernel chose? Not where that was chosen for a packet
 * from another address, and an IPsec policy may be for the virtual one.
 */
static __always_inline int goes_on(struct __sk_buff *skb, struct packet *p)
{
	if (!hook_leaves(skb))
		return 0;
	return is_ipv6(p) ? !may_need_ipsec(&p->ip6->daddr, FAMILY_IPV6, IPSEC_TO)
			  : !may_need_ipsec(&p->ip->daddr, FAMILY_IPV4, IPSEC_TO);
}

static __always_inline __u32 tc_reply(struct __sk_buff *skb, struct packet *p, int *action)
{
	int found = BPF_FIB_LKUP_RET_SUCCESS, leaving = goes_on(skb, p);
	__u32 device = 0, verdict;

	/* The kernel has already routed what leaves this machine. */
	verdict = leaving ? VERDICT_REPLY : tc_route(skb, p, &found, &device);
	if (verdict != VERDICT_REPLY)
		return verdict;
	change_source(p);
	/* The kernel counts the hop of what it routes. */
	if (!leaving && found != ROUTE_LOCAL) {
		decrement_hops(p);
		if (is_ipv6(p))
			tc_sum_hop_limit(skb);
	}
	if (p->nat)
		tc_translate(skb, p);
	tc_record(skb, 1);
	if (leaving)
		*action = go_on(skb);
	else if (!is_ipv6(p) && p->fragment_bytes && found == BPF_FIB_LKUP_RET_SUCCESS)
		*action = tc_send_too_long(skb, p->fragment_bytes, device, 0);
	else if (found == BPF_FIB_LKUP_RET_NO_NEIGH)
		*action = tc_send_by_route(skb, device);
	else
		*action = bpf_redirect(device, found == ROUTE_LOCAL ? BPF_F_INGRESS : 0);
	return VERDICT_REPLY;
}

static __always_inline int tc_icmp(struct __sk_buff *skb, struct packet *p)
{
	struct icmp_route out = {
		.l3 = (is_ipv6(p) ? (void *)p->ip6 : (void *)p->ip) - p->data,
		.ingress = p->ingress,
	};
	__u32 verdict = is_ipv6(p) ? icmp6_pipeline(skb, &out) : icmp_pipeline(skb, &out);
	int action;

	if (config.features & FEATURE_FULL)
		verdict = full_error(skb, &out, verdict, p->family);
	if (config.features & FEATURE_REDISPATCH && out.back &&
	    (verdict == VERDICT_REPLY || verdict == VERDICT_NEIGHBOUR) && screen_error(skb, out.l3, out.real_number))
		verdict = VERDICT_WITHHELD;
	if (verdict == VERDICT_ICMP && !is_ipv6(p)) {
		action = tc_tunnel_error(skb);
		if (action != TC_ACT_UNSPEC) {
			count(VERDICT_REPLY);
			return action;
		}
	}
	count(verdict);
	if (is_ipv6(p) && (verdict == VERDICT_FORWARDED || verdict == VERDICT_NEIGHBOUR ||
			    verdict == VERDICT_REPLY))
		tc_sum_hop_limit(skb);
	if (out.tunnel && (verdict == VERDICT_FORWARDED || verdict == VERDICT_NEIGHBOUR) &&
	    !tc_wrap(skb, out.real_number, 0))
		return TC_ACT_SHOT;
	if (verdict == VERDICT_FORWARDED || verdict == VERDICT_REPLY)
		return bpf_redirect(out.ifindex, 0);
	if (verdict != VERDICT_NEIGHBOUR)
		return VERDICT_PASSES(verdict) ? TC_ACT_UNSPEC : TC_ACT_SHOT;
	if (out.back)
		return tc_send_by_route(skb, out.ifindex);
	return tc_neighbour(out.real_number);
}

/*
 * Counts a packet that is not forwarded, and passes it, drops it, or replaces it by an ICMP error. A
 * function of its own, so that it is verified once for all verdicts.
 */
__noinline int tc_end(struct __sk_buff *skb, __u32 verdict, __u32 detail)
{
	conclude(verdict);
	if (verdict == VERDICT_LOCAL)
		tc_record(skb, 0);
	if (sends_icmp_error(verdict, detail) && tc_send_error(skb, verdict, detail))
		return bpf_redirect(skb->ingress_ifindex, 0);
	return VERDICT_PASSES(verdict) ? go_on(skb) : TC_ACT_SHOT;
}

#include "hooks/tc_full_nat.h"
#include "hooks/tc_tell.h"
#include "hooks/tc_syn_proxy.h"
#include "hooks/tc_syn_resend.h"
#include "hooks/replay.h"

SEC("tc")
int sluice_tc_replay4(struct __sk_buff *skb)
{
	return hook_replay(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_replay6(struct __sk_buff *skb)
{
	return hook_replay(skb, FAMILY_IPV6);
}

/* Processes a packet in the full program; the family is a constant. */
static __always_inline int tc_serve(struct __sk_buff *skb, __u32 family)
{
	struct packet p;
	__u32 verdict;
	int action = TC_ACT_SHOT;

	trace_frame(skb);
	tc_pull(skb);
	p.ctx = skb;
	p.data = (void *)(long)skb->data;
	p.data_end = (void *)(long)skb->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	p.family = family;
	p.frame_bytes = skb->len;
	p.hop = 0;
	p.nat = NAT_NONE;
	p.ingress = skb->ifindex;
	p.mtu = 0;
	p.fragment_bytes = 0;
	p.segment = skb->gso_size;
	packet_init(&p);
	verdict = run_pipeline(&p);
	if (verdict == VERDICT_NOT_IP && family == FAMILY_IPV4)
		bpf_tail_call(skb, &families_tc, PROGRAM_IPV6);
	if (is_question(&p, verdict))
		bpf_tail_call(skb, &families_tc, PROGRAM_TRACKED);
	/*
	 * A local server's reply to a local address of full NAT leaves unchanged. It is for the director that holds that
	 * address, although connection sync has brought the port here, too.
	 */
	if (config.features & FEATURE_FULL && (verdict == VERDICT_NO_SERVICE || IS_PROXIED(verdict)) && !hook_leaves(skb))
		bpf_tail_call(skb, &families_tc, (IS_PROXIED(verdict) ? PROGRAM_COOKIE : PROGRAM_RETURN) +
						(family == FAMILY_IPV6));
	if (verdict == VERDICT_WITHHELD)
		bpf_tail_call(skb, &families_tc, PROGRAM_REPLAY + (family == FAMILY_IPV6));
	if (verdict == VERDICT_ICMP) {
		bpf_tail_call(skb, &families_tc, family == FAMILY_IPV6 ? PROGRAM_ICMP6 : PROGRAM_ICMP);
		return TC_ACT_UNSPEC;
	}
	if (verdict == VERDICT_REPLY) {
		/* Never null here; the verifier needs the check. */
		if (family == FAMILY_IPV6 && !p.translated)
			return TC_ACT_UNSPEC;
		verdict = tc_reply(skb, &p, &action);
	}
	if (verdict != VERDICT_REPLY && verdict != VERDICT_FORWARDED &&
	    verdict != VERDICT_NEIGHBOUR && !(verdict == VERDICT_LOCAL && p.nat))
		return tc_end(skb, verdict, p.mtu);
	if (verdict == VERDICT_REPLY) {
		conclude(verdict);
		return action;
	}
	conclude_unless_full(p.real_number, verdict, p.fragment_bytes);
	if (is_ipv6(&p) && verdict != VERDICT_LOCAL)
		tc_sum_hop_limit(skb);
	if (p.nat && p.nat != NAT_TUNNEL) {
		tc_translate(skb, &p);
	} else {
		tc_record(skb, 0);
		if (family == FAMILY_IPV4 && p.nat && p.fragment_bytes && verdict == VERDICT_FORWARDED && p.hop)
			return tc_send_too_long(skb, p.fragment_bytes, p.hop->ifindex, p.real_number);
		if (p.nat && !tc_wrap(skb, p.real_number, 0))
			return TC_ACT_SHOT;
	}
	if (verdict == VERDICT_LOCAL)
		return TC_ACT_UNSPEC;
	if (config.features & FEATURE_FULL && take_prepared()) {
		bpf_tail_call(skb, &families_tc, PROGRAM_SOURCE + (family == FAMILY_IPV6));
		return TC_ACT_SHOT;
	}
	if (verdict == VERDICT_NEIGHBOUR || !p.hop)
		return tc_neighbour(p.real_number);
	if (family == FAMILY_IPV4 && p.fragment_bytes)
		return tc_send_too_long(skb, p.fragment_bytes, p.hop->ifindex, 0);
	return bpf_redirect(p.hop->ifindex, 0);
}

SEC("tc")
int sluice_tc4(struct __sk_buff *skb)
{
	return tc_serve(skb, FAMILY_IPV4);
}

/* Continues in the full program. */
static __always_inline int tc_stages(struct __sk_buff *skb, __u32 family)
{
	bpf_tail_call(skb, &families_tc, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	return TC_ACT_UNSPEC;
}

static __always_inline int hook_stages(struct __sk_buff *skb, __u32 family)
{
	return is_passed_by_xdp(skb) ? TC_ACT_UNSPEC : tc_stages(skb, family);
}

static __always_inline int hook_pass(struct __sk_buff *skb, __u32 verdict)
{
	if (!is_passed_by_xdp(skb))
		count(verdict);
	return TC_ACT_UNSPEC;
}

static __always_inline int hook_source(struct __sk_buff *skb, __u32 family)
{
	bpf_tail_call(skb, &families_tc, PROGRAM_SOURCE + (family == FAMILY_IPV6));
	return TC_ACT_SHOT;
}

#include "hooks/fast_path.h"

/*
 * Makes so many bytes readable; 0: there are fewer. Many drivers copy only the headers out of their pages,
 * and UDP's are shorter than what the fast path reads.
 */
static __always_inline int tc_reach(struct __sk_buff *skb, void **data, void **end, __u32 bytes)
{
	if (likely(*data + bytes <= *end))
		return 1;
	if (skb->len < bytes || bpf_skb_pull_data(skb, bytes))
		return 0;
	*data = (void *)CONTEXT_FIELD(skb, data);
	*end = (void *)CONTEXT_FIELD(skb, data_end);
	return *data + bytes <= *end;
}

/* The first program: the fast path. */
SEC("tc")
int sluice_tc(struct __sk_buff *skb)
{
	void *data, *end;

	if (unlikely(skb->pkt_type != PACKET_HOST)) {
		count(VERDICT_OTHER_HOST);
		return guard_virtual_mac(skb);
	}
	if (unlikely(skb->vlan_present)) {
		if (!pop_priority_tags(skb))
			return hook_pass(skb, VERDICT_TAGGED);
		if (device_with(skb, DEVICE_XDP))
			return tc_stages(skb, family_of(skb));
	}
	data = (void *)(long)skb->data;
	end = (void *)(long)skb->data_end;
	if (unlikely(!tc_reach(skb, &data, &end, FAST_BYTES)))
		return hook_stages(skb, family_of(skb));
	if (likely(is_plain_ipv4(data)))
		return hook_fast(skb, data, FAMILY_IPV4);
	if (!is_plain_ipv6(data))
		return is_tag(*(__u16 *)(data + 12)) ? hook_pass(skb, VERDICT_TAGGED) : hook_stages(skb, FAMILY_IPV4);
	if (unlikely(!tc_reach(skb, &data, &end, FAST6_BYTES)))
		return hook_stages(skb, FAMILY_IPV6);
	return hook_fast(skb, data, FAMILY_IPV6);
}

SEC("tc")
int sluice_tc6(struct __sk_buff *skb)
{
	return tc_serve(skb, FAMILY_IPV6);
}

/* ICMP: parsed again, as the full program's stack is too small for it. */
static __always_inline int tc_icmp_again(struct __sk_buff *skb, __u32 family)
{
	struct packet p;

	p.data = (void *)(long)skb->data;
	p.data_end = (void *)(long)skb->data_end;
	p.family = family;
	p.frame_bytes = skb->len;
	p.ingress = skb->ifindex;
	p.segment = 0;
	if ((family == FAMILY_IPV6 ? parse6(&p) : parse(&p)) != VERDICT_ICMP)
		return TC_ACT_UNSPEC;
	return tc_icmp(skb, &p);
}

SEC("tc")
int sluice_tc_icmp(struct __sk_buff *skb)
{
	return tc_icmp_again(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_tc_icmp6(struct __sk_buff *skb)
{
	return tc_icmp_again(skb, FAMILY_IPV6);
}

/*
 * Runs after the XDP program on the same device and sends what that one cannot (handover.h). It also
 * forwards what XDP has not processed: priority-tagged frames, and everything if the driver drops the program.
 */
SEC("tc")
int sluice_send(struct __sk_buff *skb)
{
	struct handover h;
	int length = sizeof(h);

	if (skb->pkt_type == PACKET_HOST) {
		note_missed_xdp(skb);
		bpf_tail_call(skb, &families_tc, PROGRAM_FIRST);
	}
	if (skb->pkt_type != PACKET_OTHERHOST)
		return guard_virtual_mac(skb);
	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &h, sizeof(h)) || h.nothing ||
	    h.seed[0] != (__u32)config.seed || h.seed[1] != config.seed >> 32)
		return TC_ACT_UNSPEC;
	/* A priority tag that the card has hidden from XDP. */
	if (skb->vlan_present && bpf_skb_vlan_pop(skb))
		return TC_ACT_SHOT;
	if (h.record) {
		struct due_records *mine = due_space();

		if (!mine || bpf_skb_load_bytes(skb, sizeof(struct ethhdr) + sizeof(h), &mine->due, sizeof(mine->due)))
			return TC_ACT_SHOT;
		length += sizeof(mine->due);
	}
	if (bpf_skb_adjust_room(skb, -length, BPF_ADJ_ROOM_MAC, 0))
		return TC_ACT_SHOT;
	if (h.record)
		tc_send_records(skb, RECORD_CONNECTION);
	if (h.next == NEXT_BY_ANSWER)
		return tc_hand_answer(skb);
	if (h.next == NEXT_BY_ROUTE)
		return tc_send_by_route(skb, h.ifindex);
	if (h.next)
		return tc_neighbour(h.next);
	if (h.ifindex == LOOPBACK)
		return bpf_redirect(LOOPBACK, BPF_F_INGRESS);
	return h.mtu ? tc_send_fragments(skb, h.mtu, h.ifindex) : bpf_redirect(h.ifindex, 0);
}

/* Packets that come in by a device without Ethernet. */
SEC("tc")
int sluice_bare(struct __sk_buff *skb)
{
	__u32 family = family_of(skb);
	struct ends e = {};

	if (!family || skb->pkt_type != PACKET_HOST)
		return TC_ACT_UNSPEC;
	if (!config.features && read_ends(skb, 0, family, &e) == ENDS && !service_find(e.to) &&
	    !is_nat_reply(&e)) {
		count(VERDICT_NO_SERVICE);
		return TC_ACT_UNSPEC;
	}
	return add_frame(skb) ? tc_stages(skb, family) : TC_ACT_UNSPEC;
}

/*
 * At the loopback: requests of this machine's programs to services with NAT, and replies of NAT servers
 * on this machine.
 */
SEC("tc")
int sluice_own(struct __sk_buff *skb)
{
	__u32 family = family_of(skb);
	struct device *device;
	struct ends e = {};
	int read;

	if (!config.nat || !family || is_delivered(skb))
		return TC_ACT_UNSPEC;
	read = read_ends(skb, sizeof(struct ethhdr), family, &e);
	if (read == ENDS_EARLIER)
		return tc_stages(skb, family);
	if (read != ENDS || !is_between_ours(&e))
		return TC_ACT_UNSPEC;
	bpf_tail_call(skb, &families_tc, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	/* The full program is not loaded yet. Java loads it, and the client repeats its packet. */
	device = AT(devices, LOOPBACK);
	if (device)
		WRITE(device->needs_stages, 1);
	return TC_ACT_SHOT;
}

/*
 * Is it a reply of a NAT server on this machine? Forwarded packets have come in by a device, and may be one
 * where the firewall sends such a server's packets on, as Docker does with a published port.
 */
static __always_inline int is_own_reply(struct __sk_buff *skb, __u32 at, __u32 family)
{
	struct ends e = {};
	int read;

	if (skb->ingress_ifindex && !(config.features & FEATURE_PUBLISHED))
		return 0;
	if (hook_leaves(skb) || !config.nat || !family)
		return 0;
	read = read_ends(skb, at, family, &e);
	if (read != ENDS)
		return read == ENDS_EARLIER;
	return is_nat_reply(&e) || (config.features & FEATURE_RULES && nat_find(e.server));
}

/* At a device's egress: replies of NAT servers on this machine to clients elsewhere. */
SEC("tc")
int sluice_out(struct __sk_buff *skb)
{
	__u32 family = family_of(skb);

	if (!is_own_reply(skb, sizeof(struct ethhdr), family))
		return TC_ACT_UNSPEC;
	skb->cb[0] = LEAVES;
	return tc_stages(skb, family);
}

/* At the egress of a device without Ethernet: replies of NAT servers on this machine. */
SEC("tc")
int sluice_bare_out(struct __sk_buff *skb)
{
	__u32 family = family_of(skb);

	if (!is_own_reply(skb, 0, family))
		return TC_ACT_UNSPEC;
	skb->cb[0] = LEAVES_BARE;
	if (!add_frame(skb))
		return TC_ACT_SHOT;
	tc_stages(skb, family);
	/* IPv6's stages are not loaded. */
	return go_on(skb);
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

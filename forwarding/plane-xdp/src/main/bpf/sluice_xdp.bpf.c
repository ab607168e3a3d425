// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/* The plane at XDP, in the network driver. */
#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#include "include/hook.h"
#include "include/xdp_to_tc.h"

#define CTX_TYPE struct xdp_md

/* At XDP the headers always lie between data and data_end. */
static __always_inline void ctx_pull(struct xdp_md *ctx, __u32 bytes)
{
}

#define CTX_HOOK FROM_XDP
#define CTX_ACT_DROP XDP_DROP
#define CTX_FRAME_LEN(ctx) ((void *)(long)(ctx)->data_end - (void *)(long)(ctx)->data)
/* Among these flags of a next hop only HOP_RESOLVED may be set, or the packet cannot leave here. */
#define CTX_HOP_FLAGS (HOP_RESOLVED | HOP_LOCAL | HOP_BY_TC | HOP_IPSEC)

/* Does the device take frames from here? */
static __always_inline bool ctx_can_redirect_to(__u32 ifindex)
{
	struct device *device = TABLE_AT(devices, ifindex % DEVICES);

	return device && device->ifindex == ifindex &&
	       ADDR_DEP(device, READ_ONCE(device->ifindex))->flags & DEVICE_XMIT;
}

/* Does the packet leave this machine? */
static __always_inline bool ctx_is_egress(struct xdp_md *ctx)
{
	return false;
}

/* The size of the buffer for it, a power of two. */
#define CTX_MAX_LOAD_BYTES 2048

/* Copies at most so many bytes, a multiple of 8, of the packet from there on; returns how many. */
static __always_inline __u32 ctx_load_bytes(struct xdp_md *ctx, __u32 offset, __u8 *to,
					    __u32 max_len)
{
	__u8 *from = (void *)(long)ctx->data + (offset & 0x1ff);
	void *end = (void *)(long)ctx->data_end;
	__u64 bytes = 0;

#pragma nounroll
	for (; bytes < max_len; bytes += 8) {
		if ((void *)(from + bytes + 8) > end)
			break;
		*(__u64 *)(to + bytes) = *(__u64 *)(from + bytes);
	}
	if (bytes >= max_len)
		return max_len;
	/* The last few, once for every length. */
	bytes += verifier_opaque_zero(offset);
	bytes &= CTX_MAX_LOAD_BYTES - 8;
	from += bytes;
	to += bytes;
	OPTIMIZER_HIDE_VAR(from);
#pragma nounroll
	for (int i = 0; i < 7; i++) {
		if ((void *)(from + 1) > end)
			break;
		*to++ = *from++;
		bytes++;
	}
	return bytes;
}

#include "datapath/packet/pipeline.h"
#include "datapath/fnat/fnat.h"
#include "datapath/icmp/icmp6.h"
#include "datapath/fnat/fnat_icmp.h"
#include "datapath/sync/migrate_port.h"
#include "datapath/sync/migrate_totals.h"
#include "datapath/conn/rehash.h"
#include "datapath/packet/route.h"

#include "hooks/xdp_write.h"

/* Sends a reply to the client. */
static __always_inline __u32 xdp_send_reply(struct xdp_md *ctx, struct device *device,
					    struct packet *pkt, int *action)
{
	int ret;
	struct route *route = route_lookup_reply(ctx, pkt, &ret);
	__u32 resolve_idx;

	if (!route)
		return VERDICT_BROKEN;
	resolve_idx = ret == BPF_FIB_LKUP_RET_NO_NEIGH ? RESOLVE_BY_ROUTE : 0;
	if (ret == BPF_FIB_LKUP_RET_FRAG_NEEDED)
		return rewrite_reply_too_big(pkt, route->mtu);
	if (ret != BPF_FIB_LKUP_RET_SUCCESS && ret != ROUTE_BY_TC && ret != ROUTE_LOCAL &&
	    !resolve_idx)
		return VERDICT_NO_ROUTE;
	/* The kernel counts the hop of what it routes. */
	if (ret != ROUTE_LOCAL)
		pkt_decrement_ttl(pkt);
	rewrite_source(pkt);
	if (pkt->nat)
		xdp_nat_l4(pkt);
	eth_write_macs(pkt->eth, route->dmac);
	*action = xdp_send_with_record(ctx, device, xdp_excess_bytes(pkt), route->ifindex,
				       resolve_idx, SIDE_SERVER);
	return VERDICT_REPLY;
}

static __always_inline int xdp_icmp(struct xdp_md *ctx, struct device *device, struct packet *pkt)
{
	struct icmp_route out = {
		.l3 = (pkt_is_ipv6(pkt) ? (void *)pkt->ip6 : (void *)pkt->ip) - pkt->data,
		.ingress = pkt->ingress,
	};
	__u32 verdict = pkt_is_ipv6(pkt) ? icmp6_handle(ctx, &out) : icmp4_handle(ctx, &out),
	      resolve_idx = 0;
	int action;

	if (config.features & FEATURE_FNAT)
		verdict = fnat_icmp_handle(ctx, &out, verdict, pkt->family);
	if (config.features & FEATURE_REDISPATCH && out.to_client &&
	    (verdict == VERDICT_REPLY || verdict == VERDICT_NEIGHBOUR) &&
	    redispatch_filter_icmp(ctx, out.l3, out.real_idx))
		verdict = VERDICT_WITHHELD;
	if (verdict == VERDICT_ICMP && !pkt_is_ipv6(pkt)) {
		action = xdp_tunnel_error(ctx);
		if (action) {
			stats_count(VERDICT_REPLY);
			return action;
		}
	}
	if (verdict == VERDICT_NEIGHBOUR)
		resolve_idx = out.to_client ? RESOLVE_BY_ROUTE : out.real_idx;
	stats_count(verdict);
	if (verdict != VERDICT_FORWARDED && verdict != VERDICT_REPLY &&
	    verdict != VERDICT_NEIGHBOUR)
		return VERDICT_PASSES(verdict) ? XDP_PASS : XDP_DROP;
	if (out.tunnel && !xdp_encap(ctx, out.real_idx))
		return XDP_DROP;
	return xdp_send(ctx, device, 0, out.ifindex, resolve_idx);
}

/*
 * Counts a packet that is not forwarded, and passes it, drops it, or replaces it by an ICMP error. A
 * function of its own, so that it is verified once for all verdicts.
 */
__noinline int xdp_finish(struct xdp_md *ctx, __u32 verdict, __u32 detail)
{
	__u32 device_idx = ctx->ingress_ifindex % DEVICES;
	struct device *device = TABLE_AT(devices, device_idx);

	pkt_finish(verdict);
	if (device && icmp_verdict_needs_error(verdict, detail) &&
	    xdp_build_icmp_error(ctx, verdict, detail))
		return xdp_forward(device, ctx->ingress_ifindex);
	return VERDICT_PASSES(verdict) ? XDP_PASS : XDP_DROP;
}

#include "hooks/xdp_fnat.h"
#include "hooks/xdp_client_addr.h"
#include "hooks/xdp_synproxy.h"
#include "hooks/syn_replay.h"

SEC("xdp")
int sluice_xdp_replay4(struct xdp_md *ctx)
{
	return syn_replay_run(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp_replay6(struct xdp_md *ctx)
{
	return syn_replay_run(ctx, FAMILY_IPV6);
}

/* Processes a packet in the full program; the family is a constant. */
static __always_inline int xdp_slow_path(struct xdp_md *ctx, __u32 family)
{
	struct device *device;
	struct packet pkt;
	__u32 verdict, device_idx;
	int action = XDP_DROP;

	trace_frame(ctx);
	pkt.ctx = ctx;
	pkt.data = (void *)(long)ctx->data;
	pkt.data_end = (void *)(long)ctx->data_end;
	OPTIMIZER_HIDE_VAR(pkt.data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(pkt.data_end);
	pkt.family = family;
	pkt.hop = NULL;
	pkt.nat = NAT_NONE;
	pkt.ingress = ctx->ingress_ifindex;
	pkt.mtu = 0;
	pkt.frag_mtu = 0;
	pkt.gso_size = 0;
	if (pkt.data + sizeof(struct ethhdr) > pkt.data_end)
		return XDP_PASS;
	pkt.frame_bytes = pkt.data_end - pkt.data;
	device = xdp_addressed_device(ctx, pkt.data);
	if (!device) {
		stats_count(VERDICT_OTHER_HOST);
		return XDP_PASS;
	}
	pkt_init(&pkt);
	verdict = slow_process(&pkt);
	if (verdict == VERDICT_NOT_IP && family == FAMILY_IPV4)
		bpf_tail_call(ctx, &families_xdp, PROGRAM_IPV6);
	if (slow_needs_kernel_ct(&pkt, verdict))
		bpf_tail_call(ctx, &families_xdp, PROGRAM_KERNEL_CT);
	if (config.features & FEATURE_FNAT &&
	    (verdict == VERDICT_NO_SERVICE || NEEDS_SYNPROXY(verdict)))
		bpf_tail_call(
			ctx, &families_xdp,
			(NEEDS_SYNPROXY(verdict) ? PROGRAM_SYNPROXY_COOKIE : PROGRAM_FNAT_REPLY) +
				(family == FAMILY_IPV6));
	if (verdict == VERDICT_WITHHELD)
		bpf_tail_call(ctx, &families_xdp, PROGRAM_SYN_REPLAY + (family == FAMILY_IPV6));
	if (verdict == VERDICT_ICMP) {
		bpf_tail_call(ctx, &families_xdp,
			      family == FAMILY_IPV6 ? PROGRAM_ICMP6 : PROGRAM_ICMP);
		return XDP_PASS;
	}
	/* Once more, or it would have kept a place on the stack: see StackTest. */
	device_idx = ctx->ingress_ifindex % DEVICES;
	device = TABLE_AT(devices, device_idx);
	if (!device)
		return XDP_PASS;
	if (verdict == VERDICT_REPLY) {
		/* Never null here; the verifier needs the check. */
		if (family == FAMILY_IPV6 && !pkt.new_address6)
			return XDP_PASS;
		verdict = xdp_send_reply(ctx, device, &pkt, &action);
	}
	if (verdict != VERDICT_REPLY && verdict != VERDICT_FORWARDED &&
	    verdict != VERDICT_NEIGHBOUR && !(verdict == VERDICT_LOCAL && pkt.nat))
		return xdp_finish(ctx, verdict, pkt.mtu);
	fnat_prepare_or_finish(pkt.real_idx, verdict, pkt.frag_mtu);
	if (verdict == VERDICT_REPLY)
		return action;
	if (pkt.nat == NAT_TUNNEL) {
		if (!xdp_encap(ctx, pkt.real_idx))
			return XDP_DROP;
	} else if (pkt.nat) {
		xdp_nat_l4(&pkt);
	}
	if (config.features & FEATURE_FNAT && fnat_consume_prepared()) {
		bpf_tail_call(ctx, &families_xdp, PROGRAM_FNAT_REQUEST + (family == FAMILY_IPV6));
		return XDP_DROP;
	}
	if (verdict == VERDICT_LOCAL || !pkt.hop) /* never null here; the verifier needs the check */
		return XDP_PASS;
	return xdp_send_with_record(ctx, device, xdp_excess_bytes(&pkt), pkt.hop->ifindex,
				    verdict == VERDICT_NEIGHBOUR ? pkt.real_idx : 0,
				    pkt.nat == NAT_DESTINATION ? SIDE_CLIENT : SIDE_CLIENT_ONLY);
}

SEC("xdp")
int sluice_xdp4(struct xdp_md *ctx)
{
	return xdp_slow_path(ctx, FAMILY_IPV4);
}

/* Keeps tc from processing the frame again (hooks/tc_ingress.h). */
static __always_inline void xdp_mark_passed(struct xdp_md *ctx)
{
	__u32 now = bpf_jiffies64();
	struct device *device = TABLE_AT(devices, CTX_FIELD(ctx, ingress_ifindex));

	if (device && READ_ONCE(device->xdp_passed_at) != now) {
		WRITE_ONCE(device->xdp_passed_at, now);
		WRITE_ONCE(device->xdp_missed, 0);
	}
}

static __always_inline int ctx_pass(struct xdp_md *ctx, __u32 verdict)
{
	xdp_mark_passed(ctx);
	stats_count(verdict);
	return XDP_PASS;
}

/* Continues in the full program; that of IPv4 passes on short frames of IPv6. */
static __always_inline int ctx_call_slow_path(struct xdp_md *ctx, __u32 family)
{
	xdp_mark_passed(ctx);
	bpf_tail_call(ctx, &families_xdp, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	return XDP_PASS;
}

static __always_inline int ctx_call_fnat_request(struct xdp_md *ctx, __u32 family)
{
	bpf_tail_call(ctx, &families_xdp, PROGRAM_FNAT_REQUEST + (family == FAMILY_IPV6));
	return XDP_DROP;
}

#include "hooks/fast_path.h"

/* The first program: the fast path. */
SEC("xdp")
int sluice_xdp(struct xdp_md *ctx)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct device *device;

	if (unlikely(data + FAST_MIN_FRAME4 > end))
		return ctx_call_slow_path(ctx, FAMILY_IPV4);
	device = xdp_addressed_device(ctx, data);
	if (unlikely(!device)) {
		stats_count(VERDICT_OTHER_HOST);
		return XDP_PASS;
	}
	if (likely(fast_is_plain_ipv4(data)))
		return fast_process(ctx, data, FAMILY_IPV4);
	if (fast_is_plain_ipv6(data) && data + FAST_MIN_FRAME6 <= end)
		return fast_process(ctx, data, FAMILY_IPV6);
	if (eth_is_vlan(*(__u16 *)(data + 12)))
		return ctx_pass(ctx, VERDICT_TAGGED);
	return ctx_call_slow_path(ctx, fast_is_plain_ipv6(data) ? FAMILY_IPV6 : FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp6(struct xdp_md *ctx)
{
	return xdp_slow_path(ctx, FAMILY_IPV6);
}

/* ICMP that the stages met; again, for the sake of the stack. */
static __always_inline int xdp_icmp_program(struct xdp_md *ctx, __u32 family)
{
	struct device *device;
	struct packet pkt;

	pkt.data = (void *)(long)ctx->data;
	pkt.data_end = (void *)(long)ctx->data_end;
	if (pkt.data + sizeof(struct ethhdr) > pkt.data_end)
		return XDP_PASS;
	pkt.family = family;
	pkt.frame_bytes = pkt.data_end - pkt.data;
	pkt.ingress = ctx->ingress_ifindex;
	pkt.gso_size = 0;
	device = xdp_addressed_device(ctx, pkt.data);
	if (!device ||
	    (family == FAMILY_IPV6 ? parse_frame6(&pkt) : parse_frame4(&pkt)) != VERDICT_ICMP)
		return XDP_PASS;
	return xdp_icmp(ctx, device, &pkt);
}

SEC("xdp")
int sluice_xdp_icmp(struct xdp_md *ctx)
{
	return xdp_icmp_program(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp_icmp6(struct xdp_md *ctx)
{
	return xdp_icmp_program(ctx, FAMILY_IPV6);
}

/* Holds the hook of a device that has fallen back to tc: most drivers reset the link when the hook is emptied. */
SEC("xdp")
int sluice_idle(struct xdp_md *ctx)
{
	return XDP_PASS;
}

/* Returns jiffies to a test-run, for Java's sweep. */
SEC("xdp")
int sluice_clock(struct xdp_md *ctx)
{
	return (int)(__u32)bpf_jiffies64();
}

/* Moves the entries of some sets of the main table: a test-run whose packet is a struct rehash_progress. */
SEC("xdp")
int sluice_move(struct xdp_md *ctx)
{
	struct rehash_progress *progress = (void *)(long)ctx->data;

	if ((void *)(progress + 1) > (void *)(long)ctx->data_end)
		return XDP_ABORTED;
	rehash_batch(progress);
	return XDP_PASS;
}

/* Migrates connections: a test-run whose packet is an array of struct migrated_conn. */
SEC("xdp")
int sluice_inherit(struct xdp_md *ctx)
{
	return migrate_conn_batch((void *)(long)ctx->data, (void *)(long)ctx->data_end);
}

/* Migrates connections with full NAT: its packet is an array of struct migrated_port. */
SEC("xdp")
int sluice_inherit_ports(struct xdp_md *ctx)
{
	migrate_port_batch((void *)(long)ctx->data, (void *)(long)ctx->data_end);
	return XDP_PASS;
}

/* Migrates counts: a test-run whose packet is an array of struct migrated_total. */
SEC("xdp")
int sluice_totals(struct xdp_md *ctx)
{
	migrate_total_batch((void *)(long)ctx->data, (void *)(long)ctx->data_end);
	return XDP_PASS;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/* The plane at XDP, in the network driver. */
#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#include "include/hook.h"
#include "include/handover.h"

#define HOOK_CTX struct xdp_md

/* At XDP the headers always lie between data and data_end. */
static __always_inline void hook_pull(struct xdp_md *ctx, __u32 bytes)
{
}

#define HOOK FROM_XDP
#define HOOK_DROP XDP_DROP
#define HOOK_FRAME_BYTES(ctx) ((void *)(long)(ctx)->data_end - (void *)(long)(ctx)->data)
/* Among these flags of a next hop only HOP_RESOLVED may be set, or the packet cannot leave here. */
#define HOOK_HOP_FLAGS (HOP_RESOLVED | HOP_LOCAL | HOP_BY_TC | HOP_IPSEC)

/* Does the device take frames from here? */
static __always_inline int hook_sends(__u32 ifindex)
{
	struct device *device = AT(devices, ifindex % DEVICES);

	return device && device->ifindex == ifindex &&
	       BEHIND(device, READ(device->ifindex))->flags & DEVICE_XMIT;
}

/* Does the packet leave this machine? */
static __always_inline int hook_leaves(struct xdp_md *ctx)
{
	return 0;
}

/* The size of the buffer for it, a power of two. */
#define HOOK_READ_AT_MOST 2048

/* Copies at most so many bytes, a multiple of 8, of the packet from there on; returns how many. */
static __always_inline __u32 hook_read(struct xdp_md *ctx, __u32 at, __u8 *to, __u32 most)
{
	__u8 *from = (void *)(long)ctx->data + (at & 0x1ff);
	void *end = (void *)(long)ctx->data_end;
	__u64 bytes = 0;

#pragma nounroll
	for (; bytes < most; bytes += 8) {
		if ((void *)(from + bytes + 8) > end)
			break;
		*(__u64 *)(to + bytes) = *(__u64 *)(from + bytes);
	}
	if (bytes >= most)
		return most;
	/* The last few, once for every length. */
	bytes += opaque_zero(at);
	bytes &= HOOK_READ_AT_MOST - 8;
	from += bytes;
	to += bytes;
	OPAQUE(from);
#pragma nounroll
	for (int i = 0; i < 7; i++) {
		if ((void *)(from + 1) > end)
			break;
		*to++ = *from++;
		bytes++;
	}
	return bytes;
}

#include "stages/pipeline.h"
#include "stages/full_nat.h"
#include "stages/icmp6.h"
#include "stages/full_error.h"
#include "stages/migrate_port.h"
#include "stages/totals.h"
#include "stages/move.h"
#include "stages/route.h"

#include "hooks/xdp_write.h"

/* Sends a reply to the client. */
static __always_inline __u32 xdp_reply(struct xdp_md *ctx, struct device *device, struct packet *p,
				       int *action)
{
	int found;
	struct route *route = find_route_or_fragment(ctx, p, &found);
	__u32 next;

	if (!route)
		return VERDICT_BROKEN;
	next = found == BPF_FIB_LKUP_RET_NO_NEIGH ? NEXT_BY_ROUTE : 0;
	if (found == BPF_FIB_LKUP_RET_FRAG_NEEDED)
		return too_big_reply(p, route->mtu);
	if (found != BPF_FIB_LKUP_RET_SUCCESS && found != ROUTE_BY_TC && found != ROUTE_LOCAL &&
	    !next)
		return VERDICT_NO_ROUTE;
	/* The kernel counts the hop of what it routes. */
	if (found != ROUTE_LOCAL)
		decrement_hops(p);
	change_source(p);
	if (p->nat)
		xdp_translate(p);
	write_macs(p->eth, route->dmac);
	*action = xdp_send_recorded(ctx, device, surplus_of(p), route->ifindex, next, SIDE_SERVER);
	return VERDICT_REPLY;
}

static __always_inline int xdp_icmp(struct xdp_md *ctx, struct device *device, struct packet *p)
{
	struct icmp_route out = {
		.l3 = (is_ipv6(p) ? (void *)p->ip6 : (void *)p->ip) - p->data,
		.ingress = p->ingress,
	};
	__u32 verdict = is_ipv6(p) ? icmp6_pipeline(ctx, &out) : icmp_pipeline(ctx, &out), next = 0;
	int action;

	if (config.features & FEATURE_FULL)
		verdict = full_error(ctx, &out, verdict, p->family);
	if (config.features & FEATURE_REDISPATCH && out.back &&
	    (verdict == VERDICT_REPLY || verdict == VERDICT_NEIGHBOUR) && screen_error(ctx, out.l3, out.real_number))
		verdict = VERDICT_WITHHELD;
	if (verdict == VERDICT_ICMP && !is_ipv6(p)) {
		action = xdp_tunnel_error(ctx);
		if (action) {
			count(VERDICT_REPLY);
			return action;
		}
	}
	if (verdict == VERDICT_NEIGHBOUR)
		next = out.back ? NEXT_BY_ROUTE : out.real_number;
	count(verdict);
	if (verdict != VERDICT_FORWARDED && verdict != VERDICT_REPLY && verdict != VERDICT_NEIGHBOUR)
		return VERDICT_PASSES(verdict) ? XDP_PASS : XDP_DROP;
	if (out.tunnel && !xdp_wrap(ctx, out.real_number))
		return XDP_DROP;
	return xdp_send(ctx, device, 0, out.ifindex, next);
}

/*
 * Counts a packet that is not forwarded, and passes it, drops it, or replaces it by an ICMP error. A
 * function of its own, so that it is verified once for all verdicts.
 */
__noinline int xdp_end(struct xdp_md *ctx, __u32 verdict, __u32 detail)
{
	__u32 number = ctx->ingress_ifindex % DEVICES;
	struct device *device = AT(devices, number);

	conclude(verdict);
	if (device && sends_icmp_error(verdict, detail) &&
	    xdp_send_error(ctx, verdict, detail))
		return xdp_forward(device, ctx->ingress_ifindex);
	return VERDICT_PASSES(verdict) ? XDP_PASS : XDP_DROP;
}

#include "hooks/xdp_full_nat.h"
#include "hooks/xdp_tell.h"
#include "hooks/xdp_syn_proxy.h"
#include "hooks/replay.h"

SEC("xdp")
int sluice_xdp_replay4(struct xdp_md *ctx)
{
	return hook_replay(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp_replay6(struct xdp_md *ctx)
{
	return hook_replay(ctx, FAMILY_IPV6);
}

/* Processes a packet in the full program; the family is a constant. */
static __always_inline int xdp_serve(struct xdp_md *ctx, __u32 family)
{
	struct device *device;
	struct packet p;
	__u32 verdict, number;
	int action = XDP_DROP;

	trace_frame(ctx);
	p.ctx = ctx;
	p.data = (void *)(long)ctx->data;
	p.data_end = (void *)(long)ctx->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	p.family = family;
	p.hop = 0;
	p.nat = NAT_NONE;
	p.ingress = ctx->ingress_ifindex;
	p.mtu = 0;
	p.fragment_bytes = 0;
	p.segment = 0;
	if (p.data + sizeof(struct ethhdr) > p.data_end)
		return XDP_PASS;
	p.frame_bytes = p.data_end - p.data;
	device = own_device(ctx, p.data);
	if (!device) {
		count(VERDICT_OTHER_HOST);
		return XDP_PASS;
	}
	packet_init(&p);
	verdict = run_pipeline(&p);
	if (verdict == VERDICT_NOT_IP && family == FAMILY_IPV4)
		bpf_tail_call(ctx, &families_xdp, PROGRAM_IPV6);
	if (is_question(&p, verdict))
		bpf_tail_call(ctx, &families_xdp, PROGRAM_TRACKED);
	if (config.features & FEATURE_FULL && (verdict == VERDICT_NO_SERVICE || IS_PROXIED(verdict)))
		bpf_tail_call(ctx, &families_xdp, (IS_PROXIED(verdict) ? PROGRAM_COOKIE : PROGRAM_RETURN) +
						(family == FAMILY_IPV6));
	if (verdict == VERDICT_WITHHELD)
		bpf_tail_call(ctx, &families_xdp, PROGRAM_REPLAY + (family == FAMILY_IPV6));
	if (verdict == VERDICT_ICMP) {
		bpf_tail_call(ctx, &families_xdp, family == FAMILY_IPV6 ? PROGRAM_ICMP6 : PROGRAM_ICMP);
		return XDP_PASS;
	}
	/* Once more, or it would have kept a place on the stack: see StackTest. */
	number = ctx->ingress_ifindex % DEVICES;
	device = AT(devices, number);
	if (!device)
		return XDP_PASS;
	if (verdict == VERDICT_REPLY) {
		/* Never null here; the verifier needs the check. */
		if (family == FAMILY_IPV6 && !p.translated)
			return XDP_PASS;
		verdict = xdp_reply(ctx, device, &p, &action);
	}
	if (verdict != VERDICT_REPLY && verdict != VERDICT_FORWARDED &&
	    verdict != VERDICT_NEIGHBOUR && !(verdict == VERDICT_LOCAL && p.nat))
		return xdp_end(ctx, verdict, p.mtu);
	conclude_unless_full(p.real_number, verdict, p.fragment_bytes);
	if (verdict == VERDICT_REPLY)
		return action;
	if (p.nat == NAT_TUNNEL) {
		if (!xdp_wrap(ctx, p.real_number))
			return XDP_DROP;
	} else if (p.nat) {
		xdp_translate(&p);
	}
	if (config.features & FEATURE_FULL && take_prepared()) {
		bpf_tail_call(ctx, &families_xdp, PROGRAM_SOURCE + (family == FAMILY_IPV6));
		return XDP_DROP;
	}
	if (verdict == VERDICT_LOCAL || !p.hop) /* never null here; the verifier needs the check */
		return XDP_PASS;
	return xdp_send_recorded(ctx, device, surplus_of(&p), p.hop->ifindex,
				 verdict == VERDICT_NEIGHBOUR ? p.real_number : 0,
				 p.nat == NAT_DESTINATION ? SIDE_CLIENT : SIDE_ONLY);
}

SEC("xdp")
int sluice_xdp4(struct xdp_md *ctx)
{
	return xdp_serve(ctx, FAMILY_IPV4);
}

/* Keeps tc from processing the frame again (hooks/tc_arrival.h). */
static __always_inline void note_passing(struct xdp_md *ctx)
{
	__u32 now = bpf_jiffies64();
	struct device *device = AT(devices, CONTEXT_FIELD(ctx, ingress_ifindex));

	if (device && READ(device->xdp_passed) != now) {
		WRITE(device->xdp_passed, now);
		WRITE(device->xdp_missed, 0);
	}
}

static __always_inline int hook_pass(struct xdp_md *ctx, __u32 verdict)
{
	note_passing(ctx);
	count(verdict);
	return XDP_PASS;
}

/* Continues in the full program; that of IPv4 passes on short frames of IPv6. */
static __always_inline int hook_stages(struct xdp_md *ctx, __u32 family)
{
	note_passing(ctx);
	bpf_tail_call(ctx, &families_xdp, family == FAMILY_IPV6 ? PROGRAM_IPV6 : PROGRAM_IPV4);
	return XDP_PASS;
}

static __always_inline int hook_source(struct xdp_md *ctx, __u32 family)
{
	bpf_tail_call(ctx, &families_xdp, PROGRAM_SOURCE + (family == FAMILY_IPV6));
	return XDP_DROP;
}

#include "hooks/fast_path.h"

/* The first program: the fast path. */
SEC("xdp")
int sluice_xdp(struct xdp_md *ctx)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct device *device;

	if (unlikely(data + FAST_BYTES > end))
		return hook_stages(ctx, FAMILY_IPV4);
	device = own_device(ctx, data);
	if (unlikely(!device)) {
		count(VERDICT_OTHER_HOST);
		return XDP_PASS;
	}
	if (likely(is_plain_ipv4(data)))
		return hook_fast(ctx, data, FAMILY_IPV4);
	if (is_plain_ipv6(data) && data + FAST6_BYTES <= end)
		return hook_fast(ctx, data, FAMILY_IPV6);
	if (is_tag(*(__u16 *)(data + 12)))
		return hook_pass(ctx, VERDICT_TAGGED);
	return hook_stages(ctx, is_plain_ipv6(data) ? FAMILY_IPV6 : FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp6(struct xdp_md *ctx)
{
	return xdp_serve(ctx, FAMILY_IPV6);
}

/* ICMP that the stages met; again, for the sake of the stack. */
static __always_inline int xdp_icmp_again(struct xdp_md *ctx, __u32 family)
{
	struct device *device;
	struct packet p;

	p.data = (void *)(long)ctx->data;
	p.data_end = (void *)(long)ctx->data_end;
	if (p.data + sizeof(struct ethhdr) > p.data_end)
		return XDP_PASS;
	p.family = family;
	p.frame_bytes = p.data_end - p.data;
	p.ingress = ctx->ingress_ifindex;
	p.segment = 0;
	device = own_device(ctx, p.data);
	if (!device || (family == FAMILY_IPV6 ? parse6(&p) : parse(&p)) != VERDICT_ICMP)
		return XDP_PASS;
	return xdp_icmp(ctx, device, &p);
}

SEC("xdp")
int sluice_xdp_icmp(struct xdp_md *ctx)
{
	return xdp_icmp_again(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_xdp_icmp6(struct xdp_md *ctx)
{
	return xdp_icmp_again(ctx, FAMILY_IPV6);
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

/* Moves the entries of some sets of the main table: a test-run whose packet is a struct move. */
SEC("xdp")
int sluice_move(struct xdp_md *ctx)
{
	struct move *m = (void *)(long)ctx->data;

	if ((void *)(m + 1) > (void *)(long)ctx->data_end)
		return XDP_ABORTED;
	move_some(m);
	return XDP_PASS;
}

/* Migrates connections: a test-run whose packet is an array of struct migrated_conn. */
SEC("xdp")
int sluice_inherit(struct xdp_md *ctx)
{
	return migrate_conns((void *)(long)ctx->data, (void *)(long)ctx->data_end);
}

/* Migrates connections with full NAT: its packet is an array of struct migrated_port. */
SEC("xdp")
int sluice_inherit_ports(struct xdp_md *ctx)
{
	migrate_ports((void *)(long)ctx->data, (void *)(long)ctx->data_end);
	return XDP_PASS;
}

/* Migrates counts: a test-run whose packet is an array of struct migrated_total. */
SEC("xdp")
int sluice_totals(struct xdp_md *ctx)
{
	add_totals((void *)(long)ctx->data, (void *)(long)ctx->data_end);
	return XDP_PASS;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

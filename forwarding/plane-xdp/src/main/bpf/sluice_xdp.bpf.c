// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/*
 * sluice_xdp: the programs of the load balancer's data plane at the XDP hook, which runs in the network driver.
 * sluice_tc.bpf.c has the same for tc.
 *
 * A frame that arrives on a device takes this path:
 *
 * 1. sluice_xdp(), the entry program, runs the fast path (hooks/fast_path.h), which forwards most packets.
 * 2. For any other packet it tail-calls the slow path, sluice_xdp4() or sluice_xdp6(). Their body, xdp_slow_path(),
 *    runs the shared pipeline (datapath/packet/pipeline.h) and acts on its verdict: it sends the packet, passes it to
 *    the kernel, or drops it.
 * 3. For ICMP, full NAT, the SYN proxy and a few other cases, the slow path tail-calls a further program
 *    (include/hook.h).
 * 4. A packet that XDP cannot send, such as one that must be fragmented, is handed to tc (include/xdp_to_tc.h).
 *
 * The programs at the end of the file, from sluice_clock() on, see no traffic. The daemon calls them as test runs
 * (BPF_PROG_TEST_RUN) to work on the tables, and passes their arguments in the packet.
 *
 * The shared code reaches the hook through the CTX_ macros and ctx_ functions, so this file defines those before it
 * includes the headers that use them.
 */
#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#include "include/hook.h"
#include "include/xdp_to_tc.h"

#define CTX_TYPE struct xdp_md

/* Does nothing, because at XDP the headers always lie between data and data_end. */
static __always_inline void ctx_pull(struct xdp_md *ctx, __u32 bytes)
{
}

#define CTX_HOOK FROM_XDP
#define CTX_ACT_DROP XDP_DROP
#define CTX_FRAME_LEN(ctx) CTX_LINEAR_LEN(ctx)
/* The fast path can send to a next hop only if, of these flags, exactly HOP_RESOLVED is set. */
#define CTX_HOP_FLAGS (HOP_RESOLVED | HOP_LOCAL | HOP_BY_TC | HOP_IPSEC)

/* Returns whether the device accepts frames that XDP redirects to it. */
static __always_inline bool ctx_can_redirect_to(__u32 ifindex)
{
	struct device *device = TABLE_AT(devices, ifindex % DEVICES);

	return device && device->ifindex == ifindex &&
	       ADDR_DEP(device, READ_ONCE(device->ifindex))->flags & DEVICE_XMIT;
}

/* Returns false, because XDP sees only incoming packets. */
static __always_inline bool ctx_is_egress(struct xdp_md *ctx)
{
	return false;
}

/* The size that the destination buffer of ctx_load_bytes() must have, in bytes. It is a power of two. */
#define CTX_MAX_LOAD_BYTES 2048

/*
 * Copies up to max_len bytes of the frame, starting at `offset`, to `to`. max_len must be a multiple of 8. Returns the
 * number of bytes copied.
 */
static __always_inline __u32 ctx_load_bytes(struct xdp_md *ctx, __u32 offset, __u8 *to,
					    __u32 max_len)
{
	__u8 *from = CTX_DATA(ctx) + (offset & 0x1ff);
	void *end = CTX_DATA_END(ctx);
	__u64 bytes = 0;

#pragma nounroll
	for (; bytes < max_len; bytes += 8) {
		if ((void *)(from + bytes + 8) > end)
			break;
		*(__u64 *)(to + bytes) = *(__u64 *)(from + bytes);
	}
	if (bytes >= max_len)
		return max_len;
	/*
	 * Copy the last 0 to 7 bytes. The count is hidden from the verifier, so that it checks this code once for all
	 * lengths.
	 */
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

/*
 * Rewrites a NAT server's reply so that it comes from the VIP, and sends it to the client. Returns VERDICT_REPLY and
 * sets *action, or returns the verdict that says why the reply cannot be sent.
 */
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
	/* Where the kernel routes the packet, it also takes care of the TTL. */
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

/*
 * Handles an ICMP packet. An error about a load-balanced connection is forwarded to that connection's server or client.
 * Other ICMP passes to the kernel. Returns the XDP action.
 */
static __always_inline int xdp_icmp(struct xdp_md *ctx, struct device *device, struct packet *pkt)
{
	struct icmp_route out = {
		.l3 = ptr_distance(pkt->data,
				   pkt_is_ipv6(pkt) ? (void *)pkt->ip6 : (void *)pkt->ip),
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
 * Counts and traces a packet that is not forwarded. Depending on its verdict, the packet is passed to the kernel,
 * dropped, or answered with a reset or an ICMP error. `detail` is the MTU for VERDICT_TOO_BIG. Returns the XDP action.
 *
 * It is a global function, so that the verifier checks it once for all verdicts.
 */
__noinline int xdp_finish(struct xdp_md *ctx, __u32 verdict, __u32 detail)
{
	__u32 device_idx = ctx->ingress_ifindex % DEVICES;
	struct device *device = TABLE_AT(devices, device_idx);

	pkt_finish(verdict);
	if (device && reset_may_be_due(ctx, verdict))
		return xdp_send_reset(ctx, device);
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

/*
 * The slow path. slow_process() finds the packet's service and connection, rewrites its IP header, and returns a
 * verdict. This function then tail-calls a further program if the verdict needs one, or completes the rewrite and sends
 * the packet. Returns the XDP action.
 *
 * `family` is a compile-time constant. A tail call returns only if its program is not loaded.
 */
static __always_inline int xdp_slow_path(struct xdp_md *ctx, __u32 family)
{
	struct device *device;
	struct packet pkt;
	__u32 verdict, device_idx;
	int action = XDP_DROP;

	trace_frame(ctx);
	pkt.ctx = ctx;
	pkt.data = CTX_DATA(ctx);
	pkt.data_end = CTX_DATA_END(ctx);
	pkt.family = family;
	pkt.hop = NULL;
	pkt.nat = NAT_NONE;
	pkt.ingress = ctx->ingress_ifindex;
	pkt.mtu = 0;
	pkt.frag_mtu = 0;
	pkt.gso_size = 0;
	if (pkt.data + sizeof(struct ethhdr) > pkt.data_end)
		return XDP_PASS;
	pkt.frame_bytes = ptr_distance(pkt.data, pkt.data_end);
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
	/* Redispatch has withheld a server's packet. If that was a refusal, the client's SYN goes to another server. */
	if (verdict == VERDICT_WITHHELD)
		bpf_tail_call(ctx, &families_xdp, PROGRAM_SYN_REPLAY + (family == FAMILY_IPV6));
	if (verdict == VERDICT_ICMP) {
		bpf_tail_call(ctx, &families_xdp,
			      family == FAMILY_IPV6 ? PROGRAM_ICMP6 : PROGRAM_ICMP);
		return XDP_PASS;
	}
	/*
	 * Look the device up again, so that its pointer takes no stack slot during slow_process(). StackTest checks the
	 * stack size.
	 */
	device_idx = ctx->ingress_ifindex % DEVICES;
	device = TABLE_AT(devices, device_idx);
	if (!device)
		return XDP_PASS;
	if (verdict == VERDICT_REPLY) {
		/* The pointer is never NULL here, but the verifier needs the check. */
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
	/* pkt.hop is never NULL for a forwarded packet, but the verifier needs the check. */
	if (verdict == VERDICT_LOCAL || !pkt.hop)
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

/*
 * Records that XDP may pass a frame to the kernel in this jiffy, so that the device's tc program does not process the
 * frame again (hooks/tc_process_once.h).
 */
static __always_inline void xdp_mark_passed(struct xdp_md *ctx)
{
	__u32 now = bpf_jiffies64();
	struct device *device = TABLE_AT(devices, CTX_FIELD(ctx, ingress_ifindex));

	if (device && READ_ONCE(device->xdp_passed_at) != now) {
		WRITE_ONCE(device->xdp_passed_at, now);
		WRITE_ONCE(device->xdp_missed, 0);
	}
}

/* Counts the packet's verdict, and passes the packet to the kernel. */
static __always_inline int ctx_pass(struct xdp_md *ctx, __u32 verdict)
{
	xdp_mark_passed(ctx);
	stats_count(verdict);
	return XDP_PASS;
}

/*
 * Tail-calls the slow path. If that is not loaded, the packet passes to the kernel. The caller may give FAMILY_IPV4 for
 * a frame that is too short to classify, because the IPv4 slow path passes IPv6 on.
 */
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

/*
 * The entry program. Passes frames for other hosts and tagged frames to the kernel, and runs the fast path on IPv4
 * without options and on IPv6. Everything else goes to the slow path.
 */
SEC("xdp")
int sluice_xdp(struct xdp_md *ctx)
{
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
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

/*
 * The body of PROGRAM_ICMP and PROGRAM_ICMP6. ICMP has its own programs because the slow path's stack has no room for
 * it, so the packet is parsed again.
 */
static __always_inline int xdp_icmp_program(struct xdp_md *ctx, __u32 family)
{
	struct device *device;
	struct packet pkt;

	pkt.data = CTX_DATA(ctx);
	pkt.data_end = CTX_DATA_END(ctx);
	if (pkt.data + sizeof(struct ethhdr) > pkt.data_end)
		return XDP_PASS;
	pkt.family = family;
	pkt.frame_bytes = ptr_distance(pkt.data, pkt.data_end);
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

/*
 * Passes every frame. It replaces sluice_xdp() on a device that has fallen back to tc, because most drivers reset the
 * link when their XDP program is removed.
 */
SEC("xdp")
int sluice_idle(struct xdp_md *ctx)
{
	return XDP_PASS;
}

/* A test run that returns the current jiffies, which the daemon needs to find the expired connections in the tables. */
SEC("xdp")
int sluice_clock(struct xdp_md *ctx)
{
	return (int)(__u32)bpf_jiffies64();
}

/*
 * A test run that moves the entries of some sets to their new positions, after the main table was resized
 * (datapath/conn/rehash.h). The packet is a struct rehash_progress.
 */
SEC("xdp")
int sluice_move(struct xdp_md *ctx)
{
	struct rehash_progress *progress = CTX_DATA(ctx);

	if ((void *)(progress + 1) > CTX_DATA_END(ctx))
		return XDP_ABORTED;
	rehash_batch(progress);
	return XDP_PASS;
}

/*
 * A test run that inserts connections from a peer director, or from the previous set of BPF maps during an upgrade or a
 * resize (datapath/sync/migrate.h). The packet is an array of struct migrated_conn.
 */
SEC("xdp")
int sluice_inherit(struct xdp_md *ctx)
{
	return migrate_conn_batch(CTX_DATA(ctx), CTX_DATA_END(ctx));
}

/*
 * Like sluice_inherit(), for full NAT connections with their local ports. The packet is an array of struct
 * migrated_port.
 */
SEC("xdp")
int sluice_inherit_ports(struct xdp_md *ctx)
{
	migrate_port_batch(CTX_DATA(ctx), CTX_DATA_END(ctx));
	return XDP_PASS;
}

/*
 * A test run that carries the traffic counters over from the previous set of BPF maps. The packet is an array of struct
 * migrated_total.
 */
SEC("xdp")
int sluice_totals(struct xdp_md *ctx)
{
	migrate_total_batch(CTX_DATA(ctx), CTX_DATA_END(ctx));
	return XDP_PASS;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

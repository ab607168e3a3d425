// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/*
 * References for measurements of the plane at XDP, in the kernel's test-run: R0 nothing, R1 a bare redirect,
 * R2 a director with the kernel's LRU hash (lru.h). The sender writes the packet and calls the candidate.
 */
#include <linux/bpf.h>
#include <bpf/bpf_helpers.h>

#include "../datapath/packet/rewrite.h"

#include "lru.h"
#include "plan.h"

struct {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} candidate SEC(".maps");

SEC("xdp")
int sender(struct xdp_md *ctx)
{
	__s64 excess = (void *)(long)ctx->data_end - (void *)(long)ctx->data;

	OPTIMIZER_HIDE_VAR(excess); /* else clang subtracts pointers in 32 bits */
	/* Takes off what a tunnel put on; of a candidate that put nothing on it costs the same. */
	if (plan.tunnel &&
	    (plan.tunnel == PLAN_REPLACED ? bpf_xdp_adjust_tail(ctx, plan.bytes - excess)
					  : bpf_xdp_adjust_head(ctx, excess - plan.bytes)))
		return XDP_ABORTED;
	if (plan_write_frame((void *)(long)ctx->data, (void *)(long)ctx->data_end))
		bpf_tail_call(ctx, &candidate, 0);
	return XDP_ABORTED;
}

SEC("xdp")
int r0_nothing(struct xdp_md *ctx)
{
	return XDP_PASS;
}

SEC("xdp")
int r1_swap(struct xdp_md *ctx)
{
	return ref_swap_macs((void *)(long)ctx->data, (void *)(long)ctx->data_end)
		       ? bpf_redirect(plan.device, 0)
		       : XDP_PASS;
}

/* Addressed to the device, and not only seen by it? */
static __always_inline bool ref_is_for_device(struct xdp_md *ctx)
{
	__u32 device_idx = ctx->ingress_ifindex % DEVICES;
	struct device *device = TABLE_AT(devices, device_idx);
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;

	return device && data + ETH_ALEN <= end && *(__u16 *)data == *(__u16 *)&device->mac[0] &&
	       *(__u32 *)(data + 2) == *(__u32 *)&device->mac[2];
}

SEC("xdp")
int r2_lru(struct xdp_md *ctx)
{
	__u32 out = ref_is_for_device(ctx)
			    ? lru_forward((void *)(long)ctx->data, (void *)(long)ctx->data_end)
			    : 0;

	return out ? bpf_redirect(out, 0) : XDP_PASS;
}

/*
 * A packet that has been through the director begins again, so that nobody has to send while others forward:
 * the frame's header from the plan, all hops left. It ends when the plan has no client.
 */
SEC("xdp")
int again(struct xdp_md *ctx)
{
	__u64 *frame = (void *)(long)ctx->data;
	struct iphdr *ip = (void *)frame + sizeof(struct ethhdr);
	__u16 *hops = (void *)&ip->ttl, before;

	if ((void *)(ip + 1) > (void *)(long)ctx->data_end || ip->version != 4)
		return XDP_PASS;
	if (!plan.mask)
		return XDP_DROP;
	plan.next++;
	frame[0] = plan.frame[0];
	((__u32 *)frame)[2] = plan.frame[1];
	before = *hops;
	ip->ttl = 64;
	ip->check = csum_replace2(ip->check, before, *hops);
	return bpf_redirect(plan.device, 0);
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/* References for measurements of the plane at tc, behind the driver. */
#include <linux/bpf.h>
#include <linux/pkt_cls.h>
#include <bpf/bpf_helpers.h>

#include "../datapath/packet/rewrite.h"

#include "lru.h"
#include "plan.h"

#define PACKET_HOST 0

struct {
	__uint(type, BPF_MAP_TYPE_PROG_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
} candidate SEC(".maps");

SEC("tc")
int sender(struct __sk_buff *skb)
{
	/*
	 * Takes off what a tunnel put on: some 8 ns more than where nothing is. Who tells the device of
	 * a tunnel cannot be measured so: the kernel remembers it, and refuses the next one.
	 */
	if (plan.tunnel && bpf_skb_adjust_room(skb, plan.bytes - skb->len, BPF_ADJ_ROOM_MAC, 0))
		return TC_ACT_SHOT;
	if (plan_write_frame((void *)(long)skb->data, (void *)(long)skb->data_end))
		bpf_tail_call(skb, &candidate, 0);
	return TC_ACT_SHOT;
}

SEC("tc")
int r0_nothing(struct __sk_buff *skb)
{
	return TC_ACT_UNSPEC;
}

SEC("tc")
int r1_swap(struct __sk_buff *skb)
{
	return ref_swap_macs((void *)(long)skb->data, (void *)(long)skb->data_end)
		       ? bpf_redirect(plan.device, 0)
		       : TC_ACT_UNSPEC;
}

/* R1 with room for an IP header: only the kernel can make it, so no tunnel costs less. */
SEC("tc")
int r1_room(struct __sk_buff *skb)
{
	__u32 bytes = skb->protocol == bpf_htons(ETH_P_IPV6) ? sizeof(struct ipv6hdr)
							     : sizeof(struct iphdr);

	if (bpf_skb_adjust_room(skb, bytes, BPF_ADJ_ROOM_MAC, 0) ||
	    !ref_swap_macs((void *)(long)skb->data, (void *)(long)skb->data_end))
		return TC_ACT_SHOT;
	return bpf_redirect(plan.device, 0);
}

SEC("tc")
int r2_lru(struct __sk_buff *skb)
{
	__u32 out = skb->pkt_type == PACKET_HOST
			    ? lru_forward((void *)(long)skb->data, (void *)(long)skb->data_end)
			    : 0;

	return out ? bpf_redirect(out, 0) : TC_ACT_UNSPEC;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

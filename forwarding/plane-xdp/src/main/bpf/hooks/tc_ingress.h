/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Decides whether a frame is processed at this device's tc hook. The kernel runs the hook again for each device
 * that it hands the frame up to, and XDP may have run before; the plane must process the frame only once.
 */
#ifndef SLUICE_TC_INGRESS_H
#define SLUICE_TC_INGRESS_H

#define VLAN_ID_MASK 0xfff
#define MAX_PRIORITY_TAGS 2

/* The frame's device if it has this flag, else 0. */
static __always_inline struct device *tc_device_with_flag(struct __sk_buff *skb, __u32 flag)
{
	__u32 ifindex = CTX_FIELD(skb, ifindex);
	struct device *device = TABLE_AT(devices, ifindex);

	return device && device->flags & flag && device->ifindex == ifindex ? device : NULL;
}

/*
 * Removes tags with VLAN ID 0, as Linux does after this hook without running it again. 0: a tag remains, so the
 * frame belongs to a VLAN device or to nobody.
 */
static __always_inline bool tc_pop_priority_tags(struct __sk_buff *skb)
{
#pragma unroll
	for (int i = 0; i < MAX_PRIORITY_TAGS; i++) {
		if (skb->vlan_tci & VLAN_ID_MASK || tc_device_with_flag(skb, DEVICE_VLAN0) ||
		    bpf_skb_vlan_pop(skb))
			return false;
		if (!skb->vlan_present)
			return true;
	}
	return false;
}

static __always_inline __u32 tc_jiffies_since_xdp(struct device *device)
{
	__u32 passed = READ_ONCE(device->xdp_passed_at);

	return (__u32)bpf_jiffies64() - passed;
}

/*
 * Has XDP passed this frame on? Not every driver keeps XDP's metadata, so the time has to tell. The fast path
 * forwards without asking: XDP passes no such packet, and so established connections go on at once when a driver
 * drops the program.
 */
static __always_inline bool tc_was_passed_by_xdp(struct __sk_buff *skb)
{
	struct device *device = tc_device_with_flag(skb, DEVICE_XDP);

	return device && tc_jiffies_since_xdp(device) <= 1;
}

/* Tells Java that the driver no longer runs the XDP program, which the kernel still lists. */
static __always_inline void tc_report_missed_xdp(struct __sk_buff *skb)
{
	struct device *device = tc_device_with_flag(skb, DEVICE_XDP);

	if (device && !skb->vlan_present && tc_jiffies_since_xdp(device) > 2 * config.half_second)
		WRITE_IF_CHANGED(device->xdp_missed, 1);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Keeps the kernel of a frozen or killed master from answering ARP and neighbour solicitations from a virtual MAC
 * that another router has taken over: each answer would move the MAC back to our switch port.
 *
 * A device is displaced when an advert or announcement from its own MAC arrives while the daemon is overdue; before
 * that, the frame may be our own, reflected by a switch. It stays displaced until the daemon sets another deadline.
 */
#ifndef SLUICE_TC_VIRTUAL_MAC_H
#define SLUICE_TC_VIRTUAL_MAC_H

#define PACKET_BROADCAST 1
#define PACKET_MULTICAST 2

#define PROTOCOL_VRRP 112
#define NEIGHBOUR_SOLICITATION 135
#define NEIGHBOUR_ADVERTISEMENT 136
#define ARP_SENDER_OFFSET (ETH_HLEN + 14)
#define ARP_TARGET_OFFSET (ETH_HLEN + 24)

enum vmac_frame_kind { VMAC_FRAME_OTHER, VMAC_FRAME_SOLICITATION, VMAC_FRAME_TAKEOVER };

/* Up to 8 bytes of the frame; 0 if it ends before. */
static __always_inline __u64 tc_load_field(struct __sk_buff *skb, __u32 offset, __u32 bytes)
{
	__u64 value = 0;

	return bpf_skb_load_bytes(skb, offset, &value, bytes) ? 0 : value;
}

static __always_inline enum vmac_frame_kind vmac_classify_frame(struct __sk_buff *skb)
{
	__u32 protocol, type;

	if (skb->protocol == bpf_htons(ETH_P_ARP))
		return tc_load_field(skb, ARP_SENDER_OFFSET, 4) ==
				       tc_load_field(skb, ARP_TARGET_OFFSET, 4)
			       ? VMAC_FRAME_TAKEOVER
			       : VMAC_FRAME_SOLICITATION;
	if (skb->protocol == bpf_htons(ETH_P_IP)) {
		protocol = tc_load_field(skb, ETH_HLEN + __builtin_offsetof(struct iphdr, protocol),
					 1);
		return protocol == PROTOCOL_VRRP || protocol == IPPROTO_AH ? VMAC_FRAME_TAKEOVER
									   : VMAC_FRAME_OTHER;
	}
	if (skb->protocol != bpf_htons(ETH_P_IPV6))
		return VMAC_FRAME_OTHER;
	protocol = tc_load_field(skb, ETH_HLEN + __builtin_offsetof(struct ipv6hdr, nexthdr), 1);
	if (protocol != IPPROTO_ICMPV6)
		return protocol == PROTOCOL_VRRP ? VMAC_FRAME_TAKEOVER : VMAC_FRAME_OTHER;
	type = tc_load_field(skb, ETH_HLEN + sizeof(struct ipv6hdr), 1);
	if (type == NEIGHBOUR_SOLICITATION)
		return VMAC_FRAME_SOLICITATION;
	return type == NEIGHBOUR_ADVERTISEMENT ? VMAC_FRAME_TAKEOVER : VMAC_FRAME_OTHER;
}

/* The action for a frame that the plane does not forward. Adverts pass: a frozen daemon reads them later. */
static __always_inline int vmac_filter(struct __sk_buff *skb)
{
	struct device *device;
	enum vmac_frame_kind kind;
	__u64 deadline;
	__u32 mark;

	if (skb->pkt_type != PACKET_BROADCAST && skb->pkt_type != PACKET_MULTICAST)
		return TC_ACT_UNSPEC;
	deadline = config.await_sync_from & ~AWAIT_SYNC_NO_HOLD;
	if (!deadline || (skb->vlan_present && skb->vlan_tci & VLAN_ID_MASK) ||
	    bpf_ktime_get_ns() < deadline)
		return TC_ACT_UNSPEC;
	mark = (__u32)deadline | 1;
	kind = vmac_classify_frame(skb);
	device = TABLE_AT(devices, skb->ifindex);
	if (kind == VMAC_FRAME_OTHER || !device || device->ifindex != skb->ifindex)
		return TC_ACT_UNSPEC;
	if (kind == VMAC_FRAME_TAKEOVER &&
	    tc_load_field(skb, ETH_ALEN, ETH_ALEN) == load_u64(&device->flags) >> 16)
		WRITE_IF_CHANGED(device->displaced, mark);
	/* With accept_local the kernel answers a gratuitous ARP, too. */
	if (kind == VMAC_FRAME_SOLICITATION || skb->protocol == bpf_htons(ETH_P_ARP))
		return READ_ONCE(device->displaced) == mark ? TC_ACT_SHOT : TC_ACT_UNSPEC;
	return TC_ACT_UNSPEC;
}

#endif

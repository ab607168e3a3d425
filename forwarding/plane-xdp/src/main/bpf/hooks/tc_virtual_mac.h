/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc_virtual_mac: keeps a host whose daemon is frozen or killed from pulling a VRRP virtual MAC address back from the
 * new master.
 *
 * The kernel of such a former master still has the macvlan device with the virtual MAC, and would keep responding to
 * ARP requests and neighbor solicitations from that address. Each response would make the switch send the VIP's traffic
 * to this host again. The tc entry programs therefore call vmac_filter() for frames that are not addressed to the
 * device itself. The rules are:
 *
 * 1. A running daemon keeps moving a deadline ahead (config.await_sync_from). Until the deadline, nothing is filtered.
 *    A frame from the virtual MAC may then be this host's own, reflected by a switch.
 * 2. After the deadline, a VRRP advert, gratuitous ARP or neighbor advertisement that comes from the device's own MAC
 *    address proves that another router has taken over. The device is then marked as "displaced".
 * 3. On a displaced device, broadcast and multicast ARP and neighbor solicitations are dropped, until a daemon sets a
 *    new deadline.
 */
#ifndef SLUICE_TC_VIRTUAL_MAC_H
#define SLUICE_TC_VIRTUAL_MAC_H

#define PACKET_BROADCAST 1
#define PACKET_MULTICAST 2

#define PROTOCOL_VRRP 112
#define NEIGHBOUR_SOLICITATION 135
#define NEIGHBOUR_ADVERTISEMENT 136
/* The offsets of the sender's and the target's IPv4 address in an ARP frame. The two are equal in a gratuitous ARP. */
#define ARP_SENDER_OFFSET (ETH_HLEN + 14)
#define ARP_TARGET_OFFSET (ETH_HLEN + 24)

/*
 * A SOLICITATION is a frame to which the kernel would respond. A TAKEOVER is a frame that a master sends: a VRRP
 * advert, a gratuitous ARP or a neighbor advertisement.
 */
enum vmac_frame_kind { VMAC_FRAME_OTHER, VMAC_FRAME_SOLICITATION, VMAC_FRAME_TAKEOVER };

/*
 * Returns up to 8 bytes of the frame as one number, without changing their byte order. Returns 0 if the frame is too
 * short.
 */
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
		/* A VRRP advert with AH authentication has AH as its IP protocol. */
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

/*
 * Returns the tc action for a frame that is not addressed to the device, by the rules above. VRRP adverts always pass,
 * because a frozen daemon reads them when it resumes.
 */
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
	/* The mark is derived from the deadline, so a new deadline invalidates it. It is never 0. */
	mark = (__u32)deadline | 1;
	kind = vmac_classify_frame(skb);
	device = TABLE_AT(devices, skb->ifindex);
	if (kind == VMAC_FRAME_OTHER || !device || device->ifindex != skb->ifindex)
		return TC_ACT_UNSPEC;
	/* Compare the frame's source MAC with device->mac, the last six of the eight bytes at device->flags. */
	if (kind == VMAC_FRAME_TAKEOVER &&
	    tc_load_field(skb, ETH_ALEN, ETH_ALEN) == load_u64(&device->flags) >> 16)
		WRITE_IF_CHANGED(device->displaced, mark);
	/* Gratuitous ARP is dropped as well, because with the sysctl accept_local the kernel responds to it. */
	if (kind == VMAC_FRAME_SOLICITATION || skb->protocol == bpf_htons(ETH_P_ARP))
		return READ_ONCE(device->displaced) == mark ? TC_ACT_SHOT : TC_ACT_UNSPEC;
	return TC_ACT_UNSPEC;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc_local: packets that do not come as frames from a network card: by devices without Ethernet (tun,
 * WireGuard, ppp), from programs on this machine to a service, and from NAT servers on this machine.
 *
 * in:       a packet at such a place
 * out:      whether one of its ends is a service or a NAT server
 * maps:     service_table, nat_table, services, pool, reals (read)
 * verdicts: none: such packets go to the full program, all others pass unchanged
 *
 * The full program expects frames, so a packet without a frame header gets one first. The kernel
 * removes it where the packet leaves by such a device, and ignores it where the packet passes.
 */
#ifndef SLUICE_TC_LOCAL_H
#define SLUICE_TC_LOCAL_H

#include "../include/maps.h"
#include "../schedulers/common.h"
#include "../datapath/service/service.h"
#include "../datapath/packet/route.h"

/* The packet's source and destination as keys of services and servers. */
struct endpoint_keys {
	__u64 from;
	__u64 to;
	__u64 server; /* the source as a server of a firewall mark, of any port */
};

struct ipv4_ports {
	struct iphdr ip;
	__u16 port[2];
};

/* Addresses are read in words. */
struct ipv6_ports {
	struct ipv6hdr ip;
	__u8 fragment[8]; /* where there is one */
	__u16 port[2];
} __attribute__((aligned(8)));

/* Results of tc_read_endpoints(). */
#define ENDPOINTS_FOUND 1
#define ENDPOINTS_IN_FIRST_FRAGMENT 2 /* they are in the first fragment, which the full program remembers */

/* Reads them from the packet at this offset; 0: there are none, or they are hard to find. */
static __always_inline int tc_read_endpoints4(struct __sk_buff *skb, __u32 offset,
					      struct endpoint_keys *keys)
{
	struct ipv4_ports h;

	if (bpf_skb_load_bytes(skb, offset, &h, sizeof(h)) || h.ip.ihl != 5 ||
	    !proto_is_balanced(h.ip.protocol))
		return 0;
	if (h.ip.frag_off & bpf_htons(IP_OFFSET_BITS))
		return ENDPOINTS_IN_FIRST_FRAGMENT;
	keys->from = endpoint_key4(h.ip.saddr, h.port[0], h.ip.protocol);
	keys->to = endpoint_key4(h.ip.daddr, h.port[1], h.ip.protocol);
	keys->server = endpoint_key4(h.ip.saddr, 0, 0);
	return ENDPOINTS_FOUND;
}

static __always_inline int tc_read_endpoints6(struct __sk_buff *skb, __u32 offset,
					      struct endpoint_keys *keys)
{
	struct address *from, *to;
	struct ipv6_ports h;
	__u32 next;

	if (bpf_skb_load_bytes(skb, offset, &h, sizeof(h.ip)))
		return 0;
	offset += sizeof(h.ip);
	next = h.ip.nexthdr;
	if (next == IP6_FRAGMENT) {
		if (bpf_skb_load_bytes(skb, offset, &h.fragment, sizeof(h.fragment)))
			return 0;
		if (*(__u16 *)(h.fragment + 2) & bpf_htons(IP6_OFFSET_BITS))
			return ENDPOINTS_IN_FIRST_FRAGMENT;
		offset += sizeof(h.fragment);
		next = h.fragment[0];
	}
	if (!proto_is_balanced(next) || bpf_skb_load_bytes(skb, offset, &h.port, sizeof(h.port)))
		return 0;
	from = addr_from_in6(&h.ip.saddr);
	to = addr_from_in6(&h.ip.daddr);
	keys->from = endpoint_key6(from, h.port[0], next);
	keys->to = endpoint_key6(to, h.port[1], next);
	keys->server = endpoint_key6(from, 0, 0);
	return ENDPOINTS_FOUND;
}

/* A function, so that the verifier reads it once. */
__noinline int tc_read_endpoints(struct __sk_buff *skb, __u32 offset, __u32 family,
				 struct endpoint_keys *keys)
{
	if (!keys)
		return 0;
	return family == FAMILY_IPV6 ? tc_read_endpoints6(skb, offset, keys)
				     : tc_read_endpoints4(skb, offset, keys);
}

/* The packet's family; 0: it is not IP. */
static __always_inline __u32 tc_family(struct __sk_buff *skb)
{
	if (skb->protocol == bpf_htons(ETH_P_IP))
		return FAMILY_IPV4;
	return skb->protocol == bpf_htons(ETH_P_IPV6) ? FAMILY_IPV6 : 0;
}

static __always_inline bool tc_is_nat_reply(struct endpoint_keys *keys)
{
	return config.nat_servers && nat_lookup_real(keys->from);
}

/*
 * Do the servers of this service use NAT? The first one decides. With direct routing and tunnels a server
 * would see its own address as the source.
 */
static __always_inline bool svc_uses_nat(__u32 index)
{
	struct service *service = TABLE_AT(services, index);
	struct real *real;

	if (!service)
		return false;
	index = sched_pool_at(service->ring[service->active_ring & 1].base);
	real = TABLE_AT(reals, index);
	return real && real->method == METHOD_NAT;
}

/* At the loopback: is it a request to such a service, or a reply of a NAT server on this machine? */
static __always_inline bool tc_is_local_nat_traffic(struct endpoint_keys *keys)
{
	__u32 service_idx = svc_lookup(keys->to);

	return service_idx ? svc_uses_nat(service_idx) : tc_is_nat_reply(keys);
}

/* Adds a frame header to a packet without one; 0: there is no room. */
static __always_inline bool tc_add_eth_header(struct __sk_buff *skb)
{
	__u16 type = skb->protocol;

	return !bpf_skb_change_head(skb, sizeof(struct ethhdr), 0) &&
	       !bpf_skb_store_bytes(skb, 12, &type, sizeof(type), 0);
}

/*
 * Lets the packet go on unchanged. One that leaves by a device without Ethernet is redirected to it
 * again, which removes the frame header that we added. A function, so that clang does not choose
 * between two places in the context.
 */
__noinline int tc_pass_unchanged(struct __sk_buff *skb)
{
	if (ctx_is_egress(skb) && skb->cb[0] == CB_EGRESS_NO_ETH)
		return bpf_redirect(skb->ifindex, 0);
	return TC_ACT_UNSPEC;
}

/* Is the frame a reply that we sent to the loopback? */
static __always_inline bool tc_is_looped_back_reply(struct __sk_buff *skb)
{
	__u32 *frame = (void *)(long)skb->data;

	return (void *)(frame + 3) <= (void *)(long)skb->data_end && frame[2] == LOOPBACK_MAC_MARK;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc_ends: packets that do not come as frames from a network card: by devices without Ethernet (tun,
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
#ifndef SLUICE_TC_ENDS_H
#define SLUICE_TC_ENDS_H

#include "../include/maps.h"
#include "../schedulers/pick.h"
#include "../stages/service.h"
#include "../stages/route.h"

/* The packet's source and destination as keys of services and servers. */
struct ends {
	__u64 from;
	__u64 to;
	__u64 server; /* the source as a server of a firewall mark, of any port */
};

struct start4 {
	struct iphdr ip;
	__u16 port[2];
};

/* Addresses are read in words. */
struct start6 {
	struct ipv6hdr ip;
	__u8 fragment[8]; /* where there is one */
	__u16 port[2];
} __attribute__((aligned(8)));

/* Results of read_ends(). */
#define ENDS 1
#define ENDS_EARLIER 2 /* they are in the first fragment, which the full program remembers */

/* Reads them from the packet at this offset; 0: there are none, or they are hard to find. */
static __always_inline int read_ends4(struct __sk_buff *skb, __u32 at, struct ends *e)
{
	struct start4 h;

	if (bpf_skb_load_bytes(skb, at, &h, sizeof(h)) || h.ip.ihl != 5 ||
	    !is_balanced(h.ip.protocol))
		return 0;
	if (h.ip.frag_off & bpf_htons(IP_OFFSET_BITS))
		return ENDS_EARLIER;
	e->from = endpoint_key(h.ip.saddr, h.port[0], h.ip.protocol);
	e->to = endpoint_key(h.ip.daddr, h.port[1], h.ip.protocol);
	e->server = endpoint_key(h.ip.saddr, 0, 0);
	return ENDS;
}

static __always_inline int read_ends6(struct __sk_buff *skb, __u32 at, struct ends *e)
{
	struct address *from, *to;
	struct start6 h;
	__u32 next;

	if (bpf_skb_load_bytes(skb, at, &h, sizeof(h.ip)))
		return 0;
	at += sizeof(h.ip);
	next = h.ip.nexthdr;
	if (next == IP6_FRAGMENT) {
		if (bpf_skb_load_bytes(skb, at, &h.fragment, sizeof(h.fragment)))
			return 0;
		if (*(__u16 *)(h.fragment + 2) & bpf_htons(IP6_OFFSET_BITS))
			return ENDS_EARLIER;
		at += sizeof(h.fragment);
		next = h.fragment[0];
	}
	if (!is_balanced(next) || bpf_skb_load_bytes(skb, at, &h.port, sizeof(h.port)))
		return 0;
	from = address_of(&h.ip.saddr);
	to = address_of(&h.ip.daddr);
	e->from = endpoint_key6(from, h.port[0], next);
	e->to = endpoint_key6(to, h.port[1], next);
	e->server = endpoint_key6(from, 0, 0);
	return ENDS;
}

/* A function, so that the verifier reads it once. */
__noinline int read_ends(struct __sk_buff *skb, __u32 at, __u32 family, struct ends *e)
{
	if (!e)
		return 0;
	return family == FAMILY_IPV6 ? read_ends6(skb, at, e) : read_ends4(skb, at, e);
}

/* The packet's family; 0: it is not IP. */
static __always_inline __u32 family_of(struct __sk_buff *skb)
{
	if (skb->protocol == bpf_htons(ETH_P_IP))
		return FAMILY_IPV4;
	return skb->protocol == bpf_htons(ETH_P_IPV6) ? FAMILY_IPV6 : 0;
}

static __always_inline int is_nat_reply(struct ends *e)
{
	return config.nat && nat_find(e->from);
}

/*
 * Do the servers of this service use NAT? The first one decides. With direct routing and tunnels a server
 * would see its own address as the source.
 */
static __always_inline int is_translated(__u32 number)
{
	struct service *service = AT(services, number);
	struct real *real;

	if (!service)
		return 0;
	number = pool_at(service->ring[service->active & 1].base);
	real = AT(reals, number);
	return real && real->method == METHOD_NAT;
}

/* At the loopback: is it a request to such a service, or a reply of a NAT server on this machine? */
static __always_inline int is_between_ours(struct ends *e)
{
	__u32 service = service_find(e->to);

	return service ? is_translated(service) : is_nat_reply(e);
}

/* Adds a frame header to a packet without one; 0: there is no room. */
static __always_inline int add_frame(struct __sk_buff *skb)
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
__noinline int go_on(struct __sk_buff *skb)
{
	if (hook_leaves(skb) && skb->cb[0] == LEAVES_BARE)
		return bpf_redirect(skb->ifindex, 0);
	return TC_ACT_UNSPEC;
}

/* Is the frame a reply that we sent to the loopback? */
static __always_inline int is_delivered(struct __sk_buff *skb)
{
	__u32 *frame = (void *)(long)skb->data;

	return (void *)(frame + 3) <= (void *)(long)skb->data_end && frame[2] == DELIVERED;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * XDP's changes to a packet's bytes, without help from the kernel: headers in front, ICMP errors in its
 * place, ports and checksums.
 */
#ifndef SLUICE_XDP_WRITE_H
#define SLUICE_XDP_WRITE_H

#include "../stages/icmp_send.h"
#include "../stages/record.h"
#include "../stages/tunnel_error.h"
#include "../stages/tunnel.h"
#include "../stages/udp.h"

/* The outer header of 20, 24, … 52 bytes; the packet behind it has 28 at least. */
static __always_inline int xdp_write_outer(__u32 *to, void *end, struct wrapping *w)
{
	if ((void *)(to + 10) > end)
		return 0;
#pragma unroll
	for (int i = 0; i < 5; i++)
		to[i] = w->header[i];
	if (w->length <= 20)
		return 1;
	if ((void *)to + OUTER_AT_MOST > end)
		return 0;
#pragma unroll
	for (int i = 5; i < OUTER_AT_MOST / 4; i++) {
		if (w->length > i * 4)
			to[i] = w->header[i];
	}
	return 1;
}

/* IP in IP of one family: its header, and in front of it these MACs. 0: there is no room. */
static __always_inline int xdp_wrap_plain(struct xdp_md *ctx, void *ip, struct tunnel *t,
					  const __u32 *macs, __u32 family)
{
	struct plain_outer outer;
	__u32 *to;

	if (!plan_plain(&outer, ip, t, family) ||
	    bpf_xdp_adjust_head(ctx, -(int)PLAIN_BYTES(family)))
		return 0;
	to = (void *)(long)ctx->data;
	if ((void *)to + sizeof(struct ethhdr) + PLAIN_BYTES(family) > (void *)(long)ctx->data_end)
		return 0;
	to[0] = macs[0];
	to[1] = macs[1];
	to[2] = macs[2];
	*(__u16 *)(to + 3) = bpf_htons(family == FAMILY_IPV6 ? ETH_P_IPV6 : ETH_P_IP);
	write_plain((void *)to + sizeof(struct ethhdr), &outer, t, family);
	return 1;
}

/* A header in front of the packet, on its way to this real server; 0: it could not be. */
__noinline int xdp_wrap(struct xdp_md *ctx, __u32 real)
{
	struct tunnel *t = AT(tunnels, real);
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	struct wrapping w = { .real = real };
	__u32 mac[3];

	if (data + sizeof(struct ethhdr) + sizeof(struct iphdr) > end)
		return 0;
	__builtin_memcpy(mac, data, sizeof(mac));
	if (is_plain_tunnel(t, FAMILY_IPV4) && *((__u16 *)data + 6) == bpf_htons(ETH_P_IP))
		return xdp_wrap_plain(ctx, data + sizeof(struct ethhdr), t, mac, FAMILY_IPV4);
	if (!describe(&w, data, end))
		return 0;
	make_outer(&w);
	if (!w.length || bpf_xdp_adjust_head(ctx, -(int)w.length))
		return 0;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	if (!xdp_write_outer(data + sizeof(struct ethhdr), end, &w))
		return 0;
	__builtin_memcpy(data, mac, sizeof(mac));
	*((__u16 *)data + 6) = bpf_htons(w.outer6 ? ETH_P_IPV6 : ETH_P_IP);
	return 1;
}

/* Replaces the packet by an ICMP error about it; 0: none is sent. */
__noinline int xdp_send_error(struct xdp_md *ctx, __u32 verdict, __u32 detail)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	struct icmp_error e = {};
	__s64 surplus = end - data;

	if (!plan_error(&e, data, end, verdict, detail) || !within_rate_limit())
		return 0;
	OPAQUE(surplus); /* else clang subtracts pointers in 32 bits */
	surplus -= sizeof(struct ethhdr) + e.quoted;
	if (surplus < 0 || (surplus && bpf_xdp_adjust_tail(ctx, -surplus)))
		return 0;
	if (bpf_xdp_adjust_head(ctx, -(int)e.headers))
		return 0;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	return write_error(&e, data, end);
}

/*
 * Hands a finished packet to sluice_send, which runs after this program on the same device. surplus: by
 * how much the frame exceeds the MTU. record: the one of due_space() goes with it. The packet has been counted.
 */
__noinline int xdp_hand_up(struct xdp_md *ctx, __u32 surplus, __u32 ifindex, __u32 next, __u32 record)
{
	struct due_records *mine = record ? due_space() : 0;
	__u32 *from = (void *)(long)ctx->data, *to, head[4];
	__s64 bytes = (void *)(long)ctx->data_end - (void *)from;
	struct handover *h;

	OPAQUE(bytes); /* else clang subtracts pointers in 32 bits */
	if ((void *)(from + 4) > (void *)(long)ctx->data_end)
		return XDP_DROP;
	__builtin_memcpy(head, from, sizeof(head));
	if (bpf_xdp_adjust_head(ctx, -(int)(sizeof(*h) + (mine ? sizeof(mine->due) : 0))))
		return XDP_DROP;
	to = (void *)(long)ctx->data;
	h = (void *)to + sizeof(struct ethhdr);
	if ((void *)(h + 1) > (void *)(long)ctx->data_end)
		return XDP_DROP;
	/* It must not look like our own: one whose next hop is known does not. */
	if (next)
		head[0] ^= bpf_htonl(1);
	__builtin_memcpy(to, head, sizeof(head));
	h->nothing = NOTHING;
	h->nothing_inside = NOTHING_INSIDE;
	h->seed[0] = config.seed;
	h->seed[1] = config.seed >> 32;
	h->mtu = surplus ? bytes - surplus : 0;
	h->ifindex = ifindex;
	h->next = next;
	h->record = !!mine;
	if (mine) {
		struct due_record *due = (void *)(h + 1);

		if ((void *)(due + 1) > (void *)CONTEXT_FIELD(ctx, data_end))
			return XDP_DROP;
		*due = mine->due;
	}
	return XDP_PASS;
}

/* Can the driver send the packet back out of the device that it came from? */
static __always_inline int goes_back(struct device *device, __u32 ifindex)
{
	return ifindex == device->ifindex && device->flags & DEVICE_TX;
}

/* The device is the one that the packet came from. */
static __always_inline int xdp_forward(struct device *device, __u32 ifindex)
{
	return goes_back(device, ifindex) ? XDP_TX : bpf_redirect(ifindex, 0);
}

/* Sends the packet, by tc where XDP cannot. */
static __always_inline int xdp_send(struct xdp_md *ctx, struct device *device, __u32 surplus,
				    __u32 ifindex, __u32 next)
{
	if (surplus || next || (!goes_back(device, ifindex) && !hook_sends(ifindex)))
		return xdp_hand_up(ctx, surplus, ifindex, next, 0);
	return xdp_forward(device, ifindex);
}

/* The same for a segment that may need a record, which only tc can send. */
static __always_inline int xdp_send_recorded(struct xdp_md *ctx, struct device *device, __u32 surplus,
					     __u32 ifindex, __u32 next, enum side side)
{
	if (sends_records() && side != SIDE_CLIENT && device->flags & DEVICE_SENDER &&
	    is_record_due(side == SIDE_SERVER))
		return xdp_hand_up(ctx, surplus, ifindex, next, 1);
	return xdp_send(ctx, device, surplus, ifindex, next);
}

/*
 * By how much the frame exceeds the MTU, for xdp_send(); 0: it fits. A tunnel's header may come in front of
 * both.
 */
static __always_inline __u32 surplus_of(struct packet *p)
{
	return p->fragment_bytes ? p->frame_bytes - p->fragment_bytes : 0;
}

/* Turns a router's error about a tunnel's header into one to the client. 0: it is no such error. */
__noinline int xdp_tunnel_error(struct xdp_md *ctx)
{
	struct bpf_fib_lookup *fib = fib_space();
	struct tunnel_error d = {};
	__u16 *type;
	int found;

	if (!fib || !find_tunnel_error(ctx, &d))
		return 0;
	if (bpf_xdp_adjust_head(ctx, d.front))
		return XDP_DROP;
	type = (void *)(long)ctx->data + 12;
	if ((void *)(type + 1) > (void *)(long)ctx->data_end)
		return XDP_DROP;
	*type = bpf_htons(ETH_P_IP);
	if (!xdp_send_error(ctx, d.verdict, d.detail))
		return XDP_DROP;
	found = route_tunnel_error(ctx, fib, ctx->ingress_ifindex);
	if (found == BPF_FIB_LKUP_RET_NO_NEIGH)
		return xdp_hand_up(ctx, 0, fib->ifindex, NEXT_BY_ROUTE, 0);
	if (found != BPF_FIB_LKUP_RET_SUCCESS || !write_fib(ctx, fib))
		return XDP_DROP;
	return hook_sends(fib->ifindex) ? bpf_redirect(fib->ifindex, 0)
					: xdp_hand_up(ctx, 0, fib->ifindex, 0, 0);
}

/* Addressed to the device itself? The device, or 0. */
static __always_inline struct device *own_device(struct xdp_md *ctx, void *data)
{
	__u32 ingress = ctx->ingress_ifindex;
	struct device *device = AT(devices, ingress % DEVICES);

	if (!device || device->ifindex != ingress)
		return 0;
	/* The frame begins with six bytes of it, which stand behind two others here. */
	_Static_assert(__builtin_offsetof(struct device, mac) == 6, "the last six of eight bytes");
	return (word64(data) << 16 ^ word64(&device->flags)) >> 16 ? 0 : device;
}

static __always_inline void xdp_translate_sctp(struct packet *p)
{
	struct sctp_header *sctp = p->l4;

	if ((void *)(sctp + 1) > p->data_end)
		return;
	if (p->nat == NAT_SOURCE)
		sctp->source = p->new_port;
	else
		sctp->destination = p->new_port;
	sctp->checksum = sctp_checksum(p, sctp->checksum);
}

/* Port and checksum above IP. */
static __always_inline void xdp_translate(struct packet *p)
{
	__u32 udp = p->protocol == IPPROTO_UDP;
	__u16 *ports = p->l4;
	__u16 *check = p->l4 + (udp ? 6 : 16);
	__s64 at = p->l4 - p->data;
	__u32 bytes;

	if (p->protocol == IPPROTO_SCTP) {
		xdp_translate_sctp(p);
		return;
	}
	if ((void *)(ports + 2) > p->data_end || (void *)(check + 1) > p->data_end)
		return;
	if (udp && *check == 0) {
		ports[p->nat == NAT_SOURCE ? 0 : 1] = p->new_port;
		bytes = unsummed_bytes(p);
		OPAQUE(at); /* else clang subtracts pointers in 32 bits */
		if (bytes)
			*check = udp_checksum(p->ctx, at, bytes, p->ip->saddr, p->ip->daddr);
		return;
	}
	change_port(p, ports, check);
}

/* --- for fast_path.h --- */

static __always_inline __u32 hook_bytes(struct xdp_md *ctx)
{
	return ctx->data_end - ctx->data;
}

static __always_inline __u32 hook_ingress(struct xdp_md *ctx)
{
	return ctx->ingress_ifindex;
}

/* A frame is one packet, whose checksum is complete. */
static __always_inline __u32 hook_segment(struct xdp_md *ctx)
{
	return 0;
}

static __always_inline int hook_is_checksum_complete(struct packet *p)
{
	return 1;
}

static __always_inline void hook_sum_hops(struct xdp_md *ctx, __u32 family)
{
}

static __always_inline void hook_fast_translate(struct packet *p, int complete)
{
	change_port(p, p->l4, p->l4 + (p->protocol == IPPROTO_UDP ? 6 : 16));
}

/* Both ends have other addresses and ports: corrects the checksum by how much sums have changed. */
static __always_inline void hook_correct_ends(struct packet *p, __u64 addresses, __u64 ports,
					      int complete)
{
	__u16 *check = p->l4 + (p->protocol == IPPROTO_UDP ? 6 : 16);
	__u16 sum = csum_change(*check, addresses + ports);

	*check = p->protocol == IPPROTO_UDP && !sum ? 0xffff : sum;
}

static __always_inline int hook_wrap_plain(struct xdp_md *ctx, void *ip, struct tunnel *t,
					   struct hop *hop, __u32 family)
{
	return xdp_wrap_plain(ctx, ip, t, (const __u32 *)hop, family);
}

static __always_inline int hook_wrap(struct xdp_md *ctx, __u32 real)
{
	return xdp_wrap(ctx, real);
}

static __always_inline int hook_send(struct xdp_md *ctx, __u32 ifindex)
{
	struct device *device = AT(devices, ctx->ingress_ifindex);

	return device ? xdp_forward(device, ifindex) : XDP_DROP;
}

#endif

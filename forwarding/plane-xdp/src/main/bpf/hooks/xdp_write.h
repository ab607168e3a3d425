/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * XDP's changes to a packet's bytes, without help from the kernel: headers in front, ICMP errors in its
 * place, ports and checksums.
 */
#ifndef SLUICE_XDP_WRITE_H
#define SLUICE_XDP_WRITE_H

#include "../datapath/icmp/icmp_send.h"
#include "../datapath/sync/sync_record.h"
#include "../datapath/icmp/tunnel_error.h"
#include "../datapath/packet/encap.h"
#include "../datapath/packet/udp_checksum.h"

/* The outer header of 20, 24, … 52 bytes; the packet behind it has 28 at least. */
static __always_inline bool xdp_write_encap_header(__u32 *to, void *end, struct encap *encap)
{
	if ((void *)(to + 10) > end)
		return false;
#pragma unroll
	for (int i = 0; i < 5; i++)
		to[i] = encap->header[i];
	if (encap->length <= 20)
		return true;
	if ((void *)to + MAX_ENCAP_LEN > end)
		return false;
#pragma unroll
	for (int i = 5; i < MAX_ENCAP_LEN / 4; i++) {
		if (encap->length > i * 4)
			to[i] = encap->header[i];
	}
	return true;
}

/* IP in IP of one family: its header, and in front of it these MACs. 0: there is no room. */
static __always_inline bool xdp_encap_ipip(struct xdp_md *ctx, void *ip, struct tunnel *tunnel,
					   const __u32 *macs, __u32 family)
{
	struct ipip_header outer;
	__u32 *to;

	if (!encap_prepare_ipip(&outer, ip, tunnel, family) ||
	    bpf_xdp_adjust_head(ctx, -(int)IPIP_HEADER_LEN(family)))
		return false;
	to = (void *)(long)ctx->data;
	if ((void *)to + sizeof(struct ethhdr) + IPIP_HEADER_LEN(family) >
	    (void *)(long)ctx->data_end)
		return false;
	to[0] = macs[0];
	to[1] = macs[1];
	to[2] = macs[2];
	*(__u16 *)(to + 3) = bpf_htons(family == FAMILY_IPV6 ? ETH_P_IPV6 : ETH_P_IP);
	encap_write_ipip((void *)to + sizeof(struct ethhdr), &outer, tunnel, family);
	return true;
}

/* A header in front of the packet, on its way to this real server; 0: it could not be. */
__noinline int xdp_encap(struct xdp_md *ctx, __u32 real_idx)
{
	struct tunnel *tunnel = TABLE_AT(tunnels, real_idx);
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	struct encap encap = { .real_idx = real_idx };
	__u32 mac[3];

	if (data + sizeof(struct ethhdr) + sizeof(struct iphdr) > end)
		return 0;
	__builtin_memcpy(mac, data, sizeof(mac));
	if (encap_is_ipip(tunnel, FAMILY_IPV4) && *((__u16 *)data + 6) == bpf_htons(ETH_P_IP))
		return xdp_encap_ipip(ctx, data + sizeof(struct ethhdr), tunnel, mac, FAMILY_IPV4);
	if (!encap_read_inner(&encap, data, end))
		return 0;
	encap_build_header(&encap);
	if (!encap.length || bpf_xdp_adjust_head(ctx, -(int)encap.length))
		return 0;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	if (!xdp_write_encap_header(data + sizeof(struct ethhdr), end, &encap))
		return 0;
	__builtin_memcpy(data, mac, sizeof(mac));
	*((__u16 *)data + 6) = bpf_htons(encap.outer_ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	return 1;
}

/* Replaces the packet by an ICMP error about it; 0: none is sent. */
__noinline int xdp_build_icmp_error(struct xdp_md *ctx, __u32 verdict, __u32 detail)
{
	void *data = (void *)(long)ctx->data;
	void *end = (void *)(long)ctx->data_end;
	struct icmp_error_spec spec = {};
	__s64 excess = end - data;

	if (!icmp_prepare_error(&spec, data, end, verdict, detail) || !icmp_ratelimit_admit())
		return 0;
	OPTIMIZER_HIDE_VAR(excess); /* else clang subtracts pointers in 32 bits */
	excess -= sizeof(struct ethhdr) + spec.quoted_len;
	if (excess < 0 || (excess && bpf_xdp_adjust_tail(ctx, -excess)))
		return 0;
	if (bpf_xdp_adjust_head(ctx, -(int)spec.header_len))
		return 0;
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	return icmp_write_error(&spec, data, end);
}

/*
 * Hands a finished packet to sluice_send, which runs after this program on the same device. excess: by
 * how much the frame exceeds the MTU. with_record: the one of sync_pending_scratch() goes with it. The packet has been counted.
 */
__noinline int xdp_pass_to_tc(struct xdp_md *ctx, __u32 excess, __u32 ifindex, __u32 resolve_idx,
			      __u32 with_record)
{
	struct pending_record_state *state = with_record ? sync_pending_scratch() : NULL;
	__u32 *from = (void *)(long)ctx->data, *to, head[4];
	__s64 bytes = (void *)(long)ctx->data_end - (void *)from;
	struct xdp_to_tc_header *header;

	OPTIMIZER_HIDE_VAR(bytes); /* else clang subtracts pointers in 32 bits */
	if ((void *)(from + 4) > (void *)(long)ctx->data_end)
		return XDP_DROP;
	__builtin_memcpy(head, from, sizeof(head));
	if (bpf_xdp_adjust_head(ctx,
				-(int)(sizeof(*header) + (state ? sizeof(state->pending) : 0))))
		return XDP_DROP;
	to = (void *)(long)ctx->data;
	header = (void *)to + sizeof(struct ethhdr);
	if ((void *)(header + 1) > (void *)(long)ctx->data_end)
		return XDP_DROP;
	/* It must not look like our own: one whose next hop is known does not. */
	if (resolve_idx)
		head[0] ^= bpf_htonl(1);
	__builtin_memcpy(to, head, sizeof(head));
	header->fake_header0 = FAKE_HEADER0;
	header->fake_header1 = FAKE_HEADER1;
	header->seed[0] = config.seed;
	header->seed[1] = config.seed >> 32;
	header->mtu = excess ? bytes - excess : 0;
	header->ifindex = ifindex;
	header->resolve_idx = resolve_idx;
	header->has_record = !!state;
	if (state) {
		struct pending_record *pending = (void *)(header + 1);

		if ((void *)(pending + 1) > (void *)CTX_FIELD(ctx, data_end))
			return XDP_DROP;
		*pending = state->pending;
	}
	return XDP_PASS;
}

/* Can the driver send the packet back out of the device that it came from? */
static __always_inline bool xdp_can_tx(struct device *device, __u32 ifindex)
{
	return ifindex == device->ifindex && device->flags & DEVICE_TX;
}

/* The device is the one that the packet came from. */
static __always_inline int xdp_forward(struct device *device, __u32 ifindex)
{
	return xdp_can_tx(device, ifindex) ? XDP_TX : bpf_redirect(ifindex, 0);
}

/* Sends the packet, by tc where XDP cannot. */
static __always_inline int xdp_send(struct xdp_md *ctx, struct device *device, __u32 excess,
				    __u32 ifindex, __u32 resolve_idx)
{
	if (excess || resolve_idx ||
	    (!xdp_can_tx(device, ifindex) && !ctx_can_redirect_to(ifindex)))
		return xdp_pass_to_tc(ctx, excess, ifindex, resolve_idx, 0);
	return xdp_forward(device, ifindex);
}

/* The same for a segment that may need a record, which only tc can send. */
static __always_inline int xdp_send_with_record(struct xdp_md *ctx, struct device *device,
						__u32 excess, __u32 ifindex, __u32 resolve_idx,
						enum conn_side side)
{
	if (sync_records_enabled() && side != SIDE_CLIENT && device->flags & DEVICE_SENDER &&
	    sync_prepare_record_for_packet(side == SIDE_SERVER))
		return xdp_pass_to_tc(ctx, excess, ifindex, resolve_idx, 1);
	return xdp_send(ctx, device, excess, ifindex, resolve_idx);
}

/*
 * By how much the frame exceeds the MTU, for xdp_send(); 0: it fits. A tunnel's header may come in front of
 * both.
 */
static __always_inline __u32 xdp_excess_bytes(struct packet *pkt)
{
	return pkt->frag_mtu ? pkt->frame_bytes - pkt->frag_mtu : 0;
}

/* Turns a router's error about a tunnel's header into one to the client. 0: it is no such error. */
__noinline int xdp_tunnel_error(struct xdp_md *ctx)
{
	struct bpf_fib_lookup *fib = fib_scratch();
	struct tunnel_error err = {};
	__u16 *type;
	int ret;

	if (!fib || !tunnel_error_parse(ctx, &err))
		return 0;
	if (bpf_xdp_adjust_head(ctx, err.strip_len))
		return XDP_DROP;
	type = (void *)(long)ctx->data + 12;
	if ((void *)(type + 1) > (void *)(long)ctx->data_end)
		return XDP_DROP;
	*type = bpf_htons(ETH_P_IP);
	if (!xdp_build_icmp_error(ctx, err.verdict, err.detail))
		return XDP_DROP;
	ret = tunnel_error_route(ctx, fib, ctx->ingress_ifindex);
	if (ret == BPF_FIB_LKUP_RET_NO_NEIGH)
		return xdp_pass_to_tc(ctx, 0, fib->ifindex, RESOLVE_BY_ROUTE, 0);
	if (ret != BPF_FIB_LKUP_RET_SUCCESS || !fib_write_macs(ctx, fib))
		return XDP_DROP;
	return ctx_can_redirect_to(fib->ifindex) ? bpf_redirect(fib->ifindex, 0)
						 : xdp_pass_to_tc(ctx, 0, fib->ifindex, 0, 0);
}

/* Addressed to the device itself? The device, or 0. */
static __always_inline struct device *xdp_addressed_device(struct xdp_md *ctx, void *data)
{
	__u32 ingress = ctx->ingress_ifindex;
	struct device *device = TABLE_AT(devices, ingress % DEVICES);

	if (!device || device->ifindex != ingress)
		return NULL;
	/* The frame begins with six bytes of it, which stand behind two others here. */
	_Static_assert(__builtin_offsetof(struct device, mac) == 6, "the last six of eight bytes");
	return (load_u64(data) << 16 ^ load_u64(&device->flags)) >> 16 ? NULL : device;
}

static __always_inline void xdp_nat_sctp(struct packet *pkt)
{
	struct sctp_header *sctp = pkt->l4;

	if ((void *)(sctp + 1) > pkt->data_end)
		return;
	if (pkt->nat == NAT_SOURCE)
		sctp->source = pkt->new_port;
	else
		sctp->destination = pkt->new_port;
	sctp->checksum = sctp_update_checksum(pkt, sctp->checksum);
}

/* Port and checksum above IP. */
static __always_inline void xdp_nat_l4(struct packet *pkt)
{
	__u32 udp = pkt->protocol == IPPROTO_UDP;
	__u16 *ports = pkt->l4;
	__u16 *check = pkt->l4 + (udp ? 6 : 16);
	__s64 offset = pkt->l4 - pkt->data;
	__u32 bytes;

	if (pkt->protocol == IPPROTO_SCTP) {
		xdp_nat_sctp(pkt);
		return;
	}
	if ((void *)(ports + 2) > pkt->data_end || (void *)(check + 1) > pkt->data_end)
		return;
	if (udp && *check == 0) {
		ports[pkt->nat == NAT_SOURCE ? 0 : 1] = pkt->new_port;
		bytes = udp_len_without_checksum(pkt);
		OPTIMIZER_HIDE_VAR(offset); /* else clang subtracts pointers in 32 bits */
		if (bytes)
			*check = udp_compute_checksum(pkt->ctx, offset, bytes, pkt->ip->saddr,
						      pkt->ip->daddr);
		return;
	}
	rewrite_port(pkt, ports, check);
}

/* --- for fast_path.h --- */

static __always_inline __u32 ctx_frame_len(struct xdp_md *ctx)
{
	return ctx->data_end - ctx->data;
}

static __always_inline __u32 ctx_ingress_ifindex(struct xdp_md *ctx)
{
	return ctx->ingress_ifindex;
}

/* A frame is one packet, whose checksum is complete. */
static __always_inline __u32 ctx_gso_size(struct xdp_md *ctx)
{
	return 0;
}

static __always_inline int ctx_csum_is_complete(struct packet *pkt)
{
	return 1;
}

static __always_inline void ctx_csum_hop_limit(struct xdp_md *ctx, __u32 family)
{
}

static __always_inline void ctx_nat_l4(struct packet *pkt, int csum_complete)
{
	rewrite_port(pkt, pkt->l4, pkt->l4 + (pkt->protocol == IPPROTO_UDP ? 6 : 16));
}

/* Both ends have other addresses and ports: corrects the checksum by how much sums have changed. */
static __always_inline void ctx_fnat_update_csum(struct packet *pkt, __u64 addr_csum_diff,
						 __u64 port_csum_diff, int csum_complete)
{
	__u16 *check = pkt->l4 + (pkt->protocol == IPPROTO_UDP ? 6 : 16);
	__u16 sum = csum_apply_diff(*check, addr_csum_diff + port_csum_diff);

	*check = pkt->protocol == IPPROTO_UDP && !sum ? 0xffff : sum;
}

static __always_inline bool ctx_encap_ipip(struct xdp_md *ctx, void *ip, struct tunnel *tunnel,
					   struct next_hop *hop, __u32 family)
{
	return xdp_encap_ipip(ctx, ip, tunnel, (const __u32 *)hop, family);
}

static __always_inline bool ctx_encap(struct xdp_md *ctx, __u32 real_idx)
{
	return xdp_encap(ctx, real_idx);
}

static __always_inline int ctx_redirect(struct xdp_md *ctx, __u32 ifindex)
{
	struct device *device = TABLE_AT(devices, ctx->ingress_ifindex);

	return device ? xdp_forward(device, ifindex) : XDP_DROP;
}

#endif

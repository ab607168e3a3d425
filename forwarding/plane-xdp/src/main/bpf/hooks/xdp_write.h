/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * xdp_write: the functions that modify and send a packet at the XDP hook, for both the fast path and the slow path.
 * tc_write.h is the tc counterpart.
 *
 * The shared code in datapath/ decides what happens to a packet and rewrites its IP addresses. The steps that differ
 * between the hooks are here:
 *
 * - rewriting a port and the TCP, UDP or SCTP checksum for NAT (xdp_nat_l4);
 * - adding a tunnel header (xdp_encap);
 * - replacing a packet with an ICMP error (xdp_build_icmp_error, xdp_tunnel_error);
 * - sending the packet (xdp_send), or handing it to tc if XDP cannot send it (xdp_pass_to_tc).
 *
 * At XDP a frame is always a single packet with a complete checksum. These functions therefore write the bytes
 * directly, and need the kernel only to move the start or the end of the frame.
 */
#ifndef SLUICE_XDP_WRITE_H
#define SLUICE_XDP_WRITE_H

#include "../datapath/icmp/icmp_send.h"
#include "../datapath/packet/reset.h"
#include "../datapath/sync/sync_record.h"
#include "../datapath/icmp/tunnel_error.h"
#include "../datapath/packet/encap.h"
#include "../datapath/packet/udp_checksum.h"

/*
 * Copies a prepared tunnel header of 20, 24, ... or 52 bytes to `to`. Returns false if the frame is too short. The
 * bounds checks may reach past the header, because the inner packet that follows it has at least 28 bytes.
 */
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

/*
 * Encapsulates the packet in an IP header of its own family (IPIP), and writes a new Ethernet header with the 12 bytes
 * at `macs`. Returns false on failure, for example if the frame has too little headroom.
 */
static __always_inline bool xdp_encap_ipip(struct xdp_md *ctx, void *ip, struct tunnel *tunnel,
					   const __u32 *macs, __u32 family)
{
	struct ipip_header outer;
	__u32 *to;

	if (!encap_prepare_ipip(&outer, ip, tunnel, family) ||
	    bpf_xdp_adjust_head(ctx, -(int)IPIP_HEADER_LEN(family)))
		return false;
	to = CTX_DATA(ctx);
	if ((void *)to + sizeof(struct ethhdr) + IPIP_HEADER_LEN(family) >
	    CTX_DATA_END(ctx))
		return false;
	to[0] = macs[0];
	to[1] = macs[1];
	to[2] = macs[2];
	*(__u16 *)(to + 3) = bpf_htons(family == FAMILY_IPV6 ? ETH_P_IPV6 : ETH_P_IP);
	encap_write_ipip((void *)to + sizeof(struct ethhdr), &outer, tunnel, family);
	return true;
}

/*
 * Adds the tunnel header (IPIP, GUE or GRE) for this real server between the Ethernet header and the packet. Returns 0
 * on failure.
 */
__noinline int xdp_encap(struct xdp_md *ctx, __u32 real_idx)
{
	struct tunnel *tunnel = TABLE_AT(tunnels, real_idx);
	void *data = CTX_DATA(ctx);
	void *end = CTX_DATA_END(ctx);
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
	data = CTX_DATA(ctx);
	end = CTX_DATA_END(ctx);
	if (!xdp_write_encap_header(data + sizeof(struct ethhdr), end, &encap))
		return 0;
	__builtin_memcpy(data, mac, sizeof(mac));
	*((__u16 *)data + 6) = bpf_htons(encap.outer_ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	return 1;
}

/*
 * Replaces the packet with the ICMP error for this verdict, addressed to the packet's sender. `detail` is the MTU for
 * VERDICT_TOO_BIG. Returns 0 if no error is to be sent, for example because of the rate limit.
 */
__noinline int xdp_build_icmp_error(struct xdp_md *ctx, __u32 verdict, __u32 detail)
{
	void *data = CTX_DATA(ctx);
	void *end = CTX_DATA_END(ctx);
	struct icmp_error_spec spec = {};
	__s64 excess = ptr_distance(data, end);

	if (!icmp_prepare_error(&spec, data, end, verdict, detail) || !icmp_ratelimit_admit())
		return 0;
	excess -= sizeof(struct ethhdr) + spec.quoted_len;
	if (excess < 0 || (excess && bpf_xdp_adjust_tail(ctx, -excess)))
		return 0;
	if (bpf_xdp_adjust_head(ctx, -(int)spec.header_len))
		return 0;
	data = CTX_DATA(ctx);
	end = CTX_DATA_END(ctx);
	return icmp_write_error(&spec, data, end);
}

/*
 * Hands a packet that has been rewritten and counted to the tc program sluice_send(), which runs next on the same
 * device. Inserts a struct xdp_to_tc_header with the instructions after the Ethernet header. Returns XDP_PASS, or
 * XDP_DROP if the header cannot be inserted.
 *
 * - `excess` is the frame's length minus the MTU if tc must fragment the packet, and otherwise 0.
 * - ifindex is the egress device.
 * - resolve_idx is the index of the real server whose next hop the kernel must resolve, or a RESOLVE_ value
 *   (include/xdp_to_tc.h). It is 0 if the frame already has its MAC addresses.
 * - with_record makes tc also send a sync record, the datagram that reports a new connection to the peer directors. The
 *   connection's key in sync_pending_scratch() is then inserted as well.
 */
__noinline int xdp_pass_to_tc(struct xdp_md *ctx, __u32 excess, __u32 ifindex, __u32 resolve_idx,
			      __u32 with_record)
{
	struct pending_record_state *state = with_record ? sync_pending_scratch() : NULL;
	__u32 *from = CTX_DATA(ctx), *to, head[4];
	__s64 bytes = CTX_LINEAR_LEN(ctx);
	struct xdp_to_tc_header *header;

	if ((void *)(from + 4) > CTX_DATA_END(ctx))
		return XDP_DROP;
	__builtin_memcpy(head, from, sizeof(head));
	if (bpf_xdp_adjust_head(ctx,
				-(int)(sizeof(*header) + (state ? sizeof(state->pending) : 0))))
		return XDP_DROP;
	to = CTX_DATA(ctx);
	header = (void *)to + sizeof(struct ethhdr);
	if ((void *)(header + 1) > CTX_DATA_END(ctx))
		return XDP_DROP;
	/*
	 * sluice_send() checks only frames that are addressed to another host. A frame with the next hop's MAC address
	 * already is. An unresolved one still has this device's address, so one bit of that is flipped.
	 */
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

		if ((void *)(pending + 1) > CTX_DATA_END(ctx))
			return XDP_DROP;
		*pending = state->pending;
	}
	return XDP_PASS;
}

/* Returns whether XDP_TX can be used: the packet leaves through its ingress device, and that device has DEVICE_TX. */
static __always_inline bool xdp_can_tx(struct device *device, __u32 ifindex)
{
	return ifindex == device->ifindex && device->flags & DEVICE_TX;
}

/* Returns the XDP action that sends the packet through the device ifindex. `device` is the ingress device. */
static __always_inline int xdp_forward(struct device *device, __u32 ifindex)
{
	return xdp_can_tx(device, ifindex) ? XDP_TX : bpf_redirect(ifindex, 0);
}

/* Replaces a segment with its reset, and returns the XDP action. The segment passes to the kernel if no reset is due. */
static __always_inline int xdp_send_reset(struct xdp_md *ctx, struct device *device)
{
	int length = reset_is_due(ctx);

	if (!length)
		return XDP_PASS;
	if (bpf_xdp_adjust_tail(ctx, length - CTX_LINEAR_LEN(ctx)) || !reset_write(ctx))
		return XDP_DROP;
	return xdp_forward(device, ctx->ingress_ifindex);
}

/*
 * Sends the packet through the device ifindex, and returns the XDP action. Hands the packet to tc if it must be
 * fragmented (`excess`), if its next hop is unresolved (resolve_idx), or if the egress device accepts no frames from
 * XDP.
 */
static __always_inline int xdp_send(struct xdp_md *ctx, struct device *device, __u32 excess,
				    __u32 ifindex, __u32 resolve_idx)
{
	if (excess || resolve_idx ||
	    (!xdp_can_tx(device, ifindex) && !ctx_can_redirect_to(ifindex)))
		return xdp_pass_to_tc(ctx, excess, ifindex, resolve_idx, 0);
	return xdp_forward(device, ifindex);
}

/*
 * Like xdp_send(), but also hands the segment to tc if it needs a sync record, which only tc can send. A client's
 * packet with NAT (SIDE_CLIENT) never needs one, because the record goes with the server's SYN-ACK.
 */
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
 * Returns the frame's length minus the MTU, in bytes, or 0 if the packet needs no fragmentation. xdp_send() takes this
 * difference instead of the MTU because it stays valid when a tunnel header is added: the header increases the frame's
 * length and the permitted length alike.
 */
static __always_inline __u32 xdp_excess_bytes(struct packet *pkt)
{
	return pkt->frag_mtu ? pkt->frame_bytes - pkt->frag_mtu : 0;
}

/*
 * Handles an ICMP error that a router has sent about a tunnel's outer header: turns it into an error about the inner
 * packet, and sends that to the client. Returns the XDP action, or 0 if the packet is not such an error.
 */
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
	type = CTX_DATA(ctx) + 12;
	if ((void *)(type + 1) > CTX_DATA_END(ctx))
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

/*
 * Returns the entry of the ingress device if the frame's destination MAC is that device's address, and NULL otherwise.
 * XDP also sees frames that are meant for other hosts.
 */
static __always_inline struct device *xdp_addressed_device(struct xdp_md *ctx, void *data)
{
	__u32 ingress = ctx->ingress_ifindex;
	struct device *device = TABLE_AT(devices, ingress % DEVICES);

	if (!device || device->ifindex != ingress)
		return NULL;
	/*
	 * Compare the addresses with one 64-bit load each. The MAC is the first six bytes of the frame, and the last
	 * six of the eight bytes at device->flags.
	 */
	_Static_assert(__builtin_offsetof(struct device, mac) == 6, "the last six of eight bytes");
	return (load_u64(data) << 16 ^ load_u64(&device->flags)) >> 16 ? NULL : device;
}

/*
 * The SCTP part of xdp_nat_l4(). SCTP's checksum is a CRC32c that does not cover the IP addresses, so it changes only
 * if the port does.
 */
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

/*
 * Completes a NAT rewrite whose IP address has already been replaced: writes pkt->new_port, and updates the transport
 * checksum for the new address and port. An IPv4 UDP datagram without a checksum gets one.
 */
static __always_inline void xdp_nat_l4(struct packet *pkt)
{
	__u32 udp = pkt->protocol == IPPROTO_UDP;
	__u16 *ports = pkt->l4;
	__u16 *check = pkt->l4 + (udp ? 6 : 16);
	__s64 offset = ptr_distance(pkt->data, pkt->l4);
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
		if (bytes)
			*check = udp_compute_checksum(pkt->ctx, offset, bytes, pkt->ip->saddr,
						      pkt->ip->daddr);
		return;
	}
	rewrite_port(pkt, ports, check);
}

/* --- The ctx_ functions that fast_path.h expects from the hook; tc_write.h describes them --- */

static __always_inline __u32 ctx_frame_len(struct xdp_md *ctx)
{
	return CTX_LINEAR_LEN(ctx);
}

static __always_inline __u32 ctx_ingress_ifindex(struct xdp_md *ctx)
{
	return ctx->ingress_ifindex;
}

/* At XDP a frame is always a single packet with a complete checksum, so this function and the next two are trivial. */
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

/*
 * Updates the transport checksum after full NAT has replaced both addresses and both ports. addr_csum_diff is the
 * change in the pseudo header, and port_csum_diff the change in the transport header.
 */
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

/* Does nothing, because XDP cannot clone a packet. */
static __always_inline void ctx_record_before_rewrite(struct xdp_md *ctx)
{
}

/*
 * Hands a segment that the fast path is about to send through the device ifindex to tc, which sends it together with
 * the record in sync_pending_scratch(). `action` is the fast path's result, and the function returns the final one.
 */
static __always_inline int ctx_record_after_rewrite(struct xdp_md *ctx, __u32 ifindex, int action)
{
	struct device *device = TABLE_AT(devices, CTX_FIELD(ctx, ingress_ifindex));

	if ((action != XDP_TX && action != XDP_REDIRECT) || !device ||
	    !(device->flags & DEVICE_SENDER))
		return action;
	return xdp_pass_to_tc(ctx, 0, ifindex, 0, 1);
}

#endif

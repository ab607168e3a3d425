/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * reset: builds the TCP reset for a segment of a connection that this director does not know or has ended.
 *
 * The host's stack would send the same reset, but only if the firewall lets the segment in. A service needs no rule in
 * the firewall, so the plane cannot rely on that. The hook (hooks/xdp_write.h, hooks/tc_write.h) calls reset_is_due(),
 * trims the frame, and calls reset_write(). The reset leaves through the device on which the segment arrived.
 *
 * in:       a packet with the verdict no_connection
 * out:      the reset, in place of the packet
 * maps:     none
 * verdicts: none; the packet's own verdict is counted
 *
 * Every doubtful segment is left to the stack: one that may belong to a socket of this host, one that the host would
 * route, and one with IP options, extension headers or fragments. A connection that the firewall translates has no
 * socket, and has been given the verdict `tracked` before (conn/kernel_conntrack.h).
 */
#ifndef SLUICE_RESET_H
#define SLUICE_RESET_H

#include "../conn/conn_open.h"
#include "../icmp/icmp_send.h"
#include "rewrite.h"
#include "route.h"

/* The length of a reset's frame: the Ethernet header, and IP and TCP headers without options. */
#define RESET4_FRAME_LEN (14 + 20 + 20)
#define RESET6_FRAME_LEN (14 + 40 + 20)

/*
 * Returns whether a program of this host has the segment's connection. A listener counts only if the segment returns
 * one of its SYN cookies.
 */
static __always_inline bool reset_has_socket(CTX_TYPE *ctx, void *ip, struct tcphdr *tcp, bool ipv6)
{
	/* The addresses end the IP header and the ports begin the TCP header, in the order of the lookup's tuple. */
	__u32 addresses_len = ipv6 ? 32 : 8;
	struct bpf_sock *socket = bpf_skc_lookup_tcp(ctx, (void *)tcp - addresses_len,
						     addresses_len + 4, BPF_F_CURRENT_NETNS, 0);
	bool found;

	if (!socket)
		return false;
	found = socket->state != BPF_TCP_LISTEN ||
		!bpf_tcp_check_syncookie(socket, ip, ipv6 ? 40 : 20, tcp, sizeof(*tcp));
	bpf_sk_release(socket);
	return found;
}

/* Returns whether the segment gets a reset. `spec` has its addresses, and `ipv6` is a compile-time constant. */
static __always_inline bool reset_applies_to(CTX_TYPE *ctx, struct icmp_error_spec *spec, void *ip,
					     struct tcphdr *tcp, bool ipv6)
{
	struct bpf_fib_lookup *fib = fib_scratch();
	int routing;

	/* No service has a client from port 20, which is that of a server's data connections in active FTP. */
	if (!fib || !tcp->ack || tcp->syn || tcp->rst || tcp->source == FTP_DATA_PORT_BE ||
	    reset_has_socket(ctx, ip, tcp, ipv6))
		return false;
	fib->family = ipv6 ? FAMILY_IPV6 : FAMILY_IPV4;
	fib->l4_protocol = IPPROTO_TCP;
	fib->ifindex = CTX_FIELD(ctx, ingress_ifindex);
	/* The IPv4 addresses share the first words of the IPv6 addresses. */
	__builtin_memcpy(fib->ipv6_src, &spec->to, sizeof(fib->ipv6_src));
	__builtin_memcpy(fib->ipv6_dst, &spec->from, sizeof(fib->ipv6_dst));
	routing = bpf_fib_lookup(ctx, fib, sizeof(*fib), 0);
	return routing == BPF_FIB_LKUP_RET_NOT_FWDED || routing == BPF_FIB_LKUP_RET_FWD_DISABLED;
}

/*
 * Returns the length of the reset's frame if the plane must answer this packet with a reset, and otherwise 0. The sender
 * must be one that may get an ICMP error, too.
 */
__noinline int reset_is_due(CTX_TYPE *ctx)
{
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
	struct icmp_error_spec spec = {};
	struct ethhdr *eth = data;
	struct ipv6hdr *ip6 = data + sizeof(*eth);
	struct iphdr *ip = data + sizeof(*eth);

	if (data + RESET4_FRAME_LEN > end ||
	    !icmp_prepare_error(&spec, data, end, VERDICT_NO_CONNECTION, 0))
		return 0;
	if (eth->h_proto == bpf_htons(ETH_P_IPV6)) {
		if (data + RESET6_FRAME_LEN > end || ip6->nexthdr != IPPROTO_TCP)
			return 0;
		return reset_applies_to(ctx, &spec, ip6, (void *)(ip6 + 1), true) ? RESET6_FRAME_LEN
										  : 0;
	}
	if (eth->h_proto != bpf_htons(ETH_P_IP) || ip->ihl != 5 || ip->protocol != IPPROTO_TCP ||
	    ip->frag_off & ~bpf_htons(IP_DF))
		return 0;
	return reset_applies_to(ctx, &spec, ip, (void *)(ip + 1), false) ? RESET4_FRAME_LEN : 0;
}

/* Returns the unfolded sum of the 20 bytes of an IPv4 or TCP header. */
static __always_inline __u64 reset_sum_header(const __u32 *word)
{
	return (__u64)word[0] + word[1] + word[2] + word[3] + word[4];
}

/*
 * Turns the segment's TCP header into that of its reset (RFC 9293, 3.10.7.1). `addresses_sum` is the unfolded sum of
 * both IP addresses.
 */
static __always_inline void reset_write_tcp(struct tcphdr *tcp, __u64 addresses_sum)
{
	*tcp = (struct tcphdr){
		.source = tcp->dest,
		.dest = tcp->source,
		.seq = tcp->ack_seq,
		.doff = sizeof(*tcp) / 4,
		.rst = 1,
	};
	tcp->check = ~csum_fold(addresses_sum + bpf_htons(IPPROTO_TCP + sizeof(*tcp)) +
				reset_sum_header((__u32 *)tcp));
}

/* Turns a frame that has been trimmed to the length from reset_is_due() into the reset. Returns 1, or 0 on failure. */
__noinline int reset_write(CTX_TYPE *ctx)
{
	void *data = CTX_DATA(ctx), *end = CTX_DATA_END(ctx);
	struct icmp_error_spec spec = {};
	struct ipv6hdr *ip6 = data + sizeof(struct ethhdr);
	struct iphdr *ip = data + sizeof(struct ethhdr);

	if (data + RESET4_FRAME_LEN > end ||
	    !icmp_prepare_error(&spec, data, end, VERDICT_NO_CONNECTION, 0))
		return 0;
	__builtin_memcpy(data, spec.mac, sizeof(spec.mac));
	if (spec.ipv6) {
		if (data + RESET6_FRAME_LEN > end)
			return 0;
		icmp_write_ipv6_header(&spec, ip6);
		ip6->payload_len = bpf_htons(sizeof(struct tcphdr));
		ip6->nexthdr = IPPROTO_TCP;
		reset_write_tcp((void *)(ip6 + 1),
				csum_address(&spec.from) + csum_address(&spec.to));
		return 1;
	}
	*ip = (struct iphdr){
		.version = 4,
		.ihl = 5,
		.tot_len = bpf_htons(sizeof(*ip) + sizeof(struct tcphdr)),
		.frag_off = bpf_htons(IP_DF),
		.ttl = 64,
		.protocol = IPPROTO_TCP,
		.saddr = spec.from.word[0],
		.daddr = spec.to.word[0],
	};
	ip->check = ~csum_fold(reset_sum_header((__u32 *)ip));
	reset_write_tcp((void *)(ip + 1), (__u64)ip->saddr + ip->daddr);
	return 1;
}

/* Returns whether a packet with this verdict may need a reset. The stack answers the host's own clients. */
static __always_inline bool reset_may_be_due(CTX_TYPE *ctx, __u32 verdict)
{
	return verdict == VERDICT_NO_CONNECTION && config.features & FEATURE_RESETS &&
	       CTX_FIELD(ctx, ingress_ifindex) != LOOPBACK_IFINDEX;
}

#endif

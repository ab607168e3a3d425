/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * icmp_send: builds the ICMP errors that the data plane itself sends about packets that it cannot forward.
 *
 * As in IPVS, the sender gets "time exceeded" if the TTL ends here, "fragmentation needed" or "packet too big" if the
 * packet exceeds the MTU, and "port unreachable" if the service has no server. With the IPVS setting nat_icmp_send, a
 * NAT server also gets "port unreachable" for a packet that belongs to no connection. The kernel's stack cannot send
 * these errors, because it regards a packet to a VIP as addressed to this host.
 *
 * At the end of the slow path, the XDP or tc hook (hooks/xdp_write.h, hooks/tc_write.h) turns the packet into the error
 * in place. It calls icmp_prepare_error() and icmp_ratelimit_admit(), trims the packet to the part that is quoted,
 * makes space in front, and calls icmp_write_error().
 *
 * in:       the packet; its verdict, which says why it was not forwarded; a detail that depends on the verdict
 * out:      the error, in place of the packet
 * maps:     none but the budget below
 * verdicts: none; the packet's own verdict is counted
 *
 * Three verdicts have a detail:
 * - VERDICT_TOO_BIG: the MTU. The error quotes the packet with its TTL decremented.
 * - VERDICT_UNSOLICITED, for a NAT server's packet without a connection: the server's index. The quoted TTL is
 *   decremented too.
 * - VERDICT_ICMP, for an error that tunnel_error.h relays: the ICMP type | code << 8.
 *
 * The error comes from the address that the packet was sent to, normally the VIP, and leaves through the device on
 * which the packet arrived. As in the kernel, at most MAX_ICMP_ERRORS_PER_SECOND are sent.
 */
#ifndef SLUICE_ICMP_SEND_H
#define SLUICE_ICMP_SEND_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "../packet/ipsec.h"
#include "../packet/parse.h"
#include "../packet/encap.h"

#define MAX_ICMP_ERRORS_PER_SECOND 1000

/* The maximum length of an error, including its IP header (RFC 1812, 4.3.2.3; RFC 4443, 2.4 (c)). */
#define MAX_ICMP4_ERROR_LEN 576
#define MAX_ICMP6_ERROR_LEN 1280
#define ICMP4_HEADERS_LEN (20 + 8)
#define ICMP6_HEADERS_LEN (40 + 8)

/*
 * The state of the rate limit: the current period, and the number of errors sent in it. All programs that are loaded
 * together share one budget. It has no lock, so two CPUs may both send the last error of a period.
 */
struct icmp_budget {
	__u64 second;
	__u64 sent;
};
volatile struct icmp_budget budget SEC(".data.budget");

/* Describes the error to build. icmp_prepare_error() fills it in before the hook resizes the packet. */
struct icmp_error_spec {
	__u8 mac[12]; /* the error's destination and source MAC addresses: those of the packet, swapped */
	struct address from;
	struct address to;
	__u32 type;   /* the ICMP type | code << 8 */
	__u32 value;  /* the second word of the ICMP header: the MTU in network byte order, or 0 */
	__u32 quoted_len; /* bytes of the packet that the error quotes */
	__u32 header_len; /* bytes of the new IP and ICMP headers */
	__u8 tos;
	__u8 ipv6;
};

/*
 * Returns whether the sender of a packet with this verdict gets an ICMP error. VERDICT_TOO_BIG causes one only if
 * `detail` has an MTU.
 */
static __always_inline bool icmp_verdict_needs_error(__u32 verdict, __u32 detail)
{
	if (verdict == VERDICT_TOO_BIG)
		return detail;
	return verdict == VERDICT_TTL_EXPIRED || verdict == VERDICT_NO_SERVER ||
	       (verdict == VERDICT_UNSOLICITED && config.knobs & KNOB_NAT_ICMP_SEND);
}

/* Counts an error, and returns false if the budget is used up. A period is 2^30 ns, which is about one second. */
static __always_inline bool icmp_ratelimit_admit(void)
{
	__u64 second = bpf_ktime_get_ns() >> 30;

	if (READ_ONCE(budget.second) != second) {
		WRITE_ONCE(budget.second, second);
		WRITE_ONCE(budget.sent, 0);
	}
	if (READ_ONCE(budget.sent) >= MAX_ICMP_ERRORS_PER_SECOND)
		return false;
	WRITE_ONCE(budget.sent, READ_ONCE(budget.sent) + 1);
	return true;
}

/*
 * Chooses the error's type | code << 8. VERDICT_ICMP has that value in `detail`. For the other verdicts it is:
 *   error              ICMPv6            ICMPv4
 *   time exceeded      type 3            type 11
 *   too big            type 2            type 3, code 4
 *   port unreachable   type 1, code 4    type 3, code 3
 */
static __always_inline void icmp_set_error_type(struct icmp_error_spec *spec, __u32 verdict,
						__u32 detail)
{
	spec->value = 0;
	if (verdict == VERDICT_TTL_EXPIRED) {
		spec->type = spec->ipv6 ? 3 : 11;
	} else if (verdict == VERDICT_TOO_BIG) {
		spec->type = spec->ipv6 ? 2 : 3 | 4 << 8;
		spec->value = bpf_htonl(detail);
	} else if (verdict == VERDICT_ICMP) {
		spec->type = detail;
	} else {
		spec->type = spec->ipv6 ? 1 | 4 << 8 : 3 | 3 << 8;
	}
}

/*
 * Returns whether the error may be sent. Its destination must be a unicast address to which no IPsec policy may apply,
 * because the error is not encrypted.
 */
static __always_inline bool icmp_may_send_to(struct icmp_error_spec *spec)
{
	__u32 first = bpf_ntohl(spec->to.word[0]) >> 24;

	if (ipsec_may_apply(&spec->to, spec->ipv6 ? FAMILY_IPV6 : FAMILY_IPV4, IPSEC_TO))
		return false;
	/*
	 * `first` is the address's first byte. Reject multicast and unspecified addresses, and IPv4's loopback and
	 * reserved ones.
	 */
	if (spec->ipv6)
		return first != 0xff &&
		       (spec->to.word[0] | spec->to.word[1] | spec->to.word[2] | spec->to.word[3]);
	return first != 0 && first != 127 && first < 224;
}

/* Sets the error's source to the director's own address on the route to this server. */
static __always_inline void icmp_use_local_source(struct icmp_error_spec *spec, __u32 real_idx)
{
	struct tunnel *tunnel = TABLE_AT(tunnels, real_idx);

	if (tunnel)
		spec->from = tunnel->source;
}

/* Fills in `spec` from the packet and its verdict. Returns true, or false if no error may be sent about this packet. */
static __always_inline bool icmp_prepare_error(struct icmp_error_spec *spec, void *data, void *end,
					       __u32 verdict, __u32 detail)
{
	/* The Ethernet header has 14 bytes, an IPv4 header at least 20, and an IPv6 header 40. */
	struct iphdr *ip = data + 14;
	struct ipv6hdr *ip6 = data + 14;
	__u32 bytes, max_len;

	/* While the VIP may be about to move, a client is not refused, so that it tries again. */
	if (data + 14 + 20 > end || (verdict == VERDICT_NO_SERVER && config.knobs & KNOB_AWAITING_SYNC))
		return false;
	__builtin_memcpy(spec->mac, data + 6, 6);
	__builtin_memcpy(spec->mac + 6, data, 6);
	spec->ipv6 = ip->version == 6;
	icmp_set_error_type(spec, verdict, detail);
	if (spec->ipv6) {
		if (data + 14 + 40 > end)
			return false;
		__builtin_memcpy(&spec->from, &ip6->daddr, 16);
		__builtin_memcpy(&spec->to, &ip6->saddr, 16);
		spec->header_len = ICMP6_HEADERS_LEN;
		bytes = 40 + bpf_ntohs(ip6->payload_len);
		max_len = MAX_ICMP6_ERROR_LEN - ICMP6_HEADERS_LEN;
	} else {
		/* No error is sent about a later fragment (RFC 1812, 4.3.2.7). */
		if (ip->frag_off & bpf_htons(IP_OFFSET_BITS))
			return false;
		spec->from.word[0] = ip->daddr;
		spec->to.word[0] = ip->saddr;
		/*
		 * As in the kernel, the error keeps the packet's TOS bits, and gets the precedence "internetwork
		 * control".
		 */
		spec->tos = (ip->tos & 0x1e) | 0xc0;
		spec->header_len = ICMP4_HEADERS_LEN;
		bytes = bpf_ntohs(ip->tot_len);
		max_len = MAX_ICMP4_ERROR_LEN - ICMP4_HEADERS_LEN;
	}
	if (verdict == VERDICT_UNSOLICITED) {
		icmp_use_local_source(spec, detail);
		if (spec->ipv6)
			ip6->hop_limit--;
		else
			ipv4_decrement_ttl(ip);
	}
	spec->quoted_len = bytes < max_len ? bytes : max_len;
	return icmp_may_send_to(spec);
}

/*
 * The maximum length of an ICMP message in 32-bit words, which is 1240 bytes. It bounds the checksum loop for the
 * verifier.
 */
#define MAX_ICMP_WORDS ((MAX_ICMP6_ERROR_LEN - 40) / 4)

/* Returns the unfolded one's complement sum of the bytes from `from` to `end`. */
static __always_inline __u64 csum_range(void *from, void *end)
{
	__u32 *word = from;
	__u8 *rest;
	__u64 sum = 0;

	for (int i = 0; i < MAX_ICMP_WORDS; i++) {
		if ((void *)(word + 1) > end)
			break;
		sum += *word++;
	}
	rest = (__u8 *)word;
	if ((void *)(rest + 1) > end)
		return sum;
	sum += rest[0];
	if ((void *)(rest + 2) > end)
		return sum;
	sum += (__u32)rest[1] << 8;
	if ((void *)(rest + 3) > end)
		return sum;
	return sum + ((__u32)rest[2] << 16);
}

static __always_inline void icmp_write_ipv4_header(struct icmp_error_spec *spec, struct iphdr *ip)
{
	__u32 *word = (__u32 *)ip;
	__u64 sum = 0;

	ip->version = 4;
	ip->ihl = 5;
	ip->tos = spec->tos;
	ip->tot_len = bpf_htons(spec->header_len + spec->quoted_len);
	ip->id = bpf_get_prandom_u32();
	ip->frag_off = 0;
	ip->ttl = 64;
	ip->protocol = IPPROTO_ICMP;
	ip->check = 0;
	ip->saddr = spec->from.word[0];
	ip->daddr = spec->to.word[0];
#pragma unroll
	for (int i = 0; i < 5; i++)
		sum += word[i];
	ip->check = ~csum_fold(sum);
}

static __always_inline void icmp_write_ipv6_header(struct icmp_error_spec *spec, struct ipv6hdr *ip)
{
	*(__u32 *)ip = bpf_htonl(6U << 28);
	ip->payload_len = bpf_htons(8 + spec->quoted_len);
	ip->nexthdr = IPPROTO_ICMPV6;
	ip->hop_limit = 64;
	__builtin_memcpy(&ip->saddr, &spec->from, 16);
	__builtin_memcpy(&ip->daddr, &spec->to, 16);
}

/*
 * Writes the Ethernet, IP and ICMP headers into the space that the hook has made in front of the quoted packet. Returns
 * true, or false if the frame is too short. That cannot happen, but the verifier requires the check.
 */
static __always_inline bool icmp_write_error(struct icmp_error_spec *spec, void *data, void *end)
{
	/* `type` is the EtherType, which ends the 14 bytes of the Ethernet header. */
	__u16 *type = data + 12;
	__u32 *icmp = data + 14 + (spec->ipv6 ? 40 : 20);
	__u64 sum;

	if (data + 14 + ICMP4_HEADERS_LEN > end || (void *)(icmp + 2) > end)
		return false;
	__builtin_memcpy(data, spec->mac, 12);
	if (spec->ipv6) {
		if (data + 14 + ICMP6_HEADERS_LEN > end)
			return false;
		*type = bpf_htons(ETH_P_IPV6);
		icmp_write_ipv6_header(spec, data + 14);
		sum = csum_address(&spec->from) + csum_address(&spec->to) +
		      bpf_htonl(8 + spec->quoted_len) + bpf_htonl(IPPROTO_ICMPV6);
	} else {
		*type = bpf_htons(ETH_P_IP);
		icmp_write_ipv4_header(spec, data + 14);
		sum = 0;
	}
	icmp[0] = spec->type;
	icmp[1] = spec->value;
	sum += csum_range(icmp, end);
	icmp[0] = spec->type | (__u32)(__u16)~csum_fold(sum) << 16;
	return true;
}

#endif

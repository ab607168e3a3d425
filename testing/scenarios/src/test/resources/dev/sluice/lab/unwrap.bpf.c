// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/*
 * The far end of a tunnel, for kernels without the devices: takes the outer header off at the server's
 * tc ingress. IP in IP, GUE (version 0) and GRE, all pairs of families.
 */
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/pkt_cls.h>
#include <linux/udp.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#define GUE_PORT 6080
#define GUE_BYTES 4
#define PROTOCOL_GRE 47

/* Since Linux 6.3; the headers may be older. */
#define DECAP_L3_IPV4 (1ULL << 7)
#define DECAP_L3_IPV6 (1ULL << 8)

static __always_inline int load(struct __sk_buff *skb, __u32 at, void *to, __u32 bytes)
{
	return bpf_skb_load_bytes(skb, at, to, bytes);
}

/* Longer packets are taken for right. */
#define SUMMED_WORDS 700

/* The one's complement sum from there to the end. */
static __noinline __u32 sum_from(struct __sk_buff *skb, __u32 at)
{
	__u32 sum = 0;

	for (int i = 0; i < SUMMED_WORDS && at < skb->len; i++, at += 2) {
		__u8 pair[2] = {};

		if (load(skb, at, pair, 2))
			load(skb, at, pair, 1);
		sum += pair[0] << 8 | pair[1];
	}
	sum = (sum & 0xffff) + (sum >> 16);
	return (sum & 0xffff) + (sum >> 16);
}

/* Where GUE and GRE have a checksum, it is looked at: a wrong one ends the packet. */
SEC("checked")
int check(struct __sk_buff *skb)
{
	int outer6 = skb->protocol == bpf_htons(ETH_P_IPV6);
	__u32 at = sizeof(struct ethhdr) + (outer6 ? sizeof(struct ipv6hdr) : sizeof(struct iphdr));
	__u32 sum, addresses = outer6 ? 32 : 8;
	__u8 protocol;
	__u16 word;

	if (skb->protocol != bpf_htons(ETH_P_IP) && !outer6)
		return TC_ACT_UNSPEC;
	if (load(skb, sizeof(struct ethhdr) + (outer6 ? 6 : 9), &protocol, 1))
		return TC_ACT_UNSPEC;
	if (protocol == PROTOCOL_GRE && !load(skb, at, &word, 2) && word & bpf_htons(0x8000))
		return sum_from(skb, at) == 0xffff ? TC_ACT_UNSPEC : TC_ACT_SHOT;
	if (protocol != IPPROTO_UDP || load(skb, at + 2, &word, 2) || word != bpf_htons(GUE_PORT))
		return TC_ACT_UNSPEC;
	if (load(skb, at + 6, &word, 2) || !word)
		return TC_ACT_UNSPEC;
	/* The pseudo header: the addresses lie right before. */
	sum = sum_from(skb, at - addresses) + IPPROTO_UDP + skb->len - at;
	sum = (sum & 0xffff) + (sum >> 16);
	return sum == 0xffff ? TC_ACT_UNSPEC : TC_ACT_SHOT;
}

SEC("tc")
int unwrap(struct __sk_buff *skb)
{
	int outer6 = skb->protocol == bpf_htons(ETH_P_IPV6);
	__u32 length = outer6 ? sizeof(struct ipv6hdr) : sizeof(struct iphdr);
	__u32 at = sizeof(struct ethhdr);
	__u8 protocol, version;
	__u16 word, type;
	__u64 flags = 0;

	if (!outer6 && skb->protocol != bpf_htons(ETH_P_IP))
		return TC_ACT_UNSPEC;
	if (load(skb, at + (outer6 ? 6 : 9), &protocol, 1))
		return TC_ACT_UNSPEC;
	if (protocol == IPPROTO_UDP) {
		if (load(skb, at + length + 2, &word, 2) || word != bpf_htons(GUE_PORT))
			return TC_ACT_UNSPEC;
		length += sizeof(struct udphdr) + GUE_BYTES;
	} else if (protocol == PROTOCOL_GRE) {
		if (load(skb, at + length, &word, 2))
			return TC_ACT_UNSPEC;
		length += word & bpf_htons(0x8000) ? 8 : 4;
	} else if (protocol != IPPROTO_IPIP && protocol != IPPROTO_IPV6) {
		return TC_ACT_UNSPEC;
	}
	if (load(skb, at + length, &version, 1))
		return TC_ACT_SHOT;
	type = version >> 4 == 6 ? bpf_htons(ETH_P_IPV6) : bpf_htons(ETH_P_IP);
	if (type != skb->protocol)
		flags = outer6 ? DECAP_L3_IPV4 : DECAP_L3_IPV6;
	if (bpf_skb_adjust_room(skb, -(__s32)length, BPF_ADJ_ROOM_MAC, flags))
		return TC_ACT_SHOT;
	if (bpf_skb_store_bytes(skb, 12, &type, sizeof(type), 0))
		return TC_ACT_SHOT;
	return TC_ACT_UNSPEC;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

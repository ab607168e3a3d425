// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/*
 * sluice_tracked: looks a packet up in the kernel's connection tracking (conntrack), for the slow path of both hooks.
 *
 * A firewall rule may use a VIP as the source address of connections that real servers open. The replies in such a
 * connection arrive at the VIP and may resemble a client's new connection, but they must go to the kernel, which undoes
 * the translation. Only conntrack can distinguish them.
 *
 * Before the slow path opens a connection for such a packet, it stores the packet's addresses and ports in a per-CPU
 * struct kernel_ct_query, and tail-calls one of these programs (PROGRAM_KERNEL_CT). The program stores the result in
 * the same struct and tail-calls the slow path, which starts again. datapath/conn/kernel_conntrack.h has the other
 * side.
 *
 * This is a separate object because the lookup functions need Linux 5.18. On older kernels it is not loaded.
 */
#include <linux/bpf.h>
#include <linux/in.h>
#include <linux/pkt_cls.h>
#include <bpf/bpf_helpers.h>

#include "include/hook.h"
#include "datapath/conn/kernel_conntrack.h"

#define IP_CT_DIR_REPLY 1
/* The bits of `status` for a translated source and a translated destination. */
#define IPS_NAT_MASK 0x30

/* libbpf finds the field's offset in the running kernel. */
struct nf_conn {
	unsigned long status;
} __attribute__((preserve_access_index));

/*
 * The options of a conntrack lookup, as the kernel defines them since Linux 5.18. Later kernels also accept a longer
 * form.
 */
struct bpf_ct_opts {
	/* The network namespace; -1 selects that of the packet. */
	__s32 netns_id;
	/* Set by the kernel if the lookup fails. */
	__s32 error;
	/* IPPROTO_TCP or IPPROTO_UDP. */
	__u8 l4proto;
	/* Set by the kernel: the packet's direction in the connection that was found. */
	__u8 dir;
	__u8 reserved[2];
};

extern struct nf_conn *bpf_xdp_ct_lookup(struct xdp_md *ctx, struct bpf_sock_tuple *tuple, __u32 bytes,
					 struct bpf_ct_opts *opts, __u32 opts_bytes) __ksym;
extern struct nf_conn *bpf_skb_ct_lookup(struct __sk_buff *ctx, struct bpf_sock_tuple *tuple,
					 __u32 bytes, struct bpf_ct_opts *opts,
					 __u32 opts_bytes) __ksym;
extern void bpf_ct_release(struct nf_conn *connection) __ksym;

/*
 * Sets query->result if conntrack knows the connection. There is one call per family, because the tuple's length must be
 * a constant.
 */
#define KERNEL_CT_LOOKUP(lookup, ctx, query)                                                    \
	({                                                                                      \
		struct bpf_ct_opts opts_ = { .netns_id = -1, .l4proto = (query)->protocol };    \
		struct nf_conn *ct_;                                                            \
		if ((query)->tuple_len == sizeof((query)->tuple.ipv6))                          \
			ct_ = lookup(ctx, &(query)->tuple, sizeof((query)->tuple.ipv6), &opts_, \
				     sizeof(opts_));                                            \
		else                                                                            \
			ct_ = lookup(ctx, &(query)->tuple, sizeof((query)->tuple.ipv4), &opts_, \
				     sizeof(opts_));                                            \
		if (ct_) {                                                                      \
			(query)->result = opts_.dir == IP_CT_DIR_REPLY ? KERNEL_CT_REPLY : 0;   \
			if (ct_->status & IPS_NAT_MASK && (query)->protocol == IPPROTO_TCP)     \
				(query)->result |= KERNEL_CT_TRANSLATED;                        \
			bpf_ct_release(ct_);                                                    \
		}                                                                               \
	})

/* Returns the slot of the slow path for the query's address family. */
static __always_inline __u32 kernel_ct_next_program(struct kernel_ct_query *query)
{
	return query->tuple_len == sizeof(query->tuple.ipv6) ? PROGRAM_IPV6 : PROGRAM_IPV4;
}

SEC("xdp")
int sluice_tracked_xdp(struct xdp_md *ctx)
{
	struct kernel_ct_query *query = kernel_ct_query_scratch();

	if (!query)
		return XDP_PASS;
	KERNEL_CT_LOOKUP(bpf_xdp_ct_lookup, ctx, query);
	bpf_tail_call(ctx, &families_xdp, kernel_ct_next_program(query));
	return XDP_PASS;
}

SEC("tc")
int sluice_tracked_tc(struct __sk_buff *skb)
{
	struct kernel_ct_query *query = kernel_ct_query_scratch();

	if (!query)
		return TC_ACT_UNSPEC;
	KERNEL_CT_LOOKUP(bpf_skb_ct_lookup, skb, query);
	bpf_tail_call(skb, &families_tc, kernel_ct_next_program(query));
	return TC_ACT_UNSPEC;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

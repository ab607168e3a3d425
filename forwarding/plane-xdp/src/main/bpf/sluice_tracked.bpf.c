// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/* Asks the kernel's conntrack for the programs of both hooks: datapath/conn/kernel_conntrack.h. */
#include <linux/bpf.h>
#include <linux/pkt_cls.h>
#include <bpf/bpf_helpers.h>

#include "include/hook.h"
#include "datapath/conn/kernel_conntrack.h"

#define IP_CT_DIR_REPLY 1

/* libbpf asks that it is a whole type; nobody reads it. */
struct nf_conn {
	unsigned long status;
};

/* As the kernel has it since 5.18; later ones know a longer one, too. */
struct bpf_ct_opts {
	__s32 netns_id;
	__s32 error;
	__u8 l4proto;
	__u8 dir;
	__u8 reserved[2];
};

extern struct nf_conn *bpf_xdp_ct_lookup(struct xdp_md *ctx, struct bpf_sock_tuple *tuple, __u32 bytes,
					 struct bpf_ct_opts *opts, __u32 opts_bytes) __ksym;
extern struct nf_conn *bpf_skb_ct_lookup(struct __sk_buff *ctx, struct bpf_sock_tuple *tuple,
					 __u32 bytes, struct bpf_ct_opts *opts,
					 __u32 opts_bytes) __ksym;
extern void bpf_ct_release(struct nf_conn *connection) __ksym;

/* Is the packet an answer in a connection that the kernel knows? The length is a constant for each family. */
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
			(query)->is_reply = opts_.dir == IP_CT_DIR_REPLY;                       \
			bpf_ct_release(ct_);                                                    \
		}                                                                               \
	})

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

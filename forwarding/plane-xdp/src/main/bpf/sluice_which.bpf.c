// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/*
 * Which server would a packet get, and why? A test-run asks with the packet itself: the stages find its server
 * as they always do, and leave no trace (include/dry_run.h). An object of its own, so that only those who ask have
 * it loaded.
 */
#include "include/dry_run.h"
#include "include/hook.h"

#define CTX_TYPE struct xdp_md

static __always_inline bool ctx_is_egress(struct xdp_md *ctx)
{
	return false;
}

/* A question has no call. */
static __always_inline __u32 ctx_load_bytes(struct xdp_md *ctx, __u32 offset, __u8 *to,
					    __u32 max_len)
{
	asm volatile("" : : "r"(ctx), "r"(offset)); /* else clang passes nothing for them */
	return 0;
}

#include "datapath/packet/pipeline.h"

/* Who has chosen the server. */
enum which_origin {
	CHOSEN_BY_SCHEDULER = 0,
	CHOSEN_BY_CONNECTION = 1,
	CHOSEN_BY_TEMPLATE = 2,
};

/* The answer, in the packet's place; ServerQuestion.java reads it. */
struct which_result {
	__u32 verdict;
	__u32 service_idx;
	__u32 real_idx; /* 0: none */
	__u32 method;
	__u32 origin;
	__u32 state; /* of the connection that it has */
	__u32 age;   /* jiffies since its last packet, or the template's */
};

static __always_inline void which_set_origin(struct which_result *result, enum which_origin origin,
					     struct conn *conn, __u32 meta, __u32 now)
{
	result->origin = origin;
	result->state = conn_state(meta);
	result->age = now - READ_ONCE(conn->last_seen);
}

/* Nothing has changed by the choice, so what led to it is still there. */
static __always_inline void which_explain(struct which_result *result, struct conn_request *req)
{
	struct service *service = persist_service(req);
	struct conn *conn;
	__u32 meta;

	conn = conn_find(TABLE_MAIN, &req->flow, &meta);
	if (!conn && proto_has_states(req->protocol))
		conn = conn_find(TABLE_EMBRYONIC, &req->flow, &meta);
	if (conn && !dry_run_has_deleted() && (meta & REAL_MASK) == result->real_idx &&
	    conn_is_usable(conn, meta, req->event, req->flow.now)) {
		which_set_origin(result, CHOSEN_BY_CONNECTION, conn, meta, req->flow.now);
		return;
	}
	if (!service)
		return;
	persist_template_init(req, service);
	conn = conn_find(TABLE_MAIN, &req->template, &meta);
	if (conn && (meta & REAL_MASK) == result->real_idx &&
	    persist_template_is_valid(result->real_idx, service,
				      req->flow.now - READ_ONCE(conn->last_seen)))
		which_set_origin(result, CHOSEN_BY_TEMPLATE, conn, meta, req->flow.now);
}

/* The device's index is where the sender's MAC would end. */
static __always_inline __u32 which_find_real(struct xdp_md *ctx, struct packet *pkt)
{
	__u32 verdict = parse_packet(pkt);

	if (verdict != VERDICT_CONTINUE)
		return verdict;
	pkt->ingress = load_u32(&pkt->eth->h_source[2]);
	return slow_find_conn(pkt);
}

static __always_inline bool which_is_reachable(struct real *real)
{
	struct next_hop *hop = real_hop(real);

	return hop->flags & (HOP_RESOLVED | HOP_LOCAL) || hop->ifindex;
}

static __always_inline int which_run(struct xdp_md *ctx, __u32 family)
{
	struct conn_request *req = conn_request_scratch();
	struct which_result *to, result = {};
	struct packet pkt;

	pkt.ctx = ctx;
	pkt.data = (void *)(long)ctx->data;
	pkt.data_end = (void *)(long)ctx->data_end;
	OPTIMIZER_HIDE_VAR(pkt.data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(pkt.data_end);
	if (!req || pkt.data + sizeof(*to) > pkt.data_end)
		return XDP_ABORTED;
	pkt.family = family;
	pkt.frame_bytes = pkt.data_end - pkt.data;
	pkt.gso_size = 0;
	pkt.mtu = 0;
	pkt.nat = NAT_NONE;
	pkt_init(&pkt);
	dry_run_set_deleted(0, 0);
	result.verdict = which_find_real(ctx, &pkt);
	result.service_idx = pkt.service_idx;
	result.real_idx = pkt.real_idx;
	if (result.verdict == VERDICT_CONTINUE) {
		result.verdict =
			which_is_reachable(pkt.real) ? VERDICT_FORWARDED : VERDICT_UNRESOLVED;
		result.method = pkt.real->method;
	}
	if (result.real_idx)
		which_explain(&result, req);
	to = (void *)(long)ctx->data;
	if ((void *)(to + 1) > (void *)(long)ctx->data_end)
		return XDP_ABORTED;
	*to = result;
	return XDP_PASS;
}

SEC("xdp")
int sluice_which4(struct xdp_md *ctx)
{
	return which_run(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_which6(struct xdp_md *ctx)
{
	return which_run(ctx, FAMILY_IPV6);
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

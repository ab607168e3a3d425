// SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0)
/*
 * Which server would a packet get, and why? A test-run asks with the packet itself: the stages find its server
 * as they always do, and leave no trace (include/asks.h). An object of its own, so that only those who ask have
 * it loaded.
 */
#include "include/asks.h"
#include "include/hook.h"

#define HOOK_CTX struct xdp_md

static __always_inline int hook_leaves(struct xdp_md *ctx)
{
	return 0;
}

/* A question has no call. */
static __always_inline __u32 hook_read(struct xdp_md *ctx, __u32 at, __u8 *to, __u32 most)
{
	asm volatile("" : : "r"(ctx), "r"(at)); /* else clang passes nothing for them */
	return 0;
}

#include "stages/pipeline.h"

/* Who has chosen the server. */
enum chooser {
	CHOSEN_BY_SCHEDULER = 0,
	CHOSEN_BY_CONNECTION = 1,
	CHOSEN_BY_TEMPLATE = 2,
};

/* The answer, in the packet's place; ServerQuestion.java reads it. */
struct server_answer {
	__u32 verdict;
	__u32 service;
	__u32 real; /* 0: none */
	__u32 method;
	__u32 chooser;
	__u32 state; /* of the connection that it has */
	__u32 age;   /* jiffies since its last packet, or the template's */
};

static __always_inline void chosen_by(struct server_answer *a, enum chooser chooser, struct conn *c,
				      __u32 meta, __u32 now)
{
	a->chooser = chooser;
	a->state = state_of(meta);
	a->age = now - READ(c->seen);
}

/* Nothing has changed by the choice, so what led to it is still there. */
static __always_inline void explain(struct server_answer *a, struct opening *o)
{
	struct service *service = persistent_service(o);
	struct conn *c;
	__u32 meta;

	c = find_conn(MAIN, &o->flow, &meta);
	if (!c && has_states(o->protocol))
		c = find_conn(EMBRYONIC, &o->flow, &meta);
	if (c && !has_ended() && (meta & REAL_MASK) == a->real && is_usable(c, meta, o->event, o->flow.now)) {
		chosen_by(a, CHOSEN_BY_CONNECTION, c, meta, o->flow.now);
		return;
	}
	if (!service)
		return;
	template_of(o, service);
	c = find_conn(MAIN, &o->template, &meta);
	if (c && (meta & REAL_MASK) == a->real &&
	    template_holds(a->real, service, o->flow.now - READ(c->seen)))
		chosen_by(a, CHOSEN_BY_TEMPLATE, c, meta, o->flow.now);
}

/* The device's index is where the sender's MAC would end. */
static __always_inline __u32 answer(struct xdp_md *ctx, struct packet *p)
{
	__u32 verdict = read_headers(p);

	if (verdict != STAGE_OK)
		return verdict;
	p->ingress = word32(&p->eth->h_source[2]);
	return find_owner(p);
}

static __always_inline int is_reachable(struct real *real)
{
	struct hop *hop = hop_of(real);

	return hop->flags & (HOP_RESOLVED | HOP_LOCAL) || hop->ifindex;
}

static __always_inline int which(struct xdp_md *ctx, __u32 family)
{
	struct opening *o = opening_space();
	struct server_answer *to, a = {};
	struct packet p;

	p.ctx = ctx;
	p.data = (void *)(long)ctx->data;
	p.data_end = (void *)(long)ctx->data_end;
	OPAQUE(p.data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(p.data_end);
	if (!o || p.data + sizeof(*to) > p.data_end)
		return XDP_ABORTED;
	p.family = family;
	p.frame_bytes = p.data_end - p.data;
	p.segment = 0;
	p.mtu = 0;
	p.nat = NAT_NONE;
	packet_init(&p);
	set_ended(0, 0);
	a.verdict = answer(ctx, &p);
	a.service = p.service;
	a.real = p.real_number;
	if (a.verdict == STAGE_OK) {
		a.verdict = is_reachable(p.real) ? VERDICT_FORWARDED : VERDICT_UNRESOLVED;
		a.method = p.real->method;
	}
	if (a.real)
		explain(&a, o);
	to = (void *)(long)ctx->data;
	if ((void *)(to + 1) > (void *)(long)ctx->data_end)
		return XDP_ABORTED;
	*to = a;
	return XDP_PASS;
}

SEC("xdp")
int sluice_which4(struct xdp_md *ctx)
{
	return which(ctx, FAMILY_IPV4);
}

SEC("xdp")
int sluice_which6(struct xdp_md *ctx)
{
	return which(ctx, FAMILY_IPV6);
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";

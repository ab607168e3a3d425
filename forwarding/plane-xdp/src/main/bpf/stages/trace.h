/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * trace: records the verdicts of packets that match a filter, for `sluice trace`.
 *
 * in:       the packet at the end of the pipeline, its verdict
 * out:      a record in `sights`
 * maps:     watches (read; counts up), sights (write), services (read)
 * verdicts: none
 *
 * trace_frame() copies the frame before any stage changes it, for `sluice trace --pcap`.
 * trace() describes the packet before the hook rewrites it; trace_end() writes the record once the hook
 * knows the verdict, as a reply may have no route.
 *
 * Without FEATURE_TRACE this costs a comparison each, in the full program only.
 */
#ifndef SLUICE_TRACE_H
#define SLUICE_TRACE_H

#include "../include/cursor.h"
#include "../include/maps.h"
#include "nat_service.h"

/* 0 -> the record that is being written; a processor has one packet at a time. */
PERCPU_MAP(trace_records, struct trace_draft, 1);

static __always_inline int matches_filter(const struct address *a, const struct trace_filter *w)
{
	return !(((a->word[0] ^ w->address.word[0]) & w->mask.word[0]) |
		 ((a->word[1] ^ w->address.word[1]) & w->mask.word[1]) |
		 ((a->word[2] ^ w->address.word[2]) & w->mask.word[2]) |
		 ((a->word[3] ^ w->address.word[3]) & w->mask.word[3]));
}

/*
 * Stores this processor's record if the filter matches: one end has the address, and one end the port. It looks the
 * record up itself, as Linux 6.1 takes no argument of a global function for a map's new value.
 */
__noinline int store_trace_record(void)
{
	__u32 first = 0, number, slot;
	struct trace_filter *w = bpf_map_lookup_elem(&watches, &first);
	struct trace_record *s = bpf_map_lookup_elem(&trace_records, &first), *to;

	if (!s || !w || (w->family && w->family != s->family))
		return 0;
	if (!matches_filter(&s->source, w) && !matches_filter(&s->destination, w))
		return 0;
	if (w->port && w->port != s->source_port && w->port != s->destination_port)
		return 0;
	number = __sync_fetch_and_add(&w->seen, 1);
	slot = number % TRACE_RECORDS;
	to = bpf_map_lookup_elem(&sights, &slot);
	if (!to)
		return 0;
	s->nanos = bpf_ktime_get_ns();
	/* The slot has no number while it is written. Atomics, as they also order the copy between them. */
	__sync_lock_test_and_set(&to->number, 0);
	bpf_map_update_elem(&sights, &slot, s, BPF_ANY);
	__sync_lock_test_and_set(&to->number, number + 1);
	return 1;
}

#ifdef HOOK_FRAME_BYTES
/* A function of its own, so that the full programs' stack stays as it is. */
__noinline int copy_frame(HOOK_CTX *ctx)
{
	__u32 first = 0;
	struct trace_filter *w = bpf_map_lookup_elem(&watches, &first);
	struct trace_record *s = bpf_map_lookup_elem(&trace_records, &first);

	if (!w || !s)
		return 0;
	s->moved = 0;
	s->frame_bytes = HOOK_FRAME_BYTES(ctx);
	s->captured = w->frames ? hook_read(ctx, 0, s->frame, TRACE_FRAME) : 0;
	return 1;
}

static __always_inline void trace_frame(HOOK_CTX *ctx)
{
	if (config.features & FEATURE_TRACE)
		copy_frame(ctx);
}
#endif

/* The packet is a SYN that goes to another server than before. */
static __always_inline void trace_move(void)
{
	__u32 first = 0;
	struct trace_record *s = bpf_map_lookup_elem(&trace_records, &first);

	if (s)
		WRITE(s->moved, 1);
}

/* Describes the packet for trace_end(). */
static __always_inline void trace(struct packet *p)
{
	struct nat_lookup *a = nat_lookup_space();
	struct service *service;
	struct trace_record *s;
	__u32 number = 0;

	if (!(config.features & FEATURE_TRACE))
		return;
	s = bpf_map_lookup_elem(&trace_records, &number);
	if (!s)
		return;
	__builtin_memset(s, 0, __builtin_offsetof(struct trace_record, moved));
	if (is_ipv6(p)) {
		s->source = *address_of(&p->ip6->saddr);
		s->destination = *address_of(&p->ip6->daddr);
	} else {
		s->source.word[0] = p->ip->saddr;
		s->destination.word[0] = p->ip->daddr;
	}
	number = p->service;
	service = AT(services, number);
	/* NAT has written the server's already. */
	if (service && p->nat == NAT_DESTINATION)
		s->destination = service->mark && a ? a->vip.address : service->address;
	s->service = number;
	s->real = p->real_number;
	s->ifindex = p->ingress;
	s->bytes = p->ip_bytes;
	s->source_port = p->source_port;
	s->destination_port = p->destination_port;
	s->protocol = p->protocol;
	s->family = p->family; /* marks the record as begun */
}

/* Completes the record, if there is one. */
static __always_inline void trace_end(__u32 verdict)
{
	__u32 first = 0;
	struct trace_record *s;

	if (!(config.features & FEATURE_TRACE))
		return;
	s = bpf_map_lookup_elem(&trace_records, &first);
	if (!s || !s->family)
		return;
	s->verdict = verdict;
	store_trace_record();
	s->family = 0;
}

/* The packet's verdict is final. */
static __always_inline void conclude(__u32 verdict)
{
	trace_end(verdict);
	count(verdict);
}

#endif

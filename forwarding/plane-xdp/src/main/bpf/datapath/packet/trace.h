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
 * trace_packet() describes the packet before the hook rewrites it; trace_end() writes the record once the hook
 * knows the verdict, as a reply may have no route.
 *
 * Without FEATURE_TRACE this costs a comparison each, in the full program only.
 */
#ifndef SLUICE_TRACE_H
#define SLUICE_TRACE_H

#include "../../include/packet.h"
#include "../../include/maps.h"
#include "../nat/nat_vip.h"

/* 0 -> the record that is being written; a processor has one packet at a time. */
PERCPU_MAP(trace_records, struct trace_buffer, 1);

static __always_inline bool trace_address_matches(const struct address *a,
						  const struct trace_filter *filter)
{
	return !(((a->word[0] ^ filter->address.word[0]) & filter->mask.word[0]) |
		 ((a->word[1] ^ filter->address.word[1]) & filter->mask.word[1]) |
		 ((a->word[2] ^ filter->address.word[2]) & filter->mask.word[2]) |
		 ((a->word[3] ^ filter->address.word[3]) & filter->mask.word[3]));
}

/*
 * Stores this processor's record if the filter matches: one end has the address, and one end the port. It looks the
 * record up itself, as Linux 6.1 takes no argument of a global function for a map's new value.
 */
__noinline int trace_store_record(void)
{
	__u32 zero = 0, sequence, slot;
	struct trace_filter *filter = bpf_map_lookup_elem(&watches, &zero);
	struct trace_record *record = bpf_map_lookup_elem(&trace_records, &zero), *to;

	if (!record || !filter || (filter->family && filter->family != record->family))
		return 0;
	if (!trace_address_matches(&record->source, filter) &&
	    !trace_address_matches(&record->destination, filter))
		return 0;
	if (filter->port && filter->port != record->source_port &&
	    filter->port != record->destination_port)
		return 0;
	sequence = __sync_fetch_and_add(&filter->match_count, 1);
	slot = sequence % TRACE_RECORDS;
	to = bpf_map_lookup_elem(&sights, &slot);
	if (!to)
		return 0;
	record->nanos = bpf_ktime_get_ns();
	/* The slot has no number while it is written. Atomics, as they also order the copy between them. */
	__sync_lock_test_and_set(&to->sequence, 0);
	bpf_map_update_elem(&sights, &slot, record, BPF_ANY);
	__sync_lock_test_and_set(&to->sequence, sequence + 1);
	return 1;
}

#ifdef CTX_FRAME_LEN
/* A function of its own, so that the full programs' stack stays as it is. */
__noinline int trace_copy_frame(CTX_TYPE *ctx)
{
	__u32 zero = 0;
	struct trace_filter *filter = bpf_map_lookup_elem(&watches, &zero);
	struct trace_record *record = bpf_map_lookup_elem(&trace_records, &zero);

	if (!filter || !record)
		return 0;
	record->redispatched = 0;
	record->frame_bytes = CTX_FRAME_LEN(ctx);
	record->captured =
		filter->capture_frames ? ctx_load_bytes(ctx, 0, record->frame, TRACE_FRAME) : 0;
	return 1;
}

static __always_inline void trace_frame(CTX_TYPE *ctx)
{
	if (config.features & FEATURE_TRACE)
		trace_copy_frame(ctx);
}
#endif

/* The packet is a SYN that goes to another server than before. */
static __always_inline void trace_mark_redispatched(void)
{
	__u32 zero = 0;
	struct trace_record *record = bpf_map_lookup_elem(&trace_records, &zero);

	if (record)
		WRITE_ONCE(record->redispatched, 1);
}

/* Describes the packet for trace_end(). */
static __always_inline void trace_packet(struct packet *pkt)
{
	struct nat_lookup *nat = nat_lookup_scratch();
	struct service *service;
	struct trace_record *record;
	__u32 index = 0;

	if (!(config.features & FEATURE_TRACE))
		return;
	record = bpf_map_lookup_elem(&trace_records, &index);
	if (!record)
		return;
	__builtin_memset(record, 0, __builtin_offsetof(struct trace_record, redispatched));
	if (pkt_is_ipv6(pkt)) {
		record->source = *addr_from_in6(&pkt->ip6->saddr);
		record->destination = *addr_from_in6(&pkt->ip6->daddr);
	} else {
		record->source.word[0] = pkt->ip->saddr;
		record->destination.word[0] = pkt->ip->daddr;
	}
	index = pkt->service_idx;
	service = TABLE_AT(services, index);
	/* NAT has written the server's already. */
	if (service && pkt->nat == NAT_DESTINATION)
		record->destination = service->mark && nat ? nat->vip.address : service->address;
	record->service_idx = index;
	record->real_idx = pkt->real_idx;
	record->ifindex = pkt->ingress;
	record->bytes = pkt->ip_bytes;
	record->source_port = pkt->source_port;
	record->destination_port = pkt->destination_port;
	record->protocol = pkt->protocol;
	record->family = pkt->family; /* marks the record as begun */
}

/* Completes the record, if there is one. */
static __always_inline void trace_end(__u32 verdict)
{
	__u32 zero = 0;
	struct trace_record *record;

	if (!(config.features & FEATURE_TRACE))
		return;
	record = bpf_map_lookup_elem(&trace_records, &zero);
	if (!record || !record->family)
		return;
	record->verdict = verdict;
	trace_store_record();
	record->family = 0;
}

/* The packet's verdict is final. */
static __always_inline void pkt_finish(__u32 verdict)
{
	trace_end(verdict);
	stats_count(verdict);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* The PROXY protocol at tc: the last program of what gets a header. */
#ifndef SLUICE_TC_TELL_H
#define SLUICE_TC_TELL_H

#include "tc_burst.h"
#include "tc_full_nat.h"

/*
 * Makes room for the header behind the headers, at `at`. The data move and not the headers, as the device may have to
 * finish the checksum, and knows where the segment began.
 */
__noinline int tc_move_data(struct __sk_buff *skb, __u32 at, __u32 bytes, __u32 by)
{
	struct burst *b = burst_space();
	__u64 length = length_within(bytes, DATA_SPACE);

	/* Longer first: a sum over the whole packet (CHECKSUM_COMPLETE) is void by that. */
	if (!b || (!skb->gso_size && bpf_skb_change_tail(skb, skb->len + 1, 0)))
		return 0;
	if (length && bpf_skb_load_bytes(skb, at, b->shifted, length))
		return 0;
	if (bpf_skb_change_tail(skb, at + by + bytes, 0))
		return 0;
	return !length || !bpf_skb_store_bytes(skb, at + by, b->shifted, length, 0);
}

/* 0: there is no room. */
static __always_inline int tc_put_header(struct __sk_buff *skb, struct outgoing *o, struct client_header *h,
					 __u32 alone)
{
	__u32 check = place_of_checksum(o);
	__u64 udp = o->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0, length;

	if (!change_headers(skb, o, alone) ||
	    !tc_move_data(skb, h->at, h->data, h->length))
		return 0;
	bpf_l4_csum_replace(skb, check, 0, h->longer, BPF_F_PSEUDO_HDR | udp);
	bpf_l4_csum_replace(skb, check, 0, h->change, udp);
	length = length_within(h->length, HEADER_SPACE);
	return !length || !bpf_skb_store_bytes(skb, h->at, h->bytes, length, 0);
}

static __always_inline int tc_drop_untold(struct outgoing *o)
{
	count_event(EVENT_UNTOLD);
	return tc_drop_request(o, VERDICT_TOO_BIG);
}

SEC("tc")
int sluice_tc_tell(struct __sk_buff *skb)
{
	struct client_header *h = header_space();
	struct outgoing *o = outgoing_space();
	__u32 divided = skb->gso_size, alone;

	OPAQUE(divided); /* else clang keeps a pointer to it, which kernels refuse */
	if (!o || !h)
		return TC_ACT_SHOT;
	if (!prepare_header(o, h))
		return tc_drop_request(o, VERDICT_BROKEN);
	alone = divided || o->tells == TELLS_BARE || o->ip_bytes - o->headers >= DATA_SPACE;
	if (is_in_fragments(skb, o) || (alone && !divided && o->protocol == IPPROTO_UDP))
		return tc_drop_untold(o);
	tc_correct(skb, o->l4, make_room_for_toa(skb, o));
	if (divided && (o->protocol == IPPROTO_UDP || o->tells == TELLS_TOA)) {
		struct departure d = departure_of(o, fragment_size(o, o->headers + divided));

		if (!tc_save_burst(skb, &d) || !tc_put_header(skb, o, h, 1))
			return tc_drop_untold(o);
		count_outgoing(o, VERDICT_FORWARDED);
		return tc_send_burst(skb, &d, skb->len);
	}
	/* Many segments in one frame cannot be moved; they go behind a header that was probably received. */
	if (divided && o->tells != TELLS_BARE && was_sent(o) && !o->next)
		bpf_clone_redirect(skb, o->ifindex, 0);
	if (!tc_put_header(skb, o, h, alone))
		return tc_drop_untold(o);
	note_sent(o);
	count_outgoing(o, VERDICT_FORWARDED);
	return tc_send_request(skb, o, alone ? 0 : fragment_size(o, o->ip_bytes));
}

#endif

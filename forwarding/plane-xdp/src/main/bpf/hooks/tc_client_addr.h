/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* The PROXY protocol at tc: the last program of what gets a header. */
#ifndef SLUICE_TC_CLIENT_ADDR_H
#define SLUICE_TC_CLIENT_ADDR_H

#include "tc_gso.h"
#include "tc_fnat.h"

/*
 * Makes room for the header behind the headers, at `offset`. The data move and not the headers, as the device may have to
 * finish the checksum, and knows where the segment began.
 */
__noinline int tc_move_payload(struct __sk_buff *skb, __u32 offset, __u32 bytes, __u32 gap)
{
	struct gso_state *gso = gso_scratch();
	__u64 length = verifier_bound_length(bytes, MAX_GSO_SEGMENT_BYTES);

	/* Longer first: a sum over the whole packet (CHECKSUM_COMPLETE) is void by that. */
	if (!gso || (!skb->gso_size && bpf_skb_change_tail(skb, skb->len + 1, 0)))
		return 0;
	if (length && bpf_skb_load_bytes(skb, offset, gso->move_buffer, length))
		return 0;
	if (bpf_skb_change_tail(skb, offset + gap + bytes, 0))
		return 0;
	return !length || !bpf_skb_store_bytes(skb, offset + gap, gso->move_buffer, length, 0);
}

/* 0: there is no room. */
static __always_inline bool tc_insert_client_addr(struct __sk_buff *skb, struct fnat_request *fnat,
						  struct client_addr_header *header,
						  __u32 without_payload)
{
	__u32 check = fnat_csum_offset(fnat);
	__u64 udp = fnat->protocol == IPPROTO_UDP ? BPF_F_MARK_MANGLED_0 : 0, length;

	if (!client_addr_patch_headers(skb, fnat, without_payload) ||
	    !tc_move_payload(skb, header->offset, header->payload_len, header->length))
		return false;
	bpf_l4_csum_replace(skb, check, 0, header->length_csum_diff, BPF_F_PSEUDO_HDR | udp);
	bpf_l4_csum_replace(skb, check, 0, header->csum_diff, udp);
	length = verifier_bound_length(header->length, CLIENT_ADDR_BUFFER_SIZE);
	return !length || !bpf_skb_store_bytes(skb, header->offset, header->bytes, length, 0);
}

static __always_inline int tc_drop_without_client_addr(struct fnat_request *fnat)
{
	stats_count_event(EVENT_UNTOLD);
	return tc_fnat_drop(fnat, VERDICT_TOO_BIG);
}

SEC("tc")
int sluice_tc_tell(struct __sk_buff *skb)
{
	struct client_addr_header *header = client_addr_header_scratch();
	struct fnat_request *fnat = fnat_request_scratch();
	__u32 gso_size = skb->gso_size, without_payload;

	OPTIMIZER_HIDE_VAR(gso_size); /* else clang keeps a pointer to it, which kernels refuse */
	if (!fnat || !header)
		return TC_ACT_SHOT;
	if (!client_addr_prepare_header(fnat, header))
		return tc_fnat_drop(fnat, VERDICT_BROKEN);
	without_payload = gso_size || fnat->addr_method == CLIENT_ADDR_STRIP_PAYLOAD ||
			  fnat->ip_bytes - fnat->header_len >= MAX_GSO_SEGMENT_BYTES;
	if (fnat_is_fragmented(skb, fnat) ||
	    (without_payload && !gso_size && fnat->protocol == IPPROTO_UDP))
		return tc_drop_without_client_addr(fnat);
	tc_update_tcp_csum(skb, fnat->l4, client_addr_fit_toa(skb, fnat));
	if (gso_size && (fnat->protocol == IPPROTO_UDP || fnat->addr_method == CLIENT_ADDR_TOA)) {
		struct tx_params tx = tc_fnat_tx_params(
			fnat, client_addr_frag_mtu(fnat, fnat->header_len + gso_size));

		if (!tc_gso_save(skb, &tx) || !tc_insert_client_addr(skb, fnat, header, 1))
			return tc_drop_without_client_addr(fnat);
		fnat_finish_request(fnat, VERDICT_FORWARDED);
		return tc_gso_send(skb, &tx, skb->len);
	}
	/* Many segments in one frame cannot be moved; they go behind a header that was probably received. */
	if (gso_size && fnat->addr_method != CLIENT_ADDR_STRIP_PAYLOAD &&
	    client_addr_was_sent(fnat) && !fnat->resolve_idx)
		bpf_clone_redirect(skb, fnat->ifindex, 0);
	if (!tc_insert_client_addr(skb, fnat, header, without_payload))
		return tc_drop_without_client_addr(fnat);
	client_addr_on_sent(fnat);
	fnat_finish_request(fnat, VERDICT_FORWARDED);
	return tc_fnat_send(skb, fnat,
			    without_payload ? 0 : client_addr_frag_mtu(fnat, fnat->ip_bytes));
}

#endif

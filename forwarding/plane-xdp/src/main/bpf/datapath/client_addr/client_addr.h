/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_addr: servers with full NAT learn who their client is, by the PROXY protocol or a TCP option (TOA).
 *
 * in:       a connection's SYN; later segments, as they go to the server
 * out:      the header in front of the client's first byte, with the segment's lengths, numbers and sums
 * maps:     those of client_addr_header; sources, local_ports (read, write); those of nat_vip
 * verdicts: none
 *
 * The client's numbers are higher for the server by the header's length, from its first byte on. Until the server
 * has acknowledged all of the header, each segment that begins there carries it (client_addr_filter.h).
 * A frame that the device is to divide
 * gives up its own data for it: the client repeats them. Clients keep to an MTU that leaves room for the header
 * (ServerForwarding.java).
 *
 * TOA is an option of each segment until the server shows that it has a socket.
 *
 * Where the stream begins and what has arrived is taken from the server's packets alone: a client may send any numbers.
 */
#ifndef SLUICE_CLIENT_ADDR_H
#define SLUICE_CLIENT_ADDR_H

#include "client_addr_header.h"
#include "../packet/headers.h"
#include "../fnat/xlat.h"
#include "server_cookie.h"

/* Does the client say itself for whom it asks? */
__noinline int client_addr_is_trusted(struct fnat_request *fnat)
{
	struct access_key key = {};
	struct local_port *lport;
	__u32 *allowed;

	if (!fnat)
		return 0;
	lport = TABLE_AT(local_ports, fnat->lport_slot);
	if (!lport)
		return 0;
	key.service_idx = TRUSTED_LISTS + fnat->flow.service_idx;
	key.bits = 32 + (fnat->flow.family == FAMILY_IPV6 ? 128 : 32);
	__builtin_memcpy(key.address, &lport->client, sizeof(key.address));
	allowed = bpf_map_lookup_elem(&access, &key);
	return allowed && *allowed;
}

/*
 * A connection begins: its numbers make room for the header. Each datagram has one of its own, which only version 2
 * knows.
 */
__noinline int client_addr_begin(struct fnat_request *fnat)
{
	struct local_port *lport;
	struct fnat_source *source;
	__u32 addr_method, length;

	if (!fnat)
		return 0;
	fnat->addr_method = CLIENT_ADDR_NONE;
	lport = TABLE_AT(local_ports, fnat->lport_slot);
	source = TABLE_AT(sources, fnat->real_idx);
	if (!lport || !source || !fnat->l4 || !(fnat->addr_flags & LPORT_SLOW_PATH))
		return 0;
	addr_method = READ_ONCE(source->addr_method);
	if (addr_method == CLIENT_ADDR_AS_SOURCE)
		addr_method = CLIENT_ADDR_NONE;
	if (fnat->protocol == IPPROTO_UDP && addr_method >= CLIENT_ADDR_PROXY_V1 &&
	    !client_addr_is_trusted(fnat))
		fnat->addr_method = CLIENT_ADDR_PROXY_V2;
	if (fnat->protocol != IPPROTO_TCP)
		return 0;
	/*
	 * A new port is prepared whatever its first packet is: the server may still have a half-open connection there.
	 * On another one, a SYN may be a stray one, so a header stays in its place until the server accepts the SYN.
	 * Nor may it change the number that the SYN proxy waits for.
	 */
	if (delivery_state(lport) != DELIVERY_NEW &&
	    (fnat->event != EV_SYN || lport->header_len ||
	     synproxy_get_state(synproxy_port_of(lport)) == SYNPROXY_WAITING))
		return 0;
	if (addr_method >= CLIENT_ADDR_PROXY_V1 && client_addr_is_trusted(fnat))
		addr_method = CLIENT_ADDR_NONE;
	length = addr_method >= CLIENT_ADDR_PROXY_V1 ? client_addr_build_header(fnat, addr_method)
						     : 0;
	delivery_begin(lport, addr_method, length, fnat->seq + 1);
	return length;
}

/* By how much this packet's sequence number is higher for the server. */
static __always_inline __u32 client_addr_seq_delta(struct local_port *lport,
						   struct fnat_request *fnat)
{
	/* A reset has to meet the number that the server expects; it may be about a connection before this one. */
	bool before_header =
		fnat->event == EV_SYN || (fnat->event == EV_RST && !delivery_is_sent(lport) &&
					  fnat->seq == lport->first_seq);

	return before_header ? lport->seq_delta - lport->header_len : lport->seq_delta;
}

/* So many bytes less may be in the client's segments. */
static __always_inline __u32 client_addr_reserve(struct local_port *lport)
{
	struct fnat_source *source = TABLE_AT(sources, lport->real_idx);

	return delivery_method(lport) && source ? source->header_reserve : 0;
}

/* What the server's packet says that it has received: the client's address, or not even the header's beginning. */
static __always_inline void client_addr_on_reply(struct local_port *lport, struct tcp_adjust *adj,
						 struct parsed_headers *hdrs)
{
	if (hdrs->is_syn_ack && hdrs->event == EV_SYN)
		delivery_confirm_first_seq(lport, adj->ack_seq);
	if (delivery_is_unacked(lport) && hdrs->event != EV_SYN && hdrs->event != EV_RST)
		delivery_on_ack(lport, adj->ack_seq,
				hdrs->ip_bytes > hdrs->header_len || hdrs->event == EV_FIN);
}

static __always_inline void client_addr_on_sent(struct fnat_request *fnat)
{
	struct local_port *lport = TABLE_AT(local_ports, fnat->lport_slot);

	if (lport && fnat->addr_method != CLIENT_ADDR_STRIP_PAYLOAD)
		delivery_mark_sent(lport);
}

static __always_inline bool client_addr_was_sent(struct fnat_request *fnat)
{
	struct local_port *lport = TABLE_AT(local_ports, fnat->lport_slot);

	return lport && delivery_is_sent(lport);
}

/* Bytes in the other order, as a sum has them that begins at an odd place. */
static __always_inline __u32 csum_swap_bytes(__u32 sum)
{
	return (sum << 8 | sum >> 8) & 0xffff;
}

static __always_inline __u32 csum_fold16(__u64 sum)
{
	__u32 half = csum_fold32(sum);

	half = (half & 0xffff) + (half >> 16);
	return (half & 0xffff) + (half >> 16);
}

/* The sum over the header of TCP or UDP, in 32 bits; 0: it is cut off. */
__noinline int csum_l4_header(CTX_TYPE *ctx, __u32 l4, __u32 bytes)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	__u32 *word;
	__u64 sum = 0;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	word = data + (l4 & 0x1ff);
#pragma nounroll
	for (__u32 i = 0; i < 60; i += 4) {
		if (i >= bytes)
			break;
		if ((void *)(word + 1) > end)
			return 0;
		sum += *word++;
	}
	return csum_fold32(sum);
}

/*
 * IP's header with another length above it, which was `before`. Returns what the checksum above covers of it: both
 * addresses.
 */
static __always_inline __u64 ip_set_payload_length(void *header, void *end, __u32 before,
						   __u32 after)
{
	struct ipv6hdr *ip6 = header;
	struct iphdr *ip = header;
	__u16 length;

	if (ip->version == 6) {
		if ((void *)(ip6 + 1) > end)
			return 0;
		ip6->payload_len = bpf_htons(bpf_ntohs(ip6->payload_len) + after - before);
		return csum_address(addr_from_in6(&ip6->saddr)) +
		       csum_address(addr_from_in6(&ip6->daddr));
	}
	length = bpf_htons(bpf_ntohs(ip->tot_len) + after - before);
	ip->check = csum_replace2(ip->check, ip->tot_len, length);
	ip->tot_len = length;
	return (__u64)ip->saddr + ip->daddr;
}

/*
 * A TCP segment without its data gives up its FIN and urgent pointer, too. That pointer must not point into the PROXY
 * header, as servers take the urgent byte out of the stream. Returns what its sum changes by.
 */
static __always_inline __u32 client_addr_patch_tcp(struct tcphdr *tcp, __u32 length,
						   __u32 without_payload, __u32 addr_method)
{
	__u16 *flags = (__u16 *)tcp + 6, old = *flags, pointer = tcp->urg_ptr;
	__u32 csum_diff = 0, urgent = bpf_ntohs(pointer) + length;

	if (addr_method == CLIENT_ADDR_TOA) {
		tcp->doff += length / 4;
	} else {
		csum_diff = tcp_add_to_field(&tcp->seq, -length, 0);
		if (tcp->urg && pointer)
			tcp->urg_ptr = bpf_htons(urgent > 0xffff ? 0xffff : urgent);
		else
			tcp->urg = 0;
	}
	if (without_payload) {
		tcp->fin = 0;
		tcp->urg = 0;
	}
	return csum_fold32((__u64)csum_diff + (__u16)~old + *flags + (__u16)~pointer +
			   tcp->urg_ptr);
}

/*
 * Changes the packet's headers to those that it has with the PROXY header in front of its data, or instead of them.
 * All but the checksum above IP, of which the hook knows whether it is complete. 0: it is cut off.
 */
__noinline int client_addr_patch_headers(CTX_TYPE *ctx, struct fnat_request *fnat,
					 __u32 without_payload)
{
	struct client_addr_header *header = client_addr_header_scratch();
	__u32 l4_header_len, before, after, data_sum;
	void *data, *end;
	__u64 csum_diff;
	__u16 *l4;

	if (!fnat || !header)
		return 0;
	l4_header_len = fnat->header_len - (fnat->l4 - fnat->l3);
	before = fnat->ip_bytes - (fnat->l4 - fnat->l3);
	after = header->length + (without_payload ? l4_header_len : before);
	header->offset = fnat->addr_method == CLIENT_ADDR_TOA ? fnat->l4 + sizeof(struct tcphdr)
							      : fnat->l3 + fnat->header_len;
	header->payload_len = fnat->l4 + after - header->length - header->offset;
	csum_diff = (__u32)csum_l4_header(ctx, fnat->l4, l4_header_len); /* a sum has no sign */
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	l4 = data + (fnat->l4 & 0x1ff);
	data += fnat->l3 & 0x1f;
	if (data + sizeof(struct iphdr) > end || (void *)(l4 + 4) > end)
		return 0;
	csum_diff += ip_set_payload_length(data, end, before, after) + bpf_htons(before) +
		     bpf_htons(fnat->protocol);
	/* All that a checksum covers makes 0: so the data are the rest. */
	data_sum = 0xffff & ~csum_fold16(csum_diff);
	header->length_csum_diff = csum_fold32((__u64)(__u16)~bpf_htons(before) + bpf_htons(after));
	csum_diff = 0;
	if (fnat->protocol == IPPROTO_UDP) {
		l4[2] = bpf_htons(after);
		csum_diff = header->length_csum_diff;
	} else if ((void *)l4 + sizeof(struct tcphdr) <= end) {
		csum_diff = client_addr_patch_tcp((void *)l4, header->length, without_payload,
						  fnat->addr_method);
	}
	if (without_payload)
		csum_diff += 0xffff & ~data_sum;
	else if (header->length & 1)
		csum_diff += csum_swap_bytes(data_sum) + (0xffff & ~data_sum);
#pragma nounroll
	for (int i = 0; i < CLIENT_ADDR_BUFFER_SIZE / 4; i++)
		csum_diff += ((__u32 *)header->bytes)[i];
	header->csum_diff = csum_fold32(csum_diff);
	return 1;
}

/* Writes what goes into this packet to client_addr_header_scratch(); 0: it is not known. */
static __always_inline bool client_addr_prepare_header(struct fnat_request *fnat,
						       struct client_addr_header *header)
{
	if (fnat->addr_method != CLIENT_ADDR_STRIP_PAYLOAD)
		return client_addr_build_header(fnat, fnat->addr_method);
	__builtin_memset(header, 0, sizeof(*header));
	return true;
}

/*
 * The size of the fragments of a packet that had so many bytes before it got its header; 0: it leaves whole. Clients
 * of IPv6 cannot be asked for less than 1280 bytes (RFC 8201, 4), so on a narrow path they leave no room.
 */
__noinline int client_addr_frag_mtu(struct fnat_request *fnat, __u32 ip_bytes)
{
	struct client_addr_header *header = client_addr_header_scratch();
	struct fnat_source *source = fnat ? TABLE_AT(sources, fnat->real_idx) : NULL;
	struct real *real = fnat ? TABLE_AT(reals, fnat->real_idx) : NULL;
	__u32 min_mtu;

	if (!header || !source || !real)
		return 0;
	if (fnat->flow.family != FAMILY_IPV6)
		return fnat->frag_mtu;
	if (!READ_ONCE(source->low_mtu) || fnat->l3 != sizeof(struct ethhdr))
		return 0;
	min_mtu = real->family == FAMILY_IPV6 ? IPV6_MIN_MTU : IPV6_MIN_MTU - XLAT_HEADER_GROWTH;
	return ip_bytes <= min_mtu && ip_bytes + header->length > min_mtu ? min_mtu : 0;
}

/* Where the checksum above IP is. */
static __always_inline __u32 fnat_csum_offset(struct fnat_request *fnat)
{
	return (fnat->l4 & 0x1ff) + (fnat->protocol == IPPROTO_UDP ? 6 : 16);
}

/* Is it the first fragment of a packet? The others could not move behind a header. */
static __always_inline bool fnat_is_fragmented(CTX_TYPE *ctx, struct fnat_request *fnat)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct iphdr *ip = data + (fnat->l3 & 0x1f);

	if ((void *)(ip + 1) > end)
		return true;
	return ip->version == 6 ? fnat->frag_id : ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS);
}

#endif

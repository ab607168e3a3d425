/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_address: servers with full NAT learn who their client is, by the PROXY protocol or a TCP option (TOA).
 *
 * in:       a connection's SYN; later segments, as they go to the server
 * out:      the header in front of the client's first byte, with the segment's lengths, numbers and sums
 * maps:     those of client_header; sources, local_ports (read, write); those of nat_service
 * verdicts: none
 *
 * The client's numbers are higher for the server by the header's length, from its first byte on. Until the server
 * has acknowledged all of the header, each segment that begins there carries it (client_guard.h).
 * A frame that the device is to divide
 * gives up its own data for it: the client repeats them. Clients keep to an MTU that leaves room for the header
 * (ServerForwarding.java).
 *
 * TOA is an option of each segment until the server shows that it has a socket.
 *
 * Where the stream begins and what has arrived is taken from the server's packets alone: a client may send any numbers.
 */
#ifndef SLUICE_CLIENT_ADDRESS_H
#define SLUICE_CLIENT_ADDRESS_H

#include "client_header.h"
#include "headers.h"
#include "other_family.h"
#include "server_cookie.h"

/* Does the client say itself for whom it asks? */
__noinline int is_trusted(struct outgoing *o)
{
	struct access_key key = {};
	struct local_port *at;
	__u32 *answer;

	if (!o)
		return 0;
	at = AT(local_ports, o->place);
	if (!at)
		return 0;
	key.service = TRUSTED_LISTS + o->flow.service;
	key.bits = 32 + (o->flow.family == FAMILY_IPV6 ? 128 : 32);
	__builtin_memcpy(key.address, &at->client, sizeof(key.address));
	answer = bpf_map_lookup_elem(&access, &key);
	return answer && *answer;
}

/*
 * A connection begins: its numbers make room for the header. Each datagram has one of its own, which only version 2
 * knows.
 */
__noinline int expect_header(struct outgoing *o)
{
	struct local_port *at;
	struct source *source;
	__u32 tells, length;

	if (!o)
		return 0;
	o->tells = TELLS_NOTHING;
	at = AT(local_ports, o->place);
	source = AT(sources, o->real);
	if (!at || !source || !o->l4 || !(o->local & GIVEN_SLOW))
		return 0;
	tells = READ(source->tells);
	if (tells == TELLS_SOURCE)
		tells = TELLS_NOTHING;
	if (o->protocol == IPPROTO_UDP && tells >= TELLS_PROXY_V1 && !is_trusted(o))
		o->tells = TELLS_PROXY_V2;
	if (o->protocol != IPPROTO_TCP)
		return 0;
	/*
	 * A new port is prepared whatever its first packet is: the server may still have a half-open connection there.
	 * On another one, a SYN may be a stray one, so a header stays in its place until the server accepts the SYN.
	 * Nor may it change the number that the SYN proxy waits for.
	 */
	if (delivery_of(at) != DELIVERY_NEW &&
	    (o->event != EV_SYN || at->header || proxy_state(proxied_of(at)) == PROXY_WAITING))
		return 0;
	if (tells >= TELLS_PROXY_V1 && is_trusted(o))
		tells = TELLS_NOTHING;
	length = tells >= TELLS_PROXY_V1 ? make_header(o, tells) : 0;
	begin_delivery(at, tells, length, o->first + 1);
	return length;
}

/* By how much this packet's sequence number is higher for the server. */
static __always_inline __u32 ahead_of_client(struct local_port *at, struct outgoing *o)
{
	/* A reset has to meet the number that the server expects; it may be about a connection before this one. */
	int before = o->event == EV_SYN ||
		     (o->event == EV_RST && !is_address_sent(at) && o->first == at->first);

	return before ? at->sequence - at->header : at->sequence;
}

/* So many bytes less may be in the client's segments. */
static __always_inline __u32 room_for_header(struct local_port *at)
{
	struct source *source = AT(sources, at->real);

	return told_by(at) && source ? source->room : 0;
}

/* What the server's packet says that it has received: the client's address, or not even the header's beginning. */
static __always_inline void note_progress(struct local_port *at, struct segment *s, struct headers *h)
{
	if (h->answers && h->event == EV_SYN)
		confirm_first(at, s->acknowledges);
	if (awaits_address(at) && h->event != EV_SYN && h->event != EV_RST)
		note_acknowledged(at, s->acknowledges, h->ip_bytes > h->above || h->event == EV_FIN);
}

static __always_inline void note_sent(struct outgoing *o)
{
	struct local_port *at = AT(local_ports, o->place);

	if (at && o->tells != TELLS_BARE)
		note_address_sent(at);
}

static __always_inline int was_sent(struct outgoing *o)
{
	struct local_port *at = AT(local_ports, o->place);

	return at && is_address_sent(at);
}

/* Bytes in the other order, as a sum has them that begins at an odd place. */
static __always_inline __u32 swapped(__u32 sum)
{
	return (sum << 8 | sum >> 8) & 0xffff;
}

static __always_inline __u32 in_16_bits(__u64 sum)
{
	__u32 half = folded(sum);

	half = (half & 0xffff) + (half >> 16);
	return (half & 0xffff) + (half >> 16);
}

/* The sum over the header of TCP or UDP, in 32 bits; 0: it is cut off. */
__noinline int sum_of_header(HOOK_CTX *ctx, __u32 l4, __u32 bytes)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	__u32 *word;
	__u64 sum = 0;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	word = data + (l4 & 0x1ff);
#pragma nounroll
	for (__u32 i = 0; i < 60; i += 4) {
		if (i >= bytes)
			break;
		if ((void *)(word + 1) > end)
			return 0;
		sum += *word++;
	}
	return folded(sum);
}

/*
 * IP's header with another length above it, which was `before`. Returns what the checksum above covers of it: both
 * addresses.
 */
static __always_inline __u64 change_length(void *header, void *end, __u32 before, __u32 after)
{
	struct ipv6hdr *ip6 = header;
	struct iphdr *ip = header;
	__u16 length;

	if (ip->version == 6) {
		if ((void *)(ip6 + 1) > end)
			return 0;
		ip6->payload_len = bpf_htons(bpf_ntohs(ip6->payload_len) + after - before);
		return sum_of(address_of(&ip6->saddr)) + sum_of(address_of(&ip6->daddr));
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
static __always_inline __u32 change_segment(struct tcphdr *tcp, __u32 length, __u32 alone, __u32 tells)
{
	__u16 *flags = (__u16 *)tcp + 6, old = *flags, pointer = tcp->urg_ptr;
	__u32 change = 0, urgent = bpf_ntohs(pointer) + length;

	if (tells == TELLS_TOA) {
		tcp->doff += length / 4;
	} else {
		change = add_to(&tcp->seq, -length, 0);
		if (tcp->urg && pointer)
			tcp->urg_ptr = bpf_htons(urgent > 0xffff ? 0xffff : urgent);
		else
			tcp->urg = 0;
	}
	if (alone) {
		tcp->fin = 0;
		tcp->urg = 0;
	}
	return folded((__u64)change + (__u16)~old + *flags + (__u16)~pointer + tcp->urg_ptr);
}

/*
 * Changes the packet's headers to those that it has with the PROXY header in front of its data, or instead of them.
 * All but the checksum above IP, of which the hook knows whether it is complete. 0: it is cut off.
 */
__noinline int change_headers(HOOK_CTX *ctx, struct outgoing *o, __u32 alone)
{
	struct client_header *h = header_space();
	__u32 own, before, after, data_sum;
	void *data, *end;
	__u64 change;
	__u16 *l4;

	if (!o || !h)
		return 0;
	own = o->headers - (o->l4 - o->l3);
	before = o->ip_bytes - (o->l4 - o->l3);
	after = h->length + (alone ? own : before);
	h->at = o->tells == TELLS_TOA ? o->l4 + sizeof(struct tcphdr) : o->l3 + o->headers;
	h->data = o->l4 + after - h->length - h->at;
	change = (__u32)sum_of_header(ctx, o->l4, own); /* a sum has no sign */
	data = (void *)(long)ctx->data;
	end = (void *)(long)ctx->data_end;
	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	l4 = data + (o->l4 & 0x1ff);
	data += o->l3 & 0x1f;
	if (data + sizeof(struct iphdr) > end || (void *)(l4 + 4) > end)
		return 0;
	change += change_length(data, end, before, after) + bpf_htons(before) + bpf_htons(o->protocol);
	/* All that a checksum covers makes 0: so the data are the rest. */
	data_sum = 0xffff & ~in_16_bits(change);
	h->longer = folded((__u64)(__u16)~bpf_htons(before) + bpf_htons(after));
	change = 0;
	if (o->protocol == IPPROTO_UDP) {
		l4[2] = bpf_htons(after);
		change = h->longer;
	} else if ((void *)l4 + sizeof(struct tcphdr) <= end) {
		change = change_segment((void *)l4, h->length, alone, o->tells);
	}
	if (alone)
		change += 0xffff & ~data_sum;
	else if (h->length & 1)
		change += swapped(data_sum) + (0xffff & ~data_sum);
#pragma nounroll
	for (int i = 0; i < HEADER_SPACE / 4; i++)
		change += ((__u32 *)h->bytes)[i];
	h->change = folded(change);
	return 1;
}

/* Writes what goes into this packet to header_space(); 0: it is not known. */
static __always_inline int prepare_header(struct outgoing *o, struct client_header *h)
{
	if (o->tells != TELLS_BARE)
		return make_header(o, o->tells);
	__builtin_memset(h, 0, sizeof(*h));
	return 1;
}

/*
 * The size of the fragments of a packet that had so many bytes before it got its header; 0: it leaves whole. Clients
 * of IPv6 cannot be asked for less than 1280 bytes (RFC 8201, 4), so on a narrow path they leave no room.
 */
__noinline int fragment_size(struct outgoing *o, __u32 ip_bytes)
{
	struct client_header *h = header_space();
	struct source *source = o ? AT(sources, o->real) : 0;
	struct real *real = o ? AT(reals, o->real) : 0;
	__u32 least;

	if (!h || !source || !real)
		return 0;
	if (o->flow.family != FAMILY_IPV6)
		return o->fragment;
	if (!READ(source->narrow) || o->l3 != sizeof(struct ethhdr))
		return 0;
	least = real->family == FAMILY_IPV6 ? IPV6_AT_LEAST : IPV6_AT_LEAST - HEADERS_DIFFER;
	return ip_bytes <= least && ip_bytes + h->length > least ? least : 0;
}

/* Where the checksum above IP is. */
static __always_inline __u32 place_of_checksum(struct outgoing *o)
{
	return (o->l4 & 0x1ff) + (o->protocol == IPPROTO_UDP ? 6 : 16);
}

/* Is it the first fragment of a packet? The others could not move behind a header. */
static __always_inline int is_in_fragments(HOOK_CTX *ctx, struct outgoing *o)
{
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;
	struct iphdr *ip = data + (o->l3 & 0x1f);

	if ((void *)(ip + 1) > end)
		return 1;
	return ip->version == 6 ? o->pieces : ip->frag_off & bpf_htons(IP_MORE_FRAGMENTS);
}

#endif

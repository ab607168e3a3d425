/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_header: what tells a server who its client is, as bytes: the PROXY protocol's header or the option TOA.
 *
 * in:       a connection with full NAT, the form
 * out:      the bytes, and how many they are
 * maps:     client_headers; local_ports (read); those of nat_service
 * verdicts: none
 */
#ifndef SLUICE_CLIENT_HEADER_H
#define SLUICE_CLIENT_HEADER_H

#include "local_port.h"
#include "nat_service.h"
#include "segment.h"

/* Version 1 takes 107 bytes at most. A multiple of four, as it is summed up in words. */
#define HEADER_SPACE 128

struct client_header {
	__u8 bytes[HEADER_SPACE]; /* zeros behind it */
	__u32 length;
	/* How a segment changes with it. */
	__u32 at;     /* its place in the frame */
	__u32 data;   /* bytes behind it */
	__u32 change; /* of what TCP's checksum covers in the segment */
	__u32 longer; /* and of the length that it covers, too */
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(client_headers, struct client_header, 1);

static __always_inline struct client_header *header_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&client_headers, &first);
}

static __always_inline void write_byte(struct client_header *h, __u8 byte)
{
	h->bytes[h->length & (HEADER_SPACE - 1)] = byte;
	h->length++;
}

/* A number in decimal, without zeros in front; and what follows it. */
__noinline int write_number(__u32 number, __u32 next)
{
	struct client_header *h = header_space();
	__u32 unit = 10000, begun = 0;

	if (!h)
		return 0;
#pragma nounroll
	for (int i = 0; i < 5; i++) {
		__u32 digit = number / unit % 10;

		begun |= digit || unit == 1;
		if (begun)
			write_byte(h, '0' + digit);
		unit /= 10;
	}
	write_byte(h, next);
	return 1;
}

static __always_inline __u32 group_of(struct address *a, __u32 i)
{
	return bpf_ntohl(a->word[i / 2 & 3]) >> (i & 1 ? 0 : 16) & 0xffff;
}

/* A group of an IPv6 address, without zeros in front. */
__noinline int write_group(__u32 group)
{
	struct client_header *h = header_space();

	if (!h)
		return 0;
#pragma nounroll
	for (int shift = 12; shift >= 0; shift -= 4) {
		__u32 digit = group >> shift & 15;

		if (group >> shift || !shift)
			write_byte(h, digit < 10 ? '0' + digit : 'a' - 10 + digit);
	}
	return 1;
}

/* An IPv6 address as RFC 5952 has it: the first of the longest runs of zeros is left out. */
__noinline int write_groups(struct address *a)
{
	struct client_header *h = header_space();
	__u32 run = 0, longest = 1, end = 8;

	if (!a || !h)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < 8; i++) {
		run = group_of(a, i) ? 0 : run + 1;
		if (run > longest) {
			longest = run;
			end = i;
		}
	}
#pragma nounroll
	for (__u32 i = 0; i < 8; i++) {
		if (end < 8 && i <= end && i + longest > end) {
			if (i + longest == end + 1)
				write_byte(h, ':');
			if (i == 7)
				write_byte(h, ':');
			continue;
		}
		if (i)
			write_byte(h, ':');
		write_group(group_of(a, i));
	}
	write_byte(h, ' ');
	return 1;
}

static __always_inline void write_dotted(__u32 address)
{
	address = bpf_ntohl(address);
	write_number(address >> 24, '.');
	write_number(address >> 16 & 255, '.');
	write_number(address >> 8 & 255, '.');
	write_number(address & 255, ' ');
}

/* Version 1: PROXY TCP4 198.51.100.1 192.0.2.10 40000 80 */
static __always_inline void write_text(struct client_header *h, struct nat_lookup *a, __u32 family)
{
	__u32 *word = (__u32 *)h->bytes;

	word[0] = bpf_htonl(0x50524f58); /* PROX */
	word[1] = bpf_htonl(0x59205443); /* Y TC */
	h->length = 8;
	write_byte(h, 'P');
	write_byte(h, family == FAMILY_IPV6 ? '6' : '4');
	write_byte(h, ' ');
	if (family == FAMILY_IPV6) {
		write_groups(&a->key.client);
		write_groups(&a->vip.address);
	} else {
		write_dotted(a->key.client.word[0]);
		write_dotted(a->vip.address.word[0]);
	}
	write_number(bpf_ntohs(a->key.client_port), ' ');
	write_number(bpf_ntohs(a->vip.port), '\r');
	write_byte(h, '\n');
}

/* Version 2. */
static __always_inline void write_binary(struct client_header *h, struct nat_lookup *a, __u32 family)
{
	__u32 *word = (__u32 *)h->bytes;
	__u32 ports = a->key.client_port | (__u32)a->vip.port << 16;
	__u32 udp = a->key.protocol == IPPROTO_UDP;

	word[0] = bpf_htonl(0x0d0a0d0a);
	word[1] = bpf_htonl(0x000d0a51);
	word[2] = bpf_htonl(0x5549540a);
	if (family == FAMILY_IPV6) {
		word[3] = bpf_htonl(0x21210024 + (udp << 16));
		__builtin_memcpy(word + 4, &a->key.client, sizeof(struct address));
		__builtin_memcpy(word + 8, &a->vip.address, sizeof(struct address));
		word[12] = ports;
		h->length = 52;
		return;
	}
	word[3] = bpf_htonl(0x2111000c + (udp << 16));
	word[4] = a->key.client.word[0];
	word[5] = a->vip.address.word[0];
	word[6] = ports;
	h->length = 28;
}

/* TOA, as Alibaba's LVS and DPVS write it. */
static __always_inline void write_option(struct client_header *h, struct nat_lookup *a, __u32 family)
{
	__u32 *word = (__u32 *)h->bytes;

	h->length = family == FAMILY_IPV6 ? 20 : 8;
	h->bytes[0] = TCP_OPTION_TOA;
	h->bytes[1] = h->length;
	((__u16 *)h->bytes)[1] = a->key.client_port;
	__builtin_memcpy(word + 1, &a->key.client, sizeof(struct address));
}

/* Writes what tells of this connection's client: its length, or 0. */
__noinline int make_header(struct outgoing *o, __u32 tells)
{
	struct client_header *h = header_space();
	struct nat_lookup *a = nat_lookup_space();
	struct local_port *at;

	if (!o || !h || !a)
		return 0;
	at = AT(local_ports, o->place);
	if (!at)
		return 0;
	__builtin_memset(h, 0, sizeof(*h));
	__builtin_memset(a, 0, sizeof(*a));
	a->key.client = at->client;
	a->key.client_port = o->flow.key >> 32;
	a->key.server_port = o->server_port;
	a->key.protocol = o->protocol;
	if (!find_vip(o->real))
		return 0;
	if (tells == TELLS_TOA)
		write_option(h, a, o->flow.family);
	else if (tells == TELLS_PROXY_V1)
		write_text(h, a, o->flow.family);
	else
		write_binary(h, a, o->flow.family);
	return h->length;
}

#endif

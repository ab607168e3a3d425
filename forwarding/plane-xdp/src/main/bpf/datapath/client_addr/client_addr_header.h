/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * client_addr_header: what tells a server who its client is, as bytes: the PROXY protocol's header or the option TOA.
 *
 * in:       a connection with full NAT, the form
 * out:      the bytes, and how many they are
 * maps:     client_headers; local_ports (read); those of nat_vip
 * verdicts: none
 */
#ifndef SLUICE_CLIENT_ADDR_HEADER_H
#define SLUICE_CLIENT_ADDR_HEADER_H

#include "../fnat/lport_assign.h"
#include "../nat/nat_vip.h"
#include "../packet/tcp_adjust.h"

/* Version 1 takes 107 bytes at most. A multiple of four, as it is summed up in words. */
#define CLIENT_ADDR_BUFFER_SIZE 128

struct client_addr_header {
	__u8 bytes[CLIENT_ADDR_BUFFER_SIZE]; /* zeros behind it */
	__u32 length;
	/* How a segment changes with it. */
	__u32 offset;     /* its place in the frame */
	__u32 payload_len;   /* bytes behind it */
	__u32 csum_diff; /* of what TCP's checksum covers in the segment */
	__u32 length_csum_diff; /* and of the length that it covers, too */
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(client_headers, struct client_addr_header, 1);

static __always_inline struct client_addr_header *client_addr_header_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&client_headers, &zero);
}

static __always_inline void client_addr_put_byte(struct client_addr_header *header, __u8 byte)
{
	header->bytes[header->length & (CLIENT_ADDR_BUFFER_SIZE - 1)] = byte;
	header->length++;
}

/* A number in decimal, without zeros in front; and what follows it. */
__noinline int client_addr_put_decimal(__u32 value, __u32 separator)
{
	struct client_addr_header *header = client_addr_header_scratch();
	__u32 unit = 10000, started = 0;

	if (!header)
		return 0;
#pragma nounroll
	for (int i = 0; i < 5; i++) {
		__u32 digit = value / unit % 10;

		started |= digit || unit == 1;
		if (started)
			client_addr_put_byte(header, '0' + digit);
		unit /= 10;
	}
	client_addr_put_byte(header, separator);
	return 1;
}

static __always_inline __u32 ipv6_address_group(struct address *a, __u32 i)
{
	return bpf_ntohl(a->word[i / 2 & 3]) >> (i & 1 ? 0 : 16) & 0xffff;
}

/* A group of an IPv6 address, without zeros in front. */
__noinline int client_addr_put_hex_group(__u32 group)
{
	struct client_addr_header *header = client_addr_header_scratch();

	if (!header)
		return 0;
#pragma nounroll
	for (int shift = 12; shift >= 0; shift -= 4) {
		__u32 digit = group >> shift & 15;

		if (group >> shift || !shift)
			client_addr_put_byte(header, digit < 10 ? '0' + digit : 'a' - 10 + digit);
	}
	return 1;
}

/* An IPv6 address as RFC 5952 has it: the first of the longest runs of zeros is left out. */
__noinline int client_addr_put_ipv6(struct address *a)
{
	struct client_addr_header *header = client_addr_header_scratch();
	__u32 run = 0, max_run = 1, end = 8;

	if (!a || !header)
		return 0;
#pragma nounroll
	for (__u32 i = 0; i < 8; i++) {
		run = ipv6_address_group(a, i) ? 0 : run + 1;
		if (run > max_run) {
			max_run = run;
			end = i;
		}
	}
#pragma nounroll
	for (__u32 i = 0; i < 8; i++) {
		if (end < 8 && i <= end && i + max_run > end) {
			if (i + max_run == end + 1)
				client_addr_put_byte(header, ':');
			if (i == 7)
				client_addr_put_byte(header, ':');
			continue;
		}
		if (i)
			client_addr_put_byte(header, ':');
		client_addr_put_hex_group(ipv6_address_group(a, i));
	}
	client_addr_put_byte(header, ' ');
	return 1;
}

static __always_inline void client_addr_put_ipv4(__u32 address)
{
	address = bpf_ntohl(address);
	client_addr_put_decimal(address >> 24, '.');
	client_addr_put_decimal(address >> 16 & 255, '.');
	client_addr_put_decimal(address >> 8 & 255, '.');
	client_addr_put_decimal(address & 255, ' ');
}

/* Version 1: PROXY TCP4 198.51.100.1 192.0.2.10 40000 80 */
static __always_inline void client_addr_build_proxy_v1(struct client_addr_header *header,
						       struct nat_lookup *nat, __u32 family)
{
	__u32 *word = (__u32 *)header->bytes;

	word[0] = bpf_htonl(0x50524f58); /* PROX */
	word[1] = bpf_htonl(0x59205443); /* Y TC */
	header->length = 8;
	client_addr_put_byte(header, 'P');
	client_addr_put_byte(header, family == FAMILY_IPV6 ? '6' : '4');
	client_addr_put_byte(header, ' ');
	if (family == FAMILY_IPV6) {
		client_addr_put_ipv6(&nat->key.client);
		client_addr_put_ipv6(&nat->vip.address);
	} else {
		client_addr_put_ipv4(nat->key.client.word[0]);
		client_addr_put_ipv4(nat->vip.address.word[0]);
	}
	client_addr_put_decimal(bpf_ntohs(nat->key.client_port), ' ');
	client_addr_put_decimal(bpf_ntohs(nat->vip.port), '\r');
	client_addr_put_byte(header, '\n');
}

/* Version 2. */
static __always_inline void client_addr_build_proxy_v2(struct client_addr_header *header,
						       struct nat_lookup *nat, __u32 family)
{
	__u32 *word = (__u32 *)header->bytes;
	__u32 ports = nat->key.client_port | (__u32)nat->vip.port << 16;
	__u32 udp = nat->key.protocol == IPPROTO_UDP;

	word[0] = bpf_htonl(0x0d0a0d0a);
	word[1] = bpf_htonl(0x000d0a51);
	word[2] = bpf_htonl(0x5549540a);
	if (family == FAMILY_IPV6) {
		word[3] = bpf_htonl(0x21210024 + (udp << 16));
		__builtin_memcpy(word + 4, &nat->key.client, sizeof(struct address));
		__builtin_memcpy(word + 8, &nat->vip.address, sizeof(struct address));
		word[12] = ports;
		header->length = 52;
		return;
	}
	word[3] = bpf_htonl(0x2111000c + (udp << 16));
	word[4] = nat->key.client.word[0];
	word[5] = nat->vip.address.word[0];
	word[6] = ports;
	header->length = 28;
}

/* TOA, as Alibaba's LVS and DPVS write it. */
static __always_inline void client_addr_build_toa(struct client_addr_header *header,
						  struct nat_lookup *nat, __u32 family)
{
	__u32 *word = (__u32 *)header->bytes;

	header->length = family == FAMILY_IPV6 ? 20 : 8;
	header->bytes[0] = TCP_OPTION_TOA;
	header->bytes[1] = header->length;
	((__u16 *)header->bytes)[1] = nat->key.client_port;
	__builtin_memcpy(word + 1, &nat->key.client, sizeof(struct address));
}

/* Writes what tells of this connection's client: its length, or 0. */
__noinline int client_addr_build_header(struct fnat_request *fnat, __u32 addr_method)
{
	struct client_addr_header *header = client_addr_header_scratch();
	struct nat_lookup *nat = nat_lookup_scratch();
	struct local_port *lport;

	if (!fnat || !header || !nat)
		return 0;
	lport = TABLE_AT(local_ports, fnat->lport_slot);
	if (!lport)
		return 0;
	__builtin_memset(header, 0, sizeof(*header));
	__builtin_memset(nat, 0, sizeof(*nat));
	nat->key.client = lport->client;
	nat->key.client_port = fnat->flow.key >> 32;
	nat->key.server_port = fnat->server_port;
	nat->key.protocol = fnat->protocol;
	if (!nat_find_vip(fnat->real_idx))
		return 0;
	if (addr_method == CLIENT_ADDR_TOA)
		client_addr_build_toa(header, nat, fnat->flow.family);
	else if (addr_method == CLIENT_ADDR_PROXY_V1)
		client_addr_build_proxy_v1(header, nat, fnat->flow.family);
	else
		client_addr_build_proxy_v2(header, nat, fnat->flow.family);
	return header->length;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * syn_proxy: a server hears of a client only when it has answered a cookie.
 *
 * in:       a client's SYN or first ACK; what goes to a server that has not answered yet, and its answer
 * out:      the packet that comes in its place
 * maps:     drafts, proofs; those of segment and local_port
 * verdicts: proxied, no_connection (an ACK without a cookie)
 *
 *   client             director            server
 *   SYN             ->
 *                   <- SYN, ACK                      seq: a cookie; window 0: nothing may come yet
 *   ACK             ->                               opens the connection as a SYN does elsewhere (proof.h)
 *                      SYN              ->
 *                                       <- SYN, ACK
 *                      ACK              ->
 *                   <- ACK                           opens the window
 *
 * From then on segment.h puts right what both sides count differently. Nothing is remembered of a SYN: what its
 * client offered comes back in the timestamp's echo, and its segment size in the cookie. Whatever the client
 * sends before its server has answered becomes another SYN; for a client that is silent hooks/tc_syn_resend.h
 * retransmits it.
 */
#ifndef SLUICE_SYN_PROXY_H
#define SLUICE_SYN_PROXY_H

#include "full_nat.h"
#include "proof.h"
#include "shared_cookie.h"

/* A packet without data: its IP header ends where the other family's does. */
struct draft {
	union {
		struct ipv6hdr ip6;
		struct {
			__u32 nothing[5];
			struct iphdr ip;
		};
	};
	struct tcphdr tcp;
	__u32 option[OPTION_WORDS];
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(drafts, struct draft, 1);

static __always_inline struct draft *draft_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&drafts, &first);
}

/* The segment sizes that the kernel's cookies tell apart. */
#define SIZES 4
const __u16 segment_sizes[2][SIZES] = { { 536, 1300, 1440, 1460 }, { 1220, 1420, 1440, 8940 } };

/*
 * The most that clients may put into a segment, as their server is not known yet: what fits Ethernet, less what tells
 * the server who they are. All servers of a service have that alike.
 */
static __always_inline __u32 our_size(__u32 family, __u32 number)
{
	struct service *service = AT(services, number);
	__u32 base = service ? RING_OF(service, READ(service->active) & 1)->base : 0;
	struct source *source = AT(sources, pool_at(base));

	return (family == FAMILY_IPV6 ? 1440 : 1460) - (source ? source->room & 0x7f : 0);
}

static __always_inline __u32 size_option(__u32 bytes)
{
	return bpf_htonl(TCP_OPTION_MSS << 24 | 4 << 16 | bytes);
}

/* Options of a SYN. scale: the sender's */
static __always_inline void write_offer(struct draft *d, __u32 size, __u32 offer, __u32 scale, __u32 stamp,
					__u32 echo)
{
	d->tcp.doff = 6;
	d->option[0] = size_option(size);
	if (!(offer & OFFER_STAMPS))
		return;
	d->tcp.doff = 10;
	d->option[1] = bpf_htonl((offer & OFFER_SACK ? TCP_OPTION_SACK_OK << 24 | 2 << 16 : 0x01010000) |
				 TCP_OPTION_STAMPS << 8 | 10);
	d->option[2] = bpf_htonl(stamp);
	d->option[3] = bpf_htonl(echo);
	d->option[4] = bpf_htonl((offer & OFFER_SCALE) == OFFER_NO_SCALE ?
					 0x01010101 :
					 0x01000000 | TCP_OPTION_SCALE << 16 | 3 << 8 | scale);
}

/* Options of any other packet. */
static __always_inline void write_stamps(struct draft *d, __u32 stamp, __u32 echo)
{
	d->tcp.doff = 5;
	if (!stamp)
		return;
	d->tcp.doff = 8;
	d->option[0] = bpf_htonl(0x01010000 | TCP_OPTION_STAMPS << 8 | 10);
	d->option[1] = bpf_htonl(stamp);
	d->option[2] = bpf_htonl(echo);
}

/* Begins with the packet's own IP header, without its options; 0: it is cut off. */
static __always_inline struct draft *begin_draft(HOOK_CTX *ctx, __u32 family, __u32 l3)
{
	struct draft *d = draft_space();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;

	OPAQUE(data); /* else clang keeps 32 bits of it on the stack */
	OPAQUE(end);
	data += l3 & 0x1f;
	if (!d || data + (family == FAMILY_IPV6 ? sizeof(d->ip6) : sizeof(d->ip)) > end)
		return 0;
	__builtin_memset(&d->tcp, 0, sizeof(d->tcp) + sizeof(d->option));
	if (family == FAMILY_IPV6) {
		d->ip6 = *(struct ipv6hdr *)data;
		d->ip6.nexthdr = IPPROTO_TCP;
		d->ip6.hop_limit = 64;
	} else {
		d->ip = *(struct iphdr *)data;
		d->ip.ihl = 5;
		d->ip.frag_off = bpf_htons(0x4000);
		d->ip.ttl = 64;
	}
	return d;
}

/* The packet's headers once more: each part of the programs has its own; 0: they are cut off. */
static __always_inline struct headers *parse_again(HOOK_CTX *ctx, __u32 family)
{
	struct headers *h = head_space();

	if (!h)
		return 0;
	h->frame_bytes = hook_bytes(ctx);
	return parse_headers(ctx, family) == STAGE_OK ? h : 0;
}

/* The packet goes back to where the other one came from. */
static __always_inline void return_draft(struct draft *d, __u32 family)
{
	__u16 port = d->tcp.source;
	struct in6_addr address;
	__u32 word;

	d->tcp.source = d->tcp.dest;
	d->tcp.dest = port;
	if (family == FAMILY_IPV6) {
		address = d->ip6.saddr;
		d->ip6.saddr = d->ip6.daddr;
		d->ip6.daddr = address;
	} else {
		word = d->ip.saddr;
		d->ip.saddr = d->ip.daddr;
		d->ip.daddr = word;
	}
}

/* Lengths and checksums. complete: else the device computes TCP's. Bytes of the packet. */
static __always_inline __u32 end_draft(struct draft *d, __u32 family, int complete)
{
	__u32 *word = (__u32 *)&d->tcp, *ip = (__u32 *)&d->ip, bytes = d->tcp.doff * 4;
	__u64 sum = bpf_htons(bytes) + bpf_htons(IPPROTO_TCP), head = 0;

	if (family == FAMILY_IPV6) {
		d->ip6.payload_len = bpf_htons(bytes);
		sum += sum_of(address_of(&d->ip6.saddr)) + sum_of(address_of(&d->ip6.daddr));
	} else {
		d->ip.tot_len = bpf_htons(bytes + sizeof(d->ip));
		d->ip.check = 0;
#pragma unroll
		for (int i = 0; i < 5; i++)
			head += ip[i];
		d->ip.check = csum_change(0xffff, head);
		sum += (__u64)d->ip.saddr + d->ip.daddr;
	}
	d->tcp.check = 0;
	if (complete) {
#pragma unroll
		for (int i = 0; i < sizeof(d->tcp) / 4 + OPTION_WORDS; i++)
			sum += word[i];
	}
	d->tcp.check = csum_change(0xffff, sum);
	if (!complete)
		d->tcp.check = ~d->tcp.check;
	return bytes + (family == FAMILY_IPV6 ? sizeof(d->ip6) : sizeof(d->ip));
}

/*
 * What the kernel is told as a SYN's sequence number. Some add that and the number of the segment size to the
 * cookie (secure_tcp_syn_cookie), and would take one of two numbers that follow each other for the other.
 */
#define COOKIE_FIRST(number) ((number) << 4)

/* The kernel's cookie for a client whose SYN says this; above it the segment size that it remembers. */
static __always_inline __s64 make_cookie(struct draft *d, __u32 family, __u32 first, __u32 size)
{
	d->tcp.seq = bpf_htonl(COOKIE_FIRST(first));
	d->tcp.doff = 6;
	d->option[0] = size_option(size);
	if (family == FAMILY_IPV6)
		return bpf_tcp_raw_gen_syncookie_ipv6(&d->ip6, &d->tcp, 24);
	return bpf_tcp_raw_gen_syncookie_ipv4(&d->ip, &d->tcp, 24);
}

/* Has the kernel made it for a SYN with this sequence number? */
static __always_inline int is_cookie(struct draft *d, __u32 family, __u32 first, __u32 cookie)
{
	d->tcp.seq = bpf_htonl(COOKIE_FIRST(first) + 1);
	d->tcp.ack_seq = bpf_htonl(cookie + 1);
	return !(family == FAMILY_IPV6 ? bpf_tcp_raw_check_syncookie_ipv6(&d->ip6, &d->tcp) :
					 bpf_tcp_raw_check_syncookie_ipv4(&d->ip, &d->tcp));
}

static __always_inline void describe_syn(struct cookie_input *in, struct draft *d, __u32 family, __u32 first)
{
	*in = (struct cookie_input){ .ports = d->tcp.source | (__u32)d->tcp.dest << 16, .first = first };
	if (family == FAMILY_IPV6) {
		in->client = *address_of(&d->ip6.saddr);
		in->vip = *address_of(&d->ip6.daddr);
	} else {
		in->client.word[0] = d->ip.saddr;
		in->vip.word[0] = d->ip.daddr;
	}
}

/* The cluster's cookie for a SYN with this segment size; -1: there is no key. */
__noinline __s64 cluster_cookie(struct draft *d, __u32 family, __u32 first, __u32 bytes)
{
	struct cookie_input in;
	__u32 size = SIZES - 1;

	if (!d)
		return -1;
	while (size && bytes < segment_sizes[family == FAMILY_IPV6][size])
		size--;
	describe_syn(&in, d, family, first);
	return make_shared_cookie(&in, size);
}

/*
 * More data than a probe of the window has show that a director has opened it. That one's server may have the request,
 * so no other must get it.
 */
__noinline int is_cluster_cookie(struct draft *d, __u32 family, __u32 first, __u32 cookie)
{
	struct headers *h = head_space();
	struct cookie_input in;

	if (!d || !h || h->ip_bytes > h->above + 1)
		return 0;
	describe_syn(&in, d, family, first);
	return is_shared_cookie(&in, cookie);
}

/* The answer to a client's SYN; 0: there is none. */
static __always_inline int answer_syn(struct draft *d, struct segment *s, __u32 family, __u32 now)
{
	struct proof *proof = proof_space();
	__u32 offer = 0, stamp;
	__s64 cookie;

	cookie = cluster_cookie(d, family, s->first, s->mss);
	if (cookie < 0)
		cookie = make_cookie(d, family, s->first, s->mss);
	if (cookie < 0 || !proof)
		return 0;
	if (s->stamped)
		offer = OFFER_STAMPS | (s->sack ? OFFER_SACK : 0) | (s->scale ? s->scale - 1 : OFFER_NO_SCALE);
	stamp = (now & ~OFFER_IN_STAMP) | offer;
	return_draft(d, family);
	d->tcp.ack_seq = bpf_htonl(s->first + 1);
	d->tcp.seq = bpf_htonl(cookie);
	d->tcp.syn = 1;
	d->tcp.ack = 1;
	write_offer(d, our_size(family, proof->asked >> SERVICE_SHIFT), offer, PROXY_SCALE, stamp, s->stamped);
	return 1;
}

/* The number of the segment size that the client's SYN named. After a minute's end nobody knows: the smallest. */
static __always_inline __u32 size_in_cookie(struct draft *d, __u32 family, __u32 first, __u32 cookie)
{
	for (__u32 i = SIZES - 1; i; i--)
		if ((__u32)make_cookie(d, family, first, segment_sizes[family == FAMILY_IPV6][i]) == cookie)
			return i;
	return 0;
}

/* The number of the segment size in a cookie for a SYN with this sequence number; -1: it is none. */
static __always_inline int read_cookie(struct draft *d, __u32 family, __u32 first, __u32 cookie)
{
	if (is_cluster_cookie(d, family, first, cookie))
		return cookie & COOKIE_SIZE;
	return is_cookie(d, family, first, cookie) ? size_in_cookie(d, family, first, cookie) : -1;
}

/* Does the ACK bring a cookie of ours? Then its client is proven. */
static __always_inline int accept_cookie(struct draft *d, struct segment *s, __u32 family)
{
	struct proof *proof = proof_space();
	__u32 cookie = s->acknowledges - 1, first = s->first - 1;
	int size;

	if (!proof)
		return 0;
	size = read_cookie(d, family, first, cookie);
	/* Where the ACK got lost, a probe of the closed window is next; Linux gives it the SYN's own number. */
	if (size < 0)
		size = read_cookie(d, family, ++first, cookie);
	if (size < 0)
		return 0;
	proof->cookie = cookie;
	proof->stamp = s->echoed;
	proof->first = first + 1;
	proof->window = s->window;
	proof->offer = size << OFFER_SIZE_SHIFT | (s->stamped ? s->echoed & OFFER_IN_STAMP : OFFER_NO_SCALE);
	proof->key = proof->asked;
	return 1;
}

/* The SYN to the server. stamp: the client's timestamp */
static __always_inline void call_server(struct draft *d, __u32 stamp, __u32 family,
					struct local_port *at, struct proxied_port *proxied)
{
	__u32 offer = proxied->offer, scale = offer & OFFER_SCALE, window = proxied->window;

	if (scale != OFFER_NO_SCALE)
		window <<= scale;
	d->tcp.seq = bpf_htonl(first_for_server(at) - 1);
	d->tcp.syn = 1;
	d->tcp.window = bpf_htons(window > 0xffff ? 0xffff : window);
	write_offer(d, segment_sizes[family == FAMILY_IPV6][offer >> OFFER_SIZE_SHIFT & (SIZES - 1)], offer,
		    scale, stamp + at->stamp, 0);
}

/* What a server would say that does not want the connection. */
static __always_inline void refuse(struct draft *d, __u32 family, struct local_port *at)
{
	return_draft(d, family);
	d->tcp.ack_seq = bpf_htonl(first_for_server(at));
	d->tcp.ack = 1;
	d->tcp.rst = 1;
	d->tcp.doff = 5;
}

/*
 * What a client would say to a server that acknowledges something other than its SYN, as it still has an earlier
 * connection (RFC 9293, 3.5.1). The next SYN gets through.
 */
static __always_inline void end_old_connection(struct draft *d, struct segment *s, __u32 family)
{
	return_draft(d, family);
	d->tcp.seq = bpf_htonl(s->acknowledges);
	d->tcp.rst = 1;
	d->tcp.doff = 5;
}

/* The end of the handshake, for the server. Its number is that of the client's data: a header goes in front. */
static __always_inline void greet_server(struct draft *d, struct segment *s, __u32 family,
					 struct local_port *at, struct proxied_port *proxied)
{
	__u32 window = proxied->window << widen_for_server(proxied);

	return_draft(d, family);
	d->tcp.seq = bpf_htonl(s->acknowledges + at->header);
	d->tcp.ack_seq = bpf_htonl(s->first + 1);
	d->tcp.ack = 1;
	d->tcp.window = bpf_htons(window > 0xffff ? 0xffff : window);
	write_stamps(d, s->stamped ? s->echoed : 0, s->stamped);
}

/*
 * The server's answer as a packet that opens the window: what comes after it takes it to the client. told: a header
 * has gone to the server, so this does not say that nothing has (note_progress).
 */
static __always_inline void open_window(struct draft *d, struct segment *s, struct proxied_port *proxied, int told)
{
	d->tcp.seq = bpf_htonl(s->first + 1);
	d->tcp.ack_seq = bpf_htonl(s->acknowledges + told);
	d->tcp.ack = 1;
	d->tcp.window = bpf_htons(s->scale ? s->window >> window_scale(proxied) : s->window);
	write_stamps(d, s->stamped, s->echoed);
}

#endif

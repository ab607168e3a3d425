/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * synproxy: a server hears of a client only when it has answered a cookie.
 *
 * in:       a client's SYN or first ACK; what goes to a server that has not answered yet, and its answer
 * out:      the packet that comes in its place
 * maps:     drafts, proofs; those of tcp_adjust and lport_assign
 * verdicts: proxied, no_connection (an ACK without a cookie)
 *
 *   client             director            server
 *   SYN             ->
 *                   <- SYN, ACK                      seq: a cookie; window 0: nothing may come yet
 *   ACK             ->                               opens the connection as a SYN does elsewhere (synproxy_auth.h)
 *                      SYN              ->
 *                                       <- SYN, ACK
 *                      ACK              ->
 *                   <- ACK                           opens the window
 *
 * From then on tcp_adjust.h puts right what both sides count differently. Nothing is remembered of a SYN: what its
 * client offered comes back in the timestamp's echo, and its segment size in the cookie. Whatever the client
 * sends before its server has answered becomes another SYN; for a client that is silent hooks/tc_syn_resend.h
 * retransmits it.
 */
#ifndef SLUICE_SYNPROXY_H
#define SLUICE_SYNPROXY_H

#include "../fnat/fnat.h"
#include "synproxy_auth.h"
#include "shared_cookie.h"

/* A packet without data: its IP header ends where the other family's does. */
struct synproxy_packet {
	union {
		struct ipv6hdr ip6;
		struct {
			__u32 padding[5];
			struct iphdr ip;
		};
	};
	struct tcphdr tcp;
	__u32 option[OPTION_WORDS];
};

/* 0 -> a processor has one packet at a time. */
PERCPU_MAP(drafts, struct synproxy_packet, 1);

static __always_inline struct synproxy_packet *synproxy_packet_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&drafts, &zero);
}

/* The segment sizes that the kernel's cookies tell apart. */
#define MSS_TABLE_SIZE 4
const __u16 segment_sizes[2][MSS_TABLE_SIZE] = { { 536, 1300, 1440, 1460 }, { 1220, 1420, 1440, 8940 } };

/*
 * The most that clients may put into a segment, as their server is not known yet: what fits Ethernet, less what tells
 * the server who they are. All servers of a service have that alike.
 */
static __always_inline __u32 synproxy_advertised_mss(__u32 family, __u32 service_idx)
{
	struct service *service = TABLE_AT(services, service_idx);
	__u32 base = service ? SERVICE_RING(service, READ_ONCE(service->active_ring) & 1)->base : 0;
	struct fnat_source *source = TABLE_AT(sources, sched_pool_at(base));

	return (family == FAMILY_IPV6 ? 1440 : 1460) - (source ? source->header_reserve & 0x7f : 0);
}

static __always_inline __u32 tcp_mss_option(__u32 mss)
{
	return bpf_htonl(TCP_OPTION_MSS << 24 | 4 << 16 | mss);
}

/* Options of a SYN. wscale: the sender's */
static __always_inline void synproxy_write_syn_options(struct synproxy_packet *spkt, __u32 mss,
						       __u32 syn_options, __u32 wscale, __u32 tsval,
						       __u32 tsecr)
{
	spkt->tcp.doff = 6;
	spkt->option[0] = tcp_mss_option(mss);
	if (!(syn_options & SYN_OPT_TIMESTAMPS))
		return;
	spkt->tcp.doff = 10;
	spkt->option[1] = bpf_htonl(
		(syn_options & SYN_OPT_SACK ? TCP_OPTION_SACK_OK << 24 | 2 << 16 : 0x01010000) |
		TCP_OPTION_TIMESTAMPS << 8 | 10);
	spkt->option[2] = bpf_htonl(tsval);
	spkt->option[3] = bpf_htonl(tsecr);
	spkt->option[4] =
		bpf_htonl((syn_options & SYN_OPT_WSCALE_MASK) == SYN_OPT_NO_WSCALE
				  ? 0x01010101
				  : 0x01000000 | TCP_OPTION_WSCALE << 16 | 3 << 8 | wscale);
}

/* Options of any other packet. */
static __always_inline void synproxy_write_timestamps(struct synproxy_packet *spkt, __u32 tsval,
						      __u32 tsecr)
{
	spkt->tcp.doff = 5;
	if (!tsval)
		return;
	spkt->tcp.doff = 8;
	spkt->option[0] = bpf_htonl(0x01010000 | TCP_OPTION_TIMESTAMPS << 8 | 10);
	spkt->option[1] = bpf_htonl(tsval);
	spkt->option[2] = bpf_htonl(tsecr);
}

/* Begins with the packet's own IP header, without its options; 0: it is cut off. */
static __always_inline struct synproxy_packet *synproxy_packet_init(CTX_TYPE *ctx, __u32 family,
								    __u32 l3)
{
	struct synproxy_packet *spkt = synproxy_packet_scratch();
	void *data = (void *)(long)ctx->data, *end = (void *)(long)ctx->data_end;

	OPTIMIZER_HIDE_VAR(data); /* else clang keeps 32 bits of it on the stack */
	OPTIMIZER_HIDE_VAR(end);
	data += l3 & 0x1f;
	if (!spkt || data + (family == FAMILY_IPV6 ? sizeof(spkt->ip6) : sizeof(spkt->ip)) > end)
		return NULL;
	__builtin_memset(&spkt->tcp, 0, sizeof(spkt->tcp) + sizeof(spkt->option));
	if (family == FAMILY_IPV6) {
		spkt->ip6 = *(struct ipv6hdr *)data;
		spkt->ip6.nexthdr = IPPROTO_TCP;
		spkt->ip6.hop_limit = 64;
	} else {
		spkt->ip = *(struct iphdr *)data;
		spkt->ip.ihl = 5;
		spkt->ip.frag_off = bpf_htons(0x4000);
		spkt->ip.ttl = 64;
	}
	return spkt;
}

/* The packet's headers once more: each part of the programs has its own; 0: they are cut off. */
static __always_inline struct parsed_headers *parse_in_new_program(CTX_TYPE *ctx, __u32 family)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();

	if (!hdrs)
		return NULL;
	hdrs->frame_bytes = ctx_frame_len(ctx);
	return parse_to_scratch(ctx, family) == VERDICT_CONTINUE ? hdrs : NULL;
}

/* The packet goes back to where the other one came from. */
static __always_inline void synproxy_packet_reverse(struct synproxy_packet *spkt, __u32 family)
{
	__u16 port = spkt->tcp.source;
	struct in6_addr address;
	__u32 word;

	spkt->tcp.source = spkt->tcp.dest;
	spkt->tcp.dest = port;
	if (family == FAMILY_IPV6) {
		address = spkt->ip6.saddr;
		spkt->ip6.saddr = spkt->ip6.daddr;
		spkt->ip6.daddr = address;
	} else {
		word = spkt->ip.saddr;
		spkt->ip.saddr = spkt->ip.daddr;
		spkt->ip.daddr = word;
	}
}

/* Lengths and checksums. csum_complete: else the device computes TCP's. Bytes of the packet. */
static __always_inline __u32 synproxy_packet_finish(struct synproxy_packet *spkt, __u32 family,
						    int csum_complete)
{
	__u32 *word = (__u32 *)&spkt->tcp, *ip = (__u32 *)&spkt->ip, bytes = spkt->tcp.doff * 4;
	__u64 sum = bpf_htons(bytes) + bpf_htons(IPPROTO_TCP), ip_sum = 0;

	if (family == FAMILY_IPV6) {
		spkt->ip6.payload_len = bpf_htons(bytes);
		sum += csum_address(addr_from_in6(&spkt->ip6.saddr)) +
		       csum_address(addr_from_in6(&spkt->ip6.daddr));
	} else {
		spkt->ip.tot_len = bpf_htons(bytes + sizeof(spkt->ip));
		spkt->ip.check = 0;
#pragma unroll
		for (int i = 0; i < 5; i++)
			ip_sum += ip[i];
		spkt->ip.check = csum_apply_diff(0xffff, ip_sum);
		sum += (__u64)spkt->ip.saddr + spkt->ip.daddr;
	}
	spkt->tcp.check = 0;
	if (csum_complete) {
#pragma unroll
		for (int i = 0; i < sizeof(spkt->tcp) / 4 + OPTION_WORDS; i++)
			sum += word[i];
	}
	spkt->tcp.check = csum_apply_diff(0xffff, sum);
	if (!csum_complete)
		spkt->tcp.check = ~spkt->tcp.check;
	return bytes + (family == FAMILY_IPV6 ? sizeof(spkt->ip6) : sizeof(spkt->ip));
}

/*
 * What the kernel is told as a SYN's sequence number. Some add that and the number of the segment size to the
 * cookie (secure_tcp_syn_cookie), and would take one of two numbers that follow each other for the other.
 */
#define COOKIE_INPUT_SEQ(seq) ((seq) << 4)

/* The kernel's cookie for a client whose SYN says this; above it the segment size that it remembers. */
static __always_inline __s64 synproxy_kernel_cookie(struct synproxy_packet *spkt, __u32 family,
						    __u32 syn_seq, __u32 mss)
{
	spkt->tcp.seq = bpf_htonl(COOKIE_INPUT_SEQ(syn_seq));
	spkt->tcp.doff = 6;
	spkt->option[0] = tcp_mss_option(mss);
	if (family == FAMILY_IPV6)
		return bpf_tcp_raw_gen_syncookie_ipv6(&spkt->ip6, &spkt->tcp, 24);
	return bpf_tcp_raw_gen_syncookie_ipv4(&spkt->ip, &spkt->tcp, 24);
}

/* Has the kernel made it for a SYN with this sequence number? */
static __always_inline bool synproxy_is_kernel_cookie(struct synproxy_packet *spkt, __u32 family,
						      __u32 syn_seq, __u32 cookie)
{
	spkt->tcp.seq = bpf_htonl(COOKIE_INPUT_SEQ(syn_seq) + 1);
	spkt->tcp.ack_seq = bpf_htonl(cookie + 1);
	return !(family == FAMILY_IPV6 ? bpf_tcp_raw_check_syncookie_ipv6(&spkt->ip6, &spkt->tcp)
				       : bpf_tcp_raw_check_syncookie_ipv4(&spkt->ip, &spkt->tcp));
}

static __always_inline void synproxy_cookie_input_init(struct cookie_input *in,
						       struct synproxy_packet *spkt, __u32 family,
						       __u32 syn_seq)
{
	*in = (struct cookie_input){ .ports = spkt->tcp.source | (__u32)spkt->tcp.dest << 16,
				     .syn_seq = syn_seq };
	if (family == FAMILY_IPV6) {
		in->client = *addr_from_in6(&spkt->ip6.saddr);
		in->vip = *addr_from_in6(&spkt->ip6.daddr);
	} else {
		in->client.word[0] = spkt->ip.saddr;
		in->vip.word[0] = spkt->ip.daddr;
	}
}

/* The cluster's cookie for a SYN with this segment size; -1: there is no key. */
__noinline __s64 synproxy_shared_cookie(struct synproxy_packet *spkt, __u32 family, __u32 syn_seq,
					__u32 mss)
{
	struct cookie_input in;
	__u32 mss_idx = MSS_TABLE_SIZE - 1;

	if (!spkt)
		return -1;
	while (mss_idx && mss < segment_sizes[family == FAMILY_IPV6][mss_idx])
		mss_idx--;
	synproxy_cookie_input_init(&in, spkt, family, syn_seq);
	return shared_cookie_make(&in, mss_idx);
}

/*
 * More data than a probe of the window has show that a director has opened it. That one's server may have the request,
 * so no other must get it.
 */
__noinline int synproxy_is_shared_cookie(struct synproxy_packet *spkt, __u32 family, __u32 syn_seq,
					 __u32 cookie)
{
	struct parsed_headers *hdrs = parsed_headers_scratch();
	struct cookie_input in;

	if (!spkt || !hdrs || hdrs->ip_bytes > hdrs->header_len + 1)
		return 0;
	synproxy_cookie_input_init(&in, spkt, family, syn_seq);
	return shared_cookie_is_valid(&in, cookie);
}

/* The answer to a client's SYN; 0: there is none. */
static __always_inline bool synproxy_build_client_synack(struct synproxy_packet *spkt,
							 struct tcp_adjust *adj, __u32 family,
							 __u32 now)
{
	struct synproxy_auth *auth = synproxy_auth_scratch();
	__u32 syn_options = 0, tsval;
	__s64 cookie;

	cookie = synproxy_shared_cookie(spkt, family, adj->seq, adj->mss);
	if (cookie < 0)
		cookie = synproxy_kernel_cookie(spkt, family, adj->seq, adj->mss);
	if (cookie < 0 || !auth)
		return false;
	if (adj->tsval)
		syn_options = SYN_OPT_TIMESTAMPS | (adj->sack ? SYN_OPT_SACK : 0) |
			      (adj->wscale ? adj->wscale - 1 : SYN_OPT_NO_WSCALE);
	tsval = (now & ~SYN_OPT_TSVAL_MASK) | syn_options;
	synproxy_packet_reverse(spkt, family);
	spkt->tcp.ack_seq = bpf_htonl(adj->seq + 1);
	spkt->tcp.seq = bpf_htonl(cookie);
	spkt->tcp.syn = 1;
	spkt->tcp.ack = 1;
	synproxy_write_syn_options(
		spkt, synproxy_advertised_mss(family, auth->challenged_key >> SERVICE_SHIFT),
		syn_options, SYNPROXY_WSCALE, tsval, adj->tsval);
	return true;
}

/* The number of the segment size that the client's SYN named. After a minute's end nobody knows: the smallest. */
static __always_inline __u32 synproxy_kernel_cookie_mss_idx(struct synproxy_packet *spkt,
							    __u32 family, __u32 syn_seq,
							    __u32 cookie)
{
	for (__u32 i = MSS_TABLE_SIZE - 1; i; i--)
		if ((__u32)synproxy_kernel_cookie(spkt, family, syn_seq,
						  segment_sizes[family == FAMILY_IPV6][i]) ==
		    cookie)
			return i;
	return 0;
}

/* The number of the segment size in a cookie for a SYN with this sequence number; -1: it is none. */
static __always_inline int synproxy_decode_cookie(struct synproxy_packet *spkt, __u32 family,
						  __u32 syn_seq, __u32 cookie)
{
	if (synproxy_is_shared_cookie(spkt, family, syn_seq, cookie))
		return cookie & COOKIE_MSS_MASK;
	return synproxy_is_kernel_cookie(spkt, family, syn_seq, cookie)
		       ? synproxy_kernel_cookie_mss_idx(spkt, family, syn_seq, cookie)
		       : -1;
}

/* Does the ACK bring a cookie of ours? Then its client is proven. */
static __always_inline bool synproxy_verify_ack(struct synproxy_packet *spkt,
						struct tcp_adjust *adj, __u32 family)
{
	struct synproxy_auth *auth = synproxy_auth_scratch();
	__u32 cookie = adj->ack_seq - 1, syn_seq = adj->seq - 1;
	int mss_idx;

	if (!auth)
		return false;
	mss_idx = synproxy_decode_cookie(spkt, family, syn_seq, cookie);
	/* Where the ACK got lost, a probe of the closed window is next; Linux gives it the SYN's own number. */
	if (mss_idx < 0)
		mss_idx = synproxy_decode_cookie(spkt, family, ++syn_seq, cookie);
	if (mss_idx < 0)
		return false;
	auth->cookie = cookie;
	auth->cookie_tsval = adj->tsecr;
	auth->first_seq = syn_seq + 1;
	auth->window = adj->window;
	auth->syn_options = mss_idx << SYN_OPT_MSS_SHIFT |
			    (adj->tsval ? adj->tsecr & SYN_OPT_TSVAL_MASK : SYN_OPT_NO_WSCALE);
	auth->verified_key = auth->challenged_key;
	return true;
}

/* The SYN to the server. tsval: the client's timestamp */
static __always_inline void synproxy_build_server_syn(struct synproxy_packet *spkt, __u32 tsval,
						      __u32 family, struct local_port *lport,
						      struct synproxy_port *proxy)
{
	__u32 syn_options = proxy->syn_options, wscale = syn_options & SYN_OPT_WSCALE_MASK,
	      window = proxy->window;

	if (wscale != SYN_OPT_NO_WSCALE)
		window <<= wscale;
	spkt->tcp.seq = bpf_htonl(lport_server_first_seq(lport) - 1);
	spkt->tcp.syn = 1;
	spkt->tcp.window = bpf_htons(window > 0xffff ? 0xffff : window);
	synproxy_write_syn_options(
		spkt,
		segment_sizes[family == FAMILY_IPV6]
			     [syn_options >> SYN_OPT_MSS_SHIFT & (MSS_TABLE_SIZE - 1)],
		syn_options, wscale, tsval + lport->tsval_delta, 0);
}

/* What a server would say that does not want the connection. */
static __always_inline void synproxy_build_refusal(struct synproxy_packet *spkt, __u32 family,
						   struct local_port *lport)
{
	synproxy_packet_reverse(spkt, family);
	spkt->tcp.ack_seq = bpf_htonl(lport_server_first_seq(lport));
	spkt->tcp.ack = 1;
	spkt->tcp.rst = 1;
	spkt->tcp.doff = 5;
}

/*
 * What a client would say to a server that acknowledges something other than its SYN, as it still has an earlier
 * connection (RFC 9293, 3.5.1). The next SYN gets through.
 */
static __always_inline void synproxy_build_server_reset(struct synproxy_packet *spkt,
							struct tcp_adjust *adj, __u32 family)
{
	synproxy_packet_reverse(spkt, family);
	spkt->tcp.seq = bpf_htonl(adj->ack_seq);
	spkt->tcp.rst = 1;
	spkt->tcp.doff = 5;
}

/* The end of the handshake, for the server. Its number is that of the client's data: a header goes in front. */
static __always_inline void synproxy_build_server_ack(struct synproxy_packet *spkt,
						      struct tcp_adjust *adj, __u32 family,
						      struct local_port *lport,
						      struct synproxy_port *proxy)
{
	__u32 window = proxy->window << synproxy_request_window_shift(proxy);

	synproxy_packet_reverse(spkt, family);
	spkt->tcp.seq = bpf_htonl(adj->ack_seq + lport->header_len);
	spkt->tcp.ack_seq = bpf_htonl(adj->seq + 1);
	spkt->tcp.ack = 1;
	spkt->tcp.window = bpf_htons(window > 0xffff ? 0xffff : window);
	synproxy_write_timestamps(spkt, adj->tsval ? adj->tsecr : 0, adj->tsval);
}

/*
 * The server's answer as a packet that opens the window: what comes after it takes it to the client. header_sent: a header
 * has gone to the server, so this does not say that nothing has (client_addr_on_reply).
 */
static __always_inline void synproxy_build_window_update(struct synproxy_packet *spkt,
							 struct tcp_adjust *adj,
							 struct synproxy_port *proxy,
							 int header_sent)
{
	spkt->tcp.seq = bpf_htonl(adj->seq + 1);
	spkt->tcp.ack_seq = bpf_htonl(adj->ack_seq + header_sent);
	spkt->tcp.ack = 1;
	spkt->tcp.window =
		bpf_htons(adj->wscale ? adj->window >> synproxy_wscale(proxy) : adj->window);
	synproxy_write_timestamps(spkt, adj->tsval, adj->tsecr);
}

#endif

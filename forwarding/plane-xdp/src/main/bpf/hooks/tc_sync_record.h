/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * tc_sync_record: builds and sends sync records. A sync record is a signed UDP datagram that reports one new TCP
 * connection to a peer director, so that the connection survives a failover before the daemon's next scan of the table
 * (docs/development/records.md).
 *
 * The record is sent just before the SYN or, with NAT, the SYN-ACK is forwarded. A BPF program cannot create a packet,
 * but a tc program can clone one:
 *
 * 1. datapath/sync/sync_record.h decides that a record is needed, and leaves the connection's key in the per-CPU
 *    sync_pending_scratch().
 * 2. tc_send_records() marks the segment in skb->cb, and sends one clone per recipient to the loopback device.
 * 3. sluice_record() is attached to the loopback's egress, and runs at once on the same CPU. It recognizes the mark,
 *    overwrites the clone with the record, and has the kernel send it to the peer.
 *
 * XDP cannot clone, so it hands such a segment to tc first (include/xdp_to_tc.h). include/record_types.h has the wire
 * format.
 */
#ifndef SLUICE_TC_SYNC_RECORD_H
#define SLUICE_TC_SYNC_RECORD_H

#include "../include/siphash.h"
#include "../datapath/fnat/lport_alloc.h"
#include "../datapath/client_addr/client_addr_state.h"
#include "../datapath/sync/sync_record.h"

/*
 * The indexes in skb->cb that tc_send_records() sets for sluice_record(). Index 0 belongs to ctx_is_egress().
 *
 * CB_SEED and the following word hold config.seed, which marks the clone as the data plane's own.
 */
#define CB_SEED 1
/* The index into sync_state.recipient. */
#define CB_RECIPIENT 3
/* An enum record_kind. */
#define CB_KIND 4

/*
 * Sends a record of this kind to every recipient, by cloning the packet to the loopback. Always returns 0. The call
 * invalidates packet pointers and overwrites the target that bpf_redirect() has stored, so the caller must redirect
 * afterward.
 */
__noinline int tc_send_records(struct __sk_buff *skb, __u32 kind)
{
	struct sync_state *sync = sync_state_get();

	if (!sync)
		return 0;
	skb->cb[CB_SEED] = config.seed;
	skb->cb[CB_SEED + 1] = config.seed >> 32;
	skb->cb[CB_KIND] = kind;
#pragma nounroll
	for (__u32 i = 0; i < MAX_RECIPIENTS && i < READ_ONCE(sync->recipients); i++) {
		skb->cb[CB_RECIPIENT] = i;
		bpf_clone_redirect(skb, LOOPBACK_IFINDEX, 0);
	}
	skb->cb[CB_SEED] = 0;
	skb->cb[CB_SEED + 1] = 0;
	return 0;
}

/*
 * Sends a sync record if the segment in parsed_headers_scratch() needs one. It must be called before the segment is
 * redirected. server_accepted is true for a server's packet, of which only a SYN-ACK gets a record, and false for a
 * client's packet, of which only a SYN does.
 */
static __always_inline void tc_record_if_needed(struct __sk_buff *skb, bool server_accepted)
{
	if (sync_records_enabled() && sync_prepare_record_for_packet(server_accepted))
		tc_send_records(skb, RECORD_CONNECTION);
}

/* Sends the record in sync_pending_scratch() for the fast path. Invalidates packet pointers. */
static __always_inline void ctx_record_before_rewrite(struct __sk_buff *skb)
{
	tc_send_records(skb, RECORD_CONNECTION);
}

/* Returns the fast path's action unchanged, because the record has already been sent. */
static __always_inline int ctx_record_after_rewrite(struct __sk_buff *skb, __u32 ifindex,
						    int action)
{
	return action;
}

/*
 * Adds the full NAT state of the connection to the record: its local address and port, its TCP offsets, and the state
 * of the client address header (PROXY protocol or TOA) and of the SYN proxy. Adds nothing if the connection does not
 * own a local port. include/record_types.h explains the record's fields.
 */
static __always_inline void record_fill_lport(struct record *to, struct conn_ref *ref,
					      struct flow *flow, __u32 real_idx, __u16 server_port)
{
	struct conn_lport conn_lport = conn_lport_read(ref->conn_lport);
	__u32 slot = lport_slot(real_idx, conn_lport.addr_flags, server_port, IPPROTO_TCP,
				conn_lport.port);
	struct address *local = TABLE_AT(local_addresses, conn_lport.addr_flags);
	struct synproxy_port *proxy = TABLE_AT(proxied_ports, slot);
	struct local_port *lport = TABLE_AT(local_ports, slot);

	if (conn_lport.owner_tag != ref->owner_tag || !lport || !proxy || !local ||
	    READ_ONCE(lport->key) != flow->key)
		return;
	to->local = *local;
	to->local_port = lport->port;
	to->port_at_server = lport->server_port;
	to->told = (lport->addr_flags & DELIVERY_BITS) |
		   (lport->unconfirmed ? DELIVERY_BIT_UNCONFIRMED : 0) | lport->header_len;
	to->sequence = lport->seq_delta;
	to->stamp = lport->tsval_delta;
	to->answer = lport->reply_seq_delta;
	to->ends = lport->close_info;
	to->cookie = lport->early_cookie;
	to->first = lport->first_seq;
	if (lport->proxied) {
		to->answer_stamp = proxy->reply_tsval_delta;
		to->proxied = proxy->state;
	}
}

/*
 * Fills in the record from the entry of the connection in sync_pending_scratch(). Returns 0 if the entry is
 * gone. A SYN on an established entry is reported as a handshake, because that entry may be stale.
 */
__noinline int record_fill_pending(struct record *to)
{
	struct pending_record_state *state = sync_pending_scratch();
	struct service *service;
	struct conn_ref ref = {};
	struct flow flow = {};
	struct real *real;
	__u32 meta;

	if (!to || !state)
		return 0;
	flow.key = state->pending.key[0] | (__u64)state->pending.key[1] << 32;
	flow.client = state->pending.client;
	service = TABLE_AT(services, flow.key >> SERVICE_SHIFT);
	if (!service)
		return 0;
	flow.family = service->family;
	flow_set_endpoint(&flow, flow.key >> SERVICE_SHIFT, service->key);
	if (!conn_find_ref(&flow, &ref))
		return 0;
	meta = READ_ONCE(ref.conn->meta);
	real = TABLE_AT(reals, meta);
	if (!real)
		return 0;
	to->state = state_is_half_open(conn_state(meta)) ? conn_state(meta) : ST_SYN_RECV;
	if (state->pending.server_accepted)
		to->state = ST_SYNACK;
	to->conn_stamp = conn_stamp(ref.conn);
	to->family = flow.family;
	if (flow.family == FAMILY_IPV6)
		to->client = flow.client;
	else
		to->client.word[0] = (__u32)flow.key;
	to->client_port = flow.key >> 32;
	to->mark = service->mark;
	/*
	 * A firewall mark's service has no address or port of its own. The one to which the client has connected is
	 * known only from the lookup for the server's reply.
	 */
	to->vip = state->pending.server_accepted && service->mark ? state->pending.vip.address
								  : service->address;
	to->vip_port = state->pending.server_accepted && service->mark ? state->pending.vip.port
								       : service->port;
	to->server = real->address;
	to->server_family = real->family;
	to->server_port = real->port;
	to->method = real->flags & REAL_FNAT ? RECORD_FULL_NAT : real->method;
	if (real->flags & REAL_FNAT)
		record_fill_lport(to, &ref, &flow, meta & REAL_MASK,
				  nat_server_port(service, real, state->pending.vip.port));
	return 1;
}

/*
 * The datagram that replaces the clone. The IPv4 header is padded in front, so that the UDP header has the same offset
 * for both families.
 */
struct record_packet {
	union {
		/* The IP header for an IPv6 recipient. */
		struct ipv6hdr ip6;
		struct {
			__u32 padding[5];
			/* The IP header for an IPv4 recipient. */
			struct iphdr ip;
		};
	};
	/* The UDP header. */
	struct udphdr udp;
	union {
		/* The payload in its full form. */
		struct record record;
		/* The payload in its short form. The rest of the union is then zero. */
		struct short_record shortened;
	};
} __attribute__((aligned(8)));

static __always_inline bool addr_fits_ipv4(const struct address *a)
{
	return !(a->word[1] | a->word[2] | a->word[3]);
}

/*
 * Replaces a record with a struct short_record, if the recipient understands that form and no information is lost.
 * Returns 1 if it has done so.
 */
__noinline int record_shorten(struct record_packet *rpkt)
{
	struct short_record shortened;
	struct record *r;

	if (!rpkt)
		return 0;
	r = &rpkt->record;
	/* A recipient that understands the short form chooses an even channel number. */
	if (r->channel & 1 || r->kind != RECORD_CONNECTION || r->family != FAMILY_IPV4 ||
	    r->server_family != FAMILY_IPV4 || r->method == RECORD_FULL_NAT || r->mark ||
	    !addr_fits_ipv4(&r->vip) || !addr_fits_ipv4(&r->server))
		return 0;
	shortened = (struct short_record){
		.signature = r->signature,
		.processor = r->processor,
		.number = r->number,
		.channel = r->channel,
		.nanos = r->nanos,
		.client = r->client.word[0],
		.vip = r->vip.word[0],
		.server = r->server.word[0],
		.client_port = r->client_port,
		.vip_port = r->vip_port,
		.server_port = r->server_port,
		.state = r->state,
		.method = r->method,
		.conn_stamp = r->conn_stamp,
	};
	__builtin_memset(r, 0, sizeof(*r));
	rpkt->shortened = shortened;
	return 1;
}

/*
 * Returns the sum of the 32-bit words of a range, not yet folded. `bytes` is a constant. For so few words, unrolled
 * additions replace a call of bpf_csum_diff().
 */
static __always_inline __u64 record_sum(const void *from, __u32 bytes)
{
	__u64 sum = 0;

#pragma unroll
	for (__u32 i = 0; i < bytes / 4; i++)
		sum += ((const __u32 *)from)[i];
	return sum;
}

/*
 * Writes the IP and UDP headers and their checksums, for a payload of record_bytes bytes. Always returns 0.
 *
 * The clone may have inherited checksum offload from the TCP segment. The device then writes a checksum at the offset
 * of TCP's checksum field, which in this datagram is record.offloaded. That field is therefore set to the sum of the
 * pseudo header. Because the UDP checksum is valid, the device computes the same value again, and the datagram stays
 * intact.
 */
__noinline int record_write_headers(struct record_packet *rpkt, struct sync_recipient *to,
				    __u32 record_bytes)
{
	__u16 datagram = sizeof(rpkt->udp) + record_bytes;
	__u64 sum = bpf_htons(datagram) + bpf_htons(IPPROTO_UDP);

	if (!rpkt || !to)
		return 0;
	if (to->family == FAMILY_IPV6) {
		rpkt->ip6.version = 6;
		rpkt->ip6.payload_len = bpf_htons(datagram);
		rpkt->ip6.nexthdr = IPPROTO_UDP;
		rpkt->ip6.hop_limit = 64;
		*addr_from_in6(&rpkt->ip6.saddr) = to->source;
		*addr_from_in6(&rpkt->ip6.daddr) = to->address;
	} else {
		rpkt->ip.version = 4;
		rpkt->ip.ihl = 5;
		rpkt->ip.tot_len = bpf_htons(sizeof(rpkt->ip) + datagram);
		rpkt->ip.frag_off = bpf_htons(IP_DF);
		rpkt->ip.ttl = 64;
		rpkt->ip.protocol = IPPROTO_UDP;
		rpkt->ip.saddr = to->source.word[0];
		rpkt->ip.daddr = to->address.word[0];
		rpkt->ip.check = csum_apply_diff(0xffff, record_sum(&rpkt->ip, sizeof(rpkt->ip)));
	}
	sum += csum_address(&to->source) + csum_address(&to->address);
	rpkt->udp.source = to->port;
	rpkt->udp.dest = to->port;
	rpkt->udp.len = bpf_htons(datagram);
	rpkt->record.offloaded = ~csum_apply_diff(0xffff, sum);
	sum += record_sum(&rpkt->udp, sizeof(rpkt->udp) + sizeof(rpkt->shortened));
	if (record_bytes > sizeof(rpkt->shortened))
		sum += record_sum(&rpkt->shortened + 1,
				  sizeof(rpkt->record) - sizeof(rpkt->shortened));
	rpkt->udp.check = csum_apply_diff(0xffff, sum) ?: 0xffff;
	return 0;
}

/* Overwrites the clone with an Ethernet header and the datagram in rpkt. Returns false on failure. */
static __always_inline bool record_replace_packet(struct __sk_buff *skb, struct record_packet *rpkt,
						  __u32 family, __u32 record_bytes)
{
	__u32 bytes = (family == FAMILY_IPV6 ? sizeof(rpkt->ip6) : sizeof(rpkt->ip)) +
		      sizeof(rpkt->udp) + record_bytes;
	struct ethhdr eth = { .h_proto = bpf_htons(family == FAMILY_IPV6 ? ETH_P_IPV6 : ETH_P_IP) };

	if ((skb->protocol != eth.h_proto && bpf_skb_change_proto(skb, eth.h_proto, 0)) ||
	    bpf_skb_change_tail(skb, sizeof(eth) + bytes, 0) ||
	    bpf_skb_store_bytes(skb, 0, &eth, sizeof(eth), 0))
		return false;
	return !bpf_skb_store_bytes(skb, sizeof(eth),
				    family == FAMILY_IPV6 ? (void *)&rpkt->ip6 : &rpkt->ip, bytes,
				    BPF_F_RECOMPUTE_CSUM | BPF_F_INVALIDATE_HASH);
}

/* The sequence counter of one CPU for one recipient. A "channel" is one recipient's subscription to the records. */
struct record_count {
	/* The channel to which the count belongs. A new channel restarts the count. */
	__u64 channel;
	/* The number of records sent on that channel. */
	__u32 sent;
};

/*
 * Maps a recipient's index to the number of records that this CPU has sent to it. Newly loaded programs start again at
 * 0.
 */
PERCPU_MAP(record_counts, struct record_count, MAX_RECIPIENTS);

/*
 * Gives the record a sequence number, so that the recipient can detect lost records. Each CPU has its own sequence, so
 * the records of one sequence leave in order. Always returns 0.
 */
__noinline int record_set_sequence(struct record *record, struct sync_recipient *to,
				   __u32 recipient_idx)
{
	struct record_count *count = map_lookup(&record_counts, &recipient_idx);

	if (!record || !to || !count)
		return 0;
	if (count->channel != to->channel)
		*count = (struct record_count){ .channel = to->channel };
	record->processor = bpf_get_smp_processor_id();
	record->number = ++count->sent;
	return 0;
}

/* Sets the record's channel and timestamp, and signs it with the recipient's key. Returns 1 if it has shortened it. */
__noinline int record_seal(struct record_packet *rpkt, struct sync_recipient *to)
{
	struct record *record;

	if (!rpkt || !to)
		return 0;
	record = &rpkt->record;
	record->channel = to->channel;
	record->nanos = clock_now_nanos() + to->clock;
	if (record->channel & CHANNEL_WITHOUT_STAMPS) {
		record->conn_stamp = 0;
		record->signature = siphash(&to->key, &record->channel, RECORD_SIGNED_WORDS - 1);
		return record_shorten(rpkt);
	}
	if (record_shorten(rpkt)) {
		record->signature = siphash(&to->key, &record->offloaded, SHORT_RECORD_SIGNED_WORDS);
		return 1;
	}
	record->signature = siphash(&to->key, &record->channel, RECORD_SIGNED_WORDS);
	return 0;
}

/*
 * Has the kernel send the record to its recipient, and returns the tc action. The kernel resolves the next hop. It
 * looks up a route only if the recipient is behind a router. Otherwise the recipient itself is the next hop.
 */
__noinline int record_redirect(struct sync_recipient *to, __u32 is_on_link)
{
	struct bpf_redir_neigh next;

	if (!to)
		return TC_ACT_SHOT;
	if (!is_on_link)
		return bpf_redirect_neigh(to->ifindex, NULL, 0, 0);
	next.nh_family = to->family;
	__builtin_memcpy(next.ipv6_nh, &to->address, sizeof(next.ipv6_nh));
	return bpf_redirect_neigh(to->ifindex, &next, sizeof(next), 0);
}

/*
 * Runs at the loopback's egress. Turns a clone from tc_send_records() into a sync record, and lets all other packets
 * pass. Records are sent even while the daemon is not running.
 */
SEC("tc")
int sluice_record(struct __sk_buff *skb)
{
	struct record_packet rpkt;
	struct sync_state *sync;
	struct sync_recipient *to;
	__u32 bytes;

	if (skb->cb[CB_SEED] != (__u32)config.seed || skb->cb[CB_SEED + 1] != config.seed >> 32)
		return TC_ACT_UNSPEC;
	sync = sync_state_get();
	if (!sync)
		return TC_ACT_SHOT;
	to = &sync->recipient[CTX_FIELD(skb, cb[CB_RECIPIENT]) & (MAX_RECIPIENTS - 1)];
	__builtin_memset(&rpkt, 0, sizeof(rpkt));
	rpkt.record.kind = skb->cb[CB_KIND];
	if (rpkt.record.kind == RECORD_CONNECTION && !record_fill_pending(&rpkt.record))
		return TC_ACT_SHOT;
	record_set_sequence(&rpkt.record, to, CTX_FIELD(skb, cb[CB_RECIPIENT]));
	bytes = record_seal(&rpkt, to) ? sizeof(rpkt.shortened) : sizeof(rpkt.record);
	if (to->channel & CHANNEL_WITHOUT_STAMPS)
		bytes -= sizeof(rpkt.record.conn_stamp);
	record_write_headers(&rpkt, to, bytes);
	if (!(to->family == FAMILY_IPV6 ? record_replace_packet(skb, &rpkt, FAMILY_IPV6, bytes)
					: record_replace_packet(skb, &rpkt, FAMILY_IPV4, bytes)))
		return TC_ACT_SHOT;
	skb->mark = 0;
	return record_redirect(to, sync->on_link >> (CTX_FIELD(skb, cb[CB_RECIPIENT]) &
						     (MAX_RECIPIENTS - 1)) & 1);
}

/*
 * Sends a probe record to every recipient. The daemon runs this program once a second as a test run
 * (BPF_PROG_TEST_RUN), with any IP packet. A probe shows a peer that records reach it. The kind RECORD_PAUSED also
 * explains why no connections are reported.
 */
SEC("tc")
int sluice_probe(struct __sk_buff *skb)
{
	struct sync_state *sync = sync_state_get();

	return tc_send_records(skb, sync && sync_records_paused(sync, clock_now()) ? RECORD_PAUSED
										   : RECORD_PROBE);
}

#endif

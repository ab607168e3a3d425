/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Sends records (docs/development/records.md). A program cannot make a packet, only clone one. So a marked clone goes to
 * the loopback, at whose egress sluice_record runs at once, on the same processor, and turns it into the record.
 */
#ifndef SLUICE_TC_SYNC_RECORD_H
#define SLUICE_TC_SYNC_RECORD_H

#include "../include/siphash.h"
#include "../datapath/fnat/lport_alloc.h"
#include "../datapath/client_addr/client_addr_state.h"
#include "../datapath/sync/sync_record.h"

/* Words of skb->cb; the first is ctx_is_egress()'s. */
#define CB_SEED 1 /* and the next one */
#define CB_RECIPIENT 3
#define CB_KIND 4

/* One clone for each recipient. It voids packet pointers, and what bpf_redirect() has noted. */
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

/* Before the segment of parsed_headers_scratch() is sent on; as in sync_prepare_record_for_packet(). */
static __always_inline void tc_record_if_needed(struct __sk_buff *skb, bool server_accepted)
{
	if (sync_records_enabled() && sync_prepare_record_for_packet(server_accepted))
		tc_send_records(skb, RECORD_CONNECTION);
}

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

/* Fills in the connection that is due; 0: it is gone, or a SYN has come for an established one. */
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
	if (!real || !(state->pending.server_accepted || state_is_half_open(conn_state(meta))))
		return 0;
	to->state = state->pending.server_accepted ? ST_SYNACK : conn_state(meta);
	to->family = flow.family;
	if (flow.family == FAMILY_IPV6)
		to->client = flow.client;
	else
		to->client.word[0] = (__u32)flow.key;
	to->client_port = flow.key >> 32;
	to->mark = service->mark;
	/* Where a client of a mark or of all ports has connected to, only the reply says. */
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

/* The IP header ends where the other family's does. */
struct record_packet {
	union {
		struct ipv6hdr ip6;
		struct {
			__u32 padding[5];
			struct iphdr ip;
		};
	};
	struct udphdr udp;
	union {
		struct record record;
		struct short_record shortened; /* followed by zeros */
	};
} __attribute__((aligned(8)));

static __always_inline bool addr_fits_ipv4(const struct address *a)
{
	return !(a->word[1] | a->word[2] | a->word[3]);
}

/* Replaces the signed record with its short form, if the recipient reads that and no field is lost. 1: it has. */
__noinline int record_shorten(struct record_packet *rpkt)
{
	struct short_record shortened;
	struct record *r;

	if (!rpkt)
		return 0;
	r = &rpkt->record;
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
	};
	__builtin_memset(r, 0, sizeof(*r));
	rpkt->shortened = shortened;
	return 1;
}

/*
 * The clone of a segment may have left its checksum to the device, which then overwrites the place of TCP's. With the
 * pseudo header's sum there and a valid checksum of UDP, it writes the same value again.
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
		rpkt->ip.check =
			csum_apply_diff(0xffff, (__u32)bpf_csum_diff(NULL, 0, (void *)&rpkt->ip,
								     sizeof(rpkt->ip), 0));
	}
	sum += csum_address(&to->source) + csum_address(&to->address);
	rpkt->udp.source = to->port;
	rpkt->udp.dest = to->port;
	rpkt->udp.len = bpf_htons(datagram);
	rpkt->record.offloaded = ~csum_apply_diff(0xffff, sum);
	sum += (__u32)bpf_csum_diff(NULL, 0, (void *)&rpkt->udp,
				    sizeof(rpkt->udp) + sizeof(rpkt->record), 0);
	rpkt->udp.check = csum_apply_diff(0xffff, sum) ?: 0xffff;
	return 0;
}

/* Puts the packet in the clone's place; 0: there is no room. */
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

struct record_count {
	__u64 channel;
	__u32 sent;
};

/* The recipient's place -> how many records this processor has sent it. New programs count from the beginning. */
PERCPU_MAP(record_counts, struct record_count, MAX_RECIPIENTS);

/* Lets the recipient notice lost records. Each processor counts for itself, so its records leave in their order. */
__noinline int record_set_sequence(struct record *record, struct sync_recipient *to,
				   __u32 recipient_idx)
{
	struct record_count *count = bpf_map_lookup_elem(&record_counts, &recipient_idx);

	if (!record || !to || !count)
		return 0;
	if (count->channel != to->channel)
		*count = (struct record_count){ .channel = to->channel };
	record->processor = bpf_get_smp_processor_id();
	record->number = ++count->sent;
	return 0;
}

__noinline int record_sign(struct record *record, struct sync_recipient *to)
{
	if (!record || !to)
		return 0;
	record->channel = to->channel;
	record->nanos = bpf_ktime_get_ns() + to->clock;
	record->signature = siphash(&to->key, &record->channel, RECORD_SIGNED_WORDS);
	return 0;
}

/* At the loopback's egress. The kernel routes the record and resolves its next hop, so that needs no daemon. */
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
	record_sign(&rpkt.record, to);
	bytes = record_shorten(&rpkt) ? sizeof(rpkt.shortened) : sizeof(rpkt.record);
	record_write_headers(&rpkt, to, bytes);
	if (!(to->family == FAMILY_IPV6 ? record_replace_packet(skb, &rpkt, FAMILY_IPV6, bytes)
					: record_replace_packet(skb, &rpkt, FAMILY_IPV4, bytes)))
		return TC_ACT_SHOT;
	skb->mark = 0;
	return bpf_redirect_neigh(to->ifindex, NULL, 0, 0);
}

/* A test-run each second, with any IP packet: it shows the peers that records reach them, or why none do. */
SEC("tc")
int sluice_probe(struct __sk_buff *skb)
{
	struct sync_state *sync = sync_state_get();

	return tc_send_records(skb, sync && sync_records_paused(sync, clock_now()) ? RECORD_PAUSED
										   : RECORD_PROBE);
}

#endif

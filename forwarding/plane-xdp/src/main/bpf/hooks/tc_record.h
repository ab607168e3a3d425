/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Sends records (docs/development/records.md). A program cannot make a packet, only clone one. So a marked clone goes to
 * the loopback, at whose egress sluice_record runs at once, on the same processor, and turns it into the record.
 */
#ifndef SLUICE_TC_RECORD_H
#define SLUICE_TC_RECORD_H

#include "../include/siphash.h"
#include "../stages/free_port.h"
#include "../stages/port_delivery.h"
#include "../stages/record.h"

/* Words of skb->cb; the first is hook_leaves()'s. */
#define CB_SEED 1 /* and the next one */
#define CB_RECIPIENT 3
#define CB_KIND 4

/* One clone for each recipient. It voids packet pointers, and what bpf_redirect() has noted. */
__noinline int tc_send_records(struct __sk_buff *skb, __u32 kind)
{
	struct recording *r = recording_space();

	if (!r)
		return 0;
	skb->cb[CB_SEED] = config.seed;
	skb->cb[CB_SEED + 1] = config.seed >> 32;
	skb->cb[CB_KIND] = kind;
#pragma nounroll
	for (__u32 i = 0; i < RECIPIENTS && i < READ(r->recipients); i++) {
		skb->cb[CB_RECIPIENT] = i;
		bpf_clone_redirect(skb, LOOPBACK, 0);
	}
	skb->cb[CB_SEED] = 0;
	skb->cb[CB_SEED + 1] = 0;
	return 0;
}

/* Before the segment of head_space() is sent on; as in is_record_due(). */
static __always_inline void tc_record(struct __sk_buff *skb, __u32 answered)
{
	if (sends_records() && is_record_due(answered))
		tc_send_records(skb, RECORD_CONNECTION);
}

static __always_inline void describe_port(struct record *to, struct holder *h, struct flow *f, __u32 real,
					  __u16 server_port)
{
	struct given_port given = read_given(h->given);
	__u32 place = place_of_port(real, given.local, server_port, IPPROTO_TCP, given.port);
	struct address *local = AT(local_addresses, given.local);
	struct proxied_port *proxied = AT(proxied_ports, place);
	struct local_port *at = AT(local_ports, place);

	if (given.owner != h->owner || !at || !proxied || !local || READ(at->key) != f->key)
		return;
	to->local = *local;
	to->local_port = at->port;
	to->port_at_server = at->server_port;
	to->told = (at->local & TOLD_ALL) | (at->unconfirmed ? TOLD_UNCONFIRMED : 0) | at->header;
	to->sequence = at->sequence;
	to->stamp = at->stamp;
	to->answer = at->answer;
	to->ends = at->ends;
	to->cookie = at->early_cookie;
	to->first = at->first;
	if (at->proxied) {
		to->answer_stamp = proxied->answer_stamp;
		to->proxied = proxied->state;
	}
}

/* Fills in the connection that is due; 0: it is gone, or a SYN has come for an established one. */
__noinline int describe_due(struct record *to)
{
	struct due_records *mine = due_space();
	struct service *service;
	struct holder h = {};
	struct flow f = {};
	struct real *real;
	__u32 meta;

	if (!to || !mine)
		return 0;
	f.key = mine->due.key[0] | (__u64)mine->due.key[1] << 32;
	f.client = mine->due.client;
	service = AT(services, f.key >> SERVICE_SHIFT);
	if (!service)
		return 0;
	f.family = service->family;
	set_endpoint(&f, f.key >> SERVICE_SHIFT, service->key);
	if (!find_holder(&f, &h))
		return 0;
	meta = READ(h.conn->meta);
	real = AT(reals, meta);
	if (!real || !(mine->due.answered || is_half_open(state_of(meta))))
		return 0;
	to->state = mine->due.answered ? ST_SYNACK : state_of(meta);
	to->family = f.family;
	if (f.family == FAMILY_IPV6)
		to->client = f.client;
	else
		to->client.word[0] = (__u32)f.key;
	to->client_port = f.key >> 32;
	to->mark = service->mark;
	/* Where a client of a mark or of all ports has connected to, only the reply says. */
	to->vip = mine->due.answered && service->mark ? mine->due.vip.address : service->address;
	to->vip_port = mine->due.answered && service->mark ? mine->due.vip.port : service->port;
	to->server = real->address;
	to->server_family = real->family;
	to->server_port = real->port;
	to->method = real->flags & REAL_FULL ? RECORD_FULL_NAT : real->method;
	if (real->flags & REAL_FULL)
		describe_port(to, &h, &f, meta & REAL_MASK, server_port(service, real, mine->due.vip.port));
	return 1;
}

/* The IP header ends where the other family's does. */
struct record_packet {
	union {
		struct ipv6hdr ip6;
		struct {
			__u32 nothing[5];
			struct iphdr ip;
		};
	};
	struct udphdr udp;
	union {
		struct record record;
		struct short_record shortened; /* followed by zeros */
	};
} __attribute__((aligned(8)));

static __always_inline int is_one_word(const struct address *a)
{
	return !(a->word[1] | a->word[2] | a->word[3]);
}

/* Replaces the signed record with its short form, if the recipient reads that and no field is lost. 1: it has. */
__noinline int shorten_record(struct record_packet *d)
{
	struct short_record shortened;
	struct record *r;

	if (!d)
		return 0;
	r = &d->record;
	if (r->channel & 1 || r->kind != RECORD_CONNECTION || r->family != FAMILY_IPV4 ||
	    r->server_family != FAMILY_IPV4 || r->method == RECORD_FULL_NAT || r->mark ||
	    !is_one_word(&r->vip) || !is_one_word(&r->server))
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
	d->shortened = shortened;
	return 1;
}

/*
 * The clone of a segment may have left its checksum to the device, which then overwrites the place of TCP's. With the
 * pseudo header's sum there and a valid checksum of UDP, it writes the same value again.
 */
__noinline int address_record(struct record_packet *d, struct recipient *to, __u32 record_bytes)
{
	__u16 datagram = sizeof(d->udp) + record_bytes;
	__u64 sum = bpf_htons(datagram) + bpf_htons(IPPROTO_UDP);

	if (!d || !to)
		return 0;
	if (to->family == FAMILY_IPV6) {
		d->ip6.version = 6;
		d->ip6.payload_len = bpf_htons(datagram);
		d->ip6.nexthdr = IPPROTO_UDP;
		d->ip6.hop_limit = 64;
		*address_of(&d->ip6.saddr) = to->source;
		*address_of(&d->ip6.daddr) = to->address;
	} else {
		d->ip.version = 4;
		d->ip.ihl = 5;
		d->ip.tot_len = bpf_htons(sizeof(d->ip) + datagram);
		d->ip.frag_off = bpf_htons(IP_DF);
		d->ip.ttl = 64;
		d->ip.protocol = IPPROTO_UDP;
		d->ip.saddr = to->source.word[0];
		d->ip.daddr = to->address.word[0];
		d->ip.check = csum_change(0xffff, (__u32)bpf_csum_diff(0, 0, (void *)&d->ip, sizeof(d->ip), 0));
	}
	sum += sum_of(&to->source) + sum_of(&to->address);
	d->udp.source = to->port;
	d->udp.dest = to->port;
	d->udp.len = bpf_htons(datagram);
	d->record.offloaded = ~csum_change(0xffff, sum);
	sum += (__u32)bpf_csum_diff(0, 0, (void *)&d->udp, sizeof(d->udp) + sizeof(d->record), 0);
	d->udp.check = csum_change(0xffff, sum) ?: 0xffff;
	return 0;
}

/* Puts the packet in the clone's place; 0: there is no room. */
static __always_inline int put_record(struct __sk_buff *skb, struct record_packet *d, __u32 family,
				      __u32 record_bytes)
{
	__u32 bytes = (family == FAMILY_IPV6 ? sizeof(d->ip6) : sizeof(d->ip)) + sizeof(d->udp) + record_bytes;
	struct ethhdr eth = { .h_proto = bpf_htons(family == FAMILY_IPV6 ? ETH_P_IPV6 : ETH_P_IP) };

	if ((skb->protocol != eth.h_proto && bpf_skb_change_proto(skb, eth.h_proto, 0)) ||
	    bpf_skb_change_tail(skb, sizeof(eth) + bytes, 0) || bpf_skb_store_bytes(skb, 0, &eth, sizeof(eth), 0))
		return 0;
	return !bpf_skb_store_bytes(skb, sizeof(eth), family == FAMILY_IPV6 ? (void *)&d->ip6 : &d->ip, bytes,
				    BPF_F_RECOMPUTE_CSUM | BPF_F_INVALIDATE_HASH);
}

struct record_count {
	__u64 channel;
	__u32 sent;
};

/* The recipient's place -> how many records this processor has sent it. New programs count from the beginning. */
PERCPU_MAP(record_counts, struct record_count, RECIPIENTS);

/* Lets the recipient notice lost records. Each processor counts for itself, so its records leave in their order. */
__noinline int number_record(struct record *record, struct recipient *to, __u32 place)
{
	struct record_count *count = bpf_map_lookup_elem(&record_counts, &place);

	if (!record || !to || !count)
		return 0;
	if (count->channel != to->channel)
		*count = (struct record_count){ .channel = to->channel };
	record->processor = bpf_get_smp_processor_id();
	record->number = ++count->sent;
	return 0;
}

__noinline int sign_record(struct record *record, struct recipient *to)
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
	struct record_packet d;
	struct recording *r;
	struct recipient *to;
	__u32 bytes;

	if (skb->cb[CB_SEED] != (__u32)config.seed || skb->cb[CB_SEED + 1] != config.seed >> 32)
		return TC_ACT_UNSPEC;
	r = recording_space();
	if (!r)
		return TC_ACT_SHOT;
	to = &r->recipient[CONTEXT_FIELD(skb, cb[CB_RECIPIENT]) & (RECIPIENTS - 1)];
	__builtin_memset(&d, 0, sizeof(d));
	d.record.kind = skb->cb[CB_KIND];
	if (d.record.kind == RECORD_CONNECTION && !describe_due(&d.record))
		return TC_ACT_SHOT;
	number_record(&d.record, to, CONTEXT_FIELD(skb, cb[CB_RECIPIENT]));
	sign_record(&d.record, to);
	bytes = shorten_record(&d) ? sizeof(d.shortened) : sizeof(d.record);
	address_record(&d, to, bytes);
	if (!(to->family == FAMILY_IPV6 ? put_record(skb, &d, FAMILY_IPV6, bytes)
					: put_record(skb, &d, FAMILY_IPV4, bytes)))
		return TC_ACT_SHOT;
	skb->mark = 0;
	return bpf_redirect_neigh(to->ifindex, 0, 0, 0);
}

/* A test-run each second, with any IP packet: it shows the peers that records reach them, or why none do. */
SEC("tc")
int sluice_probe(struct __sk_buff *skb)
{
	struct recording *r = recording_space();

	return tc_send_records(skb, r && are_records_paused(r, clock_now()) ? RECORD_PAUSED : RECORD_PROBE);
}

#endif

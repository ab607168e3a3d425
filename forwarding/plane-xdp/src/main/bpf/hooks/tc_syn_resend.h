/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Retransmits the SYN proxy's SYN to a server, for both hooks. A client that waits for its server to speak sends
 * nothing that could become another SYN, and programs have no timer that can send. So Java runs these programs as a
 * test-run (SynRetransmitter.java), and a clone of the test-run's packet leaves by the server's device.
 */
#ifndef SLUICE_TC_SYN_RESEND_H
#define SLUICE_TC_SYN_RESEND_H

#include "tc_syn_proxy.h"

/* Does the client of this port still have it, and wait? */
__noinline int is_waiting(struct local_port *at, __u64 key)
{
	struct flow f = {};
	struct holder h;

	if (!at || !key || key & KEY_LOCK || !at->proxied || either_has_ended(at))
		return 0;
	recall_flow(&f, at, key);
	return has_port(&f, at, &h) && state_of(READ(h.conn->meta)) != ST_CLOSE;
}

static __always_inline void address_draft(struct draft *d, __u32 family, const struct address *from,
					  const struct address *to)
{
	if (family == FAMILY_IPV6) {
		d->ip6.version = 6;
		d->ip6.nexthdr = IPPROTO_TCP;
		d->ip6.hop_limit = 64;
		*address_of(&d->ip6.saddr) = *from;
		*address_of(&d->ip6.daddr) = *to;
		return;
	}
	d->ip.version = 4;
	d->ip.ihl = 5;
	d->ip.frag_off = bpf_htons(IP_DF);
	d->ip.ttl = 64;
	d->ip.protocol = IPPROTO_TCP;
	d->ip.saddr = from->word[0];
	d->ip.daddr = to->word[0];
}

/* The packet has the port's place behind its Ethernet header. 1: a SYN was sent. */
static __always_inline int tc_resend(struct __sk_buff *skb, __u32 family)
{
	/* On the stack: a packet may come in between and use a processor's own space. */
	struct draft d __attribute__((aligned(8)));
	struct proxied_port *proxied;
	struct local_port *at;
	struct address *from;
	struct real *real;
	struct hop *hop;
	__u32 place = 0;
	__u64 key;

	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &place, sizeof(place)))
		return 0;
	place = redispatch_proxied(place, family);
	at = AT(local_ports, place);
	proxied = AT(proxied_ports, place);
	key = at ? READ(at->key) : 0;
	if (!at || !proxied || !is_waiting(BEHIND(at, key), key) || proxy_state(proxied) != PROXY_WAITING)
		return 0;
	at = BEHIND(at, key);
	real = AT(reals, at->real);
	from = seen_address(at);
	if (!real || !from || real->family != family || real->flags & REAL_REMOVED)
		return 0;
	hop = hop_of(real);
	if ((hop->flags & (HOP_RESOLVED | HOP_LOCAL)) != HOP_RESOLVED ||
	    (hop->flags & HOP_IPSEC && is_request_for_ipsec(real, family, from)))
		return 0;
	__builtin_memset(&d, 0, sizeof(d));
	address_draft(&d, family, from, &real->address);
	d.tcp.source = seen_port(at);
	d.tcp.dest = at->server_port;
	call_server(&d, proxied->stamp, family, at, proxied);
	return is_still_port(at, key) && hook_put(skb, &d, family, sizeof(struct ethhdr), 1) &&
	       !bpf_skb_store_bytes(skb, 0, hop, sizeof(hop->dst) + sizeof(hop->src), 0) &&
	       !bpf_clone_redirect(skb, hop->ifindex, 0);
}

SEC("tc")
int sluice_resend4(struct __sk_buff *skb)
{
	return tc_resend(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_resend6(struct __sk_buff *skb)
{
	return tc_resend(skb, FAMILY_IPV6);
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * Retransmits the SYN proxy's SYN to a server, for both hooks. A client that waits for its server to speak sends
 * nothing that could become another SYN, and programs have no timer that can send. So Java runs these programs as a
 * test-run (SynRetransmitter.java), and a clone of the test-run's packet leaves by the server's device.
 */
#ifndef SLUICE_TC_SYN_RESEND_H
#define SLUICE_TC_SYN_RESEND_H

#include "tc_synproxy.h"

/* Does the client of this port still have it, and wait? */
__noinline int synproxy_client_is_waiting(struct local_port *lport, __u64 key)
{
	struct flow flow = {};
	struct conn_ref ref;

	if (!lport || !key || key & KEY_LOCK || !lport->proxied || lport_either_closed(lport))
		return 0;
	lport_get_flow(&flow, lport, key);
	return lport_is_owned_by(&flow, lport, &ref) &&
	       conn_state(READ_ONCE(ref.conn->meta)) != ST_CLOSE;
}

static __always_inline void synproxy_packet_set_addresses(struct synproxy_packet *spkt,
							  __u32 family, const struct address *from,
							  const struct address *to)
{
	if (family == FAMILY_IPV6) {
		spkt->ip6.version = 6;
		spkt->ip6.nexthdr = IPPROTO_TCP;
		spkt->ip6.hop_limit = 64;
		*addr_from_in6(&spkt->ip6.saddr) = *from;
		*addr_from_in6(&spkt->ip6.daddr) = *to;
		return;
	}
	spkt->ip.version = 4;
	spkt->ip.ihl = 5;
	spkt->ip.frag_off = bpf_htons(IP_DF);
	spkt->ip.ttl = 64;
	spkt->ip.protocol = IPPROTO_TCP;
	spkt->ip.saddr = from->word[0];
	spkt->ip.daddr = to->word[0];
}

/* The packet has the port's place behind its Ethernet header. 1: a SYN was sent. */
static __always_inline bool tc_synproxy_resend_syn(struct __sk_buff *skb, __u32 family)
{
	/* On the stack: a packet may come in between and use a processor's own space. */
	struct synproxy_packet spkt __attribute__((aligned(8)));
	struct synproxy_port *proxy;
	struct local_port *lport;
	struct address *from;
	struct real *real;
	struct next_hop *hop;
	__u32 slot = 0;
	__u64 key;

	if (bpf_skb_load_bytes(skb, sizeof(struct ethhdr), &slot, sizeof(slot)))
		return false;
	slot = redispatch_synproxy(slot, family);
	lport = TABLE_AT(local_ports, slot);
	proxy = TABLE_AT(proxied_ports, slot);
	key = lport ? READ_ONCE(lport->key) : 0;
	if (!lport || !proxy || !synproxy_client_is_waiting(ADDR_DEP(lport, key), key) ||
	    synproxy_get_state(proxy) != SYNPROXY_WAITING)
		return false;
	lport = ADDR_DEP(lport, key);
	real = TABLE_AT(reals, lport->real_idx);
	from = lport_source_address(lport);
	if (!real || !from || real->family != family || real->flags & REAL_REMOVED)
		return false;
	hop = real_hop(real);
	if ((hop->flags & (HOP_RESOLVED | HOP_LOCAL)) != HOP_RESOLVED ||
	    (hop->flags & HOP_IPSEC && ipsec_may_apply_to_request(real, family, from)))
		return false;
	__builtin_memset(&spkt, 0, sizeof(spkt));
	synproxy_packet_set_addresses(&spkt, family, from, &real->address);
	spkt.tcp.source = lport_source_port(lport);
	spkt.tcp.dest = lport->server_port;
	synproxy_build_server_syn(&spkt, proxy->client_tsval, family, lport, proxy);
	return lport_recheck_key(lport, key) &&
	       ctx_replace_packet(skb, &spkt, family, sizeof(struct ethhdr), 1) &&
	       !bpf_skb_store_bytes(skb, 0, hop, sizeof(hop->dst) + sizeof(hop->src), 0) &&
	       !bpf_clone_redirect(skb, hop->ifindex, 0);
}

SEC("tc")
int sluice_resend4(struct __sk_buff *skb)
{
	return tc_synproxy_resend_syn(skb, FAMILY_IPV4);
}

SEC("tc")
int sluice_resend6(struct __sk_buff *skb)
{
	return tc_synproxy_resend_syn(skb, FAMILY_IPV6);
}

#endif

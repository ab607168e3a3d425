/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * connection_log: writes a record for each connection that a client opens, and for each move of its handshake.
 *
 * in:       a flow of a service with SERVICE_LOGGED, its server, its local port
 * out:      a record in the ring, which Java polls (LogRing.java)
 * maps:     log_rings, log_losses, outgoings (write), services, reals, local_addresses (read)
 * verdicts: none
 *
 * Only packets lead here, so entries from a peer or a replaced plane get no record. A full ring costs the record,
 * never the packet.
 */
#ifndef SLUICE_CONNECTION_LOG_H
#define SLUICE_CONNECTION_LOG_H

#include "flood.h"
#include "free_port.h"
#include "headers.h"
#include "nat_service.h"
#include "persist.h"
#include "proof.h"

struct log_ring {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, 65536); /* only a pattern: Java makes it with LOG_RING_BYTES */
};

/* 0 -> the ring; Java. It is missing until a service is logged, so other planes have no memory for it. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY_OF_MAPS);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u32);
	__array(values, struct log_ring);
} log_rings SEC(".maps");

/* processor % LOG_LOSS_ROWS -> records that found no room; programs, and Java takes them. */
ARRAY_MAP(log_losses, struct log_loss, LOG_LOSS_ROWS, BPF_F_MMAPABLE);

#define LOG_SLOT_BYTES (BPF_RINGBUF_HDR_SZ + sizeof(struct log_record))

_Static_assert(LOG_RING_BYTES % LOG_SLOT_BYTES == 0, "no record may wrap around");

static __always_inline int logs_connections(void)
{
	return !ASKS && unlikely(config.features & FEATURE_LOG);
}

static __always_inline int is_logged(__u32 number)
{
	struct service *service = AT(services, number);

	return service && service->flags & SERVICE_LOGGED;
}

/* 0: the record is lost. Reserving takes a lock of all processors, which a flood on a full ring must not. */
static __always_inline struct log_record *reserve_log_record(void)
{
	__u32 row = 0;
	void *ring = bpf_map_lookup_elem(&log_rings, &row);
	struct log_record *r;
	struct log_loss *loss;

	if (ring && bpf_ringbuf_query(ring, BPF_RB_AVAIL_DATA) < LOG_RING_BYTES - LOG_SLOT_BYTES) {
		r = bpf_ringbuf_reserve(ring, sizeof(*r), 0);
		if (r)
			return r;
	}
	row = my_processor() % LOG_LOSS_ROWS;
	loss = bpf_map_lookup_elem(&log_losses, &row);
	if (loss)
		(void)__sync_fetch_and_add(&loss->lines, 1);
	return 0;
}

/* The port at which a server gets the packets for this port of its service. */
static __always_inline __u16 port_at_server(struct service *service, struct real *real, __u16 port)
{
	return real->method == METHOD_NAT ? server_port(service, real, port) : port;
}

/* Adds both servers, and what the record needs of their service. */
static __always_inline void name_servers(struct log_record *r, __u32 number, __u32 left)
{
	struct service *service;
	struct real *real = AT(reals, number);

	service = real ? AT(services, real->service) : 0;
	if (!service)
		return;
	r->mark = service->mark;
	r->service_port = service->port;
	r->server = real->address;
	r->server_family = real->family;
	r->server_port = port_at_server(service, real, r->vip_port);
	real = left ? AT(reals, left) : 0;
	if (!real)
		return;
	r->from = real->address;
	r->from_family = real->family;
	r->from_port = port_at_server(service, real, r->vip_port);
}

/* local: the number of the local address << 16 | the port; 0: the server sees the client. */
__noinline int write_log_record(struct flow *f, struct log_draft *d, __u32 number, __u32 local)
{
	struct address *address;
	struct log_record *r;

	if (!f || !d)
		return 0;
	r = reserve_log_record();
	if (!r)
		return 0;
	__builtin_memset(r, 0, sizeof(*r));
	r->nanos = bpf_ktime_get_ns();
	r->protocol = d->protocol;
	r->family = f->family;
	if (f->family == FAMILY_IPV6)
		r->client = f->client;
	else
		r->client.word[0] = f->key;
	r->client_port = f->key >> 32;
	r->vip = d->vip;
	r->vip_port = d->vip_port;
	r->local_port = local;
	address = AT(local_addresses, local >> 16);
	if (address)
		r->local = *address;
	name_servers(r, number, d->from);
	bpf_ringbuf_submit(r, BPF_RB_NO_WAKEUP);
	return 1;
}

/* For write_log_record(). The port of NAT behind a SYN proxy is in no packet. */
static __always_inline __u32 visible_port(struct local_port *at)
{
	return at && !sees_client(at->real) ? at->address << 16 | at->port : 0;
}

static __always_inline int is_in_handshake(__u32 state)
{
	return is_half_open(state) || (state >= ST_SCTP_INIT1 && state <= ST_SCTP_COOKIE_ECHOED);
}

/* Runs before a packet changes its flow's entry. A SYN either repeats a handshake, or begins one on the old entry. */
__noinline int note_former_entry(struct opening *o)
{
	struct holder h;
	__u32 meta;

	if (!o || (o->event != EV_SYN && o->event != EV_INIT) || o->answers || !is_logged(o->flow.service) ||
	    !find_holder(&o->flow, &h))
		return 0;
	meta = READ(h.conn->meta);
	if (is_in_handshake(state_of(meta)) && !is_expired(meta, o->flow.now - READ(h.conn->seen)))
		o->tried = meta & REAL_MASK;
	else
		o->opened = 1;
	return 0;
}

/* Is the new entry a new connection? Not if sloppy_tcp picks up one that began at another director. */
static __always_inline int is_beginning(struct opening *o, struct service *service)
{
	return !has_states(o->protocol) || o->event == EV_SYN || o->event == EV_INIT || o->moved ||
	       is_proven(&o->flow) || was_hashed(service, o->flow.now);
}

/* Copies the destination of the packet of head_space(), which no stage has rewritten yet. */
__noinline int read_vip(HOOK_CTX *ctx, struct log_draft *d, __u32 family)
{
	struct headers *h = head_space();
	struct ipv6hdr *ip6;
	struct iphdr *ip;
	void *end;

	if (!h || !d)
		return 0;
	ip = (void *)CONTEXT_FIELD(ctx, data) + (h->l3 & 0x1f);
	ip6 = (void *)ip;
	end = (void *)CONTEXT_FIELD(ctx, data_end);
	if (family == FAMILY_IPV6 && (void *)(ip6 + 1) <= end)
		d->vip = *address_of(&ip6->daddr);
	else if ((void *)(ip + 1) <= end)
		d->vip.word[0] = ip->daddr;
	d->vip_port = h->destination_port;
	return 0;
}

/* Will the packet get a local port? */
static __always_inline int gets_port(__u32 number)
{
	struct real *real = AT(reals, number);

	return real && !(hop_of(real)->flags & HOP_LOCAL) && is_full_server(number);
}

/* Follows connect_flow(), and returns its result. With full NAT it leaves a draft for log_port(). */
__noinline int log_connection(HOOK_CTX *ctx, int real)
{
	struct opening *o = opening_space();
	struct service *service = o ? AT(services, o->flow.service) : 0;
	struct outgoing *g;
	struct log_draft *d;

	if (real <= 0 || !service || !(service->flags & SERVICE_LOGGED))
		return real;
	g = outgoing_space();
	if (!g)
		return real;
	d = &g->log;
	*d = (struct log_draft){ .protocol = o->protocol };
	read_vip(ctx, d, o->flow.family);
	if (o->tried && o->tried != real)
		d->from = o->tried;
	d->due = o->tried ? !!d->from : o->opened && is_beginning(o, service);
	if (gets_port(real))
		d->key = o->flow.key;
	else if (d->due)
		write_log_record(&o->flow, d, real, 0);
	return real;
}

/* The request has its port. A port that was just given always gets a record, as the server sees a new client. */
__noinline int log_port(struct outgoing *g)
{
	if (!g || g->log.key != g->flow.key)
		return 0;
	g->log.key = 0;
	if (g->log.due)
		write_log_record(&g->flow, &g->log, g->real, (g->local & (LOCALS - 1)) << 16 | g->port);
	return 0;
}

/*
 * Drafts a move that no client's packet has caused; the caller writes it. port: that of the server `at`, one of the
 * two. The address of a firewall mark's service is not known here.
 */
__noinline int draft_move(struct log_draft *d, __u32 from, __u32 at, __u32 port)
{
	struct real *real = AT(reals, at);
	struct service *service = real ? AT(services, real->service) : 0;

	if (!d || !service || !(service->flags & SERVICE_LOGGED))
		return 0;
	*d = (struct log_draft){
		.vip = service->address,
		.from = from,
		.vip_port = service->port && port == real->port ? service->port : port,
		.protocol = IPPROTO_TCP,
	};
	return 1;
}

/* The SYN-ACK of head_space() has taken the entry back to this server, and to the port at o->place. */
__noinline int log_move_back(struct opening *o, __u32 number)
{
	struct outgoing *g = outgoing_space();
	struct headers *h = head_space();

	if (o && g && h && draft_move(&g->log, o->meta & REAL_MASK, number, h->source_port))
		write_log_record(&o->flow, &g->log, number, o->place ? visible_port(AT(local_ports, o->place - 1)) : 0);
	return 0;
}

/* The SYN proxy has left this port for that of g. */
__noinline int log_proxied_move(struct outgoing *g, struct local_port *old)
{
	if (g && old && draft_move(&g->log, old->real, old->real, old->server_port))
		write_log_record(&g->flow, &g->log, g->real, visible_port(AT(local_ports, g->place)));
	return 0;
}

#endif

/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * persist: persistence: sends a client's new connections to the same server.
 *
 * in:       the opening of a connection, whose key is locked
 * out:      a real's number
 * maps:     services, reals (read), conns (read, write), locks; those of schedule
 * verdicts: those of schedule; contended
 *
 * A template is an entry of the main table with the masked client and port 0
 * (docs/development/ipvs.md#persistence). It holds while its server is there, also when that is
 * overloaded or has weight 0, and not when it is lost. Where clients are distinguished by calls (sip.h)
 * the key has a hash of client and call in their places. Java's sweep prolongs one that has
 * connections; two seconds of grace let it come by.
 */
#ifndef SLUICE_PERSIST_H
#define SLUICE_PERSIST_H

#include "../conn/insert.h"
#include "schedule.h"
#include "sip.h"

/* The search for another server: handshake.h */
struct redispatch_search {
	__u64 best_score; /* of the best so far */
	__u32 best_idx;
	__u32 base; /* as in the ring */
	__u32 count;
	__u32 policy;
	__u32 cursor;
	__u32 remaining;
};

struct conn_request {
	struct flow flow;
	struct flow template; /* of a persistent service */
	__u64 destination; /* folded; above it, of IPv6, a hash */
	__u8 event;
	__u8 protocol;
	__u8 side;
	__u8 rescheduled; /* its server was removed, and another one shall have it */
	__u32 template_lock; /* the template's lock: its number + 1; 0: none */
	__u8 from_icmp; /* by an ICMP error; the packet itself went by another director */
	__u8 lookup_skipped; /* nobody looked yet whether it has an entry */
	__u8 is_syn_ack; /* of a SYN: it has an ACK, too */
	__u8 server_lost; /* its server is lost, and it ends there */
	__u64 call_id_hash;  /* a hash of its Call-ID; 0: it has none, or is not asked for one */
	__u64 should_promote;  /* established now: for conn_promote(), which the stack has no room for everywhere */
	/* For redispatch.h and redispatch_reply.h: */
	__u32 syn_seq; /* the SYN's sequence number */
	__u32 meta;  /* of the flow's entry */
	__u32 previous_idx;  /* the server that the handshake has left; 0: none */
	__u32 lport_slot; /* of the local port that an answer goes to, plus 1; 0: none */
	__u16 l4;    /* as in struct parsed_headers */
	__u8 has_data;
	__u8 reply_state;
	__u8 retry_now; /* another server may be tried without waiting for the client */
	struct redispatch_search search;
	/* For connection_log.h: */
	__u32 opened; /* the packet has made an entry, or begins again on an old one */
	__u32 repeated_idx;  /* the server of the handshake that it repeats; 0: none */
};

_Static_assert(sizeof(((struct conn_request *)0)->template_lock) * 8 > LOCK_BITS, "many processors have many locks");

static __always_inline struct conn_request *conn_request_scratch(void)
{
	return SCRATCH(SCRATCH_CONN_REQUEST, struct conn_request);
}

/*
 * FTP's data connections must follow the login, also in a drain. Java ends the templates of clients that have no
 * connection there (FtpSessions.java).
 */
__noinline int persist_keeps_ftp_sessions(__u32 real_idx)
{
	struct real *real = TABLE_AT(reals, real_idx);
	struct service *service = real ? TABLE_AT(services, real->service_idx) : NULL;
	struct real_load *load = TABLE_AT(loads, real_idx);

	return service && load && service->ftp && (__s64)READ_ONCE(load->active) > 0 &&
	       (real->flags & (REAL_REMOVED | REAL_LOST | REAL_DRAINED)) ==
		       (REAL_LOST | REAL_DRAINED);
}

/* One that the sweep prolonged by a minute may have been seen in the future: its age is negative. */
static __always_inline bool persist_template_is_valid(__u32 real_idx, struct service *service,
						      __u32 age)
{
	struct real *real = TABLE_AT(reals, real_idx);

	if (!real || ((__s32)age > 0 && age > service->persistence + 4 * config.half_second))
		return false;
	if (real->flags & (REAL_REMOVED | REAL_LOST | REAL_DRAINED))
		return persist_keeps_ftp_sessions(real_idx);
	return real->weight || !(config.knobs & KNOB_EXPIRE_QUIESCENT);
}

/*
 * Does what has an entry leave a server that is there and does not serve? An established connection
 * stays unless the service says otherwise: the server may live on for those that it has. What opens
 * one, and what knows no end, has nothing to lose.
 */
static __always_inline bool conn_leaves_lost_server(struct conn_request *req, struct real *real)
{
	__u32 service_idx = real->service_idx, flags;
	struct service *service;

	if (likely(!(real->flags & REAL_LOST)))
		return false;
	service = TABLE_AT(services, service_idx);
	flags = service && !(real->flags & REAL_DRAINED) ? service->flags : 0;
	if (real->flags & REAL_DRAIN_EXPIRED)
		flags = SERVICE_LOST_RESET;
	req->server_lost =
		!(flags & SERVICE_LOST_DROP) &&
		(flags & (SERVICE_LOST_RESET | SERVICE_LOST_RESCHEDULE) ||
		 !proto_has_states(req->protocol) || req->event == EV_SYN || req->event == EV_INIT);
	return req->server_lost;
}

/* The bits of an IPv6 address that persistence looks at. */
static __always_inline void addr_mask_prefix(struct address *a, __u32 bits)
{
#pragma unroll
	for (int i = 0; i < 4; i++) {
		__s32 kept = (__s32)bits - 32 * i;

		if (kept <= 0)
			a->word[i] = 0;
		else if (kept < 32)
			a->word[i] &= bpf_htonl(~0U << (32 - kept));
	}
}

static __always_inline void persist_template_init(struct conn_request *req, struct service *service)
{
	struct flow *template = &req->template, *flow = &req->flow;
	struct address client = { { (__u32)flow->key & service->client_mask } };

	__u64 call_id_hash = req->call_id_hash;

	if (flow->family == FAMILY_IPV6) {
		client = flow->client;
		addr_mask_prefix(&client, service->client_prefix);
	}
	if (!call_id_hash) {
		flow_init(template, flow->family, &client, 0, flow->service_idx, flow->now);
		return;
	}
	sip_set_client(&client);
	client.word[0] ^= (__u32)call_id_hash;
	flow_init(template, flow->family, &client, (__u16)(call_id_hash >> 32), flow->service_idx,
		  flow->now);
}

static __always_inline struct service *persist_service(struct conn_request *req)
{
	struct service *service = TABLE_AT(services, req->flow.service_idx);

	if (!service || !service->persistence || service->flags & SERVICE_REMOVED)
		return NULL;
	return ADDR_DEP(service, READ_ONCE(service->persistence));
}

/* The caller holds the lock of the connection; that of the template may be the same one. */
static __always_inline bool persist_needs_separate_lock(struct flow *template,
							struct conn_request *req)
{
	return conn_lock_index(template) != conn_lock_index(&req->flow);
}

static __always_inline void persist_unlock(struct conn_request *req)
{
	__u32 lock_idx = req->template_lock - 1;
	struct conn_lock *lock;

	if (!req->template_lock)
		return;
	lock = TABLE_AT(locks, lock_idx);
	if (lock)
		conn_unlock(lock);
	req->template_lock = 0;
}

/* The template's server; -verdict; 0: there is none, and persist_finish_template must be called. */
__noinline int persist_find_template(struct conn_request *req)
{
	struct service *service;
	struct flow *template;
	struct conn *conn;
	struct conn_lock *lock = NULL;
	__u32 meta;

	if (!req)
		return -VERDICT_BROKEN;
	service = persist_service(req);
	if (!service)
		return 0;
	template = &req->template;
	persist_template_init(req, service);
	if (persist_needs_separate_lock(template, req)) {
		lock = conn_lock(template);
		if (!lock)
			return -VERDICT_CONTENDED;
		req->template_lock = conn_lock_index(template) + 1;
	}
	conn = conn_find(TABLE_MAIN, template, &meta);
	if (conn && persist_template_is_valid(meta & REAL_MASK, service,
					      template->now - READ_ONCE(conn->last_seen))) {
		__u32 idle = template->now - READ_ONCE(conn->last_seen);

		WRITE_IF_CHANGED(conn->last_seen, template->now);
		if (sync_was_idle(idle))
			sync_flag_change(conn, false);
		persist_unlock(req);
		return meta & REAL_MASK;
	}
	if (conn)
		conn_delete(conn, template->key);
	return 0;
}

/* Remembers what was scheduled, or -verdict, and lets go of the template. */
static __always_inline void persist_finish_template(struct conn_request *req, int real_idx)
{
	/* persist_find_template made it. */
	if (real_idx > 0 && persist_service(req)) {
		conn_insert(&req->template, real_idx, ST_TEMPLATE);
		if (req->call_id_hash)
			sip_store_call_id(req->template.key);
	}
	persist_unlock(req);
}

/* A connection of the client lived: from now on its template is shown as assured. */
static __always_inline void persist_assure_template(struct conn_request *req)
{
	struct service *service = persist_service(req);
	struct conn *conn;
	__u32 meta;

	if (!service)
		return;
	persist_template_init(req, service);
	conn = conn_find(TABLE_MAIN, &req->template, &meta);
	if (conn && conn_state(meta) == ST_TEMPLATE) {
		conn_set_state(conn, meta, ST_TEMPLATE_ASSURED);
		sync_flag_change(conn, false);
	}
}

#endif

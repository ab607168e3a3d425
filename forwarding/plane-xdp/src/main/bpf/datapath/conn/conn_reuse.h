/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * conn_reuse: decides whether a SYN may keep the entry of an ended connection from the same client port.
 *
 * Such a SYN normally keeps the entry's server and local port, because the end may have been forged
 * (conn_is_reusable()). But the client's template may name another server by now, as after a drain, or the local
 * address may be another director's. The new connection then needs a new entry. It gets one once the server has closed,
 * too, or the old entry has been silent for a while. Until then the SYN is dropped.
 *
 * in:       a SYN or INIT
 * out:      the client's template is renewed; an outdated entry is deleted
 * maps:     those of persist.h and lport_alloc.h
 * verdicts: contended
 */
#ifndef SLUICE_CONN_REUSE_H
#define SLUICE_CONN_REUSE_H

#include "conn_open.h"
#include "../fnat/lport_alloc.h"

/* Returns whether the flow's full NAT entry has a local address that this director would not use for the server. */
__noinline int conn_has_foreign_address(struct flow *flow, __u32 real_idx)
{
	struct fnat_source *source = TABLE_AT(sources, real_idx);
	struct conn_lport conn_lport;
	struct conn_ref ref = {};

	if (!flow || !source || !real_is_fnat(real_idx) || real_is_synproxy_nat(real_idx) ||
	    !conn_find_ref(flow, &ref))
		return 0;
	conn_lport = conn_lport_read(ref.conn_lport);
	return conn_lport.owner_tag == ref.owner_tag &&
	       !lport_address_is_own(source, conn_lport.addr_flags & (MAX_LOCAL_ADDRS - 1));
}

/*
 * Returns FLOW_NEW if the flow's entry was deleted, FLOW_EXISTS if the packet continues as usual, or a negated verdict.
 * A client without a valid template gets one for the entry's server, also if it repeats a handshake, from whose record
 * the peers make that template. The entries of lost servers have their own rules (conn_leaves_lost_server()).
 */
__noinline int conn_check_reuse(struct conn_request *req)
{
	struct conn_lock *lock;
	struct conn *conn;
	struct real *real;
	int result = FLOW_EXISTS;
	bool repeats;
	__u32 meta;

	if (!req || (req->event != EV_SYN && req->event != EV_INIT) ||
	    !(sync_is_enabled() || persist_service(req)))
		return FLOW_EXISTS;
	lock = conn_lock(&req->flow);
	if (!lock)
		return -VERDICT_CONTENDED;
	conn = conn_find(TABLE_MAIN, &req->flow, &meta);
	if (!conn && persist_service(req))
		conn = conn_find(TABLE_EMBRYONIC, &req->flow, &meta);
	real = conn ? TABLE_AT(reals, meta) : NULL;
	if (!real)
		goto out;
	if (!DRY_RUN && conn_is_orphan(conn_state(meta), READ_ONCE(conn->last_seen), req->flow.now)) {
		__u32 age = req->flow.now - READ_ONCE(conn->last_seen) + config.timeout[ST_ESTABLISHED];

		/*
		 * Within a handshake's timeout, the client may repeat a SYN that the server has accepted. Later, the
		 * entry counts as one that has ended and fallen silent.
		 */
		WRITE_ONCE(conn->last_seen, req->flow.now - SYN_DUPLICATE_WINDOW);
		if (age <= config.timeout[ST_SYN_RECV]) {
			WRITE_ONCE(conn->last_seen, req->flow.now);
			conn_set_state(conn, meta, ST_SYN_RECV);
			meta = READ_ONCE(conn->meta);
		}
	}
	repeats = state_progress(conn_state(meta)) < PROGRESS_OPEN;
	if (!(real->flags & (REAL_REMOVED | REAL_LOST | REAL_DRAINED)) &&
	    (repeats || state_progress(conn_state(meta)) >= PROGRESS_CLOSING) &&
	    conn_is_usable(conn, meta, req->event, req->flow.now)) {
		int template_idx = persist_find_template(req);

		if (!template_idx)
			persist_finish_template(req, meta & REAL_MASK);
		if (template_idx < 0) {
			result = template_idx;
		} else if (repeats || ((!template_idx || template_idx == (meta & REAL_MASK)) &&
				       !conn_has_foreign_address(&req->flow, meta & REAL_MASK))) {
			result = FLOW_EXISTS;
		} else if (state_progress(conn_state(meta)) != PROGRESS_CLOSED &&
			   conn_may_get_duplicate_syn(conn, req->flow.now)) {
			result = -VERDICT_CONTENDED;
		} else {
			conn_delete(conn, req->flow.key);
			req->had_entry = 1;
			result = FLOW_NEW;
		}
	}
out:
	conn_unlock(lock);
	return result;
}

#endif

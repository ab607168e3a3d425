/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sip: which call does a datagram belong to? (--pe sip; RFC 3261, 7.3.1 and 20.8)
 *
 * in:       the hook's context; where the SIP message begins
 * out:      a hash of its Call-ID
 * maps:     services, calls (write)
 * verdicts: none
 *
 * The first header named Call-ID, or i, counts, in the first MAX_SIP_BYTES of the message. The message is
 * copied first, as a hook's packet may lie in pieces; the copy is then walked a stretch at a time by a
 * global function, which the verifier reads once.
 */
#ifndef SLUICE_SIP_H
#define SLUICE_SIP_H

#include "../../include/maps.h"

#define MAX_SIP_BYTES 1536
#define SIP_BUFFER_SIZE 2048 /* the verifier knows powers of two */
#define SIP_SCAN_BATCH 16

/* The walk's position in a line; up to CALL_ID_NAME_LEN: so many letters of the name have matched. */
#define CALL_ID_NAME_LEN 7
#define LINE_COLON 8 /* behind the name */
#define LINE_VALUE 9 /* behind the colon */
#define LINE_ID 10
#define LINE_OTHER 11
#define LINE_DONE 12
#define LINE_NONE 13

struct sip_message {
	__u32 bytes;
	__u32 offset;
	__u32 state;
	__u32 spare;
	__u64 hash;
	struct sip_call_id call_id;
	__u32 spare2;
	__u8 text[SIP_BUFFER_SIZE];
};

/* 0 -> working memory; a processor has one packet at a time. */
PERCPU_MAP(sips, struct sip_message, 1);

const __u8 call_name[8] = "call-id";

static __always_inline struct sip_message *sip_scratch(void)
{
	__u32 zero = 0;

	return bpf_map_lookup_elem(&sips, &zero);
}

static __always_inline __u32 sip_scan_name(__u32 state, __u8 ch)
{
	ch |= ch >= 'A' && ch <= 'Z' ? 0x20 : 0;
	if (state == 0 && ch == 'i')
		return LINE_COLON;
	if (ch != call_name[state & 7])
		return ch == '\n' ? 0 : LINE_OTHER;
	return state == CALL_ID_NAME_LEN - 1 ? LINE_COLON : state + 1;
}

static __always_inline __u32 sip_scan_call_id(struct sip_message *msg, __u8 ch)
{
	if (ch == '\r' || ch == '\n')
		return msg->call_id.bytes ? LINE_DONE : LINE_NONE;
	if (ch <= ' ' || ch > '~' || msg->call_id.bytes >= MAX_CALL_ID_BYTES - 1)
		return LINE_NONE;
	msg->call_id.id[msg->call_id.bytes & (MAX_CALL_ID_BYTES - 1)] = ch;
	msg->call_id.bytes++;
	msg->hash = (msg->hash ^ ch) * 0x100000001b3ULL;
	return LINE_ID;
}

static __always_inline __u32 sip_next_state(struct sip_message *msg, __u32 state, __u8 ch)
{
	bool blank = ch == ' ' || ch == '\t';

	if (state < CALL_ID_NAME_LEN)
		return sip_scan_name(state, ch);
	if (state == LINE_OTHER)
		return ch == '\n' ? 0 : LINE_OTHER;
	if (state == LINE_COLON && ch != ':')
		return blank ? LINE_COLON : ch == '\n' ? 0 : LINE_OTHER;
	if (state == LINE_COLON)
		return LINE_VALUE;
	if (state == LINE_VALUE && blank)
		return LINE_VALUE;
	return sip_scan_call_id(msg, ch);
}

/* Walks a stretch; 0: there is nothing more to find. */
__noinline int sip_scan_batch(struct sip_message *msg)
{
	if (!msg)
		return 0;
#pragma nounroll
	for (int i = 0; i < SIP_SCAN_BATCH; i++) {
		__u32 offset = msg->offset;

		OPTIMIZER_HIDE_VAR(offset); /* else clang makes a pointer of it before it is compared */
		if (offset >= msg->bytes || offset >= MAX_SIP_BYTES || msg->state >= LINE_DONE)
			return 0;
		msg->state = sip_next_state(msg, msg->state, msg->text[offset]);
		msg->offset = offset + 1;
	}
	return 1;
}

/* A hash of the message's Call-ID, never 0; 0: there is none. */
static __always_inline __u64 sip_hash_call_id(struct sip_message *msg)
{
	msg->offset = 0;
	msg->state = LINE_OTHER; /* the first line is the request's or the answer's */
	msg->call_id.bytes = 0;
	msg->hash = config.seed;
	for (int i = 0; i < MAX_SIP_BYTES / SIP_SCAN_BATCH; i++)
		if (!sip_scan_batch(msg))
			break;
	return msg->state == LINE_DONE ? hash_mix64(msg->hash) | 1 : 0;
}

/* A hash of the Call-ID in the packet's message, which begins there; 0: its service does not ask for one. */
__noinline __u64 sip_read_call_id(CTX_TYPE *ctx, __u32 service_idx, __u32 offset)
{
	struct service *service = TABLE_AT(services, service_idx);
	struct sip_message *msg = sip_scratch();

	if (!service || !msg || !(service->flags & SERVICE_SIP))
		return 0;
	msg->bytes = ctx_load_bytes(ctx, offset, msg->text, MAX_SIP_BYTES);
	return sip_hash_call_id(msg);
}

/* Remembers the client of a call, for lists of templates. */
static __always_inline void sip_set_client(const struct address *client)
{
	struct sip_message *msg = sip_scratch();

	if (msg)
		msg->call_id.client = *client;
}

static __always_inline void sip_store_call_id(__u64 template)
{
	struct sip_message *msg = sip_scratch();

	if (msg)
		bpf_map_update_elem(&calls, &template, &msg->call_id, BPF_ANY);
}

#endif

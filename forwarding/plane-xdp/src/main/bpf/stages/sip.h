/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sip: which call does a datagram belong to? (--pe sip; RFC 3261, 7.3.1 and 20.8)
 *
 * in:       the hook's context; where the SIP message begins
 * out:      a hash of its Call-ID
 * maps:     services, calls (write)
 * verdicts: none
 *
 * The first header named Call-ID, or i, counts, in the first SIP_BYTES of the message. The message is
 * copied first, as a hook's packet may lie in pieces; the copy is then walked a stretch at a time by a
 * global function, which the verifier reads once.
 */
#ifndef SLUICE_SIP_H
#define SLUICE_SIP_H

#include "../include/maps.h"

#define SIP_BYTES 1536
#define SIP_SPACE 2048 /* the verifier knows powers of two */
#define SIP_STRETCH 16

/* The walk's position in a line; up to CALL_NAME: so many letters of the name have matched. */
#define CALL_NAME 7
#define LINE_COLON 8 /* behind the name */
#define LINE_VALUE 9 /* behind the colon */
#define LINE_ID 10
#define LINE_OTHER 11
#define LINE_DONE 12
#define LINE_NONE 13

struct sip_message {
	__u32 bytes;
	__u32 at;
	__u32 line;
	__u32 spare;
	__u64 hash;
	struct call call;
	__u32 spare2;
	__u8 text[SIP_SPACE];
};

/* 0 -> working memory; a processor has one packet at a time. */
PERCPU_MAP(sips, struct sip_message, 1);

const __u8 call_name[8] = "call-id";

static __always_inline struct sip_message *sip_space(void)
{
	__u32 first = 0;

	return bpf_map_lookup_elem(&sips, &first);
}

static __always_inline __u32 in_name(__u32 line, __u8 letter)
{
	letter |= letter >= 'A' && letter <= 'Z' ? 0x20 : 0;
	if (line == 0 && letter == 'i')
		return LINE_COLON;
	if (letter != call_name[line & 7])
		return letter == '\n' ? 0 : LINE_OTHER;
	return line == CALL_NAME - 1 ? LINE_COLON : line + 1;
}

static __always_inline __u32 in_id(struct sip_message *s, __u8 letter)
{
	if (letter == '\r' || letter == '\n')
		return s->call.bytes ? LINE_DONE : LINE_NONE;
	if (letter <= ' ' || letter > '~' || s->call.bytes >= CALL_BYTES - 1)
		return LINE_NONE;
	s->call.id[s->call.bytes & (CALL_BYTES - 1)] = letter;
	s->call.bytes++;
	s->hash = (s->hash ^ letter) * 0x100000001b3ULL;
	return LINE_ID;
}

static __always_inline __u32 line_after(struct sip_message *s, __u32 line, __u8 letter)
{
	int blank = letter == ' ' || letter == '\t';

	if (line < CALL_NAME)
		return in_name(line, letter);
	if (line == LINE_OTHER)
		return letter == '\n' ? 0 : LINE_OTHER;
	if (line == LINE_COLON && letter != ':')
		return blank ? LINE_COLON : letter == '\n' ? 0 : LINE_OTHER;
	if (line == LINE_COLON)
		return LINE_VALUE;
	if (line == LINE_VALUE && blank)
		return LINE_VALUE;
	return in_id(s, letter);
}

/* Walks a stretch; 0: there is nothing more to find. */
__noinline int walk_sip(struct sip_message *s)
{
	if (!s)
		return 0;
#pragma nounroll
	for (int i = 0; i < SIP_STRETCH; i++) {
		__u32 at = s->at;

		OPAQUE(at); /* else clang makes a pointer of it before it is compared */
		if (at >= s->bytes || at >= SIP_BYTES || s->line >= LINE_DONE)
			return 0;
		s->line = line_after(s, s->line, s->text[at]);
		s->at = at + 1;
	}
	return 1;
}

/* A hash of the message's Call-ID, never 0; 0: there is none. */
static __always_inline __u64 find_call(struct sip_message *s)
{
	s->at = 0;
	s->line = LINE_OTHER; /* the first line is the request's or the answer's */
	s->call.bytes = 0;
	s->hash = config.seed;
	for (int i = 0; i < SIP_BYTES / SIP_STRETCH; i++)
		if (!walk_sip(s))
			break;
	return s->line == LINE_DONE ? mix(s->hash) | 1 : 0;
}

/* A hash of the Call-ID in the packet's message, which begins there; 0: its service does not ask for one. */
__noinline __u64 read_call(HOOK_CTX *ctx, __u32 service_number, __u32 at)
{
	struct service *service = AT(services, service_number);
	struct sip_message *s = sip_space();

	if (!service || !s || !(service->flags & SERVICE_SIP))
		return 0;
	s->bytes = hook_read(ctx, at, s->text, SIP_BYTES);
	return find_call(s);
}

/* Remembers the client of a call, for lists of templates. */
static __always_inline void remember_client(const struct address *client)
{
	struct sip_message *s = sip_space();

	if (s)
		s->call.client = *client;
}

static __always_inline void remember_call(__u64 template)
{
	struct sip_message *s = sip_space();

	if (s)
		bpf_map_update_elem(&calls, &template, &s->call, BPF_ANY);
}

#endif

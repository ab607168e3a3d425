/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * shared_cookie: SYN cookies that every director of a cluster accepts. The kernel's are valid on one machine only, and
 * a client that has one counts itself connected before any director has an entry.
 *
 * in:       a SYN's addresses, ports and sequence number
 * out:      its cookie
 * maps:     recording (read)
 * verdicts: none
 *
 * From the lowest bit: the number of the segment size (2), the period (2), the key (1), and a signature of it all.
 */
#ifndef SLUICE_SHARED_COOKIE_H
#define SLUICE_SHARED_COOKIE_H

#include "../include/maps.h"
#include "../include/siphash.h"

/* A period of the wall clock is 69 s. A cookie is valid in its own and the two next to it, as clocks differ. */
#define COOKIE_PERIOD_SHIFT 36

#define COOKIE_SIZE 3
#define COOKIE_PERIOD_AT 2
#define COOKIE_KEY_AT 4
#define COOKIE_PLAIN 0x1f

struct cookie_input {
	struct address client;
	struct address vip;
	__u32 ports;
	__u32 first;
	__u32 period;
	__u32 plain;
} __attribute__((aligned(8)));

static __always_inline __u32 cookie_period(struct recording *r)
{
	return (bpf_ktime_get_ns() + READ(r->cookie_clock)) >> COOKIE_PERIOD_SHIFT;
}

__noinline __u32 sign_cookie(struct cookie_input *in)
{
	struct recording *r = recording_space();

	if (!r || !in)
		return 0;
	return ((__u32)siphash(&r->cookie_key[in->plain >> COOKIE_KEY_AT & 1], in, sizeof(*in) / 8) &
		~COOKIE_PLAIN) | in->plain;
}

/* The cookie, or -1 without a key. */
static __always_inline __s64 make_shared_cookie(struct cookie_input *in, __u32 size)
{
	struct recording *r = recording_space();

	if (!r || !READ(r->cookie_keys))
		return -1;
	in->period = cookie_period(r);
	in->plain = size | (in->period & 3) << COOKIE_PERIOD_AT | (READ(r->cookie_signer) & 1) << COOKIE_KEY_AT;
	return sign_cookie(in);
}

static __always_inline int is_shared_cookie(struct cookie_input *in, __u32 cookie)
{
	struct recording *r = recording_space();
	__u32 earliest, later;

	if (!r || !(READ(r->cookie_keys) >> (cookie >> COOKIE_KEY_AT & 1) & 1))
		return 0;
	earliest = cookie_period(r) - 1;
	later = ((cookie >> COOKIE_PERIOD_AT) - earliest) & 3;
	in->period = earliest + later;
	in->plain = cookie & COOKIE_PLAIN;
	return later < 3 && sign_cookie(in) == cookie;
}

#endif

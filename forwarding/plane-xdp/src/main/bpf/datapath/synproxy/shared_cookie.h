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

#include "../../include/maps.h"
#include "../../include/siphash.h"

/* A period of the wall clock is 69 s. A cookie is valid in its own and the two next to it, as clocks differ. */
#define COOKIE_PERIOD_SHIFT 36

#define COOKIE_MSS_MASK 0x03
#define COOKIE_PERIOD_BIT 2
#define COOKIE_KEY_BIT 4
#define COOKIE_CLEAR_MASK 0x1f

struct cookie_input {
	struct address client;
	struct address vip;
	__u32 ports;
	__u32 syn_seq;
	__u32 period;
	__u32 clear_bits;
} __attribute__((aligned(8)));

static __always_inline __u32 shared_cookie_period(struct sync_state *sync)
{
	return (bpf_ktime_get_ns() + READ_ONCE(sync->cookie_clock)) >> COOKIE_PERIOD_SHIFT;
}

__noinline __u32 shared_cookie_sign(struct cookie_input *in)
{
	struct sync_state *sync = sync_state_get();

	if (!sync || !in)
		return 0;
	return ((__u32)siphash(&sync->cookie_key[in->clear_bits >> COOKIE_KEY_BIT & 1], in,
			       sizeof(*in) / 8) &
		~COOKIE_CLEAR_MASK) |
	       in->clear_bits;
}

/* The cookie, or -1 without a key. */
static __always_inline __s64 shared_cookie_make(struct cookie_input *in, __u32 mss_idx)
{
	struct sync_state *sync = sync_state_get();

	if (!sync || !READ_ONCE(sync->cookie_keys))
		return -1;
	in->period = shared_cookie_period(sync);
	in->clear_bits = mss_idx | (in->period & 3) << COOKIE_PERIOD_BIT |
			 (READ_ONCE(sync->cookie_signer) & 1) << COOKIE_KEY_BIT;
	return shared_cookie_sign(in);
}

static __always_inline bool shared_cookie_is_valid(struct cookie_input *in, __u32 cookie)
{
	struct sync_state *sync = sync_state_get();
	__u32 earliest, later;

	if (!sync || !(READ_ONCE(sync->cookie_keys) >> (cookie >> COOKIE_KEY_BIT & 1) & 1))
		return false;
	earliest = shared_cookie_period(sync) - 1;
	later = ((cookie >> COOKIE_PERIOD_BIT) - earliest) & 3;
	in->period = earliest + later;
	in->clear_bits = cookie & COOKIE_CLEAR_MASK;
	return later < 3 && shared_cookie_sign(in) == cookie;
}

#endif

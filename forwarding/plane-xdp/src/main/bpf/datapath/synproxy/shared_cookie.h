/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * shared_cookie: creates and validates SYN cookies that every director of a cluster accepts.
 *
 * The SYN proxy (synproxy.h) responds to a SYN with a cookie as its sequence number, and stores nothing. The client
 * then considers itself connected, although no director has an entry yet. The kernel's cookies are valid on only one
 * host, so after a failover at that moment the new master would reset the client. With connection sync, the proxy
 * therefore signs its cookies with a key that all directors share. The daemon writes the keys and the wall clock's
 * offset into struct sync_state. Without a key, the proxy uses the kernel's cookies.
 *
 * in:       a SYN's addresses, ports and sequence number
 * out:      the SYN's cookie; whether a returned cookie is valid
 * maps:     recording (struct sync_state, with the shared keys; read)
 * verdicts: none
 *
 * A cookie has this layout, from the lowest bit:
 *
 *   bits 0-1   the index of the client's MSS in segment_sizes (synproxy.h)
 *   bits 2-3   the lowest two bits of the time period
 *   bit  4     which of the two keys has signed the cookie
 *   bits 5-31  a SipHash of the input, the full period and bits 0-4
 */
#ifndef SLUICE_SHARED_COOKIE_H
#define SLUICE_SHARED_COOKIE_H

#include "../../include/maps.h"
#include "../../include/siphash.h"

/*
 * A period is 2^36 ns of the wall clock, about 69 s. A cookie is valid in its own period and in the two adjacent ones,
 * because the directors' clocks differ.
 */
#define COOKIE_PERIOD_SHIFT 36

#define COOKIE_MSS_MASK 0x03
#define COOKIE_PERIOD_BIT 2
#define COOKIE_KEY_BIT 4
#define COOKIE_CLEAR_MASK 0x1f

/*
 * The data that a cookie's signature covers. The caller fills in the fields up to syn_seq. `clear_bits` are the
 * cookie's lowest five bits, which are not part of the hash value.
 */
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

/* Returns the cookie for a complete input: the signature combined with the clear bits. */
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

/* Returns the cookie for a SYN, or -1 if no shared key is installed. */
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

/* Returns whether the cookie was made for this SYN with a valid key, in the current period or an adjacent one. */
static __always_inline bool shared_cookie_is_valid(struct cookie_input *in, __u32 cookie)
{
	struct sync_state *sync = sync_state_get();
	__u32 earliest, later;

	/* cookie_keys has one bit for each of the two keys, which is set while that key is valid. */
	if (!sync || !(READ_ONCE(sync->cookie_keys) >> (cookie >> COOKIE_KEY_BIT & 1) & 1))
		return false;
	/*
	 * The cookie has only two bits of its period. They select the previous, the current or the next period, for
	 * which `later` is 0, 1 or 2.
	 */
	earliest = shared_cookie_period(sync) - 1;
	later = ((cookie >> COOKIE_PERIOD_BIT) - earliest) & 3;
	in->period = earliest + later;
	in->clear_bits = cookie & COOKIE_CLEAR_MASK;
	return later < 3 && shared_cookie_sign(in) == cookie;
}

#endif

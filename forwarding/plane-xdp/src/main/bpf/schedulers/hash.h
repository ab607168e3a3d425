/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/*
 * sh, dh, mh, maglev: Java filled a table of slots; the client's (dh: the destination's) address
 * names the slot (docs/development/ipvs.md#schedulers). With fallback the search goes on by IPVS's
 * rule where the server is not usable, and always where it is lost: its clients need not wait until
 * it serves again.
 */
#ifndef SLUICE_HASH_H
#define SLUICE_HASH_H

#include "../include/siphash.h"
#include "pick.h"

#define MH_KEY 2654435761ULL

/* SipHash-1-3 of one 32-bit word, both halves of the key equal; the lower half of the result. */
static __always_inline __u32 siphash_word(__u32 word, __u64 key)
{
	__u64 message = 4ULL << 56 | word;
	struct sip s = sip_begin(key, key);

	s.v3 ^= message;
	sip_round(&s);
	s.v0 ^= message;
	s.v2 ^= 0xff;
	sip_round(&s);
	sip_round(&s);
	sip_round(&s);
	return (__u32)(s.v0 ^ s.v1 ^ s.v2 ^ s.v3);
}

struct slots {
	__u32 value;  /* what is hashed */
	__u32 offset; /* of the next attempt */
	__u32 end;
	__u32 base;
	__u32 count;
	__u32 policy;
	__u32 first; /* the slot of the first attempt */
	__u32 found;
};

static __always_inline __u32 slot_of(struct slots *s, __u32 offset)
{
	if ((s->policy & POLICY_MASK) == POLICY_MH)
		return siphash_word(offset + s->value, MH_KEY) % s->count;
	return (offset + (s->value * 0x61c88647U >> 24)) % s->count;
}

static __always_inline __u32 usable_at(struct slots *s, __u32 slot)
{
	struct candidate c;

	look_at(&c, pool_at(s->base + slot), 0, 1);
	return c.weight ? c.number : 0;
}

static __always_inline int is_lost_at(struct slots *s, __u32 slot)
{
	struct real *real = AT(reals, pool_at(s->base + slot));

	return real && real->flags & (REAL_LOST | REAL_DRAINED);
}

/* The next attempt of the fallback. Not static, so that it is verified once, and not for each of them. */
__noinline int next_slot(struct slots *s)
{
	if (!s || !s->count)
		return 0;
	return usable_at(s, slot_of(s, (s->offset + s->first) % s->count));
}

/* So many attempts as a line has; 0 when a server is found or all were tried. */
__noinline int next_slots(struct slots *s)
{
	if (!s)
		return 0;
#pragma nounroll
	for (int i = 0; i < POOL_LINE; i++) {
		if (s->offset >= s->end)
			return 0;
		s->found = next_slot(s);
		s->offset++;
		if (s->found)
			return 0;
	}
	return 1;
}

__noinline int choose_hash(struct pick *p)
{
	struct slots s = {};

	if (!p || !p->count)
		return -VERDICT_BROKEN;
	s.value = (p->policy & POLICY_MASK) == POLICY_DH ? p->destination : p->client;
	if (p->policy & POLICY_PORT)
		s.value += p->client_port;
	s.base = p->base;
	s.count = p->count;
	s.end = p->count;
	s.policy = p->policy;
	s.first = slot_of(&s, 0);
	s.found = usable_at(&s, s.first);
	if (!s.found && (p->policy & POLICY_FALLBACK || is_lost_at(&s, s.first)))
		for (int i = 0; i < LINES_AT_MOST; i++)
			if (!next_slots(&s))
				break;
	return s.found ? (int)s.found : -VERDICT_NO_SERVER;
}

#endif

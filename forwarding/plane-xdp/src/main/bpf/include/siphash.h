/* SPDX-License-Identifier: (BSD-2-Clause OR GPL-2.0) */
/* SipHash (Aumasson and Bernstein, 2012). SipHash.java has the same. */
#ifndef SLUICE_SIPHASH_H
#define SLUICE_SIPHASH_H

#include "types.h"

static __always_inline __u64 rol64(__u64 v, int bits)
{
	return v << bits | v >> (64 - bits);
}

struct siphash_state {
	__u64 v0, v1, v2, v3;
};

static __always_inline struct siphash_state siphash_init(__u64 first, __u64 second)
{
	return (struct siphash_state){
		.v0 = first ^ 0x736f6d6570736575ULL,
		.v1 = second ^ 0x646f72616e646f6dULL,
		.v2 = first ^ 0x6c7967656e657261ULL,
		.v3 = second ^ 0x7465646279746573ULL,
	};
}

static __always_inline void siphash_round(struct siphash_state *s)
{
	s->v0 += s->v1;
	s->v1 = rol64(s->v1, 13) ^ s->v0;
	s->v0 = rol64(s->v0, 32);
	s->v2 += s->v3;
	s->v3 = rol64(s->v3, 16) ^ s->v2;
	s->v0 += s->v3;
	s->v3 = rol64(s->v3, 21) ^ s->v0;
	s->v2 += s->v1;
	s->v1 = rol64(s->v1, 17) ^ s->v2;
	s->v2 = rol64(s->v2, 32);
}

static __always_inline void siphash_absorb(struct siphash_state *s, __u64 word)
{
	s->v3 ^= word;
	siphash_round(s);
	siphash_round(s);
	s->v0 ^= word;
}

/* SipHash-2-4 of whole words; count: a constant below 32. */
static __always_inline __u64 siphash(const struct siphash_key *key, const void *words, __u64 count)
{
	struct siphash_state s = siphash_init(key->word[0], key->word[1]);

	asm volatile("" : : : "memory"); /* the words were written as other types */
#pragma nounroll
	for (__u64 i = 0; i < count; i++)
		siphash_absorb(&s, load_u64(words + 8 * i));
	siphash_absorb(&s, count * 8 << 56);
	s.v2 ^= 0xff;
#pragma unroll
	for (int i = 0; i < 4; i++)
		siphash_round(&s);
	return s.v0 ^ s.v1 ^ s.v2 ^ s.v3;
}

#endif

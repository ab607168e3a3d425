package dev.sluice.director.drift;

import dev.sluice.sync.ServiceDigests;

/**
 * 64-bit digests that are the same in every process: FNV-1a, mixed as in SplitMix64 so that they
 * can be added up. They guard against accidents only; peers are authenticated.
 */
final class Digests {
  private static final long FNV_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private Digests() {}

  static long of(long seed, String text) {
    long hash = mix(seed) ^ FNV_BASIS;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * FNV_PRIME;
    }
    return mix(hash);
  }

  static long of(long seed, byte[] bytes) {
    long hash = mix(seed) ^ FNV_BASIS;
    for (byte one : bytes) {
      hash = (hash ^ (one & 0xff)) * FNV_PRIME;
    }
    return mix(hash);
  }

  /** The bucket of a service. */
  static int bucket(String service) {
    return Math.floorMod(of(0, service), ServiceDigests.BUCKETS);
  }

  /** Whether a set of buckets has this one. */
  static boolean has(long buckets, int bucket) {
    return (buckets >>> bucket & 1) != 0;
  }

  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}

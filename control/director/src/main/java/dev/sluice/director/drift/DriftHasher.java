package dev.sluice.director.drift;

import dev.sluice.sync.ServiceDigests;

/**
 * Computes the 64-bit hashes by which directors compare their services, and assigns services to
 * buckets.
 *
 * <p>A hash is the same in every process. It is FNV-1a, mixed as in SplitMix64 so that hashes can
 * be summed into the digest of an unordered set. The hashes are not cryptographic: they detect only
 * accidental differences, which is enough because peers are authenticated.
 */
final class DriftHasher {
  private static final long FNV_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private DriftHasher() {}

  static long of(long seed, String text) {
    long hash = mix(seed) ^ FNV_BASIS;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * FNV_PRIME;
    }
    return mix(hash);
  }

  static long of(long seed, byte[] bytes) {
    long hash = mix(seed) ^ FNV_BASIS;
    for (byte b : bytes) {
      hash = (hash ^ (b & 0xff)) * FNV_PRIME;
    }
    return mix(hash);
  }

  /** Returns the bucket to which the service with this ID belongs. */
  static int bucket(String service) {
    return Math.floorMod(of(0, service), ServiceDigests.BUCKETS);
  }

  /** Returns whether a bit mask of buckets contains the given bucket. */
  static boolean containsBucket(long buckets, int bucket) {
    return (buckets >>> bucket & 1) != 0;
  }

  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}

package dev.sluice.plane.xdp.transfer;

import java.util.Arrays;

/**
 * Remembers which half-open entries came from a peer, so that a handover does not send them back.
 * At the peer the connection may have ended meanwhile, and the copy would revive its entry.
 *
 * <p>Each bucket keeps its last four entries, and two threads write it without a lock. A lost entry
 * is only sent back.
 */
final class PeerHandshakes {
  private static final int BUCKET_BITS = 13;
  private static final int WAYS = 4;
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  private final int[] fingerprints = new int[WAYS << BUCKET_BITS];

  /** Notes that an entry was written with this time of its last packet, in jiffies. */
  void add(long key, int seen) {
    long hash = hash(key, seen);
    int first = firstSlot(hash);
    System.arraycopy(fingerprints, first, fingerprints, first + 1, WAYS - 1);
    fingerprints[first] = fingerprint(hash);
  }

  /** Whether the entry came from a peer, and has had no packet at this director since. */
  boolean contains(long key, int seen) {
    long hash = hash(key, seen);
    int first = firstSlot(hash);
    return Arrays.stream(fingerprints, first, first + WAYS).anyMatch(f -> f == fingerprint(hash));
  }

  private static long hash(long key, int seen) {
    long mixed = key * MULTIPLIER;
    return ((mixed ^ mixed >>> Integer.SIZE) + seen) * MULTIPLIER;
  }

  private static int firstSlot(long hash) {
    return WAYS * (int) (hash >>> (Long.SIZE - BUCKET_BITS));
  }

  private static int fingerprint(long hash) {
    return (int) (hash >>> Short.SIZE) | 1;
  }
}

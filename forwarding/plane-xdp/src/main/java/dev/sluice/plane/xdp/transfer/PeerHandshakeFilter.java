package dev.sluice.plane.xdp.transfer;

import java.util.Arrays;

/**
 * Remembers which half-open connection entries came from a peer, so that a <em>handover</em>, a
 * planned move of VIPs to another director, does not send them back. The connection may have ended
 * at the peer in the meantime, and the returned copy would revive its entry.
 *
 * <p>The filter is a lossy hash table of fingerprints, in which each bucket keeps its last four.
 * Two threads write it without a lock: the core thread, and the thread that receives sync records,
 * the datagrams by which peers report new connections. If a fingerprint is lost, the only
 * consequence is that the entry is sent back.
 */
final class PeerHandshakeFilter {
  private static final int BUCKET_BITS = 13;
  private static final int WAYS = 4;
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  private final int[] fingerprints = new int[WAYS << BUCKET_BITS];

  /** Records that a peer's entry was written with the given time of its last packet, in jiffies. */
  void add(long key, int seen) {
    long hash = hash(key, seen);
    int first = firstSlot(hash);
    System.arraycopy(fingerprints, first, fingerprints, first + 1, WAYS - 1);
    fingerprints[first] = fingerprint(hash);
  }

  /**
   * Returns whether the entry came from a peer and has had no packet at this director since. A
   * packet changes {@code seen}, and thereby the fingerprint.
   */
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

  /**
   * Returns the fingerprint for a hash. The lowest bit is always set, because 0 marks an empty
   * slot.
   */
  private static int fingerprint(long hash) {
    return (int) (hash >>> Short.SIZE) | 1;
  }
}

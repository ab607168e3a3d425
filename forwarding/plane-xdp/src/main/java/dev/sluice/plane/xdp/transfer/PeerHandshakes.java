package dev.sluice.plane.xdp.transfer;

/**
 * Remembers which half-open entries came from a peer, so that a handover does not send them back.
 * At the peer the connection may have ended meanwhile, and the copy would revive its entry.
 *
 * <p>The table is direct-mapped, and two threads write it without a lock. A lost slot only lets one
 * entry be sent back.
 */
final class PeerHandshakes {
  private static final int SLOT_BITS = 15;
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  private final int[] fingerprints = new int[1 << SLOT_BITS];

  /** Notes that an entry was written with this time of its last packet, in jiffies. */
  void add(long key, int seen) {
    long hash = hash(key, seen);
    fingerprints[slot(hash)] = fingerprint(hash);
  }

  /** Whether the entry came from a peer, and has had no packet at this director since. */
  boolean contains(long key, int seen) {
    long hash = hash(key, seen);
    return fingerprints[slot(hash)] == fingerprint(hash);
  }

  private static long hash(long key, int seen) {
    long mixed = key * MULTIPLIER;
    return ((mixed ^ mixed >>> Integer.SIZE) + seen) * MULTIPLIER;
  }

  private static int slot(long hash) {
    return (int) (hash >>> (Long.SIZE - SLOT_BITS));
  }

  private static int fingerprint(long hash) {
    return (int) (hash >>> Short.SIZE) | 1;
  }
}

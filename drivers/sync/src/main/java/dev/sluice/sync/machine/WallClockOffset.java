package dev.sluice.sync.machine;

/**
 * Estimates how far a peer's wall clock is ahead of the local one. A peer reads its clock after it
 * has received a request, and before the reading arrives here. The estimate changes only if it
 * contradicts these bounds, so a delayed message does not look like a wrong clock.
 */
final class WallClockOffset {
  /** Clocks that differ by less count as equal, so that their directors show the same deadlines. */
  private static final long TOLERANCE_MILLIS = 1_000;

  /** Ten thousand years, which keeps all sums of times within a long. */
  private static final long MAX_READING_MILLIS = 315_576_000_000_000L;

  private long requestNanos;
  private volatile long aheadMillis;

  /** Records that the peer is being asked for its next messages. */
  void onRequest(long nowNanos) {
    requestNanos = nowNanos;
  }

  /** Takes a reading that has just arrived, and returns whether the estimate has changed. */
  boolean onReading(long peerMillis, long localMillis, long nowNanos) {
    long lowest = Math.clamp(peerMillis, 0, MAX_READING_MILLIS) - localMillis;
    long highest = lowest + (nowNanos - requestNanos) / 1_000_000;
    if (isWithin(aheadMillis, lowest, highest)) {
      return false;
    }
    aheadMillis = isWithin(0, lowest, highest) ? 0 : lowest;
    return true;
  }

  private static boolean isWithin(long offset, long lowest, long highest) {
    return offset >= lowest - TOLERANCE_MILLIS && offset <= highest + TOLERANCE_MILLIS;
  }

  long aheadMillis() {
    return aheadMillis;
  }
}

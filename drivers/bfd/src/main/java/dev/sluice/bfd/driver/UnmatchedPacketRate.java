package dev.sluice.bfd.driver;

/**
 * Detects a flood on one {@link BfdReceiveSocket}, by counting the packets that no session accepts
 * in windows of one second. Used only by the BFD thread.
 */
final class UnmatchedPacketRate {
  /**
   * A higher rate is a flood. A misconfigured neighbor sends less, so its packets are still read
   * and reported.
   */
  static final int MAX_PER_SECOND = 200;

  private static final long SECOND = 1_000_000_000L;

  private int count;
  private long beganNanos;

  /** Counts one packet, and returns whether the limit is exceeded. */
  boolean countAndCheckFlood(long now) {
    if (now - beganNanos >= SECOND) {
      beganNanos = now;
      count = 0;
    }
    return ++count > MAX_PER_SECOND;
  }
}

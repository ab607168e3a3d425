package dev.sluice.vrrp.copy;

/**
 * Supplies the session ID and the strictly increasing clock with which this process protects its
 * advert copies against replays. An advert copy is a VRRP advert that is sent to another director a
 * second time, as a signed UDP datagram, in case the network filters VRRP.
 *
 * <p>Each {@link AdvertCopyMessage} carries both values, and the receiver's {@link
 * AdvertCopyReplayGuard} checks them. A daemon has one session for all of its peers, which only the
 * VRRP thread uses.
 */
public final class AdvertCopySession {
  private final long id;
  private long lastClock = Long.MIN_VALUE;

  /**
   * Creates a session from a random number, which must differ from that of every earlier process.
   * The lowest bit is set so that the ID is never 0.
   */
  public AdvertCopySession(long random) {
    id = random | 1;
  }

  public long id() {
    return id;
  }

  /**
   * Returns the clock value for the next message: the current time, or the previous value plus one
   * if that is greater.
   */
  public long nextClock(long nowNanos) {
    lastClock = Math.max(nowNanos, lastClock + 1);
    return lastClock;
  }
}

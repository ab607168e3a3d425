package dev.sluice.vrrp.copy;

/** The identity and the clock that one process puts into its messages. Used by one thread. */
public final class CopySession {
  private final long id;
  private long lastClock = Long.MIN_VALUE;

  /** Creates a session from a random number, which no earlier process may have had. */
  public CopySession(long random) {
    id = random | 1;
  }

  public long id() {
    return id;
  }

  /** The clock for the next message: the present time, but greater than the previous one. */
  public long nextClock(long nowNanos) {
    lastClock = Math.max(nowNanos, lastClock + 1);
    return lastClock;
  }
}

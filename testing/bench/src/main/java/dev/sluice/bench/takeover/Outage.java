package dev.sluice.bench.takeover;

import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;

/**
 * The time during which new clients were not served, computed from their attempts. It begins when
 * the first unserved client connects, and ends when the first client connects after which all are
 * served. Served clients in between do not end it, because a fault may hit only some clients.
 *
 * @param nanos its length, so far if it has not ended
 */
record Outage(State state, long nanos) {
  /** For so long, all new clients must be served to prove that an outage has ended. */
  static final Duration PROOF = Duration.ofSeconds(5);

  /** What the attempts show. */
  enum State {
    /** All clients were served. */
    NONE,
    /** The latest clients are served, but too few for a proof. */
    ENDING,
    ENDED,
    /** A client that connected after the limit was not served. */
    ENDLESS
  }

  /**
   * A new client.
   *
   * @param openedNanos when it connected, counted from the fault
   * @param served whether it had its response within a second, and so without repeating its SYN
   */
  record Attempt(long openedNanos, boolean served) {}

  /** Evaluates attempts in any order. Each client that connected before the last must be there. */
  static Outage of(List<Attempt> attempts, Duration limit) {
    LongSummaryStatistics unserved =
        attempts.stream()
            .filter(attempt -> !attempt.served())
            .mapToLong(Attempt::openedNanos)
            .summaryStatistics();
    if (unserved.getCount() == 0) {
      return new Outage(State.NONE, 0);
    }
    // The fault also hits requests that are under way, but not before it happens.
    long begin = Math.max(0, unserved.getMin());
    LongSummaryStatistics later =
        attempts.stream()
            .mapToLong(Attempt::openedNanos)
            .filter(opened -> opened > unserved.getMax())
            .summaryStatistics();
    long end = later.getCount() == 0 ? unserved.getMax() : later.getMin();
    long nanos = Math.max(0, end - begin);
    if (unserved.getMax() > limit.toNanos()) {
      return new Outage(State.ENDLESS, nanos);
    }
    boolean proven = later.getCount() > 0 && later.getMax() - end >= PROOF.toNanos();
    return new Outage(proven ? State.ENDED : State.ENDING, nanos);
  }
}

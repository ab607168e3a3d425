package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.SharedConnection;
import java.util.List;

/**
 * Estimates how long a peer's connections were on their way, from the clock readings that it sends
 * with them. A copy only carries an idle time. Without the delay, a copy that had waited in a queue
 * would look newer than the later copy of its connection's end.
 *
 * <p>The two clocks have nothing in common, so the fastest reading so far counts as not delayed.
 * The first reading may have waited for a daemon that has just started, and a whole table queues
 * behind it. Until the second request, the time of the first request therefore limits the estimate.
 */
final class SenderClock {
  /** Clocks are assumed to drift by at most one part in so many, which is the limit of NTP. */
  private static final int DRIFT = 2_000;

  private static final long HUNDREDTH = 10_000_000;

  /** How long the sender is assumed to take at most for its first reading. */
  private static final long MAX_FIRST_ANSWER_NANOS = 200_000_000;

  private boolean known;

  /** The highest offset that the first round assumes; no limit in later rounds. */
  private long firstRoundLimit = Long.MAX_VALUE;

  /** Our clock minus the sender's. */
  private long offset;

  private long senderNanos;
  private long receivedNanos;
  private long requestNanos;

  /** We ask the sender for its next round. */
  void onRequest(long nowNanos) {
    requestNanos = nowNanos;
    firstRoundLimit = Long.MAX_VALUE;
  }

  /** A reading of the sender's clock arrives. */
  void onClock(long reading, long nowNanos) {
    long observed = nowNanos - reading;
    offset = known ? Math.min(observed, offset + (nowNanos - receivedNanos) / DRIFT) : observed;
    // No reading is older than our request. The clock of a paused virtual machine may stand still.
    offset = Math.max(offset, requestNanos - reading);
    if (!known) {
      firstRoundLimit = requestNanos - reading + MAX_FIRST_ANSWER_NANOS;
    }
    known = true;
    senderNanos = reading;
    receivedNanos = nowNanos;
  }

  /**
   * Adds the time since the last reading was taken to the idle times of these connections. An
   * earlier release sends no readings, so its connections are marked as undated.
   */
  List<SharedConnection> aged(List<SharedConnection> connections, long nowNanos) {
    if (!known) {
      return connections.stream().map(SharedConnection::asUndated).toList();
    }
    int delay =
        (int)
            ((nowNanos - Math.min(offset, firstRoundLimit) - senderNanos + HUNDREDTH / 2)
                / HUNDREDTH);
    return delay <= 0 ? connections : connections.stream().map(c -> c.older(delay)).toList();
  }
}

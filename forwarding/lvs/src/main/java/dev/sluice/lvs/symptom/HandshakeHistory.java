package dev.sluice.lvs.symptom;

import java.util.ArrayList;
import java.util.List;

/**
 * A window over the handshake counters of one server or one service, covering the connection
 * attempts since the last completed handshake. {@link HandshakeMonitor} uses it to count the
 * attempts that have failed in a row, and reports a <em>symptom</em> if there are too many. The
 * value is immutable, and {@link #next} returns the successor.
 *
 * <p>The window restarts whenever a handshake completes. While no symptom is reported, it slides so
 * that it covers the last 30 to 60 seconds, and occasional failures do not add up. Once there is a
 * symptom, the window keeps growing.
 *
 * @param begin the counters before the first attempt in the window
 * @param middle the snapshot that becomes {@code begin} when a window without a symptom is a minute
 *     old
 * @param snapshots the most recent snapshots, oldest first; they show which attempts are younger
 *     than {@link #HANDSHAKE_TIMEOUT_NANOS} and may still complete
 * @param hasSymptom whether a symptom is reported, in which case the window lasts until a handshake
 *     completes
 */
record HandshakeHistory(
    Snapshot begin, Snapshot middle, List<Snapshot> snapshots, boolean hasSymptom) {
  private static final long SECOND_NANOS = 1_000_000_000L;

  /**
   * The age at which an uncompleted handshake is overdue. It allows for one retransmission, which a
   * client sends after a second.
   */
  private static final long HANDSHAKE_TIMEOUT_NANOS = 2 * SECOND_NANOS;

  /** A window without a symptom covers between this time and twice this time. */
  private static final long HALF_WINDOW_NANOS = 30 * SECOND_NANOS;

  /** The time after the last connection attempt at which the history is discarded. */
  private static final long EXPIRY_NANOS = 600 * SECOND_NANOS;

  /**
   * The counters at one point in time.
   *
   * @param nanos when the newest of the counted connections was first seen
   * @param totals the counters of the server or service that this history tracks
   * @param serviceTotals the counters of the whole service
   */
  record Snapshot(long nanos, HandshakeTotals totals, HandshakeTotals serviceTotals) {}

  static HandshakeHistory startAt(HandshakeTotals totals, HandshakeTotals serviceTotals, long now) {
    var snapshot = new Snapshot(now, totals, serviceTotals);
    return new HandshakeHistory(snapshot, snapshot, List.of(snapshot), false);
  }

  /**
   * Returns the history after a new sample. It restarts if a handshake has completed, if there has
   * been no attempt, or if the history has expired.
   */
  HandshakeHistory next(HandshakeTotals totals, HandshakeTotals serviceTotals, long now) {
    Snapshot last = snapshots.getLast();
    boolean hasNewConnections = totals.opened() != last.totals.opened();
    boolean idle = totals.opened() == begin.totals.opened();
    boolean expired = !hasNewConnections && now - last.nanos >= EXPIRY_NANOS;
    if (totals.completed() > last.totals.completed() || idle || expired) {
      return startAt(totals, serviceTotals, now);
    }
    List<Snapshot> next = new ArrayList<>(snapshots);
    if (!hasNewConnections) {
      next.removeLast();
    }
    next.add(new Snapshot(hasNewConnections ? now : last.nanos, totals, serviceTotals));
    while (next.size() > 2 && now - next.get(1).nanos >= HANDSHAKE_TIMEOUT_NANOS) {
      next.removeFirst();
    }
    return hasSymptom || now - middle.nanos < HALF_WINDOW_NANOS
        ? new HandshakeHistory(begin, middle, List.copyOf(next), hasSymptom)
        : new HandshakeHistory(
            middle, new Snapshot(now, totals, serviceTotals), List.copyOf(next), false);
  }

  /** Returns whether the history has just begun and is empty. */
  boolean isIdle() {
    return !hasSymptom && snapshots.size() == 1 && snapshots.getFirst().equals(begin);
  }

  /**
   * Returns whether no older established connection existed during the window. The packets of such
   * a connection could be mistaken for those of the new attempts.
   */
  boolean hasNoOlderConnections() {
    return begin.totals.establishedEntries() == 0
        && snapshots.stream().allMatch(m -> m.totals.establishedEntries() == 0);
  }

  /** Returns the increase of the counters since the window began. */
  HandshakeTotals sum() {
    return snapshots.getLast().totals.since(begin.totals);
  }

  /** Returns the increase of the whole service's counters since the window began. */
  HandshakeTotals serviceSum() {
    return snapshots.getLast().serviceTotals.since(begin.serviceTotals);
  }

  /**
   * Returns the number of reply packets from servers since the most recent attempts. This excludes
   * the replies that were still in flight when the servers stopped responding.
   */
  long recentReplyPackets() {
    return snapshots.getLast().totals.replyPackets() - snapshots.getFirst().totals.replyPackets();
  }

  /**
   * Returns the number of connections that are old enough that their handshakes should have
   * completed.
   */
  long overdueConnections(long now) {
    long opened = begin.totals.opened();
    for (Snapshot snapshot : snapshots) {
      if (now - snapshot.nanos >= HANDSHAKE_TIMEOUT_NANOS) {
        opened = snapshot.totals.opened();
      }
    }
    return Math.max(0, opened - begin.totals.opened());
  }

  /** Returns the time since the window began. */
  long durationNanos(long now) {
    return now - begin.nanos;
  }

  HandshakeHistory withSymptom(boolean present) {
    return present == hasSymptom ? this : new HandshakeHistory(begin, middle, snapshots, present);
  }
}

package dev.sluice.director.handover;

import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.handover.HandoverStage.Evaluating;
import dev.sluice.director.port.ClockReading;

/**
 * Decides whether an operator's command is evaluated again instead of being refused. A copy of the
 * whole connection table follows each move. The peer's report waits behind that copy, and the link
 * lags until shortly after it, although nothing is wrong.
 */
final class CatchUpWait {
  /** The time after which a command begins no further evaluation. */
  private static final long LIMIT_NANOS = 10 * ClockReading.SECOND;

  private final PeerTracker peers;
  private final ShutdownHandoverRules stop;
  private long untilNanos = Long.MIN_VALUE;

  CatchUpWait(PeerTracker peers, ShutdownHandoverRules stop) {
    this.peers = peers;
    this.stop = stop;
  }

  void onCommand(boolean fromOperator, ClockReading now) {
    untilNanos = fromOperator ? now.nanos() + LIMIT_NANOS : Long.MIN_VALUE;
  }

  /** Returns whether a copy may be the only reason why this evaluation has timed out. */
  boolean excuses(Evaluating evaluation, ClockReading now) {
    return now.nanos() < untilNanos
        && !stop.isRequested()
        && peers.wasCatchingUpAfter(evaluation.deadline() - Handover.PEER_TIMEOUT_NANOS);
  }
}

package dev.sluice.director.handover;

import dev.sluice.director.port.ClockReading;

/**
 * Detects that this director became VRRP master during a network split, and kept the role when the
 * split healed. That may be a reason to step down, that is, to hand the VIPs back.
 *
 * <p>A director that is cut off elects itself. When the network returns and it wins against the
 * other master, it has in effect preempted without {@link PreemptionGuard} checking that it serves
 * the clients as well. This class detects the sequence of three steps: a new election, then no
 * reachable peer, and then a dual master (two masters receive each other's adverts). {@link
 * StepDownPolicy} then compares the two directors. The class runs on the core thread.
 */
final class HealedSplitBrainTrigger {
  /**
   * VRRP and connection sync notice the beginning and the end of a split within this time of each
   * other.
   */
  private static final long DETECTION_SKEW_NANOS = 20 * ClockReading.SECOND;

  private final HandoverContext context;
  private long lastElectionCount;
  private long lastDualMasterCount;

  // Each step of the sequence opens a time window in which the next step counts.
  private long recentlyElectedUntil;
  private long isolatedUntil;
  private long comparisonDueUntil;

  private boolean due;

  HealedSplitBrainTrigger(HandoverContext context) {
    this.context = context;
  }

  /** Advances the detection with the current state of VRRP and of the peers. */
  void update(ClockReading now) {
    long nanos = now.nanos();
    long electionCount = new VrrpFailoverGroup(context.instances().all()).electionCount();
    if (electionCount > lastElectionCount) {
      recentlyElectedUntil = nanos + DETECTION_SKEW_NANOS;
      reset();
    } else if (context.instances().dualMasterCount() > lastDualMasterCount
        && nanos < isolatedUntil) {
      comparisonDueUntil = nanos + DETECTION_SKEW_NANOS;
    }
    if (context.peers().areAllDisconnected()
        && nanos < Math.max(recentlyElectedUntil, isolatedUntil)) {
      isolatedUntil = nanos + DETECTION_SKEW_NANOS;
    }
    lastElectionCount = electionCount;
    lastDualMasterCount = context.instances().dualMasterCount();
    due = nanos < comparisonDueUntil && context.readiness().hasCaughtUp();
  }

  /**
   * Returns whether, as of the last {@link #update}, this master has to compare its services with
   * those of the master that it displaced.
   */
  boolean isDue() {
    return due;
  }

  /** Forgets the split, after the comparison or a new election. */
  void reset() {
    isolatedUntil = 0;
    comparisonDueUntil = 0;
  }
}

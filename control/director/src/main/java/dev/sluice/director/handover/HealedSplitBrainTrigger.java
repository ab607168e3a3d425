package dev.sluice.director.handover;

import dev.sluice.director.port.ClockReading;

/**
 * The reason for stepping down that this director became master during a network split and kept the
 * role when the split healed.
 *
 * <p>A director that is cut off elects itself. When the network returns and it wins against the
 * other master, it has in effect preempted without passing {@link PreemptionGuard}. This class
 * detects that sequence (a new election, no reachable peer, then a dual master), so that {@link
 * StepDownPolicy} compares the two directors afterward. It runs on the core thread.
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

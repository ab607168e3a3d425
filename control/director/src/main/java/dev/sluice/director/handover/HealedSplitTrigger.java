package dev.sluice.director.handover;

import dev.sluice.director.port.Moment;

/**
 * The reason for stepping down that this director became master during a network split and kept the
 * role when the split healed.
 *
 * <p>A director that is cut off elects itself. When the network returns and it wins against the
 * other master, it has in effect preempted without passing {@link Fitness}. This class detects that
 * sequence (a new election, no reachable peer, then a dual master), so that {@link StepDownPolicy}
 * compares the two directors afterward. It runs on the core thread.
 */
final class HealedSplitTrigger {
  /**
   * VRRP and connection sync notice the beginning and the end of a split within this time of each
   * other.
   */
  private static final long DETECTION_SKEW_NANOS = 20 * Moment.SECOND;

  private final Situation context;
  private long lastElectionCount;
  private long lastDualMasterCount;

  // Each step of the sequence opens a time window in which the next step counts.
  private long recentlyElectedUntil;
  private long isolatedUntil;
  private long comparisonDueUntil;

  private boolean due;

  HealedSplitTrigger(Situation context) {
    this.context = context;
  }

  /** Advances the detection with the current state of VRRP and of the peers. */
  void update(Moment now) {
    long nanos = now.nanos();
    long electionCount = new InstanceGroup(context.instances().all()).electionCount();
    if (electionCount > lastElectionCount) {
      recentlyElectedUntil = nanos + DETECTION_SKEW_NANOS;
      reset();
    } else if (context.instances().contests() > lastDualMasterCount && nanos < isolatedUntil) {
      comparisonDueUntil = nanos + DETECTION_SKEW_NANOS;
    }
    if (context.peers().areAllApart() && nanos < Math.max(recentlyElectedUntil, isolatedUntil)) {
      isolatedUntil = nanos + DETECTION_SKEW_NANOS;
    }
    lastElectionCount = electionCount;
    lastDualMasterCount = context.instances().contests();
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

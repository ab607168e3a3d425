package dev.sluice.director.handover;

import dev.sluice.director.port.Moment;

/**
 * Notices that this director was elected while it heard nobody, and has then won against another
 * master. That is a preemption that nothing has tested.
 */
final class HealedSplit {
  /** VRRP and sync notice the beginning and the end of a split within this time of each other. */
  private static final long SKEW_NANOS = 20 * Moment.SECOND;

  private final Situation now;
  private long terms;
  private long contests;
  private long newUntil;
  private long aloneUntil;
  private long untestedUntil;

  HealedSplit(Situation now) {
    this.now = now;
  }

  /** Whether the winner should compare its services with the loser's now. */
  boolean isUntested(Moment time) {
    long nanos = time.nanos();
    long elected = new Group(now.instances().all()).terms();
    if (elected > terms) {
      newUntil = nanos + SKEW_NANOS;
      onTested();
    } else if (now.instances().contests() > contests && nanos < aloneUntil) {
      untestedUntil = nanos + SKEW_NANOS;
    }
    if (now.peers().areAllApart() && nanos < Math.max(newUntil, aloneUntil)) {
      aloneUntil = nanos + SKEW_NANOS;
    }
    terms = elected;
    contests = now.instances().contests();
    return nanos < untestedUntil && now.readiness().hasCaughtUp();
  }

  void onTested() {
    aloneUntil = 0;
    untestedUntil = 0;
  }
}

package dev.sluice.director.readiness;

import dev.sluice.announce.AnnounceCondition;

/**
 * The state of one {@link ReadinessHold}, a readiness gate, for one VIP. {@link ReadinessEvaluator}
 * also returns gates that are passed, so that reports can show every condition.
 *
 * @param condition whether the gate's requirement is met, with the evidence and a remedy
 */
public record ReadinessHoldStatus(ReadinessHold hold, AnnounceCondition condition) {

  /**
   * Returns whether the hold currently blocks anything, which is the case if its condition is not
   * met.
   */
  public boolean isActive() {
    return condition.effect() != AnnounceCondition.Effect.MET;
  }

  /** Returns the message that describes the condition. */
  public String reason() {
    return condition.text();
  }
}

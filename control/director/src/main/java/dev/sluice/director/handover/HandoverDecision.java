package dev.sluice.director.handover;

import dev.sluice.director.port.HandoverCommand;

/**
 * The result of evaluating a command that moves VIPs between directors, such as a switchover or a
 * drain. The evaluation uses the health reports (lists of working services and servers) that the
 * peers have sent so far. The rule classes return a decision, and {@link Handover} acts on it.
 */
sealed interface HandoverDecision {

  /** The command is accepted, and its plan is carried out. */
  record Proceed(HandoverPlan plan) implements HandoverDecision {}

  /** The command ends without moving anything, because it is refused or is a dry run. */
  record Finish(HandoverCommand.Outcome outcome) implements HandoverDecision {}

  /**
   * An update from the peers may still change the decision, so the command is evaluated again until
   * its deadline.
   *
   * @param onTimeout the decision that applies once the deadline has passed
   */
  record Wait(HandoverDecision onTimeout) implements HandoverDecision {}

  /** Returns this decision, deferred until the deadline if it may still change. */
  default HandoverDecision deferIf(boolean mayChange) {
    return mayChange ? new Wait(this) : this;
  }
}

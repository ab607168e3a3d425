package dev.sluice.check;

import dev.sluice.config.model.check.Checker;

/**
 * News of a check that the director has asked to try at once.
 *
 * @param checker the definition that was tried; after a reload the id may mean another
 * @param beganNanos when the try began
 * @param connected the server has accepted its connection
 */
public record ProbeReport(
    CheckId id, Checker checker, Kind kind, String evidence, long beganNanos, boolean connected) {
  /** What became of the try. */
  public enum Kind {
    PASSED,
    /** The server has refused, or answered wrongly, in about its usual time. */
    FAILED,
    /** The try goes on, but the server should have responded by now. */
    OVERDUE,
    /** It has failed after a wait, as it would if the network or all servers were slow. */
    FAILED_LATE
  }
}

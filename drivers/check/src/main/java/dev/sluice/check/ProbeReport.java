package dev.sluice.check;

import dev.sluice.config.model.check.Checker;

/**
 * The progress or result of an {@link OnDemandProbe}: an immediate check that the director
 * requested because client connections to a server failed. The director uses it to decide whether
 * to pause the server.
 *
 * @param checker the definition that was run; after a reload, the ID may refer to another one
 * @param beganNanos when the attempt started
 * @param connected whether the server accepted the connection
 */
public record ProbeReport(
    CheckId id, Checker checker, Kind kind, String evidence, long beganNanos, boolean connected) {
  /** The state or result of the probe's attempt. */
  public enum Kind {
    PASSED,
    /** The server refused the connection or responded wrongly, in about its usual response time. */
    FAILED,
    /** The attempt is still running, but the server should have responded by now. */
    OVERDUE,
    /**
     * The attempt failed after a long wait, which a slow network or a general overload could also
     * cause.
     */
    FAILED_LATE
  }
}

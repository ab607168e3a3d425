package dev.sluice.check;

import dev.sluice.config.model.check.Checker;

/**
 * Estimates how long the successful attempts of one check usually take. {@link OnDemandProbe} uses
 * the estimate to report a server as overdue well before the configured timeout. Each {@link
 * CheckScheduler} has one, on the check thread.
 */
final class ResponseTimeEstimator {
  private static final long MILLI = 1_000_000;
  private static final long CONNECT_MARGIN = 50 * MILLI;
  private static final long RESULT_MARGIN = 250 * MILLI;
  private static final long UNKNOWN = 3_600_000 * MILLI;

  /** A script is not restarted by a probe, so twice this margin must cover a SYN retransmission. */
  private static final long SCRIPT_MARGIN = 600 * MILLI;

  private long lastConnect = UNKNOWN;

  /** The shorter of the last two connect times, so that a single SYN retransmission is ignored. */
  private long connect;

  /** A decaying maximum of the total durations, or negative if no attempt has passed. */
  private long total = -1;

  void add(CheckOutcome outcome) {
    if (outcome.passed()) {
      long took = Math.max(0, outcome.connectNanos());
      connect = Math.min(lastConnect, took);
      lastConnect = took;
      total = Math.max(outcome.totalNanos(), total - total / 8);
    }
  }

  /**
   * Returns how long a probe waits for the connection, or for the result if the check makes no
   * connection.
   */
  long timeoutNanos(Checker checker) {
    return switch (checker) {
      case Checker.Tcp _, Checker.Http _, Checker.Smtp _, Checker.Greeting _, Checker.Agent _ ->
          CONNECT_MARGIN + 2 * connect;
      case Checker.Misc _ -> total < 0 ? UNKNOWN : SCRIPT_MARGIN + 2 * total;
      case Checker.Dns _, Checker.Udp _, Checker.Ping _, Checker.FileValue _ ->
          total < 0 ? UNKNOWN : RESULT_MARGIN + 2 * total;
    };
  }

  boolean isLate(CheckOutcome outcome) {
    return outcome.totalNanos() > RESULT_MARGIN + total;
  }
}

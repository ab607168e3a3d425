package dev.sluice.check;

import dev.sluice.config.model.check.Checker;

/** How long the tries of a check usually take when they pass. */
final class ResponseTime {
  private static final long MILLI = 1_000_000;
  private static final long CONNECT_MARGIN = 50 * MILLI;
  private static final long RESULT_MARGIN = 250 * MILLI;
  private static final long UNKNOWN = 3_600_000 * MILLI;

  /** A script gets no second try, so twice this has to cover a repeated SYN. */
  private static final long SCRIPT_MARGIN = 600 * MILLI;

  private long lastConnect = UNKNOWN;

  /** The shorter of the last two, so that one repeated SYN does not count. */
  private long connect;

  /** A maximum that fades; negative: no try has passed. */
  private long total = -1;

  void add(CheckOutcome outcome) {
    if (outcome.passed()) {
      long took = Math.max(0, outcome.connectNanos());
      connect = Math.min(lastConnect, took);
      lastConnect = took;
      total = Math.max(outcome.totalNanos(), total - total / 8);
    }
  }

  /** How long a try may take to connect; one that makes no connection, to end. */
  long patienceNanos(Checker checker) {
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

package dev.sluice.check;

import dev.sluice.config.PlainText;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.linux.Errno;
import org.jspecify.annotations.Nullable;

/**
 * The result of one try.
 *
 * @param passed whether it counts as a success
 * @param dynamicWeight the weight a {@code misc_dynamic} script asks for; null: none
 * @param evidence the answer and the expected one, in words: "HTTP 503, expected 200-299"; control
 *     characters are removed here, for all users
 * @param connectNanos until the connection was established; -1: never, or there is none
 * @param firstByteNanos until the first byte of the answer; -1: none came
 * @param totalNanos until the verdict
 * @param failure how it failed, as far as rules depend on that
 * @param report what the server has said of its weight in this try
 */
public record CheckOutcome(
    boolean passed,
    @Nullable Integer dynamicWeight,
    String evidence,
    long connectNanos,
    long firstByteNanos,
    long totalNanos,
    Failure failure,
    WeightReport report) {

  /** How the evidence begins if connecting timed out; {@code sluice why} looks for it. */
  public static final String CONNECT_TIMEOUT = "no connection within ";

  /** The kinds of failure that rules tell apart. */
  public enum Failure {
    /** Nothing listens on the port. */
    REFUSED,
    /** A firewall refuses a TCP connection. It may block established ones too. */
    REJECTED,
    /** Nothing came over an established connection. */
    SILENT,
    /** Another failure, or none. */
    OTHER;

    static Failure of(int errno) {
      return errno == Errno.ECONNREFUSED ? REFUSED : OTHER;
    }
  }

  public CheckOutcome {
    evidence = PlainText.line(evidence);
  }

  /** One without a report. */
  public CheckOutcome(
      boolean passed,
      @Nullable Integer dynamicWeight,
      String evidence,
      long connectNanos,
      long firstByteNanos,
      long totalNanos,
      Failure failure) {
    this(
        passed,
        dynamicWeight,
        evidence,
        connectNanos,
        firstByteNanos,
        totalNanos,
        failure,
        WeightReport.NONE);
  }

  /** One that passed, or failed in a way that no rule tells apart. */
  public CheckOutcome(
      boolean passed,
      @Nullable Integer dynamicWeight,
      String evidence,
      long connectNanos,
      long firstByteNanos,
      long totalNanos) {
    this(passed, dynamicWeight, evidence, connectNanos, firstByteNanos, totalNanos, Failure.OTHER);
  }

  /** A failed try without times of a connection. */
  static CheckOutcome failed(String evidence, long totalNanos) {
    return new CheckOutcome(false, null, evidence, -1, -1, totalNanos);
  }

  /** Whether it failed because nothing listens on the port. */
  boolean refused() {
    return failure == Failure.REFUSED;
  }

  /** Whether it failed without a connection, and without a refusal from the machine. */
  public boolean unanswered() {
    return !passed && connectNanos < 0 && failure == Failure.OTHER;
  }

  /** Whether it failed because nothing came over an established connection. */
  boolean silent() {
    return failure == Failure.SILENT;
  }

  /** A passed try of the same duration, with this report. */
  CheckOutcome reporting(WeightReport said, String words) {
    return new CheckOutcome(
        true, null, words, connectNanos, firstByteNanos, totalNanos, Failure.OTHER, said);
  }

  /** The same, but a failure passes: an agent says nothing about its server by failing. */
  CheckOutcome ignoringFailure() {
    return passed ? this : reporting(WeightReport.NONE, "ignored: " + evidence);
  }

  /** The same, but a refused connection passes with weight 0. */
  CheckOutcome toleratingClosedPort() {
    return refused() || failure == Failure.REJECTED
        ? new CheckOutcome(
            true, 0, "the node answers, but its health port is closed", -1, -1, totalNanos)
        : this;
  }
}

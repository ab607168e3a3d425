package dev.sluice.check;

import dev.sluice.config.PlainText;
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
 */
public record CheckOutcome(
    boolean passed,
    @Nullable Integer dynamicWeight,
    String evidence,
    long connectNanos,
    long firstByteNanos,
    long totalNanos) {
  /** The evidence when a firewall refuses a TCP connection. It may block established ones too. */
  static final String REJECTED = "connection refused by an ICMP error";

  public CheckOutcome {
    evidence = PlainText.line(evidence);
  }

  /** A failed try without times of a connection. */
  static CheckOutcome failed(String evidence, long totalNanos) {
    return new CheckOutcome(false, null, evidence, -1, -1, totalNanos);
  }

  /** Whether it failed because nothing listens on the port. */
  boolean refused() {
    return !passed && evidence.equals(Errno.text(Errno.ECONNREFUSED));
  }

  /** Whether it failed because nothing came over an established connection. */
  boolean silent() {
    return !passed && evidence.startsWith("no answer within");
  }

  /** The same, but a refused connection passes with weight 0. */
  CheckOutcome toleratingClosedPort() {
    return refused() || evidence.equals(REJECTED)
        ? new CheckOutcome(
            true, 0, "the node answers, but its health port is closed", -1, -1, totalNanos)
        : this;
  }
}

package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.PlainText;
import java.time.Duration;

/** A call that has failed. */
final class Refusal extends Exception {
  private static final long serialVersionUID = 1;
  private static final int LONGEST_MESSAGE = 300;

  final Reason reason;

  /** The provider's name for the error; empty: it has none. */
  final String code;

  private final Duration retryAfter;

  Refusal(Reason reason, String message) {
    this(reason, "", message, Duration.ZERO);
  }

  Refusal(Reason reason, String code, String message, Duration retryAfter) {
    super(message);
    this.reason = reason;
    this.code = code;
    this.retryAfter = retryAfter;
  }

  Duration retryAfter() {
    return retryAfter;
  }

  ProviderAnswer.Refused answer() {
    String text = PlainText.line(String.valueOf(getMessage()));
    return new ProviderAnswer.Refused(
        reason,
        text.length() > LONGEST_MESSAGE ? text.substring(0, LONGEST_MESSAGE) + "..." : text,
        retryAfter);
  }
}

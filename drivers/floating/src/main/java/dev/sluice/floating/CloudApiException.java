package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.TextSanitizer;
import java.time.Duration;

/**
 * Thrown when a call to a cloud provider fails for any reason, such as a network error, a rate
 * limit or a missing permission. {@link Providers} converts it to a response for the director,
 * which decides when to retry.
 */
final class CloudApiException extends Exception {
  private static final long serialVersionUID = 1;
  private static final int MAX_MESSAGE_LENGTH = 300;

  final Reason reason;

  /** The provider's error code, or empty if there is none. */
  final String code;

  private final Duration retryAfter;

  CloudApiException(Reason reason, String message) {
    this(reason, "", message, Duration.ZERO);
  }

  CloudApiException(Reason reason, String code, String message, Duration retryAfter) {
    super(message);
    this.reason = reason;
    this.code = code;
    this.retryAfter = retryAfter;
  }

  Duration retryAfter() {
    return retryAfter;
  }

  FloatingIpResponse.Refused toResponse() {
    String text = TextSanitizer.line(String.valueOf(getMessage()));
    return new FloatingIpResponse.Refused(
        reason,
        text.length() > MAX_MESSAGE_LENGTH ? text.substring(0, MAX_MESSAGE_LENGTH) + "..." : text,
        retryAfter);
  }
}

package dev.sluice.http.access;

import dev.sluice.api.Failure;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP error response. The request handlers return an instance instead of throwing an exception,
 * and return null when they have written a successful response.
 *
 * @param status the HTTP status code
 * @param reason one sentence that says what is wrong and how to fix it
 * @param headers additional response headers, such as {@code Retry-After}
 * @param code the kind of failure, for programs; null if it has none
 */
public record HttpError(
    int status, String reason, Map<String, String> headers, Failure.@Nullable Code code) {
  public HttpError {
    headers = Map.copyOf(headers);
  }

  /** Creates an error without a machine-readable code. */
  public HttpError(int status, String reason, Map<String, String> headers) {
    this(status, reason, headers, null);
  }

  /** Creates an error with the message and the code of a failure that the daemon has returned. */
  public HttpError(int status, Failure failure) {
    this(status, failure.error(), Map.of(), failure.code());
  }

  /** Creates an error without additional headers and without a code. */
  public HttpError(int status, String reason) {
    this(status, reason, Map.of());
  }
}

package dev.sluice.http.access;

import dev.sluice.api.Failure;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a request that gets nothing.
 *
 * @param status of HTTP
 * @param reason one sentence with the remedy
 * @param headers that belong to the status
 * @param code the kind of failure, for programs; null: it has none
 */
public record Refusal(
    int status, String reason, Map<String, String> headers, Failure.@Nullable Code code) {
  public Refusal {
    headers = Map.copyOf(headers);
  }

  /** Without a code. */
  public Refusal(int status, String reason, Map<String, String> headers) {
    this(status, reason, headers, null);
  }

  /** With the text and the code of the daemon's answer. */
  public Refusal(int status, Failure failure) {
    this(status, failure.error(), Map.of(), failure.code());
  }

  /** Without headers of its own. */
  public Refusal(int status, String reason) {
    this(status, reason, Map.of());
  }
}

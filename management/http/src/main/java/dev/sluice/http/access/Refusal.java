package dev.sluice.http.access;

import java.util.Map;

/**
 * The answer to a request that gets nothing.
 *
 * @param status of HTTP
 * @param reason one sentence with the remedy
 * @param headers that belong to the status
 */
public record Refusal(int status, String reason, Map<String, String> headers) {
  public Refusal {
    headers = Map.copyOf(headers);
  }

  /** Without headers of its own. */
  public Refusal(int status, String reason) {
    this(status, reason, Map.of());
  }
}

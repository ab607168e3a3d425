package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The real servers that a configuration change removes from one service. {@code apply --all} uses
 * it to count the connections that the change would break.
 *
 * @param service the service, as {@code 192.0.2.10:80/tcp}
 * @param allBut if false, {@code endpoints} lists the removed servers. If true, it lists the
 *     servers that stay, and all others are removed, including discovered ones
 */
@Json
public record Departure(String service, boolean allBut, List<String> endpoints) {
  /** Returns whether the server with this address and port is removed. */
  public boolean covers(String endpoint) {
    return allBut != endpoints.contains(endpoint);
  }
}

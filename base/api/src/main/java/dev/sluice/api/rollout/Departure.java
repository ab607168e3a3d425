package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The real servers that a service loses by a change.
 *
 * @param service as {@code 192.0.2.10:80/tcp}
 * @param allBut whether it loses all except these endpoints, also the discovered ones
 */
@Json
public record Departure(String service, boolean allBut, List<String> endpoints) {
  /** Whether this server goes. */
  public boolean covers(String endpoint) {
    return allBut != endpoints.contains(endpoint);
  }
}

package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A network whose clients may not open connections. The state directory has these records, too.
 *
 * @param network as {@code 198.51.100.0/24}
 * @param service as {@code 192.0.2.10:80/tcp}; null: all services
 * @param since ISO-8601, UTC: when it was last changed
 * @param until ISO-8601, UTC: when it expires; null: never
 * @param by who has made it
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ClientBlock(
    String network, @Nullable String service, String since, @Nullable String until, String by) {
  /** As {@code 198.51.100.0/24 is blocked in 192.0.2.10:80/tcp until 2026-11-01T13:00:00Z}. */
  public String sentence() {
    return network
        + " is blocked"
        + (service == null ? "" : " in " + service)
        + (until == null ? "" : " until " + until);
  }

  /** The same, and how to end it. */
  public String withRemedy() {
    return sentence() + "; 'sluice unblock " + network + "' ends that";
  }
}

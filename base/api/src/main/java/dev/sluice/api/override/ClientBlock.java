package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A network whose clients may not open new connections, as set by {@code sluice block}. The daemon
 * stores these records in its state directory.
 *
 * @param network the network, as {@code 198.51.100.0/24}
 * @param service the service to which the block applies, as {@code 192.0.2.10:80/tcp}; null for all
 *     services
 * @param since when the block was last changed (ISO-8601, UTC)
 * @param until when the block expires (ISO-8601, UTC); null if it does not expire
 * @param by who created the block
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ClientBlock(
    String network, @Nullable String service, String since, @Nullable String until, String by) {
  /**
   * Describes the block, as in {@code 198.51.100.0/24 is blocked in 192.0.2.10:80/tcp until
   * 2026-11-01T13:00:00Z}.
   */
  public String sentence() {
    return network
        + " is blocked"
        + (service == null ? "" : " in " + service)
        + (until == null ? "" : " until " + until);
  }

  /** Returns the {@link #sentence}, followed by the command that ends the block. */
  public String withRemedy() {
    return sentence() + "; 'sluice unblock " + network + "' ends that";
  }
}

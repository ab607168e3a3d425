package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The connection attempts that one director has seen. A service that is not listed has had none in
 * the requested seconds, or has been removed.
 *
 * @param seconds how many one-second samples the daemon has taken; the clock of the histories
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record TrafficReport(long seconds, List<Service> services) {
  /** The length of the history that a daemon keeps. */
  public static final int MAX_HISTORY_SECONDS = 60;

  public TrafficReport {
    services = List.copyOf(services);
  }

  /**
   * The attempts of one service.
   *
   * @param service as {@code 192.0.2.10:80/tcp}
   * @param name the configured name, or null
   * @param blindSpot a sentence about what the director cannot see, or null if it sees all outcomes
   * @param history the counts of each of the last seconds, oldest first
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Service(
      String service,
      @Nullable String name,
      @Nullable String blindSpot,
      List<ClientCounts> history) {
    public Service {
      history = List.copyOf(history);
    }
  }
}

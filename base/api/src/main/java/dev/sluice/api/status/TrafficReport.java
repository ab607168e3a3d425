package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The per-second counts of connection attempts that one director has seen for each service. {@code
 * apply --all} reads them to find out whether a change has made a service lose its clients. A
 * service that is not listed has had no attempt in the requested period, or has been removed.
 *
 * @param seconds the number of one-second samples that the daemon has taken, which serves as the
 *     clock of the histories
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record TrafficReport(long seconds, List<Service> services) {
  /** The length of the history that a daemon keeps. */
  public static final int MAX_HISTORY_SECONDS = 60;

  public TrafficReport {
    services = List.copyOf(services);
  }

  /**
   * The connection attempts of one service.
   *
   * @param service the service, as {@code 192.0.2.10:80/tcp}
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

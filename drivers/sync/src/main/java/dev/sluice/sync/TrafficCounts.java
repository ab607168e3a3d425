package dev.sluice.sync;

import dev.sluice.config.model.service.VirtualServer;
import java.util.List;
import java.util.Map;

/**
 * The recent connection attempts of a director's services, for the rates of the whole cluster.
 *
 * @param services the counts of each service that has had attempts. Their reader defines what each
 *     position means; a later version may append positions.
 */
public record TrafficCounts(Map<VirtualServer.Key, List<Integer>> services) {
  /** Limit of the services in a message. */
  public static final int MAX_SERVICES = 1 << 15;

  /** Limit of the counts of one service. */
  public static final int MAX_COUNTS = 64;

  public TrafficCounts {
    services = Map.copyOf(services);
  }
}

package dev.sluice.sync;

import dev.sluice.config.model.service.VirtualServer;
import java.util.List;
import java.util.Map;

/**
 * The recent connection attempts of a director's services. Directors exchange these counts to
 * report the rates of the whole cluster.
 *
 * @param services the counts of each service that has had attempts. {@code ClusterClientRates}
 *     defines what each list index means; a later release may append further counts.
 */
public record ConnectionAttemptCounts(Map<VirtualServer.Key, List<Integer>> services) {
  /** The maximum number of services in a message. */
  public static final int MAX_SERVICES = 1 << 15;

  /** The maximum number of counts for one service. */
  public static final int MAX_COUNTS = 64;

  public ConnectionAttemptCounts {
    services = Map.copyOf(services);
  }
}

package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The state of the Kubernetes cluster whose Services of type LoadBalancer this director serves.
 *
 * @param server the URL of the API server; empty if unknown
 * @param connected whether the API server is reachable; if it is not, the last good state is served
 * @param since when the value of {@code connected} last changed (ISO-8601, UTC)
 * @param allocates whether this director is the one that assigns addresses to Services
 * @param services the number of Services that belong to this load balancer
 * @param pending the number of those Services that have no address yet
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record KubernetesReport(
    String server,
    boolean connected,
    String since,
    boolean allocates,
    int services,
    int pending,
    List<Pool> pools) {

  /**
   * A pool from which addresses are assigned to Services.
   *
   * @param size the number of addresses, counting at most 2,147,483,647 for each range
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Pool(String name, long size, long used) {}
}

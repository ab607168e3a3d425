package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The Kubernetes cluster whose Services of type LoadBalancer are served.
 *
 * @param server the URL of its API server; empty: not known
 * @param connected false: the last good state is served
 * @param since ISO-8601, UTC: connected, or not, since then
 * @param allocates whether this director is the one that gives addresses to Services
 * @param services those that belong to this load balancer
 * @param pending those of them without an address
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
   * A pool of addresses.
   *
   * @param size at most 2,147,483,647 for each of its ranges
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Pool(String name, long size, long used) {}
}

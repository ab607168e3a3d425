package dev.sluice.api.status;

import dev.sluice.api.problem.ProblemGroup;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An overview of the cluster, as seen from one director. It omits the details of real servers, so
 * it stays short even with ten thousand services. Times are ISO-8601 in UTC.
 *
 * @param at the time of this response
 * @param name the director's host name
 * @param configFile the path of the configuration file; null if the daemon was started without one
 * @param directors the directors of the cluster, this one first
 * @param warnings the first hundred problems that need an operator, one sentence each
 * @param moreWarnings whether there are more problems than those listed
 * @param changes the number of runtime overrides
 * @param services a summary of each service; the real servers need a separate request
 * @param edition identifies this response; pass it as 'since' in the next request to get only the
 *     changed services. Null if the request had no 'since'
 * @param since the edition after which the listed services have changed; null if all services are
 *     listed
 * @param site this director's site, with the other sites; null if it has no site
 * @param sharesChanges whether {@code share_changes} is configured
 * @param problemGroups the problems, worst first; many problems with the same code are folded into
 *     one entry
 * @param ratesLack the directors whose clients are missing from the services' rates, each as a
 *     sentence with the reason
 * @param cluster every director with its state and its clients; null without peers
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record Overview(
    String at,
    String name,
    String version,
    long pid,
    long generation,
    String startedAt,
    @Nullable String configFile,
    List<Director> directors,
    List<String> warnings,
    boolean moreWarnings,
    int changes,
    StatusReport.Plane plane,
    List<Service> services,
    @Nullable Long edition,
    @Nullable Long since,
    @Nullable SiteReport site,
    boolean sharesChanges,
    List<ProblemGroup> problemGroups,
    List<String> ratesLack,
    @Nullable ClusterReport cluster) {

  /**
   * A director of the cluster.
   *
   * @param name the name that the director last reported; null if it has never reported one
   * @param address the address under which the responding director knows it; null for the
   *     responding director
   * @param answers whether the director reports its state
   * @param reason why it does not report its state; null if it does
   * @param awaySince since when it has been unreachable; null if it is reachable
   * @param state its version, sync state, drift and problems; null for the responding director
   * @param election the site within which it takes part in VRRP elections; null if the cluster
   *     block gives it none
   * @param drained whether an operator has drained the director
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Director(
      @Nullable String name,
      @Nullable String address,
      boolean here,
      boolean answers,
      @Nullable String reason,
      List<Instance> instances,
      @Nullable String awaySince,
      @Nullable PeerState state,
      @Nullable String election,
      boolean drained) {}

  /**
   * A VRRP instance on one director.
   *
   * @param name the instance's name, which may differ between directors; null for an instance of
   *     another director
   * @param state {@code INIT}, {@code BACKUP}, {@code MASTER} or {@code FAULT}
   * @param priority the effective priority
   * @param addresses the virtual addresses, including the excluded and allocated ones; for another
   *     director only the first eight
   * @param since when the instance entered this state; null for an instance of another director
   * @param cause why it is in this state; null for an instance of another director
   * @param master the address of the current master; null if none is known, and for an instance of
   *     another director
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Instance(
      @Nullable String name,
      int vrid,
      InstanceState state,
      int priority,
      List<String> addresses,
      @Nullable String since,
      @Nullable String cause,
      @Nullable String master) {}

  /**
   * A summary of one service.
   *
   * @param name the identifier that commands accept, such as {@code 192.0.2.10:80/tcp}
   * @param state {@code up}, {@code degraded}, {@code below_quorum}, {@code down} or {@code
   *     never_reached}, as in the status
   * @param unchecked whether none of the servers has a health check, so that their health is
   *     unknown
   * @param serving whether clients come to this director, and why, as in the status
   * @param serversUp the number of servers that get new connections
   * @param servers the number of configured servers
   * @param draining the number of servers that an operator has drained or put into maintenance
   * @param active the number of current connections; for TCP, the opening and established ones
   * @param connections the total number of connections; like all counters, it is cumulative
   * @param since when a server's state last changed; null if no change is known
   * @param dropped the total number of packets that reached no server
   * @param serviceName the name from the configuration; null if the service has none
   * @param clients the rates of served and failed clients on all directors together; null if the
   *     service has had no connection attempt in the last minute
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Service(
      String name,
      String vip,
      int port,
      String protocol,
      String scheduler,
      String mode,
      ServiceCondition state,
      boolean unchecked,
      Serving serving,
      int serversUp,
      int servers,
      int draining,
      long active,
      long connections,
      long inPackets,
      long inBytes,
      @Nullable String since,
      long dropped,
      @Nullable String serviceName,
      @Nullable ClientRates clients) {}
}

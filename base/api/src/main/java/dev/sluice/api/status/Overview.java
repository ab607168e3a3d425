package dev.sluice.api.status;

import dev.sluice.api.problem.ProblemGroup;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An overview of the cluster, as seen from one director. It stays short even with ten thousand
 * services. Times are ISO-8601 in UTC.
 *
 * @param at the moment of this answer
 * @param name the director's host name
 * @param configFile null: started without one
 * @param directors this one first
 * @param warnings problems that need an operator, one sentence each; the first hundred
 * @param moreWarnings whether there are others
 * @param changes the number of runtime overrides
 * @param services with what is in a row of a list; their servers have answers of their own
 * @param edition identifies this answer in the next request; null: only changes are numbered
 * @param since {@code services} has only those that changed since this edition; null: all
 * @param site of this director, with the other sites; null: it has none
 * @param sharesChanges whether {@code share_changes} is configured
 * @param problemGroups the problems, worst first; many of one code are folded into one entry
 * @param ratesLack the directors whose clients are missing from the services' rates, each as a
 *     sentence with the reason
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
    List<String> ratesLack) {

  /**
   * A director.
   *
   * @param name the name that it last reported; null: it never reported one
   * @param address the address under which this director knows it; null: it is this director
   * @param answers whether it reports its state
   * @param reason why not; null: it does
   * @param awaySince since when it cannot be reached; null: it can
   * @param state its version, sync state, drift and Trouble; null: it is this one
   * @param election the site within which it elects; null: the cluster block gives it none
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
      @Nullable String election) {}

  /**
   * A VRRP instance.
   *
   * @param name each director may have another one; null: another director's
   * @param state {@code INIT}, {@code BACKUP}, {@code MASTER}, {@code FAULT}
   * @param priority the effective one
   * @param addresses with the excluded and allocated ones; of another director the first eight
   * @param since in this state since; null: another director's
   * @param cause why it is in this state; null: another director's
   * @param master address of the present master; null: none is known, or another director's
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
   * A service.
   *
   * @param name as commands take it: {@code 192.0.2.10:80/tcp}
   * @param state as {@link StatusReport.Service} has it
   * @param unchecked none of its servers is checked: nobody knows whether they live
   * @param serving as {@link StatusReport.Service} has it
   * @param serversUp that get new connections
   * @param servers configured ones
   * @param draining those that an operator has taken out
   * @param active present connections, of TCP the opening and established ones
   * @param connections so far, as all counters
   * @param since the last change of a server's state; null: none is known
   * @param dropped packets that reached no server, so far
   * @param serviceName from the configuration; null: it has none
   * @param clients what its clients get, on all directors together; null: it has had no connection
   *     attempt in the last minute, or the daemon is older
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

package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The virtual addresses that this director announces to routers, and the state of the routing
 * daemon that exports them.
 *
 * @param routingDaemon {@code bird} or {@code frr}
 * @param answers whether the routing daemon responds on its control socket
 * @param drainedSince when {@code drain director} took effect (ISO-8601, UTC); null if the director
 *     is not drained
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record AnnounceReport(
    String routingDaemon,
    boolean answers,
    @Nullable String drainedSince,
    List<Session> sessions,
    List<Address> addresses) {

  /**
   * A BGP session or an OSPF instance of the routing daemon.
   *
   * @param state as the routing daemon reports it
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Session(String name, boolean established, String state) {}

  /**
   * An address of the {@code announce} block.
   *
   * @param state the route class, from most to least preferred: {@code up}, {@code backup}, {@code
   *     drain} or {@code last}; or {@code withdrawn} if the address is not announced
   * @param since when the address entered this state (ISO-8601, UTC)
   * @param reason why the address is in this state
   * @param exportedTo the sessions through which the routing daemon exported the address at the
   *     last poll
   * @param others the peers of {@code connection_sync} that announce the address as up or backup
   * @param aggregate the network as part of which the address is exported, if it has no route of
   *     its own
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Address(
      String address,
      RouteState state,
      String since,
      String reason,
      List<String> exportedTo,
      List<String> others,
      @Nullable String aggregate) {}
}

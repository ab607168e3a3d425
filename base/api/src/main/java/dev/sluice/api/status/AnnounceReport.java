package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The addresses that this director announces to routers, and the program that does it.
 *
 * @param routingDaemon {@code bird} or {@code frr}
 * @param answers whether the routing daemon answers at its control socket
 * @param drainedSince since when {@code drain director} holds; ISO-8601, UTC; null: it does not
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
   * An address of the block {@code announce}.
   *
   * @param state its class, {@code up}, {@code backup}, {@code drain} or {@code last}; or {@code
   *     withdrawn}
   * @param since ISO-8601, UTC
   * @param reason why it is in this state
   * @param exportedTo the sessions through which the routing daemon exported it at the last poll
   * @param others the peers of {@code connection_sync} that announce it as up or backup
   * @param aggregate the network by which it is exported, if it has no route of its own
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

package dev.sluice.api.ipvs;

import dev.sluice.api.PagedList;
import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code ipvs-table} and {@code ipvs-connections}: what the daemon forwards, as IPVS
 * would list it.
 *
 * <p>In the daemon the lists are {@link PagedList}s.
 *
 * @param size of the connection table, in entries
 * @param services in the order they were made
 * @param connections empty unless asked for
 * @param daemons those that run; null: the daemon that answers knows of none yet
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsTable(
    long size,
    IpvsChange.Timeouts timeouts,
    List<Service> services,
    List<Connection> connections,
    @Nullable List<Daemon> daemons) {

  /** Without synchronisation daemons. */
  public IpvsTable(
      long size,
      IpvsChange.Timeouts timeouts,
      List<Service> services,
      List<Connection> connections) {
    this(size, timeouts, services, connections, List.of());
  }

  /** This table with these synchronisation daemons. */
  public IpvsTable with(List<Daemon> running) {
    return new IpvsTable(size, timeouts, services, connections, running);
  }

  /**
   * A synchronisation daemon that runs.
   *
   * @param fault why it does not work at the moment, with the remedy; empty: it does
   * @param messages sent or received since it began
   * @param connections sent or received, repetitions included
   * @param refused connections and messages that were not used, by the reason
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Daemon(
      IpvsDaemon daemon, String fault, long messages, long connections, Map<String, Long> refused) {
    public Daemon {
      refused = Map.copyOf(refused);
    }
  }

  /**
   * A virtual service.
   *
   * @param byHand added by ipvsadm, not by the configuration
   * @param servers in the order they were added
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Service(
      IpvsService service, boolean byHand, Statistics statistics, List<Server> servers) {
    public Service {
      servers = List.copyOf(servers);
    }
  }

  /**
   * A real server.
   *
   * @param active connections that count as active
   * @param persistent templates that lead to it
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Server(
      IpvsServer server, long active, long inactive, long persistent, Statistics statistics) {}

  /** Since the last zero, and per second. */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Statistics(
      long connections,
      long inPackets,
      long outPackets,
      long inBytes,
      long outBytes,
      long connectionsPerSecond,
      long inPacketsPerSecond,
      long outPacketsPerSecond,
      long inBytesPerSecond,
      long outBytesPerSecond) {
    /** Nothing happened. */
    public static final Statistics ZERO = new Statistics(0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
  }

  /**
   * An entry of the connection table.
   *
   * @param protocol {@code TCP}, {@code UDP}, {@code SCTP}; {@code IP}: template of a mark
   * @param engineData what the persistence engine knows the client by; null: nothing
   * @param serviceName the service's name; null: it has none
   * @param serverName the server's name; null: it has none
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Connection(
      String protocol,
      long expiresInSeconds,
      String state,
      String client,
      int clientPort,
      String virtual,
      int virtualPort,
      String server,
      int serverPort,
      @Nullable String engine,
      @Nullable String engineData,
      @Nullable String serviceName,
      @Nullable String serverName) {

    /** Without names. */
    public Connection(
        String protocol,
        long expiresInSeconds,
        String state,
        String client,
        int clientPort,
        String virtual,
        int virtualPort,
        String server,
        int serverPort,
        @Nullable String engine,
        @Nullable String engineData) {
      this(
          protocol,
          expiresInSeconds,
          state,
          client,
          clientPort,
          virtual,
          virtualPort,
          server,
          serverPort,
          engine,
          engineData,
          null,
          null);
    }
  }
}

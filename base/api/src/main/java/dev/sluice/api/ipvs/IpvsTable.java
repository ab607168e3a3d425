package dev.sluice.api.ipvs;

import dev.sluice.api.PagedList;
import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response to {@code ipvs-table} and {@code ipvs-connections}: the services and connections
 * that the daemon forwards, in the form in which {@code ipvsadm} lists those of IPVS.
 *
 * <p>In the daemon the lists are {@link PagedList}s, so they are fetched while they are serialized.
 *
 * @param size the capacity of the connection table, in entries
 * @param services the services in the order of their creation
 * @param connections the connections; empty unless they were requested
 * @param daemons the running connection sync daemons; null if the responding version does not
 *     support them
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsTable(
    long size,
    IpvsChange.Timeouts timeouts,
    List<Service> services,
    List<Connection> connections,
    @Nullable List<Daemon> daemons) {

  /** Creates a table without sync daemons. */
  public IpvsTable(
      long size,
      IpvsChange.Timeouts timeouts,
      List<Service> services,
      List<Connection> connections) {
    this(size, timeouts, services, connections, List.of());
  }

  /** Returns a copy with these sync daemons. */
  public IpvsTable with(List<Daemon> running) {
    return new IpvsTable(size, timeouts, services, connections, running);
  }

  /**
   * A running IPVS connection sync daemon.
   *
   * @param fault why the sync daemon currently does not work, and how to fix that; empty if it
   *     works
   * @param messages the number of messages sent or received since it started
   * @param connections the number of connections sent or received, including repetitions
   * @param refused the number of connections and messages that were not used, by reason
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
   * @param byHand whether ipvsadm created the service, rather than the configuration
   * @param servers the real servers, in the order in which they were added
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
   * @param active the number of connections that count as active
   * @param persistent the number of persistence templates that point to this server
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Server(
      IpvsServer server, long active, long inactive, long persistent, Statistics statistics) {}

  /** The counters since they were last zeroed, and the rates per second. */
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
    /** The statistics with all counters and rates at 0. */
    public static final Statistics ZERO = new Statistics(0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
  }

  /**
   * An entry of the connection table.
   *
   * @param protocol {@code TCP}, {@code UDP} or {@code SCTP}; {@code IP} for a persistence template
   *     of a firewall mark
   * @param engineData the value by which the persistence engine identifies the client; null if
   *     there is none
   * @param serviceName the service's name; null if it has none
   * @param serverName the server's name; null if it has none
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

    /** The values of {@code state}. */
    public static final List<String> STATES =
        List.of(
            ("ESTABLISHED SYN_SENT SYN_RECV SYNACK FIN_WAIT TIME_WAIT CLOSE CLOSE_WAIT LAST_ACK"
                    + " LISTEN UDP NONE ASSURED INIT1 INIT C-SENT C-REPLIED C-WAIT COOKIE C-ECHOED"
                    + " S-SENT S-RECEIVED S-ACK-SENT REJECTED CLOSED")
                .split(" ", -1));

    /** Creates an entry without the names of the service and the server. */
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

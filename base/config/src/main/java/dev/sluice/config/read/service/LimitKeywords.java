package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.ConnectionLimits.LostServer;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** {@code virtual_server}: time limits of its connections, and limits for its clients. */
final class LimitKeywords {
  static final Block<VirtualServerBuilder> ROWS = Block.part();

  private static final Setting<Integer> TIMEOUT_TCP =
      timeout("timeout_tcp", "established TCP connection")
          .alias("establish_timeout", "est_timeout");

  private static final Setting<Integer> TIMEOUT_TCPFIN =
      timeout(
          "timeout_tcpfin",
          "TCP connection after a FIN (with NAT a server's; after a client's it is 60 s)");

  private static final Setting<Integer> TIMEOUT_UDP = timeout("timeout_udp", "UDP flow");

  static final Setting<LostServer> LOST_SERVER =
      ROWS.value(
              "lost_server",
              Types.oneOf(
                  Map.of(
                      "drop",
                      LostServer.DROP,
                      "graceful",
                      LostServer.GRACEFUL,
                      "reset",
                      LostServer.RESET,
                      "reschedule",
                      LostServer.RESCHEDULE)))
          .byDefault(LostServer.STANDARD)
          .standard("lvs_settings' expire_nodest_conn")
          .since("sluice")
          .fromOutside()
          .meaning(
              "What happens to connections whose server was removed or died: packets are"
                  + " dropped until the entry expires, the client is reset, or another server is"
                  + " chosen. graceful, the default in a cluster, resets clients unless their server"
                  + " only refuses new connections. With graceful, and by default, no client is reset while all servers are down, because"
                  + " they may come back.");

  private static final Setting<Integer> MAX_NEW_CONNECTIONS =
      ROWS.value("max_new_connections", Types.integer(1, Integer.MAX_VALUE))
          .byDefault(0)
          .standard("no limit")
          .since("sluice")
          .fromOutside()
          .meaning(
              "Maximum new connections per second; the excess is dropped, and those clients"
                  + " retry. Existing connections are not affected.");

  private static final Setting<Integer> MAX_NEW_CONNECTIONS_PER_CLIENT =
      ROWS.value("max_new_connections_per_client", Types.integer(1, 100_000))
          .byDefault(0)
          .standard("no limit")
          .since("sluice")
          .fromOutside()
          .meaning(
              "Maximum new connections per second from one IPv4 address or IPv6 /64, which may"
                  + " also open as many at once. The excess is dropped, and does not count"
                  + " towards max_new_connections.");

  static {
    ROWS.add(SynProxies.ROWS);
  }

  private static final Setting<Path> CONNECTION_LOG =
      ROWS.value("connection_log", AbsoluteFile.CONNECTION_LOG)
          .absentIsError()
          .since("sluice")
          .meaning(
              "File that gets a line of JSON for each new connection. Services may share a file.");

  private static final Setting<Integer> DRAIN_IDLE =
      ROWS.value("drain_idle", Types.integer(1, 2_678_400))
          .byDefault(ConnectionLimits.Drain.STANDARD.idleSeconds())
          .since("sluice")
          .fromOutside()
          .meaning(
              "Seconds without any packet after which a drained server counts as empty. Its remaining connections are idle, or were closed without the director seeing it; they are not reset.");

  private static final Setting<Boolean> DRAIN_UDP =
      ROWS.value("drain_udp", Types.optionalBool())
          .byDefault(false)
          .standard("")
          .since("sluice")
          .fromOutside()
          .meaning(
              "UDP flows stay with a drained server until they end, as QUIC needs. Without it, the eBPF plane moves them to another server at once.");

  private static final Setting<List<Net>> ALLOW =
      ROWS.value("allow", new Networks())
          .standard("everybody")
          .since("sluice")
          .fromOutside()
          .meaning("Only clients in these networks may open connections; may be repeated.");

  private static final Setting<List<Net>> DENY =
      ROWS.value("deny", new Networks())
          .since("sluice")
          .fromOutside()
          .meaning(
              "Clients in these networks may not open connections; the longest matching"
                  + " prefix of allow and deny decides.");

  static {
    ROWS.add(ClientGroups.ROWS);
  }

  private LimitKeywords() {}

  /**
   * The limits of a service.
   *
   * @param ipv4 the IP version of its clients
   */
  static ConnectionLimits build(
      VirtualServerBuilder b,
      boolean ipv4,
      ConnectionLimits.SynProxy synProxy,
      ClientGroups groups,
      Context context) {
    var own =
        new ClientGroups.Lists(ofFamily(b, ALLOW, ipv4, context), ofFamily(b, DENY, ipv4, context));
    ClientGroups.Lists lists = groups.addTo(own, b, ipv4, context);
    var limits =
        new ConnectionLimits(
            b.get(TIMEOUT_TCP),
            b.get(TIMEOUT_TCPFIN),
            b.get(TIMEOUT_UDP),
            b.get(LOST_SERVER),
            lists.allow(),
            lists.deny(),
            b.get(MAX_NEW_CONNECTIONS),
            b.get(MAX_NEW_CONNECTIONS_PER_CLIENT),
            synProxy,
            new ConnectionLimits.Drain(b.get(DRAIN_IDLE), b.get(DRAIN_UDP)),
            PoolPolicyKeywords.redispatches(b, context.diagnostics()),
            b.find(CONNECTION_LOG));
    return limits.equals(ConnectionLimits.none()) ? ConnectionLimits.none() : limits;
  }

  private static Setting<Integer> timeout(String keyword, String what) {
    return ROWS.value(keyword, Types.integer(1, LvsSettings.MONTH))
        .byDefault(0)
        .standard("lvs_settings' " + keyword)
        .since("sluice")
        .fromOutside()
        .meaning("Timeout in seconds for an idle " + what + " of this service.");
  }

  private static List<Net> ofFamily(
      VirtualServerBuilder b, Setting<List<Net>> row, boolean ipv4, Context context) {
    List<Net> fit = new ArrayList<>();
    for (Net net : b.concat(row)) {
      if (net.address() instanceof Inet4Address == ipv4) {
        fit.add(net);
      } else {
        context
            .diagnostics()
            .error(
                b.at,
                "network-family",
                row.name()
                    + " "
                    + net
                    + " of virtual_server "
                    + b.label()
                    + " is of the other IP version",
                "it is left out",
                "");
      }
    }
    return fit;
  }
}

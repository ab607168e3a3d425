package dev.sluice.announce.router;

import dev.sluice.announce.router.RoutingDaemonSnapshot.Protocol;
import dev.sluice.announce.router.RoutingDaemonSnapshot.Session;
import dev.sluice.config.model.address.Announce.RoutingDaemon;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Queries BIRD or FRR for the BGP sessions and OSPF instances that are relevant to the announced
 * VIPs. It delegates to {@link BirdSessionReader} or {@link FrrSessionReader}. {@link RouterPoller}
 * calls it for each poll, on its own thread.
 */
final class RouterSessionReader {
  private RouterSessionReader() {}

  /**
   * Returns the current sessions. If there are BGP sessions, an OSPF instance that exports none of
   * the addresses serves only the host's own routing, and is left out.
   *
   * @param timeout the timeout for each response
   * @throws IOException if the daemon does not respond, or another program listens on the socket
   */
  static List<Session> query(
      RoutingDaemon daemon, Path path, Duration timeout, Set<InetAddress> announced)
      throws IOException {
    List<Session> all =
        switch (daemon) {
          case BIRD -> BirdSessionReader.query(path, timeout);
          case FRR -> queryFrr(path, timeout, announced);
        };
    return all.stream().noneMatch(s -> s.protocol() == Protocol.BGP)
        ? all
        : all.stream().filter(s -> s.protocol() == Protocol.BGP || exports(s, announced)).toList();
  }

  private static boolean exports(Session session, Set<InetAddress> announced) {
    return announced.stream().anyMatch(session::exports);
  }

  /**
   * Queries all of FRR's daemons. FRR runs one daemon for each protocol, and their sockets are in
   * one directory.
   */
  private static List<Session> queryFrr(Path path, Duration timeout, Set<InetAddress> announced)
      throws IOException {
    List<Session> sessions = new ArrayList<>();
    for (String name : List.of(FrrSessionReader.OSPF, FrrSessionReader.OSPF6)) {
      if (!path.endsWith(name)) {
        try {
          sessions.addAll(FrrSessionReader.query(path.resolveSibling(name), timeout));
        } catch (IOException _) {
          // Most hosts do not run this OSPF daemon.
        }
      }
    }
    try {
      sessions.addAll(0, FrrSessionReader.query(path, timeout));
    } catch (IOException e) {
      boolean neverStarted = !sessions.isEmpty() && !Files.exists(path);
      if (!neverStarted && sessions.stream().noneMatch(s -> exports(s, announced))) {
        throw e;
      }
    }
    return sessions;
  }
}

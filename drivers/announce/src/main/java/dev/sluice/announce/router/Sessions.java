package dev.sluice.announce.router;

import dev.sluice.announce.router.RouterView.Protocol;
import dev.sluice.announce.router.RouterView.Session;
import dev.sluice.config.model.address.Announce.RoutingDaemon;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The BGP sessions and OSPF instances of BIRD or FRR that matter for the announced addresses. */
final class Sessions {
  private Sessions() {}

  /**
   * The sessions at this moment. Beside BGP, an OSPF instance that exports none of the addresses is
   * the machine's own routing, and is left out.
   *
   * @param patience for each answer
   * @throws IOException when it does not answer, or is another program
   */
  static List<Session> ask(
      RoutingDaemon daemon, Path path, Duration patience, Set<InetAddress> announced)
      throws IOException {
    List<Session> all =
        switch (daemon) {
          case BIRD -> BirdSessions.ask(path, patience);
          case FRR -> ofFrr(path, patience, announced);
        };
    return all.stream().noneMatch(s -> s.protocol() == Protocol.BGP)
        ? all
        : all.stream().filter(s -> s.protocol() == Protocol.BGP || exports(s, announced)).toList();
  }

  private static boolean exports(Session session, Set<InetAddress> announced) {
    return announced.stream().anyMatch(session::exports);
  }

  /** Each protocol has a daemon of its own, and their sockets are in one directory. */
  private static List<Session> ofFrr(Path path, Duration patience, Set<InetAddress> announced)
      throws IOException {
    List<Session> sessions = new ArrayList<>();
    for (String name : List.of(FrrSessions.OSPF, FrrSessions.OSPF6)) {
      if (!path.endsWith(name)) {
        try {
          sessions.addAll(FrrSessions.ask(path.resolveSibling(name), patience));
        } catch (IOException _) {
          // Most machines do not run it.
        }
      }
    }
    try {
      sessions.addAll(0, FrrSessions.ask(path, patience));
    } catch (IOException e) {
      boolean neverStarted = !sessions.isEmpty() && !Files.exists(path);
      if (!neverStarted && sessions.stream().noneMatch(s -> exports(s, announced))) {
        throw e;
      }
    }
    return sessions;
  }
}

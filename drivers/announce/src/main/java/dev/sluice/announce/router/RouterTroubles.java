package dev.sluice.announce.router;

import dev.sluice.announce.router.RouterView.Session;
import dev.sluice.announce.router.RouterView.Trouble.Kind;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.Announce.RoutingDaemon;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Puts into words what a routing daemon fails to do. Without side effects but on itself. */
final class RouterTroubles {
  /** A new address, or a new session, may take this many looks to show. */
  private static final int LOOKS_OF_GRACE = 3;

  private static final int NAMED = 5;

  /** For how many looks in a row no session has exported an announced address. */
  private Map<InetAddress, Integer> missed = Map.of();

  /**
   * A trouble.
   *
   * @param end what is said when it is over
   */
  record Trouble(RouterView.Trouble what, String end) {
    Trouble(Kind kind, String session, String fact, String remedy, String end) {
      this(new RouterView.Trouble(kind, session, new Diagnosis(fact, remedy)), end);
    }

    String text() {
      return what.diagnosis().sentence();
    }
  }

  /** Of a daemon that could not be asked; by a key that stays while the trouble lasts. */
  Map<String, Trouble> unanswered(Announce settings, IOException failure) {
    missed = Map.of();
    RoutingDaemon daemon = settings.routingDaemon();
    String reason = String.valueOf(failure.getMessage());
    String remedy;
    if (failure instanceof SocketTimeoutException) {
      remedy = "systemctl restart " + daemon.word() + ", if routing_daemon names the right program";
    } else if (reason.contains("Permission denied")) {
      remedy = "put the daemon's user into the group of that socket";
    } else {
      remedy =
          "systemctl enable --now "
              + daemon.word()
              + (daemon == RoutingDaemon.FRR
                  ? ", with bgpd=yes or ospfd=yes in /etc/frr/daemons"
                  : "")
              + "; if it runs, correct routing_daemon or control_socket";
    }
    return Map.of(
        "",
        new Trouble(
            Kind.UNREACHABLE,
            "",
            daemon
                + " does not answer at "
                + settings.controlSocket()
                + " ("
                + reason
                + "), and without it routers send no client here",
            remedy,
            daemon + " answers again"));
  }

  /** Of a daemon that has answered. */
  Map<String, Trouble> of(
      RoutingDaemon daemon, List<Session> sessions, Set<InetAddress> announced) {
    Map<String, Trouble> troubles = new LinkedHashMap<>();
    String print = RouterView.configCommand(daemon, sessions);
    if (sessions.isEmpty()) {
      troubles.put(
          "sessions",
          new Trouble(
              Kind.SESSION_DOWN,
              "",
              daemon
                  + " has no BGP session and runs no OSPF, so no address is known to be exported",
              "configure BGP or OSPF, as " + print + " shows",
              daemon + " has a BGP session, or runs OSPF"));
    }
    for (Session session : sessions) {
      if (!session.established()) {
        troubles.put("session " + session.name(), down(daemon, session));
      }
    }
    List<String> refused = refused(sessions, announced);
    if (!refused.isEmpty()) {
      int more = refused.size() - NAMED;
      troubles.put(
          "export",
          new Trouble(
              Kind.NOT_EXPORTED,
              "",
              daemon
                  + " exports "
                  + String.join(", ", more > 0 ? refused.subList(0, NAMED) : refused)
                  + (more > 0 ? " and " + more + " more" : "")
                  + " to no router",
              "add the configuration that "
                  + print
                  + " prints, and a session of that address family whose export filter accepts the address"
                  + (daemon == RoutingDaemon.FRR
                      ? "; take the address off lo and other devices, whose route FRR prefers"
                      : ""),
              daemon + " exports every address"));
    }
    return troubles;
  }

  private static Trouble down(RoutingDaemon daemon, Session session) {
    if (session.protocol() == RouterView.Protocol.OSPF) {
      return alone(daemon, session);
    }
    String subject = daemon + "'s session " + session.name();
    String details =
        switch (daemon) {
          case BIRD -> "birdc show protocols all " + session.name();
          case FRR -> "vtysh -c 'show bgp neighbors " + session.name() + "'";
        };
    return new Trouble(
        Kind.SESSION_DOWN,
        session.name(),
        subject + " is not established (" + session.state() + ")",
        "compare address, AS and password with the router's; see " + details,
        subject + " is no longer down");
  }

  private static Trouble alone(RoutingDaemon daemon, Session ospf) {
    String subject = daemon + "'s OSPF instance " + ospf.name();
    String details =
        switch (daemon) {
          case BIRD -> "birdc show ospf neighbors " + ospf.name();
          case FRR ->
              "vtysh -c 'show "
                  + (ospf.name().equals("ospf") ? "ip ospf" : "ipv6 ospf6")
                  + " neighbor'";
        };
    return new Trouble(
        Kind.SESSION_DOWN,
        ospf.name(),
        subject + " has no full neighbour (" + ospf.state() + ")",
        "compare area, timers, MTU and password with the router's; see " + details,
        subject + " has a neighbour");
  }

  private List<String> refused(List<Session> sessions, Set<InetAddress> announced) {
    Map<InetAddress, Integer> now = new HashMap<>();
    if (sessions.stream().anyMatch(Session::established)) {
      for (InetAddress address : announced) {
        if (sessions.stream().noneMatch(s -> s.exports(address))) {
          now.put(address, Math.min(missed.getOrDefault(address, 0), LOOKS_OF_GRACE) + 1);
        }
      }
    }
    missed = now;
    return now.entrySet().stream()
        .filter(e -> e.getValue() > LOOKS_OF_GRACE)
        .map(e -> Addresses.text(e.getKey()))
        .sorted()
        .toList();
  }
}

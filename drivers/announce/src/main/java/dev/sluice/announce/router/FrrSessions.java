package dev.sluice.announce.router;

import dev.sluice.announce.router.RouterView.Protocol;
import dev.sluice.announce.router.RouterView.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Asks one of FRR's daemons, known by the name of its socket, by commands that only show. */
final class FrrSessions {
  static final String BGP = "bgpd.vty";
  static final String OSPF = "ospfd.vty";
  static final String OSPF6 = "ospf6d.vty";

  /** FRR ends an answer with three NULs and the command's status (lib/vty.c). */
  private static final Pattern END = Pattern.compile("(?s)\\x00{3}.\\z");

  private static final Pattern NEIGHBOUR =
      Pattern.compile("(?ms)^BGP neighbor (?:is \\*?([^,]+),|on ([^:]+):).*?BGP state = (\\w+)");

  /** A destination, and its columns; after a long one they are on the next lines. */
  private static final Pattern ROUTE =
      Pattern.compile("([0-9a-f][0-9a-f:.]*/\\d+)((?:[^\n/]|\n {5})*+)");

  /** The weight of a route that FRR itself originates. */
  private static final String OWN = " 32768 ";

  /** Lines of the lists of LSAs: the age, then the destination. */
  private static final Pattern EXTERNAL =
      Pattern.compile("(?m)^\\S+ +\\S+ +(\\d+) 0x\\S+ 0x\\S+ E[12] (\\S+)");

  private static final Pattern EXTERNAL6 =
      Pattern.compile("(?m)^(?:ASE|NSSA|Type7) +\\S+ +\\S+ +(\\d+) +\\S+ +(\\S+)");

  private static final Pattern STUB_HOST =
      Pattern.compile("Net: (\\S+)\\s+\\(Link Data\\) Network Mask: 255\\.255\\.255\\.255");

  private static final Pattern STUB_HOST6 = Pattern.compile("(?m)^INP .* (\\S+/128)");

  /** An LSA of this age is being withdrawn (RFC 2328 14.1). */
  private static final String MAX_AGE = "3600";

  private FrrSessions() {}

  static List<Session> ask(Path path, Duration patience) throws IOException {
    try (var socket = new ControlSocket(path, patience)) {
      return switch (String.valueOf(path.getFileName())) {
        case OSPF -> ospf(socket);
        case OSPF6 -> ospf6(socket);
        default -> bgp(socket);
      };
    }
  }

  private static String ask(ControlSocket socket, String command) throws IOException {
    socket.say(command + "\0");
    return socket.answer(text -> END.matcher(text).find());
  }

  private static List<MatchResult> all(Pattern pattern, String text) {
    return pattern.matcher(text).results().toList();
  }

  private static List<Session> bgp(ControlSocket socket) throws IOException {
    List<Session> sessions = new ArrayList<>();
    for (MatchResult neighbour : all(NEIGHBOUR, ask(socket, "show bgp neighbors"))) {
      String name = neighbour.group(1) == null ? neighbour.group(2) : neighbour.group(1);
      String state = neighbour.group(3);
      String routes = "";
      if (state.equals("Established")) {
        String of = " unicast neighbors " + name + " advertised-routes";
        routes = ask(socket, "show bgp ipv4" + of) + ask(socket, "show bgp ipv6" + of);
      }
      sessions.add(new Session(Protocol.BGP, name, state, advertised(routes)));
    }
    return sessions;
  }

  /** A network that was learned from a router and is passed on is no aggregate of ours. */
  static Set<Prefix> advertised(String listing) {
    Set<Prefix> routes = new HashSet<>();
    for (MatchResult route : all(ROUTE, listing)) {
      Prefix.parse(route.group(1))
          .filter(prefix -> prefix.isHost() || route.group(2).contains(OWN))
          .ifPresent(routes::add);
    }
    return routes;
  }

  private static List<Session> ospf(ControlSocket socket) throws IOException {
    String neighbours = ask(socket, "show ip ospf neighbor");
    Set<Prefix> routes = externals(EXTERNAL, ask(socket, "show ip ospf database self-originate"));
    all(STUB_HOST, ask(socket, "show ip ospf database router self-originate"))
        .forEach(stub -> Prefix.parse(stub.group(1) + "/32").ifPresent(routes::add));
    return instance("ospf", neighbours, routes);
  }

  private static List<Session> ospf6(ControlSocket socket) throws IOException {
    String neighbours = ask(socket, "show ipv6 ospf6 neighbor");
    String own = ask(socket, "show ipv6 ospf6 database self-originated");
    Set<Prefix> routes = externals(EXTERNAL6, own);
    all(STUB_HOST6, own).forEach(stub -> Prefix.parse(stub.group(1)).ifPresent(routes::add));
    return instance("ospf6", neighbours, routes);
  }

  private static Set<Prefix> externals(Pattern line, String database) {
    Set<Prefix> routes = new HashSet<>();
    for (MatchResult lsa : all(line, database)) {
      if (!lsa.group(1).equals(MAX_AGE)) {
        Prefix.parse(lsa.group(2)).ifPresent(routes::add);
      }
    }
    return routes;
  }

  /** With BIRD's words for the state; none where the daemon runs without an instance. */
  private static List<Session> instance(String name, String neighbours, Set<Prefix> routes) {
    if (!neighbours.contains("Neighbor ID")) {
      return List.of();
    }
    return List.of(
        neighbours.contains(" Full/")
            ? new Session(Protocol.OSPF, name, "Running", routes)
            : new Session(Protocol.OSPF, name, "Alone", Set.of()));
  }
}

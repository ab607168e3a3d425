package dev.sluice.announce.router;

import dev.sluice.announce.router.RoutingDaemonSnapshot.Protocol;
import dev.sluice.announce.router.RoutingDaemonSnapshot.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Reads the BGP sessions or the OSPF instance of one FRR daemon, with the routes that each exports.
 * The name of the vty socket identifies the daemon: bgpd, ospfd or ospf6d. The reader sends only
 * {@code show} commands, and parses their text output. {@link RouterSessionReader} calls it on the
 * thread of {@link RouterPoller}.
 */
final class FrrSessionReader {
  static final String BGP = "bgpd.vty";
  static final String OSPF = "ospfd.vty";
  static final String OSPF6 = "ospf6d.vty";

  /** FRR ends an answer with three NULs and the command's status (lib/vty.c). */
  private static final Pattern END = Pattern.compile("(?s)\\x00{3}.\\z");

  private static final Pattern NEIGHBOUR =
      Pattern.compile("(?ms)^BGP neighbor (?:is \\*?([^,]+),|on ([^:]+):).*?BGP state = (\\w+)");

  /**
   * Matches a route in a listing. Group 1 is the destination and group 2 the other columns, which
   * FRR continues on indented lines after a long destination.
   */
  private static final Pattern ROUTE =
      Pattern.compile("([0-9a-f][0-9a-f:.]*/\\d+)((?:[^\n/]|\n {5})*+)");

  /** The weight of a route that FRR itself originates. */
  private static final String LOCAL_WEIGHT = " 32768 ";

  /**
   * Matches an external route in the list of link-state advertisements (LSAs). The groups are its
   * age and its destination.
   */
  private static final Pattern EXTERNAL =
      Pattern.compile("(?m)^\\S+ +\\S+ +(\\d+) 0x\\S+ 0x\\S+ E[12] (\\S+)");

  private static final Pattern EXTERNAL6 =
      Pattern.compile("(?m)^(?:ASE|NSSA|Type7) +\\S+ +\\S+ +(\\d+) +\\S+ +(\\S+)");

  private static final Pattern STUB_HOST =
      Pattern.compile("Net: (\\S+)\\s+\\(Link Data\\) Network Mask: 255\\.255\\.255\\.255");

  private static final Pattern STUB_HOST6 = Pattern.compile("(?m)^INP .* (\\S+/128)");

  /** An LSA of this age is being withdrawn (RFC 2328 14.1). */
  private static final String MAX_AGE = "3600";

  private FrrSessionReader() {}

  static List<Session> query(Path path, Duration timeout) throws IOException {
    try (var socket = new RoutingDaemonSocket(path, timeout)) {
      return switch (String.valueOf(path.getFileName())) {
        case OSPF -> ospf(socket);
        case OSPF6 -> ospf6(socket);
        default -> bgp(socket);
      };
    }
  }

  private static String query(RoutingDaemonSocket socket, String command) throws IOException {
    socket.send(command + "\0");
    return socket.readResponse(text -> END.matcher(text).find());
  }

  private static List<MatchResult> all(Pattern pattern, String text) {
    return pattern.matcher(text).results().toList();
  }

  private static List<Session> bgp(RoutingDaemonSocket socket) throws IOException {
    List<Session> sessions = new ArrayList<>();
    for (MatchResult neighbour : all(NEIGHBOUR, query(socket, "show bgp neighbors"))) {
      String name = neighbour.group(1) == null ? neighbour.group(2) : neighbour.group(1);
      String state = neighbour.group(3);
      String routes = "";
      if (state.equals("Established")) {
        String of = " unicast neighbors " + name + " advertised-routes";
        routes = query(socket, "show bgp ipv4" + of) + query(socket, "show bgp ipv6" + of);
      }
      sessions.add(new Session(Protocol.BGP, name, state, advertised(routes)));
    }
    return sessions;
  }

  /**
   * Parses the advertised routes. Skips networks that were learned from another router, because
   * they are not aggregates of our addresses.
   */
  static Set<RoutePrefix> advertised(String listing) {
    Set<RoutePrefix> routes = new HashSet<>();
    for (MatchResult route : all(ROUTE, listing)) {
      RoutePrefix.parse(route.group(1))
          .filter(prefix -> prefix.isHost() || route.group(2).contains(LOCAL_WEIGHT))
          .ifPresent(routes::add);
    }
    return routes;
  }

  private static List<Session> ospf(RoutingDaemonSocket socket) throws IOException {
    String neighbours = query(socket, "show ip ospf neighbor");
    Set<RoutePrefix> routes =
        externals(EXTERNAL, query(socket, "show ip ospf database self-originate"));
    all(STUB_HOST, query(socket, "show ip ospf database router self-originate"))
        .forEach(stub -> RoutePrefix.parse(stub.group(1) + "/32").ifPresent(routes::add));
    return instance("ospf", neighbours, routes);
  }

  private static List<Session> ospf6(RoutingDaemonSocket socket) throws IOException {
    String neighbours = query(socket, "show ipv6 ospf6 neighbor");
    String own = query(socket, "show ipv6 ospf6 database self-originated");
    Set<RoutePrefix> routes = externals(EXTERNAL6, own);
    all(STUB_HOST6, own).forEach(stub -> RoutePrefix.parse(stub.group(1)).ifPresent(routes::add));
    return instance("ospf6", neighbours, routes);
  }

  private static Set<RoutePrefix> externals(Pattern line, String database) {
    Set<RoutePrefix> routes = new HashSet<>();
    for (MatchResult lsa : all(line, database)) {
      if (!lsa.group(1).equals(MAX_AGE)) {
        RoutePrefix.parse(lsa.group(2)).ifPresent(routes::add);
      }
    }
    return routes;
  }

  /**
   * Describes an OSPF instance, using BIRD's state names. Returns an empty list if the daemon runs
   * without an instance.
   */
  private static List<Session> instance(String name, String neighbours, Set<RoutePrefix> routes) {
    if (!neighbours.contains("Neighbor ID")) {
      return List.of();
    }
    return List.of(
        neighbours.contains(" Full/")
            ? new Session(Protocol.OSPF, name, "Running", routes)
            : new Session(Protocol.OSPF, name, "Alone", Set.of()));
  }
}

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
 * Reads BIRD's BGP sessions and OSPF instances, with the routes that each exports. It sends only
 * {@code show} commands to BIRD's control socket, and parses their text output. {@link
 * RouterSessionReader} calls it on the thread of {@link RouterPoller}.
 */
final class BirdSessionReader {
  /**
   * Matches the last line of a response, which has a space after its code (doc/reply_codes of
   * BIRD).
   */
  private static final Pattern END = Pattern.compile("(^|\n)\\d{4} [^\n]*\n\\z");

  /**
   * Matches a line of {@code show protocols}: name, protocol, table, state, the time in a
   * configurable format, and the protocol's own state.
   */
  private static final Pattern SESSION =
      Pattern.compile(
          "(?m)^(?:\\d{4}-| )(\\S+) +(BGP|OSPF) +\\S+ +(\\w+)[^\n]*?( (?:Idle|Connect|Active"
              + "|Passive|OpenSent|OpenConfirm|Established|Close|Running|Alone)\\b.*)?$");

  /** Matches a route. The groups are its destination and the protocol that it comes from. */
  private static final Pattern ROUTE =
      Pattern.compile("(?m)^(?:\\d{4}-| )(\\S+/\\d+) [^\\[\n]*\\[(\\S+)");

  /**
   * Matches this router's own section of {@code show ospf state}, which is the one at distance 0.
   */
  private static final Pattern LOCAL_LINKS =
      Pattern.compile("\trouter \\S+\n \t\tdistance 0\n((?: \t\t[^\n]*\n)*+)");

  private static final Pattern LINK = Pattern.compile("\t(stubnet|external|nssa-ext) (\\S+)");

  private BirdSessionReader() {}

  static List<Session> query(Path path, Duration timeout) throws IOException {
    try (var socket = new RoutingDaemonSocket(path, timeout)) {
      if (!socket.readResponse(text -> text.endsWith("\n")).startsWith("0001 ")) {
        throw new IOException("what listens there is not BIRD");
      }
      List<MatchResult> lines = SESSION.matcher(query(socket, "show protocols")).results().toList();
      List<String> names = lines.stream().map(line -> line.group(1)).toList();
      List<Session> sessions = new ArrayList<>();
      for (MatchResult line : lines) {
        String name = line.group(1);
        Protocol protocol = Protocol.valueOf(line.group(2));
        String state = line.group(4) == null ? line.group(3) : line.group(4);
        state = state.strip().replaceAll(" {2,}", ", ");
        Set<RoutePrefix> exported =
            switch (state) {
              case "Established" ->
                  routes(query(socket, "show route export '" + name + "'"), names);
              case "Running" -> localLinks(query(socket, "show ospf state '" + name + "'"));
              default -> Set.of();
            };
        sessions.add(new Session(protocol, name, state, exported));
      }
      return sessions;
    }
  }

  private static String query(RoutingDaemonSocket socket, String command) throws IOException {
    socket.send(command + "\n");
    return socket.readResponse(text -> END.matcher(text).find());
  }

  /**
   * Parses the exported routes. Skips networks that were learned from another router, because they
   * are not aggregates of our addresses.
   */
  private static Set<RoutePrefix> routes(String listing, List<String> sessions) {
    Set<RoutePrefix> routes = new HashSet<>();
    for (MatchResult route : ROUTE.matcher(listing).results().toList()) {
      RoutePrefix.parse(route.group(1))
          .filter(prefix -> prefix.isHost() || !sessions.contains(route.group(2)))
          .ifPresent(routes::add);
    }
    return routes;
  }

  /**
   * Parses the links that this router advertises by OSPF. Skips stub networks other than host
   * routes, because they are merely attached subnets.
   */
  private static Set<RoutePrefix> localLinks(String state) {
    Set<RoutePrefix> routes = new HashSet<>();
    for (MatchResult own : LOCAL_LINKS.matcher(state).results().toList()) {
      for (MatchResult link : LINK.matcher(own.group(1)).results().toList()) {
        RoutePrefix.parse(link.group(2))
            .filter(prefix -> prefix.isHost() || !link.group(1).equals("stubnet"))
            .ifPresent(routes::add);
      }
    }
    return routes;
  }
}

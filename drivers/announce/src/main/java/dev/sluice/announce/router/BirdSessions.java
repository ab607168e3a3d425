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

/** Asks BIRD for its BGP sessions and OSPF instances, by commands that only show. */
final class BirdSessions {
  /** The last line of BIRD's answers has a blank behind its code (doc/reply_codes of BIRD). */
  private static final Pattern END = Pattern.compile("(^|\n)\\d{4} [^\n]*\n\\z");

  /**
   * Name, protocol, table, state; the time, in a format of the operator's; the protocol's state.
   */
  private static final Pattern SESSION =
      Pattern.compile(
          "(?m)^(?:\\d{4}-| )(\\S+) +(BGP|OSPF) +\\S+ +(\\w+)[^\n]*?( (?:Idle|Connect|Active"
              + "|Passive|OpenSent|OpenConfirm|Established|Close|Running|Alone)\\b.*)?$");

  /** A destination, and the protocol that its route comes from. */
  private static final Pattern ROUTE =
      Pattern.compile("(?m)^(?:\\d{4}-| )(\\S+/\\d+) [^\\[\n]*\\[(\\S+)");

  /** In {@code show ospf state}, the lines of the router at distance 0: this one. */
  private static final Pattern OWN_LINKS =
      Pattern.compile("\trouter \\S+\n \t\tdistance 0\n((?: \t\t[^\n]*\n)*+)");

  private static final Pattern LINK = Pattern.compile("\t(stubnet|external|nssa-ext) (\\S+)");

  private BirdSessions() {}

  static List<Session> ask(Path path, Duration patience) throws IOException {
    try (var socket = new ControlSocket(path, patience)) {
      if (!socket.answer(text -> text.endsWith("\n")).startsWith("0001 ")) {
        throw new IOException("what listens there is not BIRD");
      }
      List<MatchResult> lines = SESSION.matcher(ask(socket, "show protocols")).results().toList();
      List<String> names = lines.stream().map(line -> line.group(1)).toList();
      List<Session> sessions = new ArrayList<>();
      for (MatchResult line : lines) {
        String name = line.group(1);
        Protocol protocol = Protocol.valueOf(line.group(2));
        String state = line.group(4) == null ? line.group(3) : line.group(4);
        state = state.strip().replaceAll(" {2,}", ", ");
        Set<Prefix> exported =
            switch (state) {
              case "Established" -> routes(ask(socket, "show route export '" + name + "'"), names);
              case "Running" -> ownLinks(ask(socket, "show ospf state '" + name + "'"));
              default -> Set.of();
            };
        sessions.add(new Session(protocol, name, state, exported));
      }
      return sessions;
    }
  }

  private static String ask(ControlSocket socket, String command) throws IOException {
    socket.say(command + "\n");
    return socket.answer(text -> END.matcher(text).find());
  }

  /** A network that was learned from a router and is passed on is no aggregate of ours. */
  private static Set<Prefix> routes(String listing, List<String> sessions) {
    Set<Prefix> routes = new HashSet<>();
    for (MatchResult route : ROUTE.matcher(listing).results().toList()) {
      Prefix.parse(route.group(1))
          .filter(prefix -> prefix.isHost() || !sessions.contains(route.group(2)))
          .ifPresent(routes::add);
    }
    return routes;
  }

  /** A stub network is a segment of this machine, unless it is one address. */
  private static Set<Prefix> ownLinks(String state) {
    Set<Prefix> routes = new HashSet<>();
    for (MatchResult own : OWN_LINKS.matcher(state).results().toList()) {
      for (MatchResult link : LINK.matcher(own.group(1)).results().toList()) {
        Prefix.parse(link.group(2))
            .filter(prefix -> prefix.isHost() || !link.group(1).equals("stubnet"))
            .ifPresent(routes::add);
      }
    }
    return routes;
  }
}

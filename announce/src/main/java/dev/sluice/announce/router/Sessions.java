package dev.sluice.announce.router;

import dev.sluice.announce.router.RouterView.Session;
import dev.sluice.config.model.Announce.RoutingDaemon;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Asks BIRD or FRR for its BGP sessions and their routes, by commands that only show. */
final class Sessions {
  /** The last line of BIRD's answers has a blank behind its code (doc/reply_codes of BIRD). */
  private static final Pattern BIRD_END = Pattern.compile("(^|\n)\\d{4} [^\n]*\n\\z");

  /** Name, table, state; then the time, in a format of the operator's, and BGP's own state. */
  private static final Pattern BIRD_SESSION =
      Pattern.compile(
          "(?m)^(?:\\d{4}-| )(\\S+) +BGP +\\S+ +(\\w+)[^\n]*?"
              + "( (?:Idle|Connect|Active|Passive|OpenSent|OpenConfirm|Established|Close)\\b.*)?$");

  /** FRR ends an answer with three NULs and the command's status (lib/vty.c). */
  private static final Pattern FRR_END = Pattern.compile("(?s)\\x00{3}.\\z");

  private static final Pattern FRR_SESSION =
      Pattern.compile("(?ms)^BGP neighbor (?:is \\*?([^,]+),|on ([^:]+):).*?BGP state = (\\w+)");

  /** A route to one address, wherever it stands in a listing. */
  private static final Pattern HOST_ROUTE =
      Pattern.compile("(?<![\\w.:])(?:([0-9.]+)/32|([0-9a-f:.]+)/128)\\b");

  private Sessions() {}

  /**
   * The sessions at this moment.
   *
   * @param patience for each answer
   * @throws IOException when it does not answer, or is another program
   */
  static List<Session> ask(RoutingDaemon daemon, Path path, Duration patience) throws IOException {
    try (var socket = new ControlSocket(path, patience)) {
      return switch (daemon) {
        case BIRD -> ofBird(socket);
        case FRR -> ofFrr(socket);
      };
    }
  }

  private static List<Session> ofBird(ControlSocket socket) throws IOException {
    if (!socket.answer(text -> text.endsWith("\n")).startsWith("0001 ")) {
      throw new IOException("what listens there is not BIRD");
    }
    List<Session> sessions = new ArrayList<>();
    Matcher line = BIRD_SESSION.matcher(bird(socket, "show protocols"));
    while (line.find()) {
      String name = line.group(1);
      String state = line.group(3) == null ? line.group(2) : line.group(3);
      state = state.strip().replaceAll(" {2,}", ", ");
      boolean up = state.equals(Session.ESTABLISHED);
      sessions.add(
          new Session(
              name, state, hosts(up ? bird(socket, "show route export '" + name + "'") : "")));
    }
    return sessions;
  }

  private static String bird(ControlSocket socket, String command) throws IOException {
    socket.say(command + "\n");
    return socket.answer(text -> BIRD_END.matcher(text).find());
  }

  private static List<Session> ofFrr(ControlSocket socket) throws IOException {
    List<Session> sessions = new ArrayList<>();
    Matcher neighbour = FRR_SESSION.matcher(frr(socket, "show bgp neighbors"));
    while (neighbour.find()) {
      String name = neighbour.group(1) == null ? neighbour.group(2) : neighbour.group(1);
      String state = neighbour.group(3);
      String routes = "";
      if (state.equals(Session.ESTABLISHED)) {
        String of = " unicast neighbors " + name + " advertised-routes";
        routes = frr(socket, "show bgp ipv4" + of) + frr(socket, "show bgp ipv6" + of);
      }
      sessions.add(new Session(name, state, hosts(routes)));
    }
    return sessions;
  }

  private static String frr(ControlSocket socket, String command) throws IOException {
    socket.say(command + "\0");
    return socket.answer(text -> FRR_END.matcher(text).find());
  }

  private static Set<InetAddress> hosts(String routes) {
    Set<InetAddress> hosts = new HashSet<>();
    Matcher route = HOST_ROUTE.matcher(routes);
    while (route.find()) {
      try {
        hosts.add(InetAddress.ofLiteral(route.group(1) == null ? route.group(2) : route.group(1)));
      } catch (IllegalArgumentException _) {
        // It only looks like one.
      }
    }
    return hosts;
  }
}

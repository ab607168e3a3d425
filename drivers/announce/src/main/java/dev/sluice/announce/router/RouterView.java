package dev.sluice.announce.router;

import dev.sluice.config.model.address.Announce.RoutingDaemon;
import dev.sluice.linux.Diagnosis;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What the routing daemon said last.
 *
 * @param answers false also before it was asked
 * @param troubles what needs a human, each with its remedy
 */
public record RouterView(boolean answers, List<Session> sessions, List<Trouble> troubles) {
  /** Before the first answer. */
  public static final RouterView NOT_ASKED = new RouterView(false, List.of(), List.of());

  public RouterView {
    sessions = List.copyOf(sessions);
    troubles = List.copyOf(troubles);
  }

  /**
   * Something that the routing daemon fails to do.
   *
   * @param session its name; empty: it is not about one session
   */
  public record Trouble(Kind kind, String session, Diagnosis diagnosis) {
    /** What fails. */
    public enum Kind {
      UNREACHABLE,
      SESSION_DOWN,
      NOT_EXPORTED
    }
  }

  /** The routing protocols that can be asked. */
  public enum Protocol {
    BGP,
    OSPF
  }

  /**
   * A BGP session, or an OSPF instance.
   *
   * @param name BIRD's of the protocol; FRR's of the neighbour, or {@code ospf} and {@code ospf6}
   * @param state in the routing daemon's words; of OSPF in BIRD's
   * @param exported the single addresses and the aggregates that it sends to routers
   */
  public record Session(Protocol protocol, String name, String state, Set<Prefix> exported) {
    public Session {
      exported = Set.copyOf(exported);
    }

    /** Whether routes are exchanged (RFC 4271 8.2.2); with OSPF, by a full adjacency. */
    public boolean established() {
      return state.equals(protocol == Protocol.BGP ? "Established" : "Running");
    }

    /** Whether it sends the address, by itself or in an aggregate. */
    boolean exports(InetAddress address) {
      return exported.contains(Prefix.of(address))
          || exported.stream().anyMatch(prefix -> prefix.covers(address));
    }
  }

  /**
   * The longest aggregate that exports an address; empty: none does, or it has a route of its own.
   * An aggregate is shared with other addresses, and so says nothing of this one's class.
   */
  public Optional<Prefix> aggregate(InetAddress address) {
    return sessions.stream().anyMatch(s -> s.exported.contains(Prefix.of(address)))
        ? Optional.empty()
        : sessions.stream()
            .flatMap(s -> s.exported.stream())
            .filter(prefix -> prefix.covers(address))
            .max(Comparator.comparingInt(Prefix::length));
  }

  /** Whether there are sessions, and none is established. */
  public boolean areAllDown() {
    return !sessions.isEmpty() && sessions.stream().noneMatch(Session::established);
  }

  /** Whether no router hears of an address, and not just because it is new. */
  public boolean keepsBack(InetAddress address) {
    return !troubles.isEmpty() && exporting(address).isEmpty();
  }

  /** The names of the sessions that an address is exported by. */
  public List<String> exporting(InetAddress address) {
    return sessions.stream().filter(s -> s.exports(address)).map(Session::name).toList();
  }

  /** The quoted command that prints the configuration for the protocols of these sessions. */
  public static String configCommand(RoutingDaemon daemon, List<Session> sessions) {
    String command = "'sluice announce-config " + daemon.word();
    String forBgp = command + (daemon == RoutingDaemon.FRR ? " --as NUMBER'" : "'");
    String forOspf = command + " --ospf'";
    boolean bgp = sessions.stream().anyMatch(s -> s.protocol() == Protocol.BGP);
    boolean ospf = sessions.stream().anyMatch(s -> s.protocol() == Protocol.OSPF);
    if (bgp == ospf) {
      return forBgp + " (for OSPF: " + forOspf + ")";
    }
    return ospf ? forOspf : forBgp;
  }
}

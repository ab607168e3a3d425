package dev.sluice.announce.router;

import dev.sluice.config.model.address.Announce.RoutingDaemon;
import dev.sluice.linux.Diagnosis;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * An immutable snapshot of the routing daemon (BIRD or FRR): its sessions, the routes that they
 * export, and its problems. {@link RouterPoller} creates one for each poll, and the director reads
 * it.
 *
 * @param answers whether the daemon responded to the last poll; false before the first poll
 * @param troubles the problems that need an operator, each with its fix
 */
public record RoutingDaemonSnapshot(
    boolean answers, List<Session> sessions, List<Trouble> troubles) {
  /** The snapshot before the first poll. */
  public static final RoutingDaemonSnapshot NOT_POLLED =
      new RoutingDaemonSnapshot(false, List.of(), List.of());

  public RoutingDaemonSnapshot {
    sessions = List.copyOf(sessions);
    troubles = List.copyOf(troubles);
  }

  /**
   * A problem of the routing daemon.
   *
   * @param session the name of the affected session, or empty if the problem is not about one
   *     session
   */
  public record Trouble(Kind kind, String session, Diagnosis diagnosis) {
    /** The kinds of problems. */
    public enum Kind {
      UNREACHABLE,
      SESSION_DOWN,
      NOT_EXPORTED
    }
  }

  /** The routing protocols whose state can be queried. */
  public enum Protocol {
    BGP,
    OSPF
  }

  /**
   * A BGP session, or an OSPF instance.
   *
   * @param name with BIRD, the protocol's name; with FRR, the neighbor, {@code ospf} or {@code
   *     ospf6}
   * @param state the state as the routing daemon names it; OSPF always uses BIRD's names
   * @param exported the host routes and aggregates that the session sends to routers
   */
  public record Session(Protocol protocol, String name, String state, Set<RoutePrefix> exported) {
    public Session {
      exported = Set.copyOf(exported);
    }

    /**
     * Returns whether the session exchanges routes (RFC 4271 8.2.2). OSPF needs a full adjacency
     * for that.
     */
    public boolean established() {
      return state.equals(protocol == Protocol.BGP ? "Established" : "Running");
    }

    /** Returns whether the session exports the address, as a host route or within an aggregate. */
    boolean exports(InetAddress address) {
      return exported.contains(RoutePrefix.of(address))
          || exported.stream().anyMatch(prefix -> prefix.covers(address));
    }
  }

  /**
   * Returns the most specific aggregate that exports an address. Returns empty if there is none, or
   * if the address has a host route. An aggregate is shared with other addresses, so it cannot
   * convey the class of this one.
   */
  public Optional<RoutePrefix> aggregate(InetAddress address) {
    return sessions.stream().anyMatch(s -> s.exported.contains(RoutePrefix.of(address)))
        ? Optional.empty()
        : sessions.stream()
            .flatMap(s -> s.exported.stream())
            .filter(prefix -> prefix.covers(address))
            .max(Comparator.comparingInt(RoutePrefix::length));
  }

  /** Returns whether there are sessions, but none is established. */
  public boolean areAllDown() {
    return !sessions.isEmpty() && sessions.stream().noneMatch(Session::established);
  }

  /**
   * Returns whether no session exports the address while a problem is reported. An address that is
   * merely new does not count.
   */
  public boolean withholds(InetAddress address) {
    return !troubles.isEmpty() && exporting(address).isEmpty();
  }

  /** Returns the names of the sessions that export the address. */
  public List<String> exporting(InetAddress address) {
    return sessions.stream().filter(s -> s.exports(address)).map(Session::name).toList();
  }

  /**
   * Returns the {@code sluice announce-config} command, in quotes, that prints the configuration
   * for the protocols of these sessions.
   */
  public static String configCommand(RoutingDaemon daemon, List<Session> sessions) {
    String command = "'sluice announce-config " + daemon.keyword();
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

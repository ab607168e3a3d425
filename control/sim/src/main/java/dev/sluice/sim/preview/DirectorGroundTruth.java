package dev.sluice.sim.preview;

import dev.sluice.announce.RouteClass;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.BgpTiming;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.world.SimulatedBgpSession;
import dev.sluice.sim.world.SimulatedWorld;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The ground truth about one director during a {@link BgpSimulationRun}: whether it actually serves
 * a VIP, whether it could, and by when it must have reacted to the latest faults.
 *
 * <p>These facts come from the injected faults and the data plane, not from what the director
 * believes. {@link AvailabilityTracker} uses them to separate an unavoidable outage from one that
 * lasts too long.
 */
final class DirectorGroundTruth {
  final BgpTopology.Director spec;
  private final SimulatedBgpSession session;
  private final SimulatedHost host;
  private final SimulatedWorld world;
  private Set<InetAddress> unreachableServers = Set.of();

  /** Whether the director has a daemon that is not stopped, killed or frozen. */
  private boolean runs;

  private boolean hadPlane;
  private boolean hadRoutes;
  private long serversChangedAt;
  private long startedAt;
  private long haltedAt;

  /**
   * Whether the daemon started with the announcements of its predecessor, or resumed after a
   * freeze.
   */
  private boolean inherited;

  DirectorGroundTruth(BgpTopology.Director spec, SimulatedHost host, SimulatedWorld world) {
    this.spec = spec;
    this.host = host;
    this.world = world;
    this.session = world.routers().sessionOf(host);
  }

  String name() {
    return spec.name();
  }

  /** Records the host's state before the faults of the current instant take effect. */
  void beforeFaults() {
    hadPlane = host.plane() != null;
    hadRoutes = host.frozen() || !host.announced().isEmpty();
  }

  /** Records the host's state after those faults have taken effect. */
  void afterFaults() {
    Set<InetAddress> now =
        world.layout().servers().stream()
            .filter(server -> !world.network().reachesServer(host, server))
            .collect(Collectors.toSet());
    // The reachability that a director finds when it boots is not a change to which it could react
    // late.
    if (hadPlane && !now.equals(unreachableServers)) {
      serversChangedAt = world.now();
    }
    unreachableServers = now;
    boolean ran = runs;
    runs = !isStopped() && !hangs();
    if (runs && !ran) {
      startedAt = world.now();
      inherited = hadRoutes;
    } else if (ran && !runs) {
      haltedAt = world.now();
    }
  }

  private boolean isStopped() {
    return world.has(Kind.POWER_CUT, host) || world.has(Kind.STOP, host);
  }

  /**
   * Returns whether the daemon is killed or frozen, so that its announced addresses stay until
   * their leases expire.
   */
  boolean hangs() {
    return !isStopped() && (world.has(Kind.KILL, host) || world.has(Kind.FREEZE, host));
  }

  private boolean reaches(InetAddress server) {
    return !unreachableServers.contains(server);
  }

  /** Returns the services of an address in the director's data plane. */
  List<ServiceTable.Service> table(InetAddress address) {
    MemoryPlane plane = host.plane();
    return plane == null
        ? List.of()
        : spec.file().services(address).stream()
            .map(plane::service)
            .filter(Objects::nonNull)
            .toList();
  }

  /** Returns whether clients that are sent to this director reach a server that responds. */
  boolean serves(InetAddress address) {
    return session.linked()
        && table(address).stream()
            .flatMap(service -> service.reals().stream())
            .anyMatch(real -> real.weight() > 0 && reaches(real.key().address()));
  }

  /**
   * Returns whether this director could serve an address, whatever it believes: it has a running
   * daemon, a link to the routers, and a reachable real server.
   */
  boolean couldServe(InetAddress address) {
    return runs
        && session.linked()
        && spec.announce().addresses().stream().anyMatch(a -> a.address().equals(address))
        && spec.file()
            .virtualServers(address)
            .flatMap(pool -> pool.realServers().stream())
            .anyMatch(server -> server.weight() > 0 && reaches(server.address()));
  }

  /**
   * Returns the time by which the routers must have the route of a director that {@link
   * #couldServe} serve.
   */
  long announceDeadline() {
    ReactionTimeBounds delays = spec.delays();
    return Math.max(
            Math.max(startedAt, serversChangedAt) + delays.checks() + delays.announcing(),
            session.linkedSince() + ReactionTimeBounds.BGP_SESSION_SETUP_NANOS)
        + BgpTiming.ROUTE_NANOS;
  }

  /**
   * Returns the time until which the routers may still send clients to this director although it
   * cannot serve them.
   */
  long withdrawDeadline(RouteClass routed) {
    if (!session.linked()) {
      return session.linkedSince() + world.layout().bgp().detectNanos();
    }
    if (!runs) {
      return Math.max(haltedAt + spec.delays().lease(), session.exportedAt())
          + BgpTiming.ROUTE_NANOS;
    }
    // A newly started daemon gets no time for its checks if it attracts clients with a route that
    // it has announced itself.
    boolean unaware = inherited || !routed.wantsClients();
    long checked = Math.max(serversChangedAt, unaware ? startedAt : 0) + spec.delays().checks();
    return Math.max(checked, session.exportedAt()) + BgpTiming.ROUTE_NANOS;
  }
}

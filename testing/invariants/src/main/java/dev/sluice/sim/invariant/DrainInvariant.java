package dev.sluice.sim.invariant;

import dev.sluice.api.override.DrainState;
import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.invariant.RunCoverage.CoveragePoint;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sync.machine.SyncTiming;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#DRAINS} by comparing what directors report about a drained real server
 * with the server's actual connections. A server is reported as drained when it has no connections
 * left, and only then. {@code undrain --wait} succeeds only when the server is up and in use.
 *
 * <p>{@link Invariant#CLIENTS} checks that a failing health check breaks no connection of a drained
 * server. {@link InvariantChecker} creates one instance per run, which is used only on the
 * simulation's thread.
 */
final class DrainInvariant extends AbstractChecker implements SimulationWatcher {
  /**
   * The time after which a drained server must be empty: the maximum lifetime of a connection, plus
   * {@code drain_idle} for entries whose end the director did not see.
   */
  static final long EMPTY_AFTER = 95 * SimulationTime.SECOND;

  /** The value of {@code drain_idle} with {@link Option#SHORT_DRAIN_IDLE}. */
  private static final long IDLE = 4 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final CountableConnections connections;
  private final VirtualServer.Key service;
  private final boolean drains;
  private final boolean hasServerCommands;

  /** By director and server, when its last drain ended there. */
  private final long[][] undrained;

  /** When each connection had packets at its present director. */
  private final Map<SimulatedClientConnection, List<Long>> packets = new HashMap<>();

  /** By director, the servers that its last daemon had drained. */
  private final Map<Integer, Set<RealKey>> drained = new HashMap<>();

  /** The directors that found a server empty as masters, which they may have been in a split. */
  private final Set<SimulatedHost> emptyAsMaster = new HashSet<>();

  DrainInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    this.connections = new CountableConnections(world);
    this.service = layout.serviceAt(layout.virtualAddresses().getFirst());
    this.hasServerCommands = scenario.faults().stream().anyMatch(ServerCommandLog::isServerCommand);
    this.undrained = new long[world.hosts().size()][layout.servers().size()];
    this.drains = scenario.faults().stream().anyMatch(fault -> fault.kind().drainsServer());
  }

  /** Whether the drain of a connection's server has reached a director. */
  private boolean isDrainedOn(SimulatedHost host, SimulatedClientConnection connection) {
    return connection.service().equals(service)
        && drained(host).contains(Objects.requireNonNull(connection.server()));
  }

  private Set<RealKey> drained(SimulatedHost host) {
    return drained.computeIfAbsent(host.index(), _ -> new HashSet<>());
  }

  @Override
  public void settled(SimulatedHost host) {
    if (hasServerCommands) {
      noteOverrides(host);
    }
    if (!drains) {
      return;
    }
    if (drained(host).stream().noneMatch(server -> isEmpty(host, server))) {
      emptyAsMaster.remove(host);
    } else {
      coverage.recordApplied(Invariant.DRAINS);
      coverage.recordReached(CoveragePoint.SERVER_DRAINED);
      if (world.isMaster(host, service.address())) {
        emptyAsMaster.add(host);
      }
    }
    for (SimulatedClientConnection connection : connections.current()) {
      SimulatedHost via = connection.via();
      RealKey server = connection.server();
      if (via != null
          && server != null
          && connection.service().equals(service)
          && isEmpty(host, server)
          && !mayBeIdle(connection, world.now())
          && !wasIdleAtLastReport(connection, via, host)
          && mustKnow(host, via, connection)) {
        throw new Violation(
            Invariant.DRAINS,
            host + " says that " + server + " is drained, which has " + connection + " by " + via);
      }
    }
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    if (drains) {
      packets.computeIfAbsent(connection, _ -> new ArrayList<>()).add(world.now());
    }
  }

  @Override
  public void moved(SimulatedClientConnection connection, @Nullable SimulatedHost from) {
    packets.remove(connection);
  }

  /** Whether none of its packets within {@code drain_idle} can have been counted. */
  private boolean mayBeIdle(SimulatedClientConnection connection, long now) {
    long since = now - IDLE + SimulationTime.SECOND / 10;
    return layout.has(Option.SHORT_DRAIN_IDLE)
        && packets.getOrDefault(connection, List.of()).stream()
            .noneMatch(at -> at > since && at < now - CountableConnections.COUNTED);
  }

  /** A peer's last report stands until its silence shows that the link is broken. */
  private boolean wasIdleAtLastReport(
      SimulatedClientConnection connection, SimulatedHost via, SimulatedHost host) {
    long since = world.now() - SyncTiming.SILENCE_TIMEOUT_NANOS - SimulationTime.SECOND / 2;
    return via != host
        && scenario.any(
            since,
            world.now(),
            fault ->
                (fault.from() > since || hasJustWoken(host, fault))
                    && ConnectivityOracle.separates(fault, via.index(), host.index())
                    && mayBeIdle(connection, fault.from()));
  }

  /** A frozen daemon first reads the report that has waited in its socket. */
  private boolean hasJustWoken(SimulatedHost host, Fault fault) {
    return fault.is(Fault.Kind.FREEZE, host.index())
        && fault.until() > world.now() - ConnectivityOracle.SCAN;
  }

  private void noteOverrides(SimulatedHost host) {
    Set<RealKey> drainedServers = drained(host);
    List<ServiceOverride> overrides = Objects.requireNonNull(host.view()).overrides().all();
    for (InetAddress address : layout.servers()) {
      var server = new RealKey(address, service.port());
      if (overrides.stream()
          .anyMatch(o -> o.admin() != null && server.toString().equals(o.real()))) {
        drainedServers.add(server);
      } else if (drainedServers.remove(server)) {
        undrained[host.index()][layout.servers().indexOf(address)] = world.now();
      }
    }
  }

  /**
   * Returns whether a director must know of a connection that passes through {@code via}. A master
   * that is cut off cannot distinguish its peer from a dead one, but a backup has to wait for its
   * master.
   */
  private boolean mustKnow(
      SimulatedHost host, SimulatedHost via, SimulatedClientConnection connection) {
    long now = world.now();
    return via == host
        || (layout.has(ClusterLayout.Option.CONNECTION_SYNC)
            && ((layout.usesVrrp()
                    && !emptyAsMaster.contains(host)
                    && isDrainedOn(via, connection)
                    && connections.isOnlyMaster(via, service.address(), host))
                || connectivity.unbroken(
                    via.index(), host.index(), now - ConnectivityOracle.RECONNECT, now)));
  }

  @Override
  public void reportedUp(SimulatedHost host, int server, long since) {
    InetAddress address = layout.servers().get(server);
    String description = host + " says that " + Addresses.text(address) + " is up";
    coverage.recordApplied(Invariant.DRAINS);
    coverage.recordReached(CoveragePoint.SERVER_UP);
    // An undrain of a server that is not drained there starts no check.
    long ended =
        Math.max(undrained[host.index()][server], scenario.uncheckedSince(host.index(), since));
    // The answer to a check may have been under way.
    if (scenario.throughout(
        Math.min(since, ended) - scenario.responseNanos() - SimulationTime.SECOND / 2,
        world.now(),
        fault -> fault.failsChecks(server, host.index()))) {
      throw new Violation(
          Invariant.DRAINS, description + ", which has failed its checks since the undrain");
    }
    MemoryPlane plane = host.plane();
    ServiceTable.Service table = plane == null ? null : plane.service(service);
    boolean used =
        table != null
            && table.reals().stream()
                .anyMatch(real -> real.weight() > 0 && real.key().address().equals(address));
    // The servers of another site wait in reserve.
    if (!used
        && layout.kind() != ClusterLayout.Kind.SITES
        && world.isMaster(host, service.address())) {
      throw new Violation(Invariant.DRAINS, description + ", and gives it no clients");
    }
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    long now = world.now();
    if (begins
        || fault.kind() != Fault.Kind.DRAIN_SERVER
        || fault.from() > now - EMPTY_AFTER
        || scenario.any(now - EMPTY_AFTER, now, other -> !other.equals(fault))) {
      return;
    }
    var server = new RealKey(layout.servers().get(fault.detail()), service.port());
    // A reload that removes the server ends a drain that is not shared. The invariant SERVERS
    // checks that.
    if (world.hosts().stream()
        .filter(one -> !layout.usesVrrp() || world.isMaster(one, service.address()))
        .anyMatch(one -> !drained(one).contains(server))) {
      return;
    }
    for (SimulatedHost host : world.hosts()) {
      if (drained(host).contains(server)
          && !isEmpty(host, server)
          && layout.has(ClusterLayout.Option.CONNECTION_SYNC)) {
        throw new Violation(Invariant.DRAINS, host + " still waits for " + server);
      }
    }
  }

  private boolean isEmpty(SimulatedHost host, RealKey server) {
    DirectorView view = host.view();
    ServerDrain drain = view == null ? null : view.serverDrain(service, server);
    return drain != null && drain.state() == DrainState.DRAINED;
  }
}

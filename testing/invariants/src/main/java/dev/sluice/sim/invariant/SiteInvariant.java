package dev.sluice.sim.invariant;

import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.SiteCondition;
import dev.sluice.api.status.SiteReport;
import dev.sluice.director.DirectorView;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.invariant.RunCoverage.CoveragePoint;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedBgpRouters;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Checks {@link Invariant#SITES}: each director acts correctly on the site drains that it knows. A
 * site borrows servers when it lacks some, but from a drained site only when it has none. Routers
 * choose no drained director while another one can serve. The status warns when no site serves, and
 * {@code drain site --wait} ends when the clients have left, and only then.
 *
 * <p>{@link Invariant#CHANGES} checks that all directors know the same site drains. {@link
 * InvariantChecker} creates one instance per run, which is used only on the simulation's thread.
 */
final class SiteInvariant extends AbstractChecker implements SimulationWatcher {
  /** For so long before its last count, an empty site has had no packet. */
  private static final long QUIET = 2_900 * SimulationTime.MILLI;

  /** After a drain, the peers hear of it and change their class, and then the routers follow. */
  private static final long FOLLOWED = 2 * SimulationTime.SECOND;

  private final HandoverCommandLog commands;
  private final RunCoverage coverage;
  private final CountableConnections connections;
  private final InetAddress address;

  /** By director, when it has forwarded packets. */
  private final Map<Integer, NavigableSet<Long>> packets = new HashMap<>();

  SiteInvariant(SimulatedWorld world, HandoverCommandLog commands, RunCoverage coverage) {
    super(world);
    this.commands = commands;
    this.coverage = coverage;
    this.connections = new CountableConnections(world);
    this.address = layout.virtualAddresses().getFirst();
  }

  /**
   * Returns whether this invariant applies to a layout. In other layouts a site borrows only when
   * it has no server left, is never merely short of servers, and nobody waits for a site to empty.
   */
  static boolean appliesTo(ClusterLayout layout) {
    return layout.has(Option.SITE_QUORUM_OF_TWO)
        || layout.has(Option.EAGER_BORROWING)
        || layout.has(Option.SITE_BY_DNS);
  }

  private NavigableSet<Long> packets(SimulatedHost host) {
    return packets.computeIfAbsent(host.index(), _ -> new TreeSet<>());
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    packets(by).add(world.now());
  }

  @Override
  public void settled(SimulatedHost host) {
    DirectorView view = Objects.requireNonNull(host.view());
    Set<String> drained = view.drainedSites().keySet();
    if (host.stopping()) {
      return;
    }
    if (layout.has(Option.SITE_QUORUM_OF_TWO) && layout.has(Option.CONNECTION_SYNC)) {
      requireDrainedUnused();
    }
    if (layout.has(Option.EAGER_BORROWING)) {
      validateBorrowing(host, view, drained.contains(ClusterLayout.site(host.index() + 1)));
    }
    if (!drained.isEmpty()) {
      coverage.recordApplied(Invariant.SITES);
      if (drained.size() == 2) {
        coverage.recordReached(CoveragePoint.EVERY_SITE_DRAINED);
      }
      boolean warns = view.problems().stream().anyMatch(p -> p.is(ProblemCode.ALL_SITES_DRAINED));
      require(
          warns == (drained.size() == 2 || showsLostSite(view, drained)),
          host + (warns ? " reports" : " does not report") + " that no site serves");
    }
    // The connections of an announced VIP continue through the other site.
    List<SimulatedClientConnection> open = layout.usesVrrp() ? connections.current() : List.of();
    for (String site : drained) {
      if (view.siteWaitStatus(site).done()) {
        coverage.recordReached(CoveragePoint.SITE_EMPTY);
        requireEmpty(host, site, open);
      }
    }
  }

  /** Routers must not choose a drained director while an undrained one has a server of its own. */
  private void requireDrainedUnused() {
    long settled = world.now() - FOLLOWED - scenario.physics().followNanos();
    for (SimulatedBgpRouters.Share share : world.routers().shares(address)) {
      SimulatedHost drained = share.director();
      if (!commands.isDrained(drained, settled) || !isOnlyDrainedOrShort(drained)) {
        continue;
      }
      for (SimulatedHost other : world.hosts()) {
        require(
            !canServe(other, settled),
            "routers send clients to "
                + drained
                + ", which is drained, although "
                + other
                + " can serve them");
      }
    }
  }

  /**
   * The routes of a drained director outlive its daemon, so a kill after the drain is no excuse.
   */
  private boolean isOnlyDrainedOrShort(SimulatedHost drained) {
    return !scenario.any(
        0,
        world.now(),
        fault ->
            switch (fault.kind()) {
              case DRAIN, DRAIN_SITE, SERVER_DIES, SERVER_SHUTS_DOWN, RELOAD -> false;
              case KILL ->
                  fault.director() != drained.index()
                      || !commands.isDrained(drained, fault.from() - SimulationTime.SECOND);
              default -> true;
            });
  }

  private boolean canServe(SimulatedHost host, long settled) {
    long since = scenario.uncheckedSince(host.index(), settled);
    return commands.concerning(host).isEmpty()
        && since > FaultScenario.STARTUP_WINDOW_NANOS
        && IntStream.range(0, layout.servers().size())
            .filter(server -> isLocal(server, host))
            .anyMatch(server ->
                !scenario.any(since, world.now(), f -> f.failsChecks(server, host.index())));
  }

  /** Whether the status shows the site that is not drained as down or unreachable. */
  private static boolean showsLostSite(DirectorView view, Set<String> drained) {
    SiteReport report = view.site();
    return report != null
        && report.sites().stream()
            .filter(site -> !drained.contains(site.name()))
            .anyMatch(site ->
                site.state() == SiteCondition.DOWN || site.state() == SiteCondition.UNREACHABLE);
  }

  private void validateBorrowing(SimulatedHost host, DirectorView view, boolean lenderIsDrained) {
    MemoryPlane plane = host.plane();
    ServiceTable.Service service = plane == null ? null : plane.service(layout.serviceAt(address));
    if (plane == null || service == null || !view.activeTable().equals(plane.table())) {
      return;
    }
    // A paused server counts until its verdict.
    List<Integer> used =
        service.reals().stream()
            .filter(real -> real.weight() > 0 || real.exclusion() == ServiceTable.Exclusion.PAUSED)
            .map(real -> layout.servers().indexOf(real.key().address()))
            .toList();
    long own = used.stream().filter(server -> isLocal(server, host)).count();
    boolean borrows = own < used.size();
    require(
        !(borrows && lenderIsDrained && own > 0),
        host + " borrows from a drained site, although it has servers of its own");

    List<Integer> written =
        host.setup().configuration().virtualServers().getFirst().realServers().stream()
            .map(real -> layout.servers().indexOf(real.address()))
            .toList();
    boolean needs =
        own
            < (lenderIsDrained
                ? 1
                : written.stream().filter(server -> isLocal(server, host)).count());
    require(
        borrows
            || !needs
            || scenario.any(
                0,
                world.now(),
                fault -> fault.kind() == Kind.REMOVE_REAL || fault.kind() == Kind.WEIGHT_ZERO)
            || written.stream()
                .noneMatch(server -> !isLocal(server, host) && isSurelyUp(server, host)),
        host + " lacks servers, and borrows none");
  }

  /**
   * Returns whether a server is in the director's site. Servers alternate between the two sites by
   * index, as directors do.
   */
  private static boolean isLocal(int server, SimulatedHost host) {
    return ClusterLayout.site(server).equals(ClusterLayout.site(host.index()));
  }

  private boolean isSurelyUp(int server, SimulatedHost host) {
    int director = host.index();
    long since = scenario.uncheckedSince(director, world.now());
    return since > FaultScenario.STARTUP_WINDOW_NANOS
        && !scenario.any(
            since,
            world.now(),
            fault ->
                fault.failsChecks(server, director)
                    || (fault.director() == director && fault.kind() != Kind.DRAIN_SITE))
        && !scenario.any(
            0,
            world.now(),
            fault -> ServerCommandLog.isServerCommand(fault) && fault.detail() == server);
  }

  private void requireEmpty(SimulatedHost host, String site, List<SimulatedClientConnection> open) {
    long counted = world.now() - CountableConnections.COUNTED;
    for (SimulatedHost other : world.hosts()) {
      if (!layout.siteOf(other.index()).equals(site) || !mustKnow(host, other)) {
        continue;
      }
      String description =
          host + " says that the clients have left site " + site + ", and " + other;
      Long packet = packets(other).floor(counted);
      require(
          packet == null || packet < world.now() - QUIET,
          description + " has just forwarded packets");
      for (SimulatedClientConnection connection : open) {
        require(connection.via() != other, description + " has " + connection);
      }
    }
  }

  /**
   * Returns whether a director must know the traffic of another one. A master that is cut off
   * cannot distinguish its peer from a dead one, but a backup has to wait for its master.
   */
  private boolean mustKnow(SimulatedHost host, SimulatedHost other) {
    long now = world.now();
    if (!layout.has(Option.CONNECTION_SYNC)) {
      return other == host && (!layout.usesVrrp() || world.isMaster(host, address));
    }
    return other == host
        || (layout.usesVrrp() && connections.isOnlyMaster(other, address, host))
        || connectivity.unbroken(
            other.index(), host.index(), now - ConnectivityOracle.RECONNECT, now);
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    long since = world.now() - DrainInvariant.EMPTY_AFTER;
    if (begins
        || fault.kind() != Kind.CLIENTS_LEAVE
        || fault.from() > since
        || scenario.any(
            since,
            world.now(),
            other ->
                !other.equals(fault)
                    && (other.kind() != Kind.DRAIN_SITE || other.from() > since))) {
      return;
    }
    for (SimulatedHost host : world.hosts()) {
      DirectorView view = Objects.requireNonNull(host.view());
      for (String site : view.drainedSites().keySet()) {
        ServerWaitAnswer answer = view.siteWaitStatus(site);
        require(answer.done(), host + " still waits: " + answer.waitingFor());
      }
    }
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation(Invariant.SITES, otherwise);
    }
  }
}

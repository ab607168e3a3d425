package dev.sluice.sim.invariant;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.SiteReport;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.world.SimulatedWorld;
import java.net.InetAddress;
import java.util.Objects;

/**
 * Checks {@link Invariant#TRUTH}: what a director reports about its role, service table, servers,
 * health and problems agrees with its data plane and with the simulated network. A director is
 * skipped until it has had time to notice the last fault. {@link InvariantChecker} calls {@link
 * #audit} between the steps of a run, on the simulation's thread.
 */
final class TruthInvariant extends AbstractChecker {
  private final HandicapOracle handicaps;
  private final RunCoverage coverage;

  TruthInvariant(SimulatedWorld world, HandicapOracle handicaps, RunCoverage coverage) {
    super(world);
    this.handicaps = handicaps;
    this.coverage = coverage;
  }

  /** Audits all directors. The caller must ensure that no VIP has moved for a second. */
  void audit() {
    for (SimulatedHost host : world.hosts()) {
      DirectorView view = host.view();
      if (view != null && hadTime(host)) {
        coverage.recordApplied(Invariant.TRUTH);
        layout.virtualAddresses().forEach(address -> audit(host, view, address));
      }
    }
  }

  private boolean hadTime(SimulatedHost host) {
    long now = world.now();
    long changed =
        scenario.lastChange(
            now,
            fault ->
                fault.director() == host.index()
                    || fault.kind() == Kind.SERVER_DIES
                    || fault.kind() == Kind.SERVER_SHUTS_DOWN
                    || ServerCommandLog.isServerCommand(fault));
    return now - changed > scenario.checksNanos()
        && !host.frozen()
        && !host.stopping()
        && !world.has(Kind.SLOW_DIRECTOR, host);
  }

  private void audit(SimulatedHost host, DirectorView view, InetAddress address) {
    VirtualServer.Key service = layout.serviceAt(address);
    boolean forwards = world.forwards(host, service) && host.ipForwarding();
    String unforwarded = view.unforwardedReason(service);
    // An old table, or the plane of a killed daemon, forwards although the director cannot change
    // it.
    boolean outdated =
        world.has(Kind.TABLES_REFUSED, host)
            || connectivity.awaitsPlane(host.index(), world.now(), world.now());
    require(host, forwards || unforwarded != null, "that it forwards, and it does not");
    require(host, !forwards || outdated || unforwarded == null, "that it cannot forward");
    require(
        host,
        forwards
            || outdated
            || !layout.usesVrrp()
            || !host.ipForwarding()
            || view.problems().stream().anyMatch(p -> p.is(ProblemCode.CANNOT_FORWARD)),
        "no trouble, and cannot forward");
    require(
        host,
        (view.serving(service) == Serving.MASTER) == world.isMaster(host, address),
        "another role than VRRP has");
    auditSite(host, view, address, forwards);
    if (!forwards) {
      require(host, view.healthHold(service) != null, "that it is healthy, and cannot forward");
    } else if (!outdated) {
      auditServers(host, view, address);
    }
  }

  /** Audits the reported health of the director's site, by which name servers direct clients. */
  private void auditSite(
      SimulatedHost host, DirectorView view, InetAddress address, boolean forwards) {
    SiteReport site = view.site();
    if (site != null
        && site.addresses().stream()
            .anyMatch(one -> one.healthy() && one.address().equals(Addresses.text(address)))) {
      require(host, forwards, "a healthy site, and cannot forward");
      require(host, !view.drainedSites().containsKey(site.name()), "a drained site as healthy");
      require(
          host,
          layout.has(Option.HA_SUSPEND)
              || layout.servers().stream()
                  .anyMatch(server -> world.network().reachesServer(host, server)),
          "a healthy site, and reaches no server");
    }
  }

  private void auditServers(SimulatedHost host, DirectorView view, InetAddress address) {
    MemoryPlane plane = Objects.requireNonNull(host.plane());
    require(host, view.activeTable().equals(plane.table()), "another table than its plane has");
    ServiceTable.Service service = Objects.requireNonNull(plane.service(layout.serviceAt(address)));
    ServicePool pool = Objects.requireNonNull(view.pool(service.key()));
    if (pool.config().pool().haSuspend() && !host.holds(address)) {
      return;
    }
    for (RealServer server : pool.config().realServers()) {
      int index = layout.servers().indexOf(server.address());
      if (handicaps.mayBeMisled(index)
          || scenario.lastChange(world.now(), _ -> true) > world.now() - windows.fall) {
        continue;
      }
      boolean answers =
          world.network().reachesServer(host, server.address())
              && world.network().isHealthy(server.address());
      boolean used =
          service.reals().stream()
              .anyMatch(real -> real.weight() > 0 && real.key().address().equals(server.address()));
      // The servers of another site are only borrowed, and none is used without a quorum.
      boolean spare =
          answers
              && (layout.kind() == ClusterLayout.Kind.SITES || layout.has(Option.QUORUM_OF_TWO));
      require(
          host,
          used == (answers && server.admin() == null && server.weight() > 0) || spare,
          "a wrong state of a server");
    }
    boolean here = host.holds(address) || host.announced().containsKey(address);
    // A probe would count as a client of a drained site.
    if (here
        && view.healthHold(service.key()) == null
        && !world.clients().haveLeft()
        && scenario.lastChange(world.now(), _ -> true) < world.now() - windows.fall) {
      require(
          host, world.clients().areServed(address, host), "that it is healthy, and serves nobody");
    }
  }

  private static void require(SimulatedHost host, boolean holds, String report) {
    if (!holds) {
      throw new Violation(Invariant.TRUTH, host + " reports " + report);
    }
  }
}

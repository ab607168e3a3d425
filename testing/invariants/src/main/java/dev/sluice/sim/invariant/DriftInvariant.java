package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#DRIFT}: a director reports drift when its services have differed from a
 * peer's for a long time, and only then. The class records which real servers each director really
 * has over time, and compares the reports with that history. {@link InvariantChecker} creates one
 * instance per run, which is used only on the simulation's thread.
 */
final class DriftInvariant extends AbstractChecker implements SimulationWatcher {
  /** A director sees its peer's digests once a second, and late by as much as a link may stall. */
  private static final long WINDOW = 15 * SimulationTime.SECOND;

  private static final long MIN_DRIFT_NANOS = 7 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final Map<Integer, ServicePlan> plans = new HashMap<>();

  /** For each director, the servers that it has had from each moment on. */
  private final Map<Integer, TreeMap<Long, Set<String>>> servers = new HashMap<>();

  DriftInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
  }

  @SuppressWarnings("ReferenceEquality") // a plan is the same object until it changes
  private void notePlan(SimulatedHost host) {
    DirectorView view = host.view();
    if (view != null && plans.put(host.index(), view.plan()) != view.plan()) {
      Set<String> all = new HashSet<>();
      for (VirtualServer service : view.plan().pools().values()) {
        for (RealServer real : service.realServers()) {
          all.add(service.key() + " " + real.address() + " " + real.weight() + " " + real.admin());
        }
      }
      servers.computeIfAbsent(host.index(), _ -> new TreeMap<>()).put(world.now(), all);
    }
  }

  private Set<String> servers(SimulatedHost host, long at) {
    var entry = servers.getOrDefault(host.index(), new TreeMap<>()).floorEntry(at);
    return entry == null ? Set.of() : entry.getValue();
  }

  private boolean isSameSite(SimulatedHost one, SimulatedHost other) {
    return layout.kind() != ClusterLayout.Kind.SITES
        || ClusterLayout.site(one.index()).equals(ClusterLayout.site(other.index()));
  }

  private boolean differ(SimulatedHost one, SimulatedHost other, long at) {
    Predicate<String> counts = server -> isSameSite(one, other) || !server.endsWith(" null");
    return !servers(one, at).stream()
        .filter(counts)
        .collect(Collectors.toSet())
        .equals(servers(other, at).stream().filter(counts).collect(Collectors.toSet()));
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    notePlan(host);
    if (effect
        instanceof
        DirectorEffect.Event(JournalEvent.Sync(SyncEvent.ServicesDiffer(var address, var _)))) {
      coverage.recordReached(RunCoverage.CoveragePoint.DRIFT_REPORTED);
      coverage.recordApplied(Invariant.DRIFT);
      SimulatedHost peer = at(address);
      long now = world.now();
      long lasted = 0;
      for (long at = now - WINDOW; at < now; at += SimulationTime.SECOND / 4) {
        lasted += differ(host, peer, at) ? SimulationTime.SECOND / 4 : 0;
      }
      // A director that stands still goes on showing its last digests.
      Predicate<Fault> stalls =
          fault ->
              (fault.kind() == Fault.Kind.SLOW_DIRECTOR || fault.kind() == Fault.Kind.FREEZE)
                  && (fault.director() == host.index() || fault.director() == peer.index());
      if (lasted < MIN_DRIFT_NANOS && !scenario.any(now - WINDOW, now, stalls)) {
        throw new Violation(
            Invariant.DRIFT,
            host
                + " reports drift from "
                + peer
                + " after "
                + SimulationTime.text(lasted)
                + " of difference");
      }
    }
  }

  private SimulatedHost at(InetAddress address) {
    return world.hosts().stream()
        .filter(host -> layout.address(host.index()).equals(address))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Describes a drift report that does not match the directors' services yet, or returns null if
   * all reports match.
   */
  @Nullable String findWrongReport() {
    for (SimulatedHost host : world.hosts()) {
      DirectorView view = host.view();
      for (SyncSnapshot.Peer link : view == null ? List.<SyncSnapshot.Peer>of() : host.peers()) {
        if (view == null || link.inbound().stage() != SyncSnapshot.Stage.IN_STEP) {
          continue;
        }
        SimulatedHost peer = at(link.address());
        List<String> drifted = view.driftedServices(link.address());
        boolean reported = drifted != null && !drifted.isEmpty();
        boolean differs = differ(host, peer, world.now());
        // Another site may lack the server that is drained here.
        if (reported != differs && (reported || isSameSite(host, peer))) {
          return host + (reported ? " still reports" : " does not report") + " drift from " + peer;
        }
      }
    }
    return null;
  }
}

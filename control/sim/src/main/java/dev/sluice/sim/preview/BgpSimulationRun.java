package dev.sluice.sim.preview;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.RouteClass;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs one simulation of {@code sluice simulate} for directors that announce their VIPs by BGP, and
 * records its {@link BgpSimulationResult}.
 *
 * <p>It watches the simulated world, writes a log line for each fault, health change and route
 * change, and has an {@link AvailabilityTracker} per VIP evaluate the new state. {@link #play} runs
 * on the calling thread. The same faults and seed give the same outcome.
 */
public final class BgpSimulationRun implements SimulationWatcher {
  final BgpTopology fabric;
  final SimulatedWorld world;
  final List<DirectorGroundTruth> nodes = new ArrayList<>();
  private final List<BgpSimulationResult.Line> lines = new ArrayList<>();
  private final List<AvailabilityTracker> addresses = new ArrayList<>();
  private final ConnectionSurvivalTracker connections;
  private boolean changed;

  /** Whether faults have begun or ended, and the nodes have not noted it yet. */
  private boolean faultUpdatePending;

  private BgpSimulationRun(BgpTopology fabric, List<CommandLineFault> faults, long seed) {
    this.fabric = fabric;
    world = new SimulatedWorld(fabric.scenario(faults, seed), new ScenarioConfigGenerator());
    for (SimulatedHost host : world.hosts()) {
      nodes.add(new DirectorGroundTruth(fabric.directors().get(host.index()), host, world));
    }
    fabric.addresses().forEach(address -> addresses.add(new AvailabilityTracker(address, this)));
    connections = new ConnectionSurvivalTracker(world);
    world.watch(connections);
    world.watch(this);
    for (CommandLineFault fault : faults) {
      world.cluster().at(fault.from(), () -> log(fault.beginning()));
      world.cluster().at(fault.until(), () -> log(fault.end()));
    }
    followFaults();
  }

  /** Simulates the faults until the given time, and returns the result. */
  public static BgpSimulationResult play(
      BgpTopology fabric, List<CommandLineFault> faults, long seed, long until) {
    List<CommandLineFault> lasting = faults.stream().filter(f -> f.from() < f.until()).toList();
    return new BgpSimulationRun(fabric, lasting, seed).runUntil(until);
  }

  private BgpSimulationResult runUntil(long until) {
    world
        .cluster()
        .runUntil(
            until - 1,
            () -> {
              if (changed) {
                changed = false;
                addresses.forEach(AvailabilityTracker::sample);
              }
            });
    Map<InetAddress, List<BgpSimulationResult.Period>> periods = new LinkedHashMap<>();
    List<BgpSimulationResult.Finding> findings = new ArrayList<>();
    for (AvailabilityTracker one : addresses) {
      one.close(until);
      periods.put(one.address(), one.periods());
      findings.addAll(one.findings());
    }
    findings.sort(Comparator.comparingLong(BgpSimulationResult.Finding::from));
    return new BgpSimulationResult(lines, periods, findings, connections.finish());
  }

  long now() {
    return world.now();
  }

  DirectorGroundTruth node(SimulatedHost host) {
    return nodes.get(host.index());
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    followFaults();
  }

  private void followFaults() {
    if (!faultUpdatePending) {
      faultUpdatePending = true;
      nodes.forEach(DirectorGroundTruth::beforeFaults);
      world.after(
          0,
          () -> {
            faultUpdatePending = false;
            nodes.forEach(DirectorGroundTruth::afterFaults);
            markChanged();
          });
    }
  }

  @Override
  public void bgpSessionChanged(SimulatedHost host, boolean established) {
    log(
        established
            ? host + " has established its BGP session"
            : "the routers detect the loss of " + host);
  }

  @Override
  public void rerouted() {
    markChanged();
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    switch (effect) {
      case DirectorEffect.ApplyTable _ -> markChanged();
      case DirectorEffect.Event(JournalEvent.Pool(PoolEvent.RealUp up, var names)) ->
          log(host.name() + " finds " + ObjectNames.label(names.real(), up.real()) + " up");
      case DirectorEffect.Event(JournalEvent.Pool(PoolEvent.RealDown down, var names)) ->
          log(host.name() + " finds " + ObjectNames.label(names.real(), down.real()) + " down");
      case DirectorEffect.Event(JournalEvent.Announce(AnnounceEvent.Changed to)) -> {
        lines.add(
            new BgpSimulationResult.Line(
                now(),
                to.address(),
                host.name() + " " + RouteClass.wireName(to.to()) + ": " + withNames(to.cause())));
      }
      default -> {}
    }
  }

  /**
   * Replaces the directors' addresses in a message by their names, because the simulator has made
   * the addresses up.
   */
  private String withNames(String text) {
    String named = text;
    for (BgpTopology.Director director : fabric.directors().reversed()) {
      named = named.replace(Addresses.text(director.file().address()), director.name());
    }
    return named;
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    if (node(host).hangs() && host.announced().isEmpty()) {
      log("the leases of " + host + " end");
    }
    markChanged();
  }

  /**
   * Notes that the routes or the servers may have changed, so that the trackers take a sample at
   * the end of this instant.
   */
  private void markChanged() {
    changed = true;
  }

  private void log(String text) {
    lines.add(new BgpSimulationResult.Line(now(), null, text));
  }
}

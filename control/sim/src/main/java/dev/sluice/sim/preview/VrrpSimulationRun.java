package dev.sluice.sim.preview;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.sim.cluster.HostSpec;
import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.preview.PlannedVrrpEvent.Planned;
import dev.sluice.sim.preview.VrrpTopology.Instance;
import dev.sluice.sim.scenario.BgpTiming;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.PreconfiguredCluster;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Runs one simulation of {@code sluice simulate} for directors that share VIPs by VRRP. It builds a
 * scenario from a {@link VrrpTopology} and the planned events, and records the elections in a
 * {@link VrrpTimeline} and the connections with a {@link ConnectionSurvivalTracker}.
 *
 * <p>{@link #play} runs on the calling thread. A partition separates only the routers from each
 * other; clients still reach both sides.
 */
public final class VrrpSimulationRun implements SimulationWatcher {
  private final VrrpTopology group;
  private final VrrpTimeline timeline;
  private final SimulatedClientPlan clients;
  private final SimulatedWorld world;

  /**
   * The result of the run. {@code omitted} says which services had no clients, as in {@link
   * SimulatedClientPlan}.
   */
  public record Result(
      VrrpTimeline timeline, List<VipConnectionTally> connections, List<String> omitted) {}

  /** Prepares a run for the events, which must be sorted by time. */
  public VrrpSimulationRun(
      VrrpTopology group, List<Planned> plan, SimulatedDelaysAndLoss physics, long seed) {
    this.group = group;
    timeline = new VrrpTimeline(group);
    Set<InetAddress> addresses = new LinkedHashSet<>();
    List<HostSpec> hosts = new ArrayList<>();
    for (int router = 0; router < group.size(); router++) {
      group.instances(router).stream()
          .flatMap(Instance::held)
          .forEach(held -> addresses.add(held.address()));
      hosts.add(group.hostSpec(router));
    }
    clients = SimulatedClientPlan.of(group.files(), addresses);
    List<InetAddress> servers =
        group.files().stream()
            .flatMap(file -> addresses.stream().flatMap(file::virtualServers))
            .flatMap(pool -> pool.realServers().stream())
            .map(RealServer::address)
            .distinct()
            .toList();
    ClusterLayout layout =
        ClusterLayout.of(
            new PreconfiguredCluster(hosts, clients.targets(), servers, BgpTiming.DEFAULT, true));
    var planned = new PlannedEventConverter(group.size(), plan);
    world =
        new SimulatedWorld(
            new FaultScenario(seed, layout, physics, 0, planned.faults()),
            new ScenarioConfigGenerator());
    for (Planned one : planned.events()) {
      world
          .cluster()
          .at(
              one.atNanos(),
              () -> timeline.recordEvent(one.atNanos(), one.event().describe(group)));
    }
  }

  public FaultScenario scenario() {
    return world.scenario();
  }

  /** Runs the simulation until the given time. It may be called only once. */
  public Result play(long until) {
    var connections = new ConnectionSurvivalTracker(world);
    world.watch(connections);
    world.watch(this);
    world.cluster().runUntil(until);
    timeline.end(until);
    return new Result(timeline, connections.finish(), clients.omitted());
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (begins && fault.kind() == Fault.Kind.POWER_CUT) {
      timeline.recordPowerCut(world.now(), fault.director());
    }
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    Instance vrrpInstance = Objects.requireNonNull(group.instance(host.index(), instance));
    if (host.stopping() && action.equals(new VrrpAction.SendAdvert(0))) {
      timeline.recordResignation(vrrpInstance);
    }
    timeline.recordAction(world.now(), vrrpInstance, action);
  }

  @Override
  public void bfdTimedOut(SimulatedHost host, SimulatedHost neighbour) {
    timeline.recordEvent(world.now(), host.name() + ": BFD lost contact with " + neighbour.name());
  }

  @Override
  public void advertDropped(SimulatedHost to, String instance, SimulatedHost from, String why) {
    timeline.warn(to.name() + " drops what " + from.name() + " sends for " + instance + ": " + why);
  }
}

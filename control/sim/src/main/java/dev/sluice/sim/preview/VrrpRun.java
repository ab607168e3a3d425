package dev.sluice.sim.preview;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.MachineSpec;
import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.preview.PlannedEvent.Planned;
import dev.sluice.sim.preview.VrrpGroup.Instance;
import dev.sluice.sim.story.Bgp;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Installation;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Records a run of a VRRP group. A partition lies between its routers: clients reach both sides.
 */
public final class VrrpRun implements Watcher {
  private final VrrpGroup group;
  private final Timeline timeline;
  private final ClientPlan clients;
  private final World world;

  /** What came of it; {@code omitted}: as in {@link ClientPlan}. */
  public record Result(
      Timeline timeline, List<ConnectionCount> connections, List<String> omitted) {}

  /** Of events that are sorted by time. */
  public VrrpRun(VrrpGroup group, List<Planned> plan, Physics physics, long seed) {
    this.group = group;
    timeline = new Timeline(group);
    Set<InetAddress> addresses = new LinkedHashSet<>();
    List<MachineSpec> machines = new ArrayList<>();
    for (int router = 0; router < group.size(); router++) {
      group.instances(router).stream()
          .flatMap(Instance::held)
          .forEach(held -> addresses.add(held.address()));
      machines.add(group.machine(router));
    }
    clients = ClientPlan.of(group.files(), addresses);
    List<InetAddress> servers =
        group.files().stream()
            .flatMap(file -> addresses.stream().flatMap(file::pools))
            .flatMap(pool -> pool.realServers().stream())
            .map(RealServer::address)
            .distinct()
            .toList();
    Layout layout =
        Layout.of(new Installation(machines, clients.targets(), servers, Bgp.USUAL, true));
    var planned = new PlannedFaults(group.size(), plan);
    world = new World(new Story(seed, layout, physics, 0, planned.faults()), new Configurations());
    for (Planned one : planned.events()) {
      world
          .cluster()
          .at(one.atNanos(), () -> timeline.happened(one.atNanos(), one.event().words(group)));
    }
  }

  public Story story() {
    return world.story();
  }

  /** Plays it, once. */
  public Result play(long until) {
    var connections = new ConnectionCounter(world);
    world.watch(connections);
    world.watch(this);
    world.cluster().runUntil(until);
    timeline.end(until);
    return new Result(timeline, connections.finish(), clients.omitted());
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (begins && fault.kind() == Fault.Kind.POWER_CUT) {
      timeline.killed(world.now(), fault.director());
    }
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    Instance its = Objects.requireNonNull(group.instance(machine.index(), instance));
    if (machine.stopping() && action.equals(new Action.SendAdvert(0))) {
      timeline.leaves(its);
    }
    timeline.acted(world.now(), its, action);
  }

  @Override
  public void bfdTimedOut(Machine machine, Machine neighbour) {
    timeline.happened(world.now(), machine.name() + ": BFD lost contact with " + neighbour.name());
  }

  @Override
  public void refused(Machine to, String instance, Machine from, String why) {
    timeline.warn(to.name() + " drops what " + from.name() + " sends for " + instance + ": " + why);
  }
}

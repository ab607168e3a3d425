package dev.sluice.cli.simulate;

import dev.sluice.cli.simulate.VrrpGroup.Instance;
import dev.sluice.sim.cluster.Cluster;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.Observer;
import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.cluster.Reach;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.MachineEvent;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a VRRP group on the simulator. Clients send to the router that announced an address last,
 * and reach every router and server that has power and a link: a partition lies between routers.
 */
final class VrrpRun implements Observer, Reach, Clients.Network {
  private final VrrpGroup group;
  private final Timeline timeline;
  private final Cluster cluster;
  private final ClientPlan clientPlan;
  private final Clients clients;

  /** How many cuts lie on the way from one router to another. */
  private final int[][] cuts;

  private final Map<InetAddress, Machine> announcedLast = new HashMap<>();

  /** Of each router: the instance of each virtual address, and the interfaces that have failed. */
  private final List<Map<InetAddress, Instance>> owners = new ArrayList<>();

  private final List<Set<String>> devicesDown = new ArrayList<>();

  /** The events that routers which stand still have not learned of yet. */
  private final List<List<PlannedEvent>> missed = new ArrayList<>();

  VrrpRun(VrrpGroup group, Physics physics, long seed) {
    this.group = group;
    timeline = new Timeline(group);
    cuts = new int[group.size()][group.size()];
    Set<InetAddress> addresses = new LinkedHashSet<>();
    for (int router = 0; router < group.size(); router++) {
      Map<InetAddress, Instance> own = new LinkedHashMap<>();
      group.instances(router).forEach(i -> i.held().forEach(a -> own.putIfAbsent(a.address(), i)));
      addresses.addAll(own.keySet());
      owners.add(own);
      devicesDown.add(new HashSet<>());
      missed.add(new ArrayList<>());
    }
    cluster =
        new Cluster(
            IntStream.range(0, group.size()).mapToObj(group::machine).toList(),
            physics,
            this,
            seed,
            this);
    clientPlan = ClientPlan.of(group.files(), addresses);
    clients = new Clients(clientPlan, cluster, this);
  }

  /** Plays the events, which are sorted by time, and reports what came of them. */
  SimulationReport play(List<SimulationPlan.Planned> plan, long until) {
    for (SimulationPlan.Planned one : plan) {
      cluster.at(one.atNanos(), () -> happen(one.event()));
      if (one.event() instanceof PlannedEvent.Start && one.atNanos() <= until) {
        cluster.runUntil(one.atNanos()); // it has started before the next event of that moment
      }
    }
    cluster.runUntil(until);
    timeline.end(until);
    return new SimulationReport(
        group, timeline, new ConnectionReport(clients.finish(), clientPlan.omitted()));
  }

  private Machine machine(int router) {
    return cluster.machines().get(router);
  }

  private void happen(PlannedEvent event) {
    if (waits(event)) {
      return;
    }
    timeline.happened(cluster.now(), event.words(group));
    switch (event) {
      case PlannedEvent.Start(int r) -> {
        machine(r).powerOn();
        machine(r).start();
      }
      case PlannedEvent.Stop(int r) -> machine(r).stop();
      case PlannedEvent.Kill(int r) -> {
        machine(r).powerOff();
        timeline.killed(cluster.now(), r);
        catchUp(r);
      }
      case PlannedEvent.Freeze(int r, boolean begins) when begins -> machine(r).freeze();
      case PlannedEvent.Freeze(int r, boolean _) -> {
        machine(r).thaw();
        catchUp(r);
      }
      case PlannedEvent.Cut(int from, int to, boolean begins) -> cuts[from][to] += begins ? 1 : -1;
      case PlannedEvent.Device(int r, String name, boolean up) -> {
        boolean _ = up ? devicesDown.get(r).remove(name) : devicesDown.get(r).add(name);
        machine(r).device(name, up);
      }
      case PlannedEvent.Priority(int r, String instance, int change) ->
          machine(r)
              .term(
                  instance,
                  new MachineEvent.TermSet(Source.SCRIPT, PlannedEvent.Priority.SCRIPT, change));
    }
  }

  /** A router that stands still learns of some things only when it goes on. */
  private boolean waits(PlannedEvent event) {
    int router =
        switch (event) {
          case PlannedEvent.Stop stop -> stop.router();
          case PlannedEvent.Priority priority -> priority.router();
          default -> -1;
        };
    return router >= 0 && machine(router).frozen() && missed.get(router).add(event);
  }

  private void catchUp(int router) {
    List<PlannedEvent> late = List.copyOf(missed.get(router));
    missed.get(router).clear();
    late.forEach(this::happen);
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    Instance its = Objects.requireNonNull(group.instance(machine.index(), instance));
    if (machine.stopping() && action.equals(new Action.SendAdvert(0))) {
      timeline.leaves(its);
    }
    timeline.acted(cluster.now(), its, action);
  }

  @Override
  public void bfdTimedOut(Machine machine, Machine neighbour) {
    timeline.happened(
        cluster.now(), machine.name() + ": BFD lost contact with " + neighbour.name());
  }

  @Override
  public void refused(Machine to, String instance, Machine from, String why) {
    timeline.warn(to.name() + " drops what " + from.name() + " sends for " + instance + ": " + why);
  }

  @Override
  public void gratuitousArp(Machine machine, InetAddress address) {
    if (receives(machine, address)) {
      announcedLast.put(address, machine);
    }
  }

  @Override
  public boolean machines(Machine from, Machine to) {
    return cuts[from.index()][to.index()] == 0;
  }

  @Override
  public boolean server(Machine from, InetAddress server) {
    return true;
  }

  @Override
  public @Nullable Machine director(InetAddress address, double position) {
    return announcedLast.get(address);
  }

  @Override
  public boolean receives(Machine director, InetAddress address) {
    Instance owner = owners.get(director.index()).get(address);
    return director.linked()
        && owner != null
        && !devicesDown.get(director.index()).contains(owner.config().interfaceName());
  }

  @Override
  public boolean reaches(Machine director, InetAddress server) {
    return true;
  }
}

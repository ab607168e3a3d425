package dev.sluice.sim.preview;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.RouteClass;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Records a run of directors that announce. The same faults and seed give the same outcome. */
public final class FabricRun implements Watcher {
  final Fabric fabric;
  final World world;
  final List<Node> nodes = new ArrayList<>();
  private final List<Outcome.Line> lines = new ArrayList<>();
  private final List<Availability> addresses = new ArrayList<>();
  private final ConnectionCounter connections;
  private boolean changed;

  /** Whether faults have begun or ended, and the nodes have not noted it yet. */
  private boolean turning;

  private FabricRun(Fabric fabric, List<NamedFault> faults, long seed) {
    this.fabric = fabric;
    world = new World(fabric.story(faults, seed), new Configurations());
    for (Machine machine : world.machines()) {
      nodes.add(new Node(fabric.directors().get(machine.index()), machine, world));
    }
    fabric.addresses().forEach(address -> addresses.add(new Availability(address, this)));
    connections = new ConnectionCounter(world);
    world.watch(connections);
    world.watch(this);
    for (NamedFault fault : faults) {
      world.cluster().at(fault.from(), () -> tell(fault.beginning()));
      world.cluster().at(fault.until(), () -> tell(fault.end()));
    }
    followFaults();
  }

  /** Plays faults up to a time. */
  public static Outcome play(Fabric fabric, List<NamedFault> faults, long seed, long until) {
    List<NamedFault> lasting = faults.stream().filter(f -> f.from() < f.until()).toList();
    return new FabricRun(fabric, lasting, seed).runUntil(until);
  }

  private Outcome runUntil(long until) {
    world
        .cluster()
        .runUntil(
            until - 1,
            () -> {
              if (changed) {
                changed = false;
                addresses.forEach(Availability::look);
              }
            });
    Map<InetAddress, List<Outcome.Period>> periods = new LinkedHashMap<>();
    List<Outcome.Finding> findings = new ArrayList<>();
    for (Availability one : addresses) {
      one.close(until);
      periods.put(one.address(), one.periods());
      findings.addAll(one.findings());
    }
    findings.sort(Comparator.comparingLong(Outcome.Finding::from));
    return new Outcome(lines, periods, findings, connections.finish());
  }

  long now() {
    return world.now();
  }

  Node node(Machine machine) {
    return nodes.get(machine.index());
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    followFaults();
  }

  private void followFaults() {
    if (!turning) {
      turning = true;
      nodes.forEach(Node::beforeFaults);
      world.after(
          0,
          () -> {
            turning = false;
            nodes.forEach(Node::afterFaults);
            change();
          });
    }
  }

  @Override
  public void session(Machine machine, boolean established) {
    tell(
        established
            ? machine + " has established its BGP session"
            : "the routers detect the loss of " + machine);
  }

  @Override
  public void rerouted() {
    change();
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    switch (effect) {
      case Effect.ApplyTable _ -> change();
      case Effect.Event(JournalEvent.Pool(PoolEvent.RealUp up, var names)) ->
          tell(machine.name() + " finds " + ObjectNames.label(names.real(), up.real()) + " up");
      case Effect.Event(JournalEvent.Pool(PoolEvent.RealDown down, var names)) ->
          tell(machine.name() + " finds " + ObjectNames.label(names.real(), down.real()) + " down");
      case Effect.Event(JournalEvent.Announce(AnnounceEvent.Changed to)) -> {
        lines.add(
            new Outcome.Line(
                now(),
                to.address(),
                machine.name() + " " + RouteClass.word(to.to()) + ": " + withNames(to.cause())));
      }
      default -> {}
    }
  }

  /** The addresses of directors are made up, and would tell the reader nothing. */
  private String withNames(String text) {
    String named = text;
    for (Fabric.Director director : fabric.directors().reversed()) {
      named = named.replace(Addresses.text(director.file().address()), director.name());
    }
    return named;
  }

  @Override
  public void routesChanged(Machine machine) {
    if (node(machine).hangs() && machine.announced().isEmpty()) {
      tell("the leases of " + machine + " end");
    }
    change();
  }

  /** Notes that clients may fare differently from now on. */
  private void change() {
    changed = true;
  }

  private void tell(String text) {
    lines.add(new Outcome.Line(now(), null, text));
  }
}

package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.Clients;
import dev.sluice.cli.simulate.ConnectionReport;
import dev.sluice.cli.simulate.DirectorFile;
import dev.sluice.cli.simulate.fabric.Fault.Kind;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.sim.cluster.Cluster;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.MachineSpec;
import dev.sluice.sim.cluster.Observer;
import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.cluster.Reach;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One run: the simulated cluster, the faults of the moment, and the record. */
final class World implements Observer, Reach, Clients.Network {
  final Fabric fabric;
  final Cluster cluster;
  final List<Node> nodes = new ArrayList<>();
  private final List<Fault> faults = new ArrayList<>();
  private final List<Outcome.Line> lines = new ArrayList<>();
  private final Map<InetAddress, Judge> judges = new LinkedHashMap<>();
  private final Map<String, Machine> machines = new HashMap<>();
  private final Clients clients;
  private boolean changed;

  World(Fabric fabric, long seed) {
    this.fabric = fabric;
    cluster =
        new Cluster(
            fabric.directors().stream().map(World::machine).toList(),
            Physics.EXACT,
            this,
            seed,
            this);
    for (Machine machine : cluster.machines()) {
      nodes.add(new Node(fabric.directors().get(machine.index()), machine, this));
      machines.put(machine.name(), machine);
    }
    fabric.addresses().forEach(address -> judges.put(address, new Judge(address, this)));
    clients = new Clients(fabric.clients(), cluster, this);
  }

  private static MachineSpec machine(Fabric.Director director) {
    DirectorFile file = director.file();
    return new MachineSpec(
        file.name(),
        file.setup(),
        List.of(file.address()),
        List.of("eth0"),
        _ -> new MachineSpec.Port("eth0", file.address()));
  }

  Outcome runUntil(long until) {
    cluster.runUntil(
        until - 1,
        () -> {
          if (changed) {
            changed = false;
            judges.values().forEach(Judge::look);
          }
        });
    Map<InetAddress, List<Outcome.Period>> periods = new LinkedHashMap<>();
    List<Outcome.Finding> findings = new ArrayList<>();
    for (Judge judge : judges.values()) {
      judge.close(until);
      periods.put(judge.address(), judge.periods());
      findings.addAll(judge.findings());
    }
    findings.sort(Comparator.comparingLong(Outcome.Finding::from));
    return new Outcome(
        lines,
        periods,
        findings,
        new ConnectionReport(clients.finish(), fabric.clients().omitted()));
  }

  long now() {
    return cluster.now();
  }

  void after(long nanos, Runnable task) {
    cluster.at(now() + nanos, task);
  }

  // --- faults
  // -------------------------------------------------------------------------------------

  /** A fault begins or ends; the directors feel it at {@link #followFaults}. */
  void turn(Fault fault, boolean begins) {
    boolean _ = begins ? faults.add(fault) : faults.remove(fault);
    tell(begins ? fault.beginning() : fault.end());
    if (fault.kind() == Kind.DRAIN) {
      nodes.stream()
          .filter(node -> fault.hits(node.name()))
          .forEach(node -> node.drain(fault, begins));
    } else if (fault.kind() == Kind.KILL && begins) {
      fabric
          .servers()
          .forEach((address, name) -> {
            if (fault.hits(name)) {
              clients.serverDied(address);
            }
          });
    }
  }

  void followFaults() {
    nodes.forEach(Node::followFaults);
    change();
  }

  boolean has(Kind kind, String machine) {
    return faults.stream().anyMatch(f -> f.kind() == kind && f.hits(machine));
  }

  boolean connects(String one, String other) {
    for (Fault fault : faults) {
      if (fault.parts(one, other)) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean machines(Machine from, Machine to) {
    return connects(from.name(), to.name());
  }

  @Override
  public boolean server(Machine from, InetAddress server) {
    return node(from).reaches(server);
  }

  @Override
  public @Nullable Machine director(InetAddress address, double position) {
    return machines.get(Objects.requireNonNull(judges.get(address)).director(position));
  }

  @Override
  public boolean receives(Machine director, InetAddress address) {
    return node(director).session.linked();
  }

  @Override
  public boolean reaches(Machine director, InetAddress server) {
    return server(director, server);
  }

  private Node node(Machine machine) {
    return nodes.get(machine.index());
  }

  // --- the record
  // ---------------------------------------------------------------------------------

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
    node(machine).routesChanged();
  }

  /** Notes that clients may fare differently from now on. */
  void change() {
    changed = true;
  }

  void tell(String text) {
    lines.add(new Outcome.Line(now(), null, text));
  }
}

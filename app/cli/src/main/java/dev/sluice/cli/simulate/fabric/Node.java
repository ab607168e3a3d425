package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.fabric.Fault.Kind;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** A director's machine in a fabric: what the faults do to it, and by when it has to have acted. */
final class Node {
  final Fabric.Director spec;
  final RouterSession session;
  private final Machine machine;
  private final World world;
  private final Operator operator;
  private Set<InetAddress> unreached = Set.of();

  /** Whether it has a daemon that no fault holds up. */
  private boolean runs;

  private boolean stopped;
  private long serversChanged;
  private long began;
  private long halted;

  /** Whether the daemon found announcements that it had no part in, or slept through. */
  private boolean inherited;

  Node(Fabric.Director spec, Machine machine, World world) {
    this.spec = spec;
    this.machine = machine;
    this.world = world;
    this.session = new RouterSession(spec.name(), world, machine::announced);
    this.operator = new Operator(machine, spec.site(), world, () -> runs);
  }

  String name() {
    return spec.name();
  }

  /** Becomes what the faults of this moment make of it. */
  void followFaults() {
    Set<InetAddress> now = new HashSet<>();
    world
        .fabric
        .servers()
        .forEach((address, server) -> {
          if (!world.connects(name(), server)) {
            now.add(address);
          }
        });
    if (!now.equals(unreached)) {
      // What it finds when the power comes is no change that it could be late for.
      serversChanged = machine.plane() == null ? serversChanged : world.now();
      unreached = now;
    }
    boolean power = !world.has(Kind.KILL, name());
    session.link(power && !world.has(Kind.CUT, name()));
    boolean ran = runs;
    runs = followDaemonFaults(power);
    if (runs && !ran) {
      began = world.now();
      inherited = machine.frozen() || !machine.announced().isEmpty();
      machine.thaw();
      machine.start();
    } else if (ran && !runs) {
      halted = world.now();
    }
    operator.follow();
  }

  /** Returns whether the daemon is to run. */
  private boolean followDaemonFaults(boolean power) {
    stopped = !power || world.has(Kind.STOP, name());
    if (!power) {
      machine.powerOff();
      operator.rebooted();
      return false;
    }
    machine.powerOn();
    if (stopped) {
      machine.thaw();
      machine.stop();
      operator.daemonEnded();
    } else if (world.has(Kind.CRASH, name())) {
      machine.kill();
      operator.daemonEnded();
    } else if (world.has(Kind.FREEZE, name())) {
      machine.freeze();
    } else {
      return true;
    }
    return false;
  }

  /** Takes an operator's order, or its end. */
  void drain(Fault order, boolean begins) {
    operator.drain(order, begins);
  }

  /** The kernel has other addresses to be announced. */
  void routesChanged() {
    if (!runs && !stopped && machine.announced().isEmpty()) {
      world.tell("the leases of " + name() + " end");
    }
    session.export();
    world.change();
  }

  boolean reaches(InetAddress server) {
    return !unreached.contains(server);
  }

  /** The services of an address in its plane. */
  List<ServiceTable.Service> table(InetAddress address) {
    MemoryPlane plane = machine.plane();
    return plane == null
        ? List.of()
        : spec.file().services(address).stream()
            .map(plane::service)
            .filter(Objects::nonNull)
            .toList();
  }

  /** Whether clients that are sent here find a server that answers. */
  boolean serves(InetAddress address) {
    return session.linked()
        && table(address).stream()
            .flatMap(service -> service.reals().stream())
            .anyMatch(real -> real.weight() > 0 && reaches(real.key().address()));
  }

  /** Whether it has all that it takes, whatever it believes: daemon, link and a real server. */
  boolean could(InetAddress address) {
    return runs
        && session.linked()
        && spec.announce().addresses().stream().anyMatch(a -> a.address().equals(address))
        && spec.file()
            .pools(address)
            .flatMap(pool -> pool.realServers().stream())
            .anyMatch(server -> server.weight() > 0 && reaches(server.address()));
  }

  /** From when the routers have to know of one that {@link #could}. */
  long dueAt() {
    Delays delays = spec.delays();
    return Math.max(
            Math.max(began, serversChanged) + delays.checks() + delays.announcing(),
            session.linkedSince() + Delays.SESSION)
        + Delays.ROUTE;
  }

  /** Until when the routers may send clients here in vain. */
  long excusedUntil(RouteClass routed) {
    if (!session.linked()) {
      return session.linkedSince() + world.fabric.detectNanos();
    }
    if (!runs) {
      return Math.max(halted + spec.delays().lease(), session.exportedAt()) + Delays.ROUTE;
    }
    // A daemon that begins afresh has no excuse for taking clients away from others.
    boolean unaware = inherited || !routed.wantsClients();
    long checked = Math.max(serversChanged, unaware ? began : 0) + spec.delays().checks();
    return Math.max(checked, session.exportedAt()) + Delays.ROUTE;
  }
}

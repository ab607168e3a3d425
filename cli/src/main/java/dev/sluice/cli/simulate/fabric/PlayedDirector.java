package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.fabric.Fault.Kind;
import dev.sluice.config.model.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A director's machine: what outlives its daemon, and what it really reaches. */
final class PlayedDirector {
  final Fabric.Director spec;
  final RouterSession session;
  private final World world;
  private final Map<InetAddress, RouteClass> leased = new HashMap<>();
  private Map<InetAddress, List<ServiceTable.Service>> plane = Map.of();
  private Set<InetAddress> reached = Set.of();
  private final List<Fault> drains = new ArrayList<>();
  private @Nullable PlayedDaemon daemon;
  private boolean runs;
  private long leaseEnds = Agenda.NEVER;
  private long serversChanged;
  private long began;
  private long halted;

  /** Whether the daemon found announcements that it had no part in, or slept through. */
  private boolean inherited;

  PlayedDirector(Fabric.Director spec, World world) {
    this.spec = spec;
    this.world = world;
    this.session = new RouterSession(spec.name(), world, leased);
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
          if (world.connects(name(), server)) {
            now.add(address);
          }
        });
    boolean power = !world.has(Kind.KILL, name());
    if (!now.equals(reached)) {
      // What it finds when the power comes is no change that it could be late for.
      serversChanged = plane.isEmpty() ? serversChanged : world.now();
      reached = now;
    }
    // A reboot forgets the order for the director; that for its site it learns from its peers.
    drains.removeIf(order -> !power && order.who().equals(name()));
    session.link(power && !world.has(Kind.CUT, name()));
    if (!power || world.has(Kind.STOP, name())) {
      endDaemon();
      plane = Map.of();
      dropLeases();
    } else if (world.has(Kind.CRASH, name())) {
      halt();
      endDaemon();
    } else if (world.has(Kind.FREEZE, name())) {
      halt();
    } else if (!runs) {
      goOn();
    }
    if (daemon != null) {
      daemon.followBfd();
    }
  }

  private void endDaemon() {
    if (daemon != null) {
      daemon.end();
    }
    daemon = null;
    runs = false;
  }

  /** A lease is renewed when a fifth of it is gone, at the look of that second. */
  private void halt() {
    if (!runs) {
      return;
    }
    runs = false;
    halted = world.now();
    long lease = spec.delays().lease();
    long ends = world.now() + lease - world.random.nextLong(lease / 5 + Delays.LOOK);
    leaseEnds = ends;
    world.agenda.at(
        ends,
        () -> {
          if (leaseEnds == ends && !leased.isEmpty()) {
            world.tell("the leases of " + name() + " end");
            dropLeases();
          }
        });
  }

  private void dropLeases() {
    if (!leased.isEmpty()) {
      leased.clear();
      session.export();
    }
  }

  private void goOn() {
    runs = true;
    inherited = daemon != null || !leased.isEmpty();
    began = world.now();
    leaseEnds = Agenda.NEVER;
    if (daemon == null) {
      daemon = new PlayedDaemon(this, world, leased);
    }
    daemon.goOn();
  }

  boolean runs() {
    return runs;
  }

  /** The operator's order in words; null: there is none. */
  @Nullable String drained() {
    return drains.isEmpty() ? null : "an operator drains " + drains.getFirst().who();
  }

  /** Takes an operator's order, or its end. */
  void drain(Fault order, boolean begins) {
    if (begins) {
      drains.add(order);
    } else {
      drains.remove(order);
    }
    if (daemon != null) {
      daemon.lookAt(world.now());
    }
  }

  /** Lets the daemon find at its next look what it is not told, such as a peer that is gone. */
  void lookSoon() {
    if (daemon != null) {
      daemon.lookSoon();
    }
  }

  /** Takes what the daemon has decided. */
  void apply(
      Map<InetAddress, RouteClass> classes, Map<InetAddress, List<ServiceTable.Service>> table) {
    plane = table;
    if (!classes.equals(leased)) {
      leased.clear();
      leased.putAll(classes);
      session.export();
    }
    world.change();
  }

  boolean reaches(InetAddress server) {
    return reached.contains(server);
  }

  /** The services of an address in its plane. */
  List<ServiceTable.Service> table(InetAddress address) {
    return plane.getOrDefault(address, List.of());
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
        && spec.services().pools(address).stream()
            .map(VirtualServer::realServers)
            .flatMap(List::stream)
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

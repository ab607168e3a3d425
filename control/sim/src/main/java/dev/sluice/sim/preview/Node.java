package dev.sluice.sim.preview;

import dev.sluice.announce.RouteClass;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Bgp;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.world.RouterSession;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** A director's machine in a fabric: what it could do, and by when it has to have acted. */
final class Node {
  final Fabric.Director spec;
  private final RouterSession session;
  private final Machine machine;
  private final World world;
  private Set<InetAddress> unreached = Set.of();

  /** Whether it has a daemon that no fault holds up. */
  private boolean runs;

  private boolean hadPlane;
  private boolean hadRoutes;
  private long serversChanged;
  private long began;
  private long halted;

  /** Whether the daemon found announcements that it had no part in, or slept through. */
  private boolean inherited;

  Node(Fabric.Director spec, Machine machine, World world) {
    this.spec = spec;
    this.machine = machine;
    this.world = world;
    this.session = world.routers().sessionOf(machine);
  }

  String name() {
    return spec.name();
  }

  /** Notes how the faults of this moment find it. */
  void beforeFaults() {
    hadPlane = machine.plane() != null;
    hadRoutes = machine.frozen() || !machine.announced().isEmpty();
  }

  /** Notes what they have made of it. */
  void afterFaults() {
    Set<InetAddress> now =
        world.layout().servers().stream()
            .filter(server -> !world.network().server(machine, server))
            .collect(Collectors.toSet());
    // What it finds when the power comes is no change that it could be late for.
    if (hadPlane && !now.equals(unreached)) {
      serversChanged = world.now();
    }
    unreached = now;
    boolean ran = runs;
    runs = !isStopped() && !hangs();
    if (runs && !ran) {
      began = world.now();
      inherited = hadRoutes;
    } else if (ran && !runs) {
      halted = world.now();
    }
  }

  private boolean isStopped() {
    return world.has(Kind.POWER_CUT, machine) || world.has(Kind.STOP, machine);
  }

  /** Whether its daemon has left its addresses to their leases. */
  boolean hangs() {
    return !isStopped() && (world.has(Kind.KILL, machine) || world.has(Kind.FREEZE, machine));
  }

  private boolean reaches(InetAddress server) {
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
        + Bgp.ROUTE_NANOS;
  }

  /** Until when the routers may send clients here in vain. */
  long excusedUntil(RouteClass routed) {
    if (!session.linked()) {
      return session.linkedSince() + world.layout().bgp().detectNanos();
    }
    if (!runs) {
      return Math.max(halted + spec.delays().lease(), session.exportedAt()) + Bgp.ROUTE_NANOS;
    }
    // A daemon that begins afresh has no excuse for taking clients away from others.
    boolean unaware = inherited || !routed.wantsClients();
    long checked = Math.max(serversChanged, unaware ? began : 0) + spec.delays().checks();
    return Math.max(checked, session.exportedAt()) + Bgp.ROUTE_NANOS;
  }
}

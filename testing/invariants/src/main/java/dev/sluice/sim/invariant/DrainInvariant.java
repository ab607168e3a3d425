package dev.sluice.sim.invariant;

import dev.sluice.api.override.DrainState;
import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.sync.machine.Timing;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares what directors say of a drained server with its clients. That a failing check breaks
 * none of its connections is a part of {@link Invariant.CLIENTS}.
 */
final class DrainInvariant extends Witness implements Watcher {
  /** The longest connection, and then {@code drain_idle} for entries that ended unseen. */
  static final long EMPTY_AFTER = 95 * Time.SECOND;

  /** Of {@link Option#SHORT_DRAIN_IDLE}. */
  private static final long IDLE = 4 * Time.SECOND;

  private final Findings findings;
  private final CountableConnections connections;
  private final VirtualServer.Key service;
  private final boolean drains;
  private final boolean orders;

  /** By director and server, when its last drain ended there. */
  private final long[][] undrained;

  /** When each connection had packets at its present director. */
  private final Map<Connection, List<Long>> packets = new HashMap<>();

  /** By director, the servers that its last daemon had drained. */
  private final Map<Integer, Set<RealKey>> drained = new HashMap<>();

  /** The directors that found a server empty as masters, which they may have been in a split. */
  private final Set<Machine> emptyAsMaster = new HashSet<>();

  DrainInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
    this.connections = new CountableConnections(world);
    this.service = layout.serviceAt(layout.virtualAddresses().getFirst());
    this.orders = story.faults().stream().anyMatch(ServerOrders::isOne);
    this.undrained = new long[world.machines().size()][layout.servers().size()];
    this.drains = story.faults().stream().anyMatch(fault -> fault.kind().drainsServer());
  }

  /** Whether the drain of a connection's server has reached a director. */
  private boolean isDrainedOn(Machine machine, Connection connection) {
    return connection.service().equals(service)
        && drained(machine).contains(Objects.requireNonNull(connection.server()));
  }

  private Set<RealKey> drained(Machine machine) {
    return drained.computeIfAbsent(machine.index(), _ -> new HashSet<>());
  }

  @Override
  public void settled(Machine machine) {
    if (orders) {
      noteOverrides(machine);
    }
    if (!drains) {
      return;
    }
    if (drained(machine).stream().noneMatch(server -> isEmpty(machine, server))) {
      emptyAsMaster.remove(machine);
    } else {
      findings.apply(Invariant.DRAINS);
      findings.reach(Landmark.SERVER_DRAINED);
      if (world.isMaster(machine, service.address())) {
        emptyAsMaster.add(machine);
      }
    }
    for (Connection connection : connections.now()) {
      Machine via = connection.via();
      RealKey server = connection.server();
      if (via != null
          && server != null
          && connection.service().equals(service)
          && isEmpty(machine, server)
          && !mayBeIdle(connection, world.now())
          && !wasIdleAtLastReport(connection, via, machine)
          && mustKnow(machine, via, connection)) {
        throw new Violation(
            Invariant.DRAINS,
            machine
                + " says that "
                + server
                + " is drained, which has "
                + connection
                + " by "
                + via);
      }
    }
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    if (drains) {
      packets.computeIfAbsent(connection, _ -> new ArrayList<>()).add(world.now());
    }
  }

  @Override
  public void moved(Connection connection, @Nullable Machine from) {
    packets.remove(connection);
  }

  /** Whether none of its packets within {@code drain_idle} can have been counted. */
  private boolean mayBeIdle(Connection connection, long now) {
    long since = now - IDLE + Time.SECOND / 10;
    return layout.has(Option.SHORT_DRAIN_IDLE)
        && packets.getOrDefault(connection, List.of()).stream()
            .noneMatch(at -> at > since && at < now - CountableConnections.COUNTED);
  }

  /** A peer's last report stands until its silence shows that the link is broken. */
  private boolean wasIdleAtLastReport(Connection connection, Machine via, Machine machine) {
    long since = world.now() - Timing.SILENCE - Time.SECOND / 2;
    return via != machine
        && story.any(
            since,
            world.now(),
            fault ->
                (fault.from() > since || hasJustWoken(machine, fault))
                    && Contact.separates(fault, via.index(), machine.index())
                    && mayBeIdle(connection, fault.from()));
  }

  /** A frozen daemon first reads the report that has waited in its socket. */
  private boolean hasJustWoken(Machine machine, Fault fault) {
    return fault.is(Fault.Kind.FREEZE, machine.index())
        && fault.until() > world.now() - Contact.SCAN;
  }

  private void noteOverrides(Machine machine) {
    Set<RealKey> its = drained(machine);
    List<ServiceOverride> overrides = Objects.requireNonNull(machine.view()).overrides().all();
    for (InetAddress address : layout.servers()) {
      var server = new RealKey(address, service.port());
      if (overrides.stream()
          .anyMatch(o -> o.admin() != null && server.toString().equals(o.real()))) {
        its.add(server);
      } else if (its.remove(server)) {
        undrained[machine.index()][layout.servers().indexOf(address)] = world.now();
      }
    }
  }

  /** A master that is cut off cannot tell its peer from a dead one; a backup has to wait. */
  private boolean mustKnow(Machine machine, Machine via, Connection connection) {
    long now = world.now();
    return via == machine
        || (layout.has(Layout.Option.CONNECTION_SYNC)
            && ((layout.usesVrrp()
                    && !emptyAsMaster.contains(machine)
                    && isDrainedOn(via, connection)
                    && connections.isOnlyMaster(via, service.address(), machine))
                || contact.unbroken(via.index(), machine.index(), now - Contact.RECONNECT, now)));
  }

  @Override
  public void reportedUp(Machine machine, int server, long since) {
    InetAddress address = layout.servers().get(server);
    String deed = machine + " says that " + Addresses.text(address) + " is up";
    findings.apply(Invariant.DRAINS);
    findings.reach(Landmark.SERVER_UP);
    // An undrain of a server that is not drained there starts no check.
    long ended =
        Math.max(undrained[machine.index()][server], story.uncheckedSince(machine.index(), since));
    // The answer to a check may have been under way.
    if (story.throughout(
        Math.min(since, ended) - story.answerNanos() - Time.SECOND / 2,
        world.now(),
        fault -> fault.failsChecks(server, machine.index()))) {
      throw new Violation(
          Invariant.DRAINS, deed + ", which has failed its checks since the undrain");
    }
    MemoryPlane plane = machine.plane();
    ServiceTable.Service table = plane == null ? null : plane.service(service);
    boolean used =
        table != null
            && table.reals().stream()
                .anyMatch(real -> real.weight() > 0 && real.key().address().equals(address));
    // The servers of another site wait in reserve.
    if (!used && layout.kind() != Layout.Kind.SITES && world.isMaster(machine, service.address())) {
      throw new Violation(Invariant.DRAINS, deed + ", and gives it no clients");
    }
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    long now = world.now();
    if (begins
        || fault.kind() != Fault.Kind.DRAIN_SERVER
        || fault.from() > now - EMPTY_AFTER
        || story.any(now - EMPTY_AFTER, now, other -> !other.equals(fault))) {
      return;
    }
    var server = new RealKey(layout.servers().get(fault.detail()), service.port());
    // A reload that removes the server ends a drain that is not shared. SERVERS judges that.
    if (world.machines().stream()
        .filter(one -> !layout.usesVrrp() || world.isMaster(one, service.address()))
        .anyMatch(one -> !drained(one).contains(server))) {
      return;
    }
    for (Machine machine : world.machines()) {
      if (drained(machine).contains(server)
          && !isEmpty(machine, server)
          && layout.has(Layout.Option.CONNECTION_SYNC)) {
        throw new Violation(Invariant.DRAINS, machine + " still waits for " + server);
      }
    }
  }

  private boolean isEmpty(Machine machine, RealKey server) {
    DirectorView view = machine.view();
    ServerDrain drain = view == null ? null : view.drain(service, server);
    return drain != null && drain.state() == DrainState.DRAINED;
  }
}

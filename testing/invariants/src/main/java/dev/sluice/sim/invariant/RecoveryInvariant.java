package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.InstanceState;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Says whether a cluster has come to rest after its last fault, with all addresses served. */
final class RecoveryInvariant extends Witness implements Watcher {
  private final Orders orders;
  private long lastMove;

  RecoveryInvariant(World world, Orders orders) {
    super(world);
    this.orders = orders;
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    if (action instanceof Action.StateChanged
        || action instanceof Action.Resumed
        || (action instanceof Action.SendAdvert(int priority) && priority == 0)) {
      lastMove = world.now();
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    lastMove = world.now();
  }

  /** For how long no instance has changed its state, and no route its class. */
  long calmNanos() {
    return world.now() - lastMove;
  }

  /** What is still wrong, in a sentence; null: nothing. */
  @Nullable String unrest() {
    Orders.Given open = orders.unanswered();
    if (open != null) {
      return open.machine + " has not answered the order of " + Time.text(open.at);
    }
    if (calmNanos() < 2 * Time.SECOND) {
      return "addresses still move";
    }
    List<Machine> living =
        world.machines().stream().filter(one -> one.runs() && !world.has(Kind.CABLE, one)).toList();
    for (Machine machine : living) {
      String busy = unrest(machine, living);
      if (busy != null) {
        return machine + " " + busy;
      }
    }
    if (living.stream().noneMatch(this::canServe)) {
      return null;
    }
    for (InetAddress address : layout.virtualAddresses()) {
      String wrong = layout.usesVrrp() ? election(address, living) : announcers(address);
      if (wrong == null && !areServed(address, living)) {
        wrong = "does not serve all new clients";
      }
      if (wrong != null) {
        return Addresses.text(address) + " " + wrong;
      }
    }
    return null;
  }

  private @Nullable String unrest(Machine machine, List<Machine> living) {
    MemoryPlane plane = machine.plane();
    if (plane == null) {
      return "has no plane";
    }
    if (plane.awaitsConnections()) {
      return "still holds resets back";
    }
    if (Objects.requireNonNull(machine.view()).isHandingOver()) {
      return "still hands addresses over";
    }
    long inStep =
        machine.peers().stream()
            .filter(peer -> peer.taking().stage() == SyncSnapshot.Stage.IN_STEP)
            .count();
    return layout.has(Layout.Option.CONNECTION_SYNC) && inStep < living.size() - 1
        ? "is not in sync with all peers"
        : null;
  }

  /**
   * A killed master that never saw a peer keeps its address (docs/concepts/restarts.md). A gateway
   * that missed the successor's announcement in a split, or asked while its port was blocked, stays
   * with it, and no director can tell.
   */
  private boolean areServed(InetAddress address, List<Machine> living) {
    boolean stranded =
        layout.usesVrrp()
            && story.any(
                0,
                world.now(),
                fault -> fault.kind() == Kind.SPLIT || fault.kind() == Kind.ISOLATION)
            && world.machines().stream().anyMatch(one -> !one.runs() && one.holds(address));
    return stranded
        ? living.stream()
            .anyMatch(
                one -> world.isMaster(one, address) && world.clients().areServed(address, one))
        : world.clients().areServed(address);
  }

  private boolean canServe(Machine machine) {
    return machine.runs()
        && !world.has(Kind.HOOKS_REFUSED, machine)
        && machine.routes()
        && !world.has(Kind.TRACKED_LINK, machine)
        && machine.setup().configuration().virtualServers().getFirst().realServers().stream()
            .anyMatch(server -> world.network().server(machine, server.address()));
  }

  /** The drain of an upgrade ends by itself, unless a fault that stays has the return refused. */
  private boolean mayBeDrained() {
    return story.faults().stream()
        .anyMatch(fault ->
            fault.kind().isOrder() || fault.until() == Time.NEVER || renamesDuringUpgrade(fault));
  }

  /** The next daemon finds the instances that are to return by their names. */
  private boolean renamesDuringUpgrade(Fault upgrade) {
    return upgrade.isUpgrade()
        && story.lastChange(
                upgrade.until() + Fault.HANDOVER_NANOS,
                fault -> fault.is(Kind.RENAME, upgrade.director()))
            > Math.max(Story.STARTED, upgrade.from() - Fault.HANDOVER_NANOS - Time.SECOND);
  }

  /** Whether a director rightly leaves the clients to another one. */
  private boolean mustLeaveTo(Machine machine, Machine other) {
    return layout.has(Option.CONNECTION_SYNC)
        && (!served(machine).containsAll(served(other))
            || !written(other).containsAll(written(machine)));
  }

  private static List<InetAddress> written(Machine machine) {
    return machine.setup().configuration().virtualServers().getFirst().realServers().stream()
        .map(RealServer::address)
        .toList();
  }

  /** The servers of each service in its file that a director reaches. */
  private Set<String> served(Machine machine) {
    Set<String> all = new HashSet<>();
    for (VirtualServer service : machine.setup().configuration().virtualServers()) {
      for (RealServer server : service.realServers()) {
        if (world.network().server(machine, server.address())) {
          all.add(service.key() + " " + server.address());
        }
      }
    }
    return all;
  }

  private @Nullable String election(InetAddress address, List<Machine> living) {
    List<Machine> masters = living.stream().filter(one -> world.isMaster(one, address)).toList();
    if (masters.size() != 1) {
      return "has the masters " + masters;
    }
    Machine master = masters.getFirst();
    int priority = Objects.requireNonNull(master.vrrp(address)).effectivePriority();
    for (Machine other : living) {
      InstanceState state = other.vrrp(address);
      if (other.holds(address) != (other == master)) {
        return "is not in the kernel of " + master + " alone";
      }
      if (state != null
          && state.effectivePriority() > priority
          && !layout.has(Layout.Option.NOPREEMPT)
          && !(state.standsBack() && mayBeDrained())
          && canServe(other)
          && !mustLeaveTo(other, master)) {
        return "stays with " + master + ", although " + other + " has the higher priority";
      }
    }
    boolean floats =
        layout.has(Layout.Option.FLOATING_ADDRESS)
            && address.equals(layout.virtualAddresses().getFirst());
    return floats && !world.provider().restsAt(master)
        ? "is with " + master + ", and its floating address is not"
        : null;
  }

  private @Nullable String announcers(InetAddress address) {
    for (Machine machine : world.machines()) {
      // A director that is cut off misses an undrain, and keeps its last route for that server.
      boolean drains =
          world.has(Kind.CABLE, machine)
              && story.any(0, world.now(), fault -> ServerOrders.isOne(fault));
      RouteClass route = machine.announced().get(address);
      boolean sorry = route == RouteClass.LAST && layout.has(Option.SORRY_SERVER);
      if ((!drains && !sorry && canServe(machine) != (route != null))
          || (route != RouteClass.UP && !mayBeDrained())) {
        return "is " + RouteClass.word(route) + " at " + machine;
      }
    }
    return null;
  }
}

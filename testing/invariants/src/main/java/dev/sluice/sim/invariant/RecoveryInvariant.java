package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#RECOVERY}, the liveness property: after the last fault, all commands
 * complete, the directors are in sync, no VIP moves any more, and each VIP has one master or its
 * announcers and serves new clients.
 *
 * <p>{@link InvariantChecker} polls this class on the simulation's thread until no problem is left,
 * and reports a violation if that takes too long.
 */
final class RecoveryInvariant extends AbstractChecker implements SimulationWatcher {
  private final HandoverCommandLog commands;
  private long lastMove;

  RecoveryInvariant(SimulatedWorld world, HandoverCommandLog commands) {
    super(world);
    this.commands = commands;
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (action instanceof VrrpAction.StateChanged
        || action instanceof VrrpAction.Resumed
        || (action instanceof VrrpAction.SendAdvert(int priority) && priority == 0)) {
      lastMove = world.now();
    }
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    lastMove = world.now();
  }

  /** For how long no instance has changed its state, and no route its class. */
  long nanosSinceLastMove() {
    return world.now() - lastMove;
  }

  /** Describes what has not recovered yet, or returns null if the cluster has recovered. */
  @Nullable String findProblem() {
    HandoverCommandLog.IssuedCommand open = commands.firstPending();
    if (open != null) {
      return open.host + " has not answered the order of " + SimulationTime.text(open.at);
    }
    if (nanosSinceLastMove() < 2 * SimulationTime.SECOND) {
      return "addresses still move";
    }
    List<SimulatedHost> living =
        world.hosts().stream().filter(one -> one.runs() && !world.has(Kind.CABLE, one)).toList();
    for (SimulatedHost host : living) {
      String busy = findProblem(host, living);
      if (busy != null) {
        return host + " " + busy;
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

  private @Nullable String findProblem(SimulatedHost host, List<SimulatedHost> living) {
    MemoryPlane plane = host.plane();
    if (plane == null) {
      return "has no plane";
    }
    if (plane.awaitsConnections()) {
      return "still holds resets back";
    }
    if (Objects.requireNonNull(host.view()).isHandingOver()) {
      return "still hands addresses over";
    }
    long inSync =
        host.peers().stream()
            .filter(peer -> peer.inbound().stage() == SyncSnapshot.Stage.IN_STEP)
            .count();
    return layout.has(ClusterLayout.Option.CONNECTION_SYNC) && inSync < living.size() - 1
        ? "is not in sync with all peers"
        : null;
  }

  /**
   * A killed master that never saw a peer keeps its address (docs/concepts/restarts.md). A gateway
   * that missed the successor's announcement in a split, or asked while its port was blocked, stays
   * with it, and no director can tell.
   */
  private boolean areServed(InetAddress address, List<SimulatedHost> living) {
    boolean stranded =
        layout.usesVrrp()
            && scenario.any(
                0,
                world.now(),
                fault -> fault.kind() == Kind.SPLIT || fault.kind() == Kind.ISOLATION)
            && world.hosts().stream().anyMatch(one -> !one.runs() && one.holds(address));
    return stranded
        ? living.stream()
            .anyMatch(
                one -> world.isMaster(one, address) && world.clients().areServed(address, one))
        : world.clients().areServed(address);
  }

  private boolean canServe(SimulatedHost host) {
    return host.runs()
        && !world.has(Kind.HOOKS_REFUSED, host)
        && host.ipForwarding()
        && !world.has(Kind.TRACKED_LINK, host)
        && host.setup().configuration().virtualServers().getFirst().realServers().stream()
            .anyMatch(server -> world.network().reachesServer(host, server.address()));
  }

  /** The drain of an upgrade ends by itself, unless a fault that stays has the return refused. */
  private boolean mayBeDrained() {
    return scenario.faults().stream()
        .anyMatch(fault ->
            fault.kind().isHandover()
                || fault.until() == SimulationTime.NEVER
                || renamesDuringUpgrade(fault));
  }

  /** The next daemon finds the instances that are to return by their names. */
  private boolean renamesDuringUpgrade(Fault upgrade) {
    return upgrade.isUpgrade()
        && scenario.lastChange(
                upgrade.until() + Fault.HANDOVER_NANOS,
                fault -> fault.is(Kind.RENAME, upgrade.director()))
            > Math.max(
                FaultScenario.STARTUP_WINDOW_NANOS,
                upgrade.from() - Fault.HANDOVER_NANOS - SimulationTime.SECOND);
  }

  /** Whether a director rightly leaves the clients to another one. */
  private boolean mustLeaveTo(SimulatedHost host, SimulatedHost other) {
    return layout.has(Option.CONNECTION_SYNC)
        && (!served(host).containsAll(served(other))
            || !configuredServers(other).containsAll(configuredServers(host)));
  }

  private static List<InetAddress> configuredServers(SimulatedHost host) {
    return host.setup().configuration().virtualServers().getFirst().realServers().stream()
        .map(RealServer::address)
        .toList();
  }

  /** The servers of each service in its file that a director reaches. */
  private Set<String> served(SimulatedHost host) {
    Set<String> all = new HashSet<>();
    for (VirtualServer service : host.setup().configuration().virtualServers()) {
      for (RealServer server : service.realServers()) {
        if (world.network().reachesServer(host, server.address())) {
          all.add(service.key() + " " + server.address());
        }
      }
    }
    return all;
  }

  private @Nullable String election(InetAddress address, List<SimulatedHost> living) {
    List<SimulatedHost> masters =
        living.stream().filter(one -> world.isMaster(one, address)).toList();
    if (masters.size() != 1) {
      return "has the masters " + masters;
    }
    SimulatedHost master = masters.getFirst();
    int priority = Objects.requireNonNull(master.vrrp(address)).effectivePriority();
    for (SimulatedHost other : living) {
      InstanceState state = other.vrrp(address);
      if (other.holds(address) != (other == master)) {
        return "is not in the kernel of " + master + " alone";
      }
      if (state != null
          && state.effectivePriority() > priority
          && !layout.has(ClusterLayout.Option.NOPREEMPT)
          && !(state.isStandby() && mayBeDrained())
          && canServe(other)
          && !mustLeaveTo(other, master)) {
        return "stays with " + master + ", although " + other + " has the higher priority";
      }
    }
    boolean floats =
        layout.has(ClusterLayout.Option.FLOATING_ADDRESS)
            && address.equals(layout.virtualAddresses().getFirst());
    return floats && !world.provider().isSettledAt(master)
        ? "is with " + master + ", and its floating address is not"
        : null;
  }

  private @Nullable String announcers(InetAddress address) {
    for (SimulatedHost host : world.hosts()) {
      // A director that is cut off misses an undrain, and keeps its last route for that server.
      boolean drains =
          world.has(Kind.CABLE, host)
              && scenario.any(0, world.now(), fault -> ServerCommandLog.isServerCommand(fault));
      RouteClass route = host.announced().get(address);
      boolean sorry = route == RouteClass.LAST && layout.has(Option.SORRY_SERVER);
      if ((!drains && !sorry && canServe(host) != (route != null))
          || (route != RouteClass.UP && !mayBeDrained())) {
        return "is " + RouteClass.wireName(route) + " at " + host;
      }
    }
    return null;
  }
}

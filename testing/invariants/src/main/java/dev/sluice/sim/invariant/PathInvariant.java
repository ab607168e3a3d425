package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.ClientPacketLoss;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.net.InetAddress;
import java.util.SplittableRandom;

/**
 * Runs a scenario in which directors only half work, and checks {@link Invariant#PATHS}. It takes
 * the place of {@link InvariantChecker}, whose time windows are those of the health checks.
 */
public final class PathInvariant extends AbstractChecker implements SimulationWatcher {
  private static final long START_NANOS = 15 * SimulationTime.SECOND;

  /** The manual's 20 s, less the round that may have passed as the fault ended. */
  private static final long EARLIEST_RETURN_NANOS = 19 * SimulationTime.SECOND;

  private static final long LATEST_RETURN_NANOS = 45 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final InetAddress vip;
  private final long limitNanos;

  /** Whether each director has had to leave its clients to the others. */
  private final boolean[] left;

  /** Creates the checker, and registers it with the world. */
  public PathInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    vip = layout.virtualAddresses().getFirst();
    limitNanos = (layout.usesVrrp() ? 5 : 10) * SimulationTime.SECOND;
    left = new boolean[world.hosts().size()];
    world.watch(this);
  }

  /**
   * Lets time pass until the cluster has settled after its last fault.
   *
   * @throws Violation at the first moment at which the invariant does not hold
   */
  public void play() {
    var random = new SplittableRandom(scenario.seed() + 1);
    while (world.now() < scenario.lastChange() + LATEST_RETURN_NANOS) {
      world.cluster().runUntil(world.now() + random.nextLong(SimulationTime.SECOND));
      InvariantChecker.recompute(world.hosts().get(random.nextInt(left.length)), coverage);
      if (world.now() > START_NANOS) {
        world.hosts().forEach(this::audit);
      }
    }
    require(world.clients().areServed(vip), "new clients fail after the last fault");
    boolean staysAway = layout.has(Option.NOPREEMPT) || hasHad(Kind.DRAIN);
    for (SimulatedHost host : world.hosts()) {
      require(
          layout.usesVrrp() ? host.index() > 0 || staysAway || serves(host) : serves(host),
          host + " does not return");
    }
  }

  private boolean hasHad(Kind kind) {
    return scenario.any(0, world.now(), fault -> fault.kind() == kind);
  }

  private boolean serves(SimulatedHost host) {
    return layout.usesVrrp()
        ? world.isMaster(host, vip)
        : host.announced().get(vip) == RouteClass.UP;
  }

  private static boolean breaksPath(Fault fault, SimulatedHost host) {
    return fault.director() == host.index()
        && switch (fault.kind()) {
          case SOURCE_FILTER, BLIND, UPLINK -> true;
          default -> false;
        };
  }

  private boolean hadPathFault(SimulatedHost host, long nanos) {
    return scenario.any(world.now() - nanos, world.now(), fault -> breaksPath(fault, host));
  }

  /** Returns whether a peer has worked for long enough to take this director's clients. */
  private boolean hasWorkingPeer(SimulatedHost host) {
    return !hasHad(Kind.POWER_CUT)
        && world.hosts().stream()
            .anyMatch(peer -> peer != host && !hadPathFault(peer, world.now()));
  }

  private boolean isOverdue(SimulatedHost host) {
    return hasWorkingPeer(host)
        && scenario.throughout(world.now() - limitNanos, world.now(), f -> breaksPath(f, host));
  }

  private void audit(SimulatedHost host) {
    if (isOverdue(host)) {
      coverage.recordApplied(Invariant.PATHS);
      require(!serves(host), host + " keeps clients that only its peer can serve");
    }
    if (layout.usesVrrp()) {
      require(
          !left[host.index()]
              || !serves(host)
              || !hasWorkingPeer(host)
              || !hadPathFault(host, EARLIEST_RETURN_NANOS),
          host + " returns too early");
      left[host.index()] |= host.index() == 0 && isOverdue(host);
    } else if (!wasBlind(host) && !hasHad(Kind.SERVER_DIES) && !hasHad(Kind.POWER_CUT)) {
      require(host.announced().containsKey(vip), host + " withdraws its route");
      require(
          serves(host) || mayLeave(host), host + " lowers its route without a fault of its own");
    }
  }

  /** A director without any healthy server withdraws its route, whatever the probes say. */
  private boolean wasBlind(SimulatedHost host) {
    return scenario.any(0, world.now(), fault -> fault.is(Kind.BLIND, host.index()));
  }

  private boolean mayLeave(SimulatedHost host) {
    return hadPathFault(host, LATEST_RETURN_NANOS)
        && world.hosts().stream().anyMatch(peer -> !hadPathFault(peer, world.now()));
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (effect instanceof DirectorEffect.MoveInstances it
        && it.move() == DirectorEffect.MoveInstances.Move.STEP_DOWN) {
      require(mayLeave(host), host + " steps down without a fault of its own");
    }
  }

  @Override
  public void lost(ClientPacketLoss loss) {
    SimulatedHost at = loss.at();
    if (at != null && hasWorkingPeer(at) && world.now() > START_NANOS) {
      require(
          !isOverdue(at) || !loss.connection().isNew(),
          loss + ", long after that director's fault");
      require(
          loss.cause() != ClientPacketLoss.Cause.NO_SERVER || hasHad(Kind.SERVER_DIES),
          loss + ", although a peer has servers");
    }
  }

  private static void require(boolean holds, String violation) {
    if (!holds) {
      throw new Violation(Invariant.PATHS, violation);
    }
  }
}

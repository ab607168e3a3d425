package dev.sluice.sim.invariant;

import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.ClientPacketLoss;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.net.InetAddress;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Runs a scenario whose directors are also the real servers, and checks {@link Invariant#MACHINES}.
 * It takes the place of {@link InvariantChecker}, whose excuses assume that a director and a server
 * fail separately. Planned work must fail no client. After a failure the cluster gets a fixed time,
 * and must then serve all new clients, by a drained machine only if no other machine can.
 */
public final class MachineInvariant extends AbstractChecker implements SimulationWatcher {
  /** The time in which the directors notice a change, and the VIPs reach their place. */
  private static final long SETTLING_NANOS = 22 * SimulationTime.SECOND;

  /** The time in which the first master is elected. */
  private static final long START_NANOS = 10 * SimulationTime.SECOND;

  /** The time in which a director probes the server of a peer that has disconnected. */
  private static final long PROBE_NANOS = 4 * SimulationTime.SECOND;

  private final RunCoverage coverage;

  /** When each director was last connected to its peer. */
  private final long[] connectedAt = new long[2];

  /** The machine whose {@code drain machine} has succeeded, and has not been undone. */
  private @Nullable SimulatedHost drained;

  /** Creates the checker, and registers it with the world. */
  public MachineInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    world.watch(this);
  }

  /**
   * Lets time pass until the cluster has settled after its last fault.
   *
   * @throws Violation at the first moment at which the invariant does not hold
   */
  public void play() {
    var random = new SplittableRandom(scenario.seed() + 1);
    while (world.now() < scenario.lastChange() + SETTLING_NANOS + SimulationTime.SECOND) {
      world.cluster().runUntil(world.now() + random.nextLong(2 * SimulationTime.SECOND));
      InvariantChecker.recompute(world.hosts().get(random.nextInt(world.hosts().size())), coverage);
      if (isSettled()) {
        coverage.recordApplied(Invariant.MACHINES);
        layout.virtualAddresses().forEach(this::audit);
      }
    }
  }

  private boolean isSettled() {
    return world.now()
        > Math.max(START_NANOS, scenario.lastChange(world.now(), _ -> true) + SETTLING_NANOS);
  }

  private boolean canServe(SimulatedHost host) {
    return host.runs()
        && host.linked()
        && !world.has(Kind.ISOLATION, host)
        && world.network().reachesServer(host, layout.address(host.index()));
  }

  private boolean hasOtherMachine() {
    return world.hosts().stream().anyMatch(host -> host != drained && canServe(host));
  }

  private void audit(InetAddress vip) {
    require(
        world.hosts().stream().noneMatch(this::canServe) || world.clients().areServed(vip),
        "new clients fail, although a machine is healthy");
    require(
        drained == null || !drained.holds(vip) || !hasOtherMachine(),
        "the drained machine " + drained + " keeps the VIP");
    for (SimulatedHost host : world.hosts()) {
      DirectorView view = host.view();
      if (view != null && canServe(host)) {
        for (RealKey paused : view.pausedServers(layout.serviceAt(vip)).keySet()) {
          SimulatedHost machine = world.hosts().get(layout.servers().indexOf(paused.address()));
          require(
              !machine.accepts(vip) || !world.network().reachesServer(host, paused.address()),
              host + " withholds clients from " + machine + ", which accepts them");
        }
      }
    }
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (fault.kind() == Kind.DRAIN && !begins) {
      drained = null;
    }
  }

  @Override
  public void commandCompleted(SimulatedHost host, int number, HandoverCommand.Outcome outcome) {
    if (outcome instanceof HandoverCommand.Drained(var response)
        && response.result() == MoveResult.DONE
        && scenario.any(
            world.now(),
            world.now(),
            f -> f.is(Kind.DRAIN, host.index()) && f.detail() == Fault.MACHINE)) {
      drained = host;
    }
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    var server = connection.server();
    if (server == null || world.now() < START_NANOS) {
      return;
    }
    SimulatedHost machine = world.hosts().get(layout.servers().indexOf(server.address()));
    require(
        machine.accepts(connection.address()) || mayMissBoot(by, machine, connection),
        "the server on " + machine + " drops " + connection + ", because it lacks the VIP");
    require(
        machine != drained
            || connection.openedAt() < world.now()
            || !hasOtherMachine()
            || hadFailure(),
        "the drained machine " + machine + " gets " + connection);
  }

  /**
   * After a boot, the VIP is missing until the daemon has started. A director must keep new clients
   * away from that machine once it has lost its link to it, and has had time for a probe.
   */
  private boolean mayMissBoot(
      SimulatedHost director, SimulatedHost machine, SimulatedClientConnection connection) {
    long lost = connectedAt[director.index()];
    boolean noticed =
        world.now() - lost > PROBE_NANOS
            && !scenario.any(lost, lost + PROBE_NANOS, f -> f.is(Kind.KILL, director.index()));
    return scenario.any(0, world.now(), f -> f.is(Kind.POWER_CUT, machine.index()))
        && (!machine.runs() || hadFailure())
        && (!noticed || connection.openedAt() < world.now() || director == drained);
  }

  @Override
  public void settled(SimulatedHost host) {
    if (host.peers().stream().anyMatch(peer -> peer.summary() != null)) {
      connectedAt[host.index()] = world.now();
    }
  }

  @Override
  public void lost(ClientPacketLoss loss) {
    require(
        !loss.fatal() || world.now() < START_NANOS || hadFailure(),
        loss.connection() + " fails during planned work");
  }

  /** Returns whether something other than an operator's command has recently happened. */
  private boolean hadFailure() {
    // An established client gives up after 25 s.
    return scenario.any(
        world.now() - SETTLING_NANOS - 5 * SimulationTime.SECOND,
        world.now(),
        fault ->
            fault.kind().restarts() || fault.kind().cutsOff() || fault.kind() == Kind.SERVER_DIES);
  }

  private static void require(boolean holds, String violation) {
    if (!holds) {
      throw new Violation(Invariant.MACHINES, violation);
    }
  }
}

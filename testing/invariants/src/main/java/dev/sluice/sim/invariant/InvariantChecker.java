package dev.sluice.sim.invariant;

import dev.sluice.director.port.DirectorEffect;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.ClientPacketLoss;
import dev.sluice.sim.world.SimulatedWorld;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/**
 * Runs one simulated cluster through its scenario, and checks all {@linkplain Invariant invariants}
 * meanwhile.
 *
 * <p>The constructor registers the checkers as watchers of the world. {@link #play} then advances
 * the simulated clock in random steps, audits the directors between the steps, and returns when the
 * cluster has recovered from its last fault. {@code Simulator} creates one instance per run, and
 * everything happens on the caller's thread.
 */
public final class InvariantChecker {
  /** The time that a cluster has to recover from its last fault. */
  private static final long RECOVERY_NANOS = 45 * SimulationTime.SECOND;

  private final SimulatedWorld world;
  private final RunCoverage coverage;
  private final TruthInvariant truth;
  private final ServerInvariant servers;
  private final RecoveryInvariant recovery;
  private final DriftInvariant drift;
  private final ImpairmentInvariant impairments;
  private final ChangeInvariant shared;
  private final SplittableRandom random;

  /**
   * Creates the checkers, and registers them with the world.
   *
   * @param excused receives each failed client that has an excuse
   */
  public InvariantChecker(
      SimulatedWorld world, RunCoverage coverage, BiConsumer<ClientPacketLoss, Excuse> excused) {
    this.world = world;
    this.coverage = coverage;
    this.random = new SplittableRandom(world.scenario().seed() + 1);
    var commands = new HandoverCommandLog(world, coverage);
    var delivery = new DeliveryInvariant(world, coverage);
    var handicaps = new HandicapOracle(world, delivery);
    var abilities = new CapabilityOracle(world, handicaps);
    world.watch(abilities);
    this.truth = new TruthInvariant(world, handicaps, coverage);
    this.recovery = new RecoveryInvariant(world, commands);
    world.watch(commands);
    world.watch(new ShortfallInvariant(world, commands));
    world.watch(recovery);

    var serverCommands = new ServerCommandLog(world);
    world.watch(serverCommands);
    this.servers = new ServerInvariant(world, handicaps, abilities, serverCommands, coverage);
    world.watch(servers);
    if (world.layout().usesVrrp()) {
      world.watch(new RecheckInvariant(world, serverCommands, coverage));
    } else {
      world.watch(new DirectorDrainInvariant(world, commands, coverage));
    }
    var drains = new DrainInvariant(world, coverage);
    var placement = new PlacementExcuses(world, handicaps, abilities, commands, delivery);
    world.watch(
        new ClientInvariant(
            world, handicaps, abilities, commands, placement, serverCommands, coverage, excused));
    world.watch(new HandoverInvariant(world, commands, placement, coverage));
    var quorums = new QuorumInvariant(world, coverage, delivery);
    world.watch(quorums);
    this.impairments = new ImpairmentInvariant(world, delivery, coverage);
    world.watch(impairments);
    this.shared = new ChangeInvariant(world, coverage);
    world.watch(shared);
    var kubernetes = new KubernetesInvariant(world, coverage);
    world.watch(kubernetes);
    var revisions = new RevisionInvariant(world, coverage);
    world.watch(revisions);
    world.watch(
        new ReadinessInvariant(world, commands, quorums, shared, kubernetes, revisions, coverage));
    this.drift = new DriftInvariant(world, coverage);
    world.watch(drift);
    world.watch(new SenderInvariant(world, coverage));
    world.watch(new RestartInvariant(world, coverage));
    world.watch(drains);
    if (world.layout().has(ClusterLayout.Option.REDISPATCH)) {
      world.watch(new RedispatchInvariant(world, handicaps, coverage));
    }
    if (SiteInvariant.appliesTo(world.layout())) {
      world.watch(new SiteInvariant(world, commands, coverage));
    }
    world.watch(new ProviderInvariant(world, coverage));
    world.watch(delivery);
  }

  /**
   * Lets time pass until the cluster has recovered from its last fault.
   *
   * @throws Violation at the first moment at which an invariant does not hold
   */
  public void play() {
    coverage.recordApplied(Invariant.NO_CRASH);
    coverage.recordApplied(Invariant.JUDGE);
    coverage.recordApplied(Invariant.ASSERTIONS);
    long lastFault = world.scenario().lastChange();
    while (true) {
      world.cluster().runUntil(world.now() + random.nextLong(2 * SimulationTime.SECOND));
      servers.audit();
      impairments.audit();
      if (random.nextInt(4) == 0) {
        recompute(world.hosts().get(random.nextInt(world.hosts().size())), coverage);
        audit();
      }
      if (world.now() > lastFault + world.scenario().checksNanos()) {
        String problem = recovery.findProblem();
        Invariant broken = problem == null ? Invariant.DRIFT : Invariant.RECOVERY;
        problem = problem == null ? drift.findWrongReport() : problem;
        if (problem == null) {
          broken = Invariant.CHANGES;
          problem = shared.findDivergence();
        }
        if (problem == null) {
          break;
        }
        if (world.now()
            > lastFault
                + RECOVERY_NANOS
                + world.provider().deniedNanos()
                + impairments.backoffNanos()) {
          throw new Violation(broken, problem);
        }
      }
    }
    coverage.recordApplied(Invariant.RECOVERY);
    audit();
    world.clients().sendOnAll();
  }

  private void audit() {
    if (recovery.nanosSinceLastMove() > SimulationTime.SECOND) {
      truth.audit();
    }
  }

  static void recompute(SimulatedHost host, RunCoverage coverage) {
    List<DirectorEffect> changes = host.recompute();
    coverage.recordApplied(Invariant.DERIVED_STATE);
    if (!changes.isEmpty()) {
      throw new Violation(
          Invariant.DERIVED_STATE, "computed anew, " + host + " wants " + changes.getFirst());
    }
  }
}

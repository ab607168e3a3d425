package dev.sluice.sim.invariant;

import dev.sluice.director.port.Effect;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/** Plays a world to its end under all invariants. */
public final class Judge {
  /** The time that a cluster has to recover from its last fault. */
  private static final long RECOVERY_NANOS = 45 * Time.SECOND;

  private final World world;
  private final Findings findings;
  private final TruthInvariant truth;
  private final ServerInvariant servers;
  private final RecoveryInvariant recovery;
  private final DriftInvariant drift;
  private final ChangeInvariant shared;
  private final SplittableRandom random;

  /**
   * Begins to watch a world.
   *
   * @param excused sees each failed client that is no violation
   */
  public Judge(World world, Findings findings, BiConsumer<Loss, Excuse> excused) {
    this.world = world;
    this.findings = findings;
    this.random = new SplittableRandom(world.story().seed() + 1);
    var orders = new Orders(world, findings);
    var delivery = new DeliveryInvariant(world, findings);
    var handicaps = new Handicaps(world, delivery);
    var abilities = new Abilities(world, handicaps);
    world.watch(abilities);
    this.truth = new TruthInvariant(world, handicaps, findings);
    this.recovery = new RecoveryInvariant(world, orders);
    world.watch(orders);
    world.watch(new ShortfallInvariant(world, orders));
    world.watch(recovery);

    var serverOrders = new ServerOrders(world);
    world.watch(serverOrders);
    this.servers = new ServerInvariant(world, handicaps, abilities, serverOrders, findings);
    world.watch(servers);
    if (world.layout().usesVrrp()) {
      world.watch(new RecheckInvariant(world, serverOrders, findings));
    } else {
      world.watch(new DirectorDrainInvariant(world, orders, findings));
    }
    var drains = new DrainInvariant(world, findings);
    var placement = new Placement(world, handicaps, abilities, orders, delivery);
    world.watch(
        new ClientInvariant(
            world, handicaps, abilities, orders, placement, serverOrders, findings, excused));
    world.watch(new HandoverInvariant(world, orders, placement, findings));
    var quorums = new QuorumInvariant(world, findings, delivery);
    world.watch(quorums);
    this.shared = new ChangeInvariant(world, findings);
    world.watch(shared);
    var kubernetes = new KubernetesInvariant(world, findings);
    world.watch(kubernetes);
    var revisions = new RevisionInvariant(world, findings);
    world.watch(revisions);
    world.watch(
        new ReadinessInvariant(world, orders, quorums, shared, kubernetes, revisions, findings));
    this.drift = new DriftInvariant(world, findings);
    world.watch(drift);
    world.watch(new SenderInvariant(world, findings));
    world.watch(drains);
    if (world.layout().has(Layout.Option.REDISPATCH)) {
      world.watch(new RedispatchInvariant(world, handicaps, findings));
    }
    if (SiteInvariant.judges(world.layout())) {
      world.watch(new SiteInvariant(world, findings));
    }
    world.watch(new ProviderInvariant(world, findings));
    world.watch(delivery);
  }

  /**
   * Lets time pass until the cluster has recovered from its last fault.
   *
   * @throws Violation at the first moment at which an invariant does not hold
   */
  public void play() {
    findings.apply(Invariant.NO_CRASH);
    findings.apply(Invariant.JUDGE);
    long lastFault = world.story().lastChange();
    while (true) {
      world.cluster().runUntil(world.now() + random.nextLong(2 * Time.SECOND));
      servers.audit();
      if (random.nextInt(4) == 0) {
        recompute(world.machines().get(random.nextInt(world.machines().size())));
        audit();
      }
      if (world.now() > lastFault + world.story().checksNanos()) {
        String unrest = recovery.unrest();
        Invariant broken = unrest == null ? Invariant.DRIFT : Invariant.RECOVERY;
        unrest = unrest == null ? drift.unrest() : unrest;
        if (unrest == null) {
          broken = Invariant.CHANGES;
          unrest = shared.unrest();
        }
        if (unrest == null) {
          break;
        }
        if (world.now() > lastFault + RECOVERY_NANOS + world.provider().deniedNanos()) {
          throw new Violation(broken, unrest);
        }
      }
    }
    findings.apply(Invariant.RECOVERY);
    audit();
    world.clients().speakAll();
  }

  private void audit() {
    if (recovery.calmNanos() > Time.SECOND) {
      truth.audit();
    }
  }

  private void recompute(Machine machine) {
    List<Effect> changes = machine.recompute();
    findings.apply(Invariant.DERIVED_STATE);
    if (!changes.isEmpty()) {
      throw new Violation(
          Invariant.DERIVED_STATE, "computed anew, " + machine + " wants " + changes.getFirst());
    }
  }
}

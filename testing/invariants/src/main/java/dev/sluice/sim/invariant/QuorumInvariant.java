package dev.sluice.sim.invariant;

import dev.sluice.director.election.QuorumTracking;
import dev.sluice.director.handover.Handover;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Judges the moves of {@code track_quorum}. That a master without servers does give way is a part
 * of {@link Invariant#RECOVERY}.
 */
final class QuorumInvariant extends Witness implements Watcher {
  /** Longer than any check, round of checks and report take together. */
  private static final long MEMORY = 20 * Time.SECOND;

  private final Findings findings;
  private final DeliveryInvariant delivery;

  /** When each daemon last gave way for a quorum. */
  private final Map<Integer, Long> gaveWay = new HashMap<>();

  QuorumInvariant(World world, Findings findings, DeliveryInvariant delivery) {
    super(world);
    this.delivery = delivery;
    this.findings = findings;
  }

  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Restored) {
      gaveWay.remove(machine.index());
    }
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    if (!(effect instanceof Effect.MoveInstances it)
        || it.move() != Effect.MoveInstances.Move.GIVE_WAY
        || delivery.mayGiveWay(machine)
        || lately(fault -> fault.director() == machine.index() && breaksPlane(fault))
        || wonSplitWithOlderFile(machine)
        || hasMissedRollout(machine)) {
      return;
    }
    findings.reach(Findings.Landmark.GAVE_WAY_FOR_QUORUM);
    findings.apply(Invariant.QUORUM);
    gaveWay.put(machine.index(), world.now());
    if (!layout.has(Layout.Option.TRACK_QUORUM)
        || !lately(fault -> stalls(fault) || seesLess(fault, machine))) {
      throw new Violation(Invariant.QUORUM, machine + " gives way, and sees what its peers see");
    }
  }

  /** A director takes an address from a living master. */
  void preempts(Machine machine, Machine master) {
    if (!layout.has(Layout.Option.TRACK_QUORUM) || lately(QuorumInvariant::stalls)) {
      return;
    }
    long now = world.now();
    findings.apply(Invariant.QUORUM);
    Long left = gaveWay.get(machine.index());
    if (left != null && now - left < QuorumTracking.HOLD_NANOS - story.checksNanos()) {
      throw new Violation(
          Invariant.QUORUM, machine + " preempts, although it gave way at " + Time.text(left));
    }
    boolean blind =
        story.throughout(
            story.uncheckedSince(machine.index(), now) - Time.SECOND,
            now,
            fault -> fault.is(Kind.BLIND, machine.index()) && fault.detail() == Fault.ALL_SERVERS);
    Predicate<Fault> doubt =
        fault ->
            fault.kind() == Kind.SERVER_DIES
                || seesLess(fault, master)
                || (fault.kind().restarts() && fault.director() == master.index());
    if (blind && now > story.checksNanos() + Story.STARTED && !lately(doubt)) {
      throw new Violation(
          Invariant.QUORUM, machine + " preempts " + master + ", and reaches none of its servers");
    }
  }

  /** It may have caught up while it prepared to give way. */
  private boolean hasMissedRollout(Machine machine) {
    return story.any(
        world.now() - Handover.PEER_NANOS,
        world.now(),
        fault -> fault.is(Kind.LEFT_OUT, machine.index()));
  }

  private boolean wonSplitWithOlderFile(Machine machine) {
    int director = machine.index();
    return !story.throughout(
            world.now() - MEMORY, world.now(), fault -> fault.is(Kind.SERVICE_ADDED, director))
        && lately(added ->
            added.kind() == Kind.SERVICE_ADDED
                && added.director() != director
                && lately(fault -> Contact.separates(fault, director, added.director())));
  }

  private boolean lately(Predicate<Fault> which) {
    return story.any(world.now() - MEMORY, world.now(), which);
  }

  private static boolean seesLess(Fault fault, Machine machine) {
    return fault.director() == machine.index()
        && (fault.kind() == Kind.BLIND
            || fault.kind() == Kind.SERVER_REMOVED
            || fault.kind().cutsOff());
  }

  private static boolean breaksPlane(Fault fault) {
    return fault.kind() == Kind.HOOKS_REFUSED
        || fault.kind() == Kind.TABLES_REFUSED
        || fault.kind() == Kind.PLANE_REFUSED
        || fault.kind() == Kind.FORWARDING_OFF
        || fault.kind() == Kind.BLOCK_REMOVED;
  }

  private static boolean stalls(Fault fault) {
    return fault.kind() == Kind.FREEZE || fault.kind() == Kind.SLOW_DIRECTOR;
  }
}

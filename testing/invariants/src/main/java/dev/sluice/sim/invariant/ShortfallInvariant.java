package dev.sluice.sim.invariant;

import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no connection moves from a healthy director to one whose connection sync lags or
 * whose table has no capacity for copies, unless the move is forced. A violation counts as {@link
 * Invariant#HANDOVER} during a command, and otherwise as {@link Invariant#READINESS}. {@link
 * InvariantChecker} creates one instance per run, which is used only on the simulation's thread.
 */
final class ShortfallInvariant extends AbstractChecker implements SimulationWatcher {
  /**
   * The time to notice the problem: a new connection has to arrive, and a slow sync round has to
   * end.
   */
  private static final long NOTICE = 8 * SimulationTime.SECOND;

  private final HandoverCommandLog commands;

  ShortfallInvariant(SimulatedWorld world, HandoverCommandLog commands) {
    super(world);
    this.commands = commands;
  }

  @Override
  public void moved(SimulatedClientConnection connection, @Nullable SimulatedHost from) {
    SimulatedHost to = connection.via();
    if (from == null || to == null) {
      return;
    }
    long now = world.now();
    if (scenario.throughout(
            now - NOTICE,
            now,
            fault -> fault.is(Kind.SYNC_SLOW, to.index()) || fault.is(Kind.NO_ROOM, to.index()))
        && !scenario.any(0, now, fault -> mayCompel(fault, to))) {
      throw new Violation(
          commands.planned() == null ? Invariant.READINESS : Invariant.HANDOVER,
          to + " gets " + connection + " from " + from + ", although it is not in sync");
    }
  }

  private static boolean mayCompel(Fault fault, SimulatedHost to) {
    return switch (fault.kind()) {
      case SWITCHOVER, DRAIN, DRAIN_SITE -> fault.detail() == Fault.FORCED;
      case POWER_CUT, STOP -> fault.director() != to.index();
      case SYNC_SLOW, NO_ROOM, PRIORITY_RAISED, RELOAD -> false;
      default -> true;
    };
  }
}

package dev.sluice.sim.invariant;

import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import org.jspecify.annotations.Nullable;

/**
 * No connection leaves a healthy director, unless by force, for one that lags or has no room for
 * copies.
 */
final class ShortfallInvariant extends Witness implements Watcher {
  /** A connection has to come, and a slow round to end. */
  private static final long NOTICE = 8 * Time.SECOND;

  private final Orders orders;

  ShortfallInvariant(World world, Orders orders) {
    super(world);
    this.orders = orders;
  }

  @Override
  public void moved(Connection connection, @Nullable Machine from) {
    Machine to = connection.via();
    if (from == null || to == null) {
      return;
    }
    long now = world.now();
    if (story.throughout(
            now - NOTICE,
            now,
            fault -> fault.is(Kind.SYNC_SLOW, to.index()) || fault.is(Kind.NO_ROOM, to.index()))
        && !story.any(0, now, fault -> mayCompel(fault, to))) {
      throw new Violation(
          orders.planned() == null ? Invariant.READINESS : Invariant.HANDOVER,
          to + " gets " + connection + " from " + from + ", although it is not in sync");
    }
  }

  private static boolean mayCompel(Fault fault, Machine to) {
    return switch (fault.kind()) {
      case SWITCHOVER, DRAIN, DRAIN_SITE -> fault.detail() == Fault.FORCED;
      case POWER_CUT, STOP -> fault.director() != to.index();
      case SYNC_SLOW, NO_ROOM, PRIORITY_RAISED, RELOAD -> false;
      default -> true;
    };
  }
}

package dev.sluice.plane.xdp.transfer;

import dev.sluice.plane.xdp.layout.Layout;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;

/**
 * Schedules slots (<em>ways</em>) of the connection table to be read again within a given time.
 * {@link ConnectionChangeTracker} uses it to watch busy connections, whose packets the BPF programs
 * do not flag.
 *
 * <p>There are six timer wheels, each with half the period of the one before. A wheel is a bit set
 * of ways with a hand that passes over all ways once in its period, so that visits are spread
 * evenly and do not come in bursts. The class is not thread-safe.
 */
final class ConnectionRescanSchedule {
  private static final int WHEEL_COUNT = 6;

  private final int maxPeriodJiffies;
  private final BitSet[] wheels = new BitSet[WHEEL_COUNT];

  /** The position of each wheel's hand, as a fraction of a rotation from 0 to 1. */
  private final double[] handPositions = new double[WHEEL_COUNT];

  /**
   * Creates an empty schedule.
   *
   * @param maxPeriodJiffies the period of the slowest wheel
   */
  ConnectionRescanSchedule(int maxPeriodJiffies) {
    this.maxPeriodJiffies = maxPeriodJiffies;
    Arrays.setAll(wheels, _ -> new BitSet());
  }

  /**
   * Schedules one visit of the way within the given time, or on the fastest wheel if no wheel is
   * fast enough.
   */
  void add(int way, int withinJiffies) {
    int wheel = 0;
    while (wheel < WHEEL_COUNT - 1 && maxPeriodJiffies >> wheel > withinJiffies) {
      wheel++;
    }
    wheels[wheel].set(way);
  }

  /** Returns whether some way is on a wheel whose period is shorter than the given time. */
  boolean isDueWithin(int jiffies) {
    for (int wheel = WHEEL_COUNT - 1; wheel >= 0 && maxPeriodJiffies >> wheel < jiffies; wheel--) {
      if (!wheels[wheel].isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Advances the hands, and visits and unschedules the ways that they pass.
   *
   * @param elapsed the jiffies since the last call
   * @param minRotation the minimum fraction of a rotation by which each hand advances
   */
  void advance(int elapsed, double minRotation, IntConsumer visitor) {
    for (int wheel = 0; wheel < WHEEL_COUNT; wheel++) {
      if (wheels[wheel].isEmpty()) {
        continue;
      }
      double step =
          Math.min(1, Math.max(minRotation, (double) elapsed / (maxPeriodJiffies >> wheel)));
      double to = handPositions[wheel] + step;
      visit(wheels[wheel], handPositions[wheel], Math.min(1, to), visitor);
      if (to > 1) {
        visit(wheels[wheel], 0, to - 1, visitor);
      }
      handPositions[wheel] = to % 1;
    }
  }

  /**
   * Visits the ways between two hand positions. A hand passes the same fraction of every block of
   * the table, so the visits are even however much of the table is in use.
   */
  private static void visit(BitSet ways, double from, double to, IntConsumer visitor) {
    int first = (int) (from * Layout.BLOCK_WAYS);
    int end = (int) (to * Layout.BLOCK_WAYS);
    for (int way = ways.nextSetBit(first); way >= 0; ) {
      int offsetInBlock = way % Layout.BLOCK_WAYS;
      if (offsetInBlock >= first && offsetInBlock < end) {
        ways.clear(way);
        visitor.accept(way);
        way = ways.nextSetBit(way + 1);
      } else {
        way =
            ways.nextSetBit(
                way - offsetInBlock + first + (offsetInBlock < first ? 0 : Layout.BLOCK_WAYS));
      }
    }
  }
}

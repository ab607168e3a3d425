package dev.sluice.plane.xdp.transfer;

import dev.sluice.plane.xdp.layout.Layout;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;

/**
 * Ways that are to be read again within some time. There is a wheel for each of a few periods,
 * whose hand goes evenly through the table, so that visits come in no bursts.
 */
final class Revisits {
  private static final int WHEELS = 6;

  private final int longest;
  private final BitSet[] wheels = new BitSet[WHEELS];

  /** From 0 to 1. */
  private final double[] hands = new double[WHEELS];

  /**
   * {@code longest}: the first wheel's period, in jiffies; each other one has half of the one
   * before.
   */
  Revisits(int longest) {
    this.longest = longest;
    Arrays.setAll(wheels, _ -> new BitSet());
  }

  /** Asks for one visit within so many jiffies, or as soon as a wheel can. */
  void add(int way, int within) {
    int wheel = 0;
    while (wheel < WHEELS - 1 && longest >> wheel > within) {
      wheel++;
    }
    wheels[wheel].set(way);
  }

  /** Whether some way cannot wait for so many jiffies. */
  boolean isDueWithin(int jiffies) {
    for (int wheel = WHEELS - 1; wheel >= 0 && longest >> wheel < jiffies; wheel--) {
      if (!wheels[wheel].isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Visits the ways that are due.
   *
   * @param elapsed jiffies since the last call
   * @param least the part of a turn that each hand makes in any case
   */
  void advance(int elapsed, double least, IntConsumer visitor) {
    for (int wheel = 0; wheel < WHEELS; wheel++) {
      if (wheels[wheel].isEmpty()) {
        continue;
      }
      double step = Math.min(1, Math.max(least, (double) elapsed / (longest >> wheel)));
      double to = hands[wheel] + step;
      visit(wheels[wheel], hands[wheel], Math.min(1, to), visitor);
      if (to > 1) {
        visit(wheels[wheel], 0, to - 1, visitor);
      }
      hands[wheel] = to % 1;
    }
  }

  /**
   * A hand passes the same part of each block, so it does not matter how much of the table is in
   * use.
   */
  private static void visit(BitSet ways, double from, double to, IntConsumer visitor) {
    int first = (int) (from * Layout.BLOCK_WAYS);
    int end = (int) (to * Layout.BLOCK_WAYS);
    for (int way = ways.nextSetBit(first); way >= 0; ) {
      int within = way % Layout.BLOCK_WAYS;
      if (within >= first && within < end) {
        ways.clear(way);
        visitor.accept(way);
        way = ways.nextSetBit(way + 1);
      } else {
        way = ways.nextSetBit(way - within + first + (within < first ? 0 : Layout.BLOCK_WAYS));
      }
    }
  }
}

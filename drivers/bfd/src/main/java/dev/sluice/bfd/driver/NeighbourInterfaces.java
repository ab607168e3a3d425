package dev.sluice.bfd.driver;

import java.util.Set;

/** The interfaces by which a neighbour may speak, as the kernel's tables had them at one moment. */
final class NeighbourInterfaces {
  private static final long SECOND = 1_000_000_000L;

  /** A neighbour that is on none of our links may be moved to one. */
  private static final long ANY_NANOS = 60 * SECOND;

  private static final int NONE = -1;

  private final int[] interfaces;
  private final long foundNanos;

  /**
   * The result of a look at the kernel's tables.
   *
   * @param interfaces empty: any
   */
  NeighbourInterfaces(Set<Integer> interfaces, long foundNanos) {
    this.interfaces = interfaces.stream().mapToInt(Integer::intValue).toArray();
    this.foundNanos = foundNanos;
  }

  /** Nothing is known yet. */
  static NeighbourInterfaces unknown(long now) {
    return new NeighbourInterfaces(Set.of(NONE), now - ANY_NANOS);
  }

  boolean mayBe(int ifindex) {
    for (int each : interfaces) {
      if (each == ifindex) {
        return true;
      }
    }
    return interfaces.length == 0;
  }

  /**
   * Whether to look again because of a packet by this interface. A sender that makes us look again
   * and again gets the old answer.
   */
  boolean old(int ifindex, long now) {
    return interfaces.length == 0
        ? now - foundNanos >= ANY_NANOS
        : !mayBe(ifindex) && now - foundNanos >= SECOND;
  }
}

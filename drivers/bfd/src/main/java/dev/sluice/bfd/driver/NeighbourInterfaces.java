package dev.sluice.bfd.driver;

import java.util.Set;

/**
 * The cached, immutable set of interfaces on which packets from a single-hop neighbor are accepted.
 * It applies to sessions that are not bound to an interface. {@link BfdSocketManager} builds it
 * from the kernel's addresses and routes, and replaces it when it is stale.
 */
final class NeighbourInterfaces {
  private static final long SECOND = 1_000_000_000L;

  /**
   * How long the result "any interface" is cached. It expires because the neighbor may move onto
   * one of our links.
   */
  private static final long ANY_NANOS = 60 * SECOND;

  private static final int NONE = -1;

  private final int[] interfaces;
  private final long foundNanos;

  /**
   * Stores the result of a lookup.
   *
   * @param interfaces the interface indexes, or empty to accept any interface
   */
  NeighbourInterfaces(Set<Integer> interfaces, long foundNanos) {
    this.interfaces = interfaces.stream().mapToInt(Integer::intValue).toArray();
    this.foundNanos = foundNanos;
  }

  /** Returns an entry that accepts no interface and is already stale. */
  static NeighbourInterfaces unknown(long now) {
    return new NeighbourInterfaces(Set.of(NONE), now - ANY_NANOS);
  }

  boolean accepts(int ifindex) {
    for (int each : interfaces) {
      if (each == ifindex) {
        return true;
      }
    }
    return interfaces.length == 0;
  }

  /**
   * Returns whether a packet on this interface should trigger a new lookup. Unexpected packets
   * trigger at most one lookup a second.
   */
  boolean isStale(int ifindex, long now) {
    return interfaces.length == 0
        ? now - foundNanos >= ANY_NANOS
        : !accepts(ifindex) && now - foundNanos >= SECOND;
  }
}

package dev.sluice.sim.plane;

import java.util.HashMap;
import java.util.Map;

/**
 * Gives unknown TCP connections a grace period in the simulated data plane, like {@code
 * datapath/sync/sync_wait.h} of the eBPF plane.
 *
 * <p>After a failover, a client's segment can arrive before connection sync has delivered its
 * entry. For one second after the first such segment, {@link MemoryPlaneForwarder} therefore drops
 * the flow's segments instead of resetting the client.
 */
final class UnknownFlowTracker {
  private static final long WAIT_NANOS = 2 * MemoryConnectionEntry.SETTLE_NANOS;

  private final Map<MemoryFlowKey, Long> waitsUntil = new HashMap<>();

  /**
   * Starts the flow's grace period at its first segment. Returns whether the period is still
   * running, so that the segment is dropped.
   */
  boolean isInGracePeriod(MemoryFlowKey flow, long now) {
    return now < waitsUntil.computeIfAbsent(flow, _ -> now + WAIT_NANOS);
  }

  /**
   * Ends the grace period of a connection that the plane itself has ended, since no peer is going
   * to send it.
   */
  void onEnded(MemoryFlowKey flow, long now) {
    waitsUntil.put(flow, now);
  }
}

package dev.sluice.plane.xdp.connection;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;

/**
 * Detects whether the main connection table has had to evict entries within the last minute.
 *
 * <p>The table's fill level does not show that. The table is set-associative, like a CPU cache: a
 * connection's hash allows it only a few slots, which may all be taken while others are free. The
 * BPF programs therefore store a timestamp whenever a new entry finds no free slot, and this class
 * polls the timestamp. {@code XdpPlane} calls {@link #tick} on the thread that owns the plane;
 * {@link #wasRecentlyFull} may be called from any thread.
 */
public final class EvictionMonitor {
  /**
   * How long an eviction is reported: one minute. A full table evicts only when a new connection
   * arrives, so a second without an eviction does not show that it has free slots again.
   */
  private static final int RETENTION_TICKS = 60;

  private final MemorySegment config;
  private int lastFullJiffies;
  private volatile int ticksLeft;

  public EvictionMonitor(PlaneMaps maps) {
    config = maps.config;
    lastFullJiffies = SharedMemory.getInt(config, Layout.Config.TABLE_FULL_AT);
  }

  /** Polls the timestamp of the last eviction. Called once per second. */
  public void tick() {
    int previous = lastFullJiffies;
    lastFullJiffies = SharedMemory.getInt(config, Layout.Config.TABLE_FULL_AT);
    ticksLeft = lastFullJiffies == previous ? Math.max(0, ticksLeft - 1) : RETENTION_TICKS;
  }

  public boolean wasRecentlyFull() {
    return ticksLeft > 0;
  }
}

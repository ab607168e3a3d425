package dev.sluice.plane.xdp.connection;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;

/**
 * Whether entries of the main connection table had to give way lately. The programs note when one
 * found no free place; how full the table is does not tell, as an entry can lie in few places only.
 */
public final class EvictionWatch {
  /** A minute of sweeps: a table stays full for a while, but not every second brings a newcomer. */
  private static final int REMEMBERED = 60;

  private final MemorySegment config;
  private int fullAt;
  private volatile int sweepsLeft;

  public EvictionWatch(PlaneMaps maps) {
    config = maps.config;
    fullAt = SharedMemory.getInt(config, Layout.Config.TABLE_FULL_AT);
  }

  /** Once a second. */
  public void tick() {
    int before = fullAt;
    fullAt = SharedMemory.getInt(config, Layout.Config.TABLE_FULL_AT);
    sweepsLeft = fullAt == before ? Math.max(0, sweepsLeft - 1) : REMEMBERED;
  }

  public boolean lately() {
    return sweepsLeft > 0;
  }
}

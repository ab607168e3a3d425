package dev.sluice.plane.xdp.connection;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.MemorySegment;

/**
 * Tracks IPv6 clients whose connections have the same key, which happens once in some hundred
 * million connections. The programs notice when the second one opens, and from then on compare
 * addresses for every packet. This class ends that when no two are left.
 */
public final class KeyCollisions {
  /**
   * Sweeps, one a second, without a new collision before the table is searched: longer than a
   * connection is half open, when it is not in the main table.
   */
  private static final int QUIET = 120;

  private final MemorySegment config;
  private final ConnectionTable main;
  private int before;
  private int quiet;

  public KeyCollisions(MemorySegment config, ConnectionTable main) {
    this.config = config;
    this.main = main;
  }

  /** After a sweep. */
  public void tick() {
    int now = SharedMemory.getInt(config, Layout.Config.KEY_COLLISIONS);
    quiet = now == before ? quiet + 1 : 0;
    before = now;
    if (now != 0 && quiet >= QUIET) {
      quiet = 0;
      if (!main.hasCollisions()) {
        // Fails if there was a new one.
        boolean _ = SharedMemory.swapInt(config, Layout.Config.KEY_COLLISIONS, now, 0);
      }
    }
  }
}

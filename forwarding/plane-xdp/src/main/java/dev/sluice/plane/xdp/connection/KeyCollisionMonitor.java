package dev.sluice.plane.xdp.connection;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.MemorySegment;

/**
 * Turns off the full comparison of IPv6 client addresses in the BPF programs once no two
 * connections have the same key.
 *
 * <p>The key of an IPv6 connection has only a hash of the client's address, so two clients get the
 * same key once in some hundred million connections. The BPF programs notice that when the second
 * connection opens, and increment a counter. While the counter is not 0, they compare the full
 * address for every packet. This class resets the counter when a scan of the table finds no
 * duplicate keys. It runs on the sweep thread, as part of the <em>sweep</em>, the periodic pass
 * that expires connection entries.
 */
public final class KeyCollisionMonitor {
  /**
   * The number of sweeps, one per second, without a new collision before the table is scanned. That
   * is longer than a connection can be half open, during which time it is not in the main table.
   */
  private static final int QUIET_SWEEPS = 120;

  private final MemorySegment config;
  private final ConnectionTable mainTable;
  private int lastCollisionCount;
  private int quietSweeps;

  public KeyCollisionMonitor(MemorySegment config, ConnectionTable mainTable) {
    this.config = config;
    this.mainTable = mainTable;
  }

  /**
   * Reads the collision counter, and resets it if the collisions are gone. Called after each sweep.
   */
  public void tick() {
    int collisionCount = SharedMemory.getInt(config, Layout.Config.KEY_COLLISIONS);
    quietSweeps = collisionCount == lastCollisionCount ? quietSweeps + 1 : 0;
    lastCollisionCount = collisionCount;
    if (collisionCount != 0 && quietSweeps >= QUIET_SWEEPS) {
      quietSweeps = 0;
      if (!mainTable.hasCollisions()) {
        // The reset fails if a new collision has occurred meanwhile.
        boolean _ =
            SharedMemory.compareAndSetInt(config, Layout.Config.KEY_COLLISIONS, collisionCount, 0);
      }
    }
  }
}

package dev.sluice.plane.xdp.transfer;

import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncedConnection;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a peer's later copy of a connection from appearing older than its earlier one.
 *
 * <p>The transit time of a copy is an estimate, which can be 200 ms too low just after a link has
 * connected. The end of a short connection then appears older than its beginning. During a handover
 * the data plane would take it for the end of the client's previous connection, and keep the entry
 * established (migrate_is_just_opened() in datapath/sync/migrate.h). The order on the link has no
 * such error, so it decides.
 *
 * <p>The class remembers only new connections, in a small table in which they overwrite each other.
 * It belongs to the thread of its {@link ConnectionImporter}.
 */
final class CopyOrderKeeper {
  private static final int SLOT_BITS = 13;

  private final int maxErrorJiffies;
  private long[] keys = new long[0];
  private int[] times = new int[0];

  /** Each link has its own object for a server, so the object also identifies the link. */
  private SyncedConnection.@Nullable Server[] servers = new SyncedConnection.Server[0];

  CopyOrderKeeper(int jiffiesPerSecond) {
    maxErrorJiffies = jiffiesPerSecond;
  }

  /** Returns the time of the copy's last packet, in jiffies, given the estimated time. */
  @SuppressWarnings("ReferenceEquality")
  int timeOf(SyncedConnection copy, long key, int estimated) {
    int slot = (int) ((key * 0x9e3779b97f4a7c15L) >>> (Long.SIZE - SLOT_BITS));
    boolean known = keys.length > 0 && keys[slot] == key && servers[slot] == copy.server();
    int error = known ? times[slot] - estimated : 0;
    int time = error > 0 && error <= maxErrorJiffies ? times[slot] : estimated;
    if (copy.state() == ConnectionState.ESTABLISHED_NEW) {
      if (keys.length == 0) {
        keys = new long[1 << SLOT_BITS];
        times = new int[keys.length];
        servers = new SyncedConnection.Server[keys.length];
      }
      keys[slot] = key;
      times[slot] = time;
      servers[slot] = copy.server();
    }
    return time;
  }
}

package dev.sluice.report.source;

import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.sync.SyncSnapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives reports read access to connection sync, which copies connections between the directors. The
 * daemon's {@code ConnectionSyncService} implements it.
 */
public interface SyncStateSource {
  /** Returns the current state of connection sync, or null if it is off. */
  @Nullable SyncSnapshot snapshot();

  /**
   * Returns the servers that connections of other directors go to, but that are not configured
   * here. Call it on the core thread.
   */
  List<Server> missing();
}

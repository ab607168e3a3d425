package dev.sluice.report.source;

import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.sync.SyncSnapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The sharing of connections, for reports. */
public interface SyncSource {
  /** How it stands; null: connections are not shared. */
  @Nullable SyncSnapshot snapshot();

  /**
   * Servers that connections of other directors go to and that are not configured here. On the core
   * thread.
   */
  List<Server> missing();
}

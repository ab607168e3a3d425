package dev.sluice.sync;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and writes this director's connections. */
public interface ConnectionAccess {
  /** The store that changes are read from; null: nothing forwards yet, ask again later. */
  @Nullable ConnectionStore store();

  /**
   * Enters connections of another director, on the thread that owns the plane, and waits for it.
   *
   * @return null: nothing forwards yet
   */
  ConnectionStore.@Nullable Entered enter(List<SharedConnection> connections);

  /** Another director no longer uses a server that it had named. */
  default void removed(SharedConnection.Server server) {}

  /** Another director begins to send everything that it has, its servers included. */
  default void afresh() {}
}

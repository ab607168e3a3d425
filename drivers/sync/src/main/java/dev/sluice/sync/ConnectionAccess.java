package dev.sluice.sync;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.Recording;
import dev.sluice.lvs.connection.SharedConnection;
import java.net.InetAddress;
import java.time.Duration;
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

  /** The same for a peer whose servers are compared with ours. */
  default ConnectionStore.@Nullable Entered enter(
      InetAddress peer, List<SharedConnection> connections) {
    return enter(connections);
  }

  /** Enters the half-open connections of records. It should not wait for another thread. */
  default void enterRecords(List<SharedConnection> handshakes) {
    var _ = enter(handshakes);
  }

  /** Whether addresses are changing hands, or resets are held back. Must not block. */
  default boolean awaitsPeers() {
    return false;
  }

  /** Hands it to the plane unless that has it already. Must not block. */
  default void record(Recording recording) {}

  /** See {@link ConnectionStore#keepOrphans}. Must not block. */
  default void keepOrphans(Duration youngest, Duration oldest) {}

  /** When a peer last sent a connection to a server that is missing here; null: none is missing. */
  default @Nullable Long missingServerUsedAt(InetAddress peer) {
    return null;
  }

  /** Another director no longer uses a server that it had named. */
  default void removed(InetAddress peer, SharedConnection.Server server) {}

  /** Another director begins to send everything that it has, its servers included. */
  default void afresh(InetAddress peer) {}
}

package dev.sluice.sync;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.SyncedConnection;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives connection sync read and write access to the connection table of this director's data
 * plane.
 *
 * <p>The daemon implements this interface ({@code PlaneConnectionAccess}). The threads of the sync
 * driver and of the IPVS sync daemon call it concurrently.
 */
public interface ConnectionTableAccess {
  /**
   * Returns the store from which changed connections are read. Returns null if no data plane is
   * loaded yet; the caller should then try again later.
   */
  @Nullable ConnectionStore store();

  /**
   * Inserts connections of another director. The insertion runs on the thread that owns the data
   * plane, and this method waits for it.
   *
   * @return the result, or null if no data plane is loaded yet
   */
  ConnectionStore.@Nullable InsertResult insert(List<SyncedConnection> connections);

  /**
   * Inserts the connections of a peer, and also checks whether their servers are configured here.
   */
  default ConnectionStore.@Nullable InsertResult insert(
      InetAddress peer, List<SyncedConnection> connections, CopyAdmission admission) {
    return insert(connections);
  }

  /**
   * Inserts the half-open connections that peers have reported in sync records. A sync record is
   * the UDP report of one new connection, which a data plane sends by itself. Implementations
   * should not wait for another thread.
   *
   * @param readNanos the {@link System#nanoTime} at which the idle times were right
   */
  default void insertSyncRecords(List<SyncedConnection> handshakes, long readNanos) {
    var _ = insert(handshakes);
  }

  /** Returns whether all services use TCP, the only protocol with sync records. Must not block. */
  default boolean hasOnlyTcp() {
    return false;
  }

  /**
   * Returns whether a handover (a planned move of VIPs) is in progress, or the data plane is
   * delaying its resets of unknown connections until a peer's connections have arrived. Must not
   * block.
   */
  default boolean isAwaitingPeers() {
    return false;
  }

  /**
   * Configures the sync records that the data plane sends, unless the plane already has these
   * settings. Must not block.
   */
  default void configureSyncRecords(PlaneSyncSettings settings) {}

  /**
   * Keeps the half-open connections of a lost peer from expiring, because the peer can no longer
   * report which of them were established; see {@link ConnectionStore#keepOrphans}. Must not block.
   */
  default void keepOrphans(Duration minAge, Duration maxAge) {}

  /**
   * Returns the time at which a peer last sent a connection to a server that is not configured
   * here, or null if no server is missing.
   */
  default @Nullable Long missingServerUsedAt(InetAddress peer) {
    return null;
  }

  /** Called when a peer no longer uses a server that it had sent earlier. */
  default void onServerRemoved(InetAddress peer, SyncedConnection.Server server) {}

  /** Called when a peer starts to send a full snapshot of its connections and their servers. */
  default void onSnapshotStarted(InetAddress peer) {}
}

package dev.sluice.lvs;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.KernelConnectionTable;
import dev.sluice.lvs.connection.LinkSettings;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link DataPlane} that supports connection sync, which copies connections between
 * directors so that they survive a failover. It gives access to the connection table, and keeps the
 * data plane from resetting clients whose connections have not arrived from a peer yet.
 *
 * <p>A data plane has a {@link #connectionStore} or a {@link #kernelTable}, and ignores the
 * settings of the other. Each method says which threads may call it.
 */
public interface ConnectionSyncPlane {
  /**
   * Returns the store through which connection sync reads and inserts connections, or null if this
   * data plane does not support that. The store is valid until the data plane is replaced, for
   * example by a larger one.
   */
  default @Nullable ConnectionStore connectionStore() {
    return null;
  }

  /**
   * Returns the table of the kernel's IPVS, or null while it cannot be used. Any thread may ask.
   */
  default @Nullable KernelConnectionTable kernelTable() {
    return null;
  }

  /**
   * Prepares the {@link #kernelTable}. Call this on the thread that owns the data plane.
   *
   * @param settings null if there is no connection sync
   */
  default void configureLink(@Nullable LinkSettings settings) {}

  /**
   * Configures what the data plane does for connection sync without the daemon, such as sending the
   * peers a sync record (a UDP datagram) for each new connection. Call this on the thread that owns
   * the data plane. A data plane that was adopted from an earlier daemon keeps its previous
   * settings for a few seconds, and then behaves as with {@link PlaneSyncSettings#OFF}.
   */
  default void configureSyncRecords(PlaneSyncSettings settings) {}

  /**
   * Sets whether another director's connections are still on their way here, because its VIPs are
   * moving to this director. While they are, the data plane resets no client for a connection that
   * it does not know yet:
   *
   * <ul>
   *   <li>A segment without a connection entry is dropped, so that its sender retransmits it.
   *   <li>A connection whose server has failed or was removed keeps its entry.
   *   <li>With NAT, a handshake that has been silent for half a second counts as unknown, because
   *       the client may have completed it at the other director.
   * </ul>
   *
   * <p>New clients are served as usual. Any thread may call this method at any time, and it never
   * blocks. A newly opened data plane awaits no connections.
   */
  default void awaitConnections(boolean awaited) {}

  /** Returns what completes when {@link #awaitConnections} has taken effect, or has failed. */
  default CompletableFuture<?> resetHoldApplied() {
    return CompletableFuture.completedFuture(true);
  }

  /**
   * Prepares the data plane to forward without a daemon, and to pass its connections to the next
   * one. Any thread may call this method, and it never blocks.
   */
  default void leave() {}

  /** Called on VRRP's thread when an instance becomes MASTER, before its gratuitous ARP. */
  default void prepareTakeover() {}

  /**
   * Sets a watchdog deadline after which the data plane considers this process frozen or dead. From
   * then on, the data plane keeps the kernel from answering for a VRRP virtual MAC, which another
   * router is taking over. Any thread may call this method. A data plane may forget the deadline,
   * so callers must repeat the call.
   *
   * @param nanos the deadline on the clock of {@link System#nanoTime}, or 0 for none
   * @param holdResets whether the data plane also drops segments without a connection entry after
   *     the deadline, so that they are not reset
   */
  default void virtualMacOverdueAt(long nanos, boolean holdResets) {}
}

package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.codec.SyncMessage;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The environment of the state machines {@link SendingLink} and {@link ReceivingLink}, which copy
 * connections to and from another director: the clocks, the local connections, and callbacks for
 * their results.
 *
 * <p>The sync driver implements it with the real clock ({@code SyncDriverContext}), and the
 * simulator with a simulated one. Each link calls it on the link's own thread.
 */
public interface SyncLinkEnvironment {
  /** Returns the hello with which this director opens a link. */
  SyncMessage.Hello hello();

  /** Returns the reader for the local connection table. */
  ConnectionStoreReader reader();

  /**
   * Returns the summary that this director publishes to its peers, or null if there is none yet.
   */
  @Nullable DirectorSummary summary();

  /**
   * Returns the exchange through which directors send each other their counts of connection
   * attempts, or null if this host has none.
   */
  default @Nullable ConnectionAttemptExchange traffic() {
    return null;
  }

  /** Returns the inbound links from all peers, which know the peers' sites. */
  default List<ReceivingLink> peers() {
    return List.of();
  }

  /** Returns the time of the monotonic clock, in nanoseconds. */
  long nanos();

  /** Returns the lag above which a direction is not in sync. */
  default long lagLimitNanos() {
    return SyncSnapshot.LAG_LIMIT.toNanos();
  }

  /** Returns the time of the wall clock. */
  Instant instant();

  /**
   * Called when a link's stage, its reason or its peer's state has changed. The caller holds no
   * lock.
   */
  void onChange();

  /** Called when only a link's counters or lag have changed. The caller holds no lock. */
  void onProgress();

  /** Receives an event for the log. */
  void onEvent(SyncEvent event);

  /** Called when a peer starts to send a full snapshot of its connections. */
  void onSnapshotStarted(InetAddress peer);

  /** Called when a peer no longer uses a server. */
  void onServerRemoved(InetAddress peer, SyncedConnection.Server server);

  /**
   * Returns when a peer last used a server that is missing here, or null if none is missing; see
   * {@link MissingServerTracker#oldestLastUse}.
   */
  @Nullable Long missingServerUsedAt(InetAddress peer);
}

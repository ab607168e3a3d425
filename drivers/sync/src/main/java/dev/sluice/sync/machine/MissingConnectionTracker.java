package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.SyncSnapshot.Gap;
import dev.sluice.sync.codec.SyncMessage.Round;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the connections that one peer has sent, but that could not continue here after a failover.
 * The causes are a full table, a clash of full NAT ports, an eviction, or a missing service or
 * server.
 *
 * <p>The peer sends its connections in <em>rounds</em>. A round normally has only the changes, and
 * a <em>full snapshot</em> is a round with all connections. The peer does not report when a
 * connection expires, so only a full snapshot without a failure proves that no missing connection
 * is left. This class therefore also decides when to request a new snapshot. Each {@link
 * ReceivingLink} owns one instance, and uses it on the link's thread.
 */
final class MissingConnectionTracker {
  /**
   * How long a missing server must be unused before a snapshot is requested. With the default
   * timeouts, a busy connection is sent again within this time.
   */
  private static final long QUIET_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(180);

  private final SyncLinkEnvironment host;
  private final InetAddress peer;
  private final RejectedConnectionCounter overflows = new RejectedConnectionCounter();
  private final RejectedConnectionCounter portClashes = new RejectedConnectionCounter();
  private final RejectedConnectionCounter evictions = new RejectedConnectionCounter();
  private Round round = new Round(0, 0, 0);
  private long lastSnapshotNanos;
  private int lastEviction;

  /**
   * Whether connections have been inserted since the last snapshot began, or since the last
   * eviction was counted.
   */
  private boolean received;

  /**
   * When the last connection arrived whose service is configured, but is not in the data plane;
   * null if there was none.
   */
  private @Nullable Long lastUnknownServiceNanos;

  MissingConnectionTracker(SyncLinkEnvironment host, InetAddress peer) {
    this.host = host;
    this.peer = peer;
  }

  void onRound(Round next) {
    round = next;
    if (round.isSnapshot()) {
      overflows.onSnapshotStarted();
      portClashes.onSnapshotStarted();
      evictions.onSnapshotStarted();
      lastEviction = host.reader().lastEviction();
      received = false;
      lastUnknownServiceNanos = null;
      host.onSnapshotStarted(peer);
    }
  }

  /**
   * Records the result of inserting a page of connections. Returns how many of them did not fit
   * into the table.
   */
  int onInserted(List<SyncedConnection> page, InsertResult result) {
    long now = host.nanos();
    // A "recycled" connection was inserted by evicting the longest-idle entry. That is an overflow
    // only if the peer's table is larger, or its size is unknown (0). Otherwise the peer evicts
    // such entries too.
    boolean largeEnough = round.slots() != 0 && host.reader().slots() >= round.slots();
    int overflowed = result.tableFull() + (largeEnough ? 0 : result.recycled());
    overflows.addRejected(overflowed, now);
    evictions.addRejected(result.recycled(), now);
    received |= result.inserted() > 0;
    // The port clashes are computed as the remainder, because the result's own count of clashes
    // omits repetitions.
    portClashes.addRejected(
        page.size() - result.inserted() - result.unknownService() - result.tableFull(), now);
    if (result.unknownService() > 0
        && host.missingServerUsedAt(peer) == null
        && result.unknownService() > page.stream().filter(c -> c.server().removed()).count()) {
      lastUnknownServiceNanos = now;
    }
    return overflowed;
  }

  void onRoundEnd() {
    checkEvictions();
    if (round.isSnapshot()) {
      overflows.onSnapshotEnded();
      portClashes.onSnapshotEnded();
      evictions.onSnapshotEnded();
      lastSnapshotNanos = host.nanos();
    }
  }

  /**
   * Detects evictions by local clients and by other peers, which may also hit this peer's
   * connections. If the peer has stopped sending, only one eviction is counted, so that a snapshot
   * follows and shows whether the peer still has any connections.
   */
  private void checkEvictions() {
    int before = lastEviction;
    lastEviction = host.reader().lastEviction();
    if (received && lastEviction != before) {
      evictions.addRejected(1, host.nanos());
      received = false;
    }
  }

  /** Returns whether a cause has been absent for long enough that a new snapshot may succeed. */
  boolean shouldRequestSnapshot() {
    long now = host.nanos();
    Long usedAt = missingServerUsedAt();
    return overflows.shouldRequestSnapshot(now)
        || portClashes.shouldRequestSnapshot(now)
        || (overflows.count() == 0 && evictions.shouldRequestSnapshot(now))
        || (usedAt != null
            && now - usedAt >= QUIET_PERIOD_NANOS
            && now - lastSnapshotNanos >= QUIET_PERIOD_NANOS);
  }

  boolean isInSnapshot() {
    return round.isSnapshot();
  }

  long overflowCount() {
    return overflows.count();
  }

  /** Returns why connections are missing, apart from an overflow of the table. */
  Gap gap() {
    if (missingServerUsedAt() != null) {
      return Gap.SERVERS;
    }
    if (portClashes.count() > 0) {
      return Gap.PORTS;
    }
    return evictions.count() > 0 ? Gap.EVICTED : Gap.NONE;
  }

  private @Nullable Long missingServerUsedAt() {
    return lastUnknownServiceNanos != null
        ? lastUnknownServiceNanos
        : host.missingServerUsedAt(peer);
  }
}

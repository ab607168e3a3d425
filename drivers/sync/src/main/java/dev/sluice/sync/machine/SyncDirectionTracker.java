package dev.sluice.sync.machine;

import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Gap;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the state of one direction (inbound or outbound) of connection sync with one peer: its
 * stage, its counters and its lag. The stage is APART (disconnected), SNAPSHOT (catching up) or
 * IN_STEP (in sync). The lag is the age of the newest state of the sender's connections that the
 * receiver has completely.
 *
 * <p>A {@link ReceivingLink} or {@link SendingLink} updates it on the link's thread, and it
 * notifies the {@link SyncLinkEnvironment} of each change. Any thread may read it through {@link
 * #snapshot}.
 */
final class SyncDirectionTracker {
  private final SyncLinkEnvironment host;
  private Stage stage = Stage.APART;
  private String reason;
  private long connections;
  private @Nullable Long syncedAtNanos;
  private @Nullable Long scannedAtNanos;

  /**
   * Whether the lag was above the limit just before the last call of {@link #setSyncedAt}. It keeps
   * a receiver whose updates all come late from appearing in sync after each of them.
   */
  private boolean wasLagging;

  private long overflowCount;
  private Gap gap = Gap.NONE;

  SyncDirectionTracker(String reason, SyncLinkEnvironment host) {
    this.host = host;
    this.reason = reason;
  }

  /**
   * Sets the stage, and the reason why the direction is not in sync, which is empty if there is
   * none.
   */
  void setStage(Stage newStage, String newReason) {
    synchronized (this) {
      if (stage == newStage && reason.equals(newReason)) {
        return;
      }
      stage = newStage;
      reason = newReason;
    }
    host.onChange();
  }

  /** Marks the direction as disconnected. The counters and times are kept. */
  void setDisconnected(String newReason) {
    setStage(Stage.APART, newReason);
  }

  void addConnections(int count) {
    if (count > 0) {
      synchronized (this) {
        connections += count;
      }
      host.onProgress();
    }
  }

  /**
   * Sets the time up to which the receiver has all connections. Both times are by {@link
   * SyncLinkEnvironment#nanos}.
   *
   * @param syncedNanos that time, or null if the receiver does not have all connections
   * @param scanNanos when the sender read these connections from its table, as far as is known here
   */
  void setSyncedAt(@Nullable Long syncedNanos, @Nullable Long scanNanos) {
    boolean lagging;
    synchronized (this) {
      if (Objects.equals(syncedAtNanos, syncedNanos)) {
        return;
      }
      syncedAtNanos = syncedNanos;
      lagging = wasLagging || isLagging();
      wasLagging = scanNanos != null && isLagging();
      // The previous scan time is kept, so the lag keeps growing while a new snapshot is
      // transferred.
      scannedAtNanos = scanNanos == null ? scannedAtNanos : scanNanos;
    }
    if (lagging) {
      host.onChange();
    } else {
      host.onProgress();
    }
  }

  /**
   * Sets how many connections did not fit into the receiver's table, and why the receiver lacks
   * others.
   */
  void setMissing(long count, Gap newGap) {
    synchronized (this) {
      if (overflowCount == count && gap == newGap) {
        return;
      }
      overflowCount = count;
      gap = newGap;
    }
    host.onChange();
  }

  private boolean isLagging() {
    return stage == Stage.IN_STEP
        && scannedAtNanos != null
        && host.nanos() - scannedAtNanos > host.lagLimitNanos();
  }

  synchronized Direction snapshot() {
    return new Direction(
        stage,
        reason,
        connections,
        age(syncedAtNanos),
        age(scannedAtNanos),
        stage == Stage.IN_STEP && (wasLagging || isLagging()),
        stage == Stage.APART ? 0 : overflowCount,
        stage == Stage.APART ? Gap.NONE : gap);
  }

  private @Nullable Duration age(@Nullable Long nanos) {
    return nanos == null ? null : Duration.ofNanos(Math.max(0, host.nanos() - nanos));
  }
}

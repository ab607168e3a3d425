package dev.sluice.sync.machine;

import java.util.concurrent.TimeUnit;

/**
 * Counts the connections from one peer that could not be inserted for one particular reason, such
 * as a full table.
 *
 * <p>The peer never resends an idle connection by itself, so the count stays until a full snapshot,
 * in which the peer sends all of its connections again, completes with fewer rejections. The
 * backoff before the next snapshot doubles after each snapshot that still has rejections. {@link
 * MissingConnectionTracker} has one counter for each reason, and uses them on the link's thread.
 */
final class RejectedConnectionCounter {
  private static final long INITIAL_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(160);

  private long count;
  private long countSinceSnapshotStart;
  private long lastRejectionNanos;
  private long backoffNanos = INITIAL_BACKOFF_NANOS;

  long count() {
    return count;
  }

  void addRejected(int rejected, long nowNanos) {
    if (rejected > 0) {
      countSinceSnapshotStart += rejected;
      count = Math.max(count, countSinceSnapshotStart);
      lastRejectionNanos = nowNanos;
    }
  }

  void onSnapshotStarted() {
    countSinceSnapshotStart = 0;
  }

  void onSnapshotEnded() {
    count = countSinceSnapshotStart;
    backoffNanos =
        count == 0 ? INITIAL_BACKOFF_NANOS : Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
  }

  /**
   * Returns whether connections are missing, but none has been rejected during the backoff, so that
   * a full snapshot may succeed.
   */
  boolean shouldRequestSnapshot(long nowNanos) {
    return count > 0 && nowNanos - lastRejectionNanos >= backoffNanos;
  }
}

package dev.sluice.sync.machine;

import java.util.concurrent.TimeUnit;

/**
 * The connections of a peer that were refused for one reason. Idle ones are never sent again by
 * themselves, so they count until a full copy has succeeded.
 */
final class Refusals {
  private static final long FIRST_PAUSE = TimeUnit.SECONDS.toNanos(10);
  private static final long LONGEST_PAUSE = TimeUnit.SECONDS.toNanos(160);

  private long count;
  private long sinceCopyBegan;
  private long lastNanos;
  private long pause = FIRST_PAUSE;

  long count() {
    return count;
  }

  void onEntered(int refused, long nowNanos) {
    if (refused > 0) {
      sinceCopyBegan += refused;
      count = Math.max(count, sinceCopyBegan);
      lastNanos = nowNanos;
    }
  }

  void onCopyBegun() {
    sinceCopyBegan = 0;
  }

  void onCopyEnded() {
    count = sinceCopyBegan;
    pause = count == 0 ? FIRST_PAUSE : Math.min(2 * pause, LONGEST_PAUSE);
  }

  /** Whether none was refused for a while, so that a full copy may succeed. */
  boolean wantsCopy(long nowNanos) {
    return count > 0 && nowNanos - lastNanos >= pause;
  }
}

package dev.sluice.director.floating;

import dev.sluice.director.port.Moment;
import org.jspecify.annotations.Nullable;

/**
 * How often an address was taken from this director while it was MASTER. In a split brain both
 * masters reach the provider, and each move breaks connections: so they take turns ever more
 * slowly.
 */
final class Losses {
  /** Losses this far apart are an operator's moves, and no split brain. */
  private static final long MEMORY_NANOS = 600 * Moment.SECOND;

  private int count;
  private boolean expected;
  private long lastAt;
  private @Nullable String lastTo;

  /** VRRP has settled who is MASTER. The last call of the loser may still take effect. */
  void settle(long now) {
    count = 0;
    expected = true;
    lastAt = now;
  }

  /**
   * Notes a loss, and returns when the address may be taken back.
   *
   * @param to null: to nobody
   */
  long add(@Nullable String to, long interval, long now) {
    forget(now);
    count += expected ? 0 : 1;
    expected = false;
    lastAt = now;
    lastTo = to;
    // Not longer: the rival may die unheard, and leave the address with nobody who serves it.
    return count < 2 ? now : now + ((interval / 2) << Math.min(count - 2, 3));
  }

  void forget(long now) {
    expected &= now - lastAt < MEMORY_NANOS / 10;
    if (now - lastAt >= MEMORY_NANOS) {
      count = 0;
    }
  }

  int count() {
    return count;
  }

  @Nullable String lastTo() {
    return lastTo;
  }
}

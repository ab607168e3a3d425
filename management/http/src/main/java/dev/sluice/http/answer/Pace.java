package dev.sluice.http.answer;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * How fast a client reads its answer. One that is too slow is cut off by interrupting the thread
 * that writes, which closes the connection.
 */
final class Pace {
  /** A whole answer may take so long, and a second more for each {@link #LEAST} bytes. */
  private static final long GRACE = TimeUnit.SECONDS.toNanos(20);

  private static final long LEAST = 64 << 10;

  private final Thread writer;

  /** Nanoseconds that were spent in waiting for the client, before the present write. */
  private long waited;

  private long bytes;

  /** When the present write began; 0: none is under way. */
  private long since;

  Pace(Thread writer) {
    this.writer = writer;
  }

  synchronized void writes(int length) {
    bytes += length;
    since = System.nanoTime() | 1;
  }

  synchronized void wrote() {
    waited += System.nanoTime() - since;
    since = 0;
  }

  /** Begins anew: in a stream that never ends, what was sent before does not count. */
  synchronized void forget() {
    waited = 0;
    bytes = 0;
  }

  /**
   * Ends the connection if its client is too slow; for another thread.
   *
   * @param patience with one that reads nothing
   * @return whether it was
   */
  synchronized boolean demand(long now, Duration patience) {
    if (since == 0 || !isSlow(now - since, waited, bytes, patience)) {
      return false;
    }
    writer.interrupt();
    return true;
  }

  /** The kernel takes megabytes that nobody reads: only a standstill shows that at once. */
  static boolean isSlow(long standstill, long waited, long bytes, Duration patience) {
    return standstill > patience.toNanos()
        || waited + standstill > GRACE + TimeUnit.SECONDS.toNanos(1) * (bytes / LEAST);
  }
}

package dev.sluice.http.handler;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Measures how fast a client reads one HTTP response, and disconnects a client that is too slow, so
 * that it cannot occupy a request slot indefinitely.
 *
 * <p>The request's thread reports the start and the end of each write. Another thread periodically
 * calls {@link #disconnectIfSlow}, which interrupts the writing thread if one write has stalled or
 * the average rate is too low. The interrupt closes the connection.
 */
final class SlowClientGuard {
  /**
   * A response may block for this long in total, plus one second for each {@link
   * #MIN_BYTES_PER_SECOND} bytes.
   */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(20);

  private static final long MIN_BYTES_PER_SECOND = 64 << 10;

  private final Thread writer;

  /** The total time for which earlier writes were blocked by the client. */
  private long blockedNanos;

  private long bytes;

  /** The time at which the current write began, or 0 if no write is in progress. */
  private long writeStartNanos;

  SlowClientGuard(Thread writer) {
    this.writer = writer;
  }

  synchronized void beforeWrite(int length) {
    bytes += length;
    writeStartNanos = System.nanoTime() | 1;
  }

  synchronized void afterWrite() {
    blockedNanos += System.nanoTime() - writeStartNanos;
    writeStartNanos = 0;
  }

  /**
   * Restarts the measurement. An endless stream calls this after each batch, so that earlier
   * batches do not count.
   */
  synchronized void reset() {
    blockedNanos = 0;
    bytes = 0;
  }

  /**
   * Closes the connection if the client is too slow. Called from a thread other than the writer.
   *
   * @param stallTimeout how long a single write may block
   * @return whether the client was too slow
   */
  synchronized boolean disconnectIfSlow(long now, Duration stallTimeout) {
    if (writeStartNanos == 0 || !isSlow(now - writeStartNanos, blockedNanos, bytes, stallTimeout)) {
      return false;
    }
    writer.interrupt();
    return true;
  }

  /**
   * Returns whether the current write has stalled, or the average rate is too low. The kernel
   * buffers megabytes that the client has not read, so the average rate would take long to reveal a
   * client that reads nothing.
   */
  static boolean isSlow(long stalledNanos, long waited, long bytes, Duration stallTimeout) {
    return stalledNanos > stallTimeout.toNanos()
        || waited + stalledNanos
            > GRACE_NANOS + TimeUnit.SECONDS.toNanos(1) * (bytes / MIN_BYTES_PER_SECOND);
  }
}

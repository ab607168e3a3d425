package dev.sluice.diagnose.symptom;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for the replies to a probe on sockets that do not block. */
final class ReplyPoller {
  private static final long POLL_NANOS = 5_000_000L;

  /** More than a socket's queue holds. The limit ends the reading under a flood. */
  private static final int MAX_LATE_READS = 4096;

  private ReplyPoller() {}

  /** Handles one packet, and returns false if none was queued. */
  interface Reader<E extends Exception> {
    boolean readOne() throws E;
  }

  /**
   * Reads packets until the timeout, and then those that are still queued. A starved thread may
   * sleep past the timeout, and must not take a host that has replied for a silent one.
   *
   * @param isWaiting whether a reply is still missing
   */
  static <E extends Exception> void poll(
      long timeoutNanos, BooleanSupplier isWaiting, Reader<E> reader) throws E {
    long end = System.nanoTime() + timeoutNanos;
    while (isWaiting.getAsBoolean() && System.nanoTime() - end < 0) {
      if (!reader.readOne()) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    int reads = 0;
    while (reads < MAX_LATE_READS && isWaiting.getAsBoolean() && reader.readOne()) {
      reads++;
    }
  }
}

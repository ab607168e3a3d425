package dev.sluice.daemon.sync;

import dev.sluice.api.config.DriftAnswer;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.port.DirectorInput;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Implements {@code sluice diff --peer}, which shows how the services of the other directors (the
 * peers) differ from those of this host.
 *
 * <p>This class makes the local {@code Director} request the peers' settings, and then polls it
 * until all peers have responded or five seconds have passed. It blocks the thread that serves the
 * request, so the core thread keeps running.
 */
public final class PeerDiffHandler {
  private static final long RESPONSE_TIMEOUT_NANOS = 5_000_000_000L;
  private static final long POLL_INTERVAL_NANOS = 20_000_000L;

  private final DirectorLoop director;
  private final CoreThread core;

  public PeerDiffHandler(DirectorLoop director, CoreThread core) {
    this.director = director;
    this.core = core;
  }

  /**
   * Returns the current differences. Comparisons run one at a time. Must not be called on the core
   * thread.
   */
  public synchronized DriftAnswer run() {
    // The ID is never 0, because 0 ends the comparison.
    long requestId = ThreadLocalRandom.current().nextLong() | 1;
    long deadline = System.nanoTime() + RESPONSE_TIMEOUT_NANOS;
    director.post(new DirectorInput.CompareServices(requestId));
    try {
      while (System.nanoTime() - deadline < 0
          && !core.callAndWait(
              CoreThread.QUERY_TIMEOUT_MILLIS,
              () -> director.view().havePeersResponded(requestId))) {
        LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      }
      return core.callAndWait(
          CoreThread.QUERY_TIMEOUT_MILLIS, () -> director.view().differences(requestId));
    } finally {
      director.post(new DirectorInput.CompareServices(0));
    }
  }
}

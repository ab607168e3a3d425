package dev.sluice.daemon.sync;

import dev.sluice.api.config.DriftAnswer;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.port.Input;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/** Asks the peers for their settings, and waits for the answers: {@code sluice diff --peer}. */
public final class PeerComparison {
  private static final long PATIENCE_NANOS = 5_000_000_000L;
  private static final long GLANCE_NANOS = 20_000_000L;

  private final DirectorLoop director;
  private final CoreThread core;

  /** Connects the parts. */
  public PeerComparison(DirectorLoop director, CoreThread core) {
    this.director = director;
    this.core = core;
  }

  /** The differences of this moment; one caller at a time, on any thread but the core's. */
  public synchronized DriftAnswer run() {
    long question = ThreadLocalRandom.current().nextLong() | 1;
    long deadline = System.nanoTime() + PATIENCE_NANOS;
    director.post(new Input.CompareServices(question));
    try {
      while (System.nanoTime() - deadline < 0
          && !core.ask(CoreThread.ANSWER_MILLIS, () -> director.view().haveAnswered(question))) {
        LockSupport.parkNanos(GLANCE_NANOS);
      }
      return core.ask(CoreThread.ANSWER_MILLIS, () -> director.view().differences(question));
    } finally {
      director.post(new Input.CompareServices(0));
    }
  }
}

package dev.sluice.bench.bfd;

import dev.sluice.lab.LabProcess;
import dev.sluice.linux.process.RealTime;
import java.util.concurrent.locks.LockSupport;

/** Notices when a program's log has more lines with certain words. */
final class LogWatch implements AutoCloseable {
  private static final long LOOK_NANOS = 200_000;

  private final LabProcess process;
  private final String words;
  private final long before;
  private final Thread thread;
  private volatile boolean closed;
  private volatile long at = Long.MAX_VALUE;

  LogWatch(LabProcess process, String words) {
    this.process = process;
    this.words = words;
    this.before = lines();
    this.thread = Thread.ofPlatform().name("log-watch").daemon().start(this::watch);
  }

  private long lines() {
    return process.log().lines().filter(line -> line.contains(words)).count();
  }

  private void watch() {
    // The capture, which has the times of the packets, runs so, too.
    boolean _ = RealTime.roundRobin(1);
    while (!closed && at == Long.MAX_VALUE) {
      LockSupport.parkNanos(LOOK_NANOS);
      if (lines() > before) {
        at = System.nanoTime();
      }
    }
  }

  /** When that was, by {@link System#nanoTime}; {@link Long#MAX_VALUE}: not yet. */
  long nanos() {
    return at;
  }

  @Override
  public void close() {
    closed = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

package dev.sluice.daemon.log;

import dev.sluice.api.trace.LogLevelAnswer;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Changes the log level for a limited time, so that a forgotten debug level cannot fill the disk.
 * Thread-safe, and independent of the core thread.
 */
public final class LogLevelOverride {
  private final LogWriter writer = LogWriter.instance();
  private final Level startLevel;
  private final LongSupplier clockNanos;
  private final BiConsumer<Duration, Runnable> timer;

  private Level level;
  private long endNanos;

  /** Counts the changes, so that the timer of an earlier change does not end a later one. */
  private long changeCount;

  /** Creates an inactive override for a daemon that was started with this level. */
  public LogLevelOverride(Level startLevel) {
    this(
        startLevel,
        System::nanoTime,
        (delay, task) ->
            CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                .execute(task));
  }

  LogLevelOverride(
      Level startLevel, LongSupplier clockNanos, BiConsumer<Duration, Runnable> timer) {
    this.startLevel = startLevel;
    this.level = startLevel;
    this.clockNanos = clockNanos;
    this.timer = timer;
  }

  /**
   * Replaces any earlier change.
   *
   * @param name one of {@link LogLevelAnswer#LEVELS}
   */
  public synchronized LogLevelAnswer set(String name, Duration duration) {
    long change = ++changeCount;
    Level next = Level.valueOf(name.toUpperCase(Locale.ROOT));
    if (next == startLevel) {
      end(change);
    } else {
      endNanos = clockNanos.getAsLong() + duration.toNanos();
      apply(next, " for " + duration.toSeconds() + " s");
      timer.accept(duration, () -> end(change));
    }
    return current();
  }

  /** Returns the level that applies now. */
  public synchronized LogLevelAnswer current() {
    long secondsLeft = Math.max(1, Math.ceilDiv(endNanos - clockNanos.getAsLong(), 1_000_000_000L));
    return new LogLevelAnswer(name(level), name(startLevel), level == startLevel ? 0 : secondsLeft);
  }

  private synchronized void end(long change) {
    if (change == changeCount && level != startLevel) {
      apply(startLevel, " again");
    }
  }

  private void apply(Level next, String suffix) {
    level = next;
    writer.threshold(next);
    // This line bypasses the threshold, because it explains why other lines are missing.
    writer.offer(
        new LogWriter.Line(
            System.currentTimeMillis(),
            Level.INFO,
            LogLevelOverride.class.getName(),
            "the log level is " + name(next) + suffix));
  }

  private static String name(Level level) {
    return level.name().toLowerCase(Locale.ROOT);
  }
}

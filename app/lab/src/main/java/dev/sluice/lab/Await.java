package dev.sluice.lab;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Waiting for a condition with a deadline: the only way the lab waits for anything. The deadline
 * says when something is broken, not how long it usually takes; make it generous, machines stall.
 */
public final class Await {
  private static final long FIRST_PAUSE_NANOS = 2_000_000;
  private static final long LONGEST_PAUSE_NANOS = 50_000_000;

  private static final long LONGEST_REST_NANOS = 2_000_000_000;

  /** Off by default: a benchmark has to see a change at once. */
  private static volatile boolean sparing;

  private Await() {}

  /**
   * From now on, a condition that starts processes is polled less often. Otherwise each wait for a
   * command's output takes a whole processor from the daemons that it waits for.
   */
  static void spareProcessors() {
    sparing = true;
  }

  /** Five times what the last poll's processes took, but short while the wait is young. */
  private static long restNanos(long spentNanos, long waitedNanos) {
    return sparing ? Math.min(Math.min(5 * spentNanos, waitedNanos), LONGEST_REST_NANOS) : 0;
  }

  /**
   * Waits until {@code condition} holds and returns how long that took.
   *
   * @param what ends the sentence "waited N s for …"
   * @throws LabException at the deadline, naming {@code what}
   */
  public static Duration until(String what, Duration deadline, BooleanSupplier condition) {
    return until(what, deadline, condition, () -> "");
  }

  /**
   * Waits until {@code condition} holds; when it does not, {@code describe} adds to the message
   * what is the case instead.
   */
  public static Duration until(
      String what, Duration deadline, BooleanSupplier condition, Supplier<String> describe) {
    long start = System.nanoTime();
    value(
        what,
        deadline,
        () -> condition.getAsBoolean() ? Optional.of(what) : Optional.empty(),
        describe);
    return Duration.ofNanos(System.nanoTime() - start);
  }

  /** Waits until {@code source} yields a value, and returns it. */
  public static <T> T value(
      String what, Duration deadline, Supplier<Optional<T>> source, Supplier<String> describe) {
    long start = System.nanoTime();
    long end = start + deadline.toNanos();
    long pause = FIRST_PAUSE_NANOS;
    while (true) {
      long spentBefore = Command.spentNanos();
      Optional<T> value = source.get();
      if (value.isPresent()) {
        return value.get();
      }
      if (System.nanoTime() - end > 0) {
        String instead = describe.get();
        throw new LabException(
            "waited %.1f s for %s%s"
                .formatted(
                    deadline.toMillis() / 1e3,
                    what,
                    instead.isEmpty() ? "" : "; instead: " + instead));
      }
      if (Thread.interrupted()) {
        throw new LabException("interrupted while waiting for " + what);
      }
      long rest = restNanos(Command.spentNanos() - spentBefore, System.nanoTime() - start);
      LockSupport.parkNanos(Math.max(pause, rest));
      pause = Math.min(pause * 3 / 2, LONGEST_PAUSE_NANOS);
    }
  }
}

package dev.sluice.daemon.reload;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Implements compare-and-set for API commands. A client can make a command conditional on the
 * generation, a counter that rises with each change of the configuration. Such commands run one at
 * a time, so if two clients have seen the same generation, only the first succeeds in changing it.
 * Unconditional commands do not use this lock. Thread-safe.
 */
public final class ConfigGenerationGuard {
  private static final long LOCK_TIMEOUT_SECONDS = 30;

  private final ReentrantLock lock = new ReentrantLock(true);
  private final LongSupplier activeGeneration;

  /**
   * Creates the guard.
   *
   * @param activeGeneration returns the active generation, after pending reloads have finished
   */
  public ConfigGenerationGuard(LongSupplier activeGeneration) {
    this.activeGeneration = activeGeneration;
  }

  /** Runs a command if the expected generation is active, and otherwise returns a conflict. */
  public Answer runIfActive(long expected, Supplier<Answer> command) {
    return runExclusively(() -> {
      long actual = activeGeneration.getAsLong();
      return actual == expected ? command.get() : Answer.of(Failure.conflict(actual, expected));
    });
  }

  /**
   * Runs a command under the lock, for a command that compares the generation itself. Returns a
   * failure if the lock is not available in time.
   */
  public Answer runExclusively(Supplier<Answer> command) {
    try {
      if (lock.tryLock(LOCK_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        try {
          return command.get();
        } finally {
          lock.unlock();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return Answer.of(new Failure("the daemon is busy with another command: try again"));
  }
}

package dev.sluice.daemon.reload;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Runs commands that expect a certain generation one at a time, so that of two clients that have
 * seen the same one only the first changes it. Commands without an expectation never wait here.
 */
public final class GenerationGuard {
  private static final long WAIT_SECONDS = 30;

  private final ReentrantLock lock = new ReentrantLock(true);
  private final LongSupplier active;

  /**
   * @param active the active generation, once pending reloads have ended
   */
  public GenerationGuard(LongSupplier active) {
    this.active = active;
  }

  /** Runs a command if this generation is active. */
  public Answer ifActive(long expected, Supplier<Answer> command) {
    return exclusively(() -> {
      long now = active.getAsLong();
      return now == expected ? command.get() : Answer.of(Failure.conflict(now, expected));
    });
  }

  /** Runs a command that compares the generation itself. */
  public Answer exclusively(Supplier<Answer> command) {
    try {
      if (lock.tryLock(WAIT_SECONDS, TimeUnit.SECONDS)) {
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

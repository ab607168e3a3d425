package dev.sluice.cli.evidence;

import dev.sluice.linux.FileError;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs tasks side by side, with one deadline for all of them. A task that hangs on the daemon or on
 * a disk is abandoned, and ends with the process.
 */
final class TimeLimitedTasks {
  private final Duration limit;
  private final long deadlineNanos;

  /** Thrown when a task has no result. The message says why. */
  static final class NoResultException extends Exception {
    private static final long serialVersionUID = 1L;

    NoResultException(String reason) {
      super(reason);
    }
  }

  TimeLimitedTasks(Duration limit) {
    this.limit = limit;
    this.deadlineNanos = System.nanoTime() + limit.toNanos();
  }

  <T> Future<T> start(Callable<T> task) {
    var future = new FutureTask<>(task);
    Thread.ofPlatform().daemon().name("sluice-report").start(future);
    return future;
  }

  /** Waits for a result until the deadline. */
  <T> T await(Future<T> task) throws NoResultException {
    try {
      return task.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException _) {
      throw new NoResultException("no answer within " + limit.toSeconds() + " s");
    } catch (ExecutionException e) {
      throw new NoResultException(
          switch (e.getCause()) {
            case IOException fault -> FileError.reason(fault);
            case Throwable other when other.getMessage() != null -> other.getMessage();
            case null, default -> String.valueOf(e.getMessage());
          });
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new NoResultException("interrupted");
    }
  }
}

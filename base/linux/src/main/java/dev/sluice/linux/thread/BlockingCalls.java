package dev.sluice.linux.thread;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/**
 * Lets a virtual thread access a file. A virtual thread that waits for a disk occupies its carrier,
 * and there is only one carrier per CPU, so a hung disk would stop all virtual threads.
 */
public final class BlockingCalls {
  /** Limits the platform threads, because there can be thousands of virtual ones. */
  private static final Semaphore PERMITS = new Semaphore(64);

  private static final ExecutorService THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("sluice-files").daemon().factory());

  private BlockingCalls() {}

  /** A call that may block on a disk. */
  public interface Call<T, E extends Exception> {
    T call() throws E;
  }

  /** Runs the call on a platform thread, and returns its result or throws its exception. */
  @SuppressWarnings("unchecked") // The call can throw only E, or something unchecked.
  public static <T, E extends Exception> T call(Call<T, E> call) throws E {
    var result = new CompletableFuture<T>();
    PERMITS.acquireUninterruptibly();
    try {
      THREADS.execute(() -> {
        try {
          result.complete(call.call());
        } catch (Throwable thrown) {
          result.completeExceptionally(thrown);
        }
      });
      return result.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Exception cause) {
        throw (E) cause;
      }
      throw e;
    } finally {
      PERMITS.release();
    }
  }
}

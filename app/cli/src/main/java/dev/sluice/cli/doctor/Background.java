package dev.sluice.cli.doctor;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Lets the slow steps of {@code sluice doctor} overlap: parsing, reading the kernel, and probing.
 */
final class Background {
  private Background() {}

  /**
   * Starts a task on a thread of its own. The result waits for it, and throws what it has thrown.
   */
  static <T> Supplier<T> start(Supplier<T> task) {
    CompletableFuture<T> result =
        CompletableFuture.supplyAsync(task, step -> Thread.ofPlatform().daemon().start(step));
    return () -> {
      try {
        return result.join();
      } catch (CompletionException e) {
        if (e.getCause() instanceof Error error) {
          throw error;
        }
        throw e.getCause() instanceof RuntimeException cause ? cause : e;
      }
    };
  }
}

package dev.sluice.linux.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs the machine's own tools for their output, where the kernel has no better way to ask. */
public final class ProgramOutput {
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private ProgramOutput() {}

  /**
   * The lines such a program prints, run in the calling thread's network namespace; null where it
   * is not installed, fails, or takes longer than 5 s. Waits for it.
   */
  public static @Nullable List<String> lines(String... command) {
    return lines(PATIENCE, command);
  }

  static @Nullable List<String> lines(Duration patience, String... command) {
    try {
      Process process =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
      // A program that hangs must not hold the reader. One that ended is left alone: killing it
      // would close its output before that is read.
      var _ =
          process
              .onExit()
              .orTimeout(patience.toMillis(), TimeUnit.MILLISECONDS)
              .whenComplete((_, late) -> {
                if (late != null) {
                  process.destroyForcibly();
                }
              });
      List<String> lines;
      try (var out = process.inputReader(StandardCharsets.UTF_8)) {
        lines = out.readAllLines();
      }
      return process.waitFor() == 0 ? lines : null;
    } catch (IOException e) {
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    }
  }
}

package dev.sluice.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs short-lived external programs, such as {@code ip}, and collects their exit status and
 * output. The calling thread blocks until the program has ended or its deadline has passed.
 * Long-lived programs are started as a {@link LabProcess} instead.
 */
public final class ExternalCommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> SYSTEM_DIRECTORIES =
      List.of("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin");

  private static final ThreadLocal<Long> SPENT_NANOS = ThreadLocal.withInitial(() -> 0L);

  private ExternalCommand() {}

  /** Returns the total time that the calling thread has waited for commands. */
  static long spentNanos() {
    return SPENT_NANOS.get();
  }

  /** Adds to the calling thread's {@link #spentNanos}. */
  static void addSpentNanos(long nanos) {
    SPENT_NANOS.set(spentNanos() + nanos);
  }

  /**
   * Runs several {@code ip} commands in a namespace with a single process, and fails at the first
   * error.
   */
  static void ipBatch(String namespace, String... lines) {
    String _ =
        run(
                List.of("ip", "-n", namespace, "-batch", "-"),
                String.join("\n", lines) + "\n",
                DEFAULT_TIMEOUT)
            .orThrow();
  }

  /** The exit status, standard output and standard error of a finished command. */
  public record Result(List<String> command, int status, String out, String err) {
    /**
     * Returns the standard output, or throws a {@link LabException} if the exit status is not 0.
     */
    public String orThrow() {
      if (status != 0) {
        throw new LabException(
            "%s ended with %d: %s"
                .formatted(
                    String.join(" ", command), status, err.isBlank() ? out.strip() : err.strip()));
      }
      return out;
    }
  }

  /**
   * Finds a program on PATH or in the system directories. A root shell's PATH may lack {@code
   * /usr/sbin}.
   */
  public static Optional<Path> find(String program) {
    String path = Optional.ofNullable(System.getenv("PATH")).orElse("");
    return java.util.stream.Stream.concat(
            java.util.Arrays.stream(path.split(":", -1)).filter(f -> !f.isEmpty()),
            SYSTEM_DIRECTORIES.stream())
        .map(folder -> Path.of(folder, program))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /** Runs a command with empty input, and returns its result regardless of the exit status. */
  public static Result run(List<String> command) {
    return run(command, "", DEFAULT_TIMEOUT);
  }

  /**
   * Runs a command with this input and timeout, and returns its result regardless of the exit
   * status.
   */
  public static Result run(List<String> command, String input, Duration deadline) {
    long start = System.nanoTime();
    try {
      Process process = processBuilder(command).start();
      // Read each pipe on its own thread. If they were read one after the other, a program that
      // fills the second pipe would block forever.
      CompletableFuture<String> err =
          CompletableFuture.supplyAsync(
              () -> text(process.getErrorStream()), Thread::startVirtualThread);
      CompletableFuture<String> out =
          CompletableFuture.supplyAsync(
              () -> text(process.getInputStream()), Thread::startVirtualThread);
      try (var to = process.getOutputStream()) {
        to.write(input.getBytes(StandardCharsets.UTF_8));
      } catch (IOException _) {
        // The program has ended without reading its input. Its exit status shows why.
      }
      if (!process.waitFor(deadline.toMillis(), TimeUnit.MILLISECONDS)) {
        process.destroyForcibly();
        throw new LabException(
            "%s did not end within %d s"
                .formatted(String.join(" ", command), deadline.toSeconds()));
      }
      return new Result(command, process.exitValue(), out.join(), err.join());
    } catch (IOException e) {
      throw new LabException("cannot run %s: %s".formatted(command.getFirst(), e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LabException("interrupted while running " + String.join(" ", command));
    } finally {
      addSpentNanos(System.nanoTime() - start);
    }
  }

  /**
   * Returns a process builder for the command, with the program's name resolved by {@link #find}.
   */
  public static ProcessBuilder processBuilder(List<String> command) {
    List<String> full = new java.util.ArrayList<>(command);
    if (!full.getFirst().contains("/")) {
      find(full.getFirst()).ifPresent(path -> full.set(0, path.toString()));
    }
    return new ProcessBuilder(full);
  }

  private static String text(java.io.InputStream from) {
    try (from) {
      return new String(from.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

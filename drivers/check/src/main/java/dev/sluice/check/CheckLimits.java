package dev.sluice.check;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The limits on concurrent health check attempts. {@link AttemptLimiter} enforces them, and queues
 * further attempts.
 *
 * @param total the limit for all attempts, which protects the process's file descriptors
 * @param perTarget the limit for one address and port, so that a hung server delays only its own
 *     checks
 * @param scripts the limit for script processes
 * @param handshakes the limit for attempts over TLS, which have the largest buffers
 */
public record CheckLimits(int total, int perTarget, int scripts, int handshakes) {
  private static final int MAX_ATTEMPTS = 32_768;
  private static final int MIN_ATTEMPTS = 8;

  public CheckLimits {
    if (total < 1 || perTarget < 1 || scripts < 1 || handshakes < 1) {
      throw new IllegalArgumentException("a limit below 1 would check nothing");
    }
  }

  /**
   * Derives the limits from the process's free file descriptors. An eighth of the descriptor limit,
   * plus 64, is reserved for other uses.
   */
  public static CheckLimits ofProcess() {
    long limit = descriptorLimit();
    return of(limit, openDescriptors());
  }

  static CheckLimits of(long descriptors, long open) {
    long free = descriptors - open - 64 - descriptors / 8;
    int inAll = Math.clamp(free, MIN_ATTEMPTS, MAX_ATTEMPTS);
    return new CheckLimits(
        inAll, 16, Math.clamp(inAll / 4, 1, 256), Math.clamp(inAll / 2, 1, 1024));
  }

  /** Reads the soft RLIMIT_NOFILE from a line such as {@code Max open files 1024 524288 files}. */
  private static long descriptorLimit() {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/limits"))) {
      return lines
          .filter(line -> line.startsWith("Max open files"))
          .map(line -> line.substring("Max open files".length()).strip().split("\\s+", -1)[0])
          .mapToLong(
              token -> token.equals("unlimited") ? Long.MAX_VALUE / 2 : Long.parseLong(token))
          .findFirst()
          .orElse(1024);
    } catch (IOException e) {
      return 1024;
    }
  }

  private static long openDescriptors() {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      return open.count();
    } catch (IOException e) {
      return 64;
    }
  }
}

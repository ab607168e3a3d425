package dev.sluice.daemon.process;

import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.Stderr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Manages {@code start.log}, the file that captures the standard error of a background daemon while
 * it starts. The command that launches the daemon creates the file, and shows it if the start
 * fails.
 *
 * <p>Once the daemon runs, further output is discarded, because the file is kept in memory, and a
 * JVM can be configured to write without limit. The daemon's regular log goes to syslog.
 */
public final class StartLog {
  private static final Path STDERR_PATH = Path.of("/proc/self/fd/2");

  private StartLog() {}

  /** Creates an empty file for the daemon's standard error, and returns its path. */
  public static Path create(RuntimeDir runtime) throws IOException {
    Files.createDirectories(runtime.directory());
    Path file = path(runtime);
    AtomicFile.write(file, "", "rw-r--r--");
    return file;
  }

  /**
   * Discards all further output to standard error, if standard error is this file. The daemon calls
   * this method when it has started.
   */
  public static void end(RuntimeDir runtime) {
    try {
      if (Files.isSameFile(STDERR_PATH, path(runtime))) {
        Stderr.discard();
      }
    } catch (IOException | SyscallException e) {
      // The file does not exist if the daemon was started in the foreground.
    }
  }

  private static Path path(RuntimeDir runtime) {
    return runtime.directory().resolve("start.log");
  }
}

package dev.sluice.daemon.process;

import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.StandardError;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The log of a daemon in the background while it starts. The command that started it shows this log
 * when the start fails. Afterwards nothing more is written, because the file is in memory, and a
 * JVM can be configured to write without end. The daemon's own log goes to syslog.
 */
public final class StartLog {
  private static final Path OURS = Path.of("/proc/self/fd/2");

  private StartLog() {}

  /** Makes an empty file, for the standard error of a daemon. */
  public static Path begin(RuntimeDir runtime) throws IOException {
    Files.createDirectories(runtime.directory());
    Path file = in(runtime);
    AtomicFile.write(file, "", "rw-r--r--");
    return file;
  }

  /**
   * Called when the daemon runs: discards its further output where this file is its standard error.
   */
  public static void end(RuntimeDir runtime) {
    try {
      if (Files.isSameFile(OURS, in(runtime))) {
        StandardError.discard();
      }
    } catch (IOException | SyscallException e) {
      // There is no such file when it was started in the foreground.
    }
  }

  private static Path in(RuntimeDir runtime) {
    return runtime.directory().resolve("start.log");
  }
}

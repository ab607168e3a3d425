package dev.sluice.diagnose.otherdaemons;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.linux.Fd;
import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.SyscallException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The configuration file of another daemon on this host, read once into memory. The file is not
 * trusted: it may belong to any user, who can replace it at any time, for example with a pipe that
 * would block the reader. {@link #read} therefore accepts only a regular file of limited size.
 *
 * @param path the path under {@code /proc/PID/root} by which this process reaches the file
 */
public record OtherDaemonConfigFile(Path path, String text) {
  /**
   * The flag of open(2) that resolves a path without opening the file, so that a pipe cannot block
   * the call.
   */
  private static final int O_PATH = 0x200000;

  private static final long MAX_BYTES = 64 << 20;

  /**
   * Reads a daemon's configuration file.
   *
   * @param pid the daemon's process, which may have another root directory
   * @param file an absolute path, as that process sees it
   * @return null if the file is unreadable, empty, too large or not a regular file
   */
  public static @Nullable OtherDaemonConfigFile read(long pid, Path file) {
    Path path = Path.of("/proc/" + pid + "/root" + file);
    int fd;
    try {
      fd = Fd.Open.file(path.toString(), O_PATH, "find " + path);
    } catch (SyscallException e) {
      return null;
    }
    try {
      Path found = Path.of("/proc/self/fd/" + fd);
      // Reading a file in /proc can block, too. Such files report a size of 0.
      long bytes = Files.isRegularFile(found) ? Files.size(found) : 0;
      return bytes == 0 || bytes > MAX_BYTES
          ? null
          : new OtherDaemonConfigFile(
              path, new String(LimitedFile.read(found), StandardCharsets.UTF_8));
    } catch (IOException e) {
      return null;
    } finally {
      Fd.close(fd);
    }
  }

  /** Parses the file's text as a configuration. */
  public LoadResult load() {
    return ConfigLoader.parse(path.toString(), text, ConfigEnvironment.ofThisHost());
  }
}

package dev.sluice.diagnose.otherdaemons;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.linux.Fd;
import dev.sluice.linux.SyscallException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of another daemon, read once. It may belong to anybody, who may put something
 * else in its place at any time.
 *
 * @param path as we reach it
 */
public record OtherDaemonFile(Path path, String text) {
  /** open(2): finds the file without opening it, so no pipe is waited for. */
  private static final int O_PATH = 0x200000;

  private static final long MOST_BYTES = 64 << 20;

  /**
   * Reads the file.
   *
   * @param pid the daemon, which may have another root directory
   * @param file absolute
   * @return null: it cannot be read, or is a pipe or the like
   */
  public static @Nullable OtherDaemonFile read(long pid, Path file) {
    Path path = Path.of("/proc/" + pid + "/root" + file);
    int fd;
    try {
      fd = Fd.Open.file(path.toString(), O_PATH, "find " + path);
    } catch (SyscallException e) {
      return null;
    }
    try {
      Path found = Path.of("/proc/self/fd/" + fd);
      // Files of /proc may be waited for, too; their size is 0.
      long bytes = Files.isRegularFile(found) ? Files.size(found) : 0;
      return bytes == 0 || bytes > MOST_BYTES
          ? null
          : new OtherDaemonFile(
              path, new String(Files.readAllBytes(found), StandardCharsets.UTF_8));
    } catch (IOException e) {
      return null;
    } finally {
      Fd.close(fd);
    }
  }

  /** The configuration that the file describes. */
  public LoadResult load() {
    return ConfigLoader.parse(path.toString(), text, ConfigEnvironment.ofThisMachine());
  }
}

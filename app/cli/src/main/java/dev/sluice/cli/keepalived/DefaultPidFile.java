package dev.sluice.cli.keepalived;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Determines the pid file that keepalived would write without {@code -p}, so that sluice writes the
 * same file when it is called as keepalived.
 */
final class DefaultPidFile {
  private DefaultPidFile() {}

  /**
   * Returns the path, which depends on the keywords {@code instance}, {@code net_namespace} and
   * {@code use_pid_dir}.
   */
  static Path of(@Nullable Path file, @Nullable String configId) {
    if (file == null || !mayChangePath(file)) {
      return DaemonDirectories.KEEPALIVED_PID;
    }
    ProcessSettings process =
        ConfigLoader.load(file, ConfigEnvironment.ofThisHost(configId)).configuration().process();
    return DaemonDirectories.keepalivedFile(process, ".pid");
  }

  /**
   * Returns whether the file may contain a keyword that changes the path. This text search saves
   * most starts a second parse.
   */
  private static boolean mayChangePath(Path file) {
    try {
      return Files.isRegularFile(file)
          && Pattern.compile("\\b(?:instance|net_namespace|use_pid_dir|include)")
              .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
              .find();
    } catch (IOException _) {
      return false; // the daemon reports the unreadable file when it starts
    }
  }
}

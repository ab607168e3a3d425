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

/** Where keepalived writes its pid without {@code -p}. */
final class DefaultPidFile {
  private DefaultPidFile() {}

  /** It depends on the lines {@code instance}, {@code net_namespace} and {@code use_pid_dir}. */
  static Path of(@Nullable Path file, @Nullable String configId) {
    if (file == null || !mayMove(file)) {
      return DaemonDirectories.KEEPALIVED_PID;
    }
    ProcessSettings process =
        ConfigLoader.load(file, ConfigEnvironment.ofThisMachine(configId))
            .configuration()
            .process();
    return DaemonDirectories.keepalivedFile(process, ".pid");
  }

  /** Spares most starts a second parse. */
  private static boolean mayMove(Path file) {
    try {
      return Files.isRegularFile(file)
          && Pattern.compile("\\b(?:instance|net_namespace|use_pid_dir|include)")
              .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
              .find();
    } catch (IOException _) {
      return false; // the start reports it
    }
  }
}

package dev.sluice.config;

import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.process.HostToolRunner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether sluice runs as a drop-in replacement for keepalived, either through the package
 * sluice-compat or because it was started under the name keepalived. It also determines which
 * second configuration file the daemon must read in that case. The static state describes the whole
 * process and may be read from any thread.
 */
public final class KeepalivedCompat {
  /** The name of the process. */
  public static final String NAME = "keepalived";

  /** The file that keepalived's tools write. */
  public static final Path KEEPALIVED_CONF = Path.of("/etc/keepalived/keepalived.conf");

  /** The default file of the service. */
  public static final Path SLUICE_CONF = Path.of("/etc/sluice/sluice.conf");

  private static final Path PACKAGE = Path.of("/usr/lib/sluice-compat");

  /** Set by the package's drop-in for sluice.service, and by the container image. */
  private static final String SERVICE_CONFIG = "SLUICE_SERVICE_CONFIG";

  private static volatile boolean named;
  private static volatile @Nullable Path configFile;

  private KeepalivedCompat() {}

  /** Whether the package is installed. */
  public static boolean isInstalled() {
    return Files.isDirectory(PACKAGE);
  }

  /** Whether this process is the daemon of the package's service. */
  public static boolean isService() {
    return System.getenv(SERVICE_CONFIG) != null;
  }

  /**
   * Activates keepalived.service. The unit is inactive until something is configured, and must then
   * be active so that it can be stopped.
   */
  public static void activateUnit() {
    var _ = HostToolRunner.lines(PACKAGE.resolve("service").toString(), "activate");
  }

  /** Declares that this process reads files for a daemon that is started as keepalived. */
  public static void assumeName(boolean startedAsKeepalived) {
    named = startedAsKeepalived;
  }

  /** Returns whether the daemon is started as keepalived, as declared by {@link #assumeName}. */
  public static boolean hasName() {
    return named;
  }

  /**
   * Records the daemon's configuration file, which differs from the service's default if
   * DAEMON_ARGS names another file.
   */
  public static void setConfigFile(@Nullable Path file) {
    configFile = file;
  }

  /** See {@link ConfigEnvironment#companionOf}. */
  static Optional<Path> companionOf(String file) {
    if (isServiceFile(file)) {
      return Optional.of(KEEPALIVED_CONF);
    }
    return Optional.ofNullable(System.getenv(SERVICE_CONFIG))
        .filter(_ -> file.equals(String.valueOf(configFile)))
        .map(Path::of);
  }

  private static boolean isServiceFile(String file) {
    String own = System.getenv(SERVICE_CONFIG);
    try {
      return (own != null || isInstalled())
          && Files.isSameFile(Path.of(file), own == null ? SLUICE_CONF : Path.of(own));
    } catch (IOException | InvalidPathException _) {
      return false;
    }
  }

  /**
   * Whether a file has more than comments and an include of keepalived's file, or is unreadable.
   */
  public static boolean hasSettings(Path file) {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    try {
      return new String(LimitedFile.read(file), StandardCharsets.ISO_8859_1)
          .lines()
          .map(String::strip)
          .anyMatch(line ->
              !line.isEmpty()
                  && "#!".indexOf(line.charAt(0)) < 0
                  && !line.equals("include " + KEEPALIVED_CONF));
    } catch (IOException _) {
      return true;
    }
  }
}

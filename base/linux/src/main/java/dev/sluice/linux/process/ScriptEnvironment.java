package dev.sluice.linux.process;

import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Provides the environment variables that scripts inherit. As with keepalived, scripts get the
 * daemon's environment, so that an {@code Environment=} line of the systemd unit reaches them.
 * Variables that are meant only for the daemon, such as {@code NOTIFY_SOCKET}, are removed.
 */
public final class ScriptEnvironment {
  /**
   * The variables that scripts do not inherit: those of sluice's launcher, those of systemd
   * (systemd.exec(5)), and those that affect dynamic linking or a shell's word splitting.
   */
  private static final Set<String> EXCLUDED_VARIABLES =
      Set.of(
          "SLUICE_NOROOT",
          "SLUICE_JAVA_OPTS",
          "SLUICE_SHIELDED",
          "SLUICE_SERVICE_CONFIG",
          "_JAVA_SR_SIGNUM",
          "NOTIFY_SOCKET",
          "WATCHDOG_PID",
          "WATCHDOG_USEC",
          "JOURNAL_STREAM",
          "RUNTIME_DIRECTORY",
          "STATE_DIRECTORY",
          "LD_PRELOAD",
          "LD_LIBRARY_PATH",
          "IFS");

  private static final Map<String, String> INHERITED = of(System.getenv());

  private ScriptEnvironment() {}

  /** The variables that scripts inherit from this process. */
  public static Map<String, String> inherited() {
    return INHERITED;
  }

  static Map<String, String> of(Map<String, String> environment) {
    return environment.entrySet().stream()
        .filter(e -> !EXCLUDED_VARIABLES.contains(e.getKey()))
        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}

package dev.sluice.diagnose.otherdaemons;

import dev.sluice.api.RuntimeDir;
import dev.sluice.diagnose.otherdaemons.GnuOptionParser.BadLineException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A keepalived or sluice daemon that runs on this host, as described by its command line in {@code
 * /proc}. {@link ConflictingDaemonFinder} and {@code sluice doctor} use it to find daemons that
 * conflict with this one.
 *
 * @param file the daemon's configuration file
 * @param vrrp whether the daemon runs VRRP at all
 * @param runtime the runtime directory of a sluice daemon, or null for keepalived
 */
public record OtherDaemon(long pid, Path file, boolean vrrp, @Nullable Path runtime) {
  /** The name of another daemon of sluice in messages. */
  public static final String SLUICE = "another sluice";

  /** The main class that the launcher starts. It identifies a Java process as sluice. */
  public static final String MAIN_CLASS = "dev.sluice.cli.Main";

  private static final Path KEEPALIVED_DEFAULT = Path.of("/etc/keepalived/keepalived.conf");
  private static final String RUNTIME_DIR = "--runtime-dir";

  /** Describes a process, or returns null if it is neither keepalived nor a sluice daemon. */
  public static @Nullable OtherDaemon of(long pid) {
    return of(pid, commandLine(pid), environment(pid), workingDirectory(pid));
  }

  /**
   * Returns the daemon that a command line starts, or null if it is neither keepalived nor a sluice
   * daemon.
   *
   * @param args the arguments from /proc/PID/cmdline, including the empty one at the end
   * @param environment the environment variables of the process
   * @param directory the working directory, against which relative paths are resolved
   */
  static @Nullable OtherDaemon of(
      long pid, List<String> args, Map<String, String> environment, Path directory) {
    int main = -1;
    for (int i = 0; i < args.size(); i++) {
      if (args.get(i).endsWith("/" + MAIN_CLASS)) {
        main = i;
      }
    }
    boolean java = !args.isEmpty() && args.getFirst().endsWith("java");
    if (args.isEmpty() || (java && main < 0)) {
      return null;
    }
    List<String> options = new ArrayList<>();
    String runtime = null;
    for (int i = Math.max(main, 0) + 1; i < args.size(); i++) {
      String arg = args.get(i);
      if (arg.startsWith(RUNTIME_DIR + "=")) {
        runtime = arg.substring(RUNTIME_DIR.length() + 1);
      } else if (arg.equals(RUNTIME_DIR) && i + 1 < args.size()) {
        runtime = args.get(++i);
      } else if (!arg.isEmpty()) {
        options.add(arg);
      }
    }
    if (main >= 0 && !options.isEmpty() && options.getFirst().equals("run")) {
      options.removeFirst();
    } else if (main >= 0 && (options.isEmpty() || !options.getFirst().startsWith("-"))) {
      return null;
    }
    try {
      var line = KeepalivedOptions.parse(options);
      String file = line.configFile();
      boolean runs = line.action() == KeepalivedOptions.Action.RUN;
      if (!runs || (file == null && main >= 0)) {
        return null;
      }
      Path of = file == null ? KEEPALIVED_DEFAULT : directory.resolve(file).normalize();
      Path at =
          main < 0 ? null : directory.resolve(RuntimeDir.of(runtime, environment).directory());
      return new OtherDaemon(pid, of, line.vrrp(), at);
    } catch (BadLineException | InvalidPathException e) {
      return null;
    }
  }

  private static List<String> commandLine(long pid) {
    try {
      byte[] bytes = Files.readAllBytes(Path.of("/proc/" + pid + "/cmdline"));
      return List.of(new String(bytes, StandardCharsets.UTF_8).split("\0", -1));
    } catch (IOException e) {
      return List.of();
    }
  }

  private static Path workingDirectory(long pid) {
    try {
      return Files.readSymbolicLink(Path.of("/proc/" + pid + "/cwd"));
    } catch (IOException e) {
      return Path.of("/");
    }
  }

  /**
   * Reads the only environment variable of a process that matters here, which names the runtime
   * directory.
   */
  private static Map<String, String> environment(long pid) {
    try {
      byte[] bytes = Files.readAllBytes(Path.of("/proc/" + pid + "/environ"));
      for (String entry : new String(bytes, StandardCharsets.UTF_8).split("\0", -1)) {
        if (entry.startsWith(RuntimeDir.VARIABLE + "=")) {
          return Map.of(RuntimeDir.VARIABLE, entry.substring(RuntimeDir.VARIABLE.length() + 1));
        }
      }
    } catch (IOException e) {
      // The process has exited.
    }
    return Map.of();
  }

  /** Returns a message that says why this daemon conflicts with ours, and how to stop it. */
  String conflictMessage(Set<String> shared) {
    String name = runtime == null ? "keepalived" : SLUICE;
    // Include nothing from the other daemon's command line, because people copy this text into a
    // root shell.
    String stop =
        runtime == null
            ? "'systemctl disable --now keepalived' (or 'kill " + pid + "')"
            : "'kill " + pid + "'";
    return name
        + " runs here as process "
        + pid
        + " with the same "
        + String.join(", ", shared)
        + ", and the two would conflict: stop it first, "
        + stop;
  }
}

package dev.sluice.diagnose.otherdaemons;

import dev.sluice.api.RuntimeDir;
import dev.sluice.diagnose.otherdaemons.GnuOptions.BadLineException;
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
 * A keepalived or a sluice of this machine, as its command line describes it.
 *
 * @param file its configuration
 * @param vrrp whether it speaks VRRP at all
 * @param runtime the runtime directory of a sluice; null: it is keepalived
 */
public record OtherDaemon(long pid, Path file, boolean vrrp, @Nullable Path runtime) {
  /** The name of another daemon of sluice in messages. */
  public static final String SLUICE = "another sluice";

  /** The class that the launcher starts, by which a process of Java is known as a sluice. */
  public static final String MAIN = "dev.sluice.cli.Main";

  private static final Path KEEPALIVED_DEFAULT = Path.of("/etc/keepalived/keepalived.conf");
  private static final String RUNTIME_DIR = "--runtime-dir";

  /** The daemon that a process is; null: neither keepalived nor a daemon of sluice. */
  public static @Nullable OtherDaemon of(long pid) {
    return of(pid, words(pid), environment(pid), workingDirectory(pid));
  }

  /**
   * The daemon that a command line starts; null: neither keepalived nor a daemon of sluice.
   *
   * @param words of /proc/PID/cmdline, with the empty one at the end
   * @param environment its variables
   * @param directory what relative names are relative to
   */
  static @Nullable OtherDaemon of(
      long pid, List<String> words, Map<String, String> environment, Path directory) {
    int main = -1;
    for (int i = 0; i < words.size(); i++) {
      if (words.get(i).endsWith("/" + MAIN)) {
        main = i;
      }
    }
    boolean java = !words.isEmpty() && words.getFirst().endsWith("java");
    if (words.isEmpty() || (java && main < 0)) {
      return null;
    }
    List<String> options = new ArrayList<>();
    String runtime = null;
    for (int i = Math.max(main, 0) + 1; i < words.size(); i++) {
      String word = words.get(i);
      if (word.startsWith(RUNTIME_DIR + "=")) {
        runtime = word.substring(RUNTIME_DIR.length() + 1);
      } else if (word.equals(RUNTIME_DIR) && i + 1 < words.size()) {
        runtime = words.get(++i);
      } else if (!word.isEmpty()) {
        options.add(word);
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

  private static List<String> words(long pid) {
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

  /** The variables of a process that matter here. */
  private static Map<String, String> environment(long pid) {
    try {
      byte[] bytes = Files.readAllBytes(Path.of("/proc/" + pid + "/environ"));
      for (String entry : new String(bytes, StandardCharsets.UTF_8).split("\0", -1)) {
        if (entry.startsWith(RuntimeDir.VARIABLE + "=")) {
          return Map.of(RuntimeDir.VARIABLE, entry.substring(RuntimeDir.VARIABLE.length() + 1));
        }
      }
    } catch (IOException e) {
      // It has ended.
    }
    return Map.of();
  }

  /** Why both must not run, with the remedy. */
  String sentence(Set<String> shared) {
    String name = runtime == null ? "keepalived" : SLUICE;
    // Nothing of its command line: people copy this into a root shell.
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

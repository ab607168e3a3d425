package dev.sluice.cli.command;

import dev.sluice.config.KeepalivedCompat;
import dev.sluice.diagnose.otherdaemons.OtherDaemon;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** How this very process was started. */
public final class OwnCommandLine {
  /** The option that ends the JVM's part of a command line. */
  private static final String MAIN_CLASS = OtherDaemon.MAIN;

  private OwnCommandLine() {}

  /**
   * The command that starts sluice again, without arguments: the launcher that started this one, as
   * it knows the JVM's flags and which signals a daemon must be started with; else the JVM as it
   * was started.
   */
  public static List<String> withoutArguments() {
    String launcher = System.getProperty("sluice.launcher");
    if (launcher != null && Files.isExecutable(Path.of(launcher))) {
      return List.of(launcher);
    }
    return jvm()
        .orElseThrow(() ->
            CommandException.failed(
                "cannot read the command line of this process: is /proc mounted?"));
  }

  /** Whether the launcher was called by the name {@code keepalived}. */
  public static boolean calledKeepalived() {
    return KeepalivedCompat.NAME.equals(System.getProperty("sluice.called"));
  }

  /** Like {@link #withoutArguments}, but what was called as keepalived is so again. */
  public static List<String> underTheSameName() {
    String path = System.getProperty("sluice.keepalived");
    // The launcher takes its name from $0. The command itself would add its options again.
    return path == null
        ? withoutArguments()
        : List.of(
            "/bin/bash",
            "-c",
            ". \"$1\" \"${@:2}\"",
            path,
            Path.of(withoutArguments().getFirst()).toAbsolutePath().toString());
  }

  /** Whether this JVM was started to be sluice, and not a test or another program. */
  public static boolean known() {
    return jvm().isPresent();
  }

  /** The JVM with its flags and the main class. */
  private static Optional<List<String>> jvm() {
    List<String> words = new ArrayList<>();
    try {
      Path self = Path.of("/proc/self/cmdline");
      String text = new String(Files.readAllBytes(self), Charset.defaultCharset());
      for (String word : text.split("\0", -1)) {
        words.add(word);
        if (word.equals(MAIN_CLASS) || word.endsWith("/" + MAIN_CLASS)) {
          words.set(0, System.getProperty("java.home") + "/bin/java");
          return Optional.of(words);
        }
      }
    } catch (IOException e) {
      // as good as another program
    }
    return Optional.empty();
  }
}

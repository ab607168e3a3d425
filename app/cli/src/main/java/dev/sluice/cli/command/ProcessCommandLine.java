package dev.sluice.cli.command;

import dev.sluice.api.command.CommandException;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.diagnose.otherdaemons.OtherDaemon;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Describes how this process was started, so that sluice can start itself again: as a background
 * daemon, as the agent of {@code apply --all}, or from a boot script. The facts come from system
 * properties that the launcher script sets, and from {@code /proc/self/cmdline}.
 */
public final class ProcessCommandLine {
  /** The main class, which ends the JVM's part of a command line. */
  private static final String MAIN_CLASS = OtherDaemon.MAIN_CLASS;

  private ProcessCommandLine() {}

  /**
   * Returns the command that starts sluice again, without arguments. The launcher script is
   * preferred, because it knows the JVM's flags and the signal dispositions that a daemon needs.
   * Without a launcher, the result is this JVM's own command line.
   */
  public static List<String> withoutArguments() {
    String launcher = System.getProperty("sluice.launcher");
    if (launcher != null && Files.isExecutable(Path.of(launcher))) {
      return List.of(launcher);
    }
    return readJvmCommand()
        .orElseThrow(() ->
            CommandException.failed(
                "cannot read the command line of this process: is /proc mounted?"));
  }

  /** Returns whether the launcher was called by the name {@code keepalived}. */
  public static boolean calledKeepalived() {
    return KeepalivedCompat.NAME.equals(System.getProperty("sluice.called"));
  }

  /**
   * Returns a command like that of {@link #withoutArguments}, which also passes on the name {@code
   * keepalived} if this process was called by that name.
   */
  public static List<String> underTheSameName() {
    String path = System.getProperty("sluice.keepalived");
    // The launcher takes its name from $0, so bash sources it with $0 set to keepalived's path.
    // Running that path itself would add its options a second time.
    return path == null
        ? withoutArguments()
        : List.of(
            "/bin/bash",
            "-c",
            ". \"$1\" \"${@:2}\"",
            path,
            Path.of(withoutArguments().getFirst()).toAbsolutePath().toString());
  }

  /** Returns whether this JVM runs sluice's main class, and not a test or another program. */
  public static boolean isSluiceProcess() {
    return readJvmCommand().isPresent();
  }

  /**
   * Returns this process's command line up to and including the main class, or empty if the main
   * class is not sluice's.
   */
  private static Optional<List<String>> readJvmCommand() {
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
      // Without /proc, this process is treated as another program.
    }
    return Optional.empty();
  }
}

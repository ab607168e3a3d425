package dev.sluice.cli.command;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.command.SudoUser;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * The output streams and the environment of a subcommand. Tests pass their own streams.
 *
 * @param out receives results
 * @param err receives progress and error messages
 * @param environment the process's environment variables
 * @param raw standard output without {@link EscapingOutput}, for sluice's own escape sequences and
 *     for the contents of files
 */
public record Terminal(
    PrintStream out, PrintStream err, Map<String, String> environment, PrintStream raw) {
  public Terminal {
    environment = Map.copyOf(environment);
  }

  /** Creates a terminal that passes all output on without escaping. */
  public Terminal(PrintStream out, PrintStream err, Map<String, String> environment) {
    this(out, err, environment, out);
  }

  /**
   * Returns the process's own streams. They use UTF-8 regardless of the locale, because an init
   * script runs in the "C" locale, where non-ASCII characters would be lost.
   */
  public static Terminal ofProcess(ErrorTrackingStdout out) {
    return of(out, new FileOutputStream(FileDescriptor.err), System.getenv());
  }

  /** Wraps the given streams in the same way as those of the process. */
  public static Terminal of(OutputStream out, OutputStream err, Map<String, String> environment) {
    return new Terminal(
        utf8(new EscapingOutput(out)), utf8(new EscapingOutput(err)), environment, utf8(out));
  }

  private static PrintStream utf8(OutputStream stream) {
    return new PrintStream(stream, true, StandardCharsets.UTF_8);
  }

  /** Prints a message on standard error, with the prefix {@code sluice: }. */
  public void printError(String sentence) {
    err.println("sluice: " + sentence);
  }

  /** Returns how to word advised commands for the user who runs this command. */
  public CommandWording wording() {
    return new CommandWording(SudoUser.uid(environment).isPresent(), "");
  }

  /** Returns the name of the user who runs the command, for the daemon's log. */
  public String user() {
    return environment.getOrDefault("SUDO_USER", System.getProperty("user.name", "somebody"));
  }
}

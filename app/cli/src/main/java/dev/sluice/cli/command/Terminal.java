package dev.sluice.cli.command;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * The streams of a verb: results go to {@code out}, progress and complaints to {@code err}.
 *
 * @param environment the process's variables
 * @param raw standard output without {@link EscapingOutput}, for sluice's own escape sequences and
 *     for the contents of files
 */
public record Terminal(
    PrintStream out, PrintStream err, Map<String, String> environment, PrintStream raw) {
  public Terminal {
    environment = Map.copyOf(environment);
  }

  /** Streams that are no terminal's, and get everything unchanged. */
  public Terminal(PrintStream out, PrintStream err, Map<String, String> environment) {
    this(out, err, environment, out);
  }

  /**
   * The process's own streams, in UTF-8 whatever the locale says: an init script runs under "C",
   * and a log that lost its dashes helps nobody.
   */
  public static Terminal ofProcess(StandardOutput out) {
    return of(out, new FileOutputStream(FileDescriptor.err), System.getenv());
  }

  /** Streams that get what those of a process would. */
  public static Terminal of(OutputStream out, OutputStream err, Map<String, String> environment) {
    return new Terminal(
        utf8(new EscapingOutput(out)), utf8(new EscapingOutput(err)), environment, utf8(out));
  }

  private static PrintStream utf8(OutputStream stream) {
    return new PrintStream(stream, true, StandardCharsets.UTF_8);
  }

  /** Writes a line to standard error. */
  public void complain(String sentence) {
    err.println("sluice: " + sentence);
  }

  /** Who is at the keyboard, for the daemon's log. */
  public String user() {
    return environment.getOrDefault("SUDO_USER", System.getProperty("user.name", "somebody"));
  }
}

package dev.sluice.daemon.log;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Writes log lines to standard error, on the thread of {@link LogWriter}. For people, each line
 * starts with the time and the level. If journald reads the output, each line starts with a syslog
 * priority such as {@code <6>} instead.
 */
final class StderrSink implements LogSink {
  private final PrintStream out =
      new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);
  private final boolean journald;

  /** Creates a sink for a terminal, or for journald, which adds timestamps of its own. */
  StderrSink(boolean journald) {
    this.journald = journald;
  }

  @Override
  public void write(LogWriter.Line line) {
    if (journald) {
      out.println("<" + LogPriority.of(line.level()) + ">" + line.text());
    } else {
      out.println(withTimeAndLevel(line));
    }
  }

  /** Formats a line for people. */
  static String withTimeAndLevel(LogWriter.Line line) {
    Instant time = Instant.ofEpochMilli(line.epochMillis()).truncatedTo(ChronoUnit.MILLIS);
    String timestamp = time.toString();
    // Instant omits the fraction of a whole second. Add it, so that the columns stay aligned.
    if (timestamp.length() == 20) {
      timestamp = timestamp.substring(0, 19) + ".000Z";
    }
    return timestamp + " " + LogPriority.label(line.level()) + " " + line.text();
  }
}

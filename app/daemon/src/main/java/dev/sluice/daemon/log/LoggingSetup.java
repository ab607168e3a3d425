package dev.sluice.daemon.log;

import dev.sluice.daemon.process.RunOptions;
import dev.sluice.linux.socket.SyslogSender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Configures and flushes the daemon's log, which {@link LogWriter} writes on a background thread.
 * The main thread sets the level and the destination (standard error or syslog) at the start, and
 * the log is flushed before the process exits.
 */
public final class LoggingSetup {
  private static final long FLUSH_TIMEOUT_MILLIS = 500;

  private LoggingSetup() {}

  /** Sets the log's initial level, and its destination for the lifetime of the process. */
  public static void configure(System.Logger.Level level, RunOptions.LogTarget target) {
    var writer = LogWriter.instance();
    writer.threshold(level);
    String facility = target.facility();
    if (facility != null) {
      var syslog = SyslogSender.open(SyslogSender.facility(facility), "sluice");
      // The journal gets the line through syslog's socket, which alone carries a facility.
      LogSink console = target.console() && !hasJournal() ? new StderrSink(false) : _ -> {};
      writer.sink(line -> {
        console.write(line);
        syslog.log(LogPriority.of(line.level()), line.text());
      });
    }
  }

  /** Returns whether standard error goes to the journal: see JOURNAL_STREAM in systemd.exec(5). */
  public static boolean hasJournal() {
    String stream = System.getenv("JOURNAL_STREAM");
    try {
      // Programs inherit the variable, even if their output is redirected.
      return stream != null
          && stream.endsWith(":" + Files.getAttribute(Path.of("/proc/self/fd/2"), "unix:ino"));
    } catch (IOException _) {
      return true;
    }
  }

  /** Waits up to half a second until the queued lines have been written. */
  public static void flush() {
    LogWriter.instance().flush(FLUSH_TIMEOUT_MILLIS);
  }
}

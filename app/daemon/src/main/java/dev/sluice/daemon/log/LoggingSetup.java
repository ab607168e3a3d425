package dev.sluice.daemon.log;

import dev.sluice.daemon.process.RunOptions;
import dev.sluice.linux.socket.SyslogSender;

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
    switch (target) {
      case STDERR -> {}
      case SYSLOG -> {
        var syslog = SyslogSender.open(SyslogSender.DAEMON, "sluice");
        writer.sink(line -> syslog.log(LogPriority.of(line.level()), line.text()));
      }
    }
  }

  /** Waits up to half a second until the queued lines have been written. */
  public static void flush() {
    LogWriter.instance().flush(FLUSH_TIMEOUT_MILLIS);
  }
}

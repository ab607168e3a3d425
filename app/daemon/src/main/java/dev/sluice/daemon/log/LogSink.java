package dev.sluice.daemon.log;

/**
 * A destination for log lines, such as standard error or syslog. Only the thread of {@link
 * LogWriter} calls it.
 */
@FunctionalInterface
interface LogSink {
  /** Writes one line. If this method throws, the line is counted as lost and is not retried. */
  void write(LogWriter.Line line);
}

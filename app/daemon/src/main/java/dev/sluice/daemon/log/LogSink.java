package dev.sluice.daemon.log;

/** A destination of the log's lines; called from the log's thread only. */
@FunctionalInterface
interface LogSink {
  /** Writes one line; a failure is the sink's own to bear. */
  void write(LogWriter.Line line);
}

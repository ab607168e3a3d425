package dev.sluice.daemon.log;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.text.MessageFormat;
import java.util.ResourceBundle;
import org.jspecify.annotations.Nullable;

/**
 * Routes every {@link System.Logger} in the process to the asynchronous {@link LogWriter}. The JDK
 * finds this class through the service loader. Messages are formatted on the calling thread, and
 * loggers outside sluice are limited to warnings and errors.
 */
public final class SluiceLoggerFinder extends System.LoggerFinder {
  /** Called by the service loader. */
  public SluiceLoggerFinder() {}

  @Override
  public System.Logger getLogger(String name, Module module) {
    return new QueueLogger(name);
  }

  private record QueueLogger(String name) implements System.Logger {
    @Override
    public String getName() {
      return name;
    }

    @Override
    public boolean isLoggable(Level level) {
      // The JDK's own loggers are ignored below warning level. Test that first: the JDK checks a
      // logger at every exit, which should not make each command start the writer's thread.
      return (name.startsWith("dev.sluice") || level.getSeverity() >= Level.WARNING.getSeverity())
          && LogWriter.instance().isEnabled(level);
    }

    @Override
    public void log(
        Level level,
        @Nullable ResourceBundle bundle,
        @Nullable String text,
        @Nullable Throwable thrown) {
      if (!isLoggable(level)) {
        return;
      }
      String line = String.valueOf(text);
      if (thrown != null) {
        var trace = new StringWriter();
        thrown.printStackTrace(new PrintWriter(trace));
        line = line + System.lineSeparator() + trace;
      }
      offer(level, line);
    }

    @Override
    public void log(
        Level level,
        @Nullable ResourceBundle bundle,
        @Nullable String format,
        @Nullable Object... params) {
      if (!isLoggable(level) || format == null) {
        return;
      }
      offer(
          level,
          params == null || params.length == 0 ? format : MessageFormat.format(format, params));
    }

    private void offer(Level level, String text) {
      LogWriter.instance().offer(new LogWriter.Line(System.currentTimeMillis(), level, name, text));
    }
  }
}

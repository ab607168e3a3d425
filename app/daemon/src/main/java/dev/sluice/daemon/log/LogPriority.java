package dev.sluice.daemon.log;

/**
 * Maps log levels to syslog's priority numbers, and to the fixed-width labels that appear in log
 * lines on standard error.
 */
final class LogPriority {
  private LogPriority() {}

  static int of(System.Logger.Level level) {
    return switch (level) {
      case ERROR -> 3;
      case WARNING -> 4;
      case INFO -> 6;
      case ALL, TRACE, DEBUG, OFF -> 7;
    };
  }

  static String label(System.Logger.Level level) {
    return switch (level) {
      case ERROR -> "error  ";
      case WARNING -> "warning";
      case INFO -> "info   ";
      case ALL, TRACE, DEBUG, OFF -> "debug  ";
    };
  }
}

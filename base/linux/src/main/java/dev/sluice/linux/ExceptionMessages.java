package dev.sluice.linux;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Turns an exception into a message for the operator. The messages of sluice's own exceptions are
 * written for operators and pass through, and I/O errors go through {@link FileError}. Any other
 * exception is reported as a bug, and its stack trace is logged once, because the JDK's messages
 * and class names mean nothing to an operator. Thread-safe.
 */
public final class ExceptionMessages {
  /**
   * The exception class and top stack frame of each bug that has been logged. Some bugs recur every
   * second.
   */
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  private ExceptionMessages() {}

  /**
   * Returns the reason for a failure as a message for the operator.
   *
   * @param log receives the stack trace of an unexpected exception
   */
  public static String of(Throwable fault, System.Logger log) {
    String message = fault.getMessage();
    if (fault instanceof IOException io) {
      return FileError.reason(io);
    }
    if (message != null && isSluiceException(fault)) {
      return message;
    }
    StackTraceElement[] frames = fault.getStackTrace();
    if (LOGGED.add(fault.getClass() + (frames.length == 0 ? "" : " " + frames[0]))) {
      log.log(System.Logger.Level.ERROR, "a bug in sluice, please report it", fault);
    }
    return "a bug in sluice; the log shows where";
  }

  private static boolean isSluiceException(Throwable fault) {
    StackTraceElement[] frames = fault.getStackTrace();
    return fault.getClass().getName().startsWith("dev.sluice.")
        || ((fault instanceof IllegalArgumentException || fault instanceof IllegalStateException)
            && frames.length > 0
            && frames[0].getClassName().startsWith("dev.sluice."));
  }
}

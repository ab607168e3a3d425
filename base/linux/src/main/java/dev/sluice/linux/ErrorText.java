package dev.sluice.linux;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The text that people read about an exception. Messages of our own are written for them; those of
 * the JDK and the names of its classes are not.
 */
public final class ErrorText {
  /** The places of defects that were logged already: some come back each second. */
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  private ErrorText() {}

  /**
   * The reason in words.
   *
   * @param log gets the place of what nobody foresaw
   */
  public static String of(Throwable fault, System.Logger log) {
    String message = fault.getMessage();
    if (fault instanceof IOException io) {
      return FileError.reason(io);
    }
    if (message != null && isOurs(fault)) {
      return message;
    }
    StackTraceElement[] places = fault.getStackTrace();
    if (LOGGED.add(fault.getClass() + (places.length == 0 ? "" : " " + places[0]))) {
      log.log(System.Logger.Level.ERROR, "a bug in sluice, please report it", fault);
    }
    return "a bug in sluice; the log shows where";
  }

  private static boolean isOurs(Throwable fault) {
    StackTraceElement[] places = fault.getStackTrace();
    return fault.getClass().getName().startsWith("dev.sluice.")
        || ((fault instanceof IllegalArgumentException || fault instanceof IllegalStateException)
            && places.length > 0
            && places[0].getClassName().startsWith("dev.sluice."));
  }
}

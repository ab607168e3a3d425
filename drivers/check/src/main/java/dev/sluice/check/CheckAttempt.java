package dev.sluice.check;

import dev.sluice.linux.SyscallException;
import java.util.function.Consumer;

/**
 * A single execution of a health check, such as one HTTP request or one run of a script; also
 * called a <em>try</em>. {@link RunningCheck} gets a new attempt from {@link AttemptFactory} each
 * time. An attempt runs on the check thread, and reports its end exactly once unless it is
 * canceled.
 */
interface CheckAttempt {

  /** Starts the attempt. The callback may run before this method returns. */
  void start(Consumer<End> whenEnded);

  /** Aborts the attempt without reporting an outcome, and releases its resources. */
  void cancel();

  /** Returns whether the server has accepted a TCP connection. */
  default boolean isConnected() {
    return false;
  }

  /** How an attempt ended. */
  sealed interface End {
    /** The attempt passed or failed, and its outcome counts for the server. */
    record Completed(CheckOutcome outcome) implements End {}

    /**
     * The attempt failed because this host lacked a resource, so it says nothing about the server.
     */
    record Inconclusive(String reason) implements End {}

    /** The attempt did not start, because no file descriptor was left. */
    record Exhausted(String reason) implements End {}

    /**
     * Returns the end of an attempt that an exception aborted. It counts as a failure, whatever the
     * cause, because without an outcome the server would stay up forever. Only a lack of local
     * resources is inconclusive.
     */
    static End fromException(Throwable fault, long totalNanos) {
      if (fault instanceof OutOfMemoryError
          || (fault instanceof SyscallException e
              && LocalResourceErrors.isLocalFault(e.errno(), false))) {
        return new Inconclusive(String.valueOf(fault.getMessage()));
      }
      String why = fault.getMessage() == null ? "" : ": " + fault.getMessage();
      return new Completed(
          CheckOutcome.failed(
              "the check cannot be made: " + fault.getClass().getSimpleName() + why, totalNanos));
    }
  }
}

package dev.sluice.check;

import dev.sluice.linux.SyscallException;
import java.util.function.Consumer;

/**
 * One try of one check. Belongs to the loop's thread; reports its outcome once, or is cancelled.
 */
interface Attempt {

  /** Begins; the outcome may be reported before this returns. */
  void start(Consumer<End> whenEnded);

  /** Gives up without an outcome and releases everything. */
  void cancel();

  /** Whether the server has accepted a TCP connection. */
  default boolean isConnected() {
    return false;
  }

  /** The end of a try. */
  sealed interface End {
    /** The outcome says something about the server. */
    record Judged(CheckOutcome outcome) implements End {}

    /** It failed because this machine lacked something, and says nothing about the server. */
    record Inconclusive(String reason) implements End {}

    /** It did not begin: no descriptor was left. */
    record Exhausted(String reason) implements End {}

    /**
     * The end of a try that an exception broke off. It counts as a failure, wherever the fault was:
     * without an outcome the server would stay up for ever. Only if this machine lacked something
     * it is inconclusive.
     */
    static End broken(Throwable fault, long totalNanos) {
      if (fault instanceof OutOfMemoryError
          || (fault instanceof SyscallException e && LocalFaults.isOne(e.errno(), false))) {
        return new Inconclusive(String.valueOf(fault.getMessage()));
      }
      String why = fault.getMessage() == null ? "" : ": " + fault.getMessage();
      return new Judged(
          CheckOutcome.failed(
              "the check cannot be made: " + fault.getClass().getSimpleName() + why, totalNanos));
    }
  }
}

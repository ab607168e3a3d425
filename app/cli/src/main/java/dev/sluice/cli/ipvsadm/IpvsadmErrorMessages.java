package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsOutcome;
import java.util.Optional;

/**
 * Translates the outcome of a refused change into the error message that ipvsadm prints, which
 * depends on the operation. The daemon's own explanation follows on a second line.
 */
final class IpvsadmErrorMessages {
  /** The error message for a service that does not exist. */
  static final String NO_SERVICE = "No such service";

  private static final String INVALID =
      "Invalid operation.  Possibly wrong module version, address not unicast, ...";

  private IpvsadmErrorMessages() {}

  /** Returns ipvsadm's error message, followed by a second line if the daemon gave a reason. */
  static String text(Operation operation, IpvsOutcome outcome) {
    String message = message(operation, outcome);
    return outcome.detail() == null ? message : message + "\nsluice: " + outcome.detail();
  }

  /**
   * Returns the daemon's remark about a successful change, if there is one, as a line for standard
   * error.
   */
  static Optional<String> note(IpvsOutcome outcome) {
    return Optional.ofNullable(outcome.detail()).map(detail -> "sluice: " + detail);
  }

  private static String message(Operation operation, IpvsOutcome outcome) {
    if (operation == Operation.START_DAEMON && outcome.result() == IpvsOutcome.Result.EXISTS) {
      return "Daemon has already run";
    }
    if (operation == Operation.STOP_DAEMON && outcome.result() == IpvsOutcome.Result.NO_SERVICE) {
      return "No daemon is running";
    }
    if (operation == Operation.ADD_LOCAL_ADDRESS && outcome.result() == IpvsOutcome.Result.EXISTS) {
      return "Local address already exists";
    }
    if (outcome.result() == IpvsOutcome.Result.NO_SERVER
        && operation == Operation.DELETE_LOCAL_ADDRESS) {
      return "No such local address";
    }
    boolean server =
        switch (operation) {
          case ADD_SERVER, EDIT_SERVER, DELETE_SERVER -> true;
          case ADD_SERVICE,
              EDIT_SERVICE,
              DELETE_SERVICE,
              FLUSH,
              ZERO,
              ZERO_ALL,
              SET_TIMEOUTS,
              START_DAEMON,
              STOP_DAEMON,
              ADD_LOCAL_ADDRESS,
              DELETE_LOCAL_ADDRESS ->
              false;
        };
    return switch (outcome.result()) {
      case DONE -> "";
      case EXISTS -> server ? "Destination already exists" : "Service already exists";
      case NO_SERVICE -> server ? "Service not defined" : NO_SERVICE;
      case NO_SERVER -> "No such destination";
      case NO_SCHEDULER -> "Scheduler or persistence engine not found";
      case OUT_OF_RANGE -> "Numerical result out of range";
      case NO_ROOM -> "Memory allocation problem";
      case NO_DEVICE -> "No such device";
      case INVALID -> INVALID;
    };
  }
}

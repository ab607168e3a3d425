package dev.sluice.daemon.loop;

/**
 * Thrown when the core thread does not finish a submitted task before the timeout, usually because
 * it is occupied with a long task such as a large reload. The task is not canceled, and may still
 * run later.
 */
public final class CoreThreadBusyException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  CoreThreadBusyException(Throwable cause) {
    super("the core thread did not answer in time", cause);
  }
}

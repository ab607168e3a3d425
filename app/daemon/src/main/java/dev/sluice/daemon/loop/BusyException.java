package dev.sluice.daemon.loop;

/** The core thread had no time for a question: it has a long task, such as a large reload. */
public final class BusyException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  BusyException(Throwable cause) {
    super("the core thread did not answer in time", cause);
  }
}

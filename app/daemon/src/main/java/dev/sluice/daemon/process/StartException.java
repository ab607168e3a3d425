package dev.sluice.daemon.process;

/**
 * Signals that the daemon cannot start. The message tells the operator why and what to do, and the
 * process ends with the exception's exit code.
 */
public final class StartException extends Exception {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  public StartException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  /** Returns the exit code with which the process should end. */
  public int exitCode() {
    return exitCode;
  }
}

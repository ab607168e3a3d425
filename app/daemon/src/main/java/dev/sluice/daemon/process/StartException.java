package dev.sluice.daemon.process;

/** The daemon cannot start; the message says why and what to do, in words for the operator. */
public final class StartException extends Exception {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  /** Creates it with the exit code of the process. */
  public StartException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  /** The exit code of the process. */
  public int exitCode() {
    return exitCode;
  }
}

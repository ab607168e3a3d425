package dev.sluice.api.command;

import dev.sluice.api.ExitCode;

/**
 * Ends a subcommand with a message for the user and an exit code. {@code Main} catches the
 * exception and prints the message on standard error, without a stack trace.
 */
public final class CommandException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  /**
   * Creates the exception.
   *
   * @param exitCode one of {@link ExitCode}
   * @param message what failed, why, and how to fix it, on one line
   */
  public CommandException(int exitCode, String message) {
    super(
        message,
        /* cause= */ null,
        /* enableSuppression= */ false,
        /* writableStackTrace= */ false);
    this.exitCode = exitCode;
  }

  /** Returns an exception for a valid command that could not be carried out. */
  public static CommandException failed(String message) {
    return new CommandException(ExitCode.FAILED, message);
  }

  /** Returns an exception for an invalid command line. */
  public static CommandException usage(String message) {
    return new CommandException(ExitCode.USAGE, message);
  }

  public int exitCode() {
    return exitCode;
  }
}

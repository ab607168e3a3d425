package dev.sluice.api;

/** The process exit codes that all subcommands of {@code sluice} share. */
public final class ExitCode {
  public static final int OK = 0;
  public static final int FAILED = 1;
  public static final int USAGE = 2;

  /** The command ran correctly and its result is negative, as with a check that does not pass. */
  public static final int NO = 3;

  private ExitCode() {}
}

package dev.sluice.cli.ipvsadm;

/**
 * Reports an invalid ipvsadm command line, with the message and the exit code that ipvsadm would
 * give.
 */
final class IpvsadmUsageException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The exit code for a line with invalid values or conflicting options. */
  static final int USAGE = 2;

  /**
   * The exit code for a line that cannot be parsed, and for a change that the table refuses:
   * ipvsadm's {@code -1}.
   */
  static final int REFUSED = 255;

  private final int exitCode;

  private IpvsadmUsageException(int exitCode, String message) {
    super(
        message,
        /* cause= */ null,
        /* enableSuppression= */ false,
        /* writableStackTrace= */ false);
    this.exitCode = exitCode;
  }

  /** Returns an error for an invalid value or conflicting options, with exit code 2. */
  static IpvsadmUsageException usage(String message) {
    return new IpvsadmUsageException(USAGE, message);
  }

  /** Returns an error for a line that cannot be parsed, with exit code 255. */
  static IpvsadmUsageException refused(String message) {
    return new IpvsadmUsageException(REFUSED, message);
  }

  int exitCode() {
    return exitCode;
  }

  String text() {
    return String.valueOf(getMessage());
  }
}

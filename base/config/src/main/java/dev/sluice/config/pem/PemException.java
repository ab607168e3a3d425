package dev.sluice.config.pem;

/**
 * Thrown when a certificate or key file cannot be read or parsed. The message names the file and
 * the reason.
 */
public final class PemException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String file;
  private final boolean forbidden;

  PemException(String file, String message) {
    this(file, message, false);
  }

  PemException(String file, String message, boolean forbidden) {
    super(message);
    this.file = file;
    this.forbidden = forbidden;
  }

  /** The path of the file, as written. */
  String file() {
    return file;
  }

  /** Returns whether access was denied, so that another user might be able to read the file. */
  boolean forbidden() {
    return forbidden;
  }
}

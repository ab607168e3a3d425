package dev.sluice.config.pem;

/** A file that does not give what it is there for; the message says which one, and why. */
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

  /** Whether another user may read it. */
  boolean forbidden() {
    return forbidden;
  }
}

package dev.sluice.discovery;

/**
 * Thrown when a DNS lookup or a server file yields no usable list of servers. The message and the
 * remedy are written for the operator.
 */
final class ServerSourceException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String remedy;

  ServerSourceException(String fact, String remedy) {
    super(fact, /* cause= */ null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    this.remedy = remedy;
  }

  /** Returns what the operator can do to fix the fault. */
  String remedy() {
    return remedy;
  }
}

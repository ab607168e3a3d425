package dev.sluice.discovery;

/** A source gives no usable list of servers. */
final class SourceException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String remedy;

  SourceException(String fact, String remedy) {
    super(fact, /* cause= */ null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    this.remedy = remedy;
  }

  /** What would mend it. */
  String remedy() {
    return remedy;
  }
}

package dev.sluice.check;

/** The state of a health check as status reports show it. {@link CheckerState#phase} derives it. */
public enum CheckPhase {
  /** The check has not yet decided between up and down. */
  UNCHECKED("unchecked"),
  /** The server is up, and the last attempt passed. */
  UP("up"),
  /** The server counts as up, but the last attempt failed and is being retried. */
  GOING_DOWN("going_down"),
  /** The server is down, because an attempt and all its retries failed. */
  DOWN("down"),
  /**
   * The server counts as down. The URL that failed passes again, but further attempts must still
   * pass.
   */
  GOING_UP("going_up");

  private final String wireName;

  CheckPhase(String wireName) {
    this.wireName = wireName;
  }

  /** Returns the name that is shown to users. */
  public String wireName() {
    return wireName;
  }
}

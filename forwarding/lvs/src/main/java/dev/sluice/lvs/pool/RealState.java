package dev.sluice.lvs.pool;

/** The state of a real server, in the words of the status display. */
public enum RealState {
  /** Alive by its checks. */
  UP("up"),
  /** Alive, but a checker is retrying after a failure. */
  GOING_DOWN("going_down"),
  /** A checker is down. */
  DOWN("down"),
  /** Not alive yet; every checker that is down begins to pass. */
  GOING_UP("going_up"),
  /** No verdict yet, or nothing checks it. */
  UNCHECKED("unchecked"),
  /** Alive, and without new connections: an operator drains it, or it has drained itself. */
  DRAINING("draining"),
  /** An operator works on it: nothing checks it, and it gets no new connections. */
  MAINTENANCE("maintenance");

  private final String word;

  RealState(String word) {
    this.word = word;
  }

  /** The word shown to users. */
  public String word() {
    return word;
  }
}

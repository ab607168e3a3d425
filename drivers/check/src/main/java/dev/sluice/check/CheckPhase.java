package dev.sluice.check;

/** The state of a checker, in the words of the status display. */
public enum CheckPhase {
  /** No verdict yet. */
  UNCHECKED("unchecked"),
  /** All tries pass. */
  UP("up"),
  /** It counts as up, but the last try failed and is being retried. */
  GOING_DOWN("going_down"),
  /** All its tries failed. */
  DOWN("down"),
  /** It counts as down; the URL that failed passes again, the others are still to be tried. */
  GOING_UP("going_up");

  private final String word;

  CheckPhase(String word) {
    this.word = word;
  }

  /** The word shown to users. */
  public String word() {
    return word;
  }
}

package dev.sluice.cli.text;

import java.util.HashMap;
import java.util.Map;

/** The remedies that one screen has printed so far, so that it prints each of them only once. */
public final class ShownRemedies {
  private final Map<String, String> firstSubjects = new HashMap<>();

  /** Starts a screen. */
  public ShownRemedies() {}

  /**
   * Returns the remedy the first time, and afterwards a reference to the entry that has it.
   *
   * @param subject the words by which a reader finds this entry on the screen
   */
  public String once(String remedy, String subject) {
    String first = firstSubjects.putIfAbsent(remedy, subject);
    return first == null ? remedy : "the same as for " + first + " above";
  }
}

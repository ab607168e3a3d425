package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;

/** Who gets the keys. */
sealed interface Mode {
  /** The list. */
  record Browsing() implements Mode {}

  /**
   * The filter, which is typed.
   *
   * @param before in force until now
   */
  record Filtering(String before) implements Mode {}

  /**
   * A page of text over the list.
   *
   * @param first the line at its top
   */
  record Reading(String title, String text, int first) implements Mode {}

  /**
   * A question.
   *
   * @param text what would happen
   * @param generation that the answer is about
   */
  record Asking(ServiceChange change, String text, long generation) implements Mode {}
}

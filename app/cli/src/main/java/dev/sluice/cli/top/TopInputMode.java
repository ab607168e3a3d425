package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;

/**
 * The input mode of {@code sluice top}, which decides what the screen shows and how {@link
 * TopViewModel} interprets a key press.
 */
sealed interface TopInputMode {
  /** The user navigates the service list. */
  record Browsing() implements TopInputMode {}

  /**
   * The user is typing a filter.
   *
   * @param before the previous filter, which Esc restores
   */
  record Filtering(String before) implements TopInputMode {}

  /**
   * A scrollable page of text, such as the help, covers the list.
   *
   * @param first the index of the first visible line
   */
  record Paging(String title, String text, int first) implements TopInputMode {}

  /**
   * The user is asked to confirm a change.
   *
   * @param text what the change would do
   * @param generation the configuration generation on which the dry run was based
   */
  record Confirming(ServiceChange change, String text, long generation) implements TopInputMode {}
}

package dev.sluice.report.dump;

import dev.sluice.config.TextSanitizer;

/**
 * Builds the text of one data dump with keepalived's indentation: one space for an object, three
 * for a property, and five for a list item. {@link KeepalivedDumpWriter} creates a builder for each
 * file; it is not thread-safe.
 */
final class DumpTextBuilder {
  private final StringBuilder text = new StringBuilder();

  void section(String title) {
    text.append("------< ").append(title).append(" >------\n");
  }

  void topLevel(String line) {
    text.append(' ').append(line).append('\n');
  }

  void property(String line) {
    text.append("   ").append(line).append('\n');
  }

  void property(String name, Object value) {
    property(name + " = " + value);
  }

  void item(String line) {
    text.append("     ").append(line).append('\n');
  }

  /** Writes a heading and its items, or nothing if there are no items. */
  void list(String title, Iterable<String> items) {
    boolean first = true;
    for (String item : items) {
      if (first) {
        property(title + " :");
        first = false;
      }
      item(item);
    }
  }

  String text() {
    return TextSanitizer.lines(text.toString());
  }
}

package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * The prefix of a conditional line: {@code @name} or {@code @^name}.
 *
 * @param length of the prefix
 */
record Condition(String name, boolean negated, int length) {
  /** Null: the line has no prefix, or nothing behind it. */
  static @Nullable Condition of(String line) {
    if (!line.startsWith("@")) {
      return null;
    }
    boolean negated = line.startsWith("@^");
    int from = negated ? 2 : 1;
    int blank = from;
    while (blank < line.length() && !TracedText.isBlank(line.charAt(blank))) {
      blank++;
    }
    return blank < line.length()
        ? new Condition(line.substring(from, blank), negated, blank)
        : null;
  }

  /** The line without this prefix. */
  TracedText strip(TracedText line) {
    return line.substring(length).strip();
  }
}

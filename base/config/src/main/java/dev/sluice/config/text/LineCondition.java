package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * The prefix of a conditional line. A line with {@code @name} applies only where the configuration
 * ID is that name, and a line with {@code @^name} applies everywhere else. See {@link
 * ConditionalId}.
 *
 * @param length the number of characters in the prefix
 */
record LineCondition(String name, boolean negated, int length) {
  /** Parses the prefix of a line. Returns null if there is no prefix, or nothing after it. */
  static @Nullable LineCondition of(String line) {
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
        ? new LineCondition(line.substring(from, blank), negated, blank)
        : null;
  }

  /** The line without this prefix. */
  TracedText strip(TracedText line) {
    return line.substring(length).strip();
  }
}

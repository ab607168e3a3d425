package dev.sluice.lab;

/**
 * Searches logs and command output for a phrase without matching only part of a number or an
 * address. For example, "0 failed" is not found in "10 failed".
 */
final class PhraseMatcher {
  private PhraseMatcher() {}

  /**
   * Returns whether the text contains the phrase at a position where no number or address continues
   * beyond either end of the phrase.
   */
  static boolean isIn(String text, String phrase) {
    for (int at = text.indexOf(phrase); at >= 0; at = text.indexOf(phrase, at + 1)) {
      if (!numberContinues(text, at, -1) && !numberContinues(text, at + phrase.length() - 1, 1)) {
        return true;
      }
    }
    return false;
  }

  private static boolean numberContinues(String text, int end, int step) {
    return isDigit(text, end)
        && (isDigit(text, end + step)
            || (isDigit(text, end + 2 * step) && text.charAt(end + step) == '.'));
  }

  private static boolean isDigit(String text, int at) {
    return at >= 0 && at < text.length() && Character.isDigit(text.charAt(at));
  }
}

package dev.sluice.lab;

/** Looks for a phrase whose numbers are whole: "0 failed" is not in "10 failed". */
final class Phrase {
  private Phrase() {}

  /** Whether the text has the phrase where no number or address goes on at either of its ends. */
  static boolean isIn(String text, String phrase) {
    for (int at = text.indexOf(phrase); at >= 0; at = text.indexOf(phrase, at + 1)) {
      if (!goesOn(text, at, -1) && !goesOn(text, at + phrase.length() - 1, 1)) {
        return true;
      }
    }
    return false;
  }

  private static boolean goesOn(String text, int end, int step) {
    return isDigit(text, end)
        && (isDigit(text, end + step)
            || (isDigit(text, end + 2 * step) && text.charAt(end + step) == '.'));
  }

  private static boolean isDigit(String text, int at) {
    return at >= 0 && at < text.length() && Character.isDigit(text.charAt(at));
  }
}

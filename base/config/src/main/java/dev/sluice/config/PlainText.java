package dev.sluice.config;

import dev.sluice.linux.ByteText;
import java.util.function.IntPredicate;

/**
 * Words from outside (what a script wrote, what a server answered, what a file holds) as they may
 * stand in a log, on a terminal, in a mail and in JSON: without characters that move the cursor,
 * colour the screen, turn the direction of writing or begin another line. A question mark stands
 * for each of them, a blank for a tabulator. The code that takes such words in cleans them; its
 * readers need not.
 */
public final class PlainText {
  private PlainText() {}

  /** Fit for one line. */
  public static String line(String text) {
    return cleaned(ByteText.shown(text), PlainText::unfit);
  }

  /** Fit for several lines: line ends stay. */
  public static String lines(String text) {
    return cleaned(ByteText.shown(text).replace("\r\n", "\n"), c -> c != '\n' && unfit(c));
  }

  private static boolean unfit(int c) {
    return switch (Character.getType(c)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          true;
      default -> false;
    };
  }

  private static String cleaned(String text, IntPredicate unfit) {
    StringBuilder clean = null;
    int c;
    for (int i = 0; i < text.length(); i += Character.charCount(c)) {
      c = text.codePointAt(i);
      if (unfit.test(c)) {
        clean = clean == null ? new StringBuilder(text.length()).append(text, 0, i) : clean;
        clean.append(c == '\t' ? ' ' : '?');
      } else if (clean != null) {
        clean.appendCodePoint(c);
      }
    }
    return clean == null ? text : clean.toString();
  }
}

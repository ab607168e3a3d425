package dev.sluice.config;

import dev.sluice.linux.LosslessUtf8;
import java.util.function.IntPredicate;

/**
 * Sanitizes untrusted text, such as a script's output, a server's response or a file's content, for
 * use in logs, terminals, mail and JSON.
 *
 * <p>Characters that move the cursor, change colors, reverse the writing direction or begin a new
 * line are replaced by a question mark, and a tab by a space. The code that receives such text
 * sanitizes it, so later consumers need not.
 */
public final class TextSanitizer {
  private TextSanitizer() {}

  /** Sanitizes text for output on a single line. */
  public static String line(String text) {
    return cleaned(LosslessUtf8.forDisplay(text), TextSanitizer::isUnsafe);
  }

  /** Sanitizes multi-line text, keeping its line breaks. */
  public static String lines(String text) {
    return cleaned(
        LosslessUtf8.forDisplay(text).replace("\r\n", "\n"), c -> c != '\n' && isUnsafe(c));
  }

  private static boolean isUnsafe(int c) {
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

  private static String cleaned(String text, IntPredicate unsafe) {
    StringBuilder clean = null;
    int c;
    for (int i = 0; i < text.length(); i += Character.charCount(c)) {
      c = text.codePointAt(i);
      if (unsafe.test(c)) {
        clean = clean == null ? new StringBuilder(text.length()).append(text, 0, i) : clean;
        clean.append(c == '\t' ? ' ' : '?');
      } else if (clean != null) {
        clean.appendCodePoint(c);
      }
    }
    return clean == null ? text : clean.toString();
  }
}

package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * The first stage of the {@link ConfigPreprocessor}: removes the comment and the surrounding
 * whitespace from a line. It also reports overlong lines, unmatched quotes and {@link
 * StrayCharacters}. Used only by the parsing thread.
 */
final class CommentStripper {
  private final StringPool pool;
  private final DiagnosticCollector diagnostics;
  private boolean continues;

  CommentStripper(StringPool pool, DiagnosticCollector diagnostics) {
    this.pool = pool;
    this.diagnostics = diagnostics;
  }

  /**
   * Returns whether the latest stripped comment ended with a backslash. Such a backslash continues
   * a multi-line variable definition, as if the comment were not there.
   */
  boolean continues() {
    return continues;
  }

  /**
   * Removes the comment from a line after variables were expanded, because {@code $_HASH} can begin
   * a comment.
   */
  static TracedText uncommented(TracedText line) {
    String text = line.text();
    TracedText.Builder built = new TracedText.Builder();
    boolean quote = false;
    int copied = 0;
    int end = 0;
    while (end < text.length() && (quote || (text.charAt(end) != '#' && text.charAt(end) != '!'))) {
      char c = text.charAt(end);
      if (c == '"') {
        quote = !quote;
      } else if (c == '\\' && end + 1 < text.length()) {
        char escaped = text.charAt(end + 1);
        if (!quote && (escaped == '#' || escaped == '!')) {
          built.append(line.substring(copied, end));
          copied = end + 1;
        }
        end++;
      }
      end++;
    }
    TracedText rest = line.substring(copied, end);
    return (copied == 0 ? rest : built.append(rest).build(line.originAt(0))).strip();
  }

  /**
   * Returns the source's current line without its comment. The result is empty if nothing is left
   * or the line is invalid.
   */
  TracedText strip(SourceFileCursor source) {
    continues = false;
    String characters = source.characters();
    int start = source.lineStart();
    int end = source.lineEnd();
    if (tooLong(characters, start, end)) {
      diagnostics.error(
          new TextSpan(
              TracedText.inLine(characters.substring(start, start + 60), source, 0), 0, 60),
          "line-too-long",
          "the line is longer than " + ExpansionLimits.MAX_LINE_BYTES + " bytes",
          "it is ignored",
          "shorten it, for example with a definition: $NAME=value");
      return TracedText.inLine("", source, 0);
    }
    int nul = characters.indexOf('\0', start, end);
    if (nul >= 0) {
      int at = nul - start;
      TextSpan place =
          new TextSpan(TracedText.inLine(characters.substring(start, end), source, 0), at, at + 1);
      diagnostics.stray(StrayCharacters.NUL, place);
      diagnostics.error(place, "nul-byte", "", "the line is ignored", "");
      return TracedText.inLine("", source, 0);
    }
    return decomment(source, characters, start, end);
  }

  private static boolean tooLong(String text, int start, int end) {
    int length = end - start;
    // A char takes at most three bytes in UTF-8, so short lines need no counting.
    if (length * 3L <= ExpansionLimits.MAX_LINE_BYTES) {
      return false;
    }
    if (length > ExpansionLimits.MAX_LINE_BYTES) {
      return true;
    }
    int bytes = 0;
    for (int i = start; i < end; i++) {
      char c = text.charAt(i);
      bytes += c < 0x80 ? 1 : c < 0x800 || Character.isSurrogate(c) ? 2 : 3;
    }
    return bytes > ExpansionLimits.MAX_LINE_BYTES;
  }

  private static boolean continues(String text, int from, int stop) {
    for (int i = from; i < stop; i++) {
      if (text.charAt(i) == '\\' && ++i == stop) {
        return true;
      }
    }
    return false;
  }

  /** Removes the surrounding whitespace and the comment, but keeps a trailing backslash. */
  private TracedText decomment(SourceFileCursor source, String text, int start, int stop) {
    int from = start;
    while (from < stop && TracedText.isBlank(text.charAt(from))) {
      from++;
    }
    boolean quote = false;
    boolean suspicious = false;
    int quoteAt = from;
    int end = stop;
    TracedText.@Nullable Builder built = null;
    int copied = from;
    for (int i = from; i < stop; i++) {
      char c = text.charAt(i);
      if ((c >= 'a' && c <= 'z') || (c >= '.' && c <= '9') || c == ' ' || c == '_') {
        continue; // nearly all characters of a large file
      }
      suspicious |= StrayCharacters.suspicious(c, i + 1 < stop ? text.charAt(i + 1) : 0);
      if (c == '"') {
        quote = !quote;
        quoteAt = i;
      } else if (c == '\\' && i + 1 < stop) {
        char escaped = text.charAt(i + 1);
        if (!quote && (escaped == '#' || escaped == '!')) {
          if (built == null) {
            built = new TracedText.Builder();
          }
          built.append(TracedText.inLine(text.substring(copied, i), source, copied - start));
          copied = i + 1;
        }
        i++;
      } else if (!quote && (c == '#' || c == '!')) {
        end = i;
        continues = continues(text, i, stop);
        break;
      }
    }
    if (suspicious) {
      TracedText whole = TracedText.inLine(text.substring(start, end), source, 0);
      StrayCharacters.Found found = StrayCharacters.findInLine(whole.text());
      if (found != null) {
        diagnostics.stray(found.kind(), new TextSpan(whole, found.from(), found.to()));
      }
    }
    if (quote) {
      diagnostics.error(
          new TextSpan(
              TracedText.inLine(text.substring(start, stop), source, 0),
              quoteAt - start,
              stop - start),
          "unmatched-quote",
          "a quote is opened and not closed on this line",
          "the rest of the line counts as quoted",
          "close it with another \"");
    }
    while (end > copied && TracedText.isBlank(text.charAt(end - 1))) {
      end--;
    }
    int first = Math.min(copied, end);
    TracedText tail = TracedText.inLine(pool.text(text, first, end), source, copied - start);
    return built == null ? tail : built.append(tail).build(tail.originAt(0));
  }
}

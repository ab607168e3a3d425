package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/** The first stage of a line: takes comments and outer blanks off, and reports stray characters. */
final class CommentStripper {
  private final StringPool pool;
  private final Diagnostics diagnostics;
  private boolean continues;

  CommentStripper(StringPool pool, Diagnostics diagnostics) {
    this.pool = pool;
    this.diagnostics = diagnostics;
  }

  /**
   * Whether the comment that was taken off last ended with a backslash: it continues a definition,
   * as if the comment were not there.
   */
  boolean continues() {
    return continues;
  }

  /** What a line has become by an expansion, its comment off: {@code $_HASH} begins one. */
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

  /** The line a file is at, its comment off. Empty where nothing is left. */
  TracedText strip(SourceText source) {
    continues = false;
    String characters = source.characters();
    int start = source.lineStart();
    int end = source.lineEnd();
    if (tooLong(characters, start, end)) {
      diagnostics.error(
          new TextSpan(
              TracedText.inLine(characters.substring(start, start + 60), source, 0), 0, 60),
          "line-too-long",
          "the line is longer than " + ExpansionLimits.LINE_BYTES + " bytes",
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
    if (length * 3L <= ExpansionLimits.LINE_BYTES) {
      return false;
    }
    if (length > ExpansionLimits.LINE_BYTES) {
      return true;
    }
    int bytes = 0;
    for (int i = start; i < end; i++) {
      char c = text.charAt(i);
      bytes += c < 0x80 ? 1 : c < 0x800 || Character.isSurrogate(c) ? 2 : 3;
    }
    return bytes > ExpansionLimits.LINE_BYTES;
  }

  private static boolean continues(String text, int from, int stop) {
    for (int i = from; i < stop; i++) {
      if (text.charAt(i) == '\\' && ++i == stop) {
        return true;
      }
    }
    return false;
  }

  /** Takes blanks and comment off; a trailing backslash survives. */
  private TracedText decomment(SourceText source, String text, int start, int stop) {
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
      StrayCharacters.Found found = StrayCharacters.inLine(whole.text());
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

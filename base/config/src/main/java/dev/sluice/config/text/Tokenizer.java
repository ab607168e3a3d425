package dev.sluice.config.text;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a configuration line into tokens. The language has two sets of rules: {@link #plain} for
 * ordinary keywords, and {@link #escaped} for scripts and regular expressions, which also allows
 * single quotes and backslash escapes.
 */
public final class Tokenizer {
  private Tokenizer() {}

  /**
   * Returns the first token of a text, with look-alike characters replaced by their ASCII
   * counterparts.
   */
  public static String normalizeFirstToken(String written) {
    String meant = StrayCharacters.normalize(written).strip();
    int blank = meant.indexOf(' ');
    return blank < 0 ? meant : meant.substring(0, blank);
  }

  /**
   * Tokenizes the line of an ordinary keyword. Whitespace separates tokens, {@code "a b"} is one
   * token, and a quote in the middle of a token ends it. There are no escapes. An unmatched quote
   * is reported, and the rest of the line is dropped.
   */
  public static List<ConfigToken> plain(TracedText line, DiagnosticCollector diagnostics) {
    ConfigToken first = nextToken(line, 0, diagnostics);
    if (first == null) {
      return List.of();
    }
    ConfigToken second = nextToken(line, first.to(), diagnostics);
    if (second == null) {
      return List.of(first);
    }
    ConfigToken next = nextToken(line, second.to(), diagnostics);
    if (next == null) {
      return List.of(first, second);
    }
    List<ConfigToken> tokens = new ArrayList<>(4);
    tokens.add(first);
    tokens.add(second);
    while (next != null) {
      tokens.add(next);
      next = nextToken(line, next.to(), diagnostics);
    }
    return tokens;
  }

  /**
   * Returns the next token at or after an index. Returns null if there is none, or if its quote is
   * not closed.
   */
  private static @Nullable ConfigToken nextToken(
      TracedText line, int from, DiagnosticCollector diagnostics) {
    String text = line.text();
    int i = from;
    while (i < text.length() && TracedText.isBlank(text.charAt(i))) {
      i++;
    }
    if (i >= text.length()) {
      return null;
    }
    if (text.charAt(i) == '"') {
      int end = text.indexOf('"', i + 1);
      if (end < 0) {
        diagnostics.error(
            new TextSpan(line, i, text.length()),
            "unmatched-quote",
            "a quote is opened and not closed on this line",
            "everything after it is dropped",
            "close it with another \"");
        return null;
      }
      return new ConfigToken(line.cut(i + 1, end), line, i, end + 1, true);
    }
    int end = i;
    while (end < text.length()
        && !TracedText.isBlank(text.charAt(end))
        && text.charAt(end) != '"') {
      end++;
    }
    return new ConfigToken(line.cut(i, end), line, i, end, false);
  }

  /**
   * Tokenizes a line with a script or a regular expression. Single and double quotes group text,
   * and a backslash escapes both inside and outside quotes.
   */
  public static List<ConfigToken> escaped(TracedText line, DiagnosticCollector diagnostics) {
    List<ConfigToken> tokens = new ArrayList<>(4);
    if (!split(line.text(), 0, line, tokens)) {
      diagnostics.error(
          TextSpan.all(line),
          "unmatched-quote",
          "a quote or an escape is not finished on this line",
          "the value is dropped",
          "close the quote, or write the backslash twice");
      return List.of();
    }
    return tokens;
  }

  /**
   * Splits a command that is given as one quoted string into its arguments, by the rules of {@link
   * #escaped}.
   */
  public static List<String> arguments(ConfigToken command, DiagnosticCollector diagnostics) {
    List<ConfigToken> tokens = new ArrayList<>(4);
    if (!split(command.text(), -1, command.line(), tokens)) {
      diagnostics.error(
          command.at(),
          "unmatched-quote",
          "a quote or an escape inside the command is not finished",
          "the command is dropped",
          "close the quote, or write the backslash twice");
      return List.of();
    }
    List<String> arguments = new ArrayList<>(tokens.size());
    for (ConfigToken token : tokens) {
      arguments.add(token.text());
    }
    return arguments;
  }

  /**
   * Like {@link #arguments}, but returns tokens, which record whether they were quoted. An unclosed
   * quote yields an empty list and no diagnostic.
   */
  public static List<ConfigToken> argumentsOf(ConfigToken command) {
    List<ConfigToken> tokens = new ArrayList<>(4);
    return split(command.text(), -1, command.line(), tokens) ? tokens : List.of();
  }

  /**
   * Splits a text by the rules of {@link #escaped}. Returns false if a quote or an escape is
   * unfinished. A negative {@code base} means that the text is not the line itself, so the tokens
   * get no positions.
   */
  private static boolean split(String text, int base, TracedText line, List<ConfigToken> tokens) {
    StringBuilder token = new StringBuilder();
    int i = 0;
    while (true) {
      while (i < text.length() && TracedText.isBlank(text.charAt(i))) {
        i++;
      }
      if (i >= text.length()) {
        return true;
      }
      int start = i;
      boolean quoted = false;
      char quote = 0;
      token.setLength(0);
      while (i < text.length()) {
        char c = text.charAt(i);
        if (quote == 0 && TracedText.isBlank(c)) {
          break;
        }
        if (c == '\\') {
          if (i + 1 >= text.length()) {
            return false;
          }
          i = escape(text, i + 1, token);
        } else if (quote == 0 && (c == '"' || c == '\'')) {
          quote = c;
          quoted = true;
          i++;
        } else if (quote != 0 && c == quote) {
          quote = 0;
          i++;
        } else {
          token.append(c);
          i++;
        }
      }
      if (quote != 0) {
        return false;
      }
      tokens.add(
          base < 0
              ? new ConfigToken(token.toString(), line, 0, 0, quoted)
              : new ConfigToken(token.toString(), line, start, i, quoted));
    }
  }

  /**
   * Decodes the escape sequence that begins at {@code i}, after the backslash, and appends it.
   * Returns the index after the sequence.
   */
  private static int escape(String text, int i, StringBuilder token) {
    char c = text.charAt(i);
    if (c == 'x' && i + 1 < text.length() && Character.digit(text.charAt(i + 1), 16) >= 0) {
      int value = 0;
      int end = i + 1;
      while (end < text.length() && end < i + 3 && Character.digit(text.charAt(end), 16) >= 0) {
        value = value * 16 + Character.digit(text.charAt(end), 16);
        end++;
      }
      token.append((char) value);
      return end;
    }
    if (c == 'c' && i + 1 < text.length()) {
      token.append((char) (text.charAt(i + 1) & 0x1f));
      return i + 2;
    }
    if (c >= '0' && c <= '7') {
      int value = 0;
      int end = i;
      while (end < text.length()
          && end < i + 3
          && text.charAt(end) >= '0'
          && text.charAt(end) <= '7') {
        value = value * 8 + (text.charAt(end) - '0');
        end++;
      }
      token.append((char) (value & 0xff));
      return end;
    }
    token.append(
        switch (c) {
          case 'a' -> '\u0007';
          case 'b' -> '\b';
          case 'E' -> '\u001b';
          case 'f' -> '\f';
          case 'n' -> '\n';
          case 'r' -> '\r';
          case 't' -> '\t';
          case 'v' -> '\u000b';
          default -> c;
        });
    return i + 1;
  }
}

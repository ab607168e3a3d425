package dev.sluice.config;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Pretty-prints a configuration file for {@code sluice fmt}, without changing its meaning or losing
 * a comment. The output has one statement per line, each opening brace after its keyword, four
 * spaces per level, and no consecutive blank lines.
 *
 * <p>Where moving a brace could change the meaning, only the line's indentation is fixed. This
 * applies to lines with a {@code $} or a template placeholder, conditional lines, generators,
 * includes, single quotes and backslashes. Multi-line definitions and lines that are too long for
 * the parser stay untouched. Formatting is idempotent.
 */
public final class ConfigFormatter {
  private static final int MAX_LINE_BYTES = 1023;
  private static final String INDENT = "    ";

  private final List<String> out = new ArrayList<>();
  private int depth;
  private boolean blankPending;

  /**
   * The latest statement, which is held back because its opening brace may follow on the next line.
   */
  private String header = "";

  private String headerComment = "";
  private boolean inMultilineDefinition;
  private boolean blankAfterHeader;

  private ConfigFormatter() {}

  /** The formatted text; it ends with a newline unless it is empty. */
  public static String format(String text) {
    ConfigFormatter formatter = new ConfigFormatter();
    int from = 0;
    while (from < text.length()) {
      int end = text.indexOf('\n', from);
      formatter.line(text.substring(from, end < 0 ? text.length() : end));
      from = end < 0 ? text.length() : end + 1;
    }
    formatter.flushHeader();
    while (!formatter.out.isEmpty() && formatter.out.getLast().isEmpty()) {
      formatter.out.removeLast();
    }
    return formatter.out.isEmpty() ? "" : String.join("\n", formatter.out) + "\n";
  }

  private void line(String raw) {
    String line = raw;
    while (line.endsWith("\r")) {
      line = line.substring(0, line.length() - 1);
    }
    if (tooLong(line) || line.indexOf('\0') >= 0) {
      flushHeader();
      put(line);
      inMultilineDefinition = false;
      return;
    }
    int comment = commentStart(line);
    String code = line.substring(0, comment).strip();
    String remark = line.substring(comment).stripTrailing();
    if (inMultilineDefinition) {
      inMultilineDefinition = code.endsWith("\\");
      put(line.stripTrailing());
      return;
    }
    if (code.isEmpty() && remark.isEmpty()) {
      if (header.isEmpty()) {
        blankPending = true;
      } else {
        blankAfterHeader = true;
      }
      return;
    }
    if (code.isEmpty()) {
      flushHeader();
      emit(remark, "");
      return;
    }
    if (code.startsWith("$") && code.matches("\\$[A-Za-z_][A-Za-z0-9_]*=.*")) {
      flushHeader();
      inMultilineDefinition = code.endsWith("\\");
      emit(code, remark);
      return;
    }
    if (mustStayVerbatim(code)) {
      verbatim(code, remark);
      return;
    }
    List<String> parts = split(code);
    if (changesWhenCut(parts)) {
      verbatim(code, remark);
    } else {
      formatParts(parts, remark);
    }
  }

  /**
   * Returns whether splitting the line at its braces would change its meaning. Text after a brace
   * can turn into a conditional line, a generator or an include when it begins a line.
   */
  private static boolean changesWhenCut(List<String> parts) {
    for (String part : parts.subList(1, parts.size())) {
      if (part.startsWith("@") || part.startsWith("~") || part.startsWith("include")) {
        return true;
      }
    }
    return false;
  }

  private void verbatim(String code, String remark) {
    flushHeader();
    int before = depth;
    int change = depthChange(code);
    if (code.startsWith("}")) {
      depth = Math.max(0, depth - 1);
    }
    emit(code, remark);
    depth = Math.max(0, before + change);
  }

  private void formatParts(List<String> parts, String remark) {
    for (int i = 0; i < parts.size(); i++) {
      String part = parts.get(i);
      String note = i == parts.size() - 1 ? remark : "";
      switch (part) {
        case "{" -> open(note);
        case "}" -> {
          flushHeader();
          depth = Math.max(0, depth - 1);
          blankPending = false;
          emit("}", note);
        }
        default -> {
          flushHeader();
          header = collapseWhitespace(part);
          headerComment = note;
        }
      }
    }
  }

  private void open(String note) {
    if (header.isEmpty()) {
      emit("{", note);
    } else {
      String first = headerComment.isEmpty() ? note : headerComment;
      String second = headerComment.isEmpty() ? "" : note;
      String text = header + " {";
      header = "";
      headerComment = "";
      blankAfterHeader = false;
      emit(text, first);
      if (!second.isEmpty()) {
        depth++;
        emit(second, "");
        depth--;
      }
    }
    depth++;
    blankPending = false;
  }

  private void flushHeader() {
    if (header.isEmpty()) {
      return;
    }
    String text = header;
    String note = headerComment;
    header = "";
    headerComment = "";
    emit(text, note);
    blankPending = blankAfterHeader;
    blankAfterHeader = false;
  }

  private void emit(String code, String remark) {
    String text = remark.isEmpty() ? code : code + " " + remark;
    String indented = INDENT.repeat(depth) + text;
    if (tooLong(indented)) {
      indented = tooLong(text) ? code + remark : text;
    }
    put(indented);
  }

  private void put(String line) {
    if (blankPending && !out.isEmpty()) {
      out.add("");
    }
    blankPending = false;
    out.add(line);
  }

  private static boolean tooLong(String line) {
    return line.length() * 3L > MAX_LINE_BYTES
        && line.getBytes(StandardCharsets.UTF_8).length > MAX_LINE_BYTES;
  }

  /**
   * Returns the index at which the parser would see a comment begin, or the line's length if there
   * is no comment.
   */
  private static int commentStart(String line) {
    boolean quote = false;
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (c == '\\') {
        i++;
      } else if (c == '"') {
        quote = !quote;
      } else if (!quote && (c == '#' || c == '!')) {
        return i;
      }
    }
    return line.length();
  }

  private static boolean mustStayVerbatim(String code) {
    char first = code.charAt(0);
    if (first == '@' || first == '~' || code.startsWith("include")) {
      return true;
    }
    boolean template = code.contains("{{") || code.contains("{%") || code.contains("<%");
    return template
        || code.indexOf('$') >= 0
        || code.indexOf('\'') >= 0
        || code.indexOf('\\') >= 0
        || code.chars().filter(c -> c == '"').count() % 2 != 0;
  }

  /**
   * Returns the number of opening braces minus the number of closing braces. Braces in double
   * quotes and in {@code ${NAME}} do not count.
   */
  private static int depthChange(String code) {
    if (code.startsWith("include")) {
      return 0;
    }
    String text = code;
    if (text.startsWith("~")) {
      int close = text.indexOf(')');
      text = close < 0 ? "" : text.substring(close + 1);
    }
    int change = 0;
    boolean quote = false;
    int names = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"') {
        quote = !quote;
      } else if (!quote && c == '{') {
        if (i > 0 && text.charAt(i - 1) == '$') {
          names++;
        } else {
          change++;
        }
      } else if (!quote && c == '}') {
        if (names > 0) {
          names--;
        } else {
          change--;
        }
      }
    }
    return change;
  }

  /** Cuts at braces outside double quotes. */
  private static List<String> split(String code) {
    List<String> parts = new ArrayList<>();
    boolean quote = false;
    int from = 0;
    for (int i = 0; i < code.length(); i++) {
      char c = code.charAt(i);
      if (c == '"') {
        quote = !quote;
      } else if (!quote && (c == '{' || c == '}')) {
        String before = code.substring(from, i).strip();
        if (!before.isEmpty()) {
          parts.add(before);
        }
        parts.add(String.valueOf(c));
        from = i + 1;
      }
    }
    String rest = code.substring(from).strip();
    if (!rest.isEmpty()) {
      parts.add(rest);
    }
    return parts;
  }

  /** Reduces each run of whitespace outside quotes to one space. */
  private static String collapseWhitespace(String statement) {
    StringBuilder text = new StringBuilder(statement.length());
    boolean quote = false;
    for (int i = 0; i < statement.length(); i++) {
      char c = statement.charAt(i);
      if (c == '"') {
        quote = !quote;
      }
      boolean blank = !quote && (c == ' ' || c == '\t');
      if (!blank) {
        text.append(c);
      } else if (text.charAt(text.length() - 1) != ' ') {
        text.append(' ');
      }
    }
    return text.toString();
  }
}

package dev.sluice.config.text;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A loop in the configuration: {@code ~SEQ(var, [start, [step,]] end) text} or {@code ~LST(var, v1,
 * v2 …) text}, which repeats the text once for each value. The {@link ConfigPreprocessor} pulls one
 * iteration at a time, so a long sequence is never held in memory.
 */
final class LineGenerator {
  private final List<String> variables;
  private final @Nullable List<List<String>> values;
  private final TracedText parameters;
  private final TracedText text;
  private final boolean hex;
  private final long step;
  private final long last;
  private long next;

  private LineGenerator(
      List<String> variables,
      @Nullable List<List<String>> values,
      TracedText parameters,
      TracedText text,
      boolean hex,
      long start,
      long step,
      long last) {
    this.variables = variables;
    this.values = values;
    this.parameters = parameters;
    this.text = text;
    this.hex = hex;
    this.next = start;
    this.step = step;
    this.last = last;
  }

  static boolean opens(String line) {
    return line.startsWith("~SEQ") || line.startsWith("~LST");
  }

  /**
   * Defines the variables for the next iteration and returns its text, or null after the last
   * iteration.
   */
  @Nullable TracedText next(ConfigVariables definitions) {
    List<String> iterationValues;
    if (values != null) {
      if (next > last) {
        return null;
      }
      iterationValues = values.get((int) next);
    } else {
      if (step > 0 ? next > last : next < last) {
        return null;
      }
      iterationValues = List.of(hex ? Long.toHexString(next) : Long.toString(next));
    }
    next += step;
    TextOrigin place = parameters.originAt(0);
    for (int i = 0; i < variables.size(); i++) {
      TracedText value =
          TracedText.literal(i < iterationValues.size() ? iterationValues.get(i) : "", place);
      definitions.define(new ConfigVariables.Definition(variables.get(i), List.of(value), false));
    }
    return text;
  }

  /** Parses a generator's line. Returns null after reporting a malformed one. */
  static @Nullable LineGenerator parse(
      TracedText line,
      ConfigVariables definitions,
      SourceFileCursor source,
      DiagnosticCollector diagnostics) {
    boolean sequence = line.text().startsWith("~SEQ");
    int at = 4;
    boolean hex = sequence && line.text().startsWith("x", at);
    if (hex) {
      at++;
    }
    int open = line.text().indexOf('(', at);
    int close = closing(line.text(), open);
    if (open < 0 || close < 0 || !line.text().substring(at, open).isBlank()) {
      return malformed(line, diagnostics, "the list in parentheses is missing or not closed");
    }
    TracedText inside = definitions.expand(line.substring(open + 1, close), source).text();
    TracedText text = line.substring(close + 1).strip();
    return sequence
        ? sequence(line, inside, text, hex, diagnostics)
        : list(line, inside, text, diagnostics);
  }

  private static int closing(String text, int open) {
    // The list may contain the braces of ${NAME} but no parentheses, so the first ')' ends it.
    return open < 0 ? -1 : text.indexOf(')', open);
  }

  private static @Nullable LineGenerator malformed(
      TracedText line, DiagnosticCollector diagnostics, String reason) {
    diagnostics.error(
        TextSpan.all(line),
        "generator",
        "not a valid " + line.text().substring(0, 4) + ": " + reason,
        "the line is ignored",
        "~SEQ(var, [start, [step,]] end) text, or ~LST(var, value, value …) text");
    return null;
  }

  private static @Nullable LineGenerator sequence(
      TracedText line,
      TracedText inside,
      TracedText text,
      boolean hex,
      DiagnosticCollector diagnostics) {
    String[] parts = inside.text().split(",", -1);
    if (parts.length < 2 || parts.length > 4) {
      return malformed(line, diagnostics, "a variable and one to three numbers are expected");
    }
    String variable = parts[0].strip();
    long[] numbers = new long[parts.length - 1];
    for (int i = 1; i < parts.length; i++) {
      try {
        numbers[i - 1] = Long.decode(parts[i].strip());
      } catch (NumberFormatException e) {
        return malformed(line, diagnostics, "'" + parts[i].strip() + "' is not a number");
      }
      if (Math.abs(numbers[i - 1]) > (1L << 40)) {
        return malformed(line, diagnostics, "'" + parts[i].strip() + "' is out of range");
      }
    }
    if (variable.isEmpty() || !ConfigVariables.isNameStart(variable.charAt(0))) {
      return malformed(line, diagnostics, "'" + variable + "' cannot be a variable");
    }
    long start;
    long step;
    long end = numbers[numbers.length - 1];
    switch (numbers.length) {
      case 1 -> {
        step = end < 1 ? -1 : 1;
        start = end < 0 ? -1 : 1;
      }
      case 2 -> {
        start = numbers[0];
        step = start <= end ? 1 : -1;
      }
      default -> {
        start = numbers[0];
        step = numbers[1];
      }
    }
    if (step == 0 || (start < end && step < 0) || (start > end && step > 0)) {
      return malformed(line, diagnostics, "the step leads away from the end");
    }
    if (hex && (start < 0 || end < 0)) {
      return malformed(line, diagnostics, "~SEQx counts positive numbers only");
    }
    if (Math.abs(end - start) / Math.abs(step) >= ExpansionLimits.MAX_LINES_PER_GENERATOR) {
      diagnostics.error(
          TextSpan.all(line),
          "too-many-lines",
          "this ~SEQ would repeat more than " + ExpansionLimits.MAX_LINES_PER_GENERATOR + " times",
          "the line is ignored",
          "correct its end: ~SEQ(var, [start, [step,]] end) text");
      return null;
    }
    return new LineGenerator(List.of(variable), null, line, text, hex, start, step, end);
  }

  private static @Nullable LineGenerator list(
      TracedText line, TracedText inside, TracedText text, DiagnosticCollector diagnostics) {
    List<List<String>> groups = groups(inside.text());
    if (groups == null || groups.size() < 2) {
      return malformed(line, diagnostics, "a variable and its values are expected");
    }
    List<String> variables = groups.get(0);
    for (String variable : variables) {
      if (variable.isEmpty() || !ConfigVariables.isNameStart(variable.charAt(0))) {
        return malformed(line, diagnostics, "'" + variable + "' cannot be a variable");
      }
    }
    List<List<String>> values = groups.subList(1, groups.size());
    for (List<String> value : values) {
      if (value.size() > variables.size()) {
        return malformed(
            line,
            diagnostics,
            "a group has " + value.size() + " values for " + variables.size() + " variables");
      }
    }
    return new LineGenerator(variables, values, line, text, false, 0, 1, values.size() - 1L);
  }

  /**
   * Splits a list such as {@code a, b, {c, d}} into groups. Returns null if the braces do not
   * match.
   */
  private static @Nullable List<List<String>> groups(String text) {
    List<List<String>> groups = new ArrayList<>();
    int i = 0;
    while (true) {
      while (i < text.length() && TracedText.isBlank(text.charAt(i))) {
        i++;
      }
      int end;
      if (i < text.length() && text.charAt(i) == '{') {
        int close = text.indexOf('}', i);
        if (close < 0) {
          return null;
        }
        List<String> group = new ArrayList<>();
        for (String value : text.substring(i + 1, close).split(",", -1)) {
          group.add(value.strip());
        }
        groups.add(group);
        end = close + 1;
        while (end < text.length() && TracedText.isBlank(text.charAt(end))) {
          end++;
        }
        if (end < text.length() && text.charAt(end) != ',') {
          return null;
        }
      } else {
        end = text.indexOf(',', i);
        if (end < 0) {
          end = text.length();
        }
        groups.add(List.of(text.substring(i, end).strip()));
      }
      if (end >= text.length()) {
        return groups;
      }
      i = end + 1;
    }
  }
}

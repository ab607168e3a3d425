package dev.sluice.config.text;

import dev.sluice.config.ConfigEnvironment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Stores the configuration's variables ({@code $NAME=value}) and expands their uses, including
 * built-in variables such as {@code ${_PWD}} and {@code ${_RANDOM}}. The {@link ConfigPreprocessor}
 * owns one instance for each parse.
 */
final class ConfigVariables {
  /**
   * One definition.
   *
   * @param lines the value; more than one entry only when multiLine
   */
  record Definition(String name, List<TracedText> lines, boolean multiLine) {}

  /**
   * The result of an expansion.
   *
   * @param text the line with every name replaced
   * @param more the further lines of a multi-line definition, to be read next
   */
  record Expansion(TracedText text, List<TracedText> more, boolean changed) {}

  private final Map<String, Definition> byName = new HashMap<>();
  private final ConfigEnvironment environment;
  private final ConditionalId id;
  private final DiagnosticCollector diagnostics;
  private Random random = new Random();
  private long expandedChars;

  ConfigVariables(
      ConfigEnvironment environment, ConditionalId id, DiagnosticCollector diagnostics) {
    this.environment = environment;
    this.id = id;
    this.diagnostics = diagnostics;
  }

  void seed(long seed) {
    random = new Random(seed);
  }

  void define(Definition definition) {
    byName.put(definition.name(), definition);
    if (!definition.multiLine()) {
      diagnostics.defined(definition.name());
    }
  }

  /** The length of the name in {@code $NAME=…}; 0 when the line is no definition. */
  static int definedNameLength(String line) {
    if (line.length() < 3 || line.charAt(0) != '$' || !isNameStart(line.charAt(1))) {
      return 0;
    }
    int end = 2;
    while (end < line.length() && isNamePart(line.charAt(end))) {
      end++;
    }
    return end < line.length() && line.charAt(end) == '=' ? end - 1 : 0;
  }

  static boolean isNameStart(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  }

  static boolean isNamePart(char c) {
    return isNameStart(c) || (c >= '0' && c <= '9');
  }

  /**
   * Expands all defined variables in a line, recursively. Expansion stops if it puts a generator at
   * the start of the line, because the rest must be expanded in each of the generator's iterations.
   */
  Expansion expand(TracedText line, SourceFileCursor source) {
    TracedText current = line;
    List<TracedText> more = List.of();
    boolean changed = false;
    int position = 0;
    int replacements = 0;
    while ((position = current.text().indexOf('$', position)) >= 0) {
      Use use = useAt(current.text(), position, source);
      if (use == null) {
        position++;
        continue;
      }
      if (++replacements > ExpansionLimits.MAX_REPLACEMENTS_PER_LINE
          || current.length() + use.firstLength() > ExpansionLimits.MAX_EXPANDED_LINE_CHARS
          || (expandedChars += use.firstLength() + 1L) > ExpansionLimits.MAX_EXPANDED_CHARS) {
        diagnostics.error(
            new TextSpan(line, 0, line.length()),
            "expansion-too-long",
            "expanding $" + use.name + " never ends or gets too long",
            "the line is ignored",
            "a definition must not contain itself; the longest line is "
                + ExpansionLimits.MAX_EXPANDED_LINE_CHARS
                + " characters");
        return new Expansion(current.substring(0, 0), List.of(), true);
      }
      changed = true;
      TextOrigin at = current.originAt(position);
      TextOrigin origin =
          at.length() > 0
              ? at
              : new TextOrigin(
                  at.source(), at.lineText(), at.line(), at.column(), use.end - position, null);
      TracedText.Builder out = new TracedText.Builder().append(current.substring(0, position));
      Definition definition = use.definition;
      if (definition != null && !definition.lines().isEmpty()) {
        out.append(definition.lines().get(0), origin);
        if (definition.multiLine()) {
          List<TracedText> rest = relocated(definition.lines(), origin);
          rest.addAll(more); // The rest of an outer multi-line variable follows the inner one.
          more = rest;
        }
      } else if (use.computed != null) {
        out.append(TracedText.literal(use.computed, origin));
      }
      out.append(current.substring(use.end));
      current = out.build(origin);
      if (position == 0 && LineGenerator.opens(current.text())) {
        break;
      }
    }
    return new Expansion(current, more, changed);
  }

  /** Whether {@link #expand} would replace anything in this text. */
  boolean isUsedIn(String text, SourceFileCursor source) {
    for (int at = text.indexOf('$'); at >= 0; at = text.indexOf('$', at + 1)) {
      if (useAt(text, at, source) != null) {
        return true;
      }
    }
    return false;
  }

  private static List<TracedText> relocated(List<TracedText> lines, TextOrigin origin) {
    List<TracedText> rest = new ArrayList<>(lines.size());
    for (TracedText line : lines.subList(1, lines.size())) {
      rest.add(new TracedText.Builder().append(line, origin).build(origin));
    }
    return rest;
  }

  /**
   * One use of a variable in a line. It refers either to a definition or to the computed value of a
   * built-in variable.
   */
  private record Use(
      String name, int end, @Nullable Definition definition, @Nullable String computed) {
    int firstLength() {
      if (definition != null) {
        return definition.lines().isEmpty() ? 0 : definition.lines().get(0).length();
      }
      return computed == null ? 0 : computed.length();
    }
  }

  private @Nullable Use useAt(String text, int dollar, SourceFileCursor source) {
    int i = dollar + 1;
    boolean braced = i < text.length() && text.charAt(i) == '{';
    if (braced) {
      i++;
    }
    if (i >= text.length() || !isNameStart(text.charAt(i))) {
      return null;
    }
    int nameStart = i;
    while (i < text.length() && isNamePart(text.charAt(i))) {
      i++;
    }
    String name = text.substring(nameStart, i);
    List<String> parameters = List.of();
    int end = i;
    if (braced) {
      int close = text.indexOf('}', i);
      if (close < 0) {
        return null;
      }
      String inside = text.substring(i, close);
      if (!inside.isEmpty()) {
        for (int k = 0; k < inside.length(); k++) {
          if (!isNamePart(inside.charAt(k)) && !TracedText.isBlank(inside.charAt(k))) {
            return null;
          }
        }
        if (inside.isBlank() || TracedText.isBlank(inside.charAt(inside.length() - 1))) {
          return null;
        }
        parameters = List.of(inside.strip().split("[ \t]+"));
      }
      end = close + 1;
    } else if (i < text.length() && " \t,)".indexOf(text.charAt(i)) < 0) {
      return null;
    }
    Definition definition = byName.get(name);
    if (definition != null) {
      if (!parameters.isEmpty() || (definition.multiLine() && end != text.length())) {
        return null;
      }
      return new Use(name, end, definition, null);
    }
    String computed = computed(name, parameters, source);
    return computed == null ? null : new Use(name, end, null, computed);
  }

  private @Nullable String computed(String name, List<String> parameters, SourceFileCursor source) {
    if (name.charAt(0) != '_') {
      return null;
    }
    return switch (name) {
      case "_PWD" -> parameters.isEmpty() ? directory(source) : null;
      case "_INSTANCE" -> parameters.isEmpty() ? id.get() : null;
      case "_HASH" -> parameters.isEmpty() ? "#" : null;
      case "_BANG" -> parameters.isEmpty() ? "!" : null;
      case "_ENV" ->
          parameters.size() == 1
              ? environment.environmentVariable(parameters.get(0)).orElse("")
              : null;
      case "_RANDOM" -> random(parameters);
      default -> null;
    };
  }

  private static String directory(SourceFileCursor source) {
    Path directory = source.directory();
    return (directory == null ? Path.of("") : directory).toAbsolutePath().normalize().toString();
  }

  private @Nullable String random(List<String> parameters) {
    try {
      long low = parameters.isEmpty() ? 0 : Integer.parseInt(parameters.get(0));
      long high = parameters.size() < 2 ? 32767 : Integer.parseInt(parameters.get(1));
      if (parameters.size() > 2 || high < low) {
        return null;
      }
      return Long.toString(low + random.nextLong(high - low + 1));
    } catch (NumberFormatException e) {
      return null;
    }
  }
}

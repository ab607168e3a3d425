package dev.sluice.config.reference;

import dev.sluice.config.reference.KeywordArticle.Example;
import dev.sluice.config.reference.KeywordArticle.Link;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the resource {@code keywords.txt} says about one keyword. The head of that file describes
 * its format.
 *
 * @param fields the values of the lines such as {@code cluster:}, by their names
 */
record KeywordNotes(
    Map<String, String> fields,
    List<String> paragraphs,
    List<Link> links,
    @Nullable Example example) {
  static final KeywordNotes NONE = new KeywordNotes(Map.of(), List.of(), List.of(), null);

  private static final Pattern FIELD = Pattern.compile("(meaning|default|cluster|derived): (.+)");
  private static final Pattern SEE = Pattern.compile("see: (.+) \\| (docs/.+)");
  private static final String INDENT = "    ";

  /** Returns the name of a keyword's notes: its innermost block, if it has one, and the keyword. */
  static String key(List<String> path, String keyword) {
    return path.isEmpty() ? keyword : path.getLast() + " > " + keyword;
  }

  /** Reads all notes, by their {@link #key}. */
  static Map<String, KeywordNotes> load() {
    Map<String, KeywordNotes> all = new LinkedHashMap<>();
    List<String> parts = List.of(resource().split("(?m)^== ", -1));
    for (String part : parts.subList(1, parts.size())) {
      List<String> lines = part.lines().filter(line -> !line.isBlank()).toList();
      String key = lines.getFirst();
      if (all.put(key, parse(lines.subList(1, lines.size()), !key.contains(" > "))) != null) {
        throw new IllegalStateException("keywords.txt describes " + key + " twice");
      }
    }
    return all;
  }

  private static KeywordNotes parse(List<String> lines, boolean topLevel) {
    Map<String, String> fields = new HashMap<>();
    List<String> paragraphs = new ArrayList<>();
    List<Link> links = new ArrayList<>();
    var example = new StringBuilder();
    for (String line : lines) {
      Matcher field = FIELD.matcher(line);
      Matcher see = SEE.matcher(line);
      if (line.startsWith(INDENT)) {
        example.append(line.substring(INDENT.length())).append('\n');
      } else if (field.matches()) {
        fields.put(field.group(1), field.group(2));
      } else if (see.matches()) {
        links.add(new Link(see.group(1), see.group(2)));
      } else if (!line.equals("file:")) {
        paragraphs.add(line);
      }
    }
    boolean isFile = topLevel || lines.contains("file:");
    return new KeywordNotes(
        fields,
        paragraphs,
        links,
        example.isEmpty() ? null : new Example(example.toString(), isFile));
  }

  private static String resource() {
    try (InputStream in = KeywordNotes.class.getResourceAsStream("keywords.txt")) {
      byte[] bytes = Objects.requireNonNull(in, "the build lacks keywords.txt").readAllBytes();
      return new String(bytes, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the value of a line such as {@code cluster:}, or an empty string if there is none. */
  String field(String name) {
    return fields.getOrDefault(name, "");
  }
}

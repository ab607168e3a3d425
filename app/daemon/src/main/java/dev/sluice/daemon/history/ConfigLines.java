package dev.sluice.daemon.history;

import dev.sluice.api.rollout.FileText;
import dev.sluice.config.ConfigText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The statements and comments of one configuration file, each with the blocks that enclose it.
 * Indentation, blank lines and the placement of braces are dropped. Nothing is interpreted, so the
 * result is the same for every director, and for a file with errors.
 */
public final class ConfigLines {
  private static final Pattern TOKEN =
      Pattern.compile("[#!].*+|[{}]|(?:\"[^\"]*+\"|\\$\\{[^}]*+}|[^\\s{}])++");

  /** Deeper blocks are not told apart, so that unbalanced braces cannot inflate every line. */
  private static final int MAX_DEPTH = 8;

  private final Map<Line, Integer> counts = new LinkedHashMap<>();
  private List<String> blocks = List.of();
  private int depth;
  private String lastStatement = "";

  /**
   * A statement or a comment.
   *
   * @param blocks the statements that open the enclosing blocks, outermost first
   */
  public record Line(List<String> blocks, String text) {
    /** Returns the line that opens the enclosing block, or empty at the top level. */
    Optional<Line> parent() {
      return blocks.isEmpty()
          ? Optional.empty()
          : Optional.of(new Line(blocks.subList(0, blocks.size() - 1), blocks.getLast()));
    }
  }

  /**
   * Reads several versions of a file, given as {@link FileText#base64}. The contents of a top-level
   * block that all versions have equally often are left out, so the work depends on the difference.
   */
  static List<ConfigLines> of(List<List<String>> versions) {
    Map<List<String>, List<String>> split = new HashMap<>();
    List<List<String>> all =
        versions.stream().map(text -> split.computeIfAbsent(text, ConfigLines::sections)).toList();
    all =
        withoutCommonStart(withoutCommonStart(all).stream().map(List::reversed).toList()).stream()
            .map(List::reversed)
            .toList();
    Map<String, int[]> counts = new HashMap<>();
    for (int i = 0; i < all.size(); i++) {
      for (String section : all.get(i)) {
        counts.computeIfAbsent(section, _ -> new int[versions.size()])[i]++;
      }
    }
    counts.values().removeIf(each -> IntStream.of(each).allMatch(count -> count == each[0]));
    return all.stream().map(sections -> new ConfigLines(sections, counts.keySet())).toList();
  }

  private static List<List<String>> withoutCommonStart(List<List<String>> versions) {
    List<String> first = versions.getFirst();
    int common = first.size();
    for (List<String> other : versions) {
      int same = 0;
      while (same < Math.min(common, other.size()) && first.get(same).equals(other.get(same))) {
        same++;
      }
      common = same;
    }
    int start = common;
    return versions.stream().map(sections -> sections.subList(start, sections.size())).toList();
  }

  private ConfigLines(List<String> sections, Set<String> differing) {
    for (String section : sections) {
      boolean whole = differing.contains(section);
      section.lines().takeWhile(_ -> whole || depth == 0).forEach(this::read);
      depth = 0;
      blocks = List.of();
    }
  }

  /** Cuts a file after each line that closes a top-level block. */
  private static List<String> sections(List<String> base64) {
    byte[] text = new FileText("", base64, false, null).bytes();
    List<String> sections = new ArrayList<>();
    int start = 0;
    int open = 0;
    boolean closes = false;
    boolean quoted = false;
    boolean comment = false;
    boolean variable = false;
    for (int i = 0; i < text.length; i++) {
      byte next = text[i];
      if (next == '\n') {
        if (closes && open == 0) {
          sections.add(new String(text, start, i - start, StandardCharsets.UTF_8));
          start = i + 1;
        }
        closes = quoted = comment = false;
      } else if (next == '"') {
        quoted = !quoted;
      } else if (!quoted && (next == '#' || next == '!')) {
        comment |=
            i == 0
                || Character.isWhitespace(text[i - 1])
                || text[i - 1] == '{'
                || text[i - 1] == '}';
      } else if (!quoted && !comment && (next == '{' || next == '}')) {
        // The brace of ${NAME} must not part a statement from a block that opens in the next line.
        variable = next == '{' ? i > 0 && text[i - 1] == '$' : variable;
        closes |= next == '}' && !variable;
        variable &= next == '{';
        open = Math.max(0, open + (next == '{' ? 1 : -1));
      }
    }
    sections.add(new String(text, start, text.length - start, StandardCharsets.UTF_8));
    return sections;
  }

  private void read(String line) {
    List<String> words = new ArrayList<>();
    for (Matcher tokens = TOKEN.matcher(line); tokens.find(); ) {
      String token = tokens.group();
      if (tokens.start() > 0
          && !Character.isWhitespace(line.charAt(tokens.start() - 1))
          && holdsSecret(words)) {
        words.add(words.removeLast() + token);
      } else if (token.equals("{")) {
        endStatement(words);
        if (++depth <= MAX_DEPTH) {
          blocks = Stream.concat(blocks.stream(), Stream.of(lastStatement)).toList();
        }
      } else if (token.equals("}")) {
        endStatement(words);
        depth = Math.max(0, depth - 1);
        blocks = List.copyOf(blocks.subList(0, Math.min(depth, blocks.size())));
      } else if (token.startsWith("#") || token.startsWith("!")) {
        endStatement(words);
        counts.merge(new Line(blocks, token.strip()), 1, Integer::sum);
      } else {
        words.add(token);
      }
    }
    endStatement(words);
  }

  /** A brace may be a part of a password, whose rest must not become a statement of its own. */
  private static boolean holdsSecret(List<String> words) {
    String statement = String.join(" ", words);
    return statement.startsWith("$") || !ConfigText.withoutSecrets(statement).equals(statement);
  }

  private void endStatement(List<String> words) {
    if (!words.isEmpty()) {
      lastStatement = String.join(" ", words);
      counts.merge(new Line(blocks, lastStatement), 1, Integer::sum);
      words.clear();
    }
  }

  /** Returns the distinct lines, in the order of the file. */
  Set<Line> lines() {
    return counts.keySet();
  }

  int count(Line line) {
    return counts.getOrDefault(line, 0);
  }
}

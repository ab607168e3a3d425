package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileSet;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The statements and comments of one configuration file, each with the blocks that enclose it.
 * Indentation, blank lines and the placement of braces are dropped. Nothing is interpreted, so the
 * result is the same for every director, and for a file with errors.
 */
final class ConfigLines {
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
  record Line(List<String> blocks, String text) {
    /** Returns the line that opens the enclosing block, or empty at the top level. */
    Optional<Line> parent() {
      return blocks.isEmpty()
          ? Optional.empty()
          : Optional.of(new Line(blocks.subList(0, blocks.size() - 1), blocks.getLast()));
    }
  }

  /** Reads the file with this name. A file that the set lacks has no lines. */
  ConfigLines(FileSet files, String name) {
    files
        .find(name)
        .ifPresent(
            file -> new String(file.bytes(), StandardCharsets.UTF_8).lines().forEach(this::read));
  }

  private void read(String line) {
    List<String> words = new ArrayList<>();
    for (Matcher tokens = TOKEN.matcher(line); tokens.find(); ) {
      String token = tokens.group();
      if (token.equals("{")) {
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

package dev.sluice.diagnose.firewall;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a rule's words from left to right; text in quotes or braces is one word. */
final class RuleTokens {
  private static final Pattern WORD = Pattern.compile("\"[^\"]*\"|\\{[^}]*\\}|[^\\s{}\"]+");

  private final List<String> words = new ArrayList<>();
  private int at;

  RuleTokens(String text) {
    Matcher m = WORD.matcher(text);
    while (m.find()) {
      words.add(m.group());
    }
  }

  boolean more() {
    return at < words.size();
  }

  /** The next word, without quotes; empty at the end. */
  String next() {
    String word = more() ? words.get(at++) : "";
    return word.startsWith("\"") ? word.substring(1, word.length() - 1) : word;
  }

  /** Takes these words if they come next. */
  boolean take(String... expected) {
    if (at + expected.length > words.size()
        || !words.subList(at, at + expected.length).equals(List.of(expected))) {
      return false;
    }
    at += expected.length;
    return true;
  }

  /** Skips words that are no condition; returns true. */
  boolean skip(int count) {
    at = Math.min(at + count, words.size());
    return true;
  }

  /**
   * The values of the next word: itself, or the members of its list. Empty if one of them does not
   * match.
   */
  List<String> several(Pattern kind) {
    String word = next();
    String inside = word.startsWith("{") ? word.substring(1, word.length() - 1) : word;
    List<String> all = new ArrayList<>();
    for (String one : inside.split(",", -1)) {
      all.add(one.strip());
    }
    return all.stream().allMatch(one -> kind.matcher(one).matches()) ? all : List.of();
  }
}

package dev.sluice.diagnose.firewall;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits the text of a firewall rule into tokens, and reads them from left to right. Text in quotes
 * or braces is one token. An instance reads one rule, and is not thread-safe.
 */
final class FirewallRuleTokenizer {
  private static final Pattern TOKEN = Pattern.compile("\"[^\"]*\"|\\{[^}]*\\}|[^\\s{}\"]+");

  private final List<String> tokens = new ArrayList<>();
  private int at;

  FirewallRuleTokenizer(String text) {
    Matcher m = TOKEN.matcher(text);
    while (m.find()) {
      tokens.add(m.group());
    }
  }

  boolean hasNext() {
    return at < tokens.size();
  }

  /**
   * Consumes the next token and returns it without quotes. Returns an empty string at the end of
   * the rule.
   */
  String next() {
    String token = hasNext() ? tokens.get(at++) : "";
    return token.startsWith("\"") ? token.substring(1, token.length() - 1) : token;
  }

  /** Returns the next token without consuming it, or an empty string at the end of the rule. */
  String peek() {
    return hasNext() ? tokens.get(at) : "";
  }

  /** Consumes these tokens if they come next, and returns whether they did. */
  boolean take(String... expected) {
    if (at + expected.length > tokens.size()
        || !tokens.subList(at, at + expected.length).equals(List.of(expected))) {
      return false;
    }
    at += expected.length;
    return true;
  }

  /** Skips tokens. Always returns true, so that callers can chain it with {@code &&}. */
  boolean skip(int count) {
    at = Math.min(at + count, tokens.size());
    return true;
  }

  /**
   * Consumes the next token and returns its values: the token itself, or the members of its list.
   * Returns an empty list if a value does not match the pattern.
   */
  List<String> nextValues(Pattern kind) {
    List<String> all = split(next());
    return all.stream().allMatch(one -> kind.matcher(one).matches()) ? all : List.of();
  }

  /** Returns the values of a token: the token itself, or the members of its list. */
  static List<String> split(String token) {
    String inside = token.startsWith("{") ? token.substring(1, token.length() - 1) : token;
    List<String> all = new ArrayList<>();
    for (String one : inside.split(",", -1)) {
      all.add(one.strip().replace("\"", ""));
    }
    return all;
  }
}

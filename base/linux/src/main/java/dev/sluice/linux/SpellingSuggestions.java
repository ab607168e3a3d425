package dev.sluice.linux;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;

/**
 * Finds "did you mean" suggestions for mistyped commands, options and keywords. It returns the
 * candidate with the smallest edit distance, provided that the distance is small enough for a typo.
 */
public final class SpellingSuggestions {
  private SpellingSuggestions() {}

  /**
   * Suggests a correction for a word of a command or a request. A third of the word's letters may
   * be wrong, and one wrong letter is always allowed.
   */
  public static Optional<String> forCommandWord(String word, Collection<String> candidates) {
    return nearest(word, candidates, Math.max(1, word.length() / 3), false);
  }

  /**
   * Suggests a correction for a keyword of a configuration file. Many keywords are similar, so at
   * most three letters may be wrong. Case is ignored, and '-' is read as '_'.
   */
  public static Optional<String> forConfigKeyword(String word, Collection<String> candidates) {
    if (word.length() > 60) {
      return Optional.empty();
    }
    String low = word.toLowerCase(Locale.ROOT).replace('-', '_');
    if (low.length() == 2) {
      // In a two-letter word, any other typo may well be a different word.
      String swapped = new StringBuilder(low).reverse().toString();
      return candidates.stream()
          .filter(c -> c.equalsIgnoreCase(low) || c.equalsIgnoreCase(swapped))
          .findFirst();
    }
    return nearest(low, candidates, Math.min(3, low.length() / 3), true);
  }

  private static Optional<String> nearest(
      String word, Collection<String> candidates, int maxEdits, boolean lowerCase) {
    String best = null;
    int minDistance = maxEdits + 1;
    for (String candidate : candidates) {
      if (Math.abs(candidate.length() - word.length()) >= minDistance) {
        continue;
      }
      int distance =
          distance(word, lowerCase ? candidate.toLowerCase(Locale.ROOT) : candidate, minDistance);
      if (distance < minDistance) {
        minDistance = distance;
        best = candidate;
      }
    }
    return Optional.ofNullable(best);
  }

  /**
   * Returns the edit distance between two words, where swapping adjacent letters is one edit
   * (optimal string alignment). It stops early once the distance exceeds the limit.
   */
  private static int distance(String a, String b, int limit) {
    int[] before = new int[b.length() + 1];
    int[] previous = new int[b.length() + 1];
    int[] current = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      current[0] = i;
      int minDistance = i;
      for (int j = 1; j <= b.length(); j++) {
        int cost = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
        int edit = Math.min(Math.min(current[j - 1], previous[j]) + 1, previous[j - 1] + cost);
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          edit = Math.min(edit, before[j - 2] + 1);
        }
        current[j] = edit;
        minDistance = Math.min(minDistance, edit);
      }
      if (minDistance > limit) {
        return minDistance;
      }
      int[] oldest = before;
      before = previous;
      previous = current;
      current = oldest;
    }
    return previous[b.length()];
  }
}

package dev.sluice.api;

import java.util.List;
import java.util.Optional;

/** The known word that was probably meant. */
public final class Suggestion {
  private Suggestion() {}

  /**
   * The candidate with the fewest edits (insert, delete, replace, swap of neighbours), when they
   * are few for its length: at most a third of the letters, and always one.
   */
  public static Optional<String> to(String word, List<String> candidates) {
    String best = null;
    int fewest = Integer.MAX_VALUE;
    for (String candidate : candidates) {
      int edits = distance(word, candidate);
      if (edits < fewest) {
        fewest = edits;
        best = candidate;
      }
    }
    boolean close = best != null && fewest <= Math.max(1, Math.max(word.length(), 3) / 3);
    return close ? Optional.ofNullable(best) : Optional.empty();
  }

  /** Damerau's distance, restricted to neighbours: three rows are enough. */
  private static int distance(String a, String b) {
    int[] before = new int[b.length() + 1];
    int[] previous = new int[b.length() + 1];
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replace = previous[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        int best = Math.min(replace, Math.min(previous[j], row[j - 1]) + 1);
        boolean swapped =
            i > 1
                && j > 1
                && a.charAt(i - 1) == b.charAt(j - 2)
                && a.charAt(i - 2) == b.charAt(j - 1);
        row[j] = swapped ? Math.min(best, before[j - 2] + 1) : best;
      }
      int[] free = before;
      before = previous;
      previous = row;
      row = free;
    }
    return previous[b.length()];
  }
}

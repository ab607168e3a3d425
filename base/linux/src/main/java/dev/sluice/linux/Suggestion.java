package dev.sluice.linux;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;

/** "Did you mean": the known word that is the fewest edits away, if they are few. */
public final class Suggestion {
  private Suggestion() {}

  /** For a word of a command or a request: a third of its letters may be wrong, and always one. */
  public static Optional<String> to(String word, Collection<String> candidates) {
    return nearest(word, candidates, Math.max(1, word.length() / 3), false);
  }

  /**
   * For a word of a configuration file, which has many similar ones: three letters at most may be
   * wrong. Case is ignored, and '-' is read as '_'.
   */
  public static Optional<String> inFile(String word, Collection<String> candidates) {
    if (word.length() > 60) {
      return Optional.empty();
    }
    String low = word.toLowerCase(Locale.ROOT).replace('-', '_');
    if (low.length() == 2) {
      // Any other slip in so short a word may be a word of its own.
      String swapped = new StringBuilder(low).reverse().toString();
      return candidates.stream()
          .filter(c -> c.equalsIgnoreCase(low) || c.equalsIgnoreCase(swapped))
          .findFirst();
    }
    return nearest(low, candidates, Math.min(3, low.length() / 3), true);
  }

  private static Optional<String> nearest(
      String word, Collection<String> candidates, int mostEdits, boolean lowerCase) {
    String best = null;
    int least = mostEdits + 1;
    for (String candidate : candidates) {
      if (Math.abs(candidate.length() - word.length()) >= least) {
        continue;
      }
      int distance =
          distance(word, lowerCase ? candidate.toLowerCase(Locale.ROOT) : candidate, least);
      if (distance < least) {
        least = distance;
        best = candidate;
      }
    }
    return Optional.ofNullable(best);
  }

  /** Edits between two words; a swap of neighbours counts as one (optimal string alignment). */
  private static int distance(String a, String b, int limit) {
    int[] before = new int[b.length() + 1];
    int[] previous = new int[b.length() + 1];
    int[] current = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      current[0] = i;
      int least = i;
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
        least = Math.min(least, edit);
      }
      if (least > limit) {
        return least;
      }
      int[] oldest = before;
      before = previous;
      previous = current;
      current = oldest;
    }
    return previous[b.length()];
  }
}

package dev.sluice.config.model.check;

import java.util.Arrays;
import java.util.List;

/**
 * Matches a real server's health checks before a reload with those after it, so that each check
 * keeps its state. The code that runs the checks and the server pools both carry state across a
 * reload and must agree, so both use this class.
 */
public final class CheckerPairing {
  private CheckerPairing() {}

  /**
   * Returns, for each new check, the index of the old check whose state it inherits, or -1 if there
   * is none. Equal definitions are paired first, at any index. The remaining checks are paired by
   * index, and then by kind. An agent check has no pass or fail result, so it is never paired with
   * a health check.
   */
  public static int[] pair(List<Checker> before, List<Checker> after) {
    int[] from = new int[after.size()];
    Arrays.fill(from, -1);
    boolean[] taken = new boolean[before.size()];
    for (int i = 0; i < from.length && i < taken.length; i++) {
      if (before.get(i).equals(after.get(i))) {
        from[i] = i;
        taken[i] = true;
      }
    }
    for (int i = 0; i < from.length; i++) {
      for (int j = 0; from[i] < 0 && j < taken.length; j++) {
        if (!taken[j] && before.get(j).equals(after.get(i))) {
          from[i] = j;
          taken[j] = true;
        }
      }
    }
    for (int i = 0; i < from.length && i < taken.length; i++) {
      if (from[i] < 0 && !taken[i] && before.get(i).isAgent() == after.get(i).isAgent()) {
        from[i] = i;
        taken[i] = true;
      }
    }
    for (int i = 0; i < from.length; i++) {
      for (int j = 0; from[i] < 0 && j < taken.length; j++) {
        if (!taken[j] && before.get(j).getClass() == after.get(i).getClass()) {
          from[i] = j;
          taken[j] = true;
        }
      }
    }
    return from;
  }
}

package dev.sluice.diagnose.firewall;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The values, such as addresses, for which a condition of a firewall rule holds.
 *
 * @param certain the values for which it holds for sure
 * @param possible the values for which it may hold, which include the certain ones
 */
record Match(Ranges certain, Ranges possible) {
  static final Match YES = new Match(Ranges.ALL, Ranges.ALL);
  static final Match NO = new Match(Ranges.NONE, Ranges.NONE);
  static final Match PERHAPS = new Match(Ranges.NONE, Ranges.ALL);

  /** Returns the match of exactly these values, which are null if they are unknown. */
  static Match of(@Nullable Ranges values) {
    return values == null ? PERHAPS : new Match(values, values);
  }

  static Match any(List<Match> matches) {
    return matches.size() == 1
        ? matches.getFirst()
        : new Match(
            Ranges.union(matches.stream().map(Match::certain).toList()),
            Ranges.union(matches.stream().map(Match::possible).toList()));
  }

  boolean isNever() {
    return possible.isEmpty();
  }

  Match and(Match other) {
    return new Match(certain.and(other.certain), possible.and(other.possible));
  }

  Match not() {
    return new Match(Ranges.ALL.minus(possible), Ranges.ALL.minus(certain));
  }
}

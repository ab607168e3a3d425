package dev.sluice.sync;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Orders the changes of one item (docs/adr/025-changes-are-shared-without-consensus.md).
 *
 * @param millis since 1970 by the author's clock, but more than that of every change it knew of
 * @param origin a random number of the author's process; {@link #UNKNOWN} for a released version
 * @param seen a version vector: by origin, the {@code millis} of the last change that it knew of
 */
public record ChangeVersion(long millis, long origin, Map<Long, Long> seen)
    implements Comparable<ChangeVersion> {
  /** The origin of a site order that a released version has made or passed on. */
  public static final long UNKNOWN = 0;

  /** The most origins of a vector. Forgetting one changes no winner, and may cost a false event. */
  public static final int MAX_SEEN = 8;

  public ChangeVersion {
    seen = Map.copyOf(seen);
  }

  /** The version of a change that is made with knowledge of others. */
  public static ChangeVersion after(Collection<ChangeVersion> known, long origin, long nowMillis) {
    long millis = Math.max(0, nowMillis);
    Map<Long, Long> seen = new HashMap<>();
    for (ChangeVersion earlier : known) {
      millis = Math.max(millis, earlier.millis + 1);
      seen.merge(earlier.origin, earlier.millis, Math::max);
      earlier.seen.forEach((by, at) -> seen.merge(by, at, Math::max));
    }
    return new ChangeVersion(
        millis,
        origin,
        seen.entrySet().stream()
            .sorted(
                Map.Entry.<Long, Long>comparingByValue()
                    .reversed()
                    .thenComparing(Map.Entry::getKey))
            .limit(MAX_SEEN)
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
  }

  /** Whether the two were made without knowledge of each other; false where that is not known. */
  public boolean conflictsWith(ChangeVersion other) {
    return origin != UNKNOWN && !knows(other) && !other.knows(this);
  }

  private boolean knows(ChangeVersion other) {
    return (origin == other.origin && millis >= other.millis)
        || seen.getOrDefault(other.origin, -1L) >= other.millis
        || seen.getOrDefault(UNKNOWN, -1L) >= other.millis;
  }

  /** The greater one wins. */
  @Override
  public int compareTo(ChangeVersion other) {
    return millis != other.millis
        ? Long.compare(millis, other.millis)
        : Long.compareUnsigned(origin, other.origin);
  }
}

package dev.sluice.director.handover;

import dev.sluice.linux.Wording;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Text helpers for the refusals and warnings that an operator sees when a command, such as a
 * switchover or a drain, would move VIPs to another director.
 */
final class HandoverMessages {
  /** The end of a refusal that the operator can override. */
  static final String FORCE_HINT = "; --force does it anyway";

  private static final int MAX_LISTED_ITEMS = 3;

  private HandoverMessages() {}

  /** Joins optional sentences with semicolons. Returns null if all are null. */
  static @Nullable String join(@Nullable String... sentences) {
    List<String> present = Arrays.stream(sentences).filter(Objects::nonNull).toList();
    return present.isEmpty() ? null : String.join("; ", present);
  }

  /** Lists the first few items and counts the others, as in "a, b, c and 2 more". */
  static String abbreviate(List<String> items, String separator) {
    return String.join(separator, items.stream().limit(MAX_LISTED_ITEMS).toList())
        + Wording.andMore(items.size() - MAX_LISTED_ITEMS);
  }
}

package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * A fixed-size, direct-mapped cache that deduplicates short strings. It saves memory, because a
 * large configuration repeats the same few lines a hundred thousand times. An evicted string is
 * simply allocated again. Not thread-safe; each parse has its own pool.
 */
final class StringPool {
  private static final int MAX_POOLED_CHARS = 40;
  private static final int SLOTS = 1 << 10;

  private final @Nullable String[] slots = new String[SLOTS];

  /** Returns a substring, reusing an equal cached string if there is one. */
  String text(String source, int from, int to) {
    int length = to - from;
    if (length == 0) {
      return "";
    }
    if (length > MAX_POOLED_CHARS) {
      return source.substring(from, to);
    }
    // Hashing a few characters is enough, because a collision only costs an allocation.
    int hash = 31 * length + source.charAt(from);
    hash = 31 * hash + source.charAt(from + length / 2);
    hash = 31 * hash + source.charAt(from + length * 3 / 4);
    hash = 31 * hash + source.charAt(Math.max(from, to - 4));
    hash = 31 * hash + source.charAt(Math.max(from, to - 2));
    hash = 31 * hash + source.charAt(to - 1);
    int slot = (hash ^ (hash >>> 15)) & (SLOTS - 1);
    String known = slots[slot];
    if (known != null && known.length() == length && source.startsWith(known, from)) {
      return known;
    }
    String created = source.substring(from, to);
    slots[slot] = created;
    return created;
  }
}

package dev.sluice.director.handover;

import org.jspecify.annotations.Nullable;

/**
 * What a change of directors does to the connections that the next one may not know.
 *
 * @param open connections through this director
 * @param shared by {@code connection_sync}
 * @param sharedLikeIpvs by {@code lvs_sync_daemon}
 * @param sloppy any packet can open an entry ({@code sloppy_tcp})
 */
public record ConnectionFate(long open, boolean shared, boolean sharedLikeIpvs, boolean sloppy) {

  /**
   * In a sentence; null: all go on.
   *
   * @param known whether the next directors are known to have all connections
   */
  public @Nullable String text(boolean known) {
    if (open == 0 || known) {
      return null;
    }
    String all = open == 1 ? "1 connection" : "%,d connections".formatted(open);
    if (shared) {
      return "of "
          + all
          + " those that the other directors have not received will break: see 'sluice get"
          + " peers'";
    }
    if (sharedLikeIpvs) {
      return "of " + all + " those that lvs_sync_daemon has synchronized will survive";
    }
    return sloppy
        ? "of "
            + all
            + " those for which the other directors choose the same server will survive"
            + " (sloppy_tcp)"
        : all
            + (open == 1 ? " breaks" : " break")
            + ": the other directors do not know them; connection_sync would share them";
  }

  /** Two sentences as one; either may be missing. */
  static @Nullable String join(@Nullable String first, @Nullable String second) {
    return first == null ? second : second == null ? first : first + "; " + second;
  }
}

package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The daemon's log level.
 *
 * @param level the level that applies now, one of {@link #LEVELS}
 * @param startLevel the level with which the daemon was started
 * @param secondsLeft the time until the daemon returns to {@code startLevel}, or 0 if that level
 *     applies
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record LogLevelAnswer(String level, String startLevel, long secondsLeft) {
  /** The names of the levels, from the least to the most detailed. */
  public static final List<String> LEVELS = List.of("error", "warning", "info", "debug");

  /** The longest time for which the level can be changed: one day. */
  public static final int MAX_SECONDS = 86_400;
}

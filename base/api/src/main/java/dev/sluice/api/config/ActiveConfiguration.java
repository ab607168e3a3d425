package dev.sluice.api.config;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The active configuration as the daemon read it, without runtime overrides. Includes and variables
 * are expanded, comments are left out, and secrets read {@code ***}.
 *
 * @param lines indented; empty if nothing matches, or the daemon was started without a file
 * @param truncated whether there are more than the first 5,000 lines
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ActiveConfiguration(List<String> lines, boolean truncated) {
  /** The most lines of one answer. */
  public static final int MAX_LINES = 5000;
}

package dev.sluice.api.config;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The active configuration as the daemon read it, without runtime overrides. Includes and variables
 * are expanded, comments are left out, and secrets are replaced by {@code ***}.
 *
 * @param lines the indented lines; empty if nothing matches the search, or if the daemon was
 *     started without a file
 * @param truncated whether lines after the first 5,000 were left out
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ActiveConfiguration(List<String> lines, boolean truncated) {
  /** The maximum number of lines in one response. */
  public static final int MAX_LINES = 5000;
}

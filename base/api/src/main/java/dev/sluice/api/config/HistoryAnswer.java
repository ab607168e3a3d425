package dev.sluice.api.config;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The output of {@code sluice history --json}.
 *
 * @param configurations the newest first
 */
@Json
public record HistoryAnswer(List<Entry> configurations) {
  /**
   * A configuration that this director has accepted.
   *
   * @param id the argument for {@code sluice rollback}
   * @param at the time in RFC 3339; null if it is unknown
   * @param author null if it is unknown
   * @param source the name under which the main file was applied
   * @param summary what has changed, compared with the configuration before
   */
  @Json
  public record Entry(
      long id,
      boolean active,
      @Nullable String at,
      @Nullable String author,
      String source,
      String summary) {}
}

package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code apply --all} and {@code rollback --all}.
 *
 * @param active the directors on which the file is installed and active
 * @param left those that were left out
 * @param directors those that have checked the file
 */
@Json
public record RolloutAnswer(
    RolloutResult result,
    List<String> active,
    List<String> left,
    List<String> reasons,
    List<Director> directors) {
  /**
   * What the change means for one director.
   *
   * @param breakingConnections the established ones whose server or service goes; null: its version
   *     does not tell
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Director(
      String name,
      List<String> changes,
      List<String> remarks,
      @Nullable Long breakingConnections) {}
}

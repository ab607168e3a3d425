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
 * @param unverified a sentence for each service or director whose clients the trial could not judge
 */
@Json
public record RolloutAnswer(
    RolloutResult result,
    List<String> active,
    List<String> left,
    List<String> reasons,
    List<Director> directors,
    List<RemovedService> removed,
    List<String> unverified) {
  /**
   * A service that the change removes.
   *
   * @param clientsPerSecond on the directors that remove it; null: their version does not tell
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record RemovedService(
      String service, @Nullable String name, @Nullable Double clientsPerSecond) {}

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

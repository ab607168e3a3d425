package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The overrides as the state directory keeps them.
 *
 * @param shared the changes of {@code share_changes}; null: there are none
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServiceOverrides(
    List<ServiceOverride> overrides, @Nullable List<StoredChange> shared) {
  public ServiceOverrides {
    if (overrides == null) {
      throw new IllegalArgumentException("it has no list of overrides");
    }
    overrides = List.copyOf(overrides);
  }
}

package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The overrides as the state directory keeps them.
 *
 * @param shared the changes of {@code share_changes}; null: there are none
 * @param orders those that are not shared; null: there are none
 * @param blocks null: there are none. Released versions skip the field
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServiceOverrides(
    List<ServiceOverride> overrides,
    @Nullable List<StoredChange> shared,
    @Nullable List<AddressOrder> orders,
    @Nullable List<ClientBlock> blocks) {
  public ServiceOverrides {
    if (overrides == null) {
      throw new IllegalArgumentException("it has no list of overrides");
    }
    overrides = List.copyOf(overrides);
  }
}

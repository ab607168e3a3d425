package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the state file in which the daemon stores all runtime overrides, so that they
 * survive a restart.
 *
 * @param shared the changes that are shared with peers through {@code share_changes}; null if there
 *     are none
 * @param orders the drains by address that are not shared; null if there are none
 * @param blocks the blocked client networks; null if there are none. Released versions ignore this
 *     field
 * @param boot the ID of the boot during which the file was written; null in files from before 0.4.0
 * @param compact the drains in all services; null if there are none. 0.4.0 ignores this field
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServiceOverrides(
    List<ServiceOverride> overrides,
    @Nullable List<StoredChange> shared,
    @Nullable List<AddressOrder> orders,
    @Nullable List<ClientBlock> blocks,
    @Nullable String boot,
    @Nullable List<ServiceOverride> compact) {
  public ServiceOverrides {
    if (overrides == null) {
      throw new IllegalArgumentException("it has no list of overrides");
    }
    overrides = List.copyOf(overrides);
  }
}

package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The director's site.
 *
 * @param state {@code up}, {@code backup} or {@code drained}
 * @param addresses whether it wants clients at each of them
 * @param others the sites that peers are in, and those that are drained
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record SiteReport(String name, String state, List<Address> addresses, List<Other> others) {
  public SiteReport {
    addresses = List.copyOf(addresses);
    others = List.copyOf(others);
  }

  /**
   * The health of an address, as DNS shall see it.
   *
   * @param reason why it is not healthy; null: it is
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Address(String address, boolean healthy, @Nullable String reason) {}

  /**
   * Another site.
   *
   * @param directors those that are heard from
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Other(String name, boolean drained, List<String> directors) {}
}

package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The director's site.
 *
 * @param state {@code up}, {@code backup} or {@code drained}
 * @param addresses whether it wants clients at each of them
 * @param others the sites that peers are in, and those that are drained
 * @param sites all that are known, this one first
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record SiteReport(
    String name, SiteRole state, List<Address> addresses, List<Other> others, List<Line> sites) {
  public SiteReport {
    addresses = List.copyOf(addresses);
    others = List.copyOf(others);
    // A daemon may be older than the command.
    sites = sites == null ? ofOlderVersion(name, state, others) : List.copyOf(sites);
  }

  private static List<Line> ofOlderVersion(String name, SiteRole state, List<Other> others) {
    return Stream.concat(
            Stream.of(new Other(name, state == SiteRole.DRAINED, List.of())), others.stream())
        .map(site ->
            new Line(
                site.name(),
                site.drained() ? SiteCondition.DRAINED : SiteCondition.UNKNOWN,
                /* healthy= */ null,
                /* serversUp= */ null,
                /* servers= */ null,
                site.directors().stream()
                    .map(address ->
                        new Director(
                            /* name= */ null, address, /* here= */ false, /* reachable= */ true))
                    .toList()))
        .toList();
  }

  /**
   * A site, as its own directors see it.
   *
   * @param state the first that applies of {@code drained}, {@code unreachable}, {@code unknown}
   *     (its directors are of an older version), {@code borrowing}, {@code down}, {@code standby}
   *     and {@code serving}
   * @param healthy whether it wants clients at one of its addresses at least; null: it does not
   *     report that
   * @param serversUp its own servers that take clients in all their services, by address; null: it
   *     does not report that
   * @param servers all its own servers; null: it does not report that
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Line(
      String name,
      SiteCondition state,
      @Nullable Boolean healthy,
      @Nullable Integer serversUp,
      @Nullable Integer servers,
      List<Director> directors) {}

  /**
   * A director of a site.
   *
   * @param name null: none is known
   * @param address as in {@code peers}, or else as in the block {@code cluster}; null: it is this
   *     one
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Director(
      @Nullable String name, @Nullable String address, boolean here, boolean reachable) {}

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

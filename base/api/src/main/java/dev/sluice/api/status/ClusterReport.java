package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Every director of the cluster, as it reports itself.
 *
 * @param directors the directors, ordered by site and name
 * @param sites the sum of each site's directors; empty without sites
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ClusterReport(List<Director> directors, List<Site> sites) {
  /**
   * One director.
   *
   * @param name its name, or its address if it has never reported one
   * @param site its site; null if it has none, or has never reported one
   * @param state {@code unreachable}, or its worst route class ({@code up}, {@code backup}, {@code
   *     drain}, {@code last} or {@code withdrawn}), or its role in VRRP ({@code drained}, {@code
   *     master}, {@code backup}, {@code fault} or {@code init}). A director with both has the role,
   *     a slash and the class. It is {@code unknown} if the director reports neither
   * @param reason why it does not serve as configured; empty if it does, or if that is unknown
   * @param version its sluice version; null if unknown
   * @param revision the number of runs of {@code apply --all} and {@code rollback --all} that its
   *     file includes; null if unknown
   * @param clients its own clients; null if it has not sent them
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Director(
      String name,
      boolean here,
      @Nullable String site,
      String state,
      String reason,
      @Nullable String version,
      @Nullable Long revision,
      @Nullable Rates clients) {}

  /**
   * One site.
   *
   * @param clients the sum of those of its directors that have sent their clients; null if none has
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Site(String name, @Nullable Rates clients) {}

  /**
   * The connection attempts of all services, as averages of the last 5 seconds.
   *
   * @param unverifiedPerSecond attempts that were forwarded, with an outcome that sluice cannot see
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Rates(double servedPerSecond, double failedPerSecond, double unverifiedPerSecond) {
    /** Computes the rates from the counts of the last 5 seconds. */
    public static Rates of(ClientCounts recent) {
      return new Rates(
          ClientRates.perSecond(recent.served()),
          ClientRates.perSecond(recent.failed()),
          ClientRates.perSecond(recent.unverified()));
    }
  }
}

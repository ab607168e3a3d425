package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * How many connection attempts of a service succeed and fail, summed over the directors of the
 * cluster. The rates are averages of the last 5 seconds.
 *
 * @param servedPerSecond completed handshakes, and UDP flows that got a reply
 * @param failedPerSecond attempts that were dropped, refused or not answered
 * @param unverifiedPerSecond attempts that were forwarded, with an outcome that sluice cannot see
 * @param recent the attempts of the last 5 seconds by outcome
 * @param lastMinute the attempts of the last 60 seconds by outcome
 * @param blindSpot a sentence about what sluice cannot see; null if it sees all outcomes
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ClientRates(
    double servedPerSecond,
    double failedPerSecond,
    double unverifiedPerSecond,
    ClientCounts recent,
    ClientCounts lastMinute,
    @Nullable String blindSpot) {
  /** The length of the period that {@link #recent} covers. */
  public static final int SECONDS = 5;

  /** Computes the rates from the counts. */
  public static ClientRates of(
      ClientCounts recent, ClientCounts lastMinute, @Nullable String blindSpot) {
    return new ClientRates(
        perSecond(recent.served()),
        perSecond(recent.failed()),
        perSecond(recent.unverified()),
        recent,
        lastMinute,
        blindSpot);
  }

  /** Converts one of the {@link #recent} counts to a rate per second. */
  public static double perSecond(long count) {
    return (double) count / SECONDS;
  }
}

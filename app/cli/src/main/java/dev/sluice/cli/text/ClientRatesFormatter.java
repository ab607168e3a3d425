package dev.sluice.cli.text;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.FailureReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Formats how many of a service's connection attempts were served and how many failed, with the
 * reasons for the failures. It is used by {@code sluice status}, {@code sluice why} and {@code
 * sluice top}, among others.
 */
public final class ClientRatesFormatter {
  private ClientRatesFormatter() {}

  /**
   * Formats a rate, such as {@code 0}, {@code 0.4}, {@code 812} or {@code 81.2k}. A fractional rate
   * below 10 keeps one decimal.
   */
  public static String rate(double perSecond) {
    return perSecond >= 9.95 || perSecond == Math.rint(perSecond)
        ? HumanUnits.amount(Math.round(perSecond))
        : String.format(Locale.ROOT, "%.1f", perSecond);
  }

  /**
   * Formats recent attempts as rates, such as {@code 1/s served, 9/s failed (refused by the
   * server)}.
   */
  public static String rates(ClientCounts recent) {
    return outcomes(recent, count -> rate(ClientRates.perSecond(count)) + "/s");
  }

  /** Formats attempts as totals, such as {@code 60 served, 540 failed (refused by the server)}. */
  public static String counts(ClientCounts counts) {
    return outcomes(counts, HumanUnits::amount);
  }

  private static String outcomes(ClientCounts counts, LongFunction<String> figure) {
    List<String> parts = new ArrayList<>();
    if (counts.served() > 0 || counts.unverified() == 0) {
      parts.add(figure.apply(counts.served()) + " served");
    }
    if (counts.unverified() > 0) {
      parts.add(figure.apply(counts.unverified()) + " forwarded (outcome not visible)");
    }
    List<FailureReason> reasons =
        Stream.of(FailureReason.values())
            .filter(reason -> counts.failed(reason) > 0)
            .sorted(
                Comparator.comparingLong((FailureReason reason) -> counts.failed(reason))
                    .reversed())
            .toList();
    String why =
        reasons.stream()
            .map(reason ->
                (reasons.size() == 1 ? "" : figure.apply(counts.failed(reason)) + " ")
                    + reason.description())
            .collect(Collectors.joining("; "));
    parts.add(figure.apply(counts.failed()) + " failed" + (why.isEmpty() ? "" : " (" + why + ")"));
    return String.join(", ", parts);
  }

  /**
   * Returns a line that names the directors whose clients are missing from the rates, or an empty
   * string if none are missing.
   */
  public static String incompleteRatesNote(@Nullable List<String> directors) {
    return directors == null || directors.isEmpty()
        ? ""
        : "  client rates are incomplete: " + String.join("; ", directors) + "\n";
  }
}

package dev.sluice.bench.rig;

import java.util.Arrays;
import java.util.Collection;
import java.util.Locale;

/**
 * The median and the range of a series of measurements, printed as {@code 123 (100 .. 150)}.
 *
 * @param low the minimum, or the 10th percentile
 * @param high the maximum, or the 90th percentile
 * @param dots the separator between the two; it has spaces for minimum and maximum, and none for
 *     percentiles
 */
public record Spread(double low, double median, double high, String dots) {
  /** The spread from the least to the most of these figures; at least one. */
  public static Spread of(Collection<Double> figures) {
    double[] sorted = sorted(figures);
    return new Spread(sorted[0], median(sorted), sorted[sorted.length - 1], " .. ");
  }

  /** The spread without the tenth at either end, where there are many figures. */
  public static Spread ofPercentiles(Collection<Double> figures) {
    double[] sorted = sorted(figures);
    int tenth = sorted.length / 10;
    return new Spread(sorted[tenth], median(sorted), sorted[sorted.length - 1 - tenth], "..");
  }

  private static double[] sorted(Collection<Double> figures) {
    double[] sorted = figures.stream().mapToDouble(Double::doubleValue).toArray();
    if (sorted.length == 0) {
      throw new IllegalArgumentException("no figures");
    }
    Arrays.sort(sorted);
    return sorted;
  }

  private static double median(double[] sorted) {
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }

  /** With two decimals. */
  public String asRatio() {
    return String.format(Locale.ROOT, "%.2f (%.2f%s%.2f)", median, low, dots, high);
  }

  /** {@code 123 (100 .. 150)}; with a decimal below 100. */
  @Override
  public String toString() {
    String form = Math.abs(median) < 100 ? "%.1f (%.1f%s%.1f)" : "%.0f (%.0f%s%.0f)";
    return String.format(Locale.ROOT, form, median, low, dots, high);
  }
}

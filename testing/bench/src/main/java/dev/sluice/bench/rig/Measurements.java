package dev.sluice.bench.rig;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;

/**
 * Collects named series of measured values, and summarizes each series as a {@link Spread}. The
 * names keep their insertion order. The factory methods run several measurements in interleaved
 * rounds, so that the noise of a busy host affects all of them alike. The class is not thread-safe.
 */
public final class Measurements {
  private final Map<String, List<Double>> all = new LinkedHashMap<>();

  /**
   * Measures everything in turn, so that all see the same minutes of a noisy machine.
   *
   * @param warmUps the first rounds, which do not count
   */
  public static Measurements interleaved(
      int warmUps, int rounds, Map<String, ? extends DoubleSupplier> measurements) {
    return interleaved(warmUps, rounds, measurements, false);
  }

  /** Measures everything in turn, in another order each time: what came before may matter. */
  public static Measurements shuffled(
      int warmUps, int rounds, Map<String, ? extends DoubleSupplier> measurements) {
    return interleaved(warmUps, rounds, measurements, true);
  }

  private static Measurements interleaved(
      int warmUps,
      int rounds,
      Map<String, ? extends DoubleSupplier> measurements,
      boolean shuffled) {
    Measurements figures = new Measurements();
    measurements.keySet().forEach(name -> figures.all.put(name, new ArrayList<>()));
    List<String> order = new ArrayList<>(measurements.keySet());
    for (int round = -warmUps; round < rounds; round++) {
      if (shuffled) {
        Collections.shuffle(order, new Random(round));
      }
      for (String name : order) {
        double figure = Objects.requireNonNull(measurements.get(name)).getAsDouble();
        if (round >= 0) {
          figures.add(name, figure);
        }
      }
    }
    return figures;
  }

  /** Adds a figure. */
  public void add(String name, double figure) {
    all.computeIfAbsent(name, _ -> new ArrayList<>()).add(figure);
  }

  /** All names. */
  public Set<String> names() {
    return Collections.unmodifiableSet(all.keySet());
  }

  /** All figures of that name. */
  public List<Double> of(String name) {
    List<Double> figures = all.get(name);
    if (figures == null) {
      throw new IllegalArgumentException("nothing was measured of " + name);
    }
    return figures;
  }

  /** The median of that name's figures, with the least and the most. */
  public Spread spread(String name) {
    return Spread.of(of(name));
  }

  /** The median of that name's figures, with the tenth and the ninetieth percentile. */
  public Spread percentileSpread(String name) {
    return Spread.ofPercentiles(of(name));
  }

  /** The ratios of two names' figures, round by round. */
  public List<Double> ratios(String name, String base) {
    return IntStream.range(0, of(name).size())
        .mapToObj(i -> of(name).get(i) / of(base).get(i))
        .toList();
  }

  /** Their median, with the tenth and the ninetieth percentile. */
  public String ratio(String name, String base) {
    return Spread.ofPercentiles(ratios(name, base)).asRatio();
  }

  /** A row of a table for each name. */
  public void rows(Table table) {
    all.forEach((name, figures) -> table.row(name, Spread.of(figures)));
  }
}

package dev.sluice.snmp.mib;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.snmp.agentx.Value;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * IPVS's counters and rates, which the tables of virtual and of real servers have in four forms.
 */
final class TrafficColumns {
  private static final List<ToLongFunction<Statistics>> RATES =
      List.of(
          Statistics::connectionsPerSecond,
          Statistics::inPacketsPerSecond,
          Statistics::outPacketsPerSecond,
          Statistics::inBytesPerSecond,
          Statistics::outBytesPerSecond);

  private TrafficColumns() {}

  /**
   * Counters and rates in 32 bits, bytes in 64.
   *
   * @param first number of the connections' column
   * @param gap from there to the next counter
   */
  static <R> void add(Table<R> table, int first, int gap, Function<R, Statistics> of) {
    table
        .column(first, row -> Values.gauge(low(of.apply(row).connections())))
        .column(first + gap, row -> new Value.Counter(of.apply(row).inPackets()))
        .column(first + gap + 1, row -> new Value.Counter(of.apply(row).outPackets()))
        .column(first + gap + 2, row -> new Value.Counter64(of.apply(row).inBytes()))
        .column(first + gap + 3, row -> new Value.Counter64(of.apply(row).outBytes()));
    for (int i = 0; i < RATES.size(); i++) {
      ToLongFunction<Statistics> rate = RATES.get(i);
      table.column(first + gap + 4 + i, row -> Values.gauge(low(rate.applyAsLong(of.apply(row)))));
    }
  }

  private static long low(long value) {
    return value & 0xffff_ffffL;
  }

  /** Counters in 64 bits, rates as two halves. */
  static <R> void addLarge(Table<R> table, int first, Function<R, Statistics> of) {
    table
        .column(first, row -> new Value.Counter64(of.apply(row).connections()))
        .column(first + 1, row -> new Value.Counter64(of.apply(row).inPackets()))
        .column(first + 2, row -> new Value.Counter64(of.apply(row).outPackets()));
    for (int i = 0; i < RATES.size(); i++) {
      ToLongFunction<Statistics> rate = RATES.get(i);
      table
          .column(first + 3 + 2 * i, row -> Values.gauge(low(rate.applyAsLong(of.apply(row)))))
          .column(first + 4 + 2 * i, row -> Values.gauge(rate.applyAsLong(of.apply(row)) >>> 32));
    }
  }

  /** Rates in 64 bits. */
  static <R> void addRates(Table<R> table, int first, Function<R, Statistics> of) {
    for (int i = 0; i < RATES.size(); i++) {
      ToLongFunction<Statistics> rate = RATES.get(i);
      table.column(first + i, row -> new Value.Counter64(rate.applyAsLong(of.apply(row))));
    }
  }
}

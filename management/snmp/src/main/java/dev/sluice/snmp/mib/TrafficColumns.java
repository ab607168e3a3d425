package dev.sluice.snmp.mib;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.snmp.agentx.SnmpValue;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Adds the IPVS traffic counters and rates to {@link VirtualServerMibTable} and {@link
 * RealServerMibTable}. KEEPALIVED-MIB has these values in several forms: in 32 bits, in 64 bits,
 * and as two 32-bit halves.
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
   * Adds the original columns: 32-bit connection and packet counters, 64-bit byte counters, and
   * 32-bit rates.
   *
   * @param first the column number of the connection counter
   * @param gap the distance from that column to the next counter's column
   */
  static <R> void add(MibTable<R> table, int first, int gap, Function<R, Statistics> statisticsOf) {
    table
        .column(first, row -> MibValueConverter.gauge(low(statisticsOf.apply(row).connections())))
        .column(first + gap, row -> new SnmpValue.Counter(statisticsOf.apply(row).inPackets()))
        .column(first + gap + 1, row -> new SnmpValue.Counter(statisticsOf.apply(row).outPackets()))
        .column(first + gap + 2, row -> new SnmpValue.Counter64(statisticsOf.apply(row).inBytes()))
        .column(
            first + gap + 3, row -> new SnmpValue.Counter64(statisticsOf.apply(row).outBytes()));
    for (int i = 0; i < RATES.size(); i++) {
      ToLongFunction<Statistics> rate = RATES.get(i);
      table.column(
          first + gap + 4 + i,
          row -> MibValueConverter.gauge(low(rate.applyAsLong(statisticsOf.apply(row)))));
    }
  }

  private static long low(long value) {
    return value & 0xffff_ffffL;
  }

  /**
   * Adds the 64-bit connection and packet counters, and each rate as a low and a high 32-bit half.
   */
  static <R> void addLarge(MibTable<R> table, int first, Function<R, Statistics> statisticsOf) {
    table
        .column(first, row -> new SnmpValue.Counter64(statisticsOf.apply(row).connections()))
        .column(first + 1, row -> new SnmpValue.Counter64(statisticsOf.apply(row).inPackets()))
        .column(first + 2, row -> new SnmpValue.Counter64(statisticsOf.apply(row).outPackets()));
    for (int i = 0; i < RATES.size(); i++) {
      ToLongFunction<Statistics> rate = RATES.get(i);
      table
          .column(
              first + 3 + 2 * i,
              row -> MibValueConverter.gauge(low(rate.applyAsLong(statisticsOf.apply(row)))))
          .column(
              first + 4 + 2 * i,
              row -> MibValueConverter.gauge(rate.applyAsLong(statisticsOf.apply(row)) >>> 32));
    }
  }

  /** Adds the 64-bit rate columns. */
  static <R> void addRates(MibTable<R> table, int first, Function<R, Statistics> statisticsOf) {
    for (int i = 0; i < RATES.size(); i++) {
      ToLongFunction<Statistics> rate = RATES.get(i);
      table.column(
          first + i, row -> new SnmpValue.Counter64(rate.applyAsLong(statisticsOf.apply(row))));
    }
  }
}

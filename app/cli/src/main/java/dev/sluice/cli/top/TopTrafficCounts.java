package dev.sluice.cli.top;

import org.jspecify.annotations.Nullable;

/**
 * The traffic counters of a service or a real server in {@code sluice top}. The values are either
 * totals since the object was created, or the rates that {@link #perSecond} computes from two
 * totals.
 */
public record TopTrafficCounts(
    long connections, long inPackets, long inBytes, long outPackets, long outBytes) {
  static final TopTrafficCounts ZERO = new TopTrafficCounts(0, 0, 0, 0, 0);

  private static final double NANOS_PER_SECOND = 1e9;

  /** Returns the sum of these counters and the other ones. */
  TopTrafficCounts plus(TopTrafficCounts other) {
    return new TopTrafficCounts(
        connections + other.connections,
        inPackets + other.inPackets,
        inBytes + other.inBytes,
        outPackets + other.outPackets,
        outBytes + other.outBytes);
  }

  /**
   * Computes the rates per second since an earlier sample.
   *
   * @param nanos the time since {@code before} was sampled
   * @return the rates, or null if the counters were reset in between or no time has passed
   */
  @Nullable TopTrafficCounts perSecond(TopTrafficCounts before, long nanos) {
    var rate =
        new TopTrafficCounts(
            rate(connections - before.connections, nanos),
            rate(inPackets - before.inPackets, nanos),
            rate(inBytes - before.inBytes, nanos),
            rate(outPackets - before.outPackets, nanos),
            rate(outBytes - before.outBytes, nanos));
    // The bitwise OR is negative if any counter has decreased.
    return nanos <= 0
            || (rate.connections | rate.inPackets | rate.inBytes | rate.outPackets | rate.outBytes)
                < 0
        ? null
        : rate;
  }

  private static long rate(long delta, long nanos) {
    return delta < 0 ? -1 : Math.round(delta * NANOS_PER_SECOND / Math.max(1, nanos));
  }
}

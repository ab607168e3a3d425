package dev.sluice.cli.top;

import org.jspecify.annotations.Nullable;

/**
 * What was counted of a service or a server since it exists; with two of them, what a second has.
 */
public record Counts(
    long connections, long inPackets, long inBytes, long outPackets, long outBytes) {
  static final Counts ZERO = new Counts(0, 0, 0, 0, 0);

  private static final double SECOND = 1e9;

  /** Both together. */
  Counts plus(Counts other) {
    return new Counts(
        connections + other.connections,
        inPackets + other.inPackets,
        inBytes + other.inBytes,
        outPackets + other.outPackets,
        outBytes + other.outBytes);
  }

  /**
   * What was added each second.
   *
   * @param nanos since the counts before
   * @return null: they began anew meanwhile
   */
  @Nullable Counts perSecond(Counts before, long nanos) {
    var rate =
        new Counts(
            rate(connections - before.connections, nanos),
            rate(inPackets - before.inPackets, nanos),
            rate(inBytes - before.inBytes, nanos),
            rate(outPackets - before.outPackets, nanos),
            rate(outBytes - before.outBytes, nanos));
    return nanos <= 0
            || (rate.connections | rate.inPackets | rate.inBytes | rate.outPackets | rate.outBytes)
                < 0
        ? null
        : rate;
  }

  private static long rate(long more, long nanos) {
    return more < 0 ? -1 : Math.round(more * SECOND / Math.max(1, nanos));
  }
}

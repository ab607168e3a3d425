package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.lvs.Plane.Counters;

/**
 * Counters since the last zero, and IPVS's rates: every two seconds an average moves a quarter of
 * the way to the new rate, in whole numbers (docs/development/ipvs.md#rates).
 */
final class Estimator {
  /** Seconds between two calls of {@link #tick}. */
  static final int PERIOD_SECONDS = 2;

  private static final Counters NOTHING = Counters.NONE;

  private Counters base = NOTHING;
  private Counters last = NOTHING;
  private long connections;
  private long inPackets;
  private long outPackets;
  private long inBytes;
  private long outBytes;

  /** Starts the averages, unless they have begun. */
  void begin(Counters now) {
    if (last.equals(NOTHING)) {
      last = now;
    }
  }

  /** Updates the averages; called every two seconds. */
  void tick(Counters now) {
    if (behind(now, last)) {
      // The service was removed and made again.
      base = NOTHING;
      last = NOTHING;
    }
    connections += few(now.connections() - last.connections(), connections);
    inPackets += few(now.inPackets() - last.inPackets(), inPackets);
    outPackets += few(now.outPackets() - last.outPackets(), outPackets);
    inBytes += many(now.inBytes() - last.inBytes(), inBytes);
    outBytes += many(now.outBytes() - last.outBytes(), outBytes);
    last = now;
  }

  private static boolean behind(Counters now, Counters then) {
    return now.connections() < then.connections() || now.inPackets() < then.inPackets();
  }

  private static long few(long more, long average) {
    return ((more << 9) - average) >> 2;
  }

  private static long many(long more, long average) {
    return ((more << 4) - average) >> 2;
  }

  /** Whether it can be dropped: a new one would show the same until something is counted. */
  boolean idle() {
    return (connections | inPackets | outPackets | inBytes | outBytes) == 0;
  }

  /** Sets counters to zero, and restarts the averages. */
  void zero(Counters now) {
    base = now;
    last = now;
    connections = 0;
    inPackets = 0;
    outPackets = 0;
    inBytes = 0;
    outBytes = 0;
  }

  /** The present counters, and the rates of the last two seconds. */
  IpvsTable.Statistics shown(Counters now) {
    Counters from = behind(now, base) ? NOTHING : base;
    return new IpvsTable.Statistics(
        now.connections() - from.connections(),
        now.inPackets() - from.inPackets(),
        now.outPackets() - from.outPackets(),
        now.inBytes() - from.inBytes(),
        now.outBytes() - from.outBytes(),
        (connections + 511) >> 10,
        (inPackets + 511) >> 10,
        (outPackets + 511) >> 10,
        (inBytes + 15) >> 5,
        (outBytes + 15) >> 5);
  }
}

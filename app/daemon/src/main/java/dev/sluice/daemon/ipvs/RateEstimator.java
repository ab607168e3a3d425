package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.lvs.DataPlane.Counters;

/**
 * Computes the statistics that {@code ipvsadm --stats} and {@code ipvsadm --rate} show for one
 * service or real server: the counters since they were last zeroed, and their rates per second.
 *
 * <p>The rates use the same exponential moving average as the kernel's IPVS. Every two seconds,
 * each average moves a quarter of the way toward the newly measured rate. The averages are
 * fixed-point integers, scaled by 1024 for connections and packets and by 32 for bytes
 * (docs/development/ipvs.md#rates). {@link RateEstimatorTable} owns the instances, on the core
 * thread.
 */
final class RateEstimator {
  /** The number of seconds between two calls of {@link #tick}. */
  static final int PERIOD_SECONDS = 2;

  private static final Counters NOTHING = Counters.NONE;

  /** The counters at the time when they were last zeroed. */
  private Counters baseline = NOTHING;

  private Counters last = NOTHING;
  private long connectionRate;
  private long inPacketRate;
  private long outPacketRate;
  private long inByteRate;
  private long outByteRate;

  /**
   * Sets the counters from which the first rates are measured, unless measuring has already begun.
   */
  void initialize(Counters current) {
    if (last.equals(NOTHING)) {
      last = current;
    }
  }

  /** Updates the averages from the current counters. Called every two seconds. */
  void tick(Counters current) {
    if (hasDecreased(current, last)) {
      // The counters have restarted, because the service was removed and added again.
      baseline = NOTHING;
      last = NOTHING;
    }
    connectionRate += countRateStep(current.connections() - last.connections(), connectionRate);
    inPacketRate += countRateStep(current.inPackets() - last.inPackets(), inPacketRate);
    outPacketRate += countRateStep(current.outPackets() - last.outPackets(), outPacketRate);
    inByteRate += byteRateStep(current.inBytes() - last.inBytes(), inByteRate);
    outByteRate += byteRateStep(current.outBytes() - last.outBytes(), outByteRate);
    last = current;
  }

  private static boolean hasDecreased(Counters current, Counters earlier) {
    return current.connections() < earlier.connections()
        || current.inPackets() < earlier.inPackets();
  }

  private static long countRateStep(long delta, long average) {
    // The delta covers two seconds, so "<< 9" gives the rate per second times 1024. ">> 2" takes a
    // quarter of the difference.
    return ((delta << 9) - average) >> 2;
  }

  private static long byteRateStep(long delta, long average) {
    // The delta covers two seconds, so "<< 4" gives the rate per second times 32.
    return ((delta << 4) - average) >> 2;
  }

  /**
   * Returns whether all averages are zero, in which case no update is needed until the counters
   * change.
   */
  boolean isIdle() {
    return (connectionRate | inPacketRate | outPacketRate | inByteRate | outByteRate) == 0;
  }

  /** Makes the displayed counters start from zero, and restarts the averages. */
  void zero(Counters current) {
    baseline = current;
    last = current;
    connectionRate = 0;
    inPacketRate = 0;
    outPacketRate = 0;
    inByteRate = 0;
    outByteRate = 0;
  }

  /**
   * Returns the counters since they were last zeroed, and the rates per second as of the last
   * update.
   */
  IpvsTable.Statistics statistics(Counters current) {
    Counters from = hasDecreased(current, baseline) ? NOTHING : baseline;
    return new IpvsTable.Statistics(
        current.connections() - from.connections(),
        current.inPackets() - from.inPackets(),
        current.outPackets() - from.outPackets(),
        current.inBytes() - from.inBytes(),
        current.outBytes() - from.outBytes(),
        // Remove the scale of 1024 or 32, and round to the nearest integer.
        (connectionRate + 511) >> 10,
        (inPacketRate + 511) >> 10,
        (outPacketRate + 511) >> 10,
        (inByteRate + 15) >> 5,
        (outByteRate + 15) >> 5);
  }
}

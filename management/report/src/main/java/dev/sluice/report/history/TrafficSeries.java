package dev.sluice.report.history;

import dev.sluice.lvs.DataPlane.Counters;
import java.util.ArrayList;
import java.util.List;

/**
 * A ring buffer with the last hour of traffic of one service, or of several together: the
 * connections, packets and bytes in each step of ten seconds. {@link TrafficRecorder} fills and
 * reads it on the core thread.
 */
final class TrafficSeries {
  /** The number of ten-second steps in an hour. */
  static final int STEPS = 360;

  private final float[] connections = new float[STEPS];
  private final float[] packets = new float[STEPS];
  private final float[] bytes = new float[STEPS];

  private final long firstStep;

  /** The total number of packets in all steps of the buffer. */
  private double sum;

  /** Creates a series that begins at the given step. Earlier steps read as zero. */
  TrafficSeries(long first) {
    this.firstStep = first;
  }

  /** Adds up the series of several services, step by step. */
  static TrafficSeries sum(List<TrafficSeries> parts) {
    var all = new TrafficSeries(0);
    for (TrafficSeries part : parts) {
      for (int i = 0; i < STEPS; i++) {
        all.connections[i] += part.connections[i];
        all.packets[i] += part.packets[i];
        all.bytes[i] += part.bytes[i];
      }
    }
    return all;
  }

  /** Stores the traffic of a step, overwriting the step of an hour ago. */
  void set(long step, Counters got) {
    int at = (int) (step % STEPS);
    sum += got.inPackets() - (double) packets[at];
    connections[at] = got.connections();
    packets[at] = got.inPackets();
    bytes[at] = got.inBytes();
  }

  /**
   * Returns the average number of packets in a step, since the series began or over the last hour.
   * It may be called before or after the given step is set.
   */
  double average(long step) {
    return sum / Math.clamp(step - firstStep, 1, STEPS);
  }

  private interface Values {
    float[] of(TrafficSeries series);
  }

  List<Double> connections(long from, long to, int seconds) {
    return rates(s -> s.connections, from, to, seconds);
  }

  List<Double> packets(long from, long to, int seconds) {
    return rates(s -> s.packets, from, to, seconds);
  }

  List<Double> bytes(long from, long to, int seconds) {
    return rates(s -> s.bytes, from, to, seconds);
  }

  /**
   * Returns the rate per second for each step from {@code from} (inclusive) to {@code to}
   * (exclusive).
   */
  private List<Double> rates(Values values, long from, long to, int seconds) {
    float[] all = values.of(this);
    var rates = new ArrayList<Double>((int) (to - from));
    for (long step = from; step < to; step++) {
      rates.add(Math.round(all[(int) (step % STEPS)] * 10.0 / seconds) / 10.0);
    }
    return rates;
  }
}

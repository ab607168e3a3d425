package dev.sluice.report.history;

import dev.sluice.lvs.Plane.Counters;
import java.util.ArrayList;
import java.util.List;

/** What a service got in each step of the last hour. */
final class Series {
  /** An hour of ten seconds each. */
  static final int STEPS = 360;

  private final float[] connections = new float[STEPS];
  private final float[] packets = new float[STEPS];
  private final float[] bytes = new float[STEPS];

  private final long first;

  /** Packets of all steps. */
  private double sum;

  /** Begins with this step; before it there was nothing. */
  Series(long first) {
    this.first = first;
  }

  /** Several services together. */
  static Series sum(List<Series> parts) {
    var all = new Series(0);
    for (Series part : parts) {
      for (int i = 0; i < STEPS; i++) {
        all.connections[i] += part.connections[i];
        all.packets[i] += part.packets[i];
        all.bytes[i] += part.bytes[i];
      }
    }
    return all;
  }

  /** Sets a step, and forgets the one of an hour ago. */
  void set(long step, Counters got) {
    int at = (int) (step % STEPS);
    sum += got.inPackets() - (double) packets[at];
    connections[at] = got.connections();
    packets[at] = got.inPackets();
    bytes[at] = got.inBytes();
  }

  /**
   * Packets in a step, since it began or in the last hour; asked before or after this one is set.
   */
  double average(long step) {
    return sum / Math.clamp(step - first, 1, STEPS);
  }

  private interface Values {
    float[] of(Series series);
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

  /** A second each, from one step to the one before another. */
  private List<Double> rates(Values values, long from, long to, int seconds) {
    float[] all = values.of(this);
    var rates = new ArrayList<Double>((int) (to - from));
    for (long step = from; step < to; step++) {
      rates.add(Math.round(all[(int) (step % STEPS)] * 10.0 / seconds) / 10.0);
    }
    return rates;
  }
}

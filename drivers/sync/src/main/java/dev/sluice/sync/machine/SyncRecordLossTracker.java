package dev.sluice.sync.machine;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Detects sustained loss of one peer's sync records (UDP reports of new connections) from the gaps
 * in their sequence numbers.
 *
 * <p>Each CPU of the sender numbers its own records. Received and lost records are counted per
 * second, in a sliding window of ten seconds. Each {@link SyncRecordChannel} owns one instance, and
 * uses it under its own lock.
 */
final class SyncRecordLossTracker {
  private static final long SECOND_NANOS = 1_000_000_000;
  private static final int WINDOW_SECONDS = 10;

  /**
   * The number of seconds in the window that must have losses. A short outage causes only one gap
   * for each CPU, and only sustained loss is reported.
   */
  private static final int MIN_LOSSY_SECONDS = 3;

  /** A loss rate below one in this many records is not reported. */
  private static final int TOLERATED_ONE_IN = 1_000;

  private record LastRecord(int sequence, long sentNanos) {}

  private final Map<Integer, LastRecord> lastByCpu = new HashMap<>();

  /**
   * The counts for each second of the window, as a ring buffer. {@link #seconds} stores the second
   * to which each slot belongs.
   */
  private final long[] received = new long[WINDOW_SECONDS];

  private final long[] lost = new long[WINDOW_SECONDS];
  private final long[] seconds = new long[WINDOW_SECONDS];

  /** Counts an authentic record. Both times are by the channel's clock. */
  void onRecord(int cpu, int sequence, long sentNanos, long nowNanos) {
    long second = nowNanos / SECOND_NANOS;
    int slot = Math.floorMod(second, WINDOW_SECONDS);
    if (seconds[slot] != second) {
      seconds[slot] = second;
      received[slot] = 0;
      lost[slot] = 0;
    }
    received[slot]++;
    LastRecord last = lastByCpu.get(cpu);
    // A step of 1 means that no record of this CPU is missing.
    int step = last == null ? 1 : sequence - last.sequence;
    if (last != null && step < 0 && sentNanos < last.sentNanos) {
      // The network has reordered this record, so it was counted as lost, possibly in the previous
      // second.
      int lossSlot = lost[slot] > 0 ? slot : Math.floorMod(second - 1, WINDOW_SECONDS);
      lost[lossSlot] = Math.max(0, lost[lossSlot] - 1);
      return;
    }
    // A later record with a lower number is not a loss: it comes from newly loaded BPF programs,
    // which restart the numbering.
    lost[slot] += Math.max(1, step) - 1;
    lastByCpu.put(cpu, new LastRecord(sequence, sentNanos));
  }

  /**
   * Clears all counts, because records that are missed while the link is down say nothing about the
   * next link.
   */
  void reset() {
    lastByCpu.clear();
    Arrays.fill(received, 0);
    Arrays.fill(lost, 0);
  }

  /** Returns whether even one record was lost in the last ten seconds. */
  boolean hasLostAny(long nowNanos) {
    return IntStream.range(0, WINDOW_SECONDS)
        .anyMatch(
            slot -> nowNanos / SECOND_NANOS - seconds[slot] < WINDOW_SECONDS && lost[slot] > 0);
  }

  /** Returns whether records have kept getting lost in the last ten seconds. */
  boolean isLossy(long nowNanos) {
    long totalLost = 0;
    long total = 0;
    int lossySeconds = 0;
    for (int slot = 0; slot < WINDOW_SECONDS; slot++) {
      if (nowNanos / SECOND_NANOS - seconds[slot] < WINDOW_SECONDS) {
        totalLost += lost[slot];
        total += lost[slot] + received[slot];
        lossySeconds += lost[slot] > 0 ? 1 : 0;
      }
    }
    return lossySeconds >= MIN_LOSSY_SECONDS && totalLost * TOLERATED_ONE_IN >= total;
  }
}

package dev.sluice.sync.machine;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the records of a channel that were lost, by the gaps in their numbers. Each processor of
 * the sender numbers its own records.
 */
final class RecordLoss {
  private static final long SECOND = 1_000_000_000;
  private static final int WINDOW_SECONDS = 10;

  /** A short outage shows as one gap for each processor. Only loss that goes on is reported. */
  private static final int MIN_LOSSY_SECONDS = 3;

  /** Less than one lost record in so many is not reported. */
  private static final int TOLERATED_ONE_IN = 1_000;

  private record Last(int number, long sentNanos) {}

  private final Map<Integer, Last> byProcessor = new HashMap<>();

  /** The counts of each second in the window; a place holds the second in {@link #seconds}. */
  private final long[] received = new long[WINDOW_SECONDS];

  private final long[] lost = new long[WINDOW_SECONDS];
  private final long[] seconds = new long[WINDOW_SECONDS];

  /** An authentic record arrives. Both times are by the channel's clock. */
  void onRecord(int processor, int number, long sentNanos, long nowNanos) {
    long second = nowNanos / SECOND;
    int place = Math.floorMod(second, WINDOW_SECONDS);
    if (seconds[place] != second) {
      seconds[place] = second;
      received[place] = 0;
      lost[place] = 0;
    }
    received[place]++;
    Last last = byProcessor.get(processor);
    int step = last == null ? 1 : number - last.number;
    if (last != null && step < 0 && sentNanos < last.sentNanos) {
      // The network has reordered it, so it was counted as lost, perhaps in the second before.
      int gap = lost[place] > 0 ? place : Math.floorMod(second - 1, WINDOW_SECONDS);
      lost[gap] = Math.max(0, lost[gap] - 1);
      return;
    }
    // A lower number of a later record is that of new programs, which count from the beginning.
    lost[place] += Math.max(1, step) - 1;
    byProcessor.put(processor, new Last(number, sentNanos));
  }

  /** Forgets everything: what is missed while the link is down says nothing about the next link. */
  void reset() {
    byProcessor.clear();
    Arrays.fill(received, 0);
    Arrays.fill(lost, 0);
  }

  /** Whether records have kept getting lost in the last ten seconds. */
  boolean isLossy(long nowNanos) {
    long allLost = 0;
    long all = 0;
    int lossySeconds = 0;
    for (int place = 0; place < WINDOW_SECONDS; place++) {
      if (nowNanos / SECOND - seconds[place] < WINDOW_SECONDS) {
        allLost += lost[place];
        all += lost[place] + received[place];
        lossySeconds += lost[place] > 0 ? 1 : 0;
      }
    }
    return lossySeconds >= MIN_LOSSY_SECONDS && allLost * TOLERATED_ONE_IN >= all;
  }
}
